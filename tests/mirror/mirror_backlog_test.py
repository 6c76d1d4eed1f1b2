"""Mirrors that are far behind their source: huge batches, a follower that hangs, and records that are gone."""

import pathlib
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from tests.mirror.mirror_test_support import QUIET, Millrace, Mirror, MirrorTest, consume, main, wait  # This switches to the newer clients, so it comes first.

from confluent_kafka import Producer
from tests.support.harness import WAIT_SECONDS_MAX, until
from tests.mirror.scenarios import COMPACTED, paused, roll
from tests.mirror.sides import CODES, Fields, encode


def peak_mib(cluster: Millrace) -> int:
    return int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{cluster.broker.process.pid}/status").read_text())[0]) >> 10


class Backlogs(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source, cls.target = cls.shared(Millrace(log_cleaner_backoff_ms=200)), cls.shared(Millrace(3))

    def fill(self, topic: str, partitions: int, records: int, size: int) -> None:
        producer = Producer({"bootstrap.servers": self.source.bootstrap, "message.max.bytes": 2 * size, "enable.idempotence": True, **QUIET})
        for number in range(partitions * records):
            producer.produce(topic, bytes(size), str(number), number % partitions)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)

    @staticmethod
    def catches_up(mirror: Mirror, topic: str, partitions: int, records: int) -> None:
        wait(lambda: all(mirror.target.offset(topic, partition=index) == records for index in range(partitions)), lambda: f"{mirror.status()}")

    def test_huge_batches_arrive_one_at_a_time_even_if_the_limit_was_lowered_since(self) -> None:
        topic, target = self.source.create(self.name, 8, max_message_bytes=50 << 20), self.own(Millrace())
        self.fill(topic, 8, 1, 40 << 20)
        self.assertEqual(self.source.alter(topic, max_message_bytes=1000), 0)
        before = peak_mib(target)
        self.catches_up(self.mirror(target=target), topic, 8, 1)
        self.assertLess(peak_mib(target) - before, 64)

    def test_a_follower_hangs_in_the_middle_of_a_response(self) -> None:
        topic, target = self.source.create(self.name, 3), self.own(Millrace(3))
        paused(mirror := self.mirror(target=target), topic)
        self.fill(topic, 3, 600, 100_000)
        mirror("resume")
        for broker in target.brokers:
            time.sleep(0.2)
            broker.process.send_signal(signal.SIGSTOP)
            time.sleep(1)
            broker.process.send_signal(signal.SIGCONT)
        self.catches_up(mirror, topic, 3, 600)
        self.assertEqual(mirror("verify")["differences"], [])

    def test_a_waiting_consumer_learns_that_records_were_deleted_before_they_were_copied(self) -> None:
        topic = self.source.create(self.name)
        self.source.write(topic, "earlier")
        self.assertEqual(self.source.delete_records(topic, 5), 0)  # so that nothing ends the consumer's request early
        paused(mirror := self.mirror(), topic)
        self.source.write(topic, "lost")
        self.assertEqual(self.source.delete_records(topic, self.source.write(topic, "kept")), 0)

        def news() -> Fields | None:
            wanted = [{"Topic": topic, "Partitions": [{"Partition": 0, "FetchOffset": 5, "PartitionMaxBytes": 1 << 20}]}]
            answer = self.target.ask("Fetch", 11, self.target.leader(topic), MaxWaitMs=5000, MinBytes=1, Topics=wanted)["Responses"][0]["Partitions"][0]
            return answer if answer["Records"] or answer["ErrorCode"] == CODES["OFFSET_OUT_OF_RANGE"] else None

        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(until, news, "the consumer gets records or an error", pause_seconds=0)
            mirror("resume")
            self.assertEqual(waiting.result()["ErrorCode"], CODES["OFFSET_OUT_OF_RANGE"])
        mirror.copies(topic)

    def test_a_new_leader_continues_to_copy_a_partition_again_that_had_missed_a_tombstone(self) -> None:
        life_seconds = 15
        topic = self.source.create(self.name, **COMPACTED, delete_retention_ms=1000 * life_seconds)
        self.fill(topic, 1, 20, 10_000)
        self.source.send(topic, encode([(b"erased", b"private")]))
        paused(mirror := self.mirror(), topic)
        for value in (b"replaced", None):
            self.source.send(topic, encode([(b"erased", value)]))
        wait(lambda: roll(self.source, topic) or "replaced" not in consume(self.source, topic), "the source has compacted")
        time.sleep(life_seconds)
        mirror.create("--replace", "--bytes-per-second", 40_000)
        mirror("resume")
        self.assertIn("delete.retention.ms", mirror.reaches(topic, "Halted")["problem"])
        mirror("resume", "--truncate")
        wait(lambda: 0 < self.target.offset(topic) < 20, "the partition is being copied again")
        self.target.move(topic, self.target.partitions(topic)[0]["ReplicaNodes"][::-1])
        self.catches_up(mirror, topic, 1, self.source.offset(topic))
        self.assertNotIn("private", consume(self.target, topic))


if __name__ == "__main__":
    main()
