"""Apache Kafka's tools for share groups, and Java's KafkaShareConsumer, against one broker and against three."""

import json
import unittest

from tests.support.harness import KAFKA_TOOL, BrokerTest, Cluster, run
from tests.queues.share_java_test import PROPERTIES, Scenarios
from tests.support.share_wire import ShareConsumer

SHORT_LOCKS = {"share.record.lock.duration.ms": 4000}


class Tools(Scenarios):
    def tool(self, name, *arguments, **options):
        return run(KAFKA_TOOL, name, "--bootstrap-server", self.bootstrap, *arguments, **options).stdout.decode()

    def groups(self, *arguments, **options):
        return self.tool("kafka-share-groups", "--group", self.name(), *arguments, **options)

    def consume(self, count, *arguments):
        return self.tool("kafka-console-share-consumer", "--topic", self.name(), "--group", self.name(), "--max-messages", count,
                         "--formatter-property", "print.delivery=true", *arguments).split()

    def test_a_renewed_record_stays_with_its_consumer(self):
        self.play("renew", configs=SHORT_LOCKS)

    def test_a_record_whose_lock_has_ended_goes_to_another_consumer(self):
        self.play("expiry", configs=SHORT_LOCKS)

    def test_kafka_console_share_consumer_releases_rejects_and_accepts(self):
        name = self.name()
        self.admin.create_topic(name)
        self.tool("kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", name, "--add-config", "share.auto.offset.reset=earliest")
        self.admin.produce(name, [b"a"])
        self.assertEqual(self.consume(1, "--release"), ["Delivery:1", "a"])
        self.assertEqual(self.consume(1, "--reject"), ["Delivery:2", "a"])
        self.admin.produce(name, [b"b"])
        self.assertEqual(self.consume(1), ["Delivery:1", "b"])
        self.wait_until_drained()

    def test_kafka_share_groups_lists_and_describes_a_group_with_a_member(self):
        name = self.prepare(configs={"share.session.timeout.ms": 60_000})
        self.admin.produce(name, [b"a", b"b", b"c"])
        member = ShareConsumer(self.bootstrap, name, name).join()
        self.addCleanup(member.disconnect)
        self.assertEqual(member.acknowledge(member.take(3)[:2]), 0)
        self.assertRegex(self.groups("--describe"), rf"{name}\s+{name}\s+0\s+2\s+1\s")
        self.assertRegex(self.groups("--describe", "--members"), rf"{member.member}\s.*{name}:0")
        self.assertRegex(self.groups("--describe", "--state"), r"Stable\s+1\s")
        member.heartbeat()
        self.assertRegex(self.tool("kafka-share-groups", "--list", "--state"), rf"{name}\s+Stable")
        self.assertRegex(self.tool("kafka-groups", "--list", "--share"), rf"{name}\s+Share\s+share")

    def test_kafka_share_groups_resets_offsets_and_deletes_them_and_the_group(self):
        name = self.prepare()
        for timestamp in (1_700_000_000_000, 1_700_000_200_000, None):
            self.admin.produce(name, [b"%d" % (timestamp or 0)], timestamp=timestamp)
        for where, start in ((["--to-latest"], 3), (["--to-earliest"], 0), (["--to-datetime", "2023-11-14T22:15:00.000"], 1)):
            self.groups("--reset-offsets", "--topic", name, *where, "--execute")
            self.assertEqual(self.admin.offsets(name), {(name, 0): (start, 3 - start)})
        self.assertEqual(self.consume(2)[1::2], ["1700000200000", "0"])
        self.assertRegex(self.groups("--delete-offsets", "--topic", name), rf"{name}\s+Successful")
        self.assertEqual(self.admin.offsets(name), {})
        self.assertIn("was successful", self.groups("--delete"))
        self.assertNotIn(name, self.tool("kafka-share-groups", "--list"))

    def test_kafka_share_consumer_perf_test_reads_all_records(self):
        name, records = self.prepare(partitions=3), 30_000
        for batch in range(records // 1000):
            self.admin.produce(name, [b"x"] * 1000, batch % 3)
        report = self.tool("kafka-share-consumer-perf-test", "--topic", name, "--group", name, "--threads", 4, "--num-records", records, "--timeout", 90_000)
        self.assertIn(f", {records},", report)

    def test_kafka_verifiable_share_consumer_has_its_acknowledgements_confirmed(self):
        name = self.prepare()
        self.admin.produce(name, [b"x"] * 100)
        lines = self.tool("kafka-verifiable-share-consumer", "--topic", name, "--group-id", name, "--max-messages", 100, "--acknowledgement-mode", "sync")
        events = [json.loads(line) for line in lines.splitlines()]
        self.assertEqual(sum(one["count"] for one in events if one["name"] == "offsets_acknowledged" and one["success"]), 100)
        self.wait_until_drained()


class OneBroker(Tools, BrokerTest):
    properties = PROPERTIES


class ClusterOfThree(BrokerTest):
    @classmethod
    def setUpClass(cls):
        cluster = Cluster(**PROPERTIES)
        cls.addClassCleanup(cluster.remove)
        cls.broker, cls.bootstrap = None, cluster.start().bootstrap


class ThreeBrokers(Tools, ClusterOfThree):
    pass


if __name__ == "__main__":
    unittest.main()
