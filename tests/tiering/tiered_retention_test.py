"""Records leave the disk and the bucket when the user asks for it, and not otherwise."""

import shutil
import time
import unittest

from tests.tiering.tiered_test_support import SEGMENT_RECORDS, TieredTest  # This comes first, because it switches to the newer clients.

from tests.support.cluster_test_support import RECORD_BYTES
from tests.support.harness import Broker, free_ports, until
from tests.support.tiered import EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, data_directory, eventually, metric

HOUR_MS = 3_600_000


class Retention(TieredTest):
    def assert_starts_at(self, topic, start, end):
        self.deleted_below(start)
        self.restart()
        self.assertEqual(topic.offset(EARLIEST), start)
        self.assert_reads(topic, range(start, end), start)
        self.assertRaisesRegex(AssertionError, "out of range", self.reader(topic, start - 1).finish)

    def test_retention_by_size_counts_each_record_once(self):
        self.start()
        topic = self.topic(local_retention_bytes=200 * RECORD_BYTES)
        self.write(topic, range(1000))
        topic.reaches(LATEST_TIERED, 999 - SEGMENT_RECORDS)
        topic.alter(retention_bytes=400 * RECORD_BYTES)
        topic.reaches(EARLIEST, 600 - SEGMENT_RECORDS)
        start = topic.offset(EARLIEST)
        self.assertLessEqual(start, 610)  # The limit also covers the headers of records and batches.
        self.assert_starts_at(topic, start, 1000)

    def test_retention_by_time_can_empty_the_bucket_and_uploads_go_on(self):
        self.start()
        topic, now = self.topic(), int(time.time() * 1000)
        self.write(topic, range(600), timestamp=lambda number: now - (HOUR_MS // 2 if number < 250 else 0))
        self.evicted(topic)
        start = max(base for base, _, _ in self.objects() if base <= 250)
        topic.alter(retention_ms=HOUR_MS // 4)
        topic.reaches(EARLIEST, start)
        self.assert_starts_at(topic, start, 600)
        topic.alter(retention_ms=1)
        topic.reaches(EARLIEST, 600)
        self.deleted_below(600)
        topic.alter(retention_ms=2**62)
        self.write(topic, range(600, 900))
        self.evicted(topic)
        self.assert_reads(topic, range(600, 900), 600)

    def test_records_are_deleted_within_and_beyond_the_bucket(self):
        self.start()
        topic = self.history()
        topic.delete_records(205)
        self.assert_starts_at(topic, 205, 500)
        topic.delete_records(499)
        self.write(topic, range(500, 800))
        self.evicted(topic)
        self.assert_starts_at(topic, 499, 800)

    def test_a_full_volume_evicts_before_local_retention_ends(self):
        self.start()
        topic = self.topic(local_retention_bytes=-2)
        self.write(topic, range(500))
        topic.reaches(LATEST_TIERED, 499 - SEGMENT_RECORDS)
        self.assertEqual(topic.offset(EARLIEST_LOCAL), 0)
        self.broker.properties["millrace_tiering_disk_percent"] = 0
        self.restart()
        self.evicted(topic)
        self.assert_reads(topic, range(500))

    def test_deleting_a_topic_empties_its_prefix_and_spares_its_successor(self):
        self.start(millrace_trash_retention_ms=0)
        topic = self.history(200, placements=[[0]] * 2)
        prefix = self.keys()[0].rsplit("/", 2)[0]
        topic.delete()
        successor = self.history()
        eventually(lambda: not self.store.keys(prefix), self.keys)
        self.assert_reads(successor, range(500))

    def test_disabling_needs_consent_empties_the_prefix_and_can_be_undone(self):
        self.start()
        topic = self.history()
        self.assertRaisesRegex(AssertionError, "remote.log.delete.on.disable", topic.alter, remote_storage_enable="false")
        topic.alter(remote_storage_enable="false", remote_log_delete_on_disable="true")
        eventually(lambda: not self.keys(), self.keys)
        start = topic.offset(EARLIEST_LOCAL)
        self.assertEqual((topic.offset(EARLIEST), topic.offset(LATEST_TIERED)), (start, -1))
        topic.alter(remote_storage_enable="true")
        self.write(topic, range(500, 800))
        self.evicted(topic)
        self.assert_starts_at(topic, start, 800)

    def test_copy_disable_stops_uploads_and_keeps_history(self):
        self.start()
        topic = self.history()
        topic.alter(remote_log_copy_disable="true", local_retention_bytes=-2)
        self.write(topic, range(500, 800))
        self.history(name="later")  # Its uploads show that the broker has had the chance to upload.
        self.assertIn(topic.offset(LATEST_TIERED), range(400, 500))
        self.assert_reads(topic, range(800))
        topic.alter(remote_log_copy_disable="false", local_retention_bytes=1)
        self.evicted(topic)
        self.assert_reads(topic, range(800))

    def test_a_running_copy_of_the_cluster_is_reported_and_stops_deletions(self):
        self.start(millrace_tiering_delete_delay_ms=500, millrace_trash_retention_ms=0)
        topic = self.history()
        self.assertEqual(self.broker.stop(), 0)
        rpc = f"127.0.0.1:{free_ports(1)[0]}"
        copy = Broker(**{**self.broker.properties, "millrace_rpc_listener": rpc, "controller_quorum_voters": f"0@{rpc}"})
        copy.launcher = self.broker.launcher
        self.addCleanup(copy.remove)
        shutil.copytree(data_directory(self.broker), data_directory(copy))
        copy.start()
        self.broker.start()
        eventually(lambda: metric("tiered_other_writer", self.broker, copy) == 2, "both brokers report the other")
        self.logged("another running cluster has the same cluster ID")
        objects = self.objects()
        topic.delete_records(300)
        topic.delete()
        self.proxy.exchanges.clear()
        until(lambda: sum(line.startswith(b"PUT") and b"/brokers/" in line for line, _, _ in self.proxy.exchanges) >= 8, "the deletions are overdue")
        self.assertEqual(self.objects(), objects)
        self.assert_reads(topic.twin([copy]), range(500))
        self.assertEqual(copy.stop(), 0)
        eventually(lambda: not self.keys() and not self.metric("tiered_other_writer"), lambda: f"deletions resume: {self.keys()}")


if __name__ == "__main__":
    unittest.main()
