"""What a mirror must do with any source. The tests of each kind of source inherit from these classes."""

import time

from tests.mirror.mirror_test_support import QUIET, Mirror, MirrorTest, consume, texts, wait  # This comes first, because it switches to the newer clients.

from confluent_kafka import Producer
from tests.support.harness import WAIT_SECONDS_MAX
from tests.mirror.sides import CODES, Side, Transactor, encode, now_ms, values

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
COMPACTED = {"cleanup_policy": "compact", "segment_ms": 1000, "min_cleanable_dirty_ratio": 0}


def roll(side: Side, topic: str) -> None:
    """Writes a record that begins a new segment, so that the earlier ones can be compacted."""
    time.sleep(COMPACTED["segment_ms"] / 1000 + 0.1)  # A segment rolls only after it has reached this age.
    side.send(topic, encode([(b"last", b"last")]))


class Copying(MirrorTest):
    has_topic_ids = True
    recreation = "deleted"  # a pattern for the problem of a topic that was created again

    def test_batches_keep_their_bytes_and_offsets_with_each_codec(self) -> None:
        topic = self.source.create(self.name, len(CODECS))
        mirror = self.mirror()
        for partition, codec in enumerate(CODECS):
            producer = Producer({"bootstrap.servers": self.source.bootstrap, "compression.type": codec, "batch.num.messages": 50, **QUIET})
            producer.list_topics(topic, WAIT_SECONDS_MAX)
            for text in texts(record=200):
                producer.produce(topic, text * 9, text, partition, headers={"codec": codec})
            self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
        mirror.copies(topic)
        self.assertEqual([max(batch.attributes & 7 for batch in batches) for _, batches in self.target.log(topic)], list(range(len(CODECS))))
        self.assertEqual(consume(self.target, topic, 4), [text * 9 for text in texts(record=200)])
        self.assertEqual(self.target.topics()[topic]["TopicId"] == self.source.topics()[topic]["TopicId"], self.has_topic_ids)
        verified = mirror("verify")
        self.assertEqual((verified["differences"], verified["batches"]), ([], sum(len(batches) for _, batches in self.source.log(topic))))

    def test_a_backlog_of_small_and_large_batches_is_copied(self) -> None:
        topic = self.source.create(self.name, 2)
        small, large = (encode([(None, bytes(size))]) for size in (70_000, 600_000))
        for number in range(40):
            self.source.send(topic, small if number % 7 else large, number % 2)
        self.mirror().copies(topic)

    def test_transactions_keep_their_outcome_and_an_open_one_prevents_the_promotion(self) -> None:
        topic, writer = self.source.create(self.name), Transactor(self.source, f"{self.name}-payments")
        for label, commits in (("committed", True), ("aborted", False)):
            writer.write(topic, label)
            writer.end(commits)
        writer.write(topic, "late")
        mirror = self.mirror()
        mirror.copies(topic)
        self.assertEqual(consume(self.target, topic), texts(committed=2))
        self.assertRegex(str(mirror("promote", "--keep-source", fails=True)["obstacles"]), self.open_transaction(writer))
        self.assertTrue(self.target.refuses_writes(topic))
        writer.end(True)
        self.assertEqual(mirror("promote", "--keep-source", "--wait")["promoted"], [topic])
        successor = Transactor(self.target, writer.name)
        successor.write(topic, "moved")
        successor.end(True)
        self.assertEqual(consume(self.target, topic), texts(committed=2, late=2, moved=2))

    def open_transaction(self, writer: Transactor) -> str:
        return writer.name

    def test_a_compacted_topic_keeps_its_gaps(self) -> None:
        topic, began = self.source.create(self.name, **COMPACTED), now_ms()
        for number in range(30):
            self.source.send(topic, encode([(b"once-%d" % number if number % 10 == 5 else b"often", b"%d" % number)], time_ms=began))
        roll(self.source, topic)
        wait(lambda: len(self.source.batches(topic)) == 5, lambda: f"the source compacts {self.source.batches(topic)}")
        mirror = self.mirror()
        mirror.copies(topic)
        self.assertEqual([batch.offset for batch in self.target.batches(topic)], [5, 15, 25, 29, 30])
        self.assertEqual(mirror("verify")["differences"], [])
        mirror("promote", "--keep-source", "--wait")
        self.assertEqual(self.target.send(topic, encode([(b"new", b"new")])), 31)
        self.assertEqual(consume(self.target, topic), ["5", "15", "25", "29", "last", "new"])

    def test_the_log_start_follows_even_inside_a_batch_and_up_to_the_end(self) -> None:
        topic = self.source.create(self.name)
        for label in "abc":
            self.source.write(topic, label)
        self.assertEqual(self.source.delete_records(topic, 7), 0)
        mirror = self.mirror()
        mirror.copies(topic)
        self.assertEqual(consume(self.target, topic), texts(b=5, c=5)[2:])
        for start in (11, 15):
            self.assertEqual(self.source.delete_records(topic, start), 0)
            mirror.copies(topic)
            self.assertEqual(self.target.bounds(topic), (start, 15))

    def test_offsets_of_groups_follow_with_rewinds_until_the_group_commits_at_the_target(self) -> None:
        topic, group, other = self.source.create(self.name), self.name, f"other-{self.name}"
        self.source.write(topic, "a", 10)
        epoch = self.source.batches(topic)[0].epoch
        self.source.commit(other, topic, 5)
        self.source.commit(group, topic, 8, epoch, "checkpoint")
        mirror = self.mirror()
        mirror.copies(topic)
        mirror.copies_offset(group, topic)
        self.source.commit(group, topic, 3, epoch, "rewound")
        mirror.copies_offset(group, topic)
        self.target.commit(group, topic, 9)
        self.source.commit(group, topic, 4)
        self.source.commit(f"{group}-late", topic, 6)
        mirror("promote", "--keep-source", "--wait")
        self.assertEqual([self.target.committed(one, topic)[0] for one in (group, f"{group}-late", other)], [9, 6, -1])

    def test_new_topics_partitions_and_settings_follow(self) -> None:
        topic = self.source.create(self.name, retention_ms=86_400_000, max_message_bytes=2_000_000)
        mirror = self.mirror("--exclude-topics", ".*-excluded")
        mirror.copies(topic)
        self.assertEqual([self.target.configs(topic)[name] for name in ("retention.ms", "max.message.bytes")], ["86400000", "2000000"])
        self.assertEqual((self.source.alter(topic, retention_ms=7_200_000), self.source.add_partitions(topic, 2)), (0, 0))
        excluded, added = self.source.create(f"{topic}-excluded"), self.source.create(f"{topic}-added")
        self.source.write(topic, "a", partition=1)
        self.source.write(added, "b")
        mirror.copies(topic, added)
        wait(lambda: self.target.configs(topic)["retention.ms"] == "7200000", "the setting follows")
        self.assertNotIn(excluded, self.target.topics())

    def test_a_copy_is_read_only_until_it_is_promoted_and_then_forgets_the_producers(self) -> None:
        # A producer of the target can have the ID of one of the source. Its records must not count as duplicates.
        topic, producer = self.source.create(self.name), (self.source.new_producer(), 0, 0)
        self.source.send(topic, encode(values("old", 3), producer))
        mirror = self.mirror()
        mirror.copies(topic)
        self.assertTrue(self.target.refuses_writes(topic))
        self.assertEqual(self.target.delete_records(topic, 1), CODES["POLICY_VIOLATION"])
        self.assertNotEqual(self.target.add_partitions(topic, 2), 0)
        self.assertNotEqual(self.target.alter(topic, retention_ms=1), 0)
        mirror("promote", "--keep-source", "--wait")
        batch = encode(values("new", 3), producer)
        self.assertEqual([self.target.send(topic, batch), self.target.send(topic, batch)], [3, 3])
        self.assertEqual(consume(self.target, topic), texts(old=3, new=3))
        self.assertEqual(self.target.alter(topic, retention_ms=86_400_000), 0)

    def test_a_topic_that_is_created_again_halts_its_copy(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "old")
        mirror = self.mirror()
        mirror.copies(topic)
        mirror("pause")
        self.source.delete(topic)
        self.source.create(topic)
        for label in "abc":
            self.source.write(topic, label)
        mirror("resume")
        self.assertRegex(mirror.reaches(topic, "Halted")["problem"], self.recreation)
        mirror("promote", "--keep-source", fails=True)
        self.assertEqual(consume(self.target, topic), texts(old=5))


def paused(mirror: Mirror, topic: str) -> None:
    """Copies the topic, and pauses the mirror."""
    mirror.copies(topic)
    mirror("pause")
    mirror.reaches(topic, "Paused")
