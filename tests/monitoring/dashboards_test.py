"""Runs every query of the dashboards, and those of the ScaledObjects, against a real Prometheus. It scrapes the brokers and
the operator of `millrace local` while clients produce and consume. The cluster has a bucket in MinIO, a mirror and a
connector, because some metrics exist only with these."""

import json
import math
import os
import pathlib
import re
import tempfile
import threading
import time
import unittest
from unittest import mock

import yaml

from tests.support.harness import BINARIES, TOP, Broker, free_ports, run, skip, until
from tests.support.minio import BUCKET, REGION, Minio
from tests.monitoring.pod_list import pod, pod_list
from tests.monitoring.prometheus import need_tool, prometheus, running
from tests.connect.support import FILE_SINK, LocalConnect, connect, connector

try:
    from confluent_kafka import Consumer, Producer
except ImportError:
    skip("confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")

PROMETHEUS = need_tool("prometheus")
VARIABLES = {"$namespace": "default", "$cluster": "orders", "$group": "billing|workers", "$__rate_interval": "20s"}
DASHBOARDS = {file.name: json.loads(file.read_text()) for file in sorted((TOP / "deploy/monitoring").glob("*.json"))}
CLUSTER = """apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  replicas: 3
  storage: {type: persistent-claim, size: 1Gi}
  autoscaling: {mode: Advise}
  config: {millrace.tiering.segment.bytes: 65536}
"""


def topic(name, config="{}"):
    return (f"apiVersion: millrace.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: {name}}}\n"
            f"spec: {{clusterRef: {{name: orders}}, partitions: 3, replicas: 3, config: {config}}}\n")


def filled(query):
    return re.sub(r"\$\w+", lambda variable: VARIABLES[variable[0]], query)


def make_traffic(bootstrap, ended):
    """The consumer reads half as fast as the producer writes, so it lags."""
    producer = Producer({"bootstrap.servers": bootstrap})
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "billing", "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500})
    consumer.subscribe(["payments"])
    while not ended.wait(0.1):
        for i in range(6):
            producer.produce("payments", b"v" * 1000, partition=i % 3)
        producer.poll(0)
        consumer.consume(3, timeout=0.1)
    consumer.close()
    producer.flush(5)


class Dashboards(unittest.TestCase):
    @classmethod
    def local(cls, *words, **options):
        return run(BINARIES / "millrace", *words, "--data-dir", cls.folder / "state", **options)

    @classmethod
    def start_idle_operator(cls, api_server, address):
        """The operator of `millrace local` has no API server. This one supplies the metrics of requests to it."""
        config = cls.folder / "kubeconfig"
        config.write_text(json.dumps({
            "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": api_server}}], "users": [{"name": "test", "user": {}}]}))
        cls.enterClassContext(running(cls.folder / "operator.log", str(BINARIES / "millrace-operator"), "--kubeconfig", str(config), "--http-listen", address))

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="millrace-monitoring-")))
        store = Minio()
        cls.addClassCleanup(store.remove)
        store.start()
        bucket = {"bucket": BUCKET, "endpoint": store.endpoint, "region": REGION, "credentials": {"type": "environment"}}
        workers = cls.enterClassContext(LocalConnect(mock=True))
        cls.enterClassContext(mock.patch.dict(os.environ, store.credentials, JAVA_HOME=workers.env["JAVA_HOME"]))
        os.environ.pop("AWS_SESSION_TOKEN", None)
        (cls.folder / "orders.yaml").write_text(f"{CLUSTER}  objectStorage: {json.dumps(bucket)}\n---\n{topic('payments', '{remote.storage.enable: true}')}")
        cls.addClassCleanup(cls.local, "local", "down", check=False)
        cls.local("local", "up", "-f", cls.folder / "orders.yaml", "--detach", "--kafka-home", workers.home)
        cls.local("apply", "-f", workers.manifests(connect(clusterRef={"name": "orders"}), connector("archive", FILE_SINK, {"topics": "payments"})))
        status = json.loads(cls.local("local", "status", "-o", "json").stdout)
        [cluster] = status["clusters"]

        ended = threading.Event()
        clients = threading.Thread(target=make_traffic, args=(cluster["bootstrap"], ended))
        clients.start()
        cls.addClassCleanup(clients.join)
        cls.addClassCleanup(ended.set)
        until(lambda: all(b"payments" in run(BINARIES / "millrace", "topic", "list", "-b", one["kafka"]).stdout for one in cluster["brokers"]),
              "all brokers know the topic")
        cls.enterClassContext(running(cls.folder / "worker.log", str(BINARIES / "millrace"), "records", "consume", "payments",
                                      "--share-group", "workers", "--follow", "-b", cluster["bootstrap"]))
        source = Broker().start()
        cls.addClassCleanup(source.remove)
        run(BINARIES / "millrace", "topic", "create", "invoices", "-b", source.bootstrap)
        run(BINARIES / "millrace", "mirror", "create", "old", "--source", source.bootstrap, "--topics", "invoices", "-b", cluster["bootstrap"])

        idle = f"127.0.0.1:{free_ports(1)[0]}"
        pods = [pod("default", f"orders-kafka-{one['id']}", {"millrace.dev/cluster": "orders"}, {"plain": one["kafka"], "tcp-prometheus": one["http"]})
                for one in cluster["brokers"]]
        pods += [pod("millrace", name, {"app.kubernetes.io/name": "millrace-operator"}, {"http": address})
                 for name, address in (("active", status["operator"]["http"]), ("idle", idle))]
        api_server = cls.enterClassContext(pod_list(pods))
        cls.start_idle_operator(api_server, idle)
        cls.prometheus = cls.enterClassContext(prometheus(PROMETHEUS, cls.folder, api_server=api_server))
        until(lambda: cls.values("up") == [1] * len(pods), lambda: f"{cls.prometheus.query('up')}\n{(cls.folder / 'operator.log').read_text()}")

    @classmethod
    def values(cls, query):
        return [value for _, value in cls.prometheus.query(query) if math.isfinite(value)]

    def wait_for(self, query):
        return until(lambda: time.sleep(0.2) or self.values(query), query)

    def test_every_query_of_every_panel_has_data_with_the_labels_of_its_legend(self):
        empty = {f"{name}: {panel['title']}: {target['refId']}": target
                 for name, dashboard in DASHBOARDS.items() for panel in dashboard["panels"] for target in panel.get("targets", [])}

        def all_have_data():
            time.sleep(1)
            for name, target in list(empty.items()):
                legend = set(re.findall(r"{{(\w+)}}", target["legendFormat"]))
                if any(math.isfinite(value) and legend <= set(labels) for labels, value in self.prometheus.query(filled(target["expr"]))):
                    del empty[name]
            return not empty

        until(all_have_data, lambda: "these have no data:\n" + "\n".join(empty))

    def test_the_variables_offer_the_cluster(self):
        for group in VARIABLES["$group"].split("|"):
            self.wait_for(f'millrace_group_lag_records{{group="{group}"}}')
        for dashboard in DASHBOARDS.values():
            for variable in dashboard["templating"]["list"]:
                if variable["type"] == "query":
                    series, label = re.fullmatch(r"label_values\((.*), (\w+)\)", filled(variable["query"]["query"])).groups()
                    self.assertEqual(self.prometheus.get(f"label/{label}/values", {"match[]": series}), VARIABLES["$" + variable["name"]].split("|"))

    def test_traffic_and_size_appear_under_the_name_of_the_topic(self):
        for name in ("received_bytes_total", "received_records_total", "sent_bytes_total", "log_bytes"):
            self.wait_for(f'sum(millrace_topic_{name}{{topic="payments"}}) > 0')

    def test_a_tiered_topic_reaches_the_bucket_and_starts_no_alert_about_it(self):
        self.wait_for("sum(millrace_tiered_remote_bytes) > 0")
        self.wait_for('absent(ALERTS{alertname=~".*(Object|Upload|Bucket|Backup).*"})')

    def test_a_healthy_mirror_has_the_series_of_its_alerts_and_starts_none(self):
        self.wait_for('millrace_mirror_lag_seconds{mirror="old"} and millrace_mirror_paused == 0 and millrace_mirror_source_reachable == 1')
        self.wait_for('absent(ALERTS{alertname=~"MillraceMirror.*"})')

    def test_the_query_of_the_scaled_object_gives_one_utilization(self):
        [trigger] = yaml.safe_load((TOP / "deploy/kubernetes/autoscaler-keda.yaml").read_text())["spec"]["triggers"]
        [utilization] = self.wait_for(trigger["metadata"]["query"])
        self.assertTrue(0 <= utilization <= 1, utilization)

    def test_a_queue_has_one_backlog_for_its_scaled_object_and_the_series_of_its_alerts(self):
        [trigger] = yaml.safe_load((TOP / "deploy/kubernetes/queue-keda.yaml").read_text())["spec"]["triggers"]
        self.assertEqual(len(self.wait_for(trigger["metadata"]["query"])), 1)
        self.wait_for('millrace_share_records_total{group="workers",topic="payments",outcome="deleted"} == 0')
        self.wait_for('absent(ALERTS{alertname=~".*(Queue|DeadLetters).*"})')

    def test_a_healthy_cluster_starts_no_alert_about_being_down(self):
        self.wait_for("millrace_cluster_ready_brokers == 3")
        self.wait_for('absent(ALERTS{alertname=~".*(Down|Absent)"})')
        rules = [rule for group in self.prometheus.get("rules", {})["groups"] for rule in group["rules"]]
        self.assertEqual([rule for rule in rules if rule["health"] == "err"], [])

    def test_a_typo_is_an_invalid_spec_and_not_a_failure_of_the_operator(self):
        (self.folder / "typo.yaml").write_text(topic("typo", "{retension.ms: 1000}"))
        failures = 'millrace_operator_reconciliations_total{kind="KafkaTopic",outcome="failed"}'
        before = self.wait_for(failures)
        self.local("apply", "-f", self.folder / "typo.yaml", check=False)
        self.wait_for('millrace_operator_reconciliations_total{kind="KafkaTopic",outcome="invalid"} > 0')
        self.assertEqual(self.values(failures), before)
        self.wait_for('millrace_operator_resource_condition{name="typo",condition="Ready",status="False",reason="InvalidSpec"}')
        self.wait_for('ALERTS{alertname="MillraceResourceNotReady",namespace="default",name="typo"}')


if __name__ == "__main__":
    unittest.main()
