"""Clients that run all the time and record their responses, and checks of these records.

Each writer is an idempotent producer. The value of a record contains its writer, partition and number. Readers read
from the first record on while brokers fail. So does a group, which commits its offsets. `History.wrong` describes each
fault in words.

Tests in which leadership returns to a broker need the newer clients. If two Metadata responses overtake each other after a
leader's loss, librdkafka 2.0.2 takes the new leader for a preferred replica of the old one, and does not go back.
"""

import collections
import contextlib
import math
import threading
import time

from tests.support.admin_wire import ELECTION_NOT_NEEDED, Admin
from tests.support.harness import WAIT_SECONDS_MAX, skip, until
from tests.support.messages import Closed, Connection

try:
    from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition, libversion
    from confluent_kafka.admin import AdminClient, NewTopic
except ImportError:
    skip("confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")

PARTITIONS = 3  # of the topics for flood()
ACKS_BETWEEN_FAULTS = 2000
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

    def acked_values(self):
        with self.lock:
            return set().union(*(acked.values() for acked in self.acked), *self.acked_somewhere)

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


class Writer(Client):
    def __init__(self, history, bootstrap, name, per_second, timeout_ms=120000, unacknowledged_max=math.inf, is_paced=True, settings=None):
        """`unacknowledged_max` is for each partition. A writer that is not paced also writes after each acknowledgement.
        Without a name, the values are plain numbers that count up over all partitions."""
        super().__init__(history, bootstrap)
        self.name, self.pause, self.unacknowledged_max = name, 1 / per_second, unacknowledged_max
        self.is_paced = is_paced
        self.next, self.answered = [0] * history.partitions, [0] * history.partitions
        self.left = None  # at the end, the number of records that were neither acknowledged nor failed
        self.errors = collections.Counter()
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 0, "message.timeout.ms": timeout_ms,
                                  "partitioner": "consistent", "error_cb": lambda error: self.errors.update([error.name()]),
                                  **RECONNECT, **history.login, **(settings or {})})

    def delivered(self, error, message):
        self.answered[message.partition()] += 1
        if error:
            self.history.add_wrong(f"writer {self.name} was told: {error}")
        else:
            self.history.add_ack(message.partition(), message.offset(), message.value().decode())

    def write(self, partition):
        number = self.next[partition]
        value = f"{self.name} {partition} {number}" if self.name else str(number * self.history.partitions + partition)
        self.producer.produce(self.history.topic, value.encode(), partition=partition, on_delivery=self.delivered)
        self.next[partition] += 1

    def run(self):
        partition = 0
        while not self.ended.is_set():
            try:
                if self.next[partition] - self.answered[partition] < self.unacknowledged_max:
                    self.write(partition)
                partition = (partition + 1) % self.history.partitions
            except BufferError:
                self.producer.poll(0.01)
            due = time.monotonic() + self.pause
            self.producer.poll(self.pause)
            if self.is_paced:
                time.sleep(max(0, due - time.monotonic()))
        self.left = self.producer.flush(END_SECONDS_MAX)
        if self.left:
            self.history.add_wrong(f"writer {self.name} has {self.left} records that were neither acknowledged nor failed")
        del self.producer  # It would stay until a garbage collection, and create its topic in the next cluster on these ports.

    def wait_for_more(self, logs, count=ACKS_BETWEEN_FAULTS):
        """Waits for acknowledgements in any partitions."""
        target = sum(self.history.acks()) + count
        until(lambda: self.history.wrong or sum(self.history.acks()) >= target, lambda: f"{count} more records are acknowledged\n{self.explain(logs)}")

    def explain(self, logs):
        """Calls `logs`, and adds a few lines that tell a stuck client from a stuck partition."""
        own = (f"the writer (librdkafka {libversion()[0]}): sent {self.next}, acknowledged {self.history.acks()}, "
               f"faults {self.history.wrong[:1]}, client errors {dict(self.errors)}")
        return "\n".join([logs(), own, *(view_of(address, self.history.topic) for address in self.bootstrap.split(","))])


def flood(bootstrap, topic):
    """Starts a writer of plain numbers that is as fast as it can be. Its history's clients have librdkafka's default
    timeout, so they do not hide an unanswered request by repeating it soon."""
    history = History(topic, PARTITIONS, {"socket.timeout.ms": 60_000})
    return Writer(history, bootstrap, "", math.inf, is_paced=False, settings={"linger.ms": 1, "reconnect.backoff.max.ms": 50}).start()


class Reader(Client):
    """Reads all partitions from their first record, without a group."""

    def __init__(self, history, bootstrap, name, settings=None):
        super().__init__(history, bootstrap)
        self.name = name
        self.next = [0] * history.partitions  # the offset after the last record
        self.settings = {"bootstrap.servers": bootstrap, "group.id": f"reader-{name}", "enable.auto.commit": False, "auto.offset.reset": "error",
                         **RECONNECT, **history.login, **(settings or {})}

    def add_wrong(self, what):
        self.history.add_wrong(f"{time.strftime('%H:%M:%S')} reader {self.name} {what}")

    def add_error(self, what):
        """An error that the application sees. The records are still right."""
        self.history.add_error(f"reader {self.name} {what}")

    def start(self):
        self.consumer = Consumer(self.settings)
        self.join()
        return super().start()

    def join(self):
        self.consumer.assign([TopicPartition(self.history.topic, p, OFFSET_BEGINNING) for p in range(self.history.partitions)])

    def run(self):
        with contextlib.closing(self.consumer):
            while not self.ended.is_set():
                self.take(self.consumer.consume(1000, 0.2))

    def take(self, messages):
        for message in messages:
            if message.error():
                if not message.error().retriable() and message.error().code() >= 0:
                    self.add_error(f"was told: {message.error()}")
                continue
            partition, offset = message.partition(), message.offset()
            if offset < self.next[partition]:
                self.add_wrong(f"got {self.history.topic}-{partition}@{offset} after {self.next[partition] - 1}")
            self.next[partition] = offset + 1
            self.history.add_seen(self.name, partition, offset, message.value().decode())


class GroupReader(Reader):
    """Reads in the history's group, and commits all records that it has before it takes more. It must never see a missing
    record, a record that comes again after its commit, a failed commit, or any other error. Offsets of the topic must
    have no gaps, so it is neither compacted nor transactional."""

    def __init__(self, history, bootstrap, is_strict=False):
        """librdkafka reports lost connections and reconnects, which is no error for an application. Unless the reader is
        strict, it accepts two more reports. A suspended broker answers late. A broker that has returned and leads nothing
        has no connection, and counts as down."""
        super().__init__(history, bootstrap, f"of group {history.group_id}",
                         {"group.id": history.group_id, "auto.offset.reset": "earliest", "error_cb": self.on_error})
        self.news = {KafkaError._TRANSPORT} if is_strict else {KafkaError._TRANSPORT, KafkaError._TIMED_OUT, KafkaError._ALL_BROKERS_DOWN}
        self.topic, self.partitions, self.wrong = history.topic, history.partitions, history.wrong
        self.records = [{} for _ in range(self.partitions)]  # offset: value
        self.confirmed = [0] * self.partitions  # by the last successful commit
        self.repeated = 0  # records received again without a confirmed commit, which rebalances may cause
        self.joined = 0  # number of assignments
        self.commits = 0  # number of commits that have ended
        self.longest_commit = 0.0          # seconds

    def join(self):
        self.consumer.subscribe([self.topic], on_assign=self.on_assign, on_lost=self.on_lost)

    def on_error(self, error):
        if error.code() not in self.news:
            self.add_error(f"was told: {error}")

    def on_assign(self, consumer, partitions):
        self.joined += 1

    def on_lost(self, consumer, partitions):
        self.add_error("was told that its partitions are lost")

    def take(self, messages):
        for message in messages:
            self.check(message)
        if any(not message.error() for message in messages):
            self.commit()

    def check(self, message):
        if message.error():
            return self.add_error(f"was given an error: {message.error()!r}")
        partition, offset = message.partition(), message.offset()
        where = f"{self.topic}-{partition}@{offset}"
        if offset > self.next[partition]:
            self.add_wrong(f"was given {where} when {self.next[partition]} had to come")
        elif offset < self.confirmed[partition]:
            self.add_wrong(f"was given {where} again, although {self.confirmed[partition]} was committed")
        elif offset < self.next[partition]:
            self.repeated += 1
        self.next[partition] = offset + 1
        other = self.records[partition].setdefault(offset, message.value())
        if other != message.value():
            self.add_wrong(f"was given {where} as {other} and as {message.value()}")

    def commit(self):
        began = time.monotonic()
        try:
            for done in self.consumer.commit(asynchronous=False):
                if done.error:
                    self.add_error(f"could not commit {self.topic}-{done.partition}@{done.offset}: {done.error}")
                elif done.offset >= 0:  # -1: no new offset for this partition
                    self.confirmed[done.partition] = done.offset
        except KafkaException as error:
            self.add_error(f"could not commit: {error!r}")
        self.commits += 1
        self.longest_commit = max(self.longest_commit, time.monotonic() - began)

    def read_from_all(self, bootstrap, explain):
        """Moves leadership back to the preferred replicas, as brokers do every five minutes. Then waits until records
        written from now on are committed. Without this, librdkafka could report that all brokers are down: it counts
        a stopped broker as down until the next connection, and does not connect to brokers that lead nothing."""
        with Admin(bootstrap) as admin:
            codes = admin.elect_preferred(self.topic, range(self.partitions))
        assert codes <= {0, ELECTION_NOT_NEEDED}, codes
        ends = [self.end_of(partition, explain) for partition in range(self.partitions)]
        until(lambda: self.wrong or all(confirmed > end for confirmed, end in zip(self.confirmed, ends, strict=True)),
              lambda: f"the group has read on from {ends} (now {self.confirmed})\n{explain()}")

    def commit_again(self, explain):
        """Waits for two more commits, of which the second has begun after this call. Call it before a killed broker returns.
        librdkafka defers a commit only once, so that commit fails if it reaches a former coordinator that is back already."""
        for _ in range(2):
            before = self.commits
            until(lambda before=before: self.wrong or self.commits > before, lambda: f"the group commits again\n{explain()}")

    def end_of(self, partition, explain):
        """The end of the partition. The client asks the leader that it knows, and only once. After an election that may
        be the former leader, or a new one whose high watermark has not caught up yet."""
        found = []

        def ask():
            try:
                found.append(self.consumer.get_watermark_offsets(TopicPartition(self.topic, partition), WAIT_SECONDS_MAX)[1])
            except KafkaException as error:
                if error.args[0].code() not in (KafkaError.NOT_LEADER_FOR_PARTITION, KafkaError.OFFSET_NOT_AVAILABLE):
                    raise
            return found

        until(ask, lambda: f"the leader of {self.topic}-{partition} tells its end\n{explain()}")
        return found[0]

    def catch_up(self, ends, explain):
        """Waits until all records are read and committed. Call it after the last write."""
        until(lambda: self.wrong or self.confirmed == ends,
              lambda: f"the group has committed {ends} (now {self.confirmed}, next are {self.next})\n{explain()}")
        print(self.summary(), flush=True)

    def summary(self):
        return (f"the group's reader got {sum(map(len, self.records))} records, {self.repeated} of them twice, joined {self.joined} times; "
                f"a commit took at most {self.longest_commit:.2f} s")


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
                records = found[message.partition()]
                assert message.offset() > next(reversed(records), -1), f"{topic}-{message.partition()}@{message.offset()} came again or out of order"
                records[message.offset()] = message.value().decode()
        return found
    finally:
        consumer.close()


def twice(records):
    """The first records that exist more than once: {value: offsets}."""
    offsets = collections.defaultdict(list)
    for offset in sorted(records):
        offsets[records[offset]].append(offset)
    return dict([(value, found) for value, found in offsets.items() if len(found) > 1][:WRONG_MAX])


def judge_group(history, bootstrap, group, found, explain):
    group.catch_up([len(records) for records in found], explain)
    group.end()
    for partition, records in enumerate(group.records):
        for offset, value in records.items():
            if (there := found[partition].get(offset)) != value.decode():
                history.add_wrong(f"INCONSISTENT: {history.topic}-{partition}@{offset} was read by the group as {value.decode()}; there is {there}")
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": history.group_id, **history.login})
    try:
        for kept in consumer.committed([TopicPartition(history.topic, p) for p in range(history.partitions)], END_SECONDS_MAX):
            if kept.offset != group.confirmed[kept.partition]:
                history.add_wrong(f"LOST COMMIT: {history.topic}-{kept.partition}: {group.confirmed[kept.partition]} was confirmed, {kept.offset} is there")
    finally:
        consumer.close()


def judge(history, bootstrap, group, explain):
    """All faults, in words. Empty if there are none. The writers must have ended. `group` may be None."""
    found = read_all(bootstrap, history.topic, history.partitions, **history.login)
    if group:
        judge_group(history, bootstrap, group, found, explain)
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
            words = records[offset].split()
            numbers[words[0] if len(words) > 1 else ""].append(int(words[-1]))
        for writer, of_writer in numbers.items():
            if len(set(of_writer)) != len(of_writer):
                history.suspects[partition] = doubled = twice(records)
                history.add_wrong(f"DUPLICATED: {name} has records of writer {writer} twice: {doubled}")
            elif of_writer != sorted(of_writer):
                history.add_wrong(f"REORDERED: {name}: the records of writer {writer} are not in their order")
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
