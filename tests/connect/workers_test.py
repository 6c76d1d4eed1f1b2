"""Real workers follow their KafkaConnect: defaults, log levels, rotated Secrets, rollbacks and unfit topics."""

import unittest

from tests.connect.support import FILE_SINK, FILE_SOURCE, STRINGS, WAIT_SECONDS_MAX, LocalConnect, cluster, connect, connector, ready, resource, secret, until

HERDER = "org.apache.kafka.connect.runtime.distributed.DistributedHerder"


def group(**config):
    return connect(secrets=[{"name": "paths"}], logging={"level": "WARN", "loggers": {HERDER: "INFO"}}, config=STRINGS | config)


class Workers(unittest.TestCase):
    """One worker on one broker copies a file through a topic into the file that a Secret names."""

    @classmethod
    def setUpClass(cls):
        cls.local = cls.enterClassContext(LocalConnect())
        cls.input, cls.output = cls.local.directory / "input", cls.local.directory / "first"
        cls.input.touch()
        cls.local.up(cluster(config={"message.max.bytes": 1500}), group(), secret("paths", output=str(cls.output)),
                     resource("KafkaTopic", "lines", clusterRef={"name": "local"}),
                     connector("read", FILE_SOURCE, {"file": str(cls.input), "topic": "lines", "producer.override.linger.ms": 1}),
                     connector("write", FILE_SINK, {"file": "${dir:/mnt/secrets/paths:output}", "topics": "lines"}))

    def setUp(self):
        self.local.wait_for("connect", "etl", "Ready")
        for name in ("read", "write"):
            self.local.wait_for("connector", name, "Running")

    def assert_records_flow(self):
        with self.input.open("a") as file:
            print(self.id(), file=file)
        until(lambda: self.output.exists() and self.id() in self.output.read_text(), "the line arrives", WAIT_SECONDS_MAX)

    def test_the_worker_follows_the_log_levels(self):
        lines = [line for line in self.local.worker_log().splitlines() if "] INFO " in line]
        self.assertTrue(lines)
        self.assertEqual([line for line in lines if HERDER not in line], [])

    def test_a_connector_cannot_override_the_login(self):
        config = {"name": "x", "connector.class": FILE_SOURCE, "topic": "x", "producer.override.sasl.jaas.config": "x"}
        result = self.local.rest("PUT", f"/connector-plugins/{FILE_SOURCE}/config/validate", config)
        errors = [error for one in result["configs"] for error in (one["value"] or {}).get("errors", [])]
        self.assertRegex(" ".join(errors), "Allowlist.*sasl.jaas.config")

    def test_a_failure_is_reported_although_the_cluster_takes_only_small_records(self):
        self.local.apply(connector("broken", FILE_SINK, {"file": str(self.input / "below"), "topics": "lines", "note": "x" * 2000}))
        self.addCleanup(self.local.delete, "connector", "broken")
        self.assertIn("below", ready(self.local.wait_for("connector", "broken", "TasksFailed"))["message"])

    def test_tasks_get_the_new_value_of_a_secret(self):
        type(self).output = self.local.directory / "second"
        self.local.apply(secret("paths", output=str(self.output)))
        until(self.output.exists, "the task opens the new file", WAIT_SECONDS_MAX)
        self.assert_records_flow()

    def test_a_change_that_crashes_the_worker_is_rolled_back(self):
        self.local.apply(group(**{"offset.flush.interval.ms": "often"}))
        self.addCleanup(self.local.apply, group())
        message = ready(self.local.wait_for("connect", "etl", "RolledBack"))["message"]
        self.assertRegex(message, "spec.config has failed: pod etl-connect-0 crashed.*often.*offset.flush.interval.ms")
        self.assertIn("RolledBack", [event["reason"] for event in self.local.events("etl")])
        self.assert_records_flow()

    def test_a_config_topic_with_several_partitions_is_named_and_no_worker_starts(self):
        self.local.apply(resource("KafkaTopic", "wide", clusterRef={"name": "local"}, partitions=3, config={"cleanup.policy": "compact"}))
        self.local.wait_for("KafkaTopic", "wide", lambda topic: ready(topic).get("status") == "True")
        self.local.apply(connect("unfit", configStorageTopic="wide"))
        self.assertRegex(ready(self.local.wait_for("connect", "unfit", "InvalidTopic"))["message"], "wide.*3 partitions")
        self.assertIsNone(self.local.get("StatefulSet", "unfit-connect"))


if __name__ == "__main__":
    unittest.main()
