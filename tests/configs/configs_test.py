"""Configurations of topics, groups and brokers, and the administration of quotas."""

import csv
import gzip
import pathlib
import re
import socket
import unittest

from tests.support.admin_wire import BROKER, DELETE, GROUP, SUBTRACT, TOPIC, Admin
from tests.support.batches import GZIP, TRANSACTIONAL, batch
from tests.support.harness import TOP, BrokerTest, Cluster, free_ports, run, until
from tests.support.messages import Connection

TABLES = TOP / "tests/data/tables"
UNKNOWN_TOPIC_OR_PARTITION, REPLICA_NOT_AVAILABLE, INVALID_TOPIC, UNSUPPORTED_VERSION = 3, 9, 17, 35
INVALID_CONFIG, INVALID_REQUEST, INVALID_PRODUCER_ID_MAPPING, LOG_DIR_NOT_FOUND, INVALID_RECORD = 40, 42, 49, 57, 87
OF_TOPIC, OF_BROKER, OF_ALL_BROKERS, STATIC, DEFAULT, OF_GROUP = 1, 2, 3, 4, 5, 8
NAMED, DEFAULT_ENTITY, ANY = range(3)


def table(kind):
    """Apache Kafka's own definitions of properties, by name."""
    with open(TABLES / f"{kind}-configs.tsv") as file:
        return {row["name"]: row for row in csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE)}


def examples(row):
    """The valid and the invalid values at the edges of a definition."""
    if row["type"] == "BOOLEAN":
        return ["true", "false"], ["yes", ""]
    if row["type"] in ("STRING", "LIST"):
        if choices := re.fullmatch(r"\[([\w, ]+)\]", row["valid"]):
            return choices[1].split(", "), ["other"]
        return [row["default"].replace("null", "sticky")], ["other"] if row["valid"] else []
    largest = 2**31 - 1 if row["type"] == "INT" else 2**63 - 1
    if edges := re.match(r"\[(-?\d+),\.\.\.,?(\d*)\]", row["valid"]):
        low, high = int(edges[1]), int(edges[2] or largest)
        return [str(low), str(high)], [str(low - 1), str(high + 1), "many", ""]
    return [str(largest)], ["many", ""]


class AdminTest(BrokerTest):
    def setUp(self):
        self.admin = Admin(self.bootstrap)
        self.addCleanup(self.admin.socket.close)

    def topic(self, **values):
        self.admin.create_topics(self.name())
        self.set(TOPIC, self.name(), {name.replace("_", "."): value for name, value in values.items()})
        return self.name()

    def set(self, kind, resource, values):
        self.assertEqual(self.admin.alter(kind, resource, values), (0, None))

    def remove(self, kind, resource, name):
        self.assertEqual(self.admin.alter(kind, resource, {name: None}, DELETE), (0, None))

    def described(self, kind, resource):
        outcome, configs = self.admin.describe(kind, resource)
        self.assertEqual(outcome.code, 0, outcome)
        return configs


class Definitions(AdminTest):
    def check_values(self, kind, resource, source, name, valid, invalid):
        for value in invalid:
            self.assertEqual(self.admin.alter(kind, resource, {name: value}).code, INVALID_CONFIG, value)
        for value in valid:
            self.set(kind, resource, {name: value})
            config = self.described(kind, resource)[name]
            self.remove(kind, resource, name)
            self.assertEqual((config.value, config.source, config.read_only), (value, source, False))
            self.assertEqual(config.synonyms[0], (name, value, source))
            self.assertTrue(config.documentation)

    def test_topics_and_groups_have_kafkas_properties_with_their_types_and_defaults(self):
        for kind, resource, rows in ((TOPIC, self.topic(), table("topic")), (GROUP, "g", table("group"))):
            # Kafka, too, describes the broker's first assignor in place of the only null.
            expected = {name: (row["type"], row["default"].replace("null", "sticky"), DEFAULT)
                        for name, row in rows.items() if row["internal"] == "false"}
            if kind == GROUP:  # docs/reference/compatibility.md has the reason
                expected["consumer.assignment.interval.ms"] = ("INT", "100", DEFAULT)
            found = {name: (one.type, one.value, one.source) for name, one in self.described(kind, resource).items()}
            if kind == GROUP:  # Kafka lacks these.
                self.assertEqual(found["millrace.share.order"], ("STRING", "none", DEFAULT))
                found = {name: one for name, one in found.items() if not name.startswith("millrace.share.")}
            self.assertEqual(found, expected)

    def test_topics_accept_and_refuse_the_values_that_kafka_does(self):
        topic = self.topic()
        special = {"remote.storage.enable": (["false"], ["true"]),  # as in Kafka without tiered storage
                   "retention.bytes": (["-3", "0"], ["many"]),
                   "cleanup.policy": (["", "compact", "delete", "compact,delete"], ["Delete"])}
        for name, row in table("topic").items():
            with self.subTest(name):
                self.check_values(TOPIC, topic, OF_TOPIC, name, *special.get(name, examples(row)))

    def test_groups_accept_values_within_the_limits_of_brokers(self):
        brokers = table("broker")
        for name, row in table("group").items():
            kind, rest = name.replace(".num.", ".").split(".", 1)
            valid, invalid = examples(row)
            for at, (edge, beyond) in enumerate((("min", -1), ("max", 1))):
                if limit := brokers.get(f"group.{kind}.{edge}.{rest}"):
                    valid[at], invalid[at] = limit["default"], int(limit["default"]) + beyond
            with self.subTest(name):
                self.check_values(GROUP, "g", OF_GROUP, name, valid, invalid)

    def test_properties_that_kafka_changes_for_all_brokers_change_while_the_broker_runs(self):
        # docs/reference/compatibility.md lists the differences.
        special = {"config.providers": ([], ["file"]),
                   "log.cleaner.backoff.ms": (["1"], ["0"]),
                   "num.network.threads": (["1", "2"], ["-1"]),
                   "producer.id.expiration.ms": (["1", "2147483647"], ["0"]),
                   **{name: (["1", "2147483647"], ["-1", "0"]) for name in ("max.connections", "max.connections.per.ip")},
                   "max.connection.creation.rate": (["1", "2147483647"], ["-1"]),
                   "max.connections.per.ip.overrides": (["127.0.0.2:5", ""], ["127.0.0.2", "127.0.0.2:many"]),
                   **{f"group.{kind}.assignment.interval.ms": (["0", "15000"], ["-1", "15001"]) for kind in ("consumer", "share", "streams")}}
        for name, row in table("broker").items():
            if row["update"] != "cluster-wide":
                continue
            with self.subTest(name):
                self.check_values(BROKER, "", OF_ALL_BROKERS, name, *special.get(name, examples(row)))
                if name != "min.insync.replicas":  # Kafka also changes it for all brokers only
                    self.check_values(BROKER, "0", OF_BROKER, name, *special.get(name, examples(row)))

    def test_properties_of_brokers_are_the_defaults_of_topics(self):
        topic = self.topic()
        for name, row in table("topic").items():
            if synonym := row["serverDefault"]:
                value = next(value for value in examples(row)[0] if value != row["default"])
                self.set(BROKER, "", {synonym: value})
                config = self.described(TOPIC, topic)[name]
                self.remove(BROKER, "", synonym)
                self.assertEqual((config.value, config.synonyms[0]), (value, (synonym, value, OF_ALL_BROKERS)))


class Effects(AdminTest):
    properties = {"num_io_threads": 16, "transaction_state_log_num_partitions": 1, "offsets_topic_num_partitions": 1,
                  "group_share_min_record_lock_duration_ms": 1000, "group_share_delivery_count_limit": 3, "group_share_max_size": "many"}

    def produce(self, records, transaction=None):
        return self.admin.produce(self.name(), records, acks=-1, TransactionalId=transaction)[0]

    def segments(self):
        return len(list(pathlib.Path(self.broker.directory, "data", f"{self.name()}-0").glob("*.log")))

    def test_the_limit_after_decompression_counts_single_records_of_compressed_batches(self):
        topic = self.topic(max_decompressed_message_bytes=56)  # a record has 6 bytes beside its value
        for codec in ("producer", "lz4"):
            self.set(TOPIC, topic, {"compression.type": codec})
            self.assertEqual(self.produce(batch([bytes(50)] * 3, attributes=GZIP, compress=gzip.compress)), 0)
            self.assertEqual(self.produce(batch([bytes(51), b""], attributes=GZIP, compress=gzip.compress)), INVALID_RECORD)
            self.assertEqual(self.produce(batch([bytes(51)])), 0)

    def test_the_internal_segment_size_replaces_the_public_one(self):
        self.topic(internal_segment_bytes="+2000", retention_ms=-1)
        for _ in range(6):
            self.assertEqual(self.produce(batch([bytes(800)])), 0)
        self.assertEqual(self.segments(), 3)

    def test_internal_topics_ignore_the_internal_segment_size(self):
        topics = [{"Name": self.topic(), "Partitions": [{"CommittedOffset": 1, "CommittedMetadata": "m" * 2000}]}]

        def commit():
            return self.admin.ask("OffsetCommit", 2, GroupId="g", Topics=topics)["Topics"][0]["Partitions"][0]["ErrorCode"]

        self.admin.ask("FindCoordinator", 0, Key="g")
        until(lambda: commit() == 0, "the commit succeeds")
        self.set(TOPIC, "__consumer_offsets", {"internal.segment.bytes": 1024})
        self.assertEqual(commit(), 0)

    def test_a_subtraction_does_not_empty_a_cleanup_policy_that_the_topic_inherits(self):
        self.assertEqual(self.admin.alter(TOPIC, self.topic(), {"cleanup.policy": "delete"}, SUBTRACT).code, INVALID_CONFIG)

    def test_one_request_describes_a_limited_number_of_properties(self):
        resources = [{"ResourceType": GROUP, "ResourceName": "g", "ConfigurationKeys": ["none"]}] * 15_000
        codes = [result["ErrorCode"] for result in self.admin.ask("DescribeConfigs", 1, Resources=resources)["Results"]]
        self.assertEqual((codes[9_999], codes[-1]), (0, INVALID_REQUEST))

    def test_jitter_starts_segments_before_their_time(self):
        self.topic(segment_ms=100_000, segment_jitter_ms=100_000, retention_ms=-1)
        for second in range(0, 101, 10):
            self.assertEqual(self.produce(batch([b"x"], timestamp=1000 * second)), 0)
        self.assertGreater(self.segments(), 1)

    def test_the_verification_of_transactions_can_be_turned_off(self):
        self.topic()
        self.admin.ask("FindCoordinator", 1, Key="unknown", KeyType=1)
        records = batch([b"x"], attributes=TRANSACTIONAL, producer=(7, 0, 0))
        until(lambda: self.produce(records, "unknown") == INVALID_PRODUCER_ID_MAPPING, "the coordinator refuses the producer")
        self.set(BROKER, "", {"transaction.partition.verification.enable": "false"})
        self.assertEqual(self.produce(records, "unknown"), 0)

    def test_a_property_without_effect_is_named_once_and_described_as_such(self):
        topic = self.topic(preallocate="false")
        for kind, resource, name in ((TOPIC, topic, "message.format.version"), (GROUP, "g", "streams.num.warmup.replicas"),
                                     (BROKER, "", "background.threads"), (BROKER, "0", "num.replica.fetchers")):
            for value in (7, 8):
                self.set(kind, resource, {name: value})
            self.assertIn("The property has no effect: ", self.described(kind, resource)[name].documentation)
            self.assertEqual(until(lambda: self.broker.log().count(name), f"the log names {name}"), 1)
        self.assertNotIn("preallocate", self.broker.log())

    def test_a_property_without_effect_is_described_with_the_value_of_the_start(self):
        self.assertEqual(self.described(BROKER, "0")["num.io.threads"].synonyms, [("num.io.threads", "16", STATIC), ("num.io.threads", "8", DEFAULT)])

    def test_properties_of_brokers_are_the_defaults_and_limits_of_share_groups(self):
        self.assertEqual(self.admin.alter(GROUP, "queue", {"share.record.lock.duration.ms": 999}).code, INVALID_CONFIG)
        self.set(GROUP, "queue", {"share.record.lock.duration.ms": 1000, "millrace.share.backoff.multiplier": 1.5})
        found = {name: (one.type, one.value, one.source) for name, one in self.described(GROUP, "queue").items()}
        self.assertEqual(found["share.delivery.count.limit"], ("INT", "3", STATIC))
        self.assertEqual(found["millrace.share.backoff.multiplier"], ("DOUBLE", "1.5", OF_GROUP))

    def test_an_invalid_value_that_earlier_releases_ignored_leaves_the_default(self):
        self.assertEqual(self.described(BROKER, "0")["group.share.max.size"].value, "200")
        self.assertIn("group.share.max.size", pathlib.Path(self.broker.log_path).read_text())

    def test_impossible_names_differ_from_unknown_ones(self):
        codes = [self.admin.alter(TOPIC, name, {"retention.ms": 1}).code for name in ("", "a b", "unknown")]
        self.assertEqual(codes, [INVALID_REQUEST, INVALID_TOPIC, UNKNOWN_TOPIC_OR_PARTITION])
        self.assertEqual(self.admin.describe(GROUP, "")[0].code, INVALID_REQUEST)


class Quotas(AdminTest):
    def test_filters_select_entities_by_name_default_and_type(self):
        entities = [{"user": "u"}, {"user": None}, {"user": "u", "client-id": "c"}, {"client-id": "c"}, {"ip": "127.0.0.2"}]
        for entity in entities:
            key = "connection_creation_rate" if "ip" in entity else "producer_byte_rate"
            self.assertEqual(self.admin.alter_quotas(entity, {key: 1000}).code, 0)

        def selected(*components, strict=False):
            outcome, found = self.admin.quotas(*components, strict=strict)
            self.assertEqual(outcome.code, 0)
            return sorted(entities.index(entity) for entity, _ in found)

        until(lambda: selected() == [0, 1, 2, 3, 4], "all entities are described")
        self.assertEqual(selected(strict=True), [])
        self.assertEqual(selected(("user", NAMED, "u")), [0, 2])
        self.assertEqual(selected(("user", NAMED, "u"), strict=True), [0])
        self.assertEqual(selected(("user", NAMED, "")), [])
        self.assertEqual(selected(("user", DEFAULT_ENTITY, None)), [1])
        self.assertEqual(selected(("user", ANY, None)), [0, 1, 2])
        self.assertEqual(selected(("user", ANY, None), ("client-id", NAMED, "c")), [2])
        self.assertEqual(selected(("ip", NAMED, "127.0.0.2")), [4])

    def test_invalid_filters_and_limits_are_refused(self):
        for components in ([("", ANY, None)], [("user", 3, None)], [("user", NAMED, None)], [("user", ANY, "u")],
                           [("user", ANY, None)] * 2, [("user", ANY, None), ("ip", ANY, None)]):
            self.assertEqual(self.admin.quotas(*components)[0].code, INVALID_REQUEST, components)
        self.assertEqual(self.admin.quotas(("group", ANY, None))[0].code, UNSUPPORTED_VERSION)
        self.assertEqual(self.admin.alter_quotas({"user": "u"}, {"producer_byte_rate": -1}).code, INVALID_REQUEST)


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class ThreeBrokers(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster()
        self.addCleanup(self.cluster.remove)
        self.cluster.start()

    def admins(self):
        for broker in self.cluster.brokers:
            with Admin(broker.bootstrap) as admin:
                yield admin

    def test_each_broker_takes_changes_and_all_have_them_after_a_crash(self):
        for i, admin in enumerate(self.admins()):
            until(lambda: admin.alter(GROUP, i, {"consumer.session.timeout.ms": 50_000 + i}).code == 0, "the group is changed")
            until(lambda: admin.alter_quotas({"user": i}, {"request_percentage": i + 0.5}).code == 0, "the quota is set")
        for broker in self.cluster.brokers:
            broker.kill()
        self.cluster.start()
        for admin in self.admins():
            self.assertEqual(admin.quotas()[1], [({"user": str(i)}, {"request_percentage": i + 0.5}) for i in range(3)])
            self.assertEqual([admin.describe(GROUP, i)[1]["consumer.session.timeout.ms"].value for i in range(3)], ["50000", "50001", "50002"])

    def add_listener(self, node, port):
        broker = self.cluster.brokers[node]
        values = {"listeners": f"PLAINTEXT://{broker.bootstrap},NEW://127.0.0.1:{port}", "listener.security.protocol.map": "NEW:PLAINTEXT"}
        with Admin(broker.bootstrap) as admin:
            until(lambda: admin.alter(BROKER, node, values).code == 0, "the listener is added")

    def test_added_listeners_serve_clients_and_survive_a_crash(self):
        ports = free_ports(3)
        for node, port in enumerate(ports):
            self.add_listener(node, port)
        until(lambda: all(map(is_open, ports)), "the listeners are open")
        run("kcat", "-b", f"127.0.0.1:{ports[0]}", "-P", "-t", "t", input=b"hello")
        for broker in self.cluster.brokers:
            broker.kill()
        self.cluster.start()
        until(lambda: all(map(is_open, ports)), "the listeners are open again")
        self.assertEqual(run("kcat", "-b", f"127.0.0.1:{ports[1]}", "-G", "g", "-o", "beginning", "-c", 1, "t").stdout, b"hello\n")
        with Connection(f"127.0.0.1:{ports[2]}") as client:
            until(lambda: [one["Port"] for one in client.ask("Metadata", 9, Topics=[])["Brokers"]] == ports, "clients get the new ports")

    def test_an_added_listener_waits_for_its_port_and_closes_its_connections_when_it_is_removed(self):
        broker = self.cluster.brokers[0]
        with socket.create_server(("127.0.0.1", 0)) as other:
            port = other.getsockname()[1]
            self.add_listener(0, port)
            until(lambda: "cannot open an added listener" in broker.log(), "the log names the cause")
        until(lambda: is_open(port), "the listener is open")
        with Connection(f"127.0.0.1:{port}") as client, Admin(broker.bootstrap) as admin:
            client.ask("Metadata", 9, Topics=[])
            self.assertEqual(admin.alter(BROKER, 0, {"listeners": None}, DELETE).code, 0)
            self.assertEqual(client.socket.recv(1), b"")
            self.assertFalse(is_open(port))
            self.assertEqual(admin.describe(BROKER, 0)[1]["listeners"].value, f"PLAINTEXT://{broker.bootstrap}")
        self.assertEqual(broker.stop(), 0)

    def test_a_replica_can_move_only_to_the_directory_that_has_it(self):
        def answers(directory, partition):
            return sorted(admin.move_to_directory(f"{broker.directory}/{directory}", "t", [partition])[partition]
                          for admin, broker in zip(self.admins(), self.cluster.brokers))

        for admin in self.admins():
            admin.create_topics("t")
        until(lambda: answers("data", 0) == [0, REPLICA_NOT_AVAILABLE, REPLICA_NOT_AVAILABLE], "one broker has the replica")
        self.assertEqual(answers("data", 1), [UNKNOWN_TOPIC_OR_PARTITION] * 3)
        self.assertEqual(answers("other", 0), [LOG_DIR_NOT_FOUND] * 3)


if __name__ == "__main__":
    unittest.main()
