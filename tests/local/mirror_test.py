"""A KafkaMirror on the local backend copies a topic and its schema from another broker, and promotes it."""

import json
import pathlib
import tempfile
import unittest
import urllib.request
from typing import Any

from tests.support.harness import BINARIES, Broker, free_ports, run, until


def millrace(*words: object, text: str = "") -> str:
    return str(run(BINARIES / "millrace", *words, input=text.encode()).stdout.decode())


def rest(url: str, **body: str) -> Any:
    request = urllib.request.Request(url, json.dumps(body).encode() if body else None, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
        return json.load(response)


class Mirror(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-mirror-")))
        self.registry = f"127.0.0.1:{free_ports(1)[0]}"
        self.source = Broker(millrace_schemas_listener=self.registry)
        self.addCleanup(self.source.remove)
        self.source.start()

    def local(self, *words: str, text: str = "") -> str:
        return millrace(*words, "--data-dir", self.folder / "state", text=text)

    def manifests(self, **more: Any) -> str:
        cluster = {"clusterRef": {"name": "shop"}}
        source = {"bootstrapServers": self.source.bootstrap, "schemaRegistry": {"url": f"http://{self.registry}", "intoContext": "old"}}
        resources = [("KafkaCluster", "shop", {"schemaRegistry": {}}),
                     ("KafkaMirror", "old", {**cluster, "source": source, "topics": {"pattern": "ord.*"}, **more}),
                     ("KafkaTopic", "orders", {**cluster, "partitions": 1})]
        path = self.folder / "shop.yaml"
        path.write_text("\n---\n".join(json.dumps({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
                                       for kind, name, spec in resources))
        return str(path)

    def status(self, kind: str = "mirror", name: str = "old") -> Any:
        return json.loads(self.local("describe", kind, name, "-o", "json"))["status"]

    def records(self) -> list[str]:
        return self.local("records", "consume", "orders", "--from", "beginning").split()

    def test_a_mirror_copies_a_topic_survives_its_resource_and_is_promoted(self) -> None:
        millrace("topic", "create", "orders", "-b", self.source.bootstrap)
        millrace("records", "produce", "orders", "-b", self.source.bootstrap, text="a\nb\n")
        self.addCleanup(self.local, "local", "down")
        self.local("local", "up", "-f", self.manifests(), "--detach")
        self.assertEqual(self.status("topic", "orders")["conditions"][0]["reason"], "Mirrored")
        until(lambda: self.records() == ["a", "b"], self.status, pause_seconds=0.2)

        self.local("delete", "mirror", "old")
        until(lambda: run(BINARIES / "millrace", "describe", "mirror", "old", "--data-dir", self.folder / "state", check=False).returncode,
              "the KafkaMirror is gone", pause_seconds=0.2)
        with self.assertRaisesRegex(AssertionError, "(?i)policy|read-only|promot"):
            self.local("records", "produce", "orders", text="refused\n")
        millrace("records", "produce", "orders", "-b", self.source.bootstrap, text="c\n")
        self.local("apply", "-f", self.manifests())
        until(lambda: self.status().get("state") == "Copying", self.status, pause_seconds=0.2)

        rest(f"http://{self.registry}/subjects/orders-value/versions", schema='"string"')
        self.local("apply", "-f", self.manifests(promotion={"id": 1}))
        until(lambda: self.status().get("promotion", {}).get("phase") == "Completed", self.status, pause_seconds=0.2)
        self.local("records", "produce", "orders", text="d\n")
        self.assertEqual(self.records(), ["a", "b", "c", '"d"'], "the new record has the imported schema")
        self.assertEqual(rest(self.status("cluster", "shop")["schemaRegistry"]["url"] + "/subjects"), [":.old:orders-value"])


if __name__ == "__main__":
    unittest.main()
