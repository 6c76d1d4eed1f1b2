"""The lag of consumer groups in /metrics and `millrace group describe`: of a group whose partitions have different leaders, and after one is gone."""

import json
import re
import time
import unittest

from tests.monitoring.cluster_metrics_test import Metrics
from tests.support.harness import BINARIES, Cluster, run, until
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

PARTITIONS, RECORDS, CONSUMED, VALUE_BYTES = 6, 100, 60, 1000
WAIT_SECONDS_MAX = 60
AGE_SECONDS = 90


class GroupLag(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(millrace_metrics_strimzi_compatible="true")
        self.addCleanup(self.cluster.remove)
        self.cluster.start()
        admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        admin.create_topics([NewTopic("orders", PARTITIONS, 3)])["orders"].result(WAIT_SECONDS_MAX)

    def produce(self, timestamp):
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "acks": "all", "batch.num.messages": 20})
        for i in range(RECORDS * PARTITIONS):
            producer.produce("orders", b"v" * VALUE_BYTES, partition=i % PARTITIONS, timestamp=timestamp)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)

    def lags(self, name="millrace_group_lag_records"):
        """The values of a metric by partition, from all brokers that run."""
        found = {}
        for broker in self.cluster.brokers:
            if broker.process.poll() is not None:
                continue
            for each, value in Metrics(broker).values.items():
                partition = re.search(r'partition="(\d+)"', each)
                if each.startswith(name + "{") and partition:
                    self.assertNotIn(int(partition[1]), found, "two brokers report the same partition")
                    found[int(partition[1])] = value
        return found

    def test_the_groups_coordinator_reports_records_bytes_and_age(self):
        self.produce(int((time.time() - AGE_SECONDS) * 1000))
        self.assertEqual(self.lags(), {}, "no group has committed yet")
        consumer = Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": "billing"})
        self.addCleanup(consumer.close)
        consumer.commit(offsets=[TopicPartition("orders", i, CONSUMED + i) for i in range(PARTITIONS)], asynchronous=False)
        expected = {i: RECORDS - CONSUMED - i for i in range(PARTITIONS)}
        self.assertEqual(self.lags(), expected)
        self.assertEqual(self.lags("kafka_consumergroup_lag"), expected)
        self.assertEqual(self.lags("kafka_consumergroup_current_offset"), {i: CONSUMED + i for i in range(PARTITIONS)})
        for partition, size in self.lags("millrace_group_lag_bytes").items():
            self.assertGreaterEqual(size, expected[partition] * VALUE_BYTES)
            self.assertLess(size, RECORDS * VALUE_BYTES)
        for seconds in self.lags("millrace_group_lag_seconds").values():
            self.assertTrue(AGE_SECONDS <= seconds < AGE_SECONDS + WAIT_SECONDS_MAX, seconds)
        describe = (BINARIES / "millrace", "group", "describe", "billing", "-b", self.cluster.bootstrap)
        rows = json.loads(run(*describe, "-o", "json").stdout)[0]["partitions"]
        self.assertEqual({row["partition"]: row["lag"] for row in rows}, expected)
        self.assertEqual({row["partition"]: row["lagBytes"] for row in rows}, self.lags("millrace_group_lag_bytes"))
        for row in rows:
            self.assertTrue(AGE_SECONDS <= row["lagSeconds"] < AGE_SECONDS + WAIT_SECONDS_MAX, row)
        self.assertRegex(run(*describe).stdout.decode(), rf"orders +0 +60 +100 +40 +{rows[0]['lagBytes']} +\d+ ")

        consumer.commit(offsets=[TopicPartition("orders", i, RECORDS) for i in range(PARTITIONS)], asynchronous=False)
        self.assertEqual(self.lags(), dict.fromkeys(range(PARTITIONS), 0))
        self.assertEqual(self.lags("millrace_group_lag_seconds"), dict.fromkeys(range(PARTITIONS), 0))

        self.produce(int(time.time() * 1000))
        self.cluster.brokers[2].kill()
        until(lambda: self.lags() == dict.fromkeys(range(PARTITIONS), RECORDS), "new leaders report the lag", WAIT_SECONDS_MAX)


if __name__ == "__main__":
    unittest.main()
