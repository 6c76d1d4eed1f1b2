"""Share consumers of Java and librdkafka work in one group while brokers are killed and stopped.

No record may be lost, and none may come again after its acceptance was confirmed. All workers append to one journal, whose lines
have the client, the event and the record's number. A delivery is the event "accepted" or "released".
"""

import collections
import pathlib
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.support.harness import Broker, Cluster, until, use_newer_clients

use_newer_clients()

from confluent_kafka import AcknowledgeType, ShareConsumer
from tests.support.faults import restart_each
from tests.support.history import PARTITIONS, flood
from tests.support.java import JavaProgram
from tests.queues.share_java_test import LIBRARIES, PROPERTIES, SOURCES
from tests.support.share_wire import ShareAdmin

NAME = "jobs"  # of the topic and the group
CLIENTS, WORKERS_OF_A_CLIENT = ("java", "librdkafka"), 2
RELEASE_EVERY = 10  # records, at their first delivery
CONFIRMED_BETWEEN_FAULTS = 300  # for each client
WAIT_SECONDS_MAX = 120


def work(settings, path, ended):
    with ShareConsumer({**settings, "log_level": 2}) as consumer, open(path, "ab", buffering=0) as journal:
        consumer.subscribe([NAME])
        while not ended.is_set():
            accepted = collections.defaultdict(list)
            for record in consumer.poll(0.1):
                assert not record.error(), record.error()
                fails = int(record.value()) % RELEASE_EVERY == 0 and record.delivery_count() == 1
                journal.write(b"librdkafka %s %s\n" % (b"released" if fails else b"accepted", record.value()))
                consumer.acknowledge(record, AcknowledgeType.RELEASE if fails else AcknowledgeType.ACCEPT)
                if not fails:
                    accepted[record.partition()].append(record.value())
            for place, error in consumer.commit_sync(5).items():
                if not error:
                    journal.writelines(b"librdkafka confirmed %s\n" % number for number in accepted[place.partition])


class Journal:
    def __init__(self, file):
        self.file, self.rest = file, ""
        self.numbers, self.counts = collections.defaultdict(set), collections.Counter()

    def read(self):
        *lines, self.rest = (self.rest + self.file.read()).split("\n")
        for client, event, number in map(str.split, lines):
            assert event == "confirmed" or int(number) not in self.numbers["confirmed"], f"{client} got record {number} after its confirmed acceptance"
            self.numbers[event].add(int(number))
            self.counts[client, event] += 1


class Faults(unittest.TestCase):
    def start(self, count):
        self.cluster = Cluster(count, count, **PROPERTIES, default_replication_factor=count, min_insync_replicas=min(count, 2),
                               offsets_topic_replication_factor=count)
        self.addCleanup(self.cluster.remove)
        self.admin = ShareAdmin(self.cluster.start().bootstrap)
        self.addCleanup(self.admin.disconnect)
        self.admin.create_topic(NAME, PARTITIONS)
        self.admin.configure(NAME, {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": 10})
        self.start_workers()
        self.writer = flood(self.cluster.bootstrap, NAME)
        self.addCleanup(self.writer.end)
        self.wait_for_progress()

    def start_workers(self):
        self.journal = Journal(self.enterContext(tempfile.NamedTemporaryFile("r")))
        path, ended = pathlib.Path(self.journal.file.name), threading.Event()
        settings = {"bootstrap.servers": self.cluster.bootstrap, "group.id": NAME, "share.acknowledgement.mode": "explicit", "reconnect.backoff.max.ms": 500}
        pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(ended.set)
        self.threads, self.programs = [], []
        for _ in range(WORKERS_OF_A_CLIENT):
            self.threads.append(pool.submit(work, settings, path, ended))
            self.programs.append(JavaProgram(LIBRARIES, SOURCES / "Worker.java", {**settings, "journal": path, "release.every": RELEASE_EVERY}))
            self.addCleanup(self.programs[-1].remove)

    def wait(self, condition, what):
        def holds():
            for thread in self.threads:
                assert not thread.done(), thread.result()
            for program in self.programs:
                assert program.process.poll() is None, f"a Java worker has exited {program.log()}"
            self.journal.read()
            return condition()

        until(holds, lambda: f"{what}: {self.journal.counts}, {self.admin.offsets(NAME)} {self.cluster.logs()}", WAIT_SECONDS_MAX)

    def wait_for_progress(self):
        self.journal.read()
        goals = {client: self.journal.counts[client, "confirmed"] + CONFIRMED_BETWEEN_FAULTS for client in CLIENTS}
        self.wait(lambda: all(self.journal.counts[client, "confirmed"] >= goal for client, goal in goals.items()), "both clients make progress")
        sent = sum(self.writer.next)
        later = range(sent, sent + 10 * PARTITIONS)
        self.wait(lambda: self.journal.numbers["accepted"].issuperset(later), "each partition delivers new records")

    def kill_all(self):
        for broker in self.cluster.brokers:
            broker.kill()
        self.cluster.start()
        self.wait_for_progress()

    def finish(self):
        self.writer.end()
        self.assertEqual(self.writer.history.wrong, [])
        acked = set(map(int, self.writer.history.acked_values()))
        self.wait(lambda: [lag for _, lag in self.admin.offsets(NAME).values()] == [0] * PARTITIONS, "the group has no lag")
        self.journal.read()
        self.assertEqual(sorted(acked ^ self.journal.numbers["accepted"])[:20], [])
        print(f"{len(acked)} records: {dict(self.journal.counts)}", flush=True)

    def test_the_only_broker_is_killed(self):
        self.start(1)
        for _ in range(5):
            self.kill_all()
        self.finish()

    def test_three_brokers_are_killed_in_turn_and_together_and_stopped_in_turn(self):
        self.start(3)
        restart_each(self.cluster.brokers * 2, Broker.kill, self.wait_for_progress)
        self.kill_all()
        restart_each(self.cluster.brokers, Broker.stop, self.wait_for_progress)
        self.finish()


if __name__ == "__main__":
    unittest.main()
