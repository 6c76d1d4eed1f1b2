"""Brokers that cannot reach a controller, because they are in the minority of a cut network or because the metadata
quorum is lost."""

import os
import random
import signal
import threading
import time
import unittest
import urllib.error
import urllib.request

from tests.support.admin_wire import Admin
from tests.support.batches import batch
from tests.support.harness import WAIT_SECONDS_MAX, Broker, CLUSTER_ID, free_ports, show, until
from tests.support.history import PARTITIONS, flood, judge
from tests.support.messages import Connection
from tests.support.rpc_network import RpcNetwork
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition, OFFSET_BEGINNING
from confluent_kafka.admin import AdminClient, NewTopic

SESSION_SECONDS = 2
NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT = 6, 7
FORWARD_SECONDS_MAX = 30


class Isolation(unittest.TestCase):
    def setUp(self):
        self.seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        print(f"seed {self.seed} (repeat with MILLRACE_SEED={self.seed})", flush=True)
        self.dice = random.Random(self.seed)
        ports, targets = free_ports(3), free_ports(3)
        voters = ",".join(f"{i}@127.0.0.1:{port}" for i, port in enumerate(ports))
        self.brokers = [Broker(node_id=str(i), millrace_cluster_id=CLUSTER_ID, controller_quorum_voters=voters,
                               millrace_rpc_listener=f"127.0.0.1:{targets[i]}", millrace_rpc_advertised_listener=f"127.0.0.1:{ports[i]}",
                               broker_session_timeout_ms=str(SESSION_SECONDS * 1000), default_replication_factor="3",
                               min_insync_replicas="2") for i in range(3)]
        self.network = RpcNetwork(ports, targets, lambda: [broker.process.pid if broker.process else None for broker in self.brokers])
        self.addCleanup(self.network.close)
        for broker in self.brokers:
            self.addCleanup(broker.remove)
        self.start(self.brokers)
        self.bootstrap = ",".join(broker.bootstrap for broker in self.brokers)

    def start(self, brokers):
        starts = [threading.Thread(target=broker.start) for broker in brokers]
        for thread in starts:
            thread.start()
        for thread in starts:
            thread.join()

    def make_topic(self, name):
        admin = AdminClient({"bootstrap.servers": self.bootstrap})
        admin.create_topics([NewTopic(name, PARTITIONS, 3)])[name].result(WAIT_SECONDS_MAX)
        until(lambda: self.all_in_sync(name), self.logs)

    def partitions(self, name, broker=None):
        admin = AdminClient({"bootstrap.servers": broker.bootstrap if broker else self.bootstrap})
        return admin.list_topics(name, timeout=WAIT_SECONDS_MAX).topics[name].partitions

    def all_in_sync(self, name):
        partitions = self.partitions(name).values()
        return len(partitions) == PARTITIONS and all(len(partition.isrs) == 3 for partition in partitions)

    def led_by(self, name, broker):
        number = self.brokers.index(broker)
        return next(p.id for p in self.partitions(name).values() if p.leader == number)

    def logs(self):
        return show("".join(f"---- broker {i}\n{broker.log()}" for i, broker in enumerate(self.brokers)))

    def ready(self, broker):
        try:
            return 200, broker.get("/readyz")
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def write(self, broker, name, partition, acks):
        """The error code of one Produce request to this broker."""
        with Connection(broker.bootstrap, seconds_max=WAIT_SECONDS_MAX) as connection:
            return connection.produce(name, batch([b"-1"]), acks, partition)[0]

    def test_the_minority_refuses_writes_says_why_and_heals_by_itself(self):
        self.make_topic("cut")
        self.make_topic("probe")
        cut = self.dice.choice(self.brokers)
        print(f"broker {self.brokers.index(cut)} is cut off", flush=True)
        probed = self.led_by("probe", cut)
        writer = flood(self.bootstrap, "cut")
        self.addCleanup(writer.end)
        writer.wait_for_more(self.logs)

        self.network.cut(self.brokers.index(cut))
        began = time.monotonic()
        self.assertEqual(self.write(cut, "probe", probed, acks=1), 0, "before a session has passed nobody else can lead")
        parked = []
        waits = threading.Thread(target=lambda: parked.append(self.write(cut, "probe", probed, acks=-1)))
        waits.start()

        def refuses():
            sent = time.monotonic() - began  # A busy machine delays the answer, so only the time of sending counts.
            if self.write(cut, "probe", probed, acks=1) == NOT_LEADER_OR_FOLLOWER:
                return True
            self.assertLess(sent, SESSION_SECONDS + 1, "a write was not refused although the session had ended")

        until(refuses, self.logs)
        waits.join()
        self.assertEqual(parked, [NOT_LEADER_OR_FOLLOWER], "a write with acks=all is refused before its timeout")
        for acks in (1, -1):
            self.assertEqual(self.write(cut, "probe", probed, acks), NOT_LEADER_OR_FOLLOWER)
        code, why = self.ready(cut)
        self.assertEqual(code, 503)
        self.assertIn("no controller is reachable", why)
        self.assertIn("refuse writes", why)
        self.assertEqual(cut.log().count("refusing writes"), 1, cut.log())
        writer.wait_for_more(self.logs)  # the other brokers continue
        others = [broker for broker in self.brokers if broker is not cut]
        for broker in others:
            self.assertEqual(self.ready(broker)[0], 200)
            self.assertNotIn("refusing writes", broker.log())

        self.network.heal()
        until(lambda: self.ready(cut)[0] == 200, self.logs)
        until(lambda: self.all_in_sync("cut") and self.all_in_sync("probe"), self.logs)
        self.assertEqual(cut.log().count("a controller is reachable again"), 1, cut.log())
        writer.wait_for_more(self.logs)
        writer.end()
        self.assertEqual(judge(writer.history, self.bootstrap, None, self.logs), [], f"seed {self.seed}")

    def test_with_the_quorum_lost_what_is_committed_is_read_on_and_all_is_well_when_it_returns(self):
        self.make_topic("kept")
        survivor = self.dice.choice(self.brokers)
        print(f"broker {self.brokers.index(survivor)} stays", flush=True)
        partition = self.led_by("kept", survivor)
        producer = Producer({"bootstrap.servers": self.bootstrap, "enable.idempotence": True})
        for i in range(500):
            producer.produce("kept", b"%d" % i, partition=partition)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
        lost = [broker for broker in self.brokers if broker is not survivor]
        for broker in lost:
            broker.kill()
        until(lambda: self.write(survivor, "kept", partition, acks=1) == NOT_LEADER_OR_FOLLOWER, survivor.log)
        self.assertEqual(self.ready(survivor)[0], 503)

        began = time.monotonic()
        with Admin(survivor.bootstrap, seconds_max=WAIT_SECONDS_MAX) as admin:
            self.assertEqual(admin.create_topics("new"), {"new": REQUEST_TIMED_OUT})
        print(f"CreateTopics timed out after {time.monotonic() - began:.1f} s", flush=True)
        self.assertLess(time.monotonic() - began, FORWARD_SECONDS_MAX + 15)
        self.assertEqual(self.read_from(survivor, "kept", partition, 500), [b"%d" % i for i in range(500)])

        self.start(lost)
        until(lambda: all(self.ready(broker)[0] == 200 for broker in self.brokers), self.logs)
        until(lambda: self.all_in_sync("kept"), self.logs)
        self.make_topic("new")
        producer.produce("kept", b"500", partition=partition)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
        self.assertEqual([value for value in self.read_from(survivor, "kept", partition, 501) if value != b"-1"],
                         [b"%d" % i for i in range(501)])

    def read_from(self, broker, name, partition, count):
        consumer = Consumer({"bootstrap.servers": broker.bootstrap, "group.id": "none", "enable.auto.commit": False})
        try:
            consumer.assign([TopicPartition(name, partition, OFFSET_BEGINNING)])
            values, deadline = [], time.monotonic() + WAIT_SECONDS_MAX
            while len([value for value in values if value != b"-1"]) < count:
                self.assertLess(time.monotonic(), deadline, f"{len(values)} of {count} records were read")
                for message in consumer.consume(1000, 0.5):
                    if message.error() is None:
                        values.append(message.value())
            return values
        finally:
            consumer.close()


class LostController(unittest.TestCase):
    def setUp(self):
        ports = free_ports(2)
        controller, coordinator = brokers = [
            Broker(node_id=str(i), millrace_cluster_id=CLUSTER_ID, controller_quorum_voters=f"0@127.0.0.1:{ports[0]}",
                   millrace_rpc_listener=f"127.0.0.1:{port}", broker_session_timeout_ms=str(SESSION_SECONDS * 1000),
                   offsets_topic_replication_factor="1") for i, port in enumerate(ports)]
        for broker in brokers:
            self.addCleanup(broker.remove)
            broker.start()
        admin = AdminClient({"bootstrap.servers": coordinator.bootstrap})
        admin.create_topics([NewTopic("read", 1, 1)])["read"].result(WAIT_SECONDS_MAX)
        self.coordinator = coordinator
        self.consumer_of("first")
        partitions = admin.list_topics(timeout=WAIT_SECONDS_MAX).topics["__consumer_offsets"].partitions
        # The hash of a name with one letter is that letter's code.
        self.group = next(name for name in "abcdefghijklmnop" if partitions[ord(name) % len(partitions)].leader == 1)
        self.consumer = self.consumer_of(self.group)
        controller.process.send_signal(signal.SIGSTOP)
        self.addCleanup(controller.process.send_signal, signal.SIGCONT)

    def commit(self, consumer):
        self.assertIsNone(consumer.commit(offsets=[TopicPartition("read", 0, 1)], asynchronous=False)[0].error)

    def consumer_of(self, group):
        consumer = Consumer({"bootstrap.servers": self.coordinator.bootstrap, "group.id": group, "enable.auto.commit": False})
        self.addCleanup(consumer.close)

        def has_coordinator():  # librdkafka gives up after a few attempts, which can be less than the offsets topic needs.
            try:
                return consumer.commit(offsets=[TopicPartition("read", 0, 1)], asynchronous=False)[0].error is None
            except KafkaException:
                return False

        until(has_coordinator, "the first commit succeeds")
        return consumer

    def is_isolated(self):
        return "no controller has answered" in self.coordinator.log()

    def test_commits_succeed_while_their_coordinator_becomes_isolated(self):
        until(lambda: self.commit(self.consumer) or self.is_isolated(), self.coordinator.log)
        self.commit(self.consumer)

    def test_no_commit_overtakes_an_earlier_one_that_the_client_would_repeat(self):
        until(self.is_isolated, self.coordinator.log)
        offsets = range(10, 25)
        with Connection(self.coordinator.bootstrap) as connection:
            for offset in offsets:  # They span the second for which the coordinator is in doubt.
                connection.request("OffsetCommit", 2, GroupId=self.group, Topics=[{"Name": "read", "Partitions": [{"CommittedOffset": offset}]}])
                time.sleep(0.1)
            self.assertEqual([connection.response()["Topics"][0]["Partitions"][0]["ErrorCode"] for _ in offsets], [0] * len(offsets))
        self.assertEqual(self.consumer.committed([TopicPartition("read", 0)], WAIT_SECONDS_MAX)[0].offset, offsets[-1])


if __name__ == "__main__":
    unittest.main()
