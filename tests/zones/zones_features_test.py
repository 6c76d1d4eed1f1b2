"""Reads from the follower in the consumer's rack, together with other features, with faults, and with Java clients."""

import subprocess
import unittest

from tests.tiering.tiered_test_support import TieredTest  # This comes first, because it switches to the newer clients.

from tests.support.admin_wire import Admin
from tests.support.cluster_test_support import ON_THREE, PROPERTIES, RECORD_BYTES
from tests.support.harness import KAFKA_TOOL, WAIT_SECONDS_MAX, Broker, need_kafka_tools, until
from tests.support.messages import Connection
from tests.support.share_wire import ShareAdmin
from tests.support.tiered import LATEST, Topic, eventually, metric
from tests.zones.zones_test_support import CLIENTS_IN_RACK_1, QUICK_GROUPS, consumer_bytes, zone_bytes

NEAR = {"client.rack": "rack-1"}
NOT_LEADER_OR_FOLLOWER = 6


class Features(TieredTest):
    def setUp(self):
        super().setUp()
        self.start(3, offsets_topic_replication_factor=3, **QUICK_GROUPS, **CLIENTS_IN_RACK_1)
        self.near = self.brokers[1]

    def receives(self, reader, numbers):
        reader.poll_until(lambda: len(reader.numbers[0]) >= len(numbers), "the records arrive")
        self.assertEqual(reader.numbers[0], list(numbers))

    def assert_all_local(self, records):
        self.assertGreater(metric("server_follower_fetched_bytes_total", self.near), records * RECORD_BYTES)
        self.assertEqual(zone_bytes(self.brokers, "consumers")[1:], [0, 0])

    def test_a_follower_reads_from_the_bucket(self):
        topic = self.history(placements=[[0, 2]])
        topic.move([[0, 1]])
        until(lambda: topic.is_on([[0, 1]]), topic.described)
        self.assertLess(metric("replication_received_bytes_total", self.near), 250 * RECORD_BYTES)
        self.receives(self.reader(topic, settings=NEAR), range(500))
        self.assert_all_local(500)

    def test_a_follower_hides_open_and_aborted_transactions(self):
        topic = Topic(self.brokers, "events", [[0, 1]])
        producer, reader = self.transactional(topic), self.reader(topic, settings={**NEAR, "isolation.level": "read_committed"})
        eager = self.reader(topic, settings={**NEAR, "isolation.level": "read_uncommitted"})
        for first, end in ((0, producer.abort_transaction), (10, producer.commit_transaction)):
            producer.begin_transaction()
            self.write(topic, range(first, first + 10), producer)
            self.receives(eager, range(first + 10))
            self.receives(reader, [])
            end(WAIT_SECONDS_MAX)
        self.receives(reader, range(10, 20))
        self.assert_all_local(40)

    def test_a_follower_applies_quotas_and_counts_only_what_it_sends(self):
        with Admin(self.broker.bootstrap) as admin:
            self.assertEqual(admin.alter_quotas({"client-id": "slow"}, {"consumer_byte_rate": 50 * RECORD_BYTES}).code, 0)
        topic = Topic(self.brokers, "events", [[0, 1]])
        self.write(topic, range(650))
        self.receives(self.reader(topic, settings={**NEAR, "client.id": "slow", "max.partition.fetch.bytes": 20_000}), range(650))
        self.assertGreater(metric("server_quota_throttle_seconds_total", self.near), 0)
        self.assertEqual(zone_bytes([self.near], "consumers"), [zone_bytes(self.brokers, "producers")[1], 0, 0])

    def reading_at_the_follower(self):
        topic = Topic(self.brokers, "events", [[0, 1]])
        self.write(topic, range(10))
        reader = self.reader(topic, settings=NEAR)
        self.receives(reader, range(10))
        self.assert_all_local(10)
        return topic, reader

    def test_a_consumer_goes_on_when_its_replica_moves_away(self):
        topic, reader = self.reading_at_the_follower()
        topic.move([[0, 2]])
        until(lambda: topic.is_on([[0, 2]]), topic.described)
        self.write(topic, range(10, 20))
        self.receives(reader, range(20))
        self.assertGreater(zone_bytes(self.brokers, "consumers")[1], 10 * RECORD_BYTES)

    def test_the_old_librdkafka_of_kcat_goes_on_through_moves(self):
        topic = Topic(self.brokers, "events", [[0, 1]])
        command = ["kcat", "-C", "-q", "-u", "-b", topic.bootstrap(), "-t", topic.name, "-X", "client.rack=rack-1", "-f", "%o\n"]
        with subprocess.Popen(["timeout", "90", *command], stdout=subprocess.PIPE, text=True) as kcat:
            try:
                for number, replicas in enumerate(([0, 1], [0, 2], [2], [0, 1])):
                    topic.move([replicas])
                    until(lambda to=replicas: topic.is_on([to]), topic.described)
                    self.write(topic, [number])
                    self.assertEqual(kcat.stdout.readline(), f"{number}\n")
            finally:
                kcat.terminate()
        self.assertGreater(metric("server_follower_fetched_bytes_total", self.near), 0)

    def test_a_consumer_goes_on_when_its_follower_dies(self):
        topic, reader = self.reading_at_the_follower()
        self.near.kill()
        self.destroyed.append(self.near)
        self.write(topic, range(10, 20))
        self.receives(reader, range(20))

    def test_a_follower_that_is_out_of_sync_sends_its_consumers_to_the_leader(self):
        topic, reader = self.reading_at_the_follower()
        self.configure(leader_replication_throttled_rate=1000)
        topic.alter(leader_replication_throttled_replicas="*")
        self.near.stop()
        self.write(topic, range(10, 10_000))
        self.near.start()
        self.receives(reader, range(10_000))

        def answer(offset):
            with Connection(self.near.bootstrap) as connection:
                wanted = [{"Topic": topic.name, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 1}]}]
                return connection.ask("Fetch", 11, ReplicaId=-1, RackId="rack-1", Topics=wanted)["Responses"][0]["Partitions"][0]

        self.assertEqual(answer(0)["ErrorCode"], 0)
        until(lambda: answer(answer(0)["HighWatermark"])["ErrorCode"] == NOT_LEADER_OR_FOLLOWER, "the follower refuses to wait at its end", 10)
        self.assertEqual(topic.described()[0].in_sync, [0])

    def test_a_follower_serves_a_mirrored_topic_before_and_after_its_promotion(self):
        source = Broker(node_id=0, broker_rack="far", **PROPERTIES, **CLIENTS_IN_RACK_1)
        self.addCleanup(source.remove)
        original = Topic([source.start()], "events", [[0]])
        self.write(original, range(10))
        self.millrace("mirror", "create", "old", "--source", source.bootstrap, "--topics", "events")
        topic = original.twin(self.brokers)
        until(lambda: all(topic.views()), "the copy exists")
        for replicas in ([0], [0, 1]):
            topic.move([replicas])
            until(lambda replicas=replicas: topic.is_on([replicas]), topic.described)
        topic.reaches(LATEST, 10)
        reader = self.reader(topic, settings=NEAR)
        self.write(original, range(10, 20))
        self.receives(reader, range(20))
        self.assert_all_local(20)
        self.assertGreater(zone_bytes([source], "consumers")[1], 20 * RECORD_BYTES)
        self.millrace("mirror", "promote", "old", "--wait")
        served = metric("server_follower_fetched_bytes_total", self.near)

        def follower_serves_again():  # The leader serves the consumer until the follower has joined its new epoch.
            count = len(reader.numbers[0])
            self.write(topic, [count])
            self.receives(reader, range(count + 1))
            return metric("server_follower_fetched_bytes_total", self.near) > served

        eventually(follower_serves_again, "the follower serves the promoted topic")

    def test_a_streams_group_is_named(self):
        topic, admin = Topic(self.brokers, "events", [[0]]), ShareAdmin(self.cluster.bootstrap)
        self.addCleanup(admin.disconnect)
        self.write(topic, range(10))
        admin.ask_coordinator("app", "StreamsGroupHeartbeat", 1, GroupId="app", MemberId="m", ProcessId="p", RebalanceTimeoutMs=60_000, ActiveTasks=[],
                              StandbyTasks=[], WarmupTasks=[], Topology={"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [topic.name]}]})
        [member] = admin.ask_coordinator("app", "StreamsGroupDescribe", 1, GroupIds=["app"])["Members"]
        self.assert_reads(topic, range(10), settings={"client.id": member["ClientId"]})
        eventually(lambda: consumer_bytes(self.brokers, group="app", locality="cross") > 10 * RECORD_BYTES, "the group is named")

    def java(self, topic, group, *settings):
        command = [KAFKA_TOOL, "kafka-console-consumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic.name, "--group", group,
                   "--from-beginning", *(f"--command-property={one}" for one in (f"client.id={group}", *settings))]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)

    def test_java_consumers_read_locally_with_a_rack_and_are_named_without_one(self):
        topic = Topic(self.brokers, "events", ON_THREE)
        self.write(topic, range(10))
        same, cross, _ = zone_bytes(self.brokers, "producers")
        self.java(topic, "near", "client.rack=rack-1")
        self.java(topic, "far")
        eventually(lambda: zone_bytes(self.brokers, "consumers") == [2 * same + cross, cross, 0], lambda: zone_bytes(self.brokers, "consumers"))
        eventually(lambda: consumer_bytes(self.brokers, group="far", locality="cross") == cross, "the group is named")
        # With this protocol, Java's consumer may fetch the same records twice (KAFKA-15529).
        self.java(topic, "new", "client.rack=rack-1", "group.protocol=consumer")
        eventually(lambda: zone_bytes(self.brokers, "consumers")[0] >= 3 * same + 2 * cross, "the third consumer has read all records")
        self.assertEqual(zone_bytes(self.brokers, "consumers")[1:], [cross, 0])
        self.near.kill()
        self.destroyed.append(self.near)
        self.write(topic, range(10, 20))
        eventually(lambda: all(consumer_bytes(self.brokers[::2], group=group, locality="cross") > 30 * RECORD_BYTES for group in ("near", "new")),
                   "the consumers go to the leaders")


if __name__ == "__main__":
    need_kafka_tools()
    unittest.main()
