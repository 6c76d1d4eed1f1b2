"""A mirror logs in to Apache Kafka with TLS, mutual TLS, PLAIN, SCRAM and OAUTHBEARER, and needs only the documented permissions."""

import pathlib

from tests.mirror.mirror_test_support import Millrace, Mirror, MirrorTest, main  # This comes first, because it switches to the newer clients.

from tests.support.apache_kafka import ApacheKafka
from tests.clients.logins import CERTIFICATE, USERS, Login
from tests.support.secure import AUTHORIZER, Client, Issuer, Keys, acl, key_set, new_file
from tests.mirror.sides import Fields
from tests.mirror.sources import PROPERTIES, started

PACKAGE = "org.apache.kafka.common.security"
SCRAM = f"{PACKAGE}.scram.ScramLoginModule required;"


def file_of(settings: Fields) -> pathlib.Path:
    return new_file("".join(f"{name}={value}\n" for name, value in settings.items()))


class Logins(MirrorTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.authority, cls.issuer = Keys("/CN=authority"), Issuer("RS256")
        keys = f"file://{new_file(key_set(cls.issuer))}"
        kafka = ApacheKafka(**PROPERTIES, **{
            "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS", "ssl.client.auth": "requested",
            "ssl.keystore.type": "PEM", "ssl.keystore.location": Keys("/CN=broker", cls.authority).store,
            "ssl.truststore.type": "PEM", "ssl.truststore.location": cls.authority.certificate,
            "sasl.enabled.mechanisms": ",".join(way for way in USERS if way != CERTIFICATE),
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,LOGIN:SASL_SSL",
            "listener.name.login.plain.sasl.jaas.config": f'{PACKAGE}.plain.PlainLoginModule required user_paul="paul-password";',
            "listener.name.login.scram-sha-256.sasl.jaas.config": SCRAM, "listener.name.login.scram-sha-512.sasl.jaas.config": SCRAM,
            "listener.name.login.oauthbearer.sasl.jaas.config": f"{PACKAGE}.oauthbearer.OAuthBearerLoginModule required;",
            "listener.name.login.oauthbearer.sasl.server.callback.handler.class": f"{PACKAGE}.oauthbearer.OAuthBearerValidatorCallbackHandler",
            "sasl.oauthbearer.jwks.endpoint.url": keys, "sasl.oauthbearer.expected.audience": "kafka", "sasl.oauthbearer.expected.issuer": "the-issuer",
            "connections.max.reauth.ms": 3000})
        kafka.options = [*kafka.options, f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={keys}"]
        cls.with_tls, cls.with_sasl = kafka.add_listener("SSL"), kafka.add_listener("LOGIN")
        cls.source, cls.target = started(cls, kafka), cls.shared(Millrace())
        with Client(kafka.bootstrap) as admin:
            for user in ("sam", "sue"):
                admin.set_password(user, f"{user}-password")

    def login(self, way: str, is_right: bool = True) -> Fields:
        if way == CERTIFICATE:
            secret = str(Keys(f"/{USERS[way]}", self.authority if is_right else Keys("/CN=authority")).store)
        elif way == "OAUTHBEARER":
            secret = (self.issuer if is_right else Issuer("RS256")).token({"kid": self.issuer.id})
        else:
            secret = f"{USERS[way]}-password" if is_right else "wrong"
        return dict(Login(self.with_tls if way == CERTIFICATE else self.with_sasl, str(self.authority.certificate), way, USERS[way], secret).for_java())

    def moves(self, settings: Fields, wrong: Fields, user: str) -> None:
        topic, address = self.source.create(self.name), settings["bootstrap.servers"]
        with Client(self.source.bootstrap) as admin:
            admin.allow(acl(user, "READ", "TOPIC", topic), acl(user, "DESCRIBE_CONFIGS", "TOPIC", topic), acl(user, "DESCRIBE", "GROUP", self.name),
                        acl(user, "DESCRIBE", "CLUSTER"))
        self.source.write(topic, "a")
        self.source.commit(self.name, topic, 3)
        Mirror(self.name, self.source, self.target).create("--source-config", file_of(wrong), address=address, fails=True)
        mirror = self.mirror("--source-config", file_of(settings), address=address)
        mirror.copies(topic)
        mirror.copies_offset(self.name, topic)
        for _ in range(20):  # This takes longer than a login lasts.
            self.source.write(topic, "b")
            mirror.copies(topic)
        self.assertEqual(mirror("verify")["differences"], [])
        self.assertEqual(mirror("promote", "--wait")["promoted"], [topic])
        self.assertNotRegex(pathlib.Path(self.target.broker.log_path).read_text() + str(mirror.status()), "-password|PRIVATE KEY|eyJ")

    def moves_with(self, way: str) -> None:
        self.moves(self.login(way), self.login(way, is_right=False), USERS[way])

    def test_tls(self) -> None:
        settings = {"bootstrap.servers": self.with_tls, "security.protocol": "SSL", "ssl.truststore.type": "PEM"}
        self.moves({**settings, "ssl.truststore.location": self.authority.certificate},
                   {**settings, "ssl.truststore.location": Keys("/CN=authority").certificate}, "ANONYMOUS")

    def test_mutual_tls(self) -> None:
        self.moves_with(CERTIFICATE)

    def test_plain(self) -> None:
        self.moves_with("PLAIN")

    def test_scram_sha_256(self) -> None:
        self.moves_with("SCRAM-SHA-256")

    def test_scram_sha_512(self) -> None:
        self.moves_with("SCRAM-SHA-512")

    def test_oauthbearer(self) -> None:
        self.moves_with("OAUTHBEARER")

    def test_a_missing_permission_halts_the_copy_until_it_is_granted(self) -> None:
        topic, options = self.source.create(self.name), ("--source-config", file_of(self.login("PLAIN")))
        self.source.write(topic, "a")
        with Client(self.source.bootstrap) as admin:
            admin.allow(acl("paul", "DESCRIBE", "TOPIC", topic), acl("paul", "DESCRIBE_CONFIGS", "TOPIC", topic))
            checked = self.target.command("mirror", "check", "--source", self.with_sasl, "--topics", topic, *options, fails=True)
            self.assertRegex(str(checked), "(?i)read")
            mirror = self.mirror(*options, address=self.with_sasl)
            self.assertRegex(mirror.reaches(topic, "Halted")["problem"], "(?i)authoriz|permission")
            admin.allow(acl("paul", "READ", "TOPIC", topic))
        mirror.copies(topic)
        mirror.reaches(topic, "Copying")


if __name__ == "__main__":
    main()
