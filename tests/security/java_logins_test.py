"""Apache Kafka's producer and consumer log in with each mechanism of SASL and with a certificate, and report refusals."""

import pathlib
import unittest

from tests.support.harness import run
from tests.support.java import OPTIONS, class_path
from tests.clients.logins import Logins
from tests.support.secure import FILES, Client, acl, new_file

HERE = pathlib.Path(__file__).parent
LIBRARIES = class_path(HERE.parent / "connect/debezium")  # they include the client, and jose4j, which it needs for tokens
NO_LOG = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"  # only an exception that reaches the application counts


def setUpModule():
    run("javac", "-cp", LIBRARIES, "-d", FILES, HERE / "java/Login.java")


class JavaLogins(Logins, unittest.TestCase):
    wrong_password = wrong_token = "SaslAuthenticationException"
    wrong_certificate = "SslAuthenticationException"
    topic_denied, group_denied = "TopicAuthorizationException", "GroupAuthorizationException"

    def write_and_read(self, login, topic):
        # An idempotent producer that may write to no topic at all gets ClusterAuthorizationException.
        with Client(self.broker.bootstrap) as admin:
            admin.allow(acl(login.user, "WRITE", "TOPIC", f"other-{topic}"))
        settings = {**login.for_java(), "group.id": topic, "auto.offset.reset": "earliest", "enable.auto.commit": "false", "linger.ms": 0}
        token_file = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={settings.get('sasl.oauthbearer.token.endpoint.url', '')}"
        file = new_file("".join(f"{name}={value}\n" for name, value in settings.items()))
        return login.failure_of("java", *OPTIONS, token_file, NO_LOG, "-cp", f"{LIBRARIES}:{FILES}", "Login", file, topic=topic)


if __name__ == "__main__":
    unittest.main()
