"""Chromium follows the link of `millrace local up`, and uses the pages that need the operator."""

import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

from tests.console.browser import Browser
from tests.support.harness import BINARIES, run, until
from tests.support.minio import BUCKET, REGION, Minio

ORDER = 'syntax = "proto3";\n\n// A paid order.\nmessage Order {\n  repeated string items = 1;\n}\n'


def manifests(endpoint):
    owned = {"clusterRef": {"name": "shop"}}
    resources = [
        ("KafkaCluster", "shop", {
            "replicas": 3, "schemaRegistry": {}, "storage": {"type": "persistent-claim", "size": "1Gi"},
            "autoscaling": {"minReplicas": 3, "maxReplicas": 6, "networkCapacity": "10M"},
            "objectStorage": {"bucket": BUCKET, "endpoint": endpoint, "region": REGION, "credentials": {"type": "environment"}},
            "config": {"log.retention.check.interval.ms": 1000, "offsets.topic.num.partitions": 3}}),
        ("KafkaSchema", "orders-value", {**owned, "type": "PROTOBUF", "schema": ORDER}),
        ("KafkaGroup", "billing", {**owned, "config": {"consumer.session.timeout.ms": 50000}}),
        ("KafkaTopic", "orders", {**owned, "partitions": 3, "replicas": 3,
                                  "config": {"retention.ms": 7000000, "segment.bytes": 1 << 20, "local.retention.ms": 1}})]
    return "\n---\n".join(json.dumps({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}) for kind, name,
                          spec in resources)


class LocalConsole(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="millrace-console-")))
        cls.store = Minio()
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        (cls.folder / "shop.yaml").write_text(manifests(cls.store.endpoint))
        output = cls.background("local", "up", "-f", "shop.yaml")
        link = until(lambda: re.search(r"(http://\S+#token=\w+)\n", output.read_text()), output.read_text, 180)[1]
        cls.millrace("group", "reset-offsets", "billing", "--to", "end", "--topic", "orders")
        cls.background("bench", "orders", "--rate", "20", "--record-size", "20000", "--duration", "10m", "--consume")
        cls.page = Browser(link)
        cls.addClassCleanup(cls.page.close)
        cls.page.shows("Overview")

    @classmethod
    def background(cls, *words):
        output = cls.folder / f"{words[0]}.log"
        environment = {name: value for name, value in os.environ.items() if name != "AWS_SESSION_TOKEN"} | cls.store.credentials
        with output.open("w") as file:
            process = subprocess.Popen([BINARIES / "millrace", *words], cwd=cls.folder, stdout=file, stderr=file, env=environment)
        cls.addClassCleanup(cls.enterClassContext(process).terminate)
        return output

    @classmethod
    def millrace(cls, *words):
        return json.loads(run(BINARIES / "millrace", *words, "--data-dir", cls.folder / "millrace-local", "-o", "json").stdout)

    def matches(self, pattern):
        self.page.wait(lambda: re.search(pattern, self.page.text()), f"the page matches {pattern}")

    def test_an_edit_of_what_a_manifest_owns_changes_only_the_manifest(self):
        page = self.page
        page.open("topics", name="orders", tab="configuration")
        page.shows("7000000 about 117 min Manifest")
        page.photograph("configuration")
        page.press("Edit", "7000000")
        page.fill({"Value": "8000\n"})
        page.shows("KafkaTopic default/orders owns this", "- retention.ms: 7000000", "8000000")
        page.photograph("manifest")
        page.evaluate("navigator.clipboard.writeText = async text => { window.copied = text; }")
        page.press("Copy")
        page.press("Close")
        page.press("Delete")
        page.shows("Remove it from your manifests")
        page.press("Close")
        page.act("Edit", {"Value": "2222222"}, "--set=max.message.bytes=2222222", row="max.message.bytes")
        page.shows("2222222 about 2.12 MiB This topic", "7000000 about 117 min Manifest")
        (self.folder / "orders.yaml").write_text(page.evaluate("window.copied"))
        self.millrace("apply", "-f", self.folder / "orders.yaml")
        page.shows("8000000 about 2 h Manifest", "2222222 about 2.12 MiB This topic")
        page.open("groups", tab="kafkagroups")
        page.shows("billing KafkaGroup default/billing Ready")
        page.photograph("kafkagroups")
        page.press("billing")
        page.press("Reset", "50000")
        page.shows("KafkaGroup default/billing owns this", "- consumer.session.timeout.ms: 50000")
        page.press("Close")
        page.open("schemas", name="orders-value")
        page.shows("Managed by KafkaSchema default/orders-value", "repeated string items = 1;")
        page.photograph("protobuf")
        page.press("Add version")
        page.fill({"Schema": ORDER.replace("}", "  int64 cents = 2;\n}")})
        page.shows("valid and compatible", "KafkaSchema default/orders-value owns this", "int64 cents = 2;")
        page.evaluate("document.querySelector('dialog').scrollTo(0, 1000)")
        page.photograph("schema-manifest")
        page.press("Close")

    def test_load_tiers_plans_and_diagnosis_are_shown(self):
        page = self.page
        page.open("topics")
        self.matches(r"orders Manifest Healthy 3 3 [\d.]+ .iB [\d.]+ .iB [1-9]")
        page.photograph("topics")
        page.press("orders")
        self.matches(r"\d\.\d\u00d7")
        page.photograph("topic")
        page.press("Diagnosis")
        page.shows("Stages", "ANONYMOUS")
        page.photograph("slow")
        page.press("Restore points")
        self.matches(r"shop This cluster \S+ [1-9]")
        page.photograph("backups")
        page.press("Scaling")
        page.shows("Target 60%", "Mode Auto")
        page.photograph("scaling")
        page.fill({"Preview another number of brokers": "4"})
        page.shows("3 New")
        page.evaluate("scrollTo(0, document.body.scrollHeight)")
        page.photograph("plan")
        page.press("Overview")
        self.matches(r"The cluster is healthy.*Produced [\d.]+ .iB/s.*p99 [\d.]+ m?s.*Slowest group [1-9][\d.]* \w+ now billing")
        page.photograph("overview")
        self.assertNotIn("token", page.driver.current_url)
        page.press("Brokers")
        self.matches(r"Broker 2 Up .*\d%")
        page.photograph("brokers")
        page.press("Broker 1")
        self.matches(r"Usage \d+%.*orders-\d Follower [\d.]+ .iB")
        page.photograph("broker")
        page.press("Configuration")
        page.fill({"Search": "log.retention.check"})
        page.shows("1000 1 second")
        self.assertNotIn("Edit", page.text())
        page.press("Disks")
        self.matches(r"Volume used .*\d%")
        page.photograph("disks")

    def test_the_page_names_a_broker_that_hangs_and_recovers_after_its_death(self):
        self.page.open("overview")
        self.page.shows("The cluster is healthy")
        pid = self.millrace("local", "status")["clusters"][0]["brokers"][0]["pid"]
        os.kill(pid, signal.SIGSTOP)
        try:
            self.page.shows("Broker 0 is down", "Waiting for")
            self.page.photograph("outage")
        finally:
            os.kill(pid, signal.SIGKILL)
        self.page.shows("The cluster is healthy: all 3 brokers are up", "Broker 0 crashed", "ago: signal 9")
        self.page.photograph("crash")


if __name__ == "__main__":
    unittest.main()
