"""Three brokers as one cluster. Requests reach the controller on any broker, and the loss of one broker loses no
acknowledged record."""

import functools
import os
import random
import shutil
import threading
import time
import unittest

from tests.support.harness import WAIT_SECONDS_MAX, Cluster, until, use_newer_clients

use_newer_clients()  # See history.py.

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic
from tests.support.history import PARTITIONS, GroupReader, flood, judge


class ThreeBrokers(unittest.TestCase):
    def setUp(self):
        self.seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        print(f"seed {self.seed} (repeat with MILLRACE_SEED={self.seed})", flush=True)
        self.cluster = Cluster()
        self.addCleanup(self.cluster.remove)
        self.cluster.start()

    def metadata(self, broker, topic=None):
        return AdminClient({"bootstrap.servers": broker.bootstrap}).list_topics(topic, timeout=WAIT_SECONDS_MAX)

    def make_topic(self, broker, name):
        admin = AdminClient({"bootstrap.servers": broker.bootstrap})  # must exist until the response arrives
        admin.create_topics([NewTopic(name, PARTITIONS, 3)])[name].result(WAIT_SECONDS_MAX)

    def logs(self):
        return self.cluster.logs()

    def all_in_sync(self, name):
        partitions = self.metadata(self.cluster.brokers[0], name).topics[name].partitions.values()
        return len(partitions) == PARTITIONS and all(len(partition.isrs) == 3 for partition in partitions)

    def check(self, writer, group=None):
        writer.end()
        self.assertEqual(judge(writer.history, self.cluster.bootstrap, group, lambda: writer.explain(self.logs)), [], f"seed {self.seed}")

    def gap_during(self, writer, fault):
        writer.history.begin_gap()
        fault()
        writer.wait_for_more(self.logs)
        writer.history.wait_for_acks(1, lambda: writer.explain(self.logs))
        return writer.history.longest()

    def test_any_broker_takes_requests_for_the_controller(self):
        for i, broker in enumerate(self.cluster.brokers):
            self.make_topic(broker, f"through-{i}")
        for broker in self.cluster.brokers:
            until(lambda broker=broker: {f"through-{i}" for i in range(3)} <= self.metadata(broker).topics.keys(), "all brokers know all topics")
            self.assertEqual(set(self.metadata(broker).brokers), {0, 1, 2})
        leaders = {p.leader for i in range(3) for p in self.metadata(self.cluster.brokers[0]).topics[f"through-{i}"].partitions.values()}
        self.assertEqual(leaders, {0, 1, 2})

    def test_each_broker_is_killed_once_while_an_idempotent_producer_writes_and_a_group_reads(self):
        dice = random.Random(self.seed)
        self.make_topic(self.cluster.brokers[0], "killed")
        writer = flood(self.cluster.bootstrap, "killed")
        self.addCleanup(writer.end)
        writer.wait_for_more(self.logs)
        reader = GroupReader(writer.history, self.cluster.bootstrap, is_strict=True).start()
        self.addCleanup(reader.end)
        explain = functools.partial(writer.explain, self.logs)
        for victim in dice.sample(self.cluster.brokers, 3):
            reader.read_from_all(victim.bootstrap, explain)
            gap = self.gap_during(writer, victim.kill)
            print(f"longest time without an acknowledgement after kill -9: {gap:.2f} s", flush=True)
            reader.commit_again(explain)
            victim.start()
            until(lambda: self.all_in_sync("killed"), lambda: f"the broker that came back is in sync again\n{writer.explain(self.logs)}")
        self.check(writer, reader)

    def test_each_broker_is_stopped_once_while_an_idempotent_producer_writes(self):
        self.make_topic(self.cluster.brokers[0], "stopped")
        writer = flood(self.cluster.bootstrap, "stopped")
        self.addCleanup(writer.end)
        writer.wait_for_more(self.logs)
        for broker in self.cluster.brokers:
            gap = self.gap_during(writer, lambda broker=broker: self.assertEqual(broker.stop(), 0, broker.log()))
            print(f"longest time without an acknowledgement during a stop: {gap:.3f} s", flush=True)
            broker.start()
            until(lambda: self.all_in_sync("stopped"), lambda: f"the broker that came back is in sync again\n{writer.explain(self.logs)}")
        self.check(writer)

    def votes(self, broker):
        """True if the leader of the metadata quorum has this broker as a voter with the whole log."""
        has_all = f'millrace_raft_member_lag_entries{{broker="{broker}",member="voter"}} 0\n'
        return any(has_all in one.get("/metrics") for one in self.cluster.brokers if one.process.poll() is None)

    def test_a_broker_that_lost_its_data_directory_gets_everything_from_the_others(self):
        self.make_topic(self.cluster.brokers[0], "emptied")
        writer = flood(self.cluster.bootstrap, "emptied")
        self.addCleanup(writer.end)
        writer.wait_for_more(self.logs)
        victim = random.Random(self.seed).randrange(3)
        broker, other = self.cluster.brokers[victim], self.cluster.brokers[victim - 1]
        data, former = os.path.join(broker.directory, "data"), os.path.join(broker.directory, "former")
        broker.kill()
        os.rename(data, former)
        broker.start()
        until(lambda: self.all_in_sync("emptied"), lambda: f"its replicas are whole again\n{self.logs()}")
        until(lambda: self.votes(victim), lambda: f"it votes on metadata again\n{self.logs()}")
        writer.wait_for_more(self.logs)
        other.kill()  # two of three voters remain; without the vote of the new one, no in-sync set could change
        until(lambda: all((victim - 1) % 3 not in partition.isrs for partition in self.metadata(broker, "emptied").topics["emptied"].partitions.values()),
              lambda: f"the controller takes the dead broker out of the in-sync sets\n{self.logs()}")
        writer.wait_for_more(self.logs)
        other.start()
        until(lambda: self.all_in_sync("emptied"), lambda: f"all are in sync again\n{self.logs()}")

        broker.kill()
        os.rename(data, os.path.join(broker.directory, "new"))
        os.rename(former, data)
        with self.assertRaisesRegex(AssertionError, "is registered with data directory .*: start the broker with the registered directory"):
            broker.start()
        os.rename(data, former)
        os.rename(os.path.join(broker.directory, "new"), data)
        broker.start()
        until(lambda: self.all_in_sync("emptied"), lambda: f"all are in sync with the new directory\n{self.logs()}")
        self.check(writer)

    def test_an_empty_data_directory_is_refused_while_the_former_one_has_the_last_copy_of_something(self):
        admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        admin.create_topics([NewTopic("single", 1, replica_assignment=[[2]])])["single"].result(WAIT_SECONDS_MAX)
        broker = self.cluster.brokers[2]
        data, former = os.path.join(broker.directory, "data"), os.path.join(broker.directory, "former")
        broker.kill()
        os.rename(data, former)
        start = threading.Thread(target=broker.start)
        start.start()
        until(lambda: "the last copy of single-0 is in data directory" in broker.log(), lambda: f"the topic is named\n{self.logs()}")
        admin.delete_topics(["single"])["single"].result(WAIT_SECONDS_MAX)
        start.join()
        self.assertTrue(broker.is_ready(), broker.log())

    def test_a_broker_whose_metadata_log_was_deleted_does_not_vote_again_as_if_it_never_had(self):
        broker = self.cluster.brokers[1]
        broker.kill()
        shutil.rmtree(os.path.join(broker.directory, "data/__cluster_metadata-0"))
        with self.assertRaisesRegex(AssertionError, "quorum-state is missing.*move the whole data directory away"):
            broker.start()
        shutil.rmtree(os.path.join(broker.directory, "data"))
        broker.start()

    def test_a_group_keeps_its_offsets_when_its_coordinator_is_lost(self):
        self.make_topic(self.cluster.brokers[0], "grouped")
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "enable.idempotence": True})  # a retry must add no record
        for i in range(100):
            producer.produce("grouped", b"%d" % i, partition=i % PARTITIONS)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
        settings = {"bootstrap.servers": self.cluster.bootstrap, "group.id": "keeps", "auto.offset.reset": "earliest", "enable.auto.commit": False}

        def read(count):
            consumer = Consumer(settings)
            values = []
            try:
                consumer.subscribe(["grouped"])
                deadline = time.monotonic() + WAIT_SECONDS_MAX
                while len(values) < count and time.monotonic() < deadline:
                    message = consumer.poll(0.2)
                    if message is not None and message.error() is None:
                        values.append(int(message.value()))
                if values:
                    consumer.commit(asynchronous=False)
                return values
            finally:
                consumer.close()

        first = read(60)
        self.assertEqual(len(first), 60)
        for victim in self.cluster.brokers:  # one of them is the group's coordinator
            victim.kill()
            producer.produce("grouped", b"%d" % (1000 + self.cluster.brokers.index(victim)), partition=0)
            self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
            first += read(1 if victim is not self.cluster.brokers[-1] else 41)
            victim.start()
            until(lambda: self.all_in_sync("grouped"), "all are in sync")
        self.assertEqual(len(first), len(set(first)), "records were read twice: committed offsets went back")
        self.assertEqual(set(first), set(range(100)) | {1000, 1001, 1002})


if __name__ == "__main__":
    unittest.main()
