"""Groups with group.protocol=consumer (KIP-848): librdkafka, and Apache Kafka's own consumer and tools."""

import re
import subprocess
import tempfile
import unittest

from tests.support.harness import KAFKA_TOOL, BrokerTest, Cluster, need_kafka_tools, run, until, use_newer_clients
from tests.support.skips import require

use_newer_clients()
from confluent_kafka import Consumer, ConsumerGroupState, ConsumerGroupType, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import (AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic,
                                   ResourceType)

WAIT_SECONDS_MAX = 60
PARTITIONS = 6
# librdkafka also uses the heartbeat interval as the timeout of a heartbeat, and repeats the request after it.
PROPERTIES = {"group_consumer_heartbeat_interval_ms": "200", "group_consumer_assignment_interval_ms": "0",
              "group_consumer_min_session_timeout_ms": "1000", "offsets_topic_num_partitions": "3"}


class Member:
    """A consumer that records what it owns, gives up and reads. It commits before it gives up a partition."""

    def __init__(self, test, topics, properties):
        self.test, self.owned, self.revoked, self.errors = test, set(), [], []
        self.consumer = Consumer({"bootstrap.servers": test.bootstrap, "group.id": test.group, "group.protocol": "consumer",
                                  "auto.offset.reset": "earliest", "fetch.wait.max.ms": 50, "log_level": 0, **properties})
        self.consumer.subscribe(topics, on_assign=self.assign, on_revoke=self.revoke, on_lost=self.lose)

    def assign(self, _, partitions):
        given = {(each.topic, each.partition) for each in partitions}
        for other in self.test.members:
            self.test.assertFalse(given & other.owned, "a partition has two owners")
        self.owned |= given

    def revoke(self, _, partitions):
        self.revoked += partitions
        self.owned -= {(each.topic, each.partition) for each in partitions}

    def lose(self, _, partitions):
        self.test.assertEqual(partitions, [], "a member was fenced")

    def poll(self):
        while (message := self.consumer.poll(0)) is not None:
            if message.error():
                self.errors.append(message.error())
            else:
                self.test.read.append(int(message.value()))

    def close(self):
        if self in self.test.members:
            self.test.members.remove(self)
            self.consumer.close()


class Group:
    """A group and a topic with the name of the test. One thread polls all members."""

    def begin(self, replicas):
        self.group = self.topic = self.id().rsplit(".", 1)[-1]
        self.members, self.read, self.sent = [], [], 0
        self.admin = AdminClient({"bootstrap.servers": self.bootstrap, "log_level": 0})
        self.producer = Producer({"bootstrap.servers": self.bootstrap, "enable.idempotence": True, "log_level": 0})
        self.result(self.admin.create_topics([NewTopic(self.topic, PARTITIONS, replicas)]))

    def tearDown(self):
        self.admin = self.producer = None

    @staticmethod
    def result(futures):
        (future,) = futures.values()
        return future.result(WAIT_SECONDS_MAX)

    def join(self, topics=None, **properties):
        member = Member(self, topics or [self.topic], {name.replace("_", "."): value for name, value in properties.items()})
        self.members.append(member)
        self.addCleanup(member.close)
        return member

    def wait(self, condition, what):
        def holds():
            for member in self.members:
                member.poll()
            return condition()

        until(holds, lambda: f"{what}; members have {[(member.owned, member.errors) for member in self.members]}")

    def describe(self):
        return self.result(self.admin.describe_consumer_groups([self.group]))

    def settle(self, *shares):
        self.wait(lambda: tuple(len(member.owned) for member in self.members) == shares
                  and self.describe().state == ConsumerGroupState.STABLE, f"the shares are {shares}")

    def produce(self):
        for partition in range(PARTITIONS):
            self.producer.produce(self.topic, b"%d" % self.sent, partition=partition)
            self.sent += 1
        self.assertEqual(self.producer.flush(WAIT_SECONDS_MAX), 0)

    def flow(self):
        """Sends a record to each partition. The group must then have read every record once."""
        self.produce()
        self.wait(lambda: len(set(self.read)) == self.sent, "the group reads all records")
        self.assertEqual(sorted(self.read), list(range(self.sent)))

    def share_with_java(self):
        require(need_kafka_tools)
        member = self.join()
        self.settle(6)
        self.flow()
        output = self.enterContext(tempfile.TemporaryFile())
        java = subprocess.Popen([KAFKA_TOOL, "kafka-console-consumer", "--bootstrap-server", self.bootstrap, "--topic", self.topic,
                                 "--group", self.group, "--command-property", "group.protocol=consumer", "--from-beginning",
                                 "--max-messages", "3"], stdout=output)
        self.addCleanup(java.wait)
        self.addCleanup(java.kill)
        self.settle(3)
        table = run(KAFKA_TOOL, "kafka-consumer-groups", "--bootstrap-server", self.bootstrap, "--describe", "--group", self.group,
                    "--members", "--verbose").stdout.decode()
        self.assertRegex(table, rf"console-consumer +3 +3 +{self.topic}:3,4,5 +3 +{self.topic}:3,4,5")
        self.produce()
        self.wait(lambda: java.poll() is not None, "the Java consumer reads its records and leaves")
        output.seek(0)
        self.read += [int(line) for line in re.findall(rb"(?m)^\d+$", output.read())]
        self.settle(6)
        self.flow()
        self.assertEqual(len(member.revoked), 3)


class OneBroker(Group, BrokerTest):
    properties = PROPERTIES

    def setUp(self):
        self.begin(replicas=1)

    def test_members_give_up_only_the_partitions_that_move(self):
        for shares in ((6,), (3, 3), (2, 2, 2)):
            self.join()
            self.settle(*shares)
            self.flow()
        self.assertEqual([len(member.revoked) for member in self.members], [4, 1, 0])
        listed = self.admin.list_consumer_groups(types={ConsumerGroupType.CONSUMER}).result(WAIT_SECONDS_MAX)
        self.assertIn(self.group, [group.group_id for group in listed.valid])
        with self.assertRaisesRegex(KafkaException, "NON_EMPTY_GROUP"):
            self.result(self.admin.delete_consumer_groups([self.group]))
        for member in list(self.members):
            member.close()
        self.produce()
        lags = re.findall(rf'millrace_group_lag_records{{group="{self.group}".*}} (\d+)', self.broker.get("/metrics"))
        self.assertEqual(lags, ["1"] * PARTITIONS)
        self.result(self.admin.delete_consumer_groups([self.group]))

    def test_a_regular_expression_follows_the_topics(self):
        self.join([f"^{self.topic}(-\\d+)?"], group_remote_assignor="range")
        self.settle(6)
        self.assertEqual(self.describe().partition_assignor, "range")
        for suffix in ("-other", "-1"):
            self.result(self.admin.create_topics([NewTopic(self.topic + suffix, 1, 1)]))
        self.settle(7)
        self.result(self.admin.create_partitions([NewPartitions(self.topic + "-1", 2)]))
        self.settle(8)
        self.result(self.admin.delete_topics([self.topic]))
        self.settle(2)

    def test_a_static_member_keeps_its_place_for_the_session_of_its_group(self):
        static = self.join(group_instance_id="one")
        self.settle(6)
        other = self.join()
        self.settle(3, 3)
        twin = self.join(group_instance_id="one")
        self.wait(lambda: twin.errors, "a second process with the instance id is refused")
        self.assertRegex(twin.errors[0].str(), "(?i)instance id")
        twin.close()
        static.close()
        static = self.join(group_instance_id="one")
        self.settle(3, 3)
        self.assertEqual(other.revoked, [])
        other.close()
        entry = ConfigEntry("consumer.session.timeout.ms", "1000", incremental_operation=AlterConfigOpType.SET)
        self.result(self.admin.incremental_alter_configs([ConfigResource(ResourceType.GROUP, self.group, incremental_configs=[entry])]))
        static.close()
        until(lambda: self.describe().state == ConsumerGroupState.EMPTY, "the session ends sooner than the broker's 45 s", 30)

    def migrate(self, assignor):
        classic = {"group_protocol": "classic", "partition_assignment_strategy": assignor, "heartbeat_interval_ms": 100}
        self.join(**classic)
        self.settle(6)
        self.flow()
        for properties, kind in (({}, ConsumerGroupType.CONSUMER), (classic, ConsumerGroupType.CLASSIC)):
            self.join(**properties)
            self.settle(3, 3)
            self.flow()
            self.members[0].close()
            self.settle(6)
            self.flow()
            self.assertEqual(self.describe().type, kind)

    def test_eager_members_change_the_protocol_and_back(self):
        self.migrate("range")

    def test_cooperative_members_change_the_protocol_and_back(self):
        self.migrate("cooperative-sticky")

    def test_a_transaction_commits_offsets_only_for_a_current_member(self):
        member = self.join(enable_auto_commit=False)
        self.settle(6)
        metadata = member.consumer.consumer_group_metadata()
        producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": self.group, "log_level": 0})
        producer.init_transactions(WAIT_SECONDS_MAX)
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition(self.topic, 0, 7)], metadata, WAIT_SECONDS_MAX)
        producer.commit_transaction(WAIT_SECONDS_MAX)
        self.assertEqual(member.consumer.committed([TopicPartition(self.topic, 0)], WAIT_SECONDS_MAX)[0].offset, 7)
        member.close()
        producer.begin_transaction()
        with self.assertRaises(KafkaException) as refused:
            producer.send_offsets_to_transaction([TopicPartition(self.topic, 0, 8)], metadata, WAIT_SECONDS_MAX)
        self.assertEqual(refused.exception.args[0].code(), KafkaError.UNKNOWN_MEMBER_ID)
        producer.abort_transaction(WAIT_SECONDS_MAX)

    def test_java_and_librdkafka_share_a_group(self):
        self.share_with_java()


class ThreeBrokers(Group, unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(**PROPERTIES)
        self.addCleanup(self.cluster.remove)
        self.bootstrap = self.cluster.start().bootstrap
        self.begin(replicas=3)

    def test_members_keep_their_partitions_when_the_coordinator_is_killed(self):
        self.join()
        self.settle(6)
        self.join()
        self.settle(3, 3)
        self.flow()
        self.cluster.brokers[self.describe().coordinator.id].kill()
        self.flow()
        self.join()
        self.wait(lambda: all(len(member.owned) == 2 for member in self.members), "the new coordinator serves a new member")
        self.flow()
        self.assertEqual([len(member.revoked) for member in self.members], [4, 1, 0])

    def test_java_and_librdkafka_share_a_group(self):
        self.share_with_java()


if __name__ == "__main__":
    unittest.main()
