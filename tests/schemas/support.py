"""A plain client of the schema registry, and the base class of its tests."""

import base64
import http.client
import json
import ssl
import unittest
import urllib.parse

from tests.support.cluster_test_support import QUIET  # This comes first, because it switches to the newer clients.

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic
from tests.support.harness import WAIT_SECONDS_MAX, Broker, Cluster, free_ports, until


def record(name, *fields, **more):
    """An Avro record. A field that is only a name is an int with a default."""
    fields = [{"name": one, "type": "int", "default": 0} if isinstance(one, str) else one for one in fields]
    return json.dumps({"type": "record", "name": name, "fields": fields, **more}, separators=(",", ":"))


def subject_path(subject):
    return "/subjects/" + urllib.parse.quote(subject, safe="")


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


class Rest:
    """With `authority`, it uses TLS."""

    def __init__(self, port, authorization=None, authority=None, keys=None):
        self.port, self.context = port, authority and ssl.create_default_context(cafile=authority.certificate)
        self.url = f"{'https' if authority else 'http'}://127.0.0.1:{port}"
        self.headers = {"Content-Type": "application/json", **({"Authorization": authorization} if authorization else {})}
        if keys:
            self.context.load_cert_chain(keys.store)

    def connect(self):
        if self.context:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS_MAX, context=self.context)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS_MAX)

    def send(self, method, target, body=None, headers=None):
        connection = self.connect()
        try:
            connection.request(method, target, body, {**self.headers, **(headers or {})})
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def call(self, method, target, **body):
        """Returns 200 or the error code, and the JSON of the response."""
        status, text = self.send(method, target, json.dumps(body) if body else None)
        answer = json.loads(text)
        assert status == 200 or str(answer["error_code"]).startswith(str(status)), (status, answer)
        return 200 if status == 200 else answer["error_code"], answer

    def code(self, method, target, **body):
        return self.call(method, target, **body)[0]

    def ok(self, method, target, **body):
        code, answer = self.call(method, target, **body)
        assert code == 200, (method, target, answer)
        return answer

    def get(self, target):
        return self.ok("GET", target)

    def offer(self, subject, schema, query="", **more):
        return self.call("POST", f"{subject_path(subject)}/versions{query}", schema=schema, **more)

    def register(self, subject, schema, query="", **more):
        return self.ok("POST", f"{subject_path(subject)}/versions{query}", schema=schema, **more)["id"]

    def purge(self, subject):
        self.ok("DELETE", subject_path(subject))
        return self.ok("DELETE", subject_path(subject) + "?permanent=true")


def with_registry(broker):
    """Turns the registry on for the next start. broker.rest is its client."""
    broker.rest = Rest(*free_ports(1))
    broker.properties["millrace.schemas.listener"] = f"127.0.0.1:{broker.rest.port}"
    return broker


class Kafka:
    """What the tests do with Kafka's protocol. Each change returns the name of its error, or None."""

    def __init__(self, bootstrap):
        self.settings = {"bootstrap.servers": bootstrap, **QUIET}
        self.admin = AdminClient(self.settings)

    @staticmethod
    def outcome(futures):
        try:
            next(iter(futures.values())).result(WAIT_SECONDS_MAX)
        except KafkaException as failure:
            return failure.args[0].name()
        return None

    def create(self, topic, config, partitions=1):
        return self.outcome(self.admin.create_topics([NewTopic(topic, partitions, config=config)]))

    def configure(self, topic, config):
        entries = [ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET) for name, value in config.items()]
        return self.outcome(self.admin.incremental_alter_configs([ConfigResource("topic", topic, incremental_configs=entries)]))

    def partition(self, topic="_schemas"):
        return until(lambda: self.admin.list_topics(timeout=WAIT_SECONDS_MAX).topics.get(topic), f"{topic} exists").partitions[0]

    def produce(self, topic, records, settings=None):
        """The records are keyword arguments of produce()."""
        producer, errors = Producer({**self.settings, **(settings or {})}), []
        producer.list_topics(topic, WAIT_SECONDS_MAX)
        for one in records:
            producer.produce(topic, **one, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(WAIT_SECONDS_MAX) == 0
        return min((error.name() for error in errors if error), default=None)

    def read(self, topic):
        consumer = Consumer({**self.settings, "group.id": "readers", "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10})
        consumer.assign([TopicPartition(topic, 0, 0)])
        found = []
        while not (message := consumer.poll(WAIT_SECONDS_MAX)).error():
            found.append((message.key(), message.value()))
        consumer.close()
        assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
        return found


class RegistryTest(unittest.TestCase):
    def start(self, is_on=True, **properties):
        self.broker = Broker(**properties)
        self.addCleanup(self.broker.remove)
        self.rest = with_registry(self.broker).rest if is_on else None
        self.kafka = Kafka(self.broker.start().bootstrap)
        self.addCleanup(lambda: self.assertEqual(self.broker.stop(), 0, self.broker.log()))

    def restart(self, is_on=True):
        self.assertEqual(self.broker.stop(), 0, self.broker.log())
        self.broker.properties.pop("millrace.schemas.listener", None)
        self.rest = with_registry(self.broker).rest if is_on else None
        self.kafka = Kafka(self.broker.start().bootstrap)

    def prepare_cluster(self, count=3, **properties):
        self.cluster = Cluster(count, **properties)
        self.addCleanup(self.cluster.remove)
        self.brokers = [with_registry(broker) for broker in self.cluster.brokers]
