"""An application in a consumer group that must not notice faults of brokers."""

import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

from tests.support.admin_wire import ELECTION_NOT_NEEDED, Admin
from tests.support.harness import WAIT_SECONDS_MAX, until

WRONG_MAX = 20


class GroupReader:
    """Reads a topic from its first record, and commits all records that it has before it takes more. `wrong` lists in
    words what must never happen: a missing record, a record that comes again after its commit, a failed commit, or
    any other error. Offsets of the topic must have no gaps, so it is neither compacted nor transactional."""

    news = {KafkaError._TRANSPORT}  # librdkafka reports lost connections and reconnects; no error for an application

    def __init__(self, bootstrap, topic, partitions, group="readers", **settings):
        self.topic, self.partitions = topic, partitions
        self.records = [{} for _ in range(partitions)]  # offset: value
        self.next = [0] * partitions  # the next expected offset
        self.confirmed = [0] * partitions  # by the last successful commit
        self.repeated = 0  # records received again without a confirmed commit, which rebalances may cause
        self.joined = 0  # number of assignments
        self.commits = 0  # number of commits that have ended
        self.longest_commit = 0.0          # seconds
        self.wrong = []
        self.ended = threading.Event()
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                                  "log_level": 0, "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 100, "error_cb": self.on_error, **settings})
        self.consumer.subscribe([topic], on_assign=self.on_assign, on_lost=self.on_lost)
        self.thread = threading.Thread(target=self.run, daemon=True)

    def start(self):
        self.thread.start()
        return self

    def add_wrong(self, what):
        if len(self.wrong) < WRONG_MAX:
            self.wrong.append(f"{time.strftime('%H:%M:%S')} the group's reader {what}")

    def add_error(self, what):
        """An error that the application sees. The records are still right."""
        self.add_wrong(what)

    def on_error(self, error):
        if error.code() not in self.news:
            self.add_error(f"was told: {error}")

    def on_assign(self, consumer, partitions):
        self.joined += 1

    def on_lost(self, consumer, partitions):
        self.add_error("was told that its partitions are lost")

    def run(self):
        try:
            while not self.ended.is_set():
                messages = self.consumer.consume(1000, 0.2)
                for message in messages:
                    self.take(message)
                if any(not message.error() for message in messages):
                    self.commit()
        finally:
            self.consumer.close()

    def take(self, message):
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
        until(lambda: self.wrong or all(confirmed > end for confirmed, end in zip(self.confirmed, ends)),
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

    def check(self, values, explain):
        """Checks that the group received all `values`, {partition: numbers}, and that nothing went wrong."""
        self.catch_up([len(values[partition]) for partition in range(self.partitions)], explain)
        assert not self.wrong, f"{self.wrong}\n{explain()}"
        for partition, records in enumerate(self.records):
            assert [int(records[offset]) for offset in sorted(records)] == values[partition], f"partition {partition} was read in two ways"

    def end(self):
        self.ended.set()
        self.thread.join()

    def summary(self):
        return (f"the group's reader got {sum(map(len, self.records))} records, {self.repeated} of them twice, joined {self.joined} times; "
                f"a commit took at most {self.longest_commit:.2f} s")
