"""The commands for backups and the trash, and spec.restoreFrom, on the local backend with MinIO."""

import datetime
import json
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest
from typing import Any
from unittest import mock

from tests.support.harness import BINARIES, run, until
from tests.support.minio import BUCKET, REGION, Minio


class Recovery(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-recovery-")))
        self.store = Minio()
        self.addCleanup(self.store.remove)
        self.store.start()
        self.enterContext(mock.patch.dict(os.environ, self.store.credentials))
        os.environ.pop("AWS_SESSION_TOKEN", None)
        self.addCleanup(self.millrace, "local", "down")
        self.millrace("local", "up", "-f", self.manifests(), "--detach")

    def manifests(self, **spec: Any) -> str:
        bucket = {"bucket": BUCKET, "endpoint": self.store.endpoint, "region": REGION, "credentials": {"type": "environment"}}
        spec.update(storage={"type": "persistent-claim", "size": "1Gi", "deleteClaim": True}, objectStorage=bucket,
                    config={"millrace.backup.interval.ms": 100})
        resources = [("KafkaCluster", "shop", spec), ("KafkaTopic", "orders", {"clusterRef": {"name": "shop"}, "partitions": 1})]
        path = self.folder / "shop.yaml"
        path.write_text("\n---\n".join(json.dumps({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": fields})
                                       for kind, name, fields in resources))
        return str(path)

    def millrace(self, *words: str, code: int = 0, text: str = "") -> str:
        """Returns the output, or the error message if `code` expects a failure."""
        done = run(BINARIES / "millrace", *words, "--data-dir", self.folder / "state", input=text.encode(), check=False)
        self.assertEqual(done.returncode, code, done)
        return str((done.stderr if code else done.stdout).decode())

    def ask(self, *words: str) -> Any:
        return json.loads(self.millrace(*words, "-o", "json"))

    def status(self) -> Any:
        return self.ask("local", "status")["clusters"][0]

    def await_ready(self) -> None:
        until(lambda: (now := self.status())["ready"] and now["topics"] and now["topics"][0]["ready"], self.status)

    def back_up(self, value: str) -> str:
        """Writes a record, and returns the time of a restore point that has it."""
        self.millrace("records", "produce", "orders", text=f"{value}\n")
        written = time.time()

        def later_points() -> list[str]:
            points = [backup["lastRecoverableTime"] for backup in self.ask("backup", "list") if backup["own"]]
            return [point for point in points if point and datetime.datetime.fromisoformat(point).timestamp() > written]

        return str(until(later_points, self.status)[0])

    def records(self, topic: str = "orders") -> list[str]:
        return self.millrace("records", "consume", topic, "--from", "beginning").split()

    def delete_topic(self) -> None:
        self.millrace("delete", "topic", "orders")
        until(lambda: not self.status()["topics"], self.status)

    def test_a_kafkatopic_adopts_its_topic_from_the_trash_and_from_the_backup(self) -> None:
        self.back_up("a")
        self.delete_topic()
        self.assertEqual(self.millrace("topic", "list", "--deleted", "-q"), "orders\n")
        self.assertEqual(self.ask("topic", "undelete", "orders")[0]["result"], "undeleted")
        self.millrace("apply", "-f", self.manifests())
        self.await_ready()
        self.assertEqual(self.records(), ["a"])
        self.back_up("b")
        self.delete_topic()
        self.assertIn("the backup keeps its records", self.millrace("topic", "purge", "orders"))
        self.assertIn("millrace restore topic orders", self.millrace("topic", "undelete", "orders", code=1))
        self.millrace("restore", "topic", "orders")
        self.millrace("apply", "-f", self.manifests())
        self.await_ready()
        self.assertEqual(self.records(), ["a", "b"])

    def test_several_deletions_of_a_name_are_undeleted_by_id_and_purged_together(self) -> None:
        for value in "abcd":
            self.millrace("topic", "create", "t")
            self.millrace("records", "produce", "t", text=f"{value}\n")
            self.millrace("topic", "delete", "t")
        newest, *_, oldest = (one["id"] for one in self.ask("topic", "list", "--deleted"))
        self.assertIn(oldest, self.millrace("topic", "undelete", "t", code=1))
        self.millrace("topic", "undelete", newest)
        self.assertIn("--as", self.millrace("topic", "undelete", oldest, code=1))
        self.millrace("topic", "undelete", oldest, "--as", "oldest")
        self.assertEqual(len(self.ask("topic", "purge", "t")), 2)
        self.assertEqual((self.records("t"), self.records("oldest"), self.ask("topic", "list", "--deleted")), (["d"], ["a"], []))

    def test_a_listed_time_selects_its_point_and_verify_finds_damage(self) -> None:
        point = self.back_up("first-record")
        self.back_up("second-record")
        described = self.ask("backup", "list", "default/shop", "--time", point)
        self.assertEqual(described["pointTime"], point)
        self.assertIn("orders", [topic["name"] for topic in described["topics"]])
        self.assertIn("is not a time", self.millrace("backup", "list", "--time", "42", code=2))
        self.assertIn("has no pin", self.millrace("backup", "unpin", described["backupId"], code=1))
        self.assertIn("--as", self.millrace("restore", "topic", "orders", code=1))
        self.millrace("restore", "topic", "orders", "--time", point, "--as", "before")
        self.assertEqual(self.records("before"), ["first-record"])
        self.assertTrue(self.ask("backup", "verify", "--time", point)["intact"])
        for key in self.store.keys(""):
            if "/packs/" in key:
                self.store.put(key, self.store.get(key).replace(b"first-record", b"First-record"))
        self.assertIn("damaged", self.millrace("backup", "verify", "--time", point, code=1))

    def test_a_wrong_source_can_be_corrected_and_one_manifest_restores_twice(self) -> None:
        self.back_up("a")
        self.millrace("delete", "cluster", "shop")
        until(lambda: not self.ask("local", "status")["clusters"], "the cluster is gone")
        self.millrace("apply", "-f", self.manifests(restoreFrom={"cluster": "typo"}))
        until(lambda: self.ask("local", "status")["clusters"], "the cluster exists")
        until(lambda: "RestoreBlocked" in self.millrace("why", "shop"), self.status)
        corrected = self.manifests(restoreFrom={"cluster": "shop"})
        self.millrace("apply", "-f", corrected)
        self.await_ready()
        self.assertEqual(self.records(), ["a"])
        self.back_up("b")

        self.millrace("local", "down", "--purge")
        self.millrace("local", "up", "-f", corrected, "--detach")
        self.assertEqual(self.records(), ["a", "b"])
        self.assertIn("Restore from backup", self.millrace("local", "status"))
        pid = self.status()["brokers"][0]["pid"]
        self.millrace("apply", "-f", self.manifests())
        self.await_ready()
        self.assertEqual(self.status()["brokers"][0]["pid"], pid)

    def test_a_lost_cluster_names_its_backup_and_an_optional_source_restores_it_without_help(self) -> None:
        standing = self.manifests(restoreFrom={"optional": True})
        self.back_up("a")
        self.millrace("local", "down", "--purge")
        self.millrace("local", "up", "-f", standing, "--detach")
        self.assertEqual(self.records(), ["a"])
        self.back_up("b")

        self.millrace("local", "down")
        logs = list((self.folder / "state").rglob("meta.properties"))
        self.assertEqual(len(logs), 1)
        shutil.rmtree(logs[0].parent)
        self.millrace("local", "up", "-f", standing, "--detach")
        self.assertEqual(self.records(), ["a", "b"])
        backup = self.ask("backup", "list", "--time", self.back_up("c"))["backupId"]

        self.millrace("local", "down", "--purge")
        self.millrace("local", "up", "-f", self.manifests(), "--detach")
        until(lambda: f'restoreFrom: {{backupId: "{backup}"}}' in self.millrace("why", "shop"), self.status)

    def test_a_topic_that_is_applied_again_says_how_to_get_its_records_back(self) -> None:
        self.millrace("records", "produce", "orders", text="a\n")
        self.delete_topic()
        until(lambda: self.ask("topic", "list", "--deleted"), "the topic is in the trash")
        self.millrace("apply", "-f", self.manifests())
        advice = until(lambda: re.search("`millrace (topic undelete .*)`", self.millrace("describe", "topic", "orders")), self.status)
        self.millrace(*advice[1].replace("NEW_NAME", "old").split())
        self.assertEqual(self.records("old"), ["a"])


if __name__ == "__main__":
    unittest.main()
