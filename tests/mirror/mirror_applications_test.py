"""An exactly-once Kafka Streams application and consumers of Java, librdkafka and franz-go move from Apache Kafka under load."""

import collections
import pathlib
import subprocess
import sys
import threading

from tests.mirror.mirror_test_support import QUIET, Millrace, MirrorTest, main, texts, wait  # This comes first, because it switches to the newer clients.

from tests.support.apache_kafka import ApacheKafka
from confluent_kafka import Producer
from tests.clients.go_clients_test import go
from tests.support.harness import TOP, WAIT_SECONDS_MAX, run, until
from tests.support.java import OPTIONS, JavaProgram
from tests.support.secure import FILES, new_file
from tests.mirror.sides import Side
from tests.mirror.sources import PROPERTIES, started
from tests.streams.streams_test import LIBRARIES, MINUTE_MS, NOTE_EVERY, PARTITIONS, SETTINGS, SOURCES, Results, time_ms, word

READERS = pathlib.Path(__file__).resolve().parent / "readers"
GO_READER = TOP / "build/mirror-reader"
COMMANDS = {"java": ["java", *OPTIONS, "-cp", f"{LIBRARIES}:{FILES}", "Reader"], "librdkafka": [sys.executable, READERS / "reader.py"], "franz-go": [GO_READER]}
START_SECONDS_MAX = 240
RECORDS_MAX = 200_000


class ConsumerProgram:
    """One client's consumer group. It may run several times, and keeps all values that it was given."""

    def __init__(self, test: MirrorTest, client: str, topic: str) -> None:
        self.test, self.client, self.group, self.topic = test, client, f"{topic}-{client}", topic
        self.output, self.errors = new_file(), new_file()

    def start(self, side: Side) -> None:
        with self.output.open("ab") as output, self.errors.open("ab") as errors:
            self.process = subprocess.Popen([*COMMANDS[self.client], side.bootstrap, self.group, self.topic],
                                            stdin=subprocess.PIPE, stdout=output, stderr=errors)
        self.test.addCleanup(self.process.wait)
        self.test.addCleanup(self.process.kill)

    def values(self) -> list[str]:
        return self.output.read_text().splitlines()

    def reads(self, count: int) -> None:
        until(lambda: len(self.values()) >= count or self.process.poll() is not None,
              lambda: f"{self.client} reads {count} records, and not {len(self.values())}: {self.errors.read_text()}", START_SECONDS_MAX, 0.1)

    def stop(self) -> None:
        self.process.communicate(b"\n", WAIT_SECONDS_MAX)
        self.test.assertEqual(self.process.returncode, 0, f"{self.client}: {self.errors.read_text()}")


class Load:
    """Writes the input of the Streams application at up to 500 words a second."""

    def __init__(self) -> None:
        self.count, self.errors, self.stops = 0, set(), threading.Event()

    def start(self, side: Side) -> None:
        self.stops.clear()
        self.producer = Producer({"bootstrap.servers": side.bootstrap, "enable.idempotence": True, "compression.type": "lz4", **QUIET})
        self.thread = threading.Thread(target=self._write)
        self.thread.start()

    def stop(self) -> None:
        self.stops.set()
        self.thread.join()
        assert (self.producer.flush(WAIT_SECONDS_MAX), self.errors) == (0, {None}), self.errors

    def _write(self) -> None:
        while self.count < RECORDS_MAX and not self.stops.wait(0.1):
            for i in range(self.count, self.count + 50):
                self.producer.produce("words", word(i), str(i), timestamp=time_ms(i), on_delivery=lambda error, _: self.errors.add(error))
                if i % NOTE_EVERY == 0:
                    self.producer.produce("notes", f"note-{i}", str(i), timestamp=time_ms(i) + MINUTE_MS + i // NOTE_EVERY % 2)
            self.count += 50
            self.producer.poll(0)


class Applications(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        built = go("build", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-w", "-o", GO_READER, READERS / "reader.go")
        assert built.returncode == 0, built.stderr
        run("javac", *(f"-J{option}" for option in OPTIONS), "-cp", LIBRARIES, "-d", FILES, READERS / "Reader.java", SOURCES / "Words.java")
        cls.source = started(cls, ApacheKafka(2, **PROPERTIES, auto_leader_rebalance_enable="false"))
        cls.target = cls.shared(Millrace(3))

    def start_streams(self, side: Side) -> JavaProgram:
        """It has no local state."""
        application = JavaProgram(f"{LIBRARIES}:{FILES}", "Words", {**SETTINGS, "bootstrap.servers": side.bootstrap, "commit.interval.ms": 500,
                                                                    "producer.transaction.timeout.ms": 60_000, "consumer.session.timeout.ms": 30_000})
        self.addCleanup(application.remove)
        return application

    def test_no_record_is_lost_or_read_twice(self) -> None:
        for topic, partitions in {"words": PARTITIONS, "notes": PARTITIONS, **dict.fromkeys(Results.topics, 1)}.items():
            self.source.create(topic, partitions)
        readers, load = [ConsumerProgram(self, client, "words") for client in COMMANDS], Load()
        load.start(self.source)
        self.addCleanup(load.stops.set)
        for reader in readers:
            self.source.commit(reader.group, "words", 0, partitions=range(PARTITIONS))
            reader.start(self.source)
        streams, selected = self.start_streams(self.source), "words.*|notes|counts|windows|joined"
        mirror = self.mirror("--topics", selected, "--groups", "words.*")
        mirror.target.metadata("counts")
        results = Results(self.target.bootstrap)  # It reads at the target before, during and after the promotion.
        self.addCleanup(results.consumer.close)
        until(lambda: results.total() > 2000, lambda: f"the application counts {streams.log()}", START_SECONDS_MAX)

        for reader in readers:  # Plain consumers move while the producers still write to the source.
            reader.reads(1000)
            reader.stop()
            for partition in range(PARTITIONS):
                mirror.copies_offset(reader.group, "words", partition)
            count = len(reader.values())
            reader.start(self.target)
            reader.reads(count + 500)
        mirror("promote", fails=True)
        streams.process.terminate()  # It leaves input behind.
        streams.process.wait(WAIT_SECONDS_MAX)
        count = load.count
        wait(lambda: load.count > count + 500, "the application has a backlog")
        load.stop()
        self.assertIn("words", mirror("promote", "--wait")["promoted"])
        self.assertEqual(mirror("verify")["differences"], [])

        count = load.count
        load.start(self.target)
        streams = self.start_streams(self.target)
        until(lambda: results.total() > count + 2000, lambda: f"the application goes on {streams.log()}", START_SECONDS_MAX)
        load.stop()
        numbers = range(load.count)
        expected = {"counts": [word(i) for i in numbers], "windows": [f"{word(i)}@{time_ms(i) // MINUTE_MS * MINUTE_MS}" for i in numbers],
                    "joined": [f"{word(i)} note-{i}" for i in numbers[::2 * NOTE_EVERY]]}
        for topic, keys in expected.items():
            wait(lambda topic=topic, keys=keys: results.total(topic) >= len(keys), f"{topic} is complete")
        self.assertEqual(results.counts, {topic: collections.Counter(keys) for topic, keys in expected.items()})
        for reader in readers:
            reader.reads(load.count)
            reader.stop()
            self.assertEqual(collections.Counter(reader.values()), collections.Counter(expected["counts"]), reader.client)
        print(f"{count} words were written to Apache Kafka, and {load.count - count} to Millrace")

    def test_each_client_resumes_at_an_offset_of_a_high_leader_epoch(self) -> None:
        # The first topic is read before the promotion, and the second after it. In the third, the committed epoch has no records.
        topics = [self.source.create(f"{self.name}-{name}", [[1, 2]]) for name in ("early", "late", "empty")]
        readers = [ConsumerProgram(self, client, topic) for topic in topics for client in COMMANDS]
        for topic in topics:
            self.source.write(topic, "a")
            for turn in range(50):
                self.source.move(topic, [[2, 1], [1, 2]][turn % 2])
            epoch = self.source.partitions(topic)[0]["LeaderEpoch"]
            self.assertGreaterEqual(epoch, 50)
            if topic == topics[2]:
                self.source.move(topic, [2, 1])
            self.source.write(topic, "b")
            for client in COMMANDS:
                self.source.commit(f"{topic}-{client}", topic, 5 if topic == topics[2] else 7, epoch)
        mirror = self.mirror()
        mirror.copies(*topics)
        for reader in readers[:3] + readers[6:]:
            wait(lambda reader=reader: self.target.committed(reader.group, reader.topic)[0] > 0, "the offset is copied")
            reader.start(self.target)
            reader.reads(3)
        mirror("promote", "--wait")
        for topic in topics:
            self.target.write(topic, "c")
        for reader in readers[3:6]:
            reader.start(self.target)
        for reader in readers:
            expected = texts(b=5, c=5)[0 if reader.topic == topics[2] else 2:]
            reader.reads(len(expected))
            reader.stop()
            self.assertEqual(reader.values(), expected, reader.group)


if __name__ == "__main__":
    main()
