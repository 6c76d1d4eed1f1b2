"""A Kafka Streams application with counts, windows and a join. Its results are exact, although the application and the
broker are killed."""

import collections
import pathlib
import time
import unittest

from harness import Broker, skip, until
from java import JavaProgram, class_path

try:
    from confluent_kafka import Consumer, Producer, TopicPartition, OFFSET_BEGINNING
    from confluent_kafka.admin import AdminClient, NewTopic
except ImportError:
    skip("confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")

SOURCES = pathlib.Path(__file__).parent / "streams"
LIBRARIES = class_path(SOURCES)
WAIT_SECONDS_MAX = 120
WORDS, TOTAL, PARTITIONS = 100, 20000, 2
NOTE_EVERY = 10  # words; every second note lies outside the window of the join
MINUTE_MS = 60_000
START_MS = int(time.time() * 1000) - 60 * MINUTE_MS
LEFT_RECORDS_MAX = TOTAL // 100  # in a partition of the repartition topic
SERDE = "org.apache.kafka.common.serialization.Serdes$StringSerde"
SETTINGS = {"application.id": "words", "processing.guarantee": "exactly_once_v2", "commit.interval.ms": 100, "repartition.purge.interval.ms": 100,
            "default.key.serde": SERDE, "default.value.serde": SERDE, "consumer.session.timeout.ms": 6000, "producer.transaction.timeout.ms": 5000}


def word(number):
    return f"word-{number * number % WORDS}"


def time_ms(number):
    return START_MS + 20 * number


class Results:
    """Reads the committed results as they come."""

    topics = ["counts", "windows", "joined"]

    def __init__(self, bootstrap):
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", "isolation.level": "read_committed",
                                  "enable.auto.commit": False})
        self.consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING) for topic in self.topics])
        self.counts = {topic: collections.Counter() for topic in self.topics}

    def total(self, topic="counts"):
        for message in self.consumer.consume(1000, 0.2):
            if message.error():
                continue
            counts, key, value = self.counts[message.topic()], message.key().decode(), message.value().decode()
            if message.topic() == "joined":
                counts[value] += 1
            else:
                assert int(value) > counts[key], f"the count of {key} went from {counts[key]} to {value}"
                counts[key] = int(value)
        return self.counts[topic].total()


class Streams(unittest.TestCase):
    def start_brokers(self):
        return [Broker().start()]

    def settings(self, brokers):
        return {"bootstrap.servers": ",".join(broker.bootstrap for broker in brokers), **SETTINGS}

    def disturb(self, brokers):
        brokers[0].kill()
        brokers[0].start()

    def write(self, numbers):
        for i in numbers:
            self.producer.produce("words", word(i), str(i), timestamp=time_ms(i))
            if i % NOTE_EVERY == 0:
                self.producer.produce("notes", f"note-{i}", str(i), timestamp=time_ms(i) + MINUTE_MS + i // NOTE_EVERY % 2)
            self.producer.poll(0)
        self.assertEqual(self.producer.flush(WAIT_SECONDS_MAX), 0)

    def test_counts_windows_and_joins_are_exact_while_application_and_broker_are_killed(self):
        brokers = self.start_brokers()
        for broker in brokers:
            self.addCleanup(broker.remove)
        client = {"bootstrap.servers": ",".join(broker.bootstrap for broker in brokers)}
        admin = AdminClient(client)
        topics = {"words": PARTITIONS, "notes": PARTITIONS, **dict.fromkeys(Results.topics, 1)}
        for future in admin.create_topics([NewTopic(name, partitions, len(brokers)) for name, partitions in topics.items()]).values():
            future.result(WAIT_SECONDS_MAX)
        self.producer = Producer({**client, "enable.idempotence": True})

        self.write(range(TOTAL // 2))
        application, results = JavaProgram(LIBRARIES, SOURCES / "Words.java", self.settings(brokers)), Results(client["bootstrap.servers"])
        self.addCleanup(application.remove)
        until(lambda: results.total() > 0, lambda: f"the application counts {application.log()}", WAIT_SECONDS_MAX)
        application.kill()
        application.start()
        self.write(range(TOTAL // 2, TOTAL * 3 // 4))
        until(lambda: results.total() > TOTAL * 5 // 8, "the application goes on after it was killed", WAIT_SECONDS_MAX)
        self.write(range(TOTAL * 3 // 4, TOTAL * 7 // 8))
        self.disturb(brokers)
        self.write(range(TOTAL * 7 // 8, TOTAL))

        expected = {"counts": [word(i) for i in range(TOTAL)],
                    "windows": [f"{word(i)}@{time_ms(i) // MINUTE_MS * MINUTE_MS}" for i in range(TOTAL)],
                    "joined": [f"{word(i)} note-{i}" for i in range(0, TOTAL, 2 * NOTE_EVERY)]}
        for topic, keys in expected.items():
            until(lambda: results.total(topic) >= len(keys), lambda: f"{topic} is complete: {results.total(topic)}", WAIT_SECONDS_MAX)
        self.assertEqual(results.counts, {topic: collections.Counter(keys) for topic, keys in expected.items()})

        [repartitioned] = [topic for topic in admin.list_topics(timeout=WAIT_SECONDS_MAX).topics if topic.endswith("-repartition")]

        def is_small():
            self.write([TOTAL + 1])  # Streams deletes records only after a commit
            ends = [results.consumer.get_watermark_offsets(TopicPartition(repartitioned, partition)) for partition in range(PARTITIONS)]
            return all(low > 0 and high - low <= LEFT_RECORDS_MAX for low, high in ends)

        until(is_small, "records that were processed are deleted", WAIT_SECONDS_MAX)


if __name__ == "__main__":
    unittest.main()
