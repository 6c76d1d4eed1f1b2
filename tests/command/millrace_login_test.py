"""The `millrace` command with TLS, SASL and ACLs."""

import itertools
import json
import os
import subprocess
import time
import unittest

from tests.support.harness import BINARIES, until
from tests.support.secure import AUTHORIZER, Client, Issuer, Keys, acl, key_set, new_file, secure_broker

DONE, FAILED, USAGE = 0, 1, 2
AUTHORITY, STRANGER = Keys("/CN=authority"), Keys("/CN=stranger")
SERVER = Keys("/CN=broker", AUTHORITY, hosts="IP:127.0.0.1")
ANNA = Keys("/CN=anna", AUTHORITY)
ISSUER = Issuer("ES256")
LISTENERS = {"MUTUAL": "SSL", "SECURE": "SASL_SSL", "SASL": "SASL_PLAINTEXT", "BRIEF": "SASL_SSL"}
SESSION_SECONDS = 3  # on the listener BRIEF


def inline(path):
    """PEM text in one line, as the operator writes it."""
    return path.read_text().replace("\n", "\\n")


def password(user, mechanism="SCRAM-SHA-512", text=None):
    module = "plain.Plain" if mechanism == "PLAIN" else "scram.Scram"
    return {"sasl.mechanism": mechanism,
            "sasl.jaas.config": f'org.apache.kafka.common.security.{module}LoginModule required username="{user}" password="{text or user + " pass"}";'}


def token(**claims):
    file = new_file(ISSUER.token(**claims) + "\n")
    return {"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": f"file://{file}",
            "sasl.jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"}


def setUpModule():
    global BROKER
    BROKER = secure_broker(LISTENERS, {
        "ssl.keystore.location": SERVER.store, "ssl.truststore.location": AUTHORITY.certificate,
        "listener.name.mutual.ssl.client.auth": "required", "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
        "listener.name.brief.sasl.enabled.mechanisms": "SCRAM-SHA-512", "listener.name.brief.connections.max.reauth.ms": 1000 * SESSION_SECONDS,
        "millrace.sasl.plain.users.location": new_file("paul=paul pass\n"),
        "sasl.oauthbearer.jwks.endpoint.url": f"file://{new_file(key_set(ISSUER))}",
        "sasl.oauthbearer.expected.issuer": "the-issuer", "sasl.oauthbearer.expected.audience": "kafka",
        "connection.failed.authentication.delay.ms": "0", "offsets.topic.num.partitions": "1",
        "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS;User:sam;User:paul;User:olga;User:CN=anna"}).start()
    unittest.addModuleCleanup(BROKER.remove)
    BROKER.at["PLAINTEXT"] = BROKER.bootstrap
    admin = Client(BROKER.bootstrap)
    for user in ("sam", "rita"):
        admin.set_password(user, f"{user} pass")
    admin.allow(*[acl("rita", operation, "TOPIC", "ritas") for operation in ("CREATE", "READ", "WRITE", "DESCRIBE_CONFIGS")])
    admin.socket.close()


def properties(listener, settings=None):
    """The text of a client.properties that fits the listener. A value of None removes a setting."""
    everything = {"bootstrap.servers": BROKER.at[listener], "security.protocol": LISTENERS.get(listener, "PLAINTEXT"),
                  "ssl.truststore.type": "PEM", "ssl.truststore.certificates": inline(AUTHORITY.certificate), **(settings or {})}
    return "".join(f"{name}={value}\n" for name, value in everything.items() if value is not None)


class LoginTest(unittest.TestCase):
    def millrace(self, *arguments, code=DONE, input=b"", environment=None):
        """Returns the standard output, or the standard error if `code` is that of a failure."""
        # The variable is no address, so a command that ignores its file connects nowhere.
        done = subprocess.run([BINARIES / "millrace", *arguments], input=input, capture_output=True, timeout=20,
                              env={**os.environ, "MILLRACE_BOOTSTRAP": "nowhere", **(environment or {})})
        self.assertEqual(done.returncode, code, f"{arguments}\n{done.stdout.decode()}{done.stderr.decode()}")
        return (done.stdout if code == DONE else done.stderr).decode()

    def using(self, text):
        file = new_file(text)
        return lambda *arguments, **options: self.millrace(*arguments, "--command-config", file, **options)


class Logins(LoginTest):
    def test_each_kind_of_login_creates_writes_and_reads_a_topic(self):
        logins = [("SECURE", password("sam")), ("SASL", password("sam", "SCRAM-SHA-256")), ("SECURE", password("paul", "PLAIN")), ("SECURE", token()),
                  ("MUTUAL", {"ssl.keystore.type": "PEM", "ssl.keystore.key": inline(ANNA.key), "ssl.keystore.certificate.chain": inline(ANNA.certificate)}),
                  ("MUTUAL", {"ssl.keystore.location": ANNA.pkcs12("sesame"), "ssl.keystore.password": "sesame"}),
                  ("MUTUAL", {"ssl.keystore.location": ANNA.store, "ssl.truststore.certificates": None, "ssl.enabled.protocols": "TLSv1.2",
                              "ssl.truststore.location": AUTHORITY.certificate})]
        for number, (listener, settings) in enumerate(logins):
            with self.subTest(number):
                millrace, topic = self.using(properties(listener, settings)), f"login-{number}"
                millrace("topic", "create", topic)
                millrace("records", "produce", topic, input=b"one\ntwo\n")
                self.assertEqual(millrace("records", "consume", topic), "one\ntwo\n")

    def test_all_verbs_take_the_file_also_with_crlf_and_a_byte_order_mark(self):
        millrace = self.using("\ufeff" + properties("SECURE", password("sam")).replace("\n", "\r\n"))
        lines = b"".join(b"%d %s\n" % (i, b"x" * 500) for i in range(2_000))
        millrace("topic", "create", "verbs")
        millrace("records", "produce", "verbs", input=lines)
        self.assertTrue(millrace("records", "consume", "verbs", "--group", "verbs").encode() == lines)
        self.assertEqual(json.loads(millrace("group", "describe", "verbs", "-o", "json"))[0]["partitions"][0]["committed"], 2_000)
        millrace("config", "set", "--topic", "verbs", "retention.ms=7000000")
        self.assertIn("retention.ms=7000000", millrace("kafka-configs", "--describe", "--topic", "verbs"))
        self.assertIn("verbs", millrace("kafka-topics", "--list").split())
        self.assertIn("verbs", millrace("kafka-consumer-groups", "--list").split())
        self.assertIn("Produce", millrace("kafka-broker-api-versions"))

    def test_the_consoles_take_their_own_options_for_files_and_properties(self):
        file = new_file(properties("SECURE", {**password("sam"), "auto.offset.reset": "earliest"}))
        self.millrace("kafka-console-producer", "--topic", "console", "--producer.config", file, input=b"hello\n")
        read = ["kafka-console-consumer", "--topic", "console", "--max-messages", "1", "--consumer.config", file]
        self.assertEqual(self.millrace(*read), "hello\n")
        wrong = "sasl.jaas.config=" + password("sam", text="wrong")["sasl.jaas.config"]
        self.assertIn("wrong password", self.millrace(*read, "--consumer-property", wrong, code=FAILED))

    def test_the_file_may_be_a_pipe_and_the_command_line_overrides_its_addresses(self):
        text = properties("SECURE", {**password("sam"), "bootstrap.servers": BROKER.at["SASL"]})
        self.millrace("--command-config", "/dev/stdin", "topic", "create", "piped", "-b", BROKER.at["SECURE"], input=text.encode())
        file = new_file(properties("SECURE", password("sam")))
        # A completion offers nothing if the broker takes longer than 300 ms.
        offered = until(lambda: self.millrace("complete", "topic", "describe", "--command-config", file, "pip"), "a topic is offered")
        self.assertEqual(offered, "piped\n")

    def test_without_a_truststore_the_authorities_of_the_machine_count(self):
        millrace = self.using(properties("SECURE", {**password("sam"), "ssl.truststore.certificates": None}))
        millrace("topic", "list", environment={"SSL_CERT_FILE": str(AUTHORITY.certificate)})
        self.assertIn("unknown authority", millrace("topic", "list", code=FAILED))

    def test_an_empty_identification_algorithm_skips_only_the_check_of_the_host(self):
        settings = {**password("sam"), "bootstrap.servers": BROKER.at["SECURE"].replace("127.0.0.1", "localhost"), "ssl.endpoint.identification.algorithm": ""}
        self.using(properties("SECURE", settings))("topic", "list")
        settings["ssl.truststore.certificates"] = inline(STRANGER.certificate)
        self.assertIn("unknown authority", self.using(properties("SECURE", settings))("topic", "list", code=FAILED))

    def test_a_writer_logs_in_again_before_its_session_ends(self):
        file = new_file(properties("BRIEF", password("sam")))
        self.millrace("topic", "create", "brief", "--command-config", file)
        # Without an id, a producer cannot repeat a request that the broker has dropped.
        command = [BINARIES / "millrace", "kafka-console-producer", "--topic", "brief", "--request-required-acks", "1", "--command-config", file]
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0) as writer:
            for number in range(6):
                writer.stdin.write(b"%d\n" % number)
                time.sleep(SESSION_SECONDS / 3)
        self.assertEqual(writer.returncode, DONE)
        self.assertEqual(self.millrace("records", "consume", "brief", "--command-config", file).split(), list("012345"))


class Failures(LoginTest):
    def test_each_failure_names_its_cause(self):
        sam, localhost = password("sam"), BROKER.at["SECURE"].replace("127.0.0.1", "localhost")
        cases = [("SECURE", {**sam, "ssl.truststore.certificates": inline(STRANGER.certificate)}, "comes from an unknown authority"),
                 ("SECURE", {**sam, "bootstrap.servers": localhost}, "is for another host name"),
                 ("SECURE", password("sam", text="hunter2"), "login of sam at .* wrong password or unknown user"),
                 ("SECURE", password("paul", "PLAIN", "hunter2"), "wrong password or unknown user"),
                 ("SECURE", token(aud="other"), "refuses the token"),
                 ("BRIEF", password("paul", "PLAIN"), "it offers SCRAM-SHA-512$"),
                 ("MUTUAL", {}, "demands a client certificate"),
                 ("MUTUAL", {"ssl.keystore.location": Keys("/CN=anna", STRANGER).store}, "does not know the authority of the client's certificate"),
                 ("PLAINTEXT", {"security.protocol": "SSL"}, "has no TLS, set security.protocol to PLAINTEXT"),
                 ("SASL", {**sam, "security.protocol": "SASL_SSL"}, "has no TLS, set security.protocol to SASL_PLAINTEXT"),
                 ("MUTUAL", {"security.protocol": None}, "expects TLS, set security.protocol to SSL"),
                 ("SECURE", {**sam, "security.protocol": "SASL_PLAINTEXT"}, "expects TLS, set security.protocol to SASL_SSL"),
                 ("SECURE", {"security.protocol": "SSL"}, "expects a login, set security.protocol to SASL_SSL"),
                 ("SASL", {"security.protocol": None}, "expects a login, set security.protocol to SASL_PLAINTEXT"),
                 ("PLAINTEXT", {**sam, "security.protocol": "SASL_PLAINTEXT"}, "has no SASL; set security.protocol to PLAINTEXT")]
        verbs = itertools.cycle([["topic", "list"], ["topic", "create", "never"]])  # questions and changes have their own connections
        for (listener, settings, cause), verb in zip(cases, verbs):
            with self.subTest(cause, verb=verb):
                errors = self.using(properties(listener, settings))(*verb, code=FAILED)
                self.assertRegex(errors, cause)
                self.assertNotIn("hunter2", errors)

    def test_a_file_that_cannot_be_used_is_a_mistake_of_the_command_line(self):
        store = new_file(b"\xfe\xed\xfe\xed\0\0\0\2")
        millrace = self.using(properties("MUTUAL", {"ssl.keystore.location": store}))
        self.assertRegex(millrace("topic", "list", code=USAGE), "ssl.keystore.location: .*JKS.*keytool")
        self.assertIn("UTF-8", self.using(properties("MUTUAL").encode("utf-16"))("kafka-topics", "--list", code=USAGE))
        self.assertIn(f"{store}.absent", self.millrace("topic", "list", "--command-config", f"{store}.absent", code=USAGE))

    def test_a_user_works_within_its_acls_and_learns_what_they_deny(self):
        millrace = self.using(properties("SECURE", password("rita")))
        millrace("topic", "create", "ritas")
        millrace("records", "produce", "ritas", input=b"mine\n")
        self.assertEqual(millrace("records", "consume", "ritas"), "mine\n")
        self.assertEqual(millrace("topic", "list", "-q"), "ritas\n")
        self.assertEqual(json.loads(millrace("topic", "describe", "ritas", "-o", "json"))[0]["partitions"][0]["end"], 1)
        for verb in (["topic", "create", "foreign"], ["topic", "describe", "foreign"], ["topic", "delete", "ritas"], ["records", "produce", "foreign"],
                     ["records", "consume", "foreign"], ["records", "consume", "ritas", "--group", "foreign"], ["group", "describe", "foreign"],
                     ["config", "describe", "--topic", "foreign"], ["config", "set", "--topic", "ritas", "retention.ms=1"],
                     ["config", "set", "--all-brokers", "log.retention.ms=1"], ["kafka-console-consumer", "--topic", "foreign"]):
            with self.subTest(verb):
                self.assertIn("ACLs deny it", millrace(*verb, input=b"x\n", code=FAILED))


if __name__ == "__main__":
    unittest.main()
