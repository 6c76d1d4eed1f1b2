"""The backup survives outages, reports damage, and needs a bounded number of requests and objects."""

import unittest

# This comes first, because it switches to the newer clients.
from tests.backup.backup_test_support import ARCHIVED_RECORDS, LASTING_PACKS, UNTIERED, BackupTest, time_text

from tests.support.cluster_test_support import ON_THREE, value
from tests.support.tiered import LATEST, eventually, metric


class Faults(BackupTest):
    def test_an_outage_is_reported_and_delays_only_the_backup(self):
        self.start()
        topics = self.history(100), self.topic("untiered", **UNTIERED)
        self.write(topics[1], range(100))
        self.backed_up()
        failures = self.metric("backup_failures_total")
        self.proxy.is_down = True
        producer = self.transactional(topics[0])
        producer.begin_transaction()
        for topic in topics:
            self.write(topic, range(100, 300), producer)
        producer.commit_transaction()
        eventually(lambda: self.metric("backup_failures_total") > failures, "the failure is counted")
        topics[1].reaches(LATEST, 301)  # The marker is written after the commit has returned.
        self.assert_reads(topics[1], range(300))
        self.proxy.is_down = False
        self.backed_up()
        self.destroy()
        for twin in self.restore(*topics):
            self.assert_reads(twin, range(300))

    def test_a_new_controller_continues_and_marks_points_that_lack_a_partition(self):
        self.start(3)
        controller = int(metric("raft_leader", self.broker))
        topic = self.topic(placements=ON_THREE, **UNTIERED)
        self.write(self.topic("single", [[controller]]), range(10))
        self.write(topic, range(10))
        self.backed_up()
        self.assertEqual(self.brokers[controller].stop(), 0)
        self.write(topic, range(10, 20))
        eventually(lambda: "single" in (self.millrace("backup", "list", "--allow-inconsistent")["inconsistency"] or ""), "a point names the partition")
        self.millrace("restore", "topic", topic.name, "--as", "consistent")
        self.assert_reads(topic.twin(name="consistent"), range(10))
        eventually(lambda: metric("backup_problem", self.brokers[controller - 1]), "the problem is reported")
        self.brokers[controller].start()
        self.backed_up()
        eventually(lambda: not self.metric("backup_problem"), "the problem is gone")
        self.destroy()
        self.assert_reads(*self.restore(topic, count=3), range(20))

    def test_verify_names_damaged_objects_and_the_cluster_replaces_those_of_the_backup(self):
        self.start(**LASTING_PACKS)
        self.history(200)
        archived, packed = self.topic("archived", **UNTIERED), self.topic("packed", **UNTIERED)
        self.write(archived, range(3000, 3000 + ARCHIVED_RECORDS))
        self.write(packed, [2000])
        self.backed_up()
        self.assertGreater(self.millrace("backup", "verify")["bytes"], 4_700_000)
        for name, number in (("packed", 2000), ("archived", 3000), ("events", 0)):
            for key in self.keys(".records") + self.backup_keys("packs"):
                if value(number) in (content := self.store.get(key)):
                    self.store.put(key, content.replace(value(number), value(9999)))
            [problem] = self.millrace("backup", "verify", code=1)["problems"]
            self.assertIn(name, problem)
            self.backed_up()
        self.destroy()
        archived, packed = self.restore(archived, packed)
        self.assert_reads(archived, range(3000, 3000 + ARCHIVED_RECORDS))
        self.assert_reads(packed, [2000])


class Costs(BackupTest):
    def test_expiry_frees_all_objects_of_deleted_records_and_no_others(self):
        self.start(millrace_trash_retention_ms=0)
        topics = [self.topic("trimmed"), self.topic("deleted"), self.topic("trimmed-untiered", **UNTIERED), self.topic("deleted-untiered", **UNTIERED)]
        producer = self.producer(topics[0])
        for topic in topics:
            self.write(topic, range(200), producer)
        self.backed_up()
        self.write(topics[3], range(ARCHIVED_RECORDS), producer)
        point = self.backed_up()
        self.assertTrue(self.backup_keys("tiers"))
        expiring = {*self.keys(), *self.backup_keys("packs"), *self.backup_keys("points")}
        for trimmed, deleted in (topics[:2], topics[2:]):
            self.write(trimmed, range(200, 400), producer)
            trimmed.delete_records(300)
            deleted.delete()
        self.backed_up()
        self.assertTrue(self.millrace("backup", "verify", "--time", time_text(point))["intact"])
        self.configure(millrace_backup_retention_ms=1000)

        def left():
            return expiring.intersection(self.store.keys(self.prefix))

        eventually(lambda: not left(), left)
        self.assertGreater(self.recoverable("first"), point)
        self.millrace("backup", "verify", "--time", time_text(point), code=1)
        self.destroy()
        for twin in self.restore(*topics[::2]):
            self.assert_reads(twin, range(300, 400), 300)

    def test_a_disabled_backup_is_deleted_after_its_retention(self):
        self.start()
        topic = self.history(200)
        self.backed_up()
        self.configure(millrace_backup_enable="false", millrace_backup_retention_ms=1000)
        eventually(lambda: not self.store.keys(f"{self.prefix}/backups/"), lambda: self.store.keys(f"{self.prefix}/backups/"))
        self.assert_reads(topic, range(200))

    def test_the_requests_for_a_point_do_not_grow_with_slow_partitions(self):
        self.start()
        topic = self.topic(placements=[[0]] * 100)
        producer = self.producer(topic)
        self.backed_up()
        self.proxy.exchanges.clear()
        for number in range(5):
            self.write(topic, [number], producer)
            self.backed_up()
        requests = [line for line, _, _ in self.proxy.exchanges if b"backups" in line]
        puts = [line for line in requests if line.startswith(b"PUT")]
        points = sum(b"/points/" in line for line in puts)
        self.assertLessEqual(len(puts), 2 * points + 1, puts)
        self.assertLessEqual(len(requests), 6 * points, requests)
        self.destroy()
        self.assert_reads(*self.restore(topic), range(5))


if __name__ == "__main__":
    unittest.main()
