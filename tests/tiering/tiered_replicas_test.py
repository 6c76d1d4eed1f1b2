"""New replicas of a tiered partition copy only its tail, and can then replace the old ones."""

import time
import unittest

from tests.tiering.tiered_test_support import SEGMENT_RECORDS, TieredTest  # This comes first, because it switches to the newer clients.

from tests.support.batches import batch
from tests.support.cluster_test_support import RECORD_BYTES, value
from tests.support.harness import until
from tests.support.messages import Connection
from tests.support.tiered import EARLIEST, EARLIEST_LOCAL, LATEST, LATEST_TIERED, erase_disk, metric

RECORDS = 1000


class Replicas(TieredTest):
    def fill(self, replicas, **configs):
        """Returns an uploaded topic in which record 10 is the only one of an idempotent producer."""
        self.start(3)
        topic = self.topic(placements=[replicas], **configs)
        self.write(topic, range(10))
        with Connection(self.broker.bootstrap) as connection:
            given = until(lambda: (one := connection.ask("InitProducerId", 1, TransactionalId=None))["ErrorCode"] == 0 and one, "there is a producer ID")
        self.batch = batch([value(10)], int(time.time() * 1000), producer=(given["ProducerId"], given["ProducerEpoch"], 0))
        self.send_batch(topic)
        self.write(topic, range(11, RECORDS))
        topic.reaches(LATEST_TIERED, RECORDS - 1 - SEGMENT_RECORDS)
        return topic

    def send_batch(self, topic):
        with Connection(topic.leader().bootstrap) as connection:
            self.assertEqual(connection.produce(topic.name, self.batch, acks=-1), (0, 10))

    def move(self, topic, replicas):
        topic.move([replicas])
        until(lambda: topic.is_on([replicas]), topic.described)

    def assert_takes_over(self, topic, node):
        self.assertLess(metric("replication_received_bytes_total", self.brokers[node]), 2 * SEGMENT_RECORDS * RECORD_BYTES)
        self.move(topic, [node])
        self.assertEqual((topic.offset(EARLIEST), topic.offset(LATEST)), (0, RECORDS))
        self.assertGreaterEqual(topic.offset(EARLIEST_LOCAL), RECORDS - SEGMENT_RECORDS)
        self.send_batch(topic)
        self.write(topic, range(RECORDS, RECORDS + 200))
        topic.reaches(LATEST_TIERED, RECORDS + 100)
        self.assert_reads(topic, range(RECORDS + 200))

    def test_a_moved_replica_skips_records_that_the_leader_still_has(self):
        topic = self.fill([0, 1], local_retention_bytes=-2)
        self.move(topic, [0, 2])
        self.assert_takes_over(topic, 2)

    def test_a_replica_moves_while_the_bucket_is_down_and_keeps_its_state_in_a_restart(self):
        topic = self.fill([1, 2])
        self.evicted(topic)
        self.proxy.is_down = True
        self.move(topic, [1, 0])
        self.restart()
        self.proxy.is_down = False
        self.assert_takes_over(topic, 0)

    def test_a_move_loses_nothing_after_the_bucket_was_emptied(self):
        topic = self.fill([0], local_retention_bytes=-2)
        [identity] = [key for key in self.store.keys(self.prefix + "/") if "/stores/" in key]
        for key in (*self.keys(), identity):
            self.store.delete(key)
        self.logged("neither uploads nor evicts")
        topic.move([[1]])
        until(lambda: 1 in topic.described()[0].in_sync, topic.described)
        self.store.put(identity, b"x")
        until(lambda: topic.is_on([[1]]), topic.described)
        self.assert_reads(topic, range(RECORDS))

    def test_a_replaced_disk_gets_only_the_tail(self):
        topic = self.fill([2, 0, 1])
        self.evicted(topic)
        erase_disk(self.brokers[2])
        until(lambda: 2 not in topic.described()[0].in_sync, topic.described)
        self.brokers[2].launch()
        until(lambda: topic.is_on([[2, 0, 1]]), topic.described)
        self.assert_takes_over(topic, 2)


if __name__ == "__main__":
    unittest.main()
