"""MirrorMaker 2 copies records, topic configurations and the offsets of groups from Apache Kafka to three brokers, and back."""

import pathlib
import time
import unittest

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from tests.support.apache_kafka import ApacheKafka
from tests.support.harness import Cluster, need_kafka_tools, until
from tests.support.java import JavaProgram, class_path
from tests.support.messages import Connection

LIBRARIES = class_path(pathlib.Path(__file__).parents[1] / "connect/debezium")
WAIT_SECONDS_MAX = 240
TOPIC, PARTITIONS, RECORDS = "orders", 2, 500  # records in each partition
DELETED = 100  # from the start of each partition, so that the copies have other offsets
CONFIGS = {"retention.ms": "86400000", "cleanup.policy": "compact,delete", "max.message.bytes": "2000000"}
TOPIC_RESOURCE, SET_FOR_TOPIC = 2, 1


class Side:
    """One of the two clusters."""

    def __init__(self, name, bootstrap):
        self.name, self.bootstrap = name, bootstrap
        self.copy, self.group = f"{name}.{TOPIC}", f"readers-of-{name}"  # `copy` is the name of its topic in the other cluster
        self.written = []

    def ask(self, api, version, **fields):
        with Connection(self.bootstrap.split(",")[0]) as connection:
            return connection.ask(api, version, **fields)

    def consumer(self, group):
        return Consumer({"bootstrap.servers": self.bootstrap, "group.id": group, "enable.auto.commit": False})

    def fill(self):
        self.ask("CreateTopics", 7, Topics=[{"Name": TOPIC, "NumPartitions": PARTITIONS, "ReplicationFactor": -1,
                                             "Configs": [{"Name": name, "Value": value} for name, value in CONFIGS.items()]}])
        self.write(range(DELETED))
        for address in self.bootstrap.split(","):  # each broker deletes in the partitions that it leads
            with Connection(address) as connection:
                connection.ask("DeleteRecords", 2, TimeoutMs=15_000, Topics=[
                    {"Name": TOPIC, "Partitions": [{"PartitionIndex": partition, "Offset": DELETED} for partition in range(PARTITIONS)]}])
        self.written.clear()
        self.write(range(DELETED, RECORDS // 2))

    def write(self, offsets):
        producer = Producer({"bootstrap.servers": self.bootstrap, "enable.idempotence": True, "compression.type": "lz4"})
        for offset in offsets:
            for partition in range(PARTITIONS):
                record = {"partition": partition, "key": b"%d" % offset, "value": f"{self.name} {offset}".encode() if offset % 7 else None,
                          "headers": [("from", self.name.encode())], "timestamp": int(time.time() * 1000) - offset}
                producer.produce(TOPIC, **record)
                self.written.append(record)
        assert producer.flush(WAIT_SECONDS_MAX) == 0

    def configs(self, topic):
        [result] = self.ask("DescribeConfigs", 4, Resources=[{"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "ConfigurationKeys": None}])["Results"]
        return {config["Name"]: config["Value"] for config in result["Configs"] if config["ConfigSource"] == SET_FOR_TOPIC}

    def partitions(self, topic):
        return len(self.ask("Metadata", 9, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)["Topics"][0]["Partitions"])


def places(topic, *offset):
    return [TopicPartition(topic, partition, *offset) for partition in range(PARTITIONS)]


class InBothDirections(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        sides = []
        for name, brokers in {"kafka": ApacheKafka(), "millrace": Cluster()}.items():
            cls.addClassCleanup(brokers.remove)
            sides.append(Side(name, brokers.start().bootstrap))
            sides[-1].fill()
        cls.directions = [sides, sides[::-1]]
        topics = ("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "config.storage.", "offset.storage.", "status.storage.")
        chores = ("refresh.topics", "refresh.groups", "sync.topic.configs", "sync.group.offsets", "emit.checkpoints")
        cls.mirror = JavaProgram(LIBRARIES, "org.apache.kafka.connect.mirror.MirrorMaker", {
            "clusters": "kafka,millrace", "kafka->millrace.enabled": "true", "millrace->kafka.enabled": "true", "topics": TOPIC, "groups": "readers-.*",
            "sync.group.offsets.enabled": "true", "offset.lag.max": 0,
            **{f"{side.name}.bootstrap.servers": side.bootstrap for side in sides},
            **{f"{side.name}.plugin.discovery": "service_load" for side in sides},
            **{f"{side.name}.offset.flush.interval.ms": 1000 for side in sides},
            **{f"{topic}replication.factor": -1 for topic in topics}, **{f"{chore}.interval.seconds": 2 for chore in chores}})
        cls.addClassCleanup(cls.mirror.remove)
        for source, target in cls.directions:
            cls.wait(lambda: target.partitions(source.copy) == PARTITIONS, f"{source.copy} exists")
            source.write(range(RECORDS // 2, RECORDS))

    @classmethod
    def wait(cls, condition, what):
        until(lambda: condition() or time.sleep(0.2), lambda: f"{what} {cls.mirror.log()}", WAIT_SECONDS_MAX)

    def consumer(self, side, group):
        consumer = side.consumer(group)
        self.addCleanup(consumer.close)
        return consumer

    def test_records_keep_their_partition_order_key_headers_and_time(self):
        for source, target in self.directions:
            reader, copies = self.consumer(target, "test"), []
            reader.assign(places(source.copy, OFFSET_BEGINNING))

            def has_all():
                while (one := reader.poll(0.2)) is not None:
                    self.assertIsNone(one.error())
                    copies.append({"partition": one.partition(), "key": one.key(), "value": one.value(), "headers": one.headers(),
                                   "timestamp": one.timestamp()[1]})
                return len(copies) >= len(source.written)

            self.wait(has_all, f"{source.copy} is complete")
            self.assertEqual(*(sorted(records, key=lambda record: record["partition"]) for records in (copies, source.written)))

    def test_topics_follow_changes_of_configurations_and_partitions(self):
        for source, target in self.directions:
            self.assertEqual(target.configs(source.copy), CONFIGS)
            source.ask("AlterConfigs", 2, Resources=[{"ResourceType": TOPIC_RESOURCE, "ResourceName": TOPIC,
                                                      "Configs": [{"Name": "retention.ms", "Value": "7200000"}]}])
            self.wait(lambda: target.configs(source.copy) == {"retention.ms": "7200000"}, f"{source.copy} has the new configuration")
            source.ask("CreatePartitions", 3, TimeoutMs=15_000, Topics=[{"Name": TOPIC, "Count": PARTITIONS + 1, "Assignments": None}])
            self.wait(lambda: target.partitions(source.copy) == PARTITIONS + 1, f"{source.copy} has the new partition")

    def test_offsets_of_groups_are_translated(self):
        for source, target in self.directions:
            self.consumer(source, source.group).commit(offsets=places(TOPIC, RECORDS), asynchronous=False)
            moved = self.consumer(target, source.group)
            self.wait(lambda: {place.offset for place in moved.committed(places(source.copy), WAIT_SECONDS_MAX)} == {RECORDS - DELETED},
                      f"{source.group} has its offsets in {target.name}")


if __name__ == "__main__":
    need_kafka_tools()
    unittest.main()
