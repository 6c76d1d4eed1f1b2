"""Clients that run all the time and record their responses, and checks of these records.

Each writer is an idempotent producer. The value of a record contains its writer, partition and number. Readers read
from the first record on while brokers fail. So does a group, which commits its offsets. `History.wrong` describes each
fault in words.
"""

import collections
import contextlib
import itertools
import math
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from tests.support import group_reader
from tests.support.harness import until

PROGRESS_SECONDS_MAX = 30  # limit for the first acknowledgement in each partition after a fault
END_SECONDS_MAX = 60
# A suspended broker keeps its connections open. Applications choose how long they wait for it.
RECONNECT = {"log_level": 0, "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 100, "socket.timeout.ms": 5000}
WRONG_MAX = 20
# An idempotent librdkafka producer sends nothing more to a partition that has 5 records in flight. While more records
# wait, its thread for that broker spins (rd_kafka_toppar_producer_serve). Such threads take the CPU from the brokers on
# a small machine, so that the records wait for ever.
UNACKNOWLEDGED_WITHOUT_SPIN_MAX = 5


class History:
    def __init__(self, topic, partitions, login=None, group_id="followers"):
        """`login` has settings for all clients."""
        self.topic, self.partitions, self.login, self.group_id = topic, partitions, login or {}, group_id
        self.lock = threading.Lock()
        self.acked = [{} for _ in range(partitions)]  # offset: value
        self.acked_somewhere = [set() for _ in range(partitions)]
        self.seen = [{} for _ in range(partitions)]   # offset: value, by any reader at any time
        self.last_ack, self.longest_gap = [time.monotonic()] * partitions, [0.0] * partitions
        self.wrong, self.suspects = [], {}  # in words; records that exist twice: {partition: {value: offsets}}
        self.expects_outages = False  # set while a test takes away more brokers than the cluster can spare
        self.outage_errors = collections.Counter()
        self.group = None  # set by traffic()

    def add_error(self, what):
        """An error that a consumer sees."""
        if self.expects_outages:
            self.outage_errors[what] += 1
        else:
            self.add_wrong(what)

    def add_wrong(self, what):
        with self.lock:
            if len(self.wrong) < WRONG_MAX:
                self.wrong.append(what)

    def add_ack(self, partition, offset, value):
        now = time.monotonic()
        with self.lock:
            self.longest_gap[partition] = max(self.longest_gap[partition], now - self.last_ack[partition])
            self.last_ack[partition] = now
            if offset is None:  # the response was lost, and a later one proves that the record exists
                self.acked_somewhere[partition].add(value)
                return
            other = self.acked[partition].setdefault(offset, value)
        if other != value:
            self.add_wrong(f"{self.topic}-{partition}@{offset} was acknowledged to {other} and to {value}")

    def add_seen(self, who, partition, offset, value):
        with self.lock:
            other = self.seen[partition].setdefault(offset, value)
        if other != value:
            self.add_wrong(f"{self.topic}-{partition}@{offset} was read as {other}, and by {who} as {value}")

    def begin_gap(self):
        with self.lock:
            self.longest_gap, self.last_ack = [0.0] * self.partitions, [time.monotonic()] * self.partitions

    def longest(self):
        """The longest time since begin_gap() in which a partition had no acknowledgement."""
        now = time.monotonic()
        with self.lock:
            return max(max(gap, now - last) for gap, last in zip(self.longest_gap, self.last_ack))

    def acks(self):
        with self.lock:
            return [len(acked) for acked in self.acked]

    def wait_for_acks(self, count, explain):
        targets = [acks + count for acks in self.acks()]
        until(lambda: self.wrong or all(now >= target for now, target in zip(self.acks(), targets)),
              lambda: f"each partition acknowledges {count} more (now {self.acks()}, awaited {targets})\n{explain()}", PROGRESS_SECONDS_MAX)


class Client:
    def __init__(self, history, bootstrap):
        self.history, self.bootstrap = history, bootstrap
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.guarded, daemon=True)

    def start(self):
        self.thread.start()
        return self

    def guarded(self):
        try:
            self.run()
        except Exception as error:  # an application would see this error
            self.history.add_wrong(f"{type(self).__name__}: {error!r}")

    def end(self):
        self.ended.set()
        self.thread.join()


class Writer(Client):
    def __init__(self, history, bootstrap, name, per_second, timeout_ms=120000, unacknowledged_max=math.inf, is_paced=True):
        """`unacknowledged_max` is for each partition. A writer that is not paced also writes after each acknowledgement."""
        super().__init__(history, bootstrap)
        self.name, self.pause, self.unacknowledged_max = name, 1 / per_second, unacknowledged_max
        self.is_paced = is_paced
        self.next, self.answered = [0] * history.partitions, [0] * history.partitions
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 0, "message.timeout.ms": timeout_ms,
                                  "partitioner": "consistent", **RECONNECT, **history.login})

    def delivered(self, error, message):
        self.answered[message.partition()] += 1
        if error:
            self.history.add_wrong(f"writer {self.name} was told: {error}")
        else:
            self.history.add_ack(message.partition(), message.offset(), message.value().decode())

    def run(self):
        for partition in itertools.cycle(range(self.history.partitions)):
            if self.ended.is_set():
                break
            if self.next[partition] - self.answered[partition] < self.unacknowledged_max:
                with contextlib.suppress(BufferError):
                    self.producer.produce(self.history.topic, f"{self.name} {partition} {self.next[partition]}".encode(), partition=partition,
                                          on_delivery=self.delivered)
                    self.next[partition] += 1
            due = time.monotonic() + self.pause
            self.producer.poll(self.pause)
            if self.is_paced:
                time.sleep(max(0, due - time.monotonic()))
        left = self.producer.flush(END_SECONDS_MAX)
        if left:
            self.history.add_wrong(f"writer {self.name} has {left} records that were neither acknowledged nor failed")


class Reader(Client):
    def __init__(self, history, bootstrap, name):
        super().__init__(history, bootstrap)
        self.name = name

    def run(self):
        consumer = Consumer({"bootstrap.servers": self.bootstrap, "group.id": f"reader-{self.name}", "enable.auto.commit": False,
                             "auto.offset.reset": "error", **RECONNECT, **self.history.login})
        try:
            consumer.assign([TopicPartition(self.history.topic, p, OFFSET_BEGINNING) for p in range(self.history.partitions)])
            last = [-1] * self.history.partitions
            while not self.ended.is_set():
                for message in consumer.consume(1000, 0.2):
                    if message.error():
                        if not message.error().retriable() and message.error().code() >= 0:
                            self.history.add_error(f"reader {self.name} was told: {message.error()}")
                        continue
                    partition, offset = message.partition(), message.offset()
                    if offset <= last[partition]:
                        self.history.add_wrong(f"reader {self.name} got {self.history.topic}-{partition}@{offset} after {last[partition]}")
                    last[partition] = offset
                    self.history.add_seen(self.name, partition, offset, message.value().decode())
        finally:
            consumer.close()


class GroupReader(group_reader.GroupReader):
    # A suspended broker answers late. A broker that has returned and leads nothing has no connection, and counts as
    # down.
    news = {KafkaError._TRANSPORT, KafkaError._TIMED_OUT, KafkaError._ALL_BROKERS_DOWN}

    def __init__(self, history, bootstrap):
        super().__init__(bootstrap, history.topic, history.partitions, history.group_id, **RECONNECT | history.login)
        self.history, self.wrong = history, history.wrong

    def add_wrong(self, what):
        self.history.add_wrong(f"the group's reader {what}")

    def add_error(self, what):
        self.history.add_error(f"the group's reader {what}")


def read_all(bootstrap, topic, partitions, **login):
    """The records that a new consumer reads from each partition: {offset: value}."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "last", "enable.auto.commit": False, "auto.offset.reset": "error", **login})
    try:
        ends = [consumer.get_watermark_offsets(TopicPartition(topic, p), END_SECONDS_MAX)[1] for p in range(partitions)]
        consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in range(partitions)])
        found = [{} for _ in range(partitions)]
        deadline = time.monotonic() + END_SECONDS_MAX
        while any(len(f) < end for f, end in zip(found, ends)):
            assert time.monotonic() < deadline, f"{[len(f) for f in found]} of {ends} records were read"
            for message in consumer.consume(10000, 1):
                assert message.error() is None, message.error()
                found[message.partition()][message.offset()] = message.value().decode()
        return found
    finally:
        consumer.close()


def twice(records):
    """The first records that exist more than once: {value: offsets}."""
    offsets = collections.defaultdict(list)
    for offset in sorted(records):
        offsets[records[offset]].append(offset)
    return dict([(value, found) for value, found in offsets.items() if len(found) > 1][:WRONG_MAX])


def judge(history, bootstrap, group, explain):
    """All faults, in words. Empty if there are none."""
    found = read_all(bootstrap, history.topic, history.partitions, **history.login)
    group.catch_up([len(records) for records in found], explain)
    group.end()
    for partition, records in enumerate(group.records):
        for offset, value in records.items():
            history.add_seen("the group", partition, offset, value.decode())
    for partition, records in enumerate(found):
        name = f"{history.topic}-{partition}"
        for offset, value in history.acked[partition].items():
            if records.get(offset) != value:
                history.add_wrong(f"LOST: {name}@{offset} was acknowledged as {value}; there is {records.get(offset)}")
        for value in history.acked_somewhere[partition] - set(records.values()):
            history.add_wrong(f"LOST: {name}: {value} was acknowledged, and is nowhere")
        for offset, value in history.seen[partition].items():
            if records.get(offset) != value:
                history.add_wrong(f"INCONSISTENT: {name}@{offset} was read as {value}; there is {records.get(offset)}")
        numbers = collections.defaultdict(list)
        for offset in sorted(records):
            writer, _, number = records[offset].split()
            numbers[writer].append(int(number))
        for writer, of_writer in numbers.items():
            if len(set(of_writer)) != len(of_writer):
                history.suspects[partition] = doubled = twice(records)
                history.add_wrong(f"DUPLICATED: {name} has records of writer {writer} twice: {doubled}")
            elif of_writer != sorted(of_writer):
                history.add_wrong(f"REORDERED: {name}: the records of writer {writer} are not in their order")
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": history.group_id, **history.login})
    try:
        for kept in consumer.committed([TopicPartition(history.topic, p) for p in range(history.partitions)], END_SECONDS_MAX):
            if kept.offset != group.confirmed[kept.partition]:
                history.add_wrong(f"LOST COMMIT: {history.topic}-{kept.partition}: {group.confirmed[kept.partition]} was confirmed, {kept.offset} is there")
    finally:
        consumer.close()
    return history.wrong


@contextlib.contextmanager
def traffic(topic, partitions, bootstrap, explain, login=None, group_id="followers", **writer):
    """Clients of a new topic that run meanwhile, and must not see an error. `bootstrap` returns the present addresses."""
    admin = AdminClient({"bootstrap.servers": bootstrap(), **(login or {})})  # lives until the topic is there
    admin.create_topics([NewTopic(topic, partitions, 3)])[topic].result(30)
    del admin
    told = History(topic, partitions, login, group_id)
    # librdkafka's thread for a new leader sleeps for a second if requests to the former one are still in flight. The second
    # writer has only one, so that the gaps between acknowledgements are those of the brokers.
    clients = [Writer(told, bootstrap(), "w0", 100, unacknowledged_max=UNACKNOWLEDGED_WITHOUT_SPIN_MAX, **writer),
               Writer(told, bootstrap(), "w1", 100, unacknowledged_max=1, **writer), Reader(told, bootstrap(), "r0")]
    group = told.group = GroupReader(told, bootstrap())
    for client in [*clients, group]:
        client.start()
    told.wait_for_acks(50, explain)
    # librdkafka reports an error if its coordinator changes between the join and the reading of committed offsets.
    until(lambda: told.wrong or all(group.confirmed), lambda: f"the group has committed (now {group.confirmed})\n{explain()}")
    told.begin_gap()
    try:
        yield told
        told.wait_for_acks(50, explain)
        print(f"{topic}: the longest time without an acknowledgement was {told.longest():.2f} s", flush=True)
    finally:
        for client in clients:
            client.end()
    if wrong := judge(told, bootstrap(), group, explain):
        raise AssertionError("\n".join(wrong))
