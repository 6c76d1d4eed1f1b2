"""A Kafka Streams application with counts, windows and a join. Its results are exact, although the application and the
broker are killed. It runs in a classic group and in a streams group (KIP-1071)."""

import collections
import pathlib
import time
import unittest

from tests.support.harness import KAFKA_TOOL, Broker, need_kafka_tools, run, skip, until
from tests.support.java import JavaProgram, class_path
from tests.support.share_wire import ShareAdmin

try:
    from confluent_kafka import Consumer, Producer, TopicPartition, OFFSET_BEGINNING
    from confluent_kafka.admin import AdminClient, NewTopic
except ImportError:
    skip("confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")

SOURCES = pathlib.Path(__file__).parent
LIBRARIES = class_path(SOURCES)
need_kafka_tools()
WAIT_SECONDS_MAX = 120
WORDS, TOTAL, PARTITIONS = 100, 20000, 2
NOTE_EVERY = 10  # words; every second note lies outside the window of the join
MINUTE_MS = 60_000
START_MS = int(time.time() * 1000) - 60 * MINUTE_MS
LEFT_RECORDS_MAX = TOTAL // 100  # in a partition of the repartition topic
SERDE = "org.apache.kafka.common.serialization.Serdes$StringSerde"
SETTINGS = {"application.id": "words", "processing.guarantee": "exactly_once_v2", "commit.interval.ms": 100, "repartition.purge.interval.ms": 100,
            "default.key.serde": SERDE, "default.value.serde": SERDE, "consumer.session.timeout.ms": 6000, "producer.transaction.timeout.ms": 5000}
STREAMS_GROUP = {**{name: value for name, value in SETTINGS.items() if name != "consumer.session.timeout.ms"},
                 "group.protocol": "streams", "num.stream.threads": 2, "producer.transaction.timeout.ms": 30_000}
SESSION_MS = WAIT_SECONDS_MAX * 1000 * 3 // 4  # a slow member stays in its streams group, and a dead one expires within a wait
BROKER_SETTINGS = {"group.streams.min.session.timeout.ms": 6000, "group.streams.min.heartbeat.interval.ms": 1000,
                   "group.streams.session.timeout.ms": SESSION_MS, "group.streams.max.session.timeout.ms": SESSION_MS,
                   "group.streams.heartbeat.interval.ms": 1000, "group.streams.initial.rebalance.delay.ms": 500}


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


class WordsTest(unittest.TestCase):
    def prepare(self, brokers):
        for broker in brokers:
            self.addCleanup(broker.remove)
        client = {"bootstrap.servers": ",".join(broker.bootstrap for broker in brokers)}
        admin = AdminClient(client)
        topics = {"words": PARTITIONS, "notes": PARTITIONS, **dict.fromkeys(Results.topics, 1)}
        for future in admin.create_topics([NewTopic(name, partitions, len(brokers)) for name, partitions in topics.items()]).values():
            future.result(WAIT_SECONDS_MAX)
        self.producer = Producer({**client, "enable.idempotence": True})
        return admin, client

    def write(self, numbers):
        for i in numbers:
            self.producer.produce("words", word(i), str(i), timestamp=time_ms(i))
            if i % NOTE_EVERY == 0:
                self.producer.produce("notes", f"note-{i}", str(i), timestamp=time_ms(i) + MINUTE_MS + i // NOTE_EVERY % 2)
            self.producer.poll(0)
        self.assertEqual(self.producer.flush(WAIT_SECONDS_MAX), 0)

    def start_application(self, settings):
        application = JavaProgram(LIBRARIES, SOURCES / "Words.java", settings)
        self.addCleanup(application.remove)
        return application

    def configure_group(self, bootstrap, configs):
        self.groups = ShareAdmin(bootstrap)
        self.addCleanup(self.groups.disconnect)
        self.groups.configure("words", configs)

    def wait_for_group(self, state, members, standby_tasks=0):
        def summary():
            group = self.groups.ask_coordinator("words", "StreamsGroupDescribe", 0, GroupIds=["words"])
            return group["GroupState"], len(group["Members"]), sum(len(ids["Partitions"]) for one in group["Members"] for ids in one["Assignment"]["StandbyTasks"])

        until(lambda: summary() == (state, members, standby_tasks) or time.sleep(0.2), lambda: f"the group is {state}: {summary()}", WAIT_SECONDS_MAX)


class Streams(WordsTest):
    last_part = range(TOTAL * 7 // 8, TOTAL)  # written after disturb()

    def start_brokers(self):
        return [Broker().start()]

    def settings(self, brokers):
        return {"bootstrap.servers": ",".join(broker.bootstrap for broker in brokers), **SETTINGS}

    def restart_application(self, application):
        application.kill()
        application.start()

    def disturb(self, brokers):
        brokers[0].kill()
        brokers[0].start()

    def test_counts_windows_and_joins_are_exact_while_application_and_broker_are_killed(self):
        brokers = self.start_brokers()
        admin, client = self.prepare(brokers)
        self.write(range(TOTAL // 2))
        application, results = self.start_application(self.settings(brokers)), Results(client["bootstrap.servers"])
        until(lambda: results.total() > 0, lambda: f"the application counts {application.log()}", WAIT_SECONDS_MAX)
        self.restart_application(application)
        self.write(range(TOTAL // 2, TOTAL * 3 // 4))
        until(lambda: results.total() > TOTAL * 5 // 8, "the application goes on after it was killed", WAIT_SECONDS_MAX)
        self.write(range(TOTAL * 3 // 4, TOTAL * 7 // 8))
        self.disturb(brokers)
        self.write(self.last_part)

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


class InStreamsGroup(Streams):
    def start_brokers(self):
        return [Broker(**BROKER_SETTINGS).start()]

    def settings(self, brokers):
        bootstrap = ",".join(broker.bootstrap for broker in brokers)
        self.configure_group(bootstrap, {"streams.session.timeout.ms": 6000, "streams.num.standby.replicas": 1})
        return {"bootstrap.servers": bootstrap, **STREAMS_GROUP}

    def restart_application(self, application):
        application.kill()
        # The killed members keep the short session of their last heartbeat. Their successors get the broker's long one.
        self.groups.configure("words", {"streams.session.timeout.ms": None})
        application.start()

    def disturb(self, brokers):
        super().disturb(brokers)
        self.wait_for_group("Stable", members=2)


class LifeOfStreamsGroup(WordsTest):
    def count(self, numbers):
        self.write(numbers)
        until(lambda: self.results.total() >= numbers.stop, "the words are counted", WAIT_SECONDS_MAX)
        self.assertEqual(self.results.counts["counts"], collections.Counter(map(word, range(numbers.stop))))

    def stop(self, application):
        application.process.terminate()
        application.process.wait(WAIT_SECONDS_MAX)

    def test_a_classic_application_switches_its_protocol_gets_standby_tasks_and_is_deleted_with_kafkas_tool(self):
        broker = Broker(**BROKER_SETTINGS).start()
        admin, client = self.prepare([broker])
        self.results = Results(broker.bootstrap)
        self.configure_group(broker.bootstrap, {"streams.num.standby.replicas": 1})

        def tool(*arguments):
            return run(KAFKA_TOOL, "kafka-streams-groups", "--bootstrap-server", broker.bootstrap, *arguments).stdout.decode()

        classic = self.start_application({**client, **SETTINGS})
        self.count(range(100))
        self.stop(classic)
        until(lambda: not self.groups.ask_coordinator("words", "DescribeGroups", 5, Groups=["words"])["Members"], "the group is empty")

        # at_least_once commits with OffsetCommit. Its counts are exact as long as every task is handed over cleanly, and
        # the application skips the transactions that a slow classic run has aborted in the internal topics.
        settings = {**client, **STREAMS_GROUP, "processing.guarantee": "at_least_once", "isolation.level": "read_committed"}
        first, second = (self.start_application({**settings, "application.server": f"localhost:{port}"}) for port in (1, 2))
        self.wait_for_group("Stable", members=4, standby_tasks=2 * PARTITIONS)
        self.count(range(100, 200))
        # A task reads one or two partitions. Each instance has the other's partitions as standby.
        endpoints = [f"[port 1: {n} active, {6 - n} standby, port 2: {6 - n} active, {n} standby]" for n in (2, 3, 4)]
        until(lambda: any(text in (first.directory / "log").read_text() for text in endpoints), lambda: f"it knows both endpoints {first.log()}",
              WAIT_SECONDS_MAX)
        self.assertEqual(tool("--describe", "--group", "words", "--members").count("STANDBY:"), 4)

        self.stop(second)
        self.wait_for_group("Stable", members=2)
        self.count(range(200, 300))
        self.stop(first)
        self.wait_for_group("Empty", members=0)
        self.assertRegex(tool("--list", "--state"), r"words +Empty")
        self.assertRegex(tool("--reset-offsets", "--group", "words", "--input-topic", "words", "--to-offset", 7, "--execute"), r"words +words +1 +7")
        self.assertIn("successful", tool("--delete", "--group", "words", "--delete-all-internal-topics"))
        self.assertEqual([topic for topic in admin.list_topics(timeout=WAIT_SECONDS_MAX).topics if topic.startswith("words-")], [])
        self.assertEqual(self.groups.ask_any("ListGroups", 5, TypesFilter=["streams"])["Groups"], [])


if __name__ == "__main__":
    unittest.main()
