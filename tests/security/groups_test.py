"""A claim of an OAuth token gives the user groups, which ACLs, the registry, the audit log and `millrace acl check` understand."""

import itertools
import json
import time
import unittest

from tests.schemas.support import Rest

from confluent_kafka import Producer
from tests.security.security_test import AUTHORITY, BROKEN, ISSUERS, LISTENERS, SecureTest, properties, write
from tests.support.harness import BINARIES, Cluster, free_ports, run, until
from tests.support.secure import Client, Refused, acl, add_listeners, error_codes, new_file

CLAIM = "millrace.sasl.oauthbearer.groups.claim.name"
TOPIC_DENIED, TOKEN_NOT_ALLOWED, SHARE_SESSION_NOT_FOUND = 29, 64, 122
RENEWAL_PAUSE_SECONDS = 1.05  # A connection may authenticate again once a second.
token = ISSUERS[1].token


def of_group(group, operation, name="t", denies=False):
    return {**acl("", operation, "TOPIC", name), "Principal": f"Group:{group}", "PermissionType": 2 if denies else 3}


def create(client, name):
    return error_codes(client.ask("CreateTopics", 5, timeoutMs=9000, Topics=[{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}]))


class Groups(SecureTest):
    def open(self, claim="groups"):
        self.start({CLAIM: claim})
        self.assertEqual(create(self.admin, "t"), {0})
        self.admin.allow(of_group("dev", "WRITE"), of_group("dev", "READ"), of_group("interns", "ALL", denies=True), acl("paul", "WRITE", "TOPIC", "t"))

    def login(self, **claims):
        return self.connect("SASL").bearer(token(**claims))

    def test_a_group_gives_permissions_and_a_denial_for_any_group_wins(self):
        self.open()
        many = [f"g{number}" for number in range(999)]
        for claims in ({"groups": ["dev"]}, {"groups": "dev"}, {"groups": ["dev", *many]}, {"sub": "paul", "groups": None}):
            self.assertEqual(write(self.login(**claims), "t"), 0, claims)
        for claims in ({}, {"groups": []}, {"groups": ["Dev", "Group:dev", "paul", "User:paul", "*"]}, {"groups": "x,dev"}, {"sub": "dev"},
                       {"sub": "Group:dev"}, {"roles": ["dev"]}, {"groups": ["interns", "dev", "other"]}, {"sub": "paul", "groups": ["interns"]}):
            self.assertEqual(write(self.login(**claims), "t"), TOPIC_DENIED, claims)
        self.assertEqual(self.audit(event="denied", user="olga", groups="interns")["groups"], ["dev", "interns"])

    def test_without_the_property_a_token_gives_no_group(self):
        self.open(claim="")
        self.assertEqual(write(self.login(groups=["dev"]), "t"), TOPIC_DENIED)

    def test_a_claim_may_be_nested_and_have_dots_in_its_names(self):
        self.open(claim="resource_access.shop.kafka.roles")
        self.assertEqual(write(self.login(resource_access={"shop": {}, "shop.kafka": {"roles": ["dev"]}}), "t"), 0)
        self.assertEqual(write(self.login(**{"resource_access.shop.kafka.roles": ["dev"]}), "t"), 0)
        self.assertEqual(write(self.login(resource_access=["dev"], roles=["dev"]), "t"), TOPIC_DENIED)
        for name in ("resource_access", "resource_access.shop.kafka", "resource_access.shop.kafka.roles"):
            self.assertRaises(Refused, self.login, sub="paul", _claim_names={name: "src1"})
        self.assertEqual(write(self.login(_claim_names={"resource": "src1", "roles": "src1"}), "t"), TOPIC_DENIED)

    def test_a_token_that_may_hide_a_group_does_not_log_in(self):
        self.open()
        for cause, claims in (("not a list", {"groups": ["dev", 7]}), ("not a list", {"groups": {"name": "interns"}}),
                              ("more than 1000", {"groups": [str(number) for number in range(1001)]}),
                              ("too many groups", {"_claim_names": {"groups": "src1"}}), ("too many groups", {"hasgroups": True}),
                              ("too many groups", {"groups": [], "_claim_names": {"groups": "src1"}}),
                              ("too many groups", {"groups": [], "hasgroups": True})):
            with self.subTest(cause):
                self.assertRaises(Refused, self.login, sub="paul", **claims)
                self.audit(event="login_failed", detail=cause)
        self.assertEqual(write(self.login(groups=[], hasgroups=False), "t"), TOPIC_DENIED)

    def test_a_reauthentication_changes_the_groups_of_an_open_connection(self):
        self.open()
        client = self.login(groups=["dev"])
        for groups, code in (([], TOPIC_DENIED), (["dev"], 0), (["dev", "interns"], TOPIC_DENIED)):
            client.bearer(token(groups=groups))
            self.assertEqual(write(client, "t"), code, groups)
            time.sleep(RENEWAL_PAUSE_SECONDS)

    def test_a_fetch_session_ends_with_the_group(self):
        self.open()
        client = self.login(groups=["dev"])
        first = client.ask("Fetch", 12, ReplicaId=-1, MaxBytes=9999, SessionEpoch=0, Topics=[{"Topic": "t", "Partitions": [{"PartitionMaxBytes": 9999}]}])
        self.assertEqual(write(client, "t"), 0)
        answer = client.bearer(token()).ask("Fetch", 12, ReplicaId=-1, MaxBytes=9999, SessionId=first["SessionId"], SessionEpoch=1)
        self.assertEqual(error_codes(answer["Responses"]), {TOPIC_DENIED})

    def test_a_share_session_ends_with_a_connection_whose_groups_have_changed(self):
        self.open()
        self.admin.allow(acl("olga", "READ", "GROUP"))
        client, epochs = self.login(groups=["dev"]), itertools.count()

        def step(sender):
            return sender.ask("ShareFetch", 1, GroupId="q", MemberId="m", ShareSessionEpoch=next(epochs))["ErrorCode"]

        self.assertEqual(step(client), 0)
        self.assertEqual(step(client.bearer(token(groups=[]))), 0)
        client.socket.close()
        until(lambda: step(self.admin) == SHARE_SESSION_NOT_FOUND, "the session ends")

    def test_a_connection_that_changes_its_groups_behind_a_waiting_request_is_closed(self):
        self.open()
        for groups, stays in ((["dev"], True), ([], False)):
            client = self.login(groups=["dev"])
            client.request("Fetch", 12, ReplicaId=-1, MaxWaitMs=2000, MinBytes=1, MaxBytes=9999, SessionEpoch=-1,
                        Topics=[{"Topic": "t", "Partitions": [{"PartitionMaxBytes": 9999}]}])
            client.request("SaslHandshake", 1, Mechanism="OAUTHBEARER")
            client.request("SaslAuthenticate", 2, AuthBytes=f"n,,\1auth=Bearer {token(groups=groups)}\1\1".encode())
            client.request("Metadata", 12)
            if stays:
                self.assertIn(b"127.0.0.1", [client.receive()[1] for _ in range(4)][-1])
            else:
                self.assertRaises(BROKEN, lambda client=client: [client.receive() for _ in range(4)])

    def test_librdkafka_loses_its_permission_with_its_next_token(self):
        self.open()
        groups, results = ["dev"], []
        producer = Producer({"bootstrap.servers": self.broker.at["SASL"], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                             "oauth_cb": lambda _: (token(groups=groups, exp=int(time.time()) + 4), time.time() + 2), "log_level": 0})

        def deliver():
            producer.produce("t", b"x", on_delivery=lambda error, _: results.append(error.code() if error else 0))
            producer.flush(10)
            return results[-1]

        self.assertEqual(deliver(), 0)
        groups.clear()
        until(lambda: deliver() == TOPIC_DENIED, "the write is denied")

    def test_a_delegation_token_is_no_way_around_a_denial(self):
        self.open()
        older = self.connect("SASL").plain("paul", "paul pass").accepted("CreateDelegationToken", 3, MaxLifetimeMs=-1)
        for groups in (["interns"], []):
            paul = self.login(sub="paul", groups=groups)
            self.assertEqual(paul.ask("CreateDelegationToken", 3, MaxLifetimeMs=-1)["ErrorCode"], TOKEN_NOT_ALLOWED)
            self.assertEqual(paul.ask("RenewDelegationToken", 2, Hmac=older["Hmac"], RenewPeriodMs=9999)["ErrorCode"], TOKEN_NOT_ALLOWED)
        ends = [paul.accepted("ExpireDelegationToken", 2, Hmac=older["Hmac"], ExpiryTimePeriodMs=period)["ExpiryTimestampMs"] for period in (600_000, 900_000)]
        self.assertLess(ends[0], older["ExpiryTimestampMs"])
        self.assertEqual(ends[1], ends[0])
        paul.accepted("ExpireDelegationToken", 2, Hmac=older["Hmac"], ExpiryTimePeriodMs=-1)

    def test_the_operators_request_gives_acls_to_the_group_and_not_to_a_user_of_its_name(self):
        self.open()
        rule = {"ResourceType": 2, "ResourceName": "t", "PatternType": 3, "Host": "*", "Operation": 4, "PermissionType": 3}
        group = {"Name": "Group:ops", "Owner": "default/ops", "Acls": [rule]}
        for wrong in ({"Name": "User:*"}, {"Aliases": ["oauth:olga"]}):
            self.assertRaises(Refused, self.admin.accepted, "PutUser", 0, Intent=4, **{**group, **wrong})
        self.admin.accepted("PutUser", 0, Intent=4, **group)
        self.assertEqual([write(self.login(**claims), "t") for claims in ({"groups": ["ops"]}, {"sub": "Group:ops"})], [0, TOPIC_DENIED])
        self.admin.accepted("PutUser", 0, Intent=1, Name="Group:ops", Owner="default/ops")
        self.assertEqual(write(self.login(groups=["ops"]), "t"), TOPIC_DENIED)

    def test_the_list_of_owned_users_continues_after_a_name(self):
        self.open()
        for name in ("shop.a", "shop.b"):
            self.admin.accepted("PutUser", 0, Name=name, Owner=f"shop/{name}")
        listed = self.admin.accepted("PutUser", 0, Intent=3, Name="shop.a")["Outsiders"]
        self.assertEqual([one["Name"] for one in listed], ["shop.b"])

    def test_the_command_predicts_what_the_broker_decides(self):
        self.open()
        settings = new_file('security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=x required username="admin" password="admin pass";')
        self.assertEqual(create(self.admin, "t.diverged.1"), {0})  # Saved records also need the permission for their topic.
        self.admin.allow(of_group("dev", "WRITE", "*"))
        logins = ("olga", ["dev"]), ("olga", ["dev", "interns"]), ("paul", ["interns"]), ("paul", ["x"]), ("dev", ["x"])
        for topic, (user, groups) in itertools.product(("t", "t.diverged.1"), logins):
            done = run(BINARIES / "millrace", "acl", "check", "-b", self.broker.at["SASL"], "--command-config", settings, "-o", "json", "--principal", user,
                       "--operation", "Write", "--topic", topic, "--member-of", *groups)
            verdict = json.loads(done.stdout)
            self.assertEqual((verdict["allowed"], verdict["unknown"]), (write(self.login(sub=user, groups=groups), topic) == 0, []), verdict)


class OtherBrokers(unittest.TestCase):
    def test_the_controller_and_the_leader_of_the_registry_know_the_groups(self):
        cluster = Cluster(count=2, voters=1, default_replication_factor="2", min_insync_replicas="1", **properties(), **{CLAIM: "groups"})
        self.addCleanup(cluster.remove)
        ports = free_ports(2)
        for broker, port in zip(cluster.brokers, ports, strict=True):
            add_listeners(broker, **LISTENERS).properties["millrace.schemas.listener"] = f"127.0.0.1:{port}"
        cluster.start()

        def login(**claims):
            client = Client(cluster.brokers[1].at["SASL"])
            self.addCleanup(client.socket.close)
            return client.bearer(token(**claims))

        login(sub="admin").allow(of_group("dev", "ALL", "*"), of_group("interns", "ALL", "*", denies=True), acl("paul", "ALL", "TOPIC"))
        self.assertEqual(create(login(groups=["dev"]), "t"), {0})
        self.assertEqual(create(login(sub="paul", groups=["interns"]), "u"), {TOPIC_DENIED})
        self.assertEqual(login(sub="paul").ask("CreateDelegationToken", 3, MaxLifetimeMs=-1)["ErrorCode"], TOKEN_NOT_ALLOWED)
        for port in ports:
            member, intern = (Rest(port, "Bearer " + token(**claims), AUTHORITY) for claims in ({"groups": ["dev"]}, {"sub": "paul", "groups": ["interns"]}))
            until(lambda member=member, port=port: member.offer(f"t{port}-value", '"int"')[0] == 200, "the member registers a schema")
            self.assertEqual(intern.offer(f"t{port}-key", '"int"')[0], 40301)


if __name__ == "__main__":
    unittest.main()
