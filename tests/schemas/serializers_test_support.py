"""The scenarios that Confluent's serializers play in each language, always with a Basic login over TLS.

A language is a function that takes a job, and does it with a new client, so that no cache hides the registry's answers.
A job with a `message` returns a `record`, and the other way round. A record has a `value` and a `header` in base64.
"""

import base64
import functools
import json
import pathlib
import sysconfig
import tempfile
import uuid

from tests.schemas.support import Kafka, Rest, basic, subject_path, with_registry

from tests.support.harness import need, run
from tests.support.secure import Keys, new_file, secure_broker

need("protoc", "protobuf-compiler")
HERE = pathlib.Path(__file__).resolve().parent
AUTHORITY = Keys("/CN=authority")
SERVER = Keys("/CN=broker", AUTHORITY)
USER, PASSWORD = "shop", "shop pass"
SUFFIXES = {"AVRO": "avsc", "PROTOBUF": "proto", "JSON": "json"}
PRICE_NAMES = {"AVRO": "shop.Price", "PROTOBUF": "shop/price.proto", "JSON": "price.json"}
ORDER = {"item": "thé", "count": 2, "price": {"currency": "EUR", "cents": 450}, "labels": {"gift": "yes"}}
MESSAGES = {"AVRO": ORDER, "JSON": ORDER,
            "PROTOBUF": {**ORDER, "discount": 0, "card": {"lastDigits": "0042"}, "parcels": {"7": {"sizes": [3, 4]}}, "remark": "fragile",
                         "placedAt": "2026-05-04T03:02:01Z", "due": {"year": 2026, "month": 6, "day": 1}, "state": "PAID"}}

GENERATED = tempfile.TemporaryDirectory(prefix="millrace-test-")
DESCRIPTORS = f"{GENERATED.name}/descriptors"
run("protoc", f"-I{HERE}", f"-I{sysconfig.get_path('purelib')}", f"--python_out={GENERATED.name}", f"--descriptor_set_out={DESCRIPTORS}",
    "--include_imports", "shop/order.proto", "shop/price.proto")


class ClientError(Exception):
    pass


def text_of(name, kind):
    return (HERE / f"shop/{name}.{SUFFIXES[kind]}").read_text()


def price_reference(kind):
    return {"name": PRICE_NAMES[kind], "subject": PRICE_NAMES[kind], "version": 1}


def id_in(record):
    value = base64.b64decode(record["value"])
    assert value[0] == 0, value
    return int.from_bytes(value[1:5], "big")


def in_each_format(test):
    @functools.wraps(test)
    def in_each(self):
        for kind in SUFFIXES:
            with self.subTest(kind):
                self.kind, self.topic, self.subject = kind, kind, f"{kind}-value"
                if kind != "PROTOBUF":  # Only Protobuf's serializers register their references themselves.
                    self.register_price()
                test(self)

    return in_each


class SecureRegistry:
    """`language` writes, and all of `readers` read."""

    def setUp(self):
        broker = with_registry(secure_broker({"SECURE": "SASL_SSL"}, {
            "ssl.keystore.location": new_file(SERVER.pem), "sasl.enabled.mechanisms": "PLAIN", "connection.failed.authentication.delay.ms": "0",
            "sasl.jaas.config": f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'}))
        self.addCleanup(broker.remove)
        self.broker, self.rest = broker.start(), Rest(broker.rest.port, basic(USER, PASSWORD), AUTHORITY)
        self.addCleanup(lambda: self.assertEqual(broker.stop(), 0, broker.log()))

    def job(self, **more):
        return {"url": self.rest.url, "authority": str(AUTHORITY.certificate), "user": USER, "password": PASSWORD, "format": self.kind,
                "topic": self.topic, "register": False, "latest": False, "normalize": False, "inHeader": False, "id": None, **more}

    def write(self, **settings):
        return self.language(self.job(message=MESSAGES[self.kind], **settings))

    def assert_readable(self, record, **settings):
        for reader in self.readers:
            with self.subTest(self.kind, reader=reader.__name__):
                self.assertEqual(reader(self.job(record=record, **settings)), MESSAGES[self.kind])

    def register_price(self, query="", context=""):
        self.rest.register(context + PRICE_NAMES[self.kind], text_of("price", self.kind), query, schemaType=self.kind)

    def register_files(self, query=""):
        if self.kind == "PROTOBUF":
            self.register_price(query)
        return self.register_order(text_of("order", self.kind), query)

    def register_order(self, text, query=""):
        return self.rest.register(self.subject, text, query, schemaType=self.kind, references=[price_reference(self.kind)])

    def latest(self, subject=None):
        return self.rest.get(f"{subject_path(subject or self.subject)}/versions/latest")


class Scenarios(SecureRegistry):
    derives_schemas = False  # from the message, for Avro and JSON Schema

    def register_as_person(self, query="", sort_keys=False):
        """Registers the serializer's schema in another layout."""
        if self.kind == "PROTOBUF":
            return self.register_files(query)
        if not self.derives_schemas:
            return self.register_order(json.dumps(json.loads(text_of("order", self.kind)), indent=4, sort_keys=sort_keys), query)
        self.write(register=True, topic="draft")
        text = json.dumps(json.loads(self.latest("draft-value")["schema"]), indent=4, sort_keys=sort_keys)
        self.rest.purge("draft-value")
        return self.rest.register(self.subject, text, query, schemaType=self.kind)

    @in_each_format
    def test_a_serializer_registers_its_schema_once(self):
        record, again = self.write(register=True), self.write(register=True)
        latest = self.latest()
        self.assertEqual((id_in(record), id_in(again), id_in(self.write()), latest["version"]), (*[latest["id"]] * 3, 1))
        if self.kind == "PROTOBUF":
            self.assertIn(price_reference(self.kind), latest["references"])
        self.assert_readable(record)

    @in_each_format
    def test_a_serializer_finds_the_text_that_a_person_registered(self):
        self.assertRaisesRegex(ClientError, "40401", self.write)
        registered = self.register_as_person()
        record = self.write()
        self.assertEqual((id_in(record), id_in(self.write(register=True))), (registered, registered))
        self.assert_readable(record)

    @in_each_format
    def test_normalization_ignores_the_order_of_keys(self):
        registered = self.register_as_person("?normalize=true", sort_keys=True)
        record = self.write(normalize=True)
        self.assertEqual((id_in(record), id_in(self.write(register=True, normalize=True))), (registered, registered))
        self.assert_readable(record)

    @in_each_format
    def test_a_serializer_uses_the_latest_version_or_a_given_id_with_its_references(self):
        first = self.register_files()
        change = {"AVRO": ('"default": 1', '"default": 3'), "PROTOBUF": ("PAID = 1;", "PAID = 1; SENT = 2;"), "JSON": ('"required": ["item"],', "")}
        second = self.register_order(text_of("order", self.kind).replace(*change[self.kind]))
        self.assertNotEqual(first, second)
        new, old = self.write(latest=True), self.write(id=first)
        self.assertEqual((id_in(old), id_in(new)), (first, second))
        self.assert_readable(new)
        self.assert_readable(old, latest=True)

    @in_each_format
    def test_a_context_in_the_url_has_its_own_subjects(self):
        url = f"{self.rest.url}/contexts/.staging"
        if self.kind != "PROTOBUF":
            self.register_price(context=":.staging:")
        record = self.write(register=True, url=url)
        self.assertEqual(id_in(record), self.latest(f":.staging:{self.subject}")["id"])
        self.assertRaisesRegex(ClientError, "40401", self.write, url=f"{self.rest.url}/contexts/.other")
        self.assert_readable(record, url=url)
        self.assert_readable(self.write(inHeader=True, url=url), url=url)

    @in_each_format
    def test_a_topic_with_validation_takes_its_own_ids_and_guids(self):
        prefixed, headed = self.write(register=True), self.write(inHeader=True)
        header = base64.b64decode(headed["header"])
        self.assertEqual(header[:17], b"\1" + uuid.UUID(self.latest()["guid"]).bytes)
        self.assert_readable(headed)
        records = [{"value": base64.b64decode(prefixed["value"])}, {"value": base64.b64decode(headed["value"]), "headers": {"__value_schema_id": header}}]
        kafka = Kafka(self.broker.bootstrap)
        for topic, outcome in ((self.topic, None), (f"other-{self.topic}", "INVALID_RECORD")):
            self.assertIsNone(kafka.create(topic, {"confluent.value.schema.validation": "true"}))
            self.assertEqual([kafka.produce(topic, [one]) for one in records], [outcome] * 2)
        self.assertEqual(kafka.read(self.topic), [(None, one["value"]) for one in records])

    @in_each_format
    def test_refusals_reach_the_application(self):
        self.assertRaisesRegex(ClientError, r"\b401\b", self.write, register=True, password="wrong")
        other = 'syntax = "proto3"; package shop; message Order { int32 item = 1; }' if self.kind == "PROTOBUF" else '{"type": "string"}'
        self.rest.register(self.subject, other, schemaType=self.kind)
        self.assertRaisesRegex(ClientError, r"\b409(01)?\b", self.write, register=True)
