"""TLS, SASL and ACLs with external clients, with Apache Kafka's tools, and with bad input."""

import base64
import contextlib
import json
import re
import socket
import ssl
import struct
import subprocess
import time
import unittest

from tests.support.batches import batch
from tests.support.harness import KAFKA_TOOL, Cluster, need, need_kafka_tools, run, until
from tests.support.messages import Closed, Connection
from tests.support.secure import AUTHORIZER, Client, Issuer, Keys, Refused, acl, add_listeners, error_codes, key_set, new_file, replace, secure_broker
from tests.support.skips import require

need("kcat", "kcat")
AUTHORITY = Keys("/CN=authority")
SERVER = Keys("/CN=broker", AUTHORITY)
ANNA = Keys("/O=shop/CN=Anna", AUTHORITY)
ISSUERS = [Issuer(algorithm) for algorithm in ("RS256", "ES256", "ES384")]
LISTENERS = {"MUTUAL": "SSL", "SECURE": "SASL_SSL", "SASL": "SASL_PLAINTEXT"}
ILLEGAL_SASL_STATE, LOGIN_FAILED = 34, 58
BROKEN = (Closed, ssl.SSLError, ConnectionError)


def properties():
    return {"ssl.keystore.location": new_file(SERVER.pem), "ssl.truststore.location": new_file(AUTHORITY.certificate.read_text()),
            "listener.name.mutual.ssl.client.auth": "required", "ssl.principal.mapping.rules": "RULE:^CN=([^,]*),O=shop$/$1/L",
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            "sasl.jaas.config": 'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="admin pass" user_paul="paul pass";',
            "sasl.oauthbearer.jwks.endpoint.url": f"file://{new_file(key_set(*ISSUERS))}",
            "sasl.oauthbearer.expected.issuer": "the-issuer", "sasl.oauthbearer.expected.audience": "kafka",
            "delegation.token.secret.key": "a secret", "connection.failed.authentication.delay.ms": "0",
            "authorizer.class.name": AUTHORIZER, "super.users": "User:admin", "millrace.audit.log.location": new_file()}


def write(client, topic):
    answer = client.ask("Produce", 8, TransactionalId=None, Acks=-1, TimeoutMs=9000, TopicData=[{"Name": topic, "PartitionData": [{"Records": batch([b"x"])}]}])
    return answer["Responses"][0]["PartitionResponses"][0]["ErrorCode"]


class SecureTest(unittest.TestCase):
    def start(self, changes=None):
        self.broker = secure_broker(LISTENERS, {**properties(), **(changes or {})})
        self.addCleanup(self.broker.remove)
        self.broker.start()
        self.admin = self.connect("SASL").plain("admin", "admin pass")

    def connect(self, listener, keys=None, **options):
        client = Client(self.broker.at[listener], None if listener == "SASL" else options.pop("authority", AUTHORITY), keys, **options)
        self.addCleanup(client.socket.close)
        return client

    def is_served(self, listener, keys=None, **options):
        try:
            return bool(self.connect(listener, keys, **options).ask("Metadata", 12)["Brokers"])
        except BROKEN:
            return False

    def audit(self, **wanted):
        def find():
            events = [json.loads(line) for line in self.broker.properties["millrace.audit.log.location"].read_text().split("\n")[:-1]]
            return next((event for event in events if all(text in str(event.get(name)) for name, text in wanted.items())), None)

        return until(find, lambda: f"an event with {wanted} in\n{self.broker.properties['millrace.audit.log.location'].read_text()}", 10)


class Clients(SecureTest):
    def kcat(self, listener, settings, *arguments, **options):
        settings = {"security.protocol": LISTENERS[listener], "ssl.ca.location": AUTHORITY.certificate, **settings}
        return run("kcat", "-b", self.broker.at[listener], *[f"-X{name}={value}" for name, value in settings.items()], *arguments, **options)

    def test_kcat_writes_and_reads_with_each_kind_of_login(self):
        self.start()
        self.admin.set_password("sam", "sam pass")
        lines = b"".join(b"%d %s\n" % (i, b"x" * (i % 900)) for i in range(20_000))
        logins = [("anna", "MUTUAL", {"ssl.key.location": ANNA.key, "ssl.certificate.location": ANNA.certificate})] + [
            (user, listener, {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": f"{user} pass"}) for user, listener, mechanism in
            (("paul", "SECURE", "PLAIN"), ("sam", "SECURE", "SCRAM-SHA-512"), ("sam", "SASL", "SCRAM-SHA-256"))]
        for number, (user, listener, settings) in enumerate(logins):
            with self.subTest(user=user, listener=listener):
                topic = f"{user}-{number}"
                self.admin.allow(acl(user, "ALL", "TOPIC", topic), acl(user, "READ", "GROUP", topic))
                self.kcat(listener, settings, "-P", "-t", topic, input=lines)
                self.assertTrue(self.kcat(listener, settings, "-G", topic, "-o", "beginning", "-e", "-q", topic).stdout == lines)
                self.assertIn(b"uthorization failed", self.kcat(listener, settings, "-P", "-t", "foreign", input=b"x\n", check=False).stderr)

    def test_kafkas_tools_manage_users_acls_and_tokens(self):
        require(need_kafka_tools)
        self.start({"ssl.keystore.location": SERVER.pkcs12("store pass"), "ssl.keystore.password": "store pass"})

        def login(module, mechanism, options):
            return new_file(f"security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location={AUTHORITY.certificate}\nsasl.mechanism={mechanism}\n"
                            f"sasl.jaas.config=org.apache.kafka.common.security.{module}LoginModule required {options};\n")

        def tool(name, settings, *arguments, listener="SECURE", **options):
            return run(KAFKA_TOOL, name, "--bootstrap-server", self.broker.at[listener], "--command-config", settings, *arguments, **options).stdout.decode()

        admin = login("plain.Plain", "PLAIN", 'username="admin" password="admin pass"')
        tool("kafka-configs", admin, "--alter", "--entity-type", "users", "--entity-name", "sam", "--add-config", "SCRAM-SHA-512=[password=s3cret]")
        self.assertIn("SCRAM-SHA-512=iterations=4096", tool("kafka-configs", admin, "--describe", "--entity-type", "users"))
        tool("kafka-acls", admin, "--add", "--allow-principal", "User:sam", "--allow-principal", "User:anna", "--producer", "--consumer",
             "--topic", "orders", "--group", "shop", "--resource-pattern-type", "prefixed")
        self.assertIn("principal=User:sam, host=*, operation=WRITE", tool("kafka-acls", admin, "--list"))
        sam = login("scram.Scram", "SCRAM-SHA-512", 'username="sam" password="s3cret"')
        token = re.search(r"^(\S{22})\s+(\S{88})", tool("kafka-delegation-tokens", sam, "--create", "--max-life-time-period", -1), re.M)
        worker = login("scram.Scram", "SCRAM-SHA-256", f'username="{token[1]}" password="{token[2]}" tokenauth="true"')
        tool("kafka-console-producer", worker, "--topic", "orders-1", input=b"by token\n")
        anna = new_file(f"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={AUTHORITY.certificate}\n"
                        f"ssl.keystore.type=PKCS12\nssl.keystore.location={ANNA.pkcs12('secret')}\nssl.keystore.password=secret\n")
        self.assertIn("by token\n", tool("kafka-console-consumer", anna, "--topic", "orders-1", "--group", "shop", "--from-beginning", "--max-messages", 1, listener="MUTUAL"))
        tool("kafka-acls", admin, "--remove", "--force", "--topic", "orders", "--resource-pattern-type", "prefixed")
        self.assertEqual(write(self.connect("MUTUAL", ANNA), "orders-1"), 29)


class Logins(SecureTest):
    def refusal(self, log_in):
        client = self.connect("SASL")
        with self.assertRaises(Refused) as refused:
            log_in(client)
        self.assertRaises(Closed, client.ask, "Metadata", 12)
        return refused.exception.args

    def test_an_unknown_user_gets_the_answer_of_a_wrong_password(self):
        self.start()
        self.admin.set_password("sam", "right")
        self.assertEqual(self.refusal(lambda client: client.scram("sam", "wrong")), self.refusal(lambda client: client.scram("other", "wrong")))
        self.assertEqual(self.refusal(lambda client: client.plain("paul", "wrong")), self.refusal(lambda client: client.plain("other", "")))
        self.assertEqual(self.audit(event="login_failed", user="sam")["host"], "127.0.0.1")
        self.assertNotIn("wrong\"", self.broker.log())

    def test_a_stranger_gets_no_answer_little_memory_and_little_time(self):
        self.start({"millrace.login.timeout.ms": "1500"})
        self.assertRaises(Closed, self.connect("SASL").ask, "Metadata", 12)
        large = self.connect("SASL")
        large.send_raw(struct.pack(">i", 1 << 20))
        self.assertRaises(Closed, large.receive)
        for silent in [Client(self.broker.at[listener]) for listener in LISTENERS]:
            with silent:
                self.assertRaises(Closed, silent.read, 100)
        self.assertTrue(self.admin.ask("Metadata", 12)["Brokers"])

    def test_strangers_that_announce_large_requests_cannot_take_the_memory_of_users(self):
        self.start({"queued.max.request.bytes": 32 << 20})
        for _ in range(600):
            self.connect("SASL").send_raw(struct.pack(">i", 65536))
        begin = time.monotonic()
        self.assertTrue(self.connect("SASL").plain("paul", "paul pass").ask("Metadata", 12)["Brokers"])
        self.assertLess(time.monotonic() - begin, 10)  # their time ends after 15 s

    def test_connections_that_were_open_before_a_failure_cannot_guess_faster(self):
        self.start({"millrace.login.failures.per.second": "1"})
        *guessers, paul = (self.connect("SASL") for _ in range(7))
        for guesser in guessers:  # five failures are free
            self.assertRaises(Refused, guesser.plain, "paul", "a guess")
        begin = time.monotonic()
        paul.plain("paul", "paul pass")
        self.assertGreater(time.monotonic() - begin, 0.2)

    def test_an_address_that_abandons_its_handshakes_has_to_wait(self):
        self.start({"millrace.login.failures.per.second": "1"})
        for client in [self.connect("SECURE") for _ in range(20)]:
            client.socket.close()
        # The test watches the metric, because a further attempt would count, too.
        until(lambda: "\nmillrace_server_connections 1\n" in self.broker.get("/metrics"), "only the administrator is connected")
        self.assertRaises(BROKEN, self.connect, "SECURE")

    def test_metadata_in_the_middle_of_a_login_gets_an_error_and_nothing_else(self):
        self.start()
        client = self.connect("SASL")
        client.accepted("SaslHandshake", 1, Mechanism="PLAIN")
        answer = client.ask("Metadata", 6, Topics=[{"Name": "t"}], AllowAutoTopicCreation=True)
        self.assertEqual((answer["Brokers"], answer["ClusterId"], error_codes(answer)), ([], None, {ILLEGAL_SASL_STATE}))
        self.assertRaises(BROKEN, client.ask, "Metadata", 6)

    def test_a_renewal_has_the_limits_of_a_login(self):
        self.start({"listener.name.secure.connections.max.reauth.ms": "60000", "millrace.login.timeout.ms": "2000"})
        large, slow = (self.connect("SECURE").plain("paul", "paul pass") for _ in range(2))
        self.assertRaisesRegex(Refused, "too large", large.plain, "paul", "\0" * 100_000)
        slow.accepted("SaslHandshake", 1, Mechanism="PLAIN")
        time.sleep(2.1)  # beyond the time for a login
        self.assertRaisesRegex(Refused, "too slow", slow.say, "\0paul\0paul pass")

    def test_an_administrator_of_configurations_cannot_open_a_listener_without_a_login(self):
        self.start()
        self.broker.stop()
        self.broker.properties["listeners"] = own = f"SASL://{self.broker.at['SASL']}"
        self.broker.start()
        changes = {"listeners": f"{own},OPEN://{self.broker.bootstrap}", "listener.security.protocol.map": "SASL:SASL_PLAINTEXT,OPEN:PLAINTEXT"}
        self.connect("SASL").plain("admin", "admin pass").ask("IncrementalAlterConfigs", 1, Resources=[
            {"ResourceType": 4, "ResourceName": "0", "Configs": [{"Name": name, "Value": value} for name, value in changes.items()]}])
        until(lambda: "added listeners stay closed" in self.broker.log(), self.broker.log, 10)
        self.assertRaises(ConnectionError, Client, self.broker.bootstrap)

    def test_the_first_version_of_the_handshake_has_raw_tokens(self):
        self.start()
        client, token = self.connect("SASL"), b"\0paul\0paul pass"
        client.accepted("SaslHandshake", 0, Mechanism="PLAIN")
        client.send_raw(struct.pack(">i", len(token)) + token)
        self.assertEqual(client.read(4), bytes(4))
        self.assertTrue(client.ask("Metadata", 12)["Brokers"])

    def test_a_session_ends_unless_the_same_user_renews_it(self):
        self.start({"listener.name.secure.connections.max.reauth.ms": "3000"})
        idle, renewed, changed = (self.connect("SECURE").plain("paul", "paul pass") for _ in range(3))
        self.assertEqual(idle.lifetime_ms, 3000)
        time.sleep(1.1)  # brokers allow one renewal a second
        self.assertRaises(Refused, changed.plain, "admin", "admin pass")
        time.sleep(2)  # beyond the end of the sessions
        self.assertRaises(BROKEN, idle.ask, "Metadata", 12)
        self.assertTrue(renewed.plain("paul", "paul pass").ask("Metadata", 12)["Brokers"])

    def test_only_a_signed_current_token_for_this_cluster_logs_in(self):
        self.start()
        for issuer in ISSUERS:
            self.assertEqual(self.connect("SASL").bearer(issuer.token()).accepted("CreateDelegationToken", 3)["PrincipalName"], "olga")
        issuer, now = ISSUERS[1], int(time.time())
        self.connect("SASL").bearer(issuer.token(nbf=now + 10, aud=["other", "kafka"]))  # clocks differ
        forged = Issuer("ES256")
        bad = {"unsigned": issuer.token({"alg": "none"}).rsplit(".", 1)[0] + ".", "another algorithm": issuer.token({"alg": "HS256"}),
               "forged": forged.token({"kid": issuer.id}), "expired": issuer.token(exp=now - 60), "endless": issuer.token(exp=None),
               "early": issuer.token(nbf=now + 600), "audience": issuer.token(aud="other"), "issuer": issuer.token(iss="other"),
               "no user": issuer.token(sub=""), "no token": "x"}
        for name, token in bad.items():
            with self.subTest(name):
                self.assertEqual(self.refusal(lambda client, token=token: client.bearer(token))[0], LOGIN_FAILED)

    def test_a_new_signing_key_works_without_a_restart(self):
        self.start()
        self.connect("SASL").bearer(ISSUERS[0].token())
        issuer = Issuer("ES256")
        replace(self.broker.properties["sasl.oauthbearer.jwks.endpoint.url"].removeprefix("file://"), key_set(issuer))

        def logs_in():
            try:
                return self.connect("SASL").bearer(issuer.token())
            except Refused:
                return None

        until(logs_in, "a token with the new key logs in")
        self.refusal(lambda client: client.bearer(ISSUERS[0].token()))

    def test_a_delegation_token_stands_for_its_owner_until_it_ends(self):
        self.start()
        paul = self.connect("SASL").plain("paul", "paul pass")
        token = paul.accepted("CreateDelegationToken", 3, MaxLifetimeMs=-1)
        login = token["TokenId"], base64.b64encode(token["Hmac"]).decode(), "SCRAM-SHA-256", ",tokenauth=true"
        worker = self.connect("SASL").scram(*login)
        self.assertEqual(write(worker, "t"), 29)
        self.audit(event="denied", user="paul", resource="t")
        self.assertEqual(worker.ask("CreateDelegationToken", 3)["ErrorCode"], 64)
        for api, field in (("RenewDelegationToken", "RenewPeriodMs"), ("ExpireDelegationToken", "ExpiryTimePeriodMs")):
            self.assertEqual(self.admin.ask(api, 2, Hmac=token["Hmac"], **{field: 1})["ErrorCode"], 63)
            self.assertEqual(paul.ask(api, 2, Hmac=b"other", **{field: 1})["ErrorCode"], 62)
        paul.accepted("RenewDelegationToken", 2, Hmac=token["Hmac"], RenewPeriodMs=1)
        time.sleep(0.1)  # beyond the end of the token
        self.refusal(lambda client: client.scram(*login))
        self.assertEqual(paul.ask("RenewDelegationToken", 2, Hmac=token["Hmac"], RenewPeriodMs=1)["ErrorCode"], 66)
        self.assertEqual(paul.ask("ExpireDelegationToken", 2, Hmac=token["Hmac"], ExpiryTimePeriodMs=1)["ErrorCode"], 66)

    def test_a_broker_without_an_authorizer_takes_the_user_of_an_operator(self):
        self.start({"authorizer.class.name": ""})
        with Connection(self.broker.bootstrap) as connection:
            self.assertEqual(connection.ask("PutUser", 0, Name="anna", Owner="a/b")["ErrorCode"], 0)

    def test_users_and_acls_survive_a_crash(self):
        self.start()
        self.admin.set_password("sam", "right")
        self.admin.allow(acl("sam", "WRITE", "TOPIC", "kept"))
        self.admin.ask("CreateTopics", 7, Topics=[{"Name": "kept", "NumPartitions": 1, "ReplicationFactor": 1}], timeoutMs=9000)
        self.audit(event="administration", user="admin", api="CreateAcls")
        self.broker.kill()
        self.broker.start()
        sam = self.connect("SASL").scram("sam", "right")
        until(lambda: write(sam, "kept") == 0, "the user writes again")
        self.assertEqual(write(sam, "other"), 29)

    def test_no_secret_is_in_the_brokers_configuration_or_log(self):
        self.start()
        shown = repr(self.admin.ask("DescribeConfigs", 4, Resources=[{"ResourceType": 4, "ResourceName": "0", "ConfigurationKeys": None}], IncludeSynonyms=True))
        self.assertIn("sasl.jaas.config", shown)
        for secret in ("admin pass", "a secret"):
            self.assertNotIn(secret, shown + self.broker.log())


class Certificates(SecureTest):
    def test_only_a_current_certificate_of_the_authority_with_a_name_logs_in(self):
        revoked = Keys("/O=shop/CN=revoked", AUTHORITY)
        self.start({"ssl.truststore.location": new_file(AUTHORITY.certificate.read_text() + AUTHORITY.revocation_of(revoked))})
        self.assertTrue(self.is_served("MUTUAL", ANNA))
        bad = {"none": None, "revoked": revoked, "expired": Keys("/O=shop/CN=anna", AUTHORITY, days=0),
               "foreign": Keys("/O=shop/CN=anna", Keys("/CN=authority")), "no rule": Keys("/O=other/CN=anna", AUTHORITY)}
        self.assertEqual([name for name, keys in bad.items() if self.is_served("MUTUAL", keys)], [])
        self.audit(event="login_failed", detail="revoked")
        self.audit(event="login_failed", detail="expired")

    def test_a_client_that_sends_requests_before_it_reads_learns_that_its_certificate_is_refused(self):
        self.start({"connection.failed.authentication.delay.ms": "5000"})
        client = self.connect("MUTUAL", Keys("/O=shop/CN=anna", Keys("/CN=authority")))  # TLS 1.3 lets its handshake succeed.
        self.audit(event="login_failed", detail="certificate is refused")
        self.admin.ask("ApiVersions", 0)
        for _ in range(3):
            client.socket.sendall(b"request")
        self.assertRaisesRegex(ssl.SSLError, "alert", client.socket.recv, 1)
        self.assertEqual(socket.socket.recv(client.socket, 1), b"", "the broker closes the connection")

    def test_weak_ciphers_are_refused(self):
        def only(ciphers):
            def adjust(context):
                context.maximum_version = ssl.TLSVersion.TLSv1_2
                context.set_ciphers(ciphers)
            return adjust

        self.start()
        self.assertTrue(self.is_served("MUTUAL", ANNA, adjust=only("ECDHE-ECDSA-AES128-GCM-SHA256")))
        self.assertFalse(self.is_served("MUTUAL", ANNA, adjust=only("ECDHE-ECDSA-AES128-SHA")))

    def test_a_client_that_only_changes_its_keys_is_closed(self):
        self.start()
        with subprocess.Popen(["openssl", "s_client", "-connect", self.broker.at["SECURE"]], stdin=subprocess.PIPE, bufsize=0,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client, contextlib.suppress(BrokenPipeError):
            for _ in range(1000):
                client.stdin.write(b"k\n")  # the command for KeyUpdate, if it is read alone
                time.sleep(0.005)
        self.audit(event="login_failed", detail="changes its keys too often")

    def test_the_log_explains_a_client_with_the_wrong_protocol(self):
        self.start()
        with Client(self.broker.at["SECURE"]) as client:
            self.assertRaises((Closed, struct.error, AssertionError), client.ask, "ApiVersions", 0)
        self.audit(event="login_failed", detail="plain text")
        self.assertRaises((*BROKEN, socket.timeout), Client, self.broker.bootstrap, AUTHORITY)
        until(lambda: "TLS" in self.broker.log(), self.broker.log, 10)

    def test_new_files_replace_the_keys_without_ending_a_connection_and_broken_files_do_not(self):
        self.start()
        keystore, before = self.broker.properties["ssl.keystore.location"], self.connect("MUTUAL", ANNA)
        self.assertTrue(before.ask("Metadata", 12)["Brokers"])
        authority = Keys("/CN=next")
        keys = Keys("/CN=broker", authority, kind="rsa:2048")
        replace(keystore, SERVER.key.read_text() + keys.certificate.read_text())
        until(lambda: re.search(r"^millrace_security_unusable\w* [1-9]", self.broker.get("/metrics"), re.M), "the metric shows the broken file")
        self.assertTrue(self.is_served("MUTUAL", ANNA))
        replace(keystore, keys.pem)
        until(lambda: self.is_served("MUTUAL", ANNA, authority=authority), "the new certificate is in use")
        self.assertTrue(before.ask("Metadata", 12)["Brokers"])

    def test_the_broker_does_not_start_with_keys_that_cannot_work(self):
        bad = {"keytool": b"\xfe\xed\xfe\xed\0\0\0\2", "key": ANNA.key.read_text() + SERVER.certificate.read_text(), "password": SERVER.pkcs12("other").read_bytes()}
        for message, content in bad.items():
            with self.subTest(message), self.assertRaisesRegex(AssertionError, f"(?s)exited.*{message}"):
                self.start({"ssl.keystore.location": new_file(content)})

    def test_an_expired_certificate_is_in_the_log_and_does_not_stop_the_other_listeners(self):
        self.start({"ssl.keystore.location": Keys("/CN=broker", AUTHORITY, days=0).store})
        self.assertRegex(self.broker.log(), "clients will refuse the certificate.*expired")


class BetweenBrokers(unittest.TestCase):
    def test_a_cluster_turns_on_tls_and_logins_broker_by_broker_and_always_takes_writes(self):
        cluster, peers = Cluster(), Keys("/CN=brokers")
        self.addCleanup(cluster.remove)
        cluster.start()
        rpc = {"millrace.rpc.ssl.keystore.location": Keys("/CN=peer", peers).store, "millrace.rpc.ssl.truststore.location": peers.certificate}
        sent = []

        def produce():
            sent.append(b"%d\n" % len(sent))
            run("kcat", "-b", cluster.bootstrap, "-P", "-t", "t", "-Xenable.idempotence=true", "-E", input=sent[-1])

        def is_whole(broker):
            with Client(broker.bootstrap) as client:
                return len(client.ask("Metadata", 12, Topics=[{"Name": "t"}])["Topics"][0]["Partitions"][0]["IsrNodes"]) == 3

        produce()
        for mode in ("allow", "prefer", "require"):
            for broker in cluster.brokers:
                self.assertEqual(broker.stop(), 0)
                produce()
                broker.properties.update({**rpc, "millrace.rpc.tls.mode": mode})
                if mode == "require":
                    add_listeners(broker, SECURE="SASL_SSL").properties.update({"ssl.keystore.location": SERVER.store, "sasl.enabled.mechanisms": "SCRAM-SHA-512"})
                broker.start()
                until(lambda broker=broker: is_whole(broker), cluster.logs)
        with Client(cluster.brokers[0].bootstrap) as admin:
            admin.set_password("sam", "right")
        read = run("kcat", "-b", cluster.brokers[1].at["SECURE"], "-Xsecurity.protocol=SASL_SSL", f"-Xssl.ca.location={AUTHORITY.certificate}",
                   "-Xsasl.mechanism=SCRAM-SHA-512", "-Xsasl.username=sam", "-Xsasl.password=right", "-C", "-t", "t", "-e", "-q", "-E")
        self.assertEqual(read.stdout, b"".join(sent))
        port = cluster.brokers[0].properties["millrace_rpc_listener"]
        for authority, keys in ((None, None), (peers, None), (peers, ANNA)):
            with self.subTest(has_tls=bool(authority), has_keys=bool(keys)), self.assertRaises(BROKEN):
                with Client(port, authority, keys, adjust=lambda context: context.set_alpn_protocols(["h2"])) as stranger:
                    stranger.send_raw(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                    stranger.read(9)

    def test_a_request_keeps_its_user_on_the_way_to_the_controller(self):
        cluster = Cluster(**properties())
        self.addCleanup(cluster.remove)
        for broker in cluster.brokers:
            add_listeners(broker, **LISTENERS)
        cluster.start()
        for number, broker in enumerate(cluster.brokers):
            with Client(broker.at["SASL"]) as admin, Client(broker.at["SASL"]) as paul:
                topics = [{"Name": f"t{number}", "NumPartitions": 1, "ReplicationFactor": 3}]
                self.assertIn(29, error_codes(paul.plain("paul", "paul pass").ask("CreateTopics", 4, Topics=topics, timeoutMs=9000)))
                admin.plain("admin", "admin pass").allow(acl("paul", "CREATE", "TOPIC", f"t{number}"))
                self.assertEqual(error_codes(paul.ask("CreateTopics", 4, Topics=topics, timeoutMs=9000)), {0})


if __name__ == "__main__":
    unittest.main()
