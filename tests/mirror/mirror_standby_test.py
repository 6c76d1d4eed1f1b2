"""Pairs of Millrace clusters switch under load, with open transactions, with unusual records and while brokers fail."""

import threading

from tests.mirror.mirror_test_support import QUIET, Millrace, Mirror, MirrorTest, consume, main, texts, wait  # It comes first to switch to the newer clients.

from confluent_kafka import Producer
from tests.support.harness import WAIT_SECONDS_MAX
from tests.support.history import History, Writer
from tests.mirror.scenarios import COMPACTED, roll
from tests.mirror.sides import Transactor, encode, now_ms, values

DAY_MS = 86_400_000


class UnderLoad(MirrorTest):
    def goes_on(self, writer: Writer) -> None:
        writer.wait_for_more(lambda: "", 51)
        self.assertEqual(writer.history.wrong, [])

    def test_each_acknowledged_record_survives_crashes_on_both_sides_and_two_switches(self) -> None:
        first, second = self.own(Millrace(3)), self.own(Millrace(3))
        topic, acknowledged = first.create(self.name, 3), set()
        forth = self.mirror(source=first, target=second)
        for mirror, label in ((forth, "first"), (forth.reverse(), "second")):
            writer = Writer(History(topic, 3), mirror.source.bootstrap, label, 100).start()
            self.addCleanup(writer.ended.set)
            for side in (first, second):
                self.goes_on(writer)
                leader = next(broker for broker in side.brokers if broker.bootstrap == side.leader(topic))
                leader.kill()
                self.goes_on(writer)
                leader.start()
            self.assertEqual(mirror("promote", "--wait", "--timeout", "1m")["promoted"], [topic])  # The writer has not stopped.
            writer.end()
            self.assertEqual(writer.left, 0, writer.history.wrong)  # The old primary refuses the last records.
            acknowledged |= writer.history.acked_values()
            mirror.reverse().copies(topic)
            self.assertEqual(sorted(value for partition in range(3) for value in consume(mirror.target, topic, partition)), sorted(acknowledged))
            self.assertEqual([name for side in (first, second) for name in side.topics() if ".diverged." in name], [])


class Switches(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = cls.shared(Millrace()), cls.shared(Millrace(3))

    def test_the_new_primarys_topics_partitions_settings_and_offsets_are_copied_back(self) -> None:
        self.source.write(topic := self.source.create(self.name), "a")
        self.source.commit(self.name, topic, 4)
        mirror = self.mirror()
        mirror.copies(topic)
        mirror("promote", "--wait")
        self.assertEqual((self.target.add_partitions(topic, 2), self.target.alter(topic, retention_ms=DAY_MS)), (0, 0))
        self.target.write(topic, "b", partition=1)
        self.target.write(added := self.target.create(f"{topic}-added"), "c")
        self.target.commit(self.name, topic, 2)
        back = mirror.reverse()
        back.copies(topic, added)
        back.copies_offset(self.name, topic)
        self.assertEqual(sorted(back("promote", "--wait")["promoted"]), [topic, added])
        self.assertEqual(self.source.configs(topic)["retention.ms"], str(DAY_MS))
        self.source.write(added, "d")
        self.source.write(newest := self.source.create(f"{topic}-newest"), "e")
        mirror.copies(topic, added, newest)

    def test_a_tenants_copy_has_an_id_of_its_own_and_switches_there_and_back(self) -> None:
        self.source.write(topic := self.source.create(self.name), "a")
        self.source.commit(self.name, topic, 4)
        properties = {"bootstrap.servers": self.source.bootstrap, "topics.pattern": ".*", "groups.pattern": ".*", "tenant.prefixes": self.name}
        self.target.demand("ManageMirrors", 0, Action=3, Name=self.name, Properties=[{"Name": key, "Value": value} for key, value in properties.items()])
        forth = Mirror(self.name, self.source, self.target)
        forth.copies(topic)
        self.assertNotEqual(self.target.topics()[topic]["TopicId"], self.source.topics()[topic]["TopicId"])
        for mirror, offset in ((forth, 2), (forth.reverse(), 7)):
            mirror.copies_offset(self.name, topic)
            mirror("verify")
            mirror("promote", "--wait")
            mirror.target.write(topic, "b")
            mirror.target.commit(self.name, topic, offset)
            mirror.target.write(added := mirror.target.create(f"{topic}-{offset}"), "c")
            mirror.reverse().copies(topic, added)
            wait(lambda mirror=mirror: "Skipped" not in str(mirror.status()), mirror.status)

    def test_a_refused_switch_leaves_the_source_writable(self) -> None:
        topic, writer = self.source.create(self.name), Transactor(self.source, f"{self.name}-payments")
        writer.write(topic, "open")
        mirror = self.mirror()
        mirror.copies(topic)
        self.assertIn(writer.name, str(mirror("promote", fails=True)["obstacles"]))
        self.assertFalse(self.source.refuses_writes(topic))
        threading.Timer(2, writer.end, [True]).start()
        mirror("promote", "--wait", "--timeout", "1m")
        self.assertEqual(consume(self.target, topic), texts(open=2, refused=1))

    def test_a_transaction_of_the_old_primary_leaves_no_marker_in_its_copy(self) -> None:
        topic, local, writer = self.source.create(self.name), self.source.create(f"local-{self.name}"), Transactor(self.source, self.name)
        for name in (topic, local):
            writer.write(name, "open")
        mirror = self.mirror()
        mirror.copies(topic)
        mirror("promote", "--force")
        self.target.write(topic, "new")
        back = mirror.reverse()
        back.copies(topic)
        Transactor(self.source, self.name)  # This aborts the transaction.
        self.source.write(local, "later")
        wait(lambda: consume(self.source, local) == texts(later=5), "the transaction ends in the other topic")
        self.target.write(topic, "more")
        back.copies(topic)
        self.assertEqual(consume(self.source, topic), texts(new=5, more=5))

    def test_a_forced_switch_leaves_no_group_beyond_the_end(self) -> None:
        self.source.write(topic := self.source.create(self.name), "a")
        self.source.commit(self.name, topic, 3)
        mirror = self.mirror()
        mirror.copies(topic)
        mirror.copies_offset(self.name, topic)
        mirror("pause")
        self.source.write(topic, "extra", 20)
        self.source.commit(self.name, topic, 25)
        self.assertIn("5 to 24", str(mirror("promote", "--force")["warnings"]))
        self.target.write(topic, "new", 30)
        back = mirror.reverse()
        back.copies(topic)
        self.assertEqual(consume(self.source, back.saved(topic)), texts(extra=20))
        self.assertEqual(self.target.committed(self.name, topic)[0], 3)
        back.copies_offset(self.name, topic)

    def test_limits_on_sizes_and_timestamps_do_not_apply_to_copied_records(self) -> None:
        topic = self.source.create(self.name, max_message_bytes=30 << 20)
        producer = Producer({"bootstrap.servers": self.source.bootstrap, "message.max.bytes": 30 << 20, **QUIET})
        producer.produce(topic, bytes(20 << 20), partition=0)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
        self.source.send(topic, encode(values("old", 2), time_ms=now_ms() - 3 * DAY_MS))
        self.assertEqual(self.source.alter(topic, max_message_bytes=10_000, message_timestamp_before_max_ms=60_000, message_timestamp_type="LogAppendTime"), 0)
        self.source.write(topic, "stamped")
        mirror = self.mirror()
        wait(lambda: self.target.offset(topic) == 8, lambda: f"the records are committed: {mirror.status()}")
        mirror.copies(topic)
        self.assertEqual(mirror("verify")["differences"], [])
        self.assertEqual(len(self.target.partitions(topic)[0]["IsrNodes"]), 3)

    def test_a_compacted_topic_switches_twice_although_only_one_side_compacts(self) -> None:
        topic = self.source.create(self.name, **COMPACTED)
        forth = self.mirror()
        forth.copies(topic)
        for mirror in (forth, forth.reverse()):
            for number in range(10):
                mirror.source.send(topic, encode([(b"often", b"%d" % number)]))
            roll(mirror.source, topic)
            wait(lambda mirror=mirror: len(mirror.source.batches(topic)) <= 3, "the primary compacts")
            wait(lambda mirror=mirror: mirror.target.offset(topic) == mirror.source.offset(topic), "the records are copied")
            self.assertEqual(mirror("verify")["differences"], [])
            mirror("promote", "--wait", "--timeout", "1m")
            mirror.reverse().reaches(topic, "Copying")
        self.source.send(topic, encode([(b"final", b"final")]))
        wait(lambda: consume(self.target, topic)[-3:] == ["9", "last", "final"], lambda: f"the standby follows: {forth.status()}")


if __name__ == "__main__":
    main()
