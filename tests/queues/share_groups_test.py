"""The coordinator of share groups: members, the administration of offsets, and lag."""

import time
import unittest

from tests.support.cluster_test_support import ClusterTest  # This comes first, because it switches to the newer clients.

from tests.monitoring.cluster_metrics_test import Metrics
from tests.support.harness import until
from tests.support.share_wire import ShareAdmin, ShareConsumer
from tests.support.tiered import Topic

UNKNOWN_PARTITION, INVALID_REQUEST, NON_EMPTY_GROUP, GROUP_NOT_FOUND, GROUP_FULL = 3, 42, 68, 69, 81
EARLIEST = {"share.auto.offset.reset": "earliest"}


class ShareGroups(ClusterTest):
    def start(self, count=1, partitions=1, **properties):
        super().start(count, **properties)
        self.admin = ShareAdmin(self.cluster.bootstrap)
        self.addCleanup(self.admin.disconnect)
        self.topic = Topic(self.brokers, "jobs", [[partition % count] for partition in range(partitions)])

    def worker(self, group="workers"):
        worker = ShareConsumer(self.cluster.bootstrap, group, "jobs")
        self.addCleanup(worker.disconnect)
        return worker

    def series(self, name="millrace_group_lag_records", group="workers"):
        return sorted(value for broker in self.brokers for each, value in Metrics(broker).values.items() if each.startswith(name) and f'"{group}"' in each)

    def assert_becomes(self, read, expected):
        until(lambda: read() == expected, lambda: f"{read()} becomes {expected}")

    def assert_offsets(self, *expected):
        self.assert_becomes(lambda: self.admin.offsets("workers"), {("jobs", partition): one for partition, one in enumerate(expected)})

    def test_members_are_assigned_at_once_described_and_limited(self):
        self.start(partitions=2, group_share_max_size=2)
        self.admin.configure("workers", {"share.heartbeat.interval.ms": 7000})
        first, second = self.worker(), self.worker()
        self.assertEqual((first.heartbeat(RackId="east")["HeartbeatIntervalMs"], *first.assignment.values()), (7000, [0, 1]))
        second.heartbeat()
        first.heartbeat()
        self.assertEqual(self.worker().heartbeat()["ErrorCode"], GROUP_FULL)
        self.restart()
        members = {one["MemberId"]: (one["RackId"], one["Assignment"]["TopicPartitions"][0]["Partitions"]) for one in self.admin.describe("workers")["Members"]}
        self.assertEqual(members, {first.member: ("east", [0, 1]), second.member: (None, [0, 1])})
        self.assertEqual(self.admin.ask_any("ListGroups", 5, TypesFilter=["share"])["Groups"],
                         [{"GroupId": "workers", "ProtocolType": "share", "GroupState": "Stable", "GroupType": "share"}])
        self.assertEqual(self.admin.delete_group("workers"), NON_EMPTY_GROUP)
        first.close()
        second.close()
        self.assertEqual((self.admin.delete_group("workers"), self.admin.describe("workers")["ErrorCode"]), (0, GROUP_NOT_FOUND))

    def test_a_reset_rewinds_a_group_and_a_deletion_lets_the_reset_rule_apply_again(self):
        self.start()
        self.admin.configure("workers", EARLIEST)
        self.admin.produce("jobs", [b"job"] * 10)

        def drain(offsets):
            worker = self.worker().join()
            records = worker.take(len(offsets))
            self.assertEqual([(one.offset, one.delivery) for one in records], [(offset, 1) for offset in offsets])
            self.assertEqual(worker.acknowledge(records[:-1]), 0)
            self.assertEqual({self.admin.alter_offsets("workers", "jobs", {0: 0}), self.admin.delete_offsets("workers", "jobs")}, {NON_EMPTY_GROUP})
            worker.close()

        drain(range(10))
        for topic, offsets, code in (("none", {0: 0}, UNKNOWN_PARTITION), ("jobs", {-1: 0}, UNKNOWN_PARTITION), ("jobs", {0: -2}, INVALID_REQUEST)):
            self.assertEqual(self.admin.alter_offsets("workers", topic, offsets), code)
        self.assert_offsets((9, 1))
        self.assertEqual(self.admin.alter_offsets("workers", "jobs", {0: 6}), 0)
        self.assert_offsets((6, 4))
        drain(range(6, 10))
        self.assertEqual((self.admin.delete_offsets("workers", "jobs"), self.admin.offsets("workers")), (0, {}))
        drain(range(10))

    def test_a_group_without_members_has_the_lag_of_all_leaders(self):
        self.start(3, partitions=3, millrace_metrics_strimzi_compatible="true")
        for partition in range(3):
            self.admin.produce("jobs", [b"job"] * 10, partition, int(time.time() * 1000) - 90_000)
        self.admin.configure("workers", EARLIEST)
        self.worker("late").join().close()
        worker = self.worker().join()
        records = worker.take(10, partitions=[("jobs", 0)])
        self.assertEqual(worker.acknowledge(records[1:]), 0)
        worker.close()
        self.assertEqual(self.admin.alter_offsets("workers", "jobs", {1: 2}), 0)
        self.assert_offsets((0, 1), (2, 8), (-1, -1))
        self.assert_becomes(self.series, [1, 8, 10])
        self.assert_becomes(lambda: self.series(group="late"), [0, 0, 0])
        self.assert_becomes(lambda: [age >= 90 for age in self.series("millrace_group_lag_seconds")], [True] * 3)
        self.assertEqual(self.series("kafka_consumergroup"), [])

    def test_the_lag_stays_within_the_log(self):
        self.start()
        self.admin.produce("jobs", [b"job"] * 10)
        self.topic.delete_records(7)
        for start, lag in ((0, 3), (2**63 - 1, 0)):
            self.assertEqual(self.admin.alter_offsets("workers", "jobs", {0: start}), 0)
            self.assert_offsets((start, lag))
            self.assert_becomes(self.series, [lag])
        named = [{"GroupId": "workers", "Topics": [{"TopicName": "jobs", "Partitions": [-1, *[0] * 600, 1]}]}]  # This takes two requests to the leader.

        def lags():
            return [one["Lag"] for one in self.admin.ask_coordinator("workers", "DescribeShareGroupOffsets", 1, Groups=named)["Topics"][0]["Partitions"]]

        self.assert_becomes(lags, [-1, *[0] * 600, -1])

    def test_no_record_of_an_added_partition_is_skipped(self):
        self.start()
        self.worker().join().close()
        grown = self.admin.ask_any("CreatePartitions", 3, Topics=[{"Name": "jobs", "Count": 2, "Assignments": None}], TimeoutMs=30_000)
        self.assertEqual(grown["Results"][0]["ErrorCode"], 0)
        self.admin.produce("jobs", [b"job"] * 3, 1)
        self.assert_becomes(self.series, [0, 3])
        self.assertEqual([(one.partition, one.offset) for one in self.worker().join().take(3)], [(1, 0), (1, 1), (1, 2)])


if __name__ == "__main__":
    unittest.main()
