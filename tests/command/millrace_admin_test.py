"""The administrative verbs of the `millrace` command, its kafka-acls and kafka-reassign-partitions, and its choice of a cluster.

Brokers learn of a change one after another. Commands therefore start at the first broker, and each test waits until
the broker that it asks has the change."""

import base64
import hashlib
import http.server
import itertools
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import unittest
import urllib.request

from tests.support.batches import batch
from tests.support.harness import BINARIES, Cluster, free_ports, run, until
from tests.support.secure import AUTHORIZER, OPERATIONS, Client, Refused, add_listeners, error_codes, new_file

DONE, FAILED, USAGE = 0, 1, 2
TRANSACTIONAL = 0x10  # an attribute of batches
PROPERTIES = {
    "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS;User:admin", "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    "millrace.sasl.plain.users.location": new_file("admin=secret\nanna=secret\nbob=secret\n"), "connection.failed.authentication.delay.ms": 0,
    "delegation.token.secret.key": "key", "auto.create.topics.enable": "false", "min_insync_replicas": 1, "auto.leader.rebalance.enable": "false",
    "transaction.state.log.num.partitions": 1, "transaction.partition.verification.enable": "false",
    "broker.session.timeout.ms": 60_000}  # A broker that waits for the CPU keeps its partitions.


def plan(topic, replicas, **more):
    return json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas, **more}]}, indent=1)


class AdminTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, 1, **PROPERTIES)  # With one voter, the controller never changes.
        cls.addClassCleanup(cls.cluster.remove)
        cls.brokers = [add_listeners(broker, SASL="SASL_PLAINTEXT") for broker in cls.cluster.brokers]
        cls.cluster.start()

    def attempt(self, *arguments, user="admin", input=b""):
        settings = new_file("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                            f'org.apache.kafka.common.security.plain.PlainLoginModule required username="{user}" password="secret";\n')
        return run(BINARIES / "millrace", *arguments, "--bootstrap-server", self.brokers[0].at["SASL"], "--command-config", settings, input=input, check=False)

    def text(self, *arguments, code=DONE, **options):
        """Returns the standard output, or the standard error if `code` is that of a failure."""
        done = self.attempt(*arguments, **options)
        self.assertEqual(done.returncode, code, done)
        return (done.stdout if code == DONE else done.stderr).decode()

    def rows(self, *arguments, **options):
        return json.loads(self.text(*arguments, "-o", "json", **options))

    def becomes(self, question, expected):
        until(lambda: question() == expected, lambda: f"{question()!r} becomes {expected!r}")

    def ask(self, api, version, broker=0, **fields):
        with Client(self.brokers[broker].bootstrap) as client:
            return client.ask(api, version, **fields)

    def placement(self, topic, broker=0):
        partitions = self.ask("Metadata", 9, broker, Topics=[{"Name": topic}])["Topics"][0]["Partitions"]
        return partitions and (partitions[0]["LeaderId"], partitions[0]["ReplicaNodes"])

    def placed(self, topic, leader, replicas):
        self.becomes(lambda: [self.placement(topic, broker) for broker in range(3)], [(leader, replicas)] * 3)

    def create(self, topic, replicas=(0,)):
        wanted = {"Name": topic, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"PartitionIndex": 0, "BrokerIds": list(replicas)}]}
        self.assertEqual(error_codes(self.ask("CreateTopics", 5, Topics=[wanted])), {0})
        self.placed(topic, replicas[0], list(replicas))
        self.becomes(lambda: self.attempt("kafka-get-offsets", "--topic", topic).returncode, DONE)

    def offset(self, topic, time):
        return self.text("kafka-get-offsets", "--topic", topic, "--time", time)

    def logs_in(self, user, password, mechanism="SCRAM-SHA-512"):
        with Client(self.brokers[0].at["SASL"]) as client:
            try:
                return bool(client.scram(user, password, mechanism))
            except Refused:
                return False

    def test_acls_decide_who_writes_and_only_exact_matches_are_removed(self):
        self.create("pay-eu")
        write = ("--principal", "User:bob", "--operation", "WRITE")

        def denied():
            return b"not authorized" in self.attempt("records", "produce", "pay-eu", user="bob", input=b"x\n").stderr

        self.assertTrue(denied())
        self.assertIn("not authorized", self.text("acl", "add", *write, "--topic", "pay-eu", user="bob", code=FAILED))
        row = {"principal": "User:bob", "host": "*", "operation": "Write", "permission": "Allow", "resourceType": "Topic", "resourceName": "pay-",
               "patternType": "Prefixed"}
        self.assertEqual(self.rows("acl", "add", *write, "--topic", "pay-", "--prefixed"), [{**row, "result": "added"}])
        self.becomes(denied, False)
        self.text("records", "produce", "pay-eu", user="bob", input=b"x\n")
        self.text("acl", "add", *write, "--topic", "pay-eu", "--deny")
        self.becomes(denied, True)
        self.text("acl", "remove", *write, "--topic", "pay-eu", code=FAILED)
        self.assertEqual(len(self.rows("acl", "list", "--topic", "pay-eu")), 2)
        self.text("acl", "remove", *write, "--topic", "pay-eu", "--deny")
        self.becomes(lambda: self.rows("acl", "list", "--principal", "bob"), [row])

    def test_the_roles_have_the_acls_that_producers_and_consumers_need(self):
        self.create("roles")
        roles = ("--principal", "bob", "--topic", "roles", "--producer", "--consumer", "--group", "roles", "--transactional-id", "roles")
        for mistake in (roles[:6], (*roles, "--deny"), (*roles[:5], "--group", "roles"), roles[:4]):
            self.text("acl", "add", *mistake, code=USAGE)
        self.assertEqual([(row["resourceType"], row["operation"]) for row in self.rows("acl", "add", *roles)],
                         [("Topic", "Read"), ("Topic", "Write"), ("Group", "Read"), ("TransactionalId", "Write")])
        self.becomes(lambda: self.attempt("records", "produce", "roles", user="bob", input=b"x\n").returncode, DONE)
        self.becomes(lambda: self.attempt("records", "consume", "roles", "--group", "roles", user="bob").stdout, b"x\n")
        self.text("acl", "remove", *roles)

    def test_health_names_what_a_user_may_not_check(self):
        self.assertIn("Not checked: the metadata quorum", self.text("cluster", "health", "--wait", "60", user="bob"))

    def test_acl_check_agrees_with_the_broker(self):
        topics, operations = ("logs-a", "logs-b", "other"), ("READ", "WRITE", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER")
        for topic in topics:
            self.create(topic)
        for words in ("anna --operation Read AlterConfigs --topic logs- --prefixed", "User:* --operation Read --topic logs-b --deny",
                      "anna --operation Write --topic logs-a --host 127.0.0.0/8", "anna --operation All --topic other --host ::1"):
            self.text("acl", "add", "--principal", *words.split())

        def predicted(topic, operation):
            return self.rows("acl", "check", "--principal", "anna", "--operation", operation, "--topic", topic, "--host", "127.0.0.1")["allowed"]

        def granted(topic, operation):
            [found] = anna.ask("Metadata", 9, Topics=[{"Name": topic}], IncludeTopicAuthorizedOperations=True)["Topics"]
            return not found["ErrorCode"] and bool(found["TopicAuthorizedOperations"] >> OPERATIONS[operation] & 1)

        self.becomes(lambda: len(self.rows("acl", "list", "--principal", "anna")), 4)
        cases = list(itertools.product(topics, operations))
        allowed = [case for case in cases if predicted(*case)]
        self.assertEqual(len(allowed), 6)
        with Client(self.brokers[0].at["SASL"]).plain("anna", "secret") as anna:
            self.becomes(lambda: [case for case in cases if granted(*case)], allowed)
        self.assertIn("super user", self.text("acl", "check", "--principal", "admin", "--operation", "Read", "--topic", "logs-b"))

        self.text("acl", "add", "--principal", "anna", "--operation", "Describe", "--cluster-resource")
        self.becomes(lambda: self.attempt("acl", "list", user="anna").returncode, DONE)
        verdict = self.rows("acl", "check", "--principal", "anna", "--operation", "Read", "--topic", "other", user="anna")
        self.assertEqual((verdict["allowed"], verdict["unknown"]), (False, ["host", "super.users"]))

    def test_kafka_acls_adds_lists_and_removes(self):
        self.text("kafka-acls", "--add", "--allow-principal", "User:kim", "--producer", "--consumer", "--topic", "kims", "--group", "kims")
        self.becomes(lambda: len(self.rows("acl", "list", "--principal", "kim")), 5)
        self.assertIn("--force", self.text("kafka-acls", "--remove", "--group", "kims", code=USAGE))
        self.text("kafka-acls", "--remove", "--force", "--group", "kims", "--operation", "Describe", code=USAGE)
        self.text("kafka-acls", "--remove", "--force", "--topic", "kims")
        self.becomes(lambda: self.text("kafka-acls", "--list", "--principal", "User:kim"),
                     "ACLs for principal `User:kim`\nCurrent ACLs for resource `ResourcePattern(resourceType=GROUP, name=kims, patternType=LITERAL)`:\n"
                     "\t(principal=User:kim, host=*, operation=READ, permissionType=ALLOW)\n\n")

    def test_a_new_password_replaces_the_old_one_for_each_mechanism(self):
        self.text("user", "set", "sam", input=b"\xef\xbb\xbfold one\r\n")
        self.text("user", "set", "sam", "--mechanism", "scram-sha-256", "--iterations", 5000, "--password", "old one")
        self.becomes(lambda: self.logs_in("sam", "old one") and self.logs_in("sam", "old one", "SCRAM-SHA-256"), True)
        self.text("user", "set", "sam", "--password-file", new_file("new\r\n".encode("utf-16")))
        self.becomes(lambda: self.logs_in("sam", "new") and self.logs_in("sam", "new", "SCRAM-SHA-256"), True)
        self.assertFalse(self.logs_in("sam", "old one"))
        self.assertEqual(self.rows("user", "list"), [{"name": "sam", "mechanisms": [{"mechanism": "SCRAM-SHA-256", "iterations": 5000},
                                                                                    {"mechanism": "SCRAM-SHA-512", "iterations": 4096}]}])
        self.text("user", "delete", "sam")
        self.becomes(lambda: self.logs_in("sam", "new") or self.logs_in("sam", "new", "SCRAM-SHA-256"), False)
        self.text("user", "delete", "sam", code=FAILED)

    def test_tokens_expire(self):
        with Client(self.brokers[0].at["SASL"]).plain("bob", "secret") as bob:
            token = bob.accepted("CreateDelegationToken", 3, MaxLifetimeMs=-1, Renewers=[{"PrincipalType": "User", "PrincipalName": "admin"}])
        self.becomes(lambda: [(one["id"], one["owner"]) for one in self.rows("user", "tokens")], [(token["TokenId"], "bob")])
        self.text("user", "expire-tokens", "bob")
        self.becomes(lambda: self.rows("user", "tokens"), [])

    def test_quotas_are_set_and_unset_and_names_stay_text(self):
        entity = ("--default-user", "--client-id", "\x1b[2J")
        said = self.text("quota", "set", *entity, "producer_byte_rate=1e6", "request_percentage=12.5")
        self.text("quota", "set", "--ip", "127.0.0.9", "connection_creation_rate=7")
        self.becomes(lambda: self.rows("quota", "list"),
                     [{"entity": {"user": None, "client-id": "\x1b[2J"}, "quotas": {"producer_byte_rate": 1_000_000, "request_percentage": 12.5}},
                      {"entity": {"ip": "127.0.0.9"}, "quotas": {"connection_creation_rate": 7}}])
        self.assertNotIn("\x1b", said + self.text("quota", "list") + self.text("user", "delete", "\x1b[2J", code=FAILED))
        self.text("quota", "unset", *entity, "producer_byte_rate", "request_percentage")
        self.becomes(lambda: len(self.rows("quota", "list")), 1)

    def test_records_move_to_other_brokers_and_the_preferred_one_leads(self):
        self.create("moves")
        lines = "".join(f"{number}\n" for number in range(1000))
        self.text("records", "produce", "moves", input=lines.encode())
        start = ("reassign", "start", "--topic", "moves", "--partition", 0, "--to")
        self.assertIn("broker 7", self.text(*start, "7", code=FAILED))
        self.assertEqual(self.rows(*start, "1,2", "--wait"), [{"topic": "moves", "partition": 0, "replicas": [1, 2], "previous": [0], "result": "completed"}])
        self.placed("moves", 1, [1, 2])
        self.assertIn("--allow-fewer-replicas", self.text(*start, "1", code=USAGE))
        self.assertIn("log_dirs", self.text("reassign", "start", "-f", new_file(plan("moves", [2, 1], log_dirs=["any", "/other"])), code=USAGE))
        directories = ["any", str(pathlib.Path(self.brokers[1].directory, "data"))]
        self.text("reassign", "start", "--wait", "-f", new_file(plan("moves", [2, 1], log_dirs=directories).encode("utf-16")))
        self.text("reassign", "elect", "--topic", "moves")
        self.placed("moves", 2, [2, 1])
        self.becomes(lambda: self.attempt("records", "consume", "moves", "--from", "beginning").stdout.decode(), lines)

    def test_a_throttled_move_is_listed_and_cancelled_and_ends_without_the_throttle(self):
        self.create("slow")
        self.text("records", "produce", "slow", input=(b"x" * 100_000 + b"\n") * 300)
        script = "kafka-reassign-partitions"
        proposal = self.text(script, "--generate", "--broker-list", "1", "--topics-to-move-json-file", new_file('{"topics": [{"topic": "slow"}]}'))
        file = new_file(proposal.splitlines()[-1])

        def step(*words, **options):
            return self.text(script, "--reassignment-json-file", file, *words, **options)

        self.assertIn("Successfully started partition reassignment for slow-0", step("--execute", "--throttle", 1000))
        self.becomes(lambda: self.rows("reassign", "list"), [{"topic": "slow", "partition": 0, "replicas": [1, 0], "adding": [1], "removing": [0]}])
        self.assertIn("slow-0: replicas: 1,0. adding: 1. removing: 0.", self.text(script, "--list"))
        self.assertIn("still in progress", step("--verify"))
        self.assertIn("--additional", step("--execute", code=FAILED))
        self.becomes(lambda: "throttled" in self.text("config", "describe", "--topic", "slow"), True)
        cancelled = self.attempt("reassign", "cancel", "--all", "-o", "json")
        self.assertEqual(json.loads(cancelled.stdout), [{"topic": "slow", "partition": 0, "result": "cancelled"}])
        self.assertIn(b"stays throttled", cancelled.stderr)
        self.placed("slow", 0, [0])
        self.assertIn("continues", self.text("reassign", "start", "-f", file, "--wait", "--timeout", 0, code=FAILED))
        self.assertIn("Successfully cancelled", step("--cancel"))
        self.placed("slow", 0, [0])
        self.becomes(lambda: "throttled" in self.text("config", "describe", "--topic", "slow") + self.text("config", "describe", "--broker", 1), False)
        step("--execute")
        self.placed("slow", 1, [1])
        self.assertIn("slow-0 is completed", step("--verify"))

    def succeeds(self, api, version, broker=0, **fields):
        return until(lambda: not any(error_codes(answer := self.ask(api, version, broker, **fields))) and answer, f"{api} succeeds")

    def test_only_a_hanging_transaction_is_found_and_aborted(self):
        self.create("ledger")
        coordinator = self.succeeds("FindCoordinator", 3, Key="live", KeyType=1)["NodeId"]
        live = self.succeeds("InitProducerId", 1, coordinator, TransactionalId="live", TransactionTimeoutMs=900_000)
        self.succeeds("AddPartitionsToTxn", 1, coordinator, V3AndBelowTransactionalId="live", V3AndBelowProducerId=live["ProducerId"],
                      V3AndBelowProducerEpoch=live["ProducerEpoch"], V3AndBelowTopics=[{"Name": "ledger", "Partitions": [0]}])
        for producer in ((777_777, 0, 0), (live["ProducerId"], live["ProducerEpoch"], 0)):  # No coordinator knows the first.
            records = batch([b"open"], attributes=TRANSACTIONAL, producer=producer)
            self.succeeds("Produce", 8, TransactionalId="live", Acks=-1, TimeoutMs=10_000,
                          TopicData=[{"Name": "ledger", "PartitionData": [{"Index": 0, "Records": records}]}])

        [listed] = self.rows("transaction", "list", "--open")
        self.assertEqual((listed["state"], listed["coordinator"], listed["partitions"]), ("Ongoing", coordinator, [{"topic": "ledger", "partition": 0}]))
        self.assertEqual(self.rows("transaction", "describe", "live"), listed)
        self.assertEqual([(one["topic"], one["producerId"], one["startOffset"]) for one in self.rows("transaction", "find-hanging")], [("ledger", 777_777, 0)])
        self.assertEqual(self.rows("transaction", "find-hanging", "--min-age", 2**31 - 1), [])
        abort = ("transaction", "abort", "--topic", "ledger", "--partition", 0, "--start-offset")
        self.assertIn("does not hang", self.text(*abort, 1, code=FAILED))
        self.assertIn("no open transaction", self.text(*abort, 5, code=FAILED))

        def stable_offset():
            asked = [{"Name": "ledger", "Partitions": [{"PartitionIndex": 0, "Timestamp": -1}]}]
            return self.succeeds("ListOffsets", 2, ReplicaId=-1, IsolationLevel=1, Topics=asked)["Topics"][0]["Partitions"][0]["Offset"]

        self.assertEqual(stable_offset(), 0)
        self.text(*abort, 0)
        self.becomes(stable_offset, 1)
        self.assertEqual(self.rows("transaction", "find-hanging"), [])

    def test_records_are_deleted_before_an_offset(self):
        self.create("trimmed")
        self.text("records", "produce", "trimmed", input=b"a\nb\nc\n")
        entry = {"topic": "trimmed", "partition": 0, "offset": 2}
        self.text("kafka-delete-records", "--offset-json-file", new_file(json.dumps({"partitions": [entry, {**entry, "partition": 9}]})), code=FAILED)
        self.assertEqual(self.offset("trimmed", "earliest"), "trimmed:0:0\n")
        self.text("kafka-delete-records", "--offset-json-file", new_file(json.dumps({"partitions": [entry]})))
        self.assertEqual([self.offset("trimmed", time) for time in ("earliest", -1, "latest-tiered")], ["trimmed:0:2\n", "trimmed:0:3\n", ""])

    def test_a_group_is_configured(self):
        self.text("kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", "billing", "--add-config", "consumer.session.timeout.ms=50000")
        self.becomes(lambda: "consumer.session.timeout.ms=50000" in self.text("kafka-configs", "--describe", "--group", "billing"), True)

    def test_the_configuration_of_a_broker_is_changed_at_that_broker(self):
        def changes():
            with urllib.request.urlopen(f"http://127.0.0.1:{self.brokers[2].http_port}/metrics", timeout=60) as page:
                return sum(map(int, re.findall(r'millrace_server_requests_total{api="IncrementalAlterConfigs"} (\d+)', page.read().decode())))

        key, before = "leader.replication.throttled.rate", changes()
        self.text("config", "set", "--broker", 2, f"{key}=1000000")
        self.text("kafka-configs", "--alter", "--broker", 2, "--add-config", f"{key}=2000000")
        self.text("config", "unset", "--broker", 2, key)
        self.becomes(changes, before + 3)

    def test_names_that_match_nothing_cause_a_warning(self):
        self.addCleanup(self.becomes, lambda: "User:zoe" in self.text("quota", "list"), False)
        self.addCleanup(self.text, "quota", "unset", "--user", "User:zoe", "producer_byte_rate")
        add = "acl add --operation Read --principal"
        for words in (f"{add} system:serviceaccount:shop:app --topic z", f"{add} zoe --topic y,z", f"{add} User:z* --topic z",
                      "kafka-acls --add --allow-principal user:zoe --topic z", "quota set --user User:zoe producer_byte_rate=1000"):
            with self.subTest(words):
                done = self.attempt(*words.split())
                self.assertEqual((done.returncode, done.stderr.count(b"warning")), (DONE, 1), done)
        self.assertEqual(self.attempt(*add.split(), "zoe", "--topic", "z").stderr, b"")
        self.assertIn("warning", self.text("user", "set", "User:zoe", code=USAGE))  # without a password

    def test_an_option_before_a_script_does_not_become_one_of_its_own(self):
        self.text("--cluster", "orders", "kafka-acls", "--add", "--allow-principal", "User:zoe", "--topic", "z", code=USAGE)

    def test_kafka_configs_ignores_no_entity_silently(self):
        self.text("kafka-configs", "--describe", "--group", "g", "--topic", "z", code=USAGE)
        self.assertIn(b"overrides", self.attempt("kafka-configs", "--describe", "--broker", 0, "--broker-defaults").stderr)

    def test_an_error_names_its_subject_once(self):
        self.assertEqual(self.text("cluster", "unregister", 77, code=FAILED).count("broker 77:"), 1)

    def test_mistakes_are_refused(self):
        add = ("acl", "add", "--principal", "eve", "--operation")
        for words in ((*add, "Any", "--topic", "t"), (*add, "Write", "--group", "g"), (*add, "Read", "--topic", "t*"), (*add, "Read"),
                      (*add, "Read", "--topic", "t", "--host", ""), ("quota", "set", "--user", "", "--default-client-id", "producer_byte_rate=1"),
                      ("quota", "set", "--user", "eve", "producer_byte_rate=1MB"), ("user", "set", "eve"), ("reassign", "cancel"),
                      ("user", "set", "eve", "--password-file", new_file("x" * 5000)), ("reassign", "start", "-f", new_file("{")),
                      ("reassign", "elect", "--topic", "t", "--partition", ""), ("cluster", "unregister", "")):
            self.text(*words, code=USAGE)


class MembershipTest(unittest.TestCase):
    def test_features_voters_and_brokers_change_in_a_cluster_without_an_authorizer(self):
        cluster = Cluster(2, 1)
        self.addCleanup(cluster.remove)
        first, second = cluster.start().brokers

        def rows(*words):
            """A change of the voters can cause an election, so the callers repeat what fails."""
            self.last = run(BINARIES / "millrace", *words, "-b", first.bootstrap, "-o", "json", check=False)
            return json.loads(self.last.stdout) if self.last.returncode == DONE else []

        def change(words, listing, **expected):
            def is_done():
                rows("cluster", *words)
                return any(expected.items() <= row.items() for row in rows("cluster", listing))

            until(is_done, lambda: f"{words} takes effect: {self.last}")

        self.assertIn("no authorizer", rows("acl", "check", "--principal", "eve", "--operation", "Alter", "--cluster-resource")["reason"])
        [top] = until(lambda: [row["max"] for row in rows("cluster", "features") if row["name"] == "millrace.version"], "the features are known")
        change(["set-feature", "millrace.version", top - 1, "--downgrade"], "features", name="millrace.version", level=top - 1)
        change(["set-feature", "millrace.version", top], "features", name="millrace.version", level=top)
        change(["add-voter", 1, "--address", second.properties["millrace_rpc_listener"]], "quorum", broker=1, role="voter")
        change(["remove-voter", 1], "quorum", broker=1, role="observer")
        second.stop()

        def is_unregistered():
            rows("cluster", "unregister", 1)
            with Client(first.bootstrap) as client:
                return [one["BrokerId"] for one in client.ask("DescribeCluster", 2, IncludeFencedBrokers=True)["Brokers"]] == [0]

        until(is_unregistered, lambda: f"the broker is gone: {self.last}")

    def test_health_names_a_stopped_broker_and_its_partitions_and_a_missing_controller(self):
        cluster = Cluster(2, 1, min_insync_replicas=1)
        self.addCleanup(cluster.remove)
        first, second = cluster.start().brokers

        def problems(broker, *options):
            self.last = run(BINARIES / "millrace", "cluster", "health", *options, "-b", broker.bootstrap, "-o", "json", check=False)
            found = {one["kind"]: [place["topic"] for place in one["partitions"]] for one in json.loads(self.last.stdout)["problems"]}
            self.assertEqual(self.last.returncode, FAILED if found else DONE)
            return found

        for topic in (("single", "-r", 1, "-p", 2), ("loose", "-r", 2, "-p", 1), ("strict", "-r", 2, "-p", 1, "--set", "min.insync.replicas=2")):
            run(BINARIES / "millrace", "topic", "create", *topic, "-b", first.bootstrap)
        second.stop()
        until(lambda: problems(first) == {"brokerDown": [], "withoutLeader": ["single"], "belowMinInSync": ["strict"], "notInSync": ["loose"]},
              lambda: f"the problems are named: {self.last}")
        second.start()
        self.assertEqual(problems(first, "--wait", "60s"), {})
        first.kill()
        self.assertIn("noController", problems(second))

    def test_a_voter_stays_if_the_quorum_needs_it_because_another_has_just_died(self):
        cluster = Cluster(3, 3)
        self.addCleanup(cluster.remove)
        brokers = cluster.start().brokers

        def known_leader():
            with Client(brokers[0].bootstrap) as client:
                answer = client.ask("DescribeQuorum", 1, Topics=[{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}])
            return not any(error_codes(answer)) and [answer["Topics"][0]["Partitions"][0]["LeaderId"]]

        def cluster_verb(*words):
            self.last = run(BINARIES / "millrace", "cluster", *words, "-b", brokers[leader].bootstrap, check=False)
            return self.last

        def is_dead_one_removed():
            cluster_verb("remove-voter", dead)
            return cluster_verb("quorum").stdout.count(b"voter") == 2

        [leader] = until(known_leader, "the quorum has a leader")
        dead, alive = {0, 1, 2} - {leader}
        brokers[dead].kill()
        until(lambda: b"1 of the 2 remaining voters" in cluster_verb("remove-voter", alive).stderr, lambda: f"it is refused: {self.last}")
        until(is_dead_one_removed, lambda: f"the dead voter is removed: {self.last}")


class RefusingPods(http.server.BaseHTTPRequestHandler):
    """An API server with a KafkaCluster whose ready pods refuse connections. It never answers for the namespace `silent`."""

    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def do_GET(self):
        self.server.paths.append(self.path)
        if "/portforward" in self.path:
            accept = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").encode()).digest()
            self.wfile.write(b"HTTP/1.1 101 Switching\r\nSec-WebSocket-Accept: " + base64.b64encode(accept) +
                             b"\r\n\r\n\x82\3\0\x84\x23\x82\3\1\x84\x23\x82\x13\1Connection refused")
            self.close_connection = True
        elif "/silent/" not in self.path:
            pods = [{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"pod-{i}", "namespace": "default"},
                     "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}} for i in range(3)]
            body = json.dumps({"metadata": {}, "items": pods if "/pods" in self.path else [kafka_cluster(9092)]}).encode()
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


def kafka_cluster(port):
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": "orders", "namespace": "default"},
            "spec": {"replicas": 1, "storage": {"type": "persistent-claim", "size": "1Gi"}, "listeners": [{"name": "plain", "port": port, "type": "internal"}]}}


class TargetTest(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), RefusingPods))
        self.api.paths = []
        threading.Thread(target=self.api.serve_forever, daemon=True).start()
        self.addCleanup(self.api.shutdown)
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.kubeconfig = new_file(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}], "users": [{"name": "u", "user": {}}],
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{self.api.server_port}"}}]}))

    def said(self, code, *words, program="millrace", bootstrap="", timeout=120):
        done = subprocess.run([BINARIES / program, *words], executable=BINARIES / "millrace", cwd=self.directory, capture_output=True, text=True,
                              timeout=timeout, env={**os.environ, "KUBECONFIG": str(self.kubeconfig), "MILLRACE_BOOTSTRAP": bootstrap})
        self.assertEqual(done.returncode, code, done)
        return done.stderr

    def test_selectors_are_neither_empty_nor_overridden_by_an_address(self):
        for option in ("--context", "--kubeconfig", "-n", "--cluster", "--as-user", "--listener"):
            for words in (("topic", "delete", "a", option, ""), ("topic", "delete", f"{option}=", "a", "b"), (f"{option}=", "topic", "delete", "a", "b"),
                          ("topic", "delete", "a", option, "c", "-b", self.address)):
                with self.subTest(words):
                    self.said(USAGE, *words, bootstrap=self.address)
        self.assertIn("is empty", self.said(FAILED, "topic", "list", "-b", "", bootstrap=self.address))

    def test_only_a_context_or_directory_leads_away_from_a_configured_address(self):
        settings = new_file(f"bootstrap.servers={self.address}\n")
        for program, option in itertools.product(("millrace", "kubectl-millrace"), ("-n", "--cluster", "--as-user", "--listener")):
            self.assertIn(self.address, self.said(USAGE, "topic", "list", option, "x", program=program, bootstrap=self.address))
            self.assertIn(self.address, self.said(USAGE, "topic", "list", option, "x", "--command-config", settings, program=program))
        self.assertIn(f"using {self.address}", self.said(FAILED, "topic", "list", program="kubectl-millrace", bootstrap=self.address))
        self.assertEqual(self.api.paths, [])

    def test_consume_takes_an_attached_namespace(self):
        self.said(FAILED, "records", "consume", "a", "-n=shop", "--context", "c", bootstrap=self.address)
        self.assertIn("/namespaces/shop/", self.api.paths[0])

    def test_other_pods_are_tried_if_a_ready_one_refuses(self):
        for words in (("topic", "list"), ("cluster", "quorum")):  # They use different clients.
            self.api.paths.clear()
            self.said(FAILED, *words, "--context", "c")
            self.assertEqual(set(re.findall(r"pod-\d", str(self.api.paths))), {"pod-0", "pod-1", "pod-2"})

    def test_completion_does_not_wait_for_a_silent_api_server(self):
        self.said(FAILED, "complete", "topic", "describe", "--context", "c", "-n", "silent", "", timeout=25)  # A request may take 30 s.

    def test_the_plugin_prefers_a_running_local_cluster_to_the_context(self):
        self.addCleanup(self.said, DONE, "local", "down")
        self.said(DONE, "local", "up", "-f", new_file(json.dumps(kafka_cluster(free_ports(1)[0]))), "--detach", "--no-console")
        self.assertIn("local cluster", self.said(DONE, "topic", "list", program="kubectl-millrace"))
        self.assertEqual(self.api.paths, [])


if __name__ == "__main__":
    unittest.main()
