"""Clients read and search records that only the bucket has."""

import time
import unittest

from tests.tiering.tiered_test_support import TIERED, TieredTest  # This comes first, because it switches to the newer clients.

from tests.support.cluster_test_support import Collector, value
from confluent_kafka import TopicPartition
from tests.support.harness import KAFKA_TOOL, WAIT_SECONDS_MAX, need_kafka_tools, run, until
from tests.support.secure import AUTHORIZER, Client, Keys, acl, add_listeners
from tests.support.skips import require
from tests.support.tiered import EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING_UPLOAD, LATEST_TIERED, MAX_TIMESTAMP, Topic, eventually

AN_HOUR_AGO = int(time.time() - 3600) * 1000


class Reads(TieredTest):
    def test_history_is_whole_after_eviction_a_restart_and_a_crash(self):
        self.start()
        topic = self.history()
        self.assert_reads(topic, range(500))
        self.assertGreater(self.metric("tiered_read_bytes_total"), 400_000)
        until(lambda: self.metric("log_bytes") < 100_000, "the disk has only the tail")
        self.restart()
        self.assert_reads(topic, range(123, 500), 123)
        self.write(topic, range(500, 1000))
        self.broker.kill()
        self.broker.start()
        self.evicted(topic)
        self.assertEqual(topic.offset(EARLIEST), 0)
        self.assert_reads(topic, range(1000))

    def test_a_history_with_more_objects_than_a_manifest_lists(self):
        self.start(millrace_tiering_segment_bytes=1500)
        topic = self.topic()
        self.write(topic, range(300), self.producer(topic, {"batch.num.messages": 1}), timestamp=lambda number: AN_HOUR_AGO + number)
        topic.reaches(EARLIEST_LOCAL, 299)
        self.assertGreater(len(self.objects()), 256)
        self.restart()
        self.assertEqual(topic.offset(AN_HOUR_AGO + 100), 100)
        self.assert_reads(topic, range(300))

    def test_a_group_reads_history_and_resumes_in_it(self):
        self.start()
        topic = self.history(300, placements=[[0]] * 3)
        for protocol, first in (("classic", 0), ("consumer", 77)):
            reader = Collector(self.consumer({"auto.offset.reset": "earliest", "group.protocol": protocol}), topic)
            reader.consumer.subscribe([topic.name])
            reader.poll_to_end()
            reader.consumer.commit(offsets=[TopicPartition(topic.name, index, 77) for index in topic.partitions], asynchronous=False)
            self.assert_delivers(reader, range(first, 300))

    def test_history_over_tls_needs_the_permission_to_read(self):
        authority = Keys("/CN=authority")
        self.prepare(ssl_keystore_location=Keys("/CN=broker", authority).store, sasl_enabled_mechanisms="SCRAM-SHA-512",
                     authorizer_class_name=AUTHORIZER, super_users="User:ANONYMOUS")
        add_listeners(self.broker, SECURE="SASL_SSL").start()
        with Client(self.broker.bootstrap) as admin:
            for user, operation in (("anna", "READ"), ("paul", "DESCRIBE")):
                admin.set_password(user, "secret")
                admin.allow(acl(user, operation, "TOPIC"), acl(user, "READ", "GROUP"))
        topic = self.history()
        login = {"bootstrap.servers": self.broker.at["SECURE"], "security.protocol": "SASL_SSL", "ssl.ca.location": str(authority.certificate),
                 "sasl.mechanism": "SCRAM-SHA-512", "sasl.password": "secret"}
        self.assert_reads(topic, range(500), settings={**login, "sasl.username": "anna"})
        refused = self.reader(topic, settings={**login, "sasl.username": "paul"})
        self.assertRaisesRegex(AssertionError, "TOPIC_AUTHORIZATION_FAILED", refused.finish)
        self.assertEqual(refused.numbers, [[]])

    def test_an_existing_topic_with_large_segments_becomes_tiered(self):
        self.start(millrace_tiering_segment_bytes=2 << 20)
        topic = Topic(self.brokers, "events", [[0]], segment_bytes=12 << 20)
        self.write(topic, range(20_000))
        self.assertEqual([topic.offset(kind) for kind in (EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD)], [0, -1, -1])
        topic.alter(**TIERED)
        topic.reaches(EARLIEST_LOCAL, 10_000)
        self.write(topic, range(20_000, 20_010))
        topic.reaches(EARLIEST_LOCAL, 20_000)
        self.assertGreater(len(self.objects()), 2)
        self.assert_reads(topic, range(20_010))

    def test_a_formerly_compacted_topic_is_read_across_its_gaps(self):
        self.start()
        topic = Topic(self.brokers, "events", [[0]], cleanup_policy="compact", segment_bytes=1 << 20, min_cleanable_dirty_ratio=0)
        self.write(topic, range(3000), key=lambda number: str(number) if 100 <= number % 500 < 200 else "replaced")
        self.write(topic, range(3000, 4200))
        kept = [number for number in range(4200) if 100 <= number % 500 < 200 or number >= 2999]
        eventually(lambda: self.reader(topic).finish() == [kept], "the topic is compacted")
        self.assertRaisesRegex(AssertionError, "compact", topic.alter, **TIERED)
        topic.alter(cleanup_policy="delete")
        topic.alter(**TIERED)
        topic.reaches(EARLIEST_LOCAL, 3000)
        for offset in (0, 200, 1000, 2010, 2998):
            self.assert_reads(topic, [number for number in kept if number >= offset], offset)

    def test_read_committed_hides_aborted_transactions_across_objects_and_tiers(self):
        self.start()
        topic = self.topic()
        plain, transactional = self.producer(topic), self.producer(topic, {"transactional.id": "writer"})
        transactional.init_transactions(WAIT_SECONDS_MAX)
        visible = []
        for first, commits in ((0, False), (200, True), (400, False)):
            transactional.begin_transaction()
            for number in range(first, first + 200, 20):
                self.write(topic, range(number, number + 10), plain)
                self.write(topic, range(number + 10, number + 20), transactional)
                visible += range(number, number + (20 if commits else 10))
            self.assertLess(topic.offset(LATEST_TIERED), first + 12, "records of an open transaction were uploaded")
            (transactional.commit_transaction if commits else transactional.abort_transaction)(WAIT_SECONDS_MAX)
        self.evicted(topic)
        self.assertIn(topic.offset(EARLIEST_LOCAL), range(420, 602), "the last transaction must have records in both tiers")
        self.assert_reads(topic, range(600), settings={"isolation.level": "read_uncommitted"})
        self.assert_reads(topic, visible)
        self.restart()
        for first, markers in ((0, 0), (135, 0), (455, 2), (595, 2)):
            self.assert_reads(topic, [number for number in visible if number >= first], first + markers, {"max.partition.fetch.bytes": 15_000})

    def timed_history(self):
        """The records are 10 ms apart, except that record 300 is the newest."""
        self.start(millrace_tiering_segment_ms=86_400_000)
        topic = self.topic()
        self.write(topic, range(500), timestamp=lambda number: AN_HOUR_AGO + (9000 if number == 300 else 10 * number))
        self.evicted(topic)
        eventually(lambda: self.metric("log_bytes") <= 64_000, "only the active segment is on disk")
        return topic, self.objects()[-1][1]

    def test_offsets_are_found_by_time_and_by_tier(self):
        topic, remote_end = self.timed_history()
        expected = {EARLIEST: 0, MAX_TIMESTAMP: 300, EARLIEST_LOCAL: remote_end, LATEST_TIERED: remote_end - 1, EARLIEST_PENDING_UPLOAD: remote_end,
                    0: 0, AN_HOUR_AGO + 1230: 123, AN_HOUR_AGO + 1231: 124, AN_HOUR_AGO + 4990: 300, AN_HOUR_AGO + 9001: -1}
        self.assertEqual({query: topic.offset(query) for query in expected}, expected)
        self.restart()
        self.assertEqual({query: topic.offset(query) for query in expected}, expected)
        self.assertEqual(self.consumer().offsets_for_times([TopicPartition(topic.name, 0, AN_HOUR_AGO + 15)], WAIT_SECONDS_MAX)[0].offset, 2)
        topic.delete_records(155)
        self.assertEqual(topic.offset(AN_HOUR_AGO), 155)
        self.write(topic, [500])
        self.assertEqual([topic.offset(query) for query in (MAX_TIMESTAMP, AN_HOUR_AGO + 9001)], [500, 500])

    def test_the_pending_upload_of_an_empty_topic_is_at_its_start_as_in_kafka(self):
        self.start()
        topic = self.topic()
        self.assertEqual([topic.offset(query) for query in (EARLIEST, EARLIEST_PENDING_UPLOAD)], [0, 0])

    def test_the_tools_of_apache_kafka_find_and_read_history(self):
        require(need_kafka_tools)
        topic, remote_end = self.timed_history()

        def tool(name, *arguments):
            return run(KAFKA_TOOL, name, "--bootstrap-server", self.broker.bootstrap, "--topic", topic.name, *arguments).stdout.splitlines()

        for query, offset in {"earliest": 0, "max-timestamp": 300, "earliest-local": remote_end, "latest-tiered": remote_end - 1,
                              "earliest-pending-upload": remote_end, AN_HOUR_AGO + 1230: 123}.items():
            self.assertEqual(tool("kafka-get-offsets", "--time", query), [b"events:0:%d" % offset], query)
        lines = tool("kafka-console-consumer", "--from-beginning", "--max-messages", 500)
        self.assertTrue(lines[-500:] == [value(number) for number in range(500)], lines[:2])


if __name__ == "__main__":
    unittest.main()
