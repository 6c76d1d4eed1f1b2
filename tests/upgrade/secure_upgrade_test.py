"""Three brokers of a release without security are upgraded, and turn on TLS, logins and ACLs while clients see no error.

The first run compiles the broker of that release.
"""

import contextlib
import socket
import unittest

from tests.upgrade import released_broker
from tests.support.harness import Broker, Cluster, until
from tests.clients.logins import Login
from tests.support.secure import AUTHORIZER, Client, Keys, acl, add_listeners, error_codes

from tests.support import history

OLD_PROGRAM = released_broker.build("0e69e02")
LEVEL_WITH_USERS = 4
PARTITIONS = 3
PAUSE_SECONDS_MAX = 10  # without an acknowledgement in a partition; a longer pause counts as an outage
TOPIC_AUTHORIZATION_FAILED = 29
AUTHORITY, PEERS = Keys("/CN=authority"), Keys("/CN=brokers")


class SecureUpgrade(unittest.TestCase):
    def setUp(self):
        self.cluster, self.histories, self.is_plain = Cluster(), [], True
        self.addCleanup(self.cluster.remove)
        self.brokers = self.cluster.brokers
        for broker in self.brokers:
            broker.program = OLD_PROGRAM
        self.cluster.start()

    def connect(self, broker, user):
        return Client(broker.at["SECURE"], AUTHORITY).scram(user, f"{user}-password")

    def admin(self, broker):
        return Client(broker.bootstrap) if self.is_plain else self.connect(broker, "admin")

    @contextlib.contextmanager
    def traffic(self, topic, bootstrap, login=None):
        """A producer, a consumer and a group. At the end, no record and no commit may be lost, repeated or out of order."""
        with history.traffic(topic, PARTITIONS, lambda: bootstrap, self.cluster.logs, login, group_id=topic) as told:
            self.histories.append(told)
            yield told
            self.histories.remove(told)

    def check_traffic(self, step):
        for told in self.histories:
            told.wait_for_acks(10, self.cluster.logs)
            self.assertEqual(told.wrong, [], step)
            self.assertLess(told.longest(), PAUSE_SECONDS_MAX, step)

    def roll(self, step, properties=None, change=lambda broker: None):
        print(step, flush=True)
        for broker in self.brokers:
            self.assertEqual(broker.stop(), 0, broker.log())
            self.check_traffic(step)
            broker.properties.update(properties or {})
            change(broker)
            with self.admin(broker.start()) as admin:
                until(lambda admin=admin: all(len(partition["IsrNodes"]) == len(self.brokers) for topic in admin.ask("Metadata", 12, Topics=None)["Topics"]
                                              for partition in topic["Partitions"]), lambda: f"all replicas are in sync {self.cluster.logs()}")
            self.check_traffic(step)

    def upgrade(self):
        self.roll("this release", change=lambda broker: setattr(broker, "program", Broker.program))
        with self.admin(self.brokers[0]) as admin:
            admin.accepted("UpdateFeatures", 2, timeoutMs=9000, FeatureUpdates=[{"Feature": "millrace.version", "MaxVersionLevel": LEVEL_WITH_USERS}])

    def encrypt_between_brokers(self):
        keys = {"millrace.rpc.ssl.keystore.location": Keys("/CN=peer", PEERS).store, "millrace.rpc.ssl.truststore.location": PEERS.certificate}
        for mode in ("allow", "prefer", "require"):
            self.roll(f"TLS between brokers: {mode}", {**keys, "millrace.rpc.tls.mode": mode})

    def add_secure_listener(self):
        self.roll("a listener with SASL_SSL", {"ssl.keystore.location": Keys("/CN=broker", AUTHORITY).store, "sasl.enabled.mechanisms": "SCRAM-SHA-512"},
                  lambda broker: add_listeners(broker, SECURE="SASL_SSL"))
        with self.admin(self.brokers[0]) as admin:
            for user in ("admin", "shop", "guest"):
                admin.set_password(user, f"{user}-password")
        return Login(",".join(broker.at["SECURE"] for broker in self.brokers), str(AUTHORITY.certificate), "SCRAM-SHA-512", "shop", "shop-password")

    def add_acls(self):
        # Brokers take ACLs only with an authorizer. So it must allow everything until they exist.
        self.roll("the authorizer", {"authorizer.class.name": AUTHORIZER, "super.users": "User:admin;User:ANONYMOUS", "allow.everyone.if.no.acl.found": "true"})
        with self.connect(self.brokers[0], "admin") as admin:
            admin.allow(acl("shop", "WRITE", "TOPIC", "secure"), acl("shop", "READ", "TOPIC", "secure"), acl("shop", "READ", "TOPIC", "plain"),
                        acl("shop", "READ", "GROUP"))

    def remove_plain_listener(self):
        self.is_plain = False
        self.roll("no plain listener", {"super.users": "User:admin", "allow.everyone.if.no.acl.found": "false"},
                  lambda broker: broker.properties.update({"listeners": f"SECURE://{broker.at['SECURE']}", "listener.security.protocol.map": "SECURE:SASL_SSL"}))

    def test_an_upgraded_cluster_turns_on_tls_logins_and_acls_without_an_error_or_a_lost_record(self):
        with contextlib.ExitStack() as until_the_end:
            with self.traffic("plain", self.cluster.bootstrap) as plain:
                self.upgrade()
                self.encrypt_between_brokers()
                login = self.add_secure_listener()
                until_the_end.enter_context(self.traffic("secure", login.bootstrap, login.for_librdkafka()))
                self.add_acls()
            self.remove_plain_listener()
        kept = history.read_all(login.bootstrap, "plain", PARTITIONS, **login.for_librdkafka())
        self.assertTrue(kept == plain.seen, "the records from the plain listener have changed")
        for broker in self.brokers:
            self.assertRaises(ConnectionRefusedError, socket.create_connection, (broker.host, broker.kafka_port))
            with self.connect(broker, "guest") as guest:
                for topic in ("secure", "without-acls"):
                    self.assertIn(TOPIC_AUTHORIZATION_FAILED, error_codes(guest.ask("Metadata", 12, Topics=[{"Name": topic}])))


if __name__ == "__main__":
    unittest.main()
