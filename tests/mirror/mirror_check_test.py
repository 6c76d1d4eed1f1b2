"""`millrace mirror check` against a source with ACLs. With MILLRACE_BOOTSTRAP, the source can be Apache Kafka with the same properties."""

import json
import subprocess
import unittest
from typing import Any

from tests.support.harness import BINARIES, WAIT_SECONDS_MAX, Broker, BrokerTest, run, until
from tests.support.secure import AUTHORIZER

RECORDS = (b"x" * 1000 + b"\n") * 2000


class Check(BrokerTest):
    properties = {"authorizer_class_name": AUTHORIZER, "allow_everyone_if_no_acl_found": "true", "offsets_topic_num_partitions": 1}

    def millrace(self, *words: str, records: bytes | None = None) -> None:
        run(BINARIES / "millrace", *words, "-b", self.bootstrap, input=records)

    def check(self, topics: str, *words: str) -> Any:
        done = run("env", "-u", "MILLRACE_BOOTSTRAP", BINARIES / "millrace", "mirror", "check", "--source", self.bootstrap, "--topics", topics,
                   "--duration", "300ms", "-o", "json", *words, check=False)
        self.assertTrue(done.stdout, done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, 1 if report["problems"] else 0)
        return report

    def test_it_measures_a_source_without_a_target(self) -> None:
        self.millrace("topic", "create", "measured", "--partitions", "3", "--set", "min.insync.replicas=1")
        self.millrace("records", "produce", "measured", records=RECORDS)
        report = self.check("measured", "--bytes-per-second", "100KiB", "--groups", "true", "--principal", "User:CN==>User:")
        self.assertEqual((report["problems"], report["isTargetChecked"]), ([], False))
        self.assertAlmostEqual(report["sizeBytes"], len(RECORDS), delta=len(RECORDS) / 10)
        self.assertAlmostEqual(report["writeBytesPerSecond"] * 3600, len(RECORDS), delta=len(RECORDS) / 10)
        self.assertGreater(report["expectedTimeMs"], 1000 * len(RECORDS) / (100 << 10))
        self.assertIn("min.insync.replicas=1", " ".join(report["topics"][0]["leftOut"]))
        self.assertRegex(report["manifests"], r"(?s)kind: KafkaCluster.*kind: KafkaMirror.*bytesPerSecond: 102400.*pattern: .true.")

    def test_it_notices_a_producer(self) -> None:
        self.millrace("topic", "create", "busy")
        load = self.enterContext(subprocess.Popen([BINARIES / "millrace", "bench", "-b", self.bootstrap, "busy", "--rate", "500",
                                                   "--duration", str(WAIT_SECONDS_MAX)], stdout=subprocess.DEVNULL))
        self.addCleanup(load.kill)
        until(lambda: "never catch up" in str(self.check("busy", "--bytes-per-second", "100KiB")["problems"]), "the limit is too low")

    def test_it_lists_missing_permissions(self) -> None:
        for topic in ("closed-empty", "closed-full", "closed-not"):
            self.millrace("topic", "create", topic)
        self.millrace("records", "produce", "closed-full", records=RECORDS)
        self.millrace("group", "reset-offsets", "audit", "--to", "end", "--topic", "closed-not")
        for resource in (("--topic", "closed-empty"), ("--topic", "closed-full")):
            self.millrace("acl", "add", "--principal", "User:ANONYMOUS", "--operation", "Describe", *resource)
        self.millrace("acl", "add", "--principal", "User:other", "--operation", "Read", "--group", "audit")
        expected = [f"The login at the source lacks {what}." for what in (
            "Read on topics closed-empty,closed-full", "DescribeConfigs on topics closed-empty,closed-full", "Describe on group audit")]
        until(lambda: self.check("closed-.*", "--groups", "aud.*")["problems"] == expected, lambda: str(self.check("closed-.*", "--groups", "aud.*")))

    def test_it_checks_a_target(self) -> None:
        target = Broker().start()
        self.addCleanup(target.remove)
        self.millrace("topic", "create", "taken")
        run(BINARIES / "millrace", "topic", "create", "taken", "-b", target.bootstrap)
        problems = self.check("taken", "-b", target.bootstrap, "--replication-factor", "2")["problems"]
        self.assertEqual(problems, ["The target has 1 broker, too few for 2 replicas.",
                                    "The target already has its own topic taken, which the mirror would skip."])


if __name__ == "__main__":
    unittest.main()
