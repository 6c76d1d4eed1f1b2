"""What each client library must do on a secure broker. The test of a library inherits from Logins."""

import dataclasses
import os
from concurrent.futures import ThreadPoolExecutor

from tests.support.harness import run, until
from tests.support.secure import AUTHORIZER, Client, Issuer, Keys, acl, error_codes, key_set, new_file, secure_broker

CERTIFICATE = "certificate"
USERS = {"PLAIN": "paul", "SCRAM-SHA-256": "sam", "SCRAM-SHA-512": "sue", "OAUTHBEARER": "olga", CERTIFICATE: "CN=anna"}
RECORDS = 200  # as in the clients' programs
PROGRAM_SECONDS_MAX = 100


@dataclasses.dataclass
class Login:
    """`secret` is a password, a token, or the path of a PEM file with a key and its certificate."""

    bootstrap: str
    authority: str
    way: str
    user: str
    secret: str

    def for_librdkafka(self):
        settings = {"bootstrap.servers": self.bootstrap, "ssl.ca.location": self.authority}
        if self.way == CERTIFICATE:
            return {**settings, "security.protocol": "SSL", "ssl.key.location": self.secret, "ssl.certificate.location": self.secret}
        return {**settings, "security.protocol": "SASL_SSL", "sasl.mechanism": self.way, "sasl.username": self.user, "sasl.password": self.secret}

    def for_java(self):
        settings = {"bootstrap.servers": self.bootstrap, "ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority}
        if self.way == CERTIFICATE:
            return {**settings, "security.protocol": "SSL", "ssl.keystore.type": "PEM", "ssl.keystore.location": self.secret}
        settings |= {"security.protocol": "SASL_SSL", "sasl.mechanism": self.way}
        package = "org.apache.kafka.common.security"
        if self.way == "OAUTHBEARER":
            return {**settings, "sasl.jaas.config": f"{package}.oauthbearer.OAuthBearerLoginModule required;",
                    "sasl.login.callback.handler.class": f"{package}.oauthbearer.OAuthBearerLoginCallbackHandler",
                    "sasl.oauthbearer.token.endpoint.url": f"file://{new_file(self.secret)}"}
        module = "plain.Plain" if self.way == "PLAIN" else "scram.Scram"
        return {**settings, "sasl.jaas.config": f'{package}.{module}LoginModule required username="{self.user}" password="{self.secret}";'}

    def failure_of(self, *command, topic):
        """Runs a program that finds the login and the topic in its environment. Returns its output if it fails."""
        variables = [f"LOGIN_{name.upper()}={value}" for name, value in {**dataclasses.asdict(self), "topic": topic}.items()]
        done = run("env", *variables, *command, input=b"", timeout=PROGRAM_SECONDS_MAX, check=False)
        return f"exit code {done.returncode}\n{(done.stdout + done.stderr).decode(errors='replace')}" if done.returncode else None


class Logins:
    """Each way to log in has a user of its own, who gets only the rights that a producer and a consumer need."""

    ways = list(USERS)
    # Patterns for the errors of the library.
    wrong_password = wrong_token = wrong_certificate = topic_denied = group_denied = None

    def write_and_read(self, login, topic):
        """Writes RECORDS records, reads them in a group with the topic's name, and commits. Returns the error as text, or None."""
        raise NotImplementedError

    @classmethod
    def setUpClass(cls):
        cls.authority, cls.issuer = Keys("/CN=authority"), Issuer("ES256")
        cls.broker = secure_broker({"MUTUAL": "SSL", "SECURE": "SASL_SSL"}, {
            "ssl.keystore.location": Keys("/CN=broker", cls.authority).store, "ssl.truststore.location": cls.authority.certificate,
            "listener.name.mutual.ssl.client.auth": "required", "sasl.enabled.mechanisms": ",".join(way for way in USERS if way != CERTIFICATE),
            "millrace.sasl.plain.users.location": new_file("paul=paul-password\n"),
            "sasl.oauthbearer.jwks.endpoint.url": f"file://{new_file(key_set(cls.issuer))}",
            "sasl.oauthbearer.expected.issuer": "the-issuer", "sasl.oauthbearer.expected.audience": "kafka",
            "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS", "offsets.topic.num.partitions": 1})
        cls.addClassCleanup(cls.broker.remove)
        cls.admin = Client(cls.broker.start().bootstrap)
        cls.addClassCleanup(cls.admin.socket.close)
        for user in ("sam", "sue"):
            cls.admin.set_password(user, f"{user}-password")
        until(lambda: not cls.admin.ask("FindCoordinator", 3, Key="any")["ErrorCode"], "groups have a coordinator")

    def login(self, way, is_right):
        if way == CERTIFICATE:
            secret = str(Keys(f"/{USERS[way]}", self.authority if is_right else Keys("/CN=authority")).store)
        elif way == "OAUTHBEARER":
            secret = (self.issuer if is_right else Issuer("ES256")).token({"kid": self.issuer.id})
        else:
            secret = f"{USERS[way]}-password" if is_right else "wrong"
        return Login(self.broker.at["MUTUAL" if way == CERTIFICATE else "SECURE"], str(self.authority.certificate), way, USERS[way], secret)

    def try_each_way(self, is_right=True, without=None):
        """Returns (way, error, number of records in the topic, committed offset) for each way."""
        topics = {way: f"{way}-{os.urandom(4).hex()}" for way in self.ways}
        created = self.admin.ask("CreateTopics", 7, Topics=[{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in topics.values()], timeoutMs=9000)
        self.assertEqual(error_codes(created), {0})
        rights = {("WRITE", "TOPIC"), ("READ", "TOPIC"), ("READ", "GROUP")} - {without}
        self.admin.allow(*(acl(USERS[way], *right, topic) for way, topic in topics.items() for right in rights))
        with ThreadPoolExecutor(len(topics)) as pool:
            errors = list(pool.map(self.write_and_read, [self.login(way, is_right) for way in topics], topics.values()))
        return [(way, error, *self.offsets(topic)) for (way, topic), error in zip(topics.items(), errors)]

    def offsets(self, topic):
        end = self.admin.ask("ListOffsets", 7, ReplicaId=-1, Topics=[{"Name": topic, "Partitions": [{"Timestamp": -1}]}])
        committed = self.admin.ask("OffsetFetch", 7, GroupId=topic, Topics=[{"Name": topic, "PartitionIndexes": [0]}])
        return end["Topics"][0]["Partitions"][0]["Offset"], committed["Topics"][0]["Partitions"][0]["CommittedOffset"]

    def test_a_user_writes_and_reads_in_a_group_with_each_way_to_log_in(self):
        for way, error, records, committed in self.try_each_way():
            with self.subTest(way):
                self.assertIsNone(error)
                self.assertEqual((records, committed), (RECORDS, RECORDS))

    def test_a_wrong_password_a_forged_token_and_a_foreign_certificate_give_the_error_of_a_failed_login(self):
        for way, error, records, committed in self.try_each_way(is_right=False):
            with self.subTest(way):
                self.assertRegex(str(error), {CERTIFICATE: self.wrong_certificate, "OAUTHBEARER": self.wrong_token}.get(way, self.wrong_password))
                self.assertEqual((records, committed), (0, -1))

    def test_a_producer_without_the_right_to_write_is_told_so(self):
        for way, error, records, committed in self.try_each_way(without=("WRITE", "TOPIC")):
            with self.subTest(way):
                self.assertRegex(str(error), self.topic_denied)
                self.assertEqual((records, committed), (0, -1))

    def test_a_consumer_without_the_right_to_its_group_is_told_so(self):
        for way, error, records, committed in self.try_each_way(without=("READ", "GROUP")):
            with self.subTest(way):
                self.assertRegex(str(error), self.group_denied)
                self.assertEqual((records, committed), (RECORDS, -1))
