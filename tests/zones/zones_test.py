"""Consumers get partitions in their own rack, and the metrics tell who sends bytes across zones."""

import unittest

from tests.support.cluster_test_support import ON_ONE_EACH, ON_THREE, QUIET, ClusterTest, Collector  # This comes first, to switch to the newer clients.

from tests.support.admin_wire import APPEND, BROKER, GROUP, Admin
from confluent_kafka import ShareConsumer
from tests.support.harness import until
from tests.support.tiered import Topic, eventually
from tests.zones.zones_test_support import CLIENTS_IN_RACK_1, QUICK_GROUPS, consumer_bytes, labeled, zone_bytes

RECORDS = range(50)
INVALID_CONFIG = 40


class Zones(ClusterTest):
    def member(self, group, topics, **settings):
        consumer = self.consumer({"group.id": group, "auto.offset.reset": "earliest", **{name.replace("_", "."): to for name, to in settings.items()}})
        consumer.subscribe([topic.name for topic in topics])
        return consumer

    def filled(self, name, placements):
        """Returns a topic, and the size of each of its partitions."""
        topic = Topic(self.brokers, name, placements)
        self.write(topic, RECORDS, self.producer(topic, {"batch.num.messages": 1}))
        return topic, labeled("topic_received_bytes_total", self.brokers, topic=name) / len(placements)

    def test_the_bytes_of_each_cause_are_counted_by_locality(self):
        self.start(3)
        topic, size = self.filled("events", ON_THREE)
        self.assertEqual(zone_bytes(self.brokers, "producers"), [0, 0, 3 * size])
        self.assertEqual(zone_bytes(self.brokers, "replication"), [0, 6 * size, 0])
        self.assert_reads(topic, RECORDS)
        self.assertEqual(zone_bytes(self.brokers, "consumers"), [0, 0, 3 * size])
        reader = self.reader(topic, settings={"client.rack": "rack-1"})
        reader.poll_until(lambda: reader.numbers == [list(RECORDS)] * 3, "all records arrive")
        self.assertEqual(zone_bytes(self.brokers, "consumers"), [3 * size, 0, 3 * size])

        with Admin(self.broker.bootstrap) as admin:
            for wrong in ("10.0.0.0/8", "10.0.0.0/33=a", "example=a", "10.0.0.0/8="):
                self.assertEqual(admin.alter(BROKER, "", {"millrace.rack.networks": wrong}).code, INVALID_CONFIG)
            halves = [",".join(f"10.{half}.{subnet}.0/24={'z' * 60}" for subnet in range(250)) for half in (0, 1)]
            self.assertEqual([admin.alter(BROKER, "", {"millrace.rack.networks": half}, APPEND).code for half in halves], [0, INVALID_CONFIG])
        self.configure(**CLIENTS_IN_RACK_1)
        single, _ = self.filled("single", ON_ONE_EACH)
        self.assertEqual(zone_bytes(self.brokers, "producers"), [size, 2 * size, 3 * size])
        moved = ([1], [2], [0])
        single.move(moved)
        until(lambda: single.is_on(moved), single.described)
        self.assertEqual(zone_bytes(self.brokers, "moves"), [0, 3 * size, 0])
        self.assertEqual(zone_bytes(self.brokers, "replication"), [0, 6 * size, 0])

    def test_the_groups_that_read_across_zones_are_named(self):
        self.start(3, offsets_topic_num_partitions=3, **QUICK_GROUPS, **CLIENTS_IN_RACK_1)
        (topic, size), (other, _) = self.filled("events", ON_THREE), self.filled("other", ON_THREE)
        quiet = Topic(self.brokers, "quiet", ON_THREE)
        twins = [Collector(self.member(group, [quiet], client_id="twin"), quiet) for group in ("left", "right")]
        readers = [Collector(self.member("classic", [topic]), topic),
                   Collector(self.member("modern", [other], group_protocol="consumer"), other),  # It has the same client ID.
                   Collector(self.member("near", [topic], client_id="near", client_rack="rack-1"), topic),
                   self.reader(topic, settings={"client.id": "loner"})]
        with Admin(self.broker.bootstrap) as admin:
            self.assertEqual(admin.alter(GROUP, "workers", {"share.auto.offset.reset": "earliest"}).code, 0)
        for twin in twins:
            twin.poll_to_end()
        self.write(quiet, RECORDS, self.producer(quiet, {"batch.num.messages": 1}))
        worker = ShareConsumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": "workers", **QUIET})
        self.addCleanup(worker.close)
        worker.subscribe([topic.name])

        def found():
            worker.poll(0.05)
            for reader in readers + twins:
                reader.poll()
            return ([consumer_bytes(self.brokers, locality="cross", group=name) / size for name in ("classic", "modern", "workers")],
                    [consumer_bytes(self.brokers, locality="cross", client_id=name) / size for name in ("loner", "twin")])

        eventually(lambda: found() == ([2, 2, 2], [2, 4]), found)
        readers[2].poll_to_end()
        self.assertEqual(zone_bytes(self.brokers, "consumers")[1:], [12 * size, 0])
        self.assertEqual(consumer_bytes(self.brokers), 12 * size)

    def test_a_group_is_named_even_if_its_client_id_is_long(self):
        self.start(3, offsets_topic_num_partitions=3)
        topic, size = self.filled("events", [[0]])
        Collector(self.member("verbose", [topic], client_id="x" * 1000), topic).poll_to_end()
        eventually(lambda: consumer_bytes(self.brokers) == size, "the bytes are counted")
        self.assertEqual(consumer_bytes(self.brokers, group="verbose"), size)

    def assert_owns(self, members, topics, indexes):
        def owned():
            for member in members:
                member.poll(0)
            return [{(one.topic, one.partition) for one in member.assignment()} for member in members]

        until(lambda: owned() == [{(topic.name, index) for topic in topics for index in own} for own in indexes], owned)

    def test_assignments_follow_replicas_and_racks(self):
        self.start(3, **QUICK_GROUPS)
        topics = [Topic(self.brokers, name, [[2], [0], [1], [1], [2], [0]]) for name in ("orders", "payments")]

        def member(assignor, number, rack):
            return self.member(assignor, topics, group_protocol="consumer", group_remote_assignor=assignor, group_instance_id=f"pod-{number}",
                               client_rack=f"rack-{rack}")

        members = [member(assignor, number, number) for assignor in ("uniform", "range") for number in range(3)]
        self.assert_owns(members, topics, [(1, 5), (2, 3), (0, 4)] * 2)
        for topic in topics:
            topic.move([[0], [2], [1], [1], [2], [0]])
        self.assert_owns(members, topics, [(0, 5), (2, 3), (1, 4)] * 2)
        for node in (0, 1):
            with Admin(self.brokers[node].bootstrap) as admin:
                self.assertEqual(admin.alter(BROKER, str(node), {"broker.rack": f"rack-{1 - node}"}).code, 0)
        self.assert_owns(members, topics, [(2, 3), (0, 5), (1, 4)] * 2)
        for number in (0, 1):  # Two static members return in each other's rack.
            members[number].close()
            members[number] = member("uniform", number, 1 - number)
        self.assert_owns(members[:3], topics, [(0, 5), (2, 3), (1, 4)])

    def test_the_leader_selector_and_an_empty_value_turn_it_off(self):
        self.prepare(3, replica_selector_class="org.apache.kafka.common.replica.LeaderSelector", **QUICK_GROUPS)
        self.broker.properties["replica_selector_class"] = ""
        self.cluster.start()
        topic, size = self.filled("events", ON_THREE)
        self.assert_reads(topic, RECORDS, settings={"client.rack": "rack-1"})
        self.assertEqual(zone_bytes(self.brokers, "consumers"), [size, 2 * size, 0])
        single = Topic(self.brokers, "single", [[1], [0]])
        members = [self.member("plain", [single], group_protocol="consumer", group_remote_assignor="range", group_instance_id=f"pod-{number}",
                               client_rack=f"rack-{number}") for number in range(2)]
        self.assert_owns(members, [single], [[0], [1]])


if __name__ == "__main__":
    unittest.main()
