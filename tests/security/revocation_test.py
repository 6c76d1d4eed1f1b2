"""Access ends when its credential does, also on open connections. Guards that are set up wrongly stay closed."""

import base64
import json
import socket
import unittest

from tests.support.harness import Cluster, run, until
from tests.support.secure import Client, Issuer, Keys, Refused, acl, add_listeners, error_codes, key_set, new_file, replace
from tests.security.security_test import ANNA, AUTHORITY, BROKEN, ISSUERS, LISTENERS, SERVER, SecureTest, properties
from tests.support.batches import batch

INVALID_CONFIG, TOPIC_DENIED, CLUSTER_DENIED = 40, 29, 31


def is_open(client):
    try:
        return bool(client.ask("Metadata", 12)["Brokers"])
    except BROKEN:
        return False


def create(client, name):
    return error_codes(client.ask("CreateTopics", 4, Topics=[{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}], timeoutMs=9000))


def alter(client, resource_type, name, key, value):
    resources = [{"ResourceType": resource_type, "ResourceName": name, "Configs": [{"Name": key, "Value": value}]}]
    return error_codes(client.ask("IncrementalAlterConfigs", 1, Resources=resources))


class OpenConnections(SecureTest):
    def ends(self, client):
        until(lambda: not is_open(client), "the connection ends", 10)

    def token_login(self, owner):
        token = owner.accepted("CreateDelegationToken", 3, MaxLifetimeMs=-1)
        return token, (token["TokenId"], base64.b64encode(token["Hmac"]).decode(), "SCRAM-SHA-256", ",tokenauth=true")

    def test_a_deleted_user_loses_its_connections_and_its_tokens(self):
        self.start()
        self.admin.set_password("sam", "right")
        sam = self.connect("SASL").scram("sam", "right")
        _, login = self.token_login(sam)
        worker = self.connect("SASL").scram(*login)
        for mechanism in (1, 2):
            self.admin.ask("AlterUserScramCredentials", 0, Deletions=[{"Name": "sam", "Mechanism": mechanism}])
        self.ends(sam)
        self.ends(worker)
        self.assertRaises(Refused, self.connect("SASL").scram, *login)
        self.assertTrue(is_open(self.admin))

    def test_the_former_holder_of_a_user_gets_no_token(self):
        self.start()
        self.admin.set_password("sam", "old")
        former, other = (self.connect("SASL").scram("sam", "old") for _ in range(2))
        self.token_login(former)
        self.assertTrue(is_open(other))
        self.admin.set_password("sam", "new")
        self.assertRaises(BROKEN, self.token_login, former)
        self.assertRaises(BROKEN, other.ask, "DescribeDelegationToken", 3, Owners=None)

    def test_a_login_ends_when_another_namespace_takes_its_user_over(self):
        self.start()
        self.admin.set_password("sam", "same")
        self.admin.accepted("PutUser", 0, Name="sam", Owner="shop/sam", FormerOwner="-")
        former = self.connect("SASL").scram("sam", "same")
        self.admin.accepted("PutUser", 0, Name="sam", Owner="shop/renamed", FormerOwner="shop/sam")
        self.assertTrue(is_open(former))
        self.admin.accepted("PutUser", 0, Name="sam", Owner="kafka/sam", FormerOwner="shop/renamed")
        self.assertRaises(BROKEN, former.ask, "Fetch", 12)
        self.assertTrue(is_open(self.connect("SASL").scram("sam", "same")))

    def test_an_expired_delegation_token_ends_its_connections(self):
        self.start()
        token, login = self.token_login(self.admin)
        worker = self.connect("SASL").scram(*login)
        self.admin.accepted("RenewDelegationToken", 2, Hmac=token["Hmac"], RenewPeriodMs=500)
        self.ends(worker)

    def test_an_emptied_key_set_ends_the_connections_of_its_tokens(self):
        self.start({"sasl.oauthbearer.jwks.endpoint.refresh.ms": "1000"})
        client = self.connect("SASL").bearer(ISSUERS[0].token())
        replace(self.broker.properties["sasl.oauthbearer.jwks.endpoint.url"].removeprefix("file://"), key_set())
        self.ends(client)
        self.assertRaises(Refused, self.connect("SASL").bearer, ISSUERS[0].token())

    def test_a_revoked_certificate_ends_its_connections_while_an_issuer_of_tokens_hangs(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.start({"sasl.oauthbearer.jwks.endpoint.url": f"http://127.0.0.1:{silent.getsockname()[1]}/keys",
                        "sasl.oauthbearer.jwks.endpoint.refresh.ms": "1000"})
            stolen, other = self.connect("MUTUAL", ANNA), self.connect("MUTUAL", Keys("/O=shop/CN=Ben", AUTHORITY))
            self.assertTrue(is_open(stolen) and is_open(other))
            replace(self.broker.properties["ssl.truststore.location"], AUTHORITY.certificate.read_text() + AUTHORITY.revocation_of(ANNA))
            self.ends(stolen)
            self.assertTrue(is_open(other))


class RevocationLists(SecureTest):
    def test_a_list_in_der_counts(self):
        revoked = run("openssl", "crl", "-outform", "DER", input=AUTHORITY.revocation_of(ANNA).encode()).stdout
        self.start({"ssl.truststore.location": new_file(AUTHORITY.certificate.read_bytes() + revoked)})
        self.assertFalse(self.is_served("MUTUAL", ANNA))
        self.assertTrue(self.is_served("MUTUAL", Keys("/O=shop/CN=Ben", AUTHORITY)))

    def test_each_level_of_a_chain_has_its_list(self):
        good, bad = (Keys(f"/CN={name}", AUTHORITY, is_authority=True) for name in ("good", "bad"))
        valid, revoked, orphan = (Keys(f"/O=shop/CN={name}", issuer) for name, issuer in (("a", good), ("b", good), ("c", bad)))
        trusted = "".join(keys.certificate.read_text() for keys in (AUTHORITY, good, bad))
        self.start({"ssl.truststore.location": new_file(trusted + AUTHORITY.revocation_of(bad) + good.revocation_of(revoked))})
        self.assertEqual([self.is_served("MUTUAL", keys) for keys in (valid, revoked, orphan)], [True, False, False])


class Guards(SecureTest):
    def test_the_broker_does_not_start_with_a_guard_that_would_stay_open(self):
        shared = {"millrace.rpc.tls.mode": "require", "millrace.rpc.ssl.keystore.location": SERVER.store,
                  "millrace.rpc.ssl.truststore.location": AUTHORITY.certificate}
        for message, changes in {"CA of their own": shared, "turn on TLS": {"millrace.http.ssl.client.auth": "required"}}.items():
            with self.subTest(message), self.assertRaisesRegex(AssertionError, f"(?s)exited.*{message}"):
                self.start(changes)

    def test_a_listener_may_trust_the_ca_of_the_brokers_beside_its_own(self):
        brokers = Keys("/CN=brokers")
        self.start({"millrace.rpc.tls.mode": "require", "millrace.rpc.ssl.keystore.location": Keys("/CN=peer", brokers).store,
                    "millrace.rpc.ssl.truststore.location": brokers.certificate,
                    "ssl.truststore.location": new_file(AUTHORITY.certificate.read_text() + brokers.certificate.read_text())})
        self.assertIn("also trusts the clients", self.broker.log())

    def test_permissions_on_all_topics_change_neither_offsets_nor_owners(self):
        self.start()
        self.admin.allow(acl("paul", "ALL", "TOPIC"))
        until(lambda: self.admin.ask("FindCoordinator", 3, Key="g")["ErrorCode"] == 0, "the topic of offsets exists")
        paul = self.connect("SASL").plain("paul", "paul pass")
        paul.client_id = b"__admin_client"
        topics = [{"Name": "__consumer_offsets", "PartitionData": [{"Records": batch([b"x"])}]}]
        self.assertEqual(error_codes(paul.ask("Produce", 8, TransactionalId=None, Acks=1, TimeoutMs=9000, TopicData=topics)), {TOPIC_DENIED})
        self.assertEqual(create(paul, "t"), {0})
        self.assertEqual(alter(paul, 2, "t", "millrace.owner.namespace", "shop"), {CLUSTER_DENIED})
        self.assertEqual(alter(self.admin, 2, "t", "millrace.owner.namespace", "shop"), {0})

    def test_tokens_have_the_forms_of_the_standard_and_valid_keys_and_claims(self):
        good, encrypting = ISSUERS[1], Issuer("ES256")
        keys = new_file(json.dumps({"keys": [good.public_key(), {**encrypting.public_key(), "key_ops": ["encrypt"]}]}))
        self.start({"sasl.oauthbearer.jwks.endpoint.url": f"file://{keys}"})
        for header, scheme in (("y,,", "Bearer "), ("n,a=a=2Cb,", "Bearer "), ("n,,", "bearer   ")):
            client = self.connect("SASL")
            client.accepted("SaslHandshake", 1, Mechanism="OAUTHBEARER")
            self.assertEqual(client.say(f"{header}\1auth={scheme}{good.token(sub='a,b')}\1\1"), "")
        for token in (encrypting.token(), good.token(nbf="4102444800"), good.token(sub="millrace:operator")):
            self.assertRaises(Refused, self.connect("SASL").bearer, token)

    def test_the_first_user_and_a_truststore_without_a_password_work(self):
        store = run("openssl", "pkcs12", "-export", "-nokeys", "-nomac", "-certpbe", "NONE", "-passout", "pass:", "-in", AUTHORITY.certificate).stdout
        self.start({"millrace.sasl.scram.initial.users": "first=word", "ssl.truststore.location": new_file(store), "ssl.truststore.password": "changeit"})
        self.assertTrue(self.is_served("MUTUAL", ANNA))
        self.assertTrue(is_open(self.connect("SECURE").scram("first", "word")))
        self.assertRaises(Refused, self.connect("SECURE").scram, "first", "other")

    def test_a_limit_that_admits_no_client_is_refused(self):
        self.start()
        for key in ("max.connections", "max.connections.per.ip"):
            self.assertEqual(alter(self.admin, 4, "", key, "0"), {INVALID_CONFIG})
        self.assertEqual(alter(self.admin, 4, "", "max.connections.per.ip.overrides", "127.0.0.1:9"), {0})
        self.assertEqual(alter(self.admin, 4, "", "max.connections.per.ip", "0"), {0})
        self.assertEqual(alter(self.admin, 4, "", "max.connections.per.ip.overrides", "127.0.0.1:0"), {INVALID_CONFIG})


class AuditLog(SecureTest):
    def test_it_has_administration_without_an_authorizer_and_after_a_large_request_but_no_refused_value(self):
        self.start({"authorizer.class.name": ""})
        self.assertEqual(create(self.admin, "t"), {0})
        self.assertEqual(alter(self.admin, 2, "t", "retention.ms", "a-password"), {INVALID_CONFIG})
        self.admin.ask("DeleteGroups", 1, GroupsNames=[f"g{number}" for number in range(12_000)])
        self.admin.ask("DeleteTopics", 3, TopicNames=["t"], TimeoutMs=9000)
        self.audit(api="DeleteTopics", resource="t")
        self.assertNotIn("a-password", self.broker.properties["millrace.audit.log.location"].read_text())


class MixedCluster(unittest.TestCase):
    def test_a_controller_without_an_authorizer_enforces_the_acls_of_the_clients_broker(self):
        cluster = Cluster(count=2, voters=1, **properties())
        self.addCleanup(cluster.remove)
        for broker in cluster.brokers:
            add_listeners(broker, **LISTENERS)
        cluster.brokers[0].properties["authorizer.class.name"] = ""
        cluster.start()
        with Client(cluster.brokers[1].at["SASL"]) as admin, Client(cluster.brokers[1].at["SASL"]) as paul:
            self.assertEqual(create(paul.plain("paul", "paul pass"), "t"), {TOPIC_DENIED})
            self.assertEqual(create(admin.plain("admin", "admin pass"), "t"), {0})


if __name__ == "__main__":
    unittest.main()
