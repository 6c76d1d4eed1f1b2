"""The base class of tests that start their own clusters, and write and read numbered records."""

import contextlib
import json
import pathlib
import unittest

from tests.support.harness import BINARIES, WAIT_SECONDS_MAX, Cluster, run, show, until, use_newer_clients

use_newer_clients()

from tests.support.admin_wire import BROKER, Admin
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from tests.support.tiered import LATEST, metric

RECORD_BYTES = 1000
PROPERTIES = {"log_retention_check_interval_ms": 100, "log_segment_delete_delay_ms": 0, "log_cleaner_backoff_ms": 100,
              "offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1, "default_replication_factor": 1,
              "min_insync_replicas": 1, "offsets_topic_replication_factor": 1, "transaction_state_log_replication_factor": 1,
              "transaction_state_log_min_isr": 1, "millrace_trash_disk_percent": 100,
              "auto_create_topics_enable": "false"}  # An idle producer would create its topic again after a deletion.
QUIET = {"log_level": 2}  # Clients would report each attempt to reach a stopped broker.
ON_THREE, ON_ONE_EACH = ([0, 1, 2], [1, 2, 0], [2, 0, 1]), ([0], [1], [2])


def value(number, partition=0):
    return b"%07d-%02d" % (number, partition) * (RECORD_BYTES // 10)


def ask_coordinator(call):
    """A broker can name a coordinator that is not ready for its role yet. librdkafka leaves that retry to applications."""
    def answer():
        try:
            return call()
        except KafkaException as failure:
            if failure.args[0].code() not in (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_LOAD_IN_PROGRESS):
                raise
            return None

    return until(answer, "the coordinator accepts its role")


class Collector:
    """Collects the numbers of the records in each partition. A wrong value or an offset reset fails the test."""

    def __init__(self, consumer, topic):
        self.consumer, self.numbers, self.unfinished = consumer, [[] for _ in topic.partitions], set(topic.partitions)

    def poll(self):
        for message in self.consumer.consume(10_000, 0.02):
            if message.error():
                assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
                self.unfinished.discard(message.partition())
            else:
                number = int(message.value()[:7])
                assert message.value() == value(number, message.partition()), f"the record at offset {message.offset()} is damaged"
                self.numbers[message.partition()].append(number)

    def poll_until(self, condition, what):
        until(lambda: self.poll() or condition(), lambda: f"{what}; the consumer has {list(map(len, self.numbers))} records")

    def poll_to_end(self):
        self.poll_until(lambda: not self.unfinished, "the consumer reaches the end")

    def finish(self):
        self.poll_to_end()
        self.consumer.close()
        return self.numbers


class ClusterTest(unittest.TestCase):
    properties = PROPERTIES

    def run(self, result):
        self.logs, self.destroyed, problems = [], [], len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > problems:
            show("\n".join(self.logs))

    def prepare(self, count=1, **properties):
        self.cluster = Cluster(count, count, **{**self.properties, **properties})
        self.brokers, self.broker = self.cluster.brokers, self.cluster.brokers[0]
        for broker in self.brokers:
            self.adopt(broker)

    def start(self, count=1, **properties):
        self.prepare(count, **properties)
        self.cluster.start()

    def adopt(self, broker):
        self.addCleanup(broker.remove)
        self.addCleanup(lambda: self.logs.append(f"---- broker at {broker.bootstrap}\n{broker.log()}"))
        self.addCleanup(lambda: broker in self.destroyed or self.assertIsNone(broker.process.poll(), "a broker has exited"))

    def destroy(self):
        """Kills all brokers for good."""
        for broker in self.brokers:
            self.assertIsNone(broker.process.poll(), "a broker has exited")
            broker.kill()
        self.destroyed += self.brokers

    def restart(self):
        self.assertEqual(self.broker.stop(), 0)
        self.broker.start()

    def producer(self, topic, settings=None):
        producer = Producer({"bootstrap.servers": topic.bootstrap(), "batch.num.messages": 10, "enable.idempotence": True, **QUIET, **(settings or {})})
        producer.list_topics(topic.name, WAIT_SECONDS_MAX)
        return producer

    def transactional(self, topic, name="writer"):
        producer = self.producer(topic, {"transactional.id": name, "transaction.timeout.ms": 600_000, "retry.backoff.ms": 10})
        producer.init_transactions(WAIT_SECONDS_MAX)
        return producer

    def write(self, topic, numbers, producer=None, key=str, timestamp=lambda number: 0):
        """Writes the records to each partition. A timestamp of 0 means the current time."""
        producer, errors = self.producer(topic) if producer is None else producer, set()
        for partition in topic.partitions:
            for number in numbers:
                producer.produce(topic.name, value(number, partition), key(number), partition, timestamp=timestamp(number),
                                 on_delivery=lambda error, _: errors.add(error))
        self.assertEqual((producer.flush(WAIT_SECONDS_MAX), errors), (0, {None}))

    def consumer(self, settings=None):
        consumer = Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": "readers", "enable.auto.commit": False, "check.crcs": True,
                             "auto.offset.reset": "error", "enable.partition.eof": True, "fetch.wait.max.ms": 50, **QUIET, **(settings or {})})
        self.addCleanup(consumer.close)
        return consumer

    def reader(self, topic, offset=0, settings=None):
        until(lambda: len(set(map(bool, topic.views()))) == 1, f"the brokers agree on whether {topic.name} exists")
        consumer = self.consumer({"bootstrap.servers": topic.bootstrap(), **(settings or {})})
        consumer.assign([TopicPartition(topic.name, partition, offset) for partition in topic.partitions])
        return Collector(consumer, topic)

    def assert_delivers(self, reader, numbers):
        for found in reader.finish():
            self.assertTrue(found == list(numbers), f"{len(found)} records arrived for {len(numbers)}; these differ: {sorted({*found} ^ {*numbers})[:20]}")

    def assert_reads(self, topic, numbers, offset=0, settings=None):
        topic.reaches(LATEST, 0)  # As in Kafka, a new leader's fetches report an early end for as long as it refuses ListOffsets.
        self.assert_delivers(self.reader(topic, offset, settings), numbers)

    def commit(self, topic, offset):
        offsets = [TopicPartition(topic.name, partition, offset) for partition in topic.partitions]
        consumer = self.consumer({"bootstrap.servers": topic.bootstrap()})
        ask_coordinator(lambda: consumer.commit(offsets=offsets, asynchronous=False))

    def committed(self, topic, group="readers"):
        with contextlib.closing(self.consumer({"bootstrap.servers": topic.bootstrap(), "group.id": group})) as consumer:
            found = ask_coordinator(lambda: consumer.committed([TopicPartition(topic.name, partition) for partition in topic.partitions], WAIT_SECONDS_MAX))
        return [one.offset if one.offset >= 0 else None for one in found]

    def millrace(self, *arguments, code=0):
        """Returns the command's JSON output, or its error message if it has no output."""
        done = run(BINARIES / "millrace", *arguments, "-b", self.cluster.bootstrap, "-o", "json", check=False)
        self.assertEqual(done.returncode, code, done)
        return json.loads(done.stdout) if done.stdout else done.stderr.decode()

    def configure(self, broker=None, **properties):
        """Changes the dynamic configuration of the broker's whole cluster."""
        with Admin((broker or self.broker).bootstrap) as admin:
            self.assertEqual(admin.alter(BROKER, "", {name.replace("_", "."): to for name, to in properties.items()}).code, 0)

    def metric(self, name):
        return metric(name, *self.brokers)

    def logged(self, text):
        until(lambda: text in pathlib.Path(self.broker.log_path).read_text(errors="replace"), f"the log has '{text}'")
