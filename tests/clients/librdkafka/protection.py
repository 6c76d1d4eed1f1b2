"""The security that some of librdkafka's tests need: properties of the brokers, settings of the clients, and variables."""

import http.server
import json
import threading
import time

from tests.support.harness import NEWER_CLIENTS, NO_NEWER_CLIENTS, has_newer_clients, run
from tests.clients.logins import CERTIFICATE, Login
from tests.support.secure import AUTHORIZER, Client, Issuer, Keys, add_listeners, key_set, new_file


class Unprotected:
    missing = None  # why the tests cannot run

    def __init__(self, cluster):
        """Changes the brokers before their start."""
        self.cluster, self.settings, self.variables = cluster, {"bootstrap.servers": cluster.bootstrap}, {}

    def started(self):
        pass

    def close(self):
        pass

    def listen(self, protocol, properties):
        """Adds a listener with TLS, and returns its addresses."""
        self.authority = Keys("/CN=authority")
        keys = {"ssl.keystore.location": Keys("/CN=broker", self.authority).store, "ssl.truststore.location": self.authority.certificate}
        for broker in self.cluster.brokers:
            add_listeners(broker, SECURE=protocol).properties.update({**keys, **properties})
        return ",".join(broker.at["SECURE"] for broker in self.cluster.brokers)


class Acls(Unprotected):
    """The tests add ACLs that deny. They skip that if clients have to log in."""

    def __init__(self, cluster):
        super().__init__(cluster)
        for broker in cluster.brokers:
            broker.properties.update({"authorizer.class.name": AUTHORIZER, "allow.everyone.if.no.acl.found": "true"})


class MutualTls(Unprotected):
    def __init__(self, cluster):
        super().__init__(cluster)
        bootstrap, password = self.listen("SSL", {"ssl.client.auth": "required"}), "key-password"
        keys, authority = Keys("/CN=client", self.authority), self.authority.certificate
        self.settings = {**Login(bootstrap, authority, CERTIFICATE, "", keys.store).for_librdkafka(), "ssl.key.password": password}

        def output(*arguments):
            return new_file(run("openssl", *arguments).stdout)

        self.variables = {
            "SSL_password": password, "SSL_pub_pem": keys.certificate, "SSL_priv_pem": keys.key,
            "SSL_all_cas_pem": new_file(Keys("/CN=unused").certificate.read_text() + authority.read_text()),
            "SSL_pkcs": output("pkcs12", "-export", "-in", keys.store, "-certfile", authority, "-passout", f"pass:{password}"),
            "SSL_pub_der": output("x509", "-in", keys.certificate, "-outform", "DER"), "SSL_ca_der": output("x509", "-in", authority, "-outform", "DER"),
            "SSL_priv_der": output("pkey", "-in", keys.key, "-outform", "DER")}


class Scram(Unprotected):
    def __init__(self, cluster):
        super().__init__(cluster)
        bootstrap = self.listen("SASL_SSL", {"sasl.enabled.mechanisms": "SCRAM-SHA-512"})
        self.login = Login(bootstrap, self.authority.certificate, "SCRAM-SHA-512", "sam", "sam-password")
        self.settings = self.login.for_librdkafka()

    def started(self):
        for broker in self.cluster.brokers:  # so that each one knows the user
            with Client(broker.bootstrap) as admin:
                admin.set_password(self.login.user, self.login.secret)


class Oidc(Unprotected):
    """Clients get their tokens from a server on 127.0.0.1."""

    missing = None if has_newer_clients() else NO_NEWER_CLIENTS

    def __init__(self, cluster):
        super().__init__(cluster)
        issuer = Issuer("RS256")
        tokens = {"/VALID": issuer.token, "/INVALID": lambda: Issuer("RS256").token({"kid": issuer.id}),
                  "/EXPIRED_TOKEN": lambda: issuer.token(exp=int(time.time()) - 600)}

        class Tokens(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.end_headers()
                self.wfile.write(json.dumps({"access_token": tokens[self.path]()}).encode())

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tokens)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.variables = {f"{path[1:]}_OIDC_URL": f"http://127.0.0.1:{self.server.server_port}{path}" for path in tokens}
        # Our build of librdkafka lacks curl, as Debian's does. The one in the newer confluent-kafka has it.
        for library in NEWER_CLIENTS.glob("lib/*/site-packages/confluent_kafka.libs/librdkafka*"):
            self.variables["LD_PRELOAD"] = library
        bootstrap = self.listen("SASL_SSL", {"sasl.enabled.mechanisms": "OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": f"file://{new_file(key_set(issuer))}",
                                             "sasl.oauthbearer.expected.issuer": "the-issuer", "sasl.oauthbearer.expected.audience": "kafka"})
        self.settings = {"bootstrap.servers": bootstrap, "security.protocol": "SASL_SSL", "ssl.ca.location": self.authority.certificate,
                         "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "OIDC", "sasl.oauthbearer.client.id": "tests",
                         "sasl.oauthbearer.client.secret": "unchecked", "sasl.oauthbearer.token.endpoint.url": self.variables["VALID_OIDC_URL"]}

    def close(self):
        self.server.shutdown()
        self.server.server_close()


BY_NUMBER = {"0081": Acls, "0097": MutualTls, "0109": Acls, "0115": Acls, "0119": Acls, "0126": Oidc, "0135": Scram}
