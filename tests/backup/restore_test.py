"""Clusters and topics are restored from the bucket alone."""

import concurrent.futures
import threading
import time
import unittest

# This comes first, because it switches to the newer clients.
from tests.backup.backup_test_support import ARCHIVED_RECORDS, COMPACTED, LASTING_PACKS, NAME, UNTIERED, BackupTest, time_text

from tests.support.admin_wire import BROKER, GROUP, Admin
from tests.support.cluster_test_support import ON_ONE_EACH, ON_THREE, value
from confluent_kafka import TopicPartition
from tests.support.harness import CLUSTER_ID, WAIT_SECONDS_MAX, until
from tests.support.secure import AUTHORIZER, Client, Refused, acl, add_listeners, error_codes
from tests.support.store_proxy import StoreProxy
from tests.support.tiered import EARLIEST, EARLIEST_LOCAL, LATEST, eventually

COORDINATOR_NOT_AVAILABLE = 15


class Settings(BackupTest):
    properties = {**BackupTest.properties, "authorizer_class_name": AUTHORIZER, "super_users": "User:ANONYMOUS",
                  "sasl_enabled_mechanisms": "SCRAM-SHA-512", "offsets_topic_replication_factor": 3}

    def adopt(self, broker):
        super().adopt(add_listeners(broker, SASL="SASL_PLAINTEXT"))

    def change_everything(self, topics, number):
        producer = self.producer(topics[0])
        for topic in topics:
            self.write(topic, range(number - 150, number), producer)
            self.commit(topic, number - 1)
            topic.alter(max_message_bytes=number * 1000)
        self.configure(log_retention_bytes=number << 30)
        with Client(self.broker.bootstrap) as client, Admin(self.broker.bootstrap) as admin:
            client.set_password("anna", f"password-{number}")
            client.allow(acl("anna", "DESCRIBE", "TOPIC", f"allowed-{number}"))
            self.assertEqual(admin.alter_quotas({"user": "anna"}, {"producer_byte_rate": number}).code, 0)
            self.assertEqual(admin.alter(GROUP, "readers", {"consumer.session.timeout.ms": 50_000 + number}).code, 0)
        self.evicted(topics[0])
        return self.backed_up(), [(topic.configs(), self.records(topic)) for topic in topics]

    def assert_everything(self, topics, number, contents):
        for topic, (configs, records) in zip(topics, contents, strict=True):
            self.assertEqual((topic.configs(), len(records), self.committed(topic)), (configs, 3 * number, [number - 1] * 3))
            self.assertTrue(self.records(topic) == records, topic.name)
            eventually(lambda topic=topic: topic.is_on([range(len(self.brokers))] * 3), topic.described)
        self.assertGreater(topics[0].offset(EARLIEST_LOCAL), 0)
        with Admin(self.broker.bootstrap) as admin, Client(self.broker.at["SASL"]) as anna, Client(self.broker.at["SASL"]) as other:
            self.assertEqual(admin.quotas()[1], [({"user": "anna"}, {"producer_byte_rate": number})])
            self.assertEqual(admin.describe(BROKER, "")[1]["log.retention.bytes"].value, str(number << 30))
            self.assertEqual(admin.describe(GROUP, "readers")[1]["consumer.session.timeout.ms"].value, str(50_000 + number))
            self.assertRaises(Refused, other.scram, "anna", f"password-{450 - number}")
            anna.scram("anna", f"password-{number}")
            for name, code in ((f"allowed-{number}", 3), (f"allowed-{number + 150}", 29)):
                self.assertEqual(error_codes(anna.ask("Metadata", 4, Topics=[{"Name": name}], AllowAutoTopicCreation=False)), {code})

    def test_a_cluster_returns_with_everything_at_the_newest_or_a_chosen_time(self):
        self.start(3)
        topics = [self.topic("tiered", ON_THREE), self.topic("untiered", ON_THREE, **UNTIERED), self.topic("compacted", ON_THREE, **COMPACTED)]
        chosen, earlier = self.change_everything(topics, 150)
        _, newest = self.change_everything(topics, 300)
        self.destroy()
        twins = self.restore(*topics, count=3)
        self.assert_everything(twins, 300, newest)
        for twin in twins:
            self.write(twin, range(300, 310))
            self.assert_reads(twin, range(310))
        self.destroy()
        self.assert_everything(self.restore(*topics, millrace_restore_time_ms=chosen), 150, earlier)


class Clusters(BackupTest):
    def test_the_same_properties_restore_each_generation_from_the_last(self):
        self.start()
        topics = self.topic(), self.topic("untiered", **UNTIERED)
        for end in (200, 400):
            for topic in topics:
                self.write(topic, range(end - 200, end))
            self.evicted(topics[0])
            self.commit(topics[0], end)
            self.backed_up()
            self.destroy()
            older = self.keys() + self.backup_keys("packs")
            topics = self.restore(*topics, cluster_id=CLUSTER_ID, millrace_backup_name=NAME)
            self.assertEqual(self.committed(topics[0]), [end])
        self.independent()
        backups = self.millrace("backup", "list")
        self.assertEqual(sorted((one["name"], one["own"]) for one in backups), [(NAME, False), (NAME, False), (NAME, True)])
        # The second generation may have been lost before it had copied the objects of the first.
        for one in sorted(backups, key=lambda one: one["lastRecoverableTime"], reverse=True):
            if not one["own"]:
                self.millrace("backup", "delete", one["id"], "--cluster-is-gone")
        self.assertTrue(set(older).isdisjoint(self.store.keys(self.prefix)))
        self.assertFalse([key for key in self.keys() if f"/{CLUSTER_ID}/" in key], "the live records are in the folder of the first generation")
        self.restart()
        for topic in topics:
            self.assert_reads(topic, range(400))
        self.backed_up()
        self.assertTrue(self.millrace("backup", "verify")["intact"])
        self.assertEqual([one["own"] for one in self.millrace("backup", "list")], [True])

    def test_the_original_and_a_restored_cluster_write_and_delete_without_harming_each_other(self):
        brief = {"millrace_backup_retention_ms": 1000, "millrace_trash_retention_ms": 0}
        self.start(**brief)
        left, right = self.history(200, name="left"), self.history(200, name="right")
        self.backed_up()
        new_left, new_right = self.restore(left, right, **brief)
        left.delete()
        new_right.delete()
        self.write(right, range(200, 400))
        self.write(new_left, range(1000, 1200))
        self.independent()
        eventually(lambda: len({key.rsplit("/", 2)[0] for key in self.keys() if "/backups/" not in key}) == 2, self.keys)
        self.assert_reads(right, range(400))
        self.assert_reads(new_left, [*range(200), *range(1000, 1200)])
        self.assertEqual(self.metric("tiered_other_writer"), 0)

    def crash_during_restore(self):
        """Lets the restore point expire afterwards. Returns the original cluster, its topics and their objects."""
        self.start(millrace_trash_retention_ms=0)
        topics, original = (self.history(200), self.topic("untiered", **UNTIERED)), self.cluster
        self.write(topics[1], range(200))
        self.backed_up()
        objects = {*self.keys(), *self.backup_keys("packs")}
        failing = StoreProxy(self.store.address)
        self.addCleanup(failing.close)
        failing.fails_at = b"/packs/"
        self.prepare_restore(millrace_backup_enable="false")
        self.broker.properties["millrace_s3_endpoint"] = failing.endpoint
        self.broker.launch()
        until(lambda: failing.is_down, "the download begins")
        self.broker.kill()
        for topic in topics:
            topic.delete()
        self.configure(original.brokers[0], millrace_backup_retention_ms=1000)
        until(lambda: "millrace backup unpin" in original.brokers[0].log(), "the original reports the pin")
        failing.fails_at, failing.is_down = None, False
        return original, topics, objects

    def test_a_pin_keeps_the_point_of_a_crashed_restore_beyond_its_expiry(self):
        _, topics, objects = self.crash_during_restore()
        self.broker.start()
        eventually(lambda: objects.isdisjoint(self.store.keys(self.prefix)), "the original deletes its objects")
        for topic in topics:
            self.assert_reads(topic.twin(self.brokers), range(200))

    def test_unpinning_an_abandoned_restore_frees_its_objects(self):
        self.cluster, _, objects = self.crash_during_restore()
        self.destroyed += self.brokers
        [pin] = self.millrace("backup", "list")[0]["pins"]
        self.assertFalse(objects.isdisjoint(self.store.keys(self.prefix)))
        self.assertEqual(self.millrace("backup", "unpin", pin), [{"id": pin, "result": "removed"}])
        eventually(lambda: objects.isdisjoint(self.store.keys(self.prefix)), "the original deletes its objects")
        self.assertIn("no pin", self.millrace("backup", "unpin", pin, code=1))

    def test_a_missing_object_holds_up_only_its_topic_until_the_loss_is_accepted(self):
        self.start(**LASTING_PACKS)
        intact, damaged = self.history(100), self.topic("damaged", **UNTIERED)
        for number in (1000, 1001, 1002):
            self.backed_up()
            self.write(damaged, [number])
        self.backed_up()
        self.destroy()
        [key] = [key for key in self.backup_keys("packs") if value(1001) in self.store.get(key)]
        self.store.delete(key)
        self.assert_reads(*self.restore(intact), range(100))
        self.logged(key.rpartition("/")[2])
        self.assertEqual(self.metric("restores_running"), 1)
        self.configure(millrace_restore_skip_damaged="true")
        damaged = damaged.twin(self.brokers)
        self.assertEqual(damaged.offset(LATEST), 3)
        self.assert_reads(damaged, [1000, 1002])
        self.backed_up()

    def test_groups_have_no_coordinator_until_their_offsets_are_restored(self):
        self.start(**LASTING_PACKS)
        topic = self.history(100)
        self.backed_up()
        self.commit(topic, 7)
        self.backed_up()
        self.destroy()
        hidden = {key: content for key in self.backup_keys("packs") if b"readers" in (content := self.store.get(key))}
        for key in hidden:
            self.store.delete(key)
        self.restore()
        until(topic.twin(self.brokers, "__consumer_offsets").described, "the topic of the offsets exists")
        with Client(self.broker.bootstrap) as client:
            self.assertEqual(client.ask("FindCoordinator", 2, Key="readers")["ErrorCode"], COORDINATOR_NOT_AVAILABLE)
        for key, content in hidden.items():
            self.store.put(key, content)
        self.assertEqual(self.committed(topic.twin(self.brokers)), [7])

    def test_restored_records_outlive_their_retention(self):
        self.start(log_retention_check_interval_ms=3_600_000)
        topic = self.topic(**UNTIERED)
        self.write(topic, range(100), timestamp=lambda _: 1000)
        self.backed_up()
        self.destroy()
        [twin] = self.restore(topic)
        witness = self.topic("witness", **UNTIERED)
        self.write(witness, range(100), timestamp=lambda _: 1000)
        witness.reaches(EARLIEST, 100)
        self.assert_reads(twin, range(100))

    def test_replaced_values_of_a_restored_topic_do_not_displace_its_live_keys(self):
        limited = {**UNTIERED, "segment_bytes": 1 << 20, "retention_bytes": 1 << 20}
        self.start(log_retention_check_interval_ms=3_600_000, log_cleaner_enable="false")
        topic = self.topic(cleanup_policy="compact,delete", **limited)
        self.write(topic, [1] + [2] * 3000)
        self.backed_up()
        self.destroy()
        [twin] = self.restore(topic, log_cleaner_enable="false")
        witness = self.topic("witness", **limited)
        self.write(witness, range(3000))
        witness.reaches(EARLIEST, 1)
        self.assertEqual(set(self.table(twin)), {b"1", b"2"})

    def test_newer_points_of_a_partly_restored_cluster_are_not_skipped_silently(self):
        self.start(**LASTING_PACKS)
        intact, damaged = self.history(100), self.topic("damaged", **UNTIERED)
        self.backed_up()
        self.write(damaged, [1000])
        self.backed_up()
        self.destroy()
        for key in self.backup_keys("packs"):
            if value(1000) in self.store.get(key):
                self.store.delete(key)
        [twin] = self.restore(intact, millrace_backup_name=NAME)
        self.write(twin, range(100, 200))
        written = time.time() * 1000
        eventually(lambda: any(int(key.rpartition("/")[2].partition("_")[0]) > written for key in self.backup_keys("points")), "there is a newer point")
        [own] = [one["id"] for one in self.millrace("backup", "list") if one["own"]]
        self.assertIn(own, self.millrace("backup", "list", NAME, "--allow-inconsistent", code=1))
        self.assertEqual(self.millrace("backup", "list", own, "--allow-inconsistent")["backupId"], own)

    def transfer(self, accounts, ended):
        """Each transaction writes its number to all partitions, and commits it as an offset. Every third one is aborted."""
        producer, group, number = self.transactional(accounts), self.consumer({"group.id": "transfers"}).consumer_group_metadata(), 0
        while not ended.wait(0.002):
            number += 1
            producer.begin_transaction()
            self.write(accounts, [number], producer)
            producer.send_offsets_to_transaction([TopicPartition(accounts.name, 0, number)], group, WAIT_SECONDS_MAX)
            (producer.commit_transaction if number % 3 else producer.abort_transaction)(WAIT_SECONDS_MAX)

    def follow(self, topic, ended):
        """Commits the end of each partition as soon as it has moved."""
        producer, consumer, end = self.producer(topic), self.consumer(), 0
        self.commit(topic, end)  # This waits for the coordinator.
        while not ended.wait(0.002):
            self.write(topic, [end], producer)
            end += 1
            consumer.commit(offsets=[TopicPartition(topic.name, partition, end) for partition in topic.partitions], asynchronous=False)

    def test_points_under_load_have_whole_transactions_and_no_offset_beyond_its_log(self):
        self.start(3, offsets_topic_num_partitions=3)
        topics, ended = (self.topic("accounts", ON_ONE_EACH), self.topic("followed", ON_ONE_EACH, **UNTIERED)), threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            loads = pool.submit(self.transfer, topics[0], ended), pool.submit(self.follow, topics[1], ended)
            try:
                for topic in topics:
                    topic.reaches(LATEST, 100)
                points = [self.backed_up() for _ in range(5)]
            finally:
                ended.set()
                for load in loads:
                    load.result()
        for point in points:
            self.destroy()
            accounts, followed = self.restore(*topics, millrace_restore_time_ms=point, millrace_backup_enable="false")
            self.write(accounts, [0])  # An open transaction would hide this record.
            last = self.committed(accounts, "transfers")[0]
            self.assert_reads(accounts, [*(number for number in range(last + 1) if number % 3), 0])
            for partition, offset in enumerate(self.committed(followed)):
                self.assertLessEqual(offset, followed.offset(LATEST, partition))

    def test_a_key_stays_deleted_after_compaction_has_removed_its_tombstone(self):
        self.start()
        topic = self.topic(**COMPACTED)
        producer = self.producer(topic)
        self.write(topic, range(ARCHIVED_RECORDS), producer)
        before = self.backed_up()
        self.proxy.is_down = True
        producer.produce(topic.name, None, "7")

        def values_after_more_writes():
            self.write(topic, [99], producer)
            return [found for *_, key, found in self.records(topic) if key == b"7"]

        eventually(lambda: value(7) not in values_after_more_writes(), "compaction removes the value")
        for _ in range(3):
            self.assertEqual(values_after_more_writes(), [None])
        self.proxy.is_down = False
        self.write(topic, range(ARCHIVED_RECORDS, 2 * ARCHIVED_RECORDS), producer)
        eventually(lambda: not values_after_more_writes(), "compaction removes the tombstone")
        self.backed_up()
        self.destroy()
        [twin] = self.restore(topic)
        self.assertEqual({*map(int, self.table(twin))} ^ {*range(2 * ARCHIVED_RECORDS)}, {7})
        self.millrace("restore", "topic", topic.name, "--from", NAME, "--as", "before", "--time", time_text(before))
        self.assert_reads(twin.twin(name="before"), range(ARCHIVED_RECORDS))


class Topics(BackupTest):
    def test_running_producers_can_write_to_a_topic_that_is_restored_under_another_name(self):
        self.start()
        topic = self.topic()
        idempotent, transactional = self.producer(topic), self.transactional(topic)
        self.write(topic, range(10), idempotent)  # The first batch for the new topic has the same sequence numbers.
        for first, end in ((10, transactional.commit_transaction), (1000, transactional.abort_transaction)):
            transactional.begin_transaction()
            self.write(topic, range(first, first + 90), transactional)
            end(WAIT_SECONDS_MAX)
        self.evicted(topic)
        transactional.begin_transaction()
        self.write(topic, range(2000, 2010), transactional)
        self.commit(topic, 5)
        self.backed_up()
        self.assertIn("--as", self.millrace("restore", "topic", topic.name, code=1))
        self.millrace("restore", "topic", topic.name, "--as", "copy")
        copy = topic.twin(name="copy")
        self.write(copy, range(100, 110), idempotent)
        self.assert_reads(copy, range(110))
        self.write(copy, range(110, 120), transactional)
        self.restart()
        transactional.commit_transaction(WAIT_SECONDS_MAX)
        self.write(copy, range(120, 130), idempotent)
        self.backed_up()
        self.assert_reads(copy, range(130))
        self.assert_reads(topic, [*range(100), *range(2000, 2010)])
        self.assertEqual((copy.configs(), self.committed(copy)), (topic.configs(), [None]))

    def test_deleted_records_and_a_purged_topic_return(self):
        self.start()
        topic = self.history(200)
        before = self.backed_up()
        topic.delete_records(105)
        self.backed_up()
        topic.delete()
        self.assertIsNotNone(self.millrace("topic", "purge", topic.name)[0]["inBackupUntil"])
        self.backed_up()
        self.millrace("restore", "topic", topic.name)
        self.assertEqual(topic.offset(EARLIEST), 105)
        self.assert_reads(topic, range(105, 200), 105)
        [result] = self.millrace("restore", "topic", topic.name, "--as", "before", "--time", time_text(before))
        self.assertEqual(result["pointTime"], time_text(before))
        self.assert_reads(topic.twin(name="before"), range(200))
        self.assertIn("absent", self.millrace("restore", "topic", "absent", code=1))
        self.assertIn("absent", self.millrace("restore", "topic", topic.name, "--as", "other", "--from", "absent", code=1))

    def test_an_undeleted_tiered_topic_and_the_new_owner_of_its_name_are_whole_and_backed_up(self):
        self.start()
        self.history(200).delete()
        second = self.topic()
        self.write(second, range(1000, 1200))
        self.evicted(second)
        self.millrace("topic", "undelete", second.name, "--as", "first")
        first = second.twin(name="first")
        self.write(first, range(200, 400))
        self.evicted(first)
        self.backed_up()
        for one, other in ((first, second), self.restore(first, second)):
            self.assert_reads(one, range(400))
            self.assert_reads(other, range(1000, 1200))


if __name__ == "__main__":
    unittest.main()
