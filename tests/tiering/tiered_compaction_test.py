"""Compaction in the bucket keeps the last committed value of each key, for new replicas and restores, too."""

import random
import unittest

from tests.backup.backup_test_support import NAME, BackupTest, time_text  # This comes first, because it switches to the newer clients.

from tests.support.cluster_test_support import value
from tests.support.harness import WAIT_SECONDS_MAX, until
from tests.support.tiered import EARLIEST_LOCAL, LATEST, eventually
from tests.tiering.tiered_test_support import SEGMENT_RECORDS

EAGER = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": 0, "delete_retention_ms": 0}
KEYS = 150


class Compaction(BackupTest):
    def setUp(self):
        super().setUp()
        self.expected, self.random = {}, random.Random(1)

    def update(self, topic, producer):
        """Changes and deletes random keys in transactions that span objects, and aborts every second one."""
        for commits in (True, False) * 2:
            producer.begin_transaction()
            changes = [(b"%d" % self.random.randrange(KEYS), value(self.random.randrange(1_000_000)) if index % 4 else None) for index in range(100)]
            for key, new in changes:
                producer.produce(topic.name, new, key)
            self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
            (producer.commit_transaction if commits else producer.abort_transaction)(WAIT_SECONDS_MAX)
            if commits:
                self.expected = {key: last for key, last in {**self.expected, **dict(changes)}.items() if last}

    def assert_compacts(self, topic):
        """Writes another key until no replaced value, tombstone or aborted record is left."""
        producer = self.producer(topic)
        self.expected[b"filler"] = value(0)

        def is_clean():
            self.write(topic, [0] * SEGMENT_RECORDS, producer, key=lambda _: "filler")
            self.assertTrue({b"filler": value(0), **self.table(topic)} == self.expected)  # The last marker may still hold it back.
            return sum(key != b"filler" for *_, key, _ in self.records(topic, {"isolation.level": "read_uncommitted"})) == len(self.expected) - 1

        eventually(is_clean, "each key has one record")

    def test_keys_stay_deleted_when_a_new_or_a_stale_replica_leads(self):
        self.start(3, millrace_backup_enable="false", transaction_state_log_replication_factor=3, offsets_topic_replication_factor=3)
        topic = self.topic(placements=[[0, 1]], local_retention_bytes=-2, **EAGER)
        producer = self.transactional(topic)
        self.update(topic, producer)
        self.assertEqual(self.brokers[1].stop(), 0)
        self.update(topic, producer)
        self.assert_compacts(topic)
        self.brokers[1].start()
        for node in (1, 2):
            topic.move([[node]])
            until(lambda node=node: topic.is_on([[node]]), topic.described)
            self.assertTrue(self.table(topic) == self.expected)
            self.update(topic, producer)
            self.assert_compacts(topic)
        eventually(lambda: len(self.objects()) < topic.offset(LATEST) / SEGMENT_RECORDS / 2, lambda: f"replaced objects are deleted: {self.objects()}")
        self.assertEqual(self.metric("tiered_damaged_reads_total"), 0)

    def test_a_tiered_topic_becomes_compacted_and_is_restored_as_it_was_before_and_after(self):
        self.start()
        topic = self.topic()
        self.update(topic, self.transactional(topic))
        topic.reaches(EARLIEST_LOCAL, 300)
        before, records = self.backed_up(), self.records(topic)
        topic.alter(**EAGER)
        self.assert_compacts(topic)
        self.backed_up()
        self.assertTrue(self.millrace("backup", "verify")["intact"])
        self.destroy()
        [twin] = self.restore(topic)
        self.assertTrue(self.table(twin) == self.expected)
        self.update(twin, self.transactional(twin))
        self.assert_compacts(twin)
        self.millrace("restore", "topic", topic.name, "--from", NAME, "--as", "before", "--time", time_text(before))
        self.assertTrue(self.records(twin.twin(name="before")) == records)


if __name__ == "__main__":
    unittest.main()
