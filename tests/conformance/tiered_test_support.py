"""The base class of the tests of tiered storage. Each test has its own brokers, proxy and prefix in a shared bucket."""

import pathlib
import secrets
import unittest

from harness import WAIT_SECONDS_MAX, Cluster, show, until, use_newer_clients

use_newer_clients()

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from minio import Minio
from store_proxy import StoreProxy
from tiered import EARLIEST_LOCAL, LATEST, Topic, connect, eventually, metric

RECORD_BYTES, SEGMENT_RECORDS = 1000, 64  # A segment has at most this many records.
PROPERTIES = {"millrace_tiering_disk_percent": 100, "millrace_tiering_segment_bytes": SEGMENT_RECORDS * RECORD_BYTES,
              "millrace_tiering_interval_ms": 50, "millrace_tiering_delete_delay_ms": 300, "log_retention_check_interval_ms": 100,
              "log_segment_delete_delay_ms": 0, "log_cleaner_backoff_ms": 100, "offsets_topic_num_partitions": 1,
              "transaction_state_log_num_partitions": 1, "default_replication_factor": 1, "min_insync_replicas": 1,
              "offsets_topic_replication_factor": 1, "transaction_state_log_replication_factor": 1, "transaction_state_log_min_isr": 1}
TIERED = {"remote_storage_enable": "true", "local_retention_bytes": 1}


def value(number, partition=0):
    return b"%07d-%02d" % (number, partition) * (RECORD_BYTES // 10)


class Reader:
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


class TieredTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Minio()
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()

    def run(self, result):
        self.logs, problems = [], len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > problems:
            show("\n".join(self.logs))

    def setUp(self):
        self.prefix, self.proxy = secrets.token_hex(4), StoreProxy(self.store.address)
        self.addCleanup(self.proxy.close)

    def prepare(self, count=1, **properties):
        self.cluster = Cluster(count, count, **{**PROPERTIES, **properties})
        self.brokers, self.broker = self.cluster.brokers, self.cluster.brokers[0]
        for broker in self.brokers:
            self.adopt(broker)

    def start(self, count=1, **properties):
        self.prepare(count, **properties)
        self.cluster.start()

    def adopt(self, broker):
        connect(broker, self.store, self.proxy, self.prefix)
        self.addCleanup(broker.remove)
        self.addCleanup(lambda: self.logs.append(f"---- broker at {broker.bootstrap}\n{broker.log()}"))
        self.addCleanup(lambda: self.assertIsNone(broker.process.poll(), "a broker has exited"))

    def restart(self):
        self.assertEqual(self.broker.stop(), 0)
        self.broker.start()

    def topic(self, name="events", placements=([0],), **configs):
        return Topic(self.brokers, name, placements, **{**TIERED, **configs})

    def history(self, count=500, **options):
        """Returns a new topic whose closed segments are only in the bucket."""
        topic = self.topic(**options)
        self.write(topic, range(count))
        self.evicted(topic)
        return topic

    def evicted(self, topic):
        topic.reaches(EARLIEST_LOCAL, topic.offset(LATEST) - SEGMENT_RECORDS)

    def producer(self, topic, settings=None):
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "batch.num.messages": 10, "enable.idempotence": True, **(settings or {})})
        producer.list_topics(topic.name, WAIT_SECONDS_MAX)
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
                             "auto.offset.reset": "error", "enable.partition.eof": True, "fetch.wait.max.ms": 50, **(settings or {})})
        self.addCleanup(consumer.close)
        return consumer

    def reader(self, topic, offset=0, settings=None):
        consumer = self.consumer(settings)
        consumer.assign([TopicPartition(topic.name, partition, offset) for partition in topic.partitions])
        return Reader(consumer, topic)

    def assert_delivers(self, reader, numbers):
        for found in reader.finish():
            self.assertTrue(found == list(numbers), f"{len(found)} records arrived for {len(numbers)}; these differ: {sorted({*found} ^ {*numbers})[:20]}")

    def assert_reads(self, topic, numbers, offset=0, settings=None):
        self.assert_delivers(self.reader(topic, offset, settings), numbers)

    def metric(self, name):
        return metric(name, *self.brokers)

    def logged(self, text):
        until(lambda: text in pathlib.Path(self.broker.log_path).read_text(errors="replace"), f"the log has '{text}'")

    def keys(self, suffix=""):
        return [key for key in self.store.keys(self.prefix + "/") if "/tiers/" in key and key.endswith(suffix)]

    def objects(self):
        """Returns the base offset, end offset and key of each object with records, in order."""
        return sorted((*map(int, key.rpartition("/")[2].split("_")[:2]), key) for key in self.keys(".records"))

    def deleted_below(self, offset):
        eventually(lambda: all(end > offset for _, end, _ in self.objects()), lambda: f"no object ends by offset {offset}: {self.objects()}")
