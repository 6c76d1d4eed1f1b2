"""Certificates, tokens and logins for the tests of security. The openssl command makes all keys."""

import atexit
import base64
import hashlib
import hmac
import json
import os
import pathlib
import shutil
import ssl
import tempfile
import time

from tests.support.harness import Broker, free_ports, need, run
from tests.support.messages import Connection

need("openssl", "openssl")
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
RESOURCES = {"TOPIC": 2, "GROUP": 3, "CLUSTER": 4, "TRANSACTIONAL_ID": 5, "DELEGATION_TOKEN": 6, "USER": 7}
OPERATIONS = dict(zip("ALL READ WRITE CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE "
                      "CREATE_TOKENS DESCRIBE_TOKENS TWO_PHASE_COMMIT".split(), range(2, 16)))
HASHES = {"SCRAM-SHA-256": (1, "sha256"), "SCRAM-SHA-512": (2, "sha512")}
ITERATIONS = 4096
FILES = pathlib.Path(tempfile.mkdtemp(prefix="millrace-keys-"))
atexit.register(shutil.rmtree, FILES, ignore_errors=True)


def new_file(content=""):
    descriptor, path = tempfile.mkstemp(dir=FILES)
    with os.fdopen(descriptor, "wb") as file:
        file.write(content.encode() if isinstance(content, str) else content)
    return pathlib.Path(path)


def replace(path, content):
    new_file(content).rename(path)


class Keys:
    """A key and its certificate. Without an issuer, it is an authority. With 0 days, it has expired."""

    def __init__(self, subject, issuer=None, hosts="IP:127.0.0.1,DNS:localhost", days=2, kind="ec", is_authority=False):
        self.key, self.certificate = new_file(), new_file()
        new_key = ["-newkey", kind, *["-pkeyopt", "ec_paramgen_curve:P-256"] * (kind == "ec"), "-nodes", "-keyout", self.key, "-subj", subject]
        if issuer:
            run("openssl", "x509", "-req", "-CA", issuer.certificate, "-CAkey", issuer.key, "-days", days, "-out", self.certificate,
                "-extfile", new_file("basicConstraints=CA:TRUE\nkeyUsage=keyCertSign,cRLSign" if is_authority else f"subjectAltName={hosts}"), input=run("openssl", "req", *new_key).stdout)
        else:
            run("openssl", "req", "-x509", *new_key, "-days", days, "-out", self.certificate,
                "-addext", "keyUsage=critical,digitalSignature,keyCertSign,cRLSign")
        if days == 0:
            time.sleep(1)  # Certificates count whole seconds.
        self.pem = self.key.read_text() + self.certificate.read_text()
        self.store = new_file(self.pem)

    def pkcs12(self, password):
        return new_file(run("openssl", "pkcs12", "-export", "-in", self.store, "-passout", f"pass:{password}").stdout)

    def revocation_of(self, keys):
        """A revocation list of this authority, as PEM text."""
        settings = new_file(f"[ca]\ndefault_ca=c\n[c]\ndatabase={new_file()}\ndefault_md=sha256\ndefault_crl_days=1\n")
        command = ["openssl", "ca", "-config", settings, "-cert", self.certificate, "-keyfile", self.key]
        run(*command, "-revoke", keys.certificate)
        return run(*command, "-gencrl").stdout.decode()


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Issuer:
    """Signs JSON Web Tokens with RS256, ES256 or ES384."""

    def __init__(self, algorithm):
        self.algorithm, self.id, self.size = algorithm, os.urandom(4).hex(), int(algorithm[2:]) // 8
        kind = ["RSA"] if algorithm == "RS256" else ["EC", "-pkeyopt", f"ec_paramgen_curve:P-{algorithm[2:]}"]
        self.key = new_file(run("openssl", "genpkey", "-algorithm", *kind).stdout)

    def public_key(self):
        if self.algorithm == "RS256":
            modulus = run("openssl", "rsa", "-in", self.key, "-noout", "-modulus").stdout.decode().split("=")[1]
            return {"kid": self.id, "kty": "RSA", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}
        point = run("openssl", "pkey", "-in", self.key, "-pubout", "-outform", "DER").stdout[-2 * self.size:]
        return {"kid": self.id, "kty": "EC", "crv": f"P-{self.algorithm[2:]}", "x": base64url(point[:self.size]), "y": base64url(point[self.size:])}

    def token(self, header=None, **claims):
        parts = ({"alg": self.algorithm, "kid": self.id, **(header or {})},
                 {"sub": "olga", "iss": "the-issuer", "aud": "kafka", "iat": int(time.time()), "exp": int(time.time()) + 600, **claims})
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        signature = run("openssl", "dgst", f"-sha{self.algorithm[2:]}", "-sign", self.key, input=text.encode()).stdout
        if self.algorithm != "RS256":  # from two integers in DER
            r, s = signature[4:4 + signature[3]], signature[6 + signature[3]:]
            signature = b"".join(int.from_bytes(number, "big").to_bytes(self.size, "big") for number in (r, s))
        return f"{text}.{base64url(signature)}"


def key_set(*issuers):
    return json.dumps({"keys": [issuer.public_key() for issuer in issuers]})


class Refused(Exception):
    """The arguments are the error code and the message."""


class Client(Connection):
    """With `authority`, the connection has TLS."""

    def __init__(self, bootstrap, authority=None, keys=None, adjust=lambda context: None):
        super().__init__(bootstrap)
        if authority:
            context = ssl.create_default_context(cafile=authority.certificate)
            context.verify_flags |= ssl.VERIFY_X509_STRICT  # This is the default since Python 3.13.
            if keys:
                context.load_cert_chain(keys.store)
            adjust(context)
            self.socket = context.wrap_socket(self.socket, server_hostname=bootstrap.split(":")[0])

    def accepted(self, api, version, **fields):
        answer = self.ask(api, version, **fields)
        if answer["ErrorCode"]:
            raise Refused(answer["ErrorCode"], answer.get("ErrorMessage"))
        return answer

    def say(self, text):
        answer = self.accepted("SaslAuthenticate", 2, AuthBytes=text.encode())
        self.lifetime_ms = answer["SessionLifetimeMs"]
        return answer["AuthBytes"].decode()

    def plain(self, user, password):
        self.accepted("SaslHandshake", 1, Mechanism="PLAIN")
        self.say(f"\0{user}\0{password}")
        return self

    def bearer(self, token):
        self.accepted("SaslHandshake", 1, Mechanism="OAUTHBEARER")
        if self.say(f"n,,\1auth=Bearer {token}\1\1"):  # an error, which the client must acknowledge
            self.say("\1")
        return self

    def scram(self, user, password, mechanism="SCRAM-SHA-512", extension=""):
        self.accepted("SaslHandshake", 1, Mechanism=mechanism)
        name, first = HASHES[mechanism][1], f"n={user},r={os.urandom(12).hex()}{extension}"
        challenge = self.say("n,," + first)
        fields = dict(field.split("=", 1) for field in challenge.split(","))
        salted = hashlib.pbkdf2_hmac(name, password.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
        key, last = hmac.digest(salted, b"Client Key", name), f"c=biws,r={fields['r']}"
        dialogue = f"{first},{challenge},{last}".encode()
        proof = bytes(a ^ b for a, b in zip(key, hmac.digest(hashlib.new(name, key).digest(), dialogue, name)))
        signature = self.say(f"{last},p={base64.b64encode(proof).decode()}")
        assert base64.b64decode(signature[2:]) == hmac.digest(hmac.digest(salted, b"Server Key", name), dialogue, name)
        return self

    def set_password(self, user, password):
        salt = os.urandom(16)
        changes = [{"Name": user, "Mechanism": number, "Iterations": ITERATIONS, "Salt": salt,
                    "SaltedPassword": hashlib.pbkdf2_hmac(name, password.encode(), salt, ITERATIONS)} for number, name in HASHES.values()]
        for change in changes:  # Kafka takes one change of a user in a request
            assert not any(error_codes(self.ask("AlterUserScramCredentials", 0, Upsertions=[change])))

    def allow(self, *acls):
        assert not any(error_codes(self.ask("CreateAcls", 3, Creations=list(acls))))


def acl(user, operation, resource, name="*", prefixed=False):
    return {"ResourceType": RESOURCES[resource], "ResourceName": "kafka-cluster" if resource == "CLUSTER" else name,
            "ResourcePatternType": 3 + prefixed, "Principal": f"User:{user}", "Host": "*", "Operation": OPERATIONS[operation], "PermissionType": 3}


def error_codes(value):
    """All error codes anywhere in a response."""
    if isinstance(value, list):
        return set().union(*map(error_codes, value))
    if isinstance(value, dict):
        return {code for name, code in value.items() if name.endswith("ErrorCode")} | error_codes(list(value.values()))
    return set()


def add_listeners(broker, **protocols):
    """Adds listeners, given as NAME=PROTOCOL, to the plain one. broker.at has their addresses."""
    broker.at = {name: f"{broker.host}:{port}" for name, port in zip(protocols, free_ports(len(protocols)))}
    broker.properties["listeners"] = ",".join(f"{name}://{address}" for name, address in {"PLAINTEXT": broker.bootstrap, **broker.at}.items())
    broker.properties["listener.security.protocol.map"] = ",".join(f"{name}:{kind}" for name, kind in {"PLAINTEXT": "PLAINTEXT", **protocols}.items())
    return broker


def secure_broker(protocols, properties):
    return add_listeners(Broker(**properties), **protocols)
