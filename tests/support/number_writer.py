"""An application that writes numbers while brokers fail.

Tests in which leadership returns to a broker need the newer clients. If two Metadata responses overtake each other after a
leader's loss, librdkafka 2.0.2 takes the new leader for a preferred replica of the old one, and does not go back.
"""

import collections
import threading
import time

from tests.support.harness import WAIT_SECONDS_MAX, skip, until

try:
    from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition, libversion
except ImportError:
    skip("confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")

from tests.support.messages import Closed, Connection

PARTITIONS = 3
ACKS_BETWEEN_FAULTS = 2000


def view_of(address, topic):
    """Describes the partitions as one broker sees them."""
    try:
        with Connection(address) as connection:
            partitions = connection.ask("Metadata", 4, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)["Topics"][0]["Partitions"]
            latest = [{"PartitionIndex": one["PartitionIndex"], "Timestamp": -1} for one in partitions]
            ends = connection.ask("ListOffsets", 5, ReplicaId=-1, Topics=[{"Name": topic, "Partitions": latest}])["Topics"][0]["Partitions"]
    except (OSError, Closed) as error:
        return f"{address}: {error!r}"
    return (f"{address}: leaders {[one['LeaderId'] for one in partitions]}, in sync {[one['IsrNodes'] for one in partitions]}, "
            f"ends {[one['Offset'] for one in ends]}, error codes {[one['ErrorCode'] for one in ends]}")


class Writer:
    """An idempotent producer that writes numbers until it is stopped. It remembers the acknowledged numbers and the
    longest time without an acknowledgement."""

    def __init__(self, bootstrap, topic, logs):
        self.bootstrap, self.logs, self.errors = bootstrap, logs, collections.Counter()
        self.topic, self.acked, self.failed, self.sent = topic, [], [], 0
        self.lock, self.ended = threading.Lock(), threading.Event()
        self.last_ack, self.longest_gap = time.monotonic(), 0
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "acks": "all", "linger.ms": 1,
                                  "message.timeout.ms": 120000, "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 50,
                                  "error_cb": lambda error: self.errors.update([error.name()])})
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def delivered(self, error, message):
        with self.lock:
            if error:
                self.failed.append(str(error))
                return
            now = time.monotonic()
            self.longest_gap = max(self.longest_gap, now - self.last_ack)
            self.last_ack = now
            self.acked.append(int(message.value()))

    def run(self):
        while not self.ended.is_set():
            try:
                self.producer.produce(self.topic, b"%d" % self.sent, partition=self.sent % PARTITIONS, on_delivery=self.delivered)
                self.sent += 1
                self.producer.poll(0.0005)
            except BufferError:
                self.producer.poll(0.01)
        self.left = self.producer.flush(WAIT_SECONDS_MAX)
        del self.producer  # It would stay until a garbage collection, and create its topic in the next cluster on these ports.

    def count(self):
        with self.lock:
            return len(self.acked)

    def wait_for_more(self, count=ACKS_BETWEEN_FAULTS):
        target = self.count() + count
        until(lambda: self.failed or self.count() >= target, lambda: f"{count} more records are acknowledged\n{self.explain()}")

    def explain(self):
        """Prints the logs, and returns a few lines that tell a stuck client from a stuck partition."""
        with self.lock:
            acked = [sum(number % PARTITIONS == partition for number in self.acked) for partition in range(PARTITIONS)]
            own = (f"the writer (librdkafka {libversion()[0]}): sent {self.sent}, acknowledged {acked}, "
                   f"failed {len(self.failed)} {self.failed[:1]}, client errors {dict(self.errors)}")
        return "\n".join([self.logs(), own, *(view_of(address, self.topic) for address in self.bootstrap.split(","))])

    def gap_during(self, what):
        with self.lock:
            self.longest_gap, self.last_ack = 0, time.monotonic()
        what()
        self.wait_for_more()
        return self.longest_gap

    def end(self):
        self.ended.set()
        self.thread.join()
        return self.left


def read_all(bootstrap, topic, count):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": f"{topic}-readers", "enable.auto.commit": False})
    try:
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(PARTITIONS)])
        ends = {p: consumer.get_watermark_offsets(TopicPartition(topic, p), WAIT_SECONDS_MAX)[1] for p in range(PARTITIONS)}
        values = {partition: [] for partition in range(PARTITIONS)}
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while sum(len(v) for v in values.values()) < sum(ends.values()):
            assert time.monotonic() < deadline, f"{sum(len(v) for v in values.values())} of {sum(ends.values())} records were read"
            for message in consumer.consume(10000, 1):
                assert message.error() is None, message.error()
                values[message.partition()].append(int(message.value()))
        return values
    finally:
        consumer.close()
