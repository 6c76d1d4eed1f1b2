"""Apache Kafka's own command-line tools against the broker."""

import re
import unittest

from tests.support.batches import CODEC_MASK, batches_in
from tests.support.harness import BINARIES, KAFKA_TOOL, BrokerTest, need_kafka_tools, real_text, run
from tests.support.messages import Connection

need_kafka_tools()
LINES = 1_000_000
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # in the order of their numbers on the wire


class JavaTools(BrokerTest):
    def tool(self, name, *arguments, **options):
        return run(KAFKA_TOOL, name, "--bootstrap-server", self.bootstrap, *arguments, **options).stdout.decode()

    def create(self):
        run(BINARIES / "millrace", "topic", "create", self.name(), "-p", 1, "-b", self.bootstrap)  # saves the start of a JVM
        return self.name()

    def test_kafka_topics_creates_describes_grows_and_deletes(self):
        topic = self.name()
        self.tool("kafka-topics", "--create", "--topic", topic, "--partitions", 3)
        self.assertIn(topic, self.tool("kafka-topics", "--list").split())
        described = self.tool("kafka-topics", "--describe", "--topic", topic)
        self.assertIn("PartitionCount: 3", described)
        self.assertEqual(len(re.findall(r"Leader: \d", described)), 3, described)
        self.tool("kafka-topics", "--alter", "--topic", topic, "--partitions", 4)
        self.assertIn("PartitionCount: 4", self.tool("kafka-topics", "--describe", "--topic", topic))
        self.tool("kafka-topics", "--delete", "--topic", topic)
        self.assertNotIn(topic, self.tool("kafka-topics", "--list").split())

    def codec_at(self, topic, offset):
        """The codec of the stored batch, from the low bits of its attributes."""
        wanted = [{"Topic": topic, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}]
        with Connection(self.bootstrap) as connection:
            records = connection.ask("Fetch", 4, Topics=wanted)["Responses"][0]["Partitions"][0]["Records"]
        return next(batches_in(records)).attributes & CODEC_MASK

    def test_a_million_lines_of_real_text_come_back_byte_for_byte_a_fifth_with_each_codec(self):
        topic, text = self.create(), [line.decode("latin-1").encode() for line in real_text(LINES // len(CODECS))]
        sent = []
        for codec in CODECS:
            part = b"".join(b"%s %d %s\n" % (codec.encode(), i, text[i % len(text)]) for i in range(LINES // len(CODECS)))
            self.tool("kafka-console-producer", "--topic", topic, "--compression-codec", codec, input=part)
            sent.append(part)
        self.assertEqual([self.codec_at(topic, i * LINES // len(CODECS)) for i in range(len(CODECS))], [0, 1, 2, 3, 4])
        read = run(KAFKA_TOOL, "kafka-console-consumer", "--bootstrap-server", self.bootstrap, "--topic", topic, "--from-beginning",
                   "--max-messages", LINES).stdout
        sent = b"".join(sent)
        if read != sent:
            for got, line in zip(read.splitlines(), sent.splitlines()):
                self.assertEqual(got, line)
            self.fail(f"{len(read)} bytes came back of {len(sent)}")

    def test_kafka_consumer_groups_lists_describes_resets_and_deletes(self):
        topic, group = self.create(), self.name()
        self.tool("kafka-console-producer", "--topic", topic, input=b"a\nb\nc\n")
        self.tool("kafka-console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 3, "--group", group)
        self.assertIn(group, self.tool("kafka-consumer-groups", "--list").split())
        row = re.search(rf"{group}\s+{topic}\s+0\s+(\d+)\s+(\d+)\s+(\d+)", self.tool("kafka-consumer-groups", "--describe", "--group", group))
        self.assertIsNotNone(row)
        self.assertEqual(row.groups(), ("3", "3", "0"))
        self.tool("kafka-consumer-groups", "--group", group, "--topic", topic, "--reset-offsets", "--to-offset", 1, "--execute")
        row = re.search(rf"{group}\s+{topic}\s+0\s+(\d+)\s+(\d+)\s+(\d+)", self.tool("kafka-consumer-groups", "--describe", "--group", group))
        self.assertEqual(row.groups(), ("1", "3", "2"))
        self.assertRegex(self.tool("kafka-consumer-groups", "--delete-offsets", "--group", group, "--topic", topic), rf"{topic}\s+0\s+Successful")
        self.tool("kafka-consumer-groups", "--group", group, "--topic", topic, "--reset-offsets", "--to-offset", 1, "--execute")
        self.tool("kafka-consumer-groups", "--delete", "--group", group)
        self.assertNotIn(group, self.tool("kafka-consumer-groups", "--list").split())

    def test_kafka_configs_alters_and_describes_a_topic(self):
        topic = self.create()
        self.tool("kafka-configs", "--alter", "--entity-type", "topics", "--entity-name", topic, "--add-config", "retention.ms=86400000")
        described = self.tool("kafka-configs", "--describe", "--entity-type", "topics", "--entity-name", topic)
        self.assertIn("retention.ms=86400000", described)
        self.tool("kafka-configs", "--alter", "--entity-type", "topics", "--entity-name", topic, "--delete-config", "retention.ms")
        described = self.tool("kafka-configs", "--describe", "--entity-type", "topics", "--entity-name", topic)
        self.assertNotIn("retention.ms", described)

    def test_kafka_configs_alters_and_lists_quotas_of_users_and_configurations_of_groups(self):
        for kind, setting in (("users", "producer_byte_rate=1024"), ("groups", "consumer.session.timeout.ms=50000")):
            self.tool("kafka-configs", "--alter", "--entity-type", kind, "--entity-name", self.name(), "--add-config", setting)
            self.assertRegex(self.tool("kafka-configs", "--describe", "--entity-type", kind), rf"{self.name()}'? are:?\s+{setting}")

    def test_kafka_producer_perf_test_has_every_record_acknowledged_and_readable(self):
        topic, records = self.create(), 100000
        report = self.tool("kafka-producer-perf-test", "--topic", topic, "--num-records", records, "--record-size", 100, "--throughput", -1)
        self.assertIn(f"{records} records sent", report)
        end = self.tool("kafka-get-offsets", "--topic", topic)
        self.assertIn(f"{topic}:0:{records}", end)
        read = self.tool("kafka-consumer-perf-test", "--topic", topic, "--num-records", records)
        self.assertRegex(read, rf"\b{records}\b")

    def test_kafka_broker_api_versions_and_log_dirs_understand_the_answers(self):
        topic = self.create()
        self.assertIn("Produce(0)", self.tool("kafka-broker-api-versions"))
        self.assertIn(f'"{topic}-0"', self.tool("kafka-log-dirs", "--describe", "--topic-list", topic))

    def test_kafka_features_knows_the_version_and_kafka_transactions_the_producers(self):
        topic = self.create()
        self.assertRegex(self.tool("kafka-features", "describe"), r"Feature: metadata.version\s.*4\.0-IV3")
        self.tool("kafka-console-producer", "--topic", topic, input=b"a\nb\n")
        self.assertRegex(self.tool("kafka-transactions", "describe-producers", "--topic", topic, "--partition", 0), r"(?m)^\d+\s+0\s+-1\s+1\s")


if __name__ == "__main__":
    unittest.main()
