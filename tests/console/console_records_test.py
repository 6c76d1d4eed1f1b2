#!/usr/bin/env python3
"""The console pages through records, searches them, and decodes what Confluent's serializers write."""
import decimal
import json
import random
import unittest

from tests.console.console import Console
from tests.support.harness import BINARIES, NO_NEWER_CLIENTS, WAIT_SECONDS_MAX, BrokerTest, run, skip, until, use_newer_clients
from tests.console.mock_registry import MockRegistry

use_newer_clients()
try:
    from confluent_kafka import Producer, TopicPartition
    from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic
    from confluent_kafka.schema_registry import (
        Schema,
        SchemaReference,
        SchemaRegistryClient,
        header_schema_id_serializer,
        prefix_schema_id_serializer,
    )
    from confluent_kafka.schema_registry.avro import AvroSerializer
    from confluent_kafka.schema_registry.json_schema import JSONSerializer
    from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
    from confluent_kafka.serialization import MessageField, SerializationContext
    from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format
except ImportError:
    skip(NO_NEWER_CLIENTS)

LARGEST = 2**63 - 1
MIB = 1 << 20
EPOCH = 1_700_000_000_000
AVRO_CITY = {"type": "record", "name": "geo.City", "fields": [{"name": "name", "type": "string"}]}
AVRO_ORDER = {"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"},
    {"name": "cities", "type": {"type": "array", "items": ["null", "geo.City"]}},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}}]}
PROTO_FILES = [
    """name: "geo/city.proto" syntax: "proto3" package: "geo"
       message_type { name: "City" field { name: "name" number: 1 type: TYPE_STRING } }""",
    """name: "shop.proto" syntax: "proto3" dependency: ["geo/city.proto", "google/protobuf/timestamp.proto", "google/type/month.proto"]
       message_type { name: "Unused" }
       message_type { name: "Shop" nested_type { name: "Order"
         field { name: "id" number: 1 type: TYPE_INT64 }
         field { name: "cities" number: 2 type: TYPE_MESSAGE type_name: ".geo.City" label: LABEL_REPEATED }
         field { name: "at" number: 3 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp" }
         field { name: "month" number: 4 type: TYPE_ENUM type_name: ".google.type.Month" } } }"""]


def protobuf_order():
    pool = descriptor_pool.Default()
    for text in PROTO_FILES:
        pool.AddSerializedFile(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()).SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("Shop.Order"))


def texts(rows):
    return [row["value"]["text"] for row in rows]


def offsets(rows):
    return [int(row["offset"]) for row in rows]


class Records(BrokerTest):
    properties = {"log_cleaner_backoff_ms": 50, "message_max_bytes": 40 * MIB, "log_retention_ms": -1,
                  "transaction_state_log_num_partitions": 1}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.registry = MockRegistry()
        cls.addClassCleanup(cls.registry.stop)
        cls.console = Console("--bootstrap-server", cls.bootstrap, "--schema-registry", cls.registry.url)
        cls.addClassCleanup(cls.console.stop)

    def setUp(self):
        self.admin = AdminClient({"bootstrap.servers": self.bootstrap})
        self.topic = self.name()

    def create(self, partitions=1, config=None):
        self.admin.create_topics([NewTopic(self.topic, partitions, 1, config=config or {})])[self.topic].result(WAIT_SECONDS_MAX)
        self.wait_for(partitions)

    def wait_for(self, partitions):
        every = ",".join(map(str, range(partitions)))
        until(lambda: self.status(partition=every) == 200 and not self.page(partition=every)["notes"], "all partitions can be read")

    def producer(self, settings=None):
        return Producer({"bootstrap.servers": self.bootstrap, "message.max.bytes": 40 * MIB, "max.in.flight": 1, **(settings or {})})

    def produce(self, records, producer=None):
        producer = self.producer() if producer is None else producer
        producer.list_topics(self.topic, WAIT_SECONDS_MAX)
        errors = []
        for record in records:
            producer.produce(self.topic, **{"partition": 0, **record}, on_delivery=lambda error, _: errors.append(error))
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)
        self.assertEqual([error for error in errors if error], [])

    def query(self, members):
        return {"topic": self.topic, **{name: str(value) for name, value in members.items()}}

    def status(self, path="/api/records", **query):
        return self.console.request("POST", path, json.dumps(self.query(query)))[0]

    def page(self, **query):
        return self.console.post("/api/records", self.query(query))

    def record(self, offset, **query):
        return self.console.post("/api/record", self.query({"partition": 0, "offset": offset, **query}))

    def read(self, cursor="", last=None, **query):
        """Returns the rows of all pages, or up to the value `last`. Sets `notes` and `cursor`."""
        rows, self.notes, self.cursor = [], "", cursor
        for _ in range(300):
            page = self.page(cursor=self.cursor, **query)
            rows += page["records"]
            self.notes += " ".join(page["notes"])
            self.cursor = page["cursor"]
            if self.cursor is None or (last and last in texts(rows)):
                self.assertEqual(page["progress"], 1)
                return rows
        raise AssertionError("the pages do not end")

    def consume(self):
        lines = run(BINARIES / "millrace", "records", "consume", self.topic, "-b", self.bootstrap, "-o", "json").stdout.splitlines()
        return sorted((row["partition"], row["offset"], row["value"]) for row in map(json.loads, lines))

    def test_both_directions_agree_with_a_consumer_after_compaction_and_transactions(self):
        self.create(2, {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"})
        producer = self.producer({"transactional.id": self.topic, "compression.type": "lz4", "transaction.timeout.ms": 600_000})
        producer.init_transactions(WAIT_SECONDS_MAX)
        keys = random.Random(1)
        for turn in range(6):
            producer.begin_transaction()
            self.produce([{"partition": i % 2, "key": str(keys.randrange(80)), "value": f"{turn}.{i}"} for i in range(100)], producer)
            (producer.abort_transaction if turn % 2 else producer.commit_transaction)(WAIT_SECONDS_MAX)
        until(lambda: len(self.consume()) < 400, "the topic is compacted")
        seen = {}

        def read_while_unchanged():
            seen["before"] = self.consume()
            for order in ("oldest", "newest"):
                rows = self.read(order=order, limit=17)
                seen[order] = sorted((int(row["partition"]), int(row["offset"]), row["value"]["text"]) for row in rows)
            return self.consume() == seen["before"]

        until(read_while_unchanged, "compaction rests")
        self.assertEqual(seen["oldest"], seen["before"])
        self.assertEqual(seen["newest"], seen["before"])

    def test_aborted_records_are_marked_and_open_transactions_hide_nothing(self):
        self.create()
        producer = self.producer({"transactional.id": self.topic, "transaction.timeout.ms": 600_000})
        producer.init_transactions(WAIT_SECONDS_MAX)
        values = ["aborted", "committed", "aborted", "open"]
        for value in values:
            producer.begin_transaction()
            self.produce([{"value": value}] * 3, producer)
            if value != "open":
                (producer.abort_transaction if value == "aborted" else producer.commit_transaction)(WAIT_SECONDS_MAX)
        rows = self.read(order="oldest", limit=2)
        self.assertEqual(texts(rows), [value for value in values for _ in range(3)])
        self.assertEqual([row["aborted"] for row in rows], [text == "aborted" for text in texts(rows)])
        self.assertEqual(self.read(limit=2), rows[::-1])
        self.assertIn("transaction is open", self.notes)
        self.assertEqual(self.record(1), rows[1])
        self.assertEqual(self.status("/api/record", partition=0, offset=3), 404)  # a marker

    def test_many_partitions_are_merged_by_time(self):
        self.create(150)  # more than one Fetch names
        self.produce([{"partition": i * 7 % 150, "value": str(i), "timestamp": EPOCH + i} for i in range(450)])
        values = [str(i) for i in range(450)]
        self.assertEqual(texts(self.read(order="oldest")), values)
        self.assertEqual(texts(self.read()), values[::-1])
        self.assertEqual(texts(self.read(order="oldest", time=EPOCH + 400)), values[400:])
        self.assertEqual(texts(self.read(time=EPOCH + 60)), values[60::-1])
        self.assertEqual(texts(self.read(partition="0,7", offset=1)), ["151", "150", "1", "0"])
        self.assertEqual(texts(self.read(partition="0", offset=LARGEST)), ["300", "150", "0"])

    def test_filters(self):
        self.create()
        self.produce([{"key": "red", "value": json.dumps({"id": LARGEST})}, {"value": json.dumps({"id": LARGEST - 1, "color": "red"})},
                      {"value": None, "headers": [("null", None), ("color", "red")]}, {"value": b"\xffblue", "headers": [("color", "")]}])
        for kind, match, found in [("text", "red", [0, 1, 2]), ("key", "re", [0]), ("header", "color", [2, 3]), ("header", "color=", [3]),
                                   ("regex", "(?i)^RED$|bl.e", [0, 3]), ("field", f"id < {LARGEST}", [1])]:
            self.assertEqual(offsets(self.read(order="oldest", filter=kind, match=match)), found, match)
        self.assertEqual(self.status(filter="regex", match="("), 400)

    def test_unusual_records(self):
        self.create()
        number = json.dumps({"id": LARGEST})
        self.produce([{"key": b"\xff\xfe", "value": number}, {"key": "", "value": None, "headers": [("h", None)] * 40}])
        tombstone, first = self.read()
        self.assertEqual([(first[part]["format"], first[part]["text"]) for part in ("key", "value")], [("hex", "fffe"), ("json", number)])
        self.assertEqual(self.record(0, keyFormat="text")["key"]["text"], "\ufffd\ufffd")
        self.assertEqual((tombstone["key"]["text"], tombstone["value"], int(tombstone["omittedHeaders"])), ("", None, 8))
        self.assertEqual(self.record(1)["headers"], [{"name": "h", "value": None}] * 40)

    def test_large_records_show_and_a_bomb_is_skipped(self):
        self.create()
        large = b"x" * 10 * MIB + b"end"
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            self.produce([{"value": large}], self.producer({"compression.type": codec}))
        self.produce([{"value": large * 2}], self.producer({"compression.type": "zstd"}))
        rows = self.read(match="end")
        self.assertIn("decompression bomb", self.notes)
        self.assertEqual(texts(rows), ["x" * 2048] * 5)
        self.assertEqual((int(rows[0]["value"]["bytes"]), rows[0]["value"]["truncated"]), (len(large), True))
        self.assertEqual(len(self.record(4)["value"]["text"]), 256 << 10)
        self.assertTrue(self.console.post("/api/record/raw", self.query({"partition": 0, "offset": 4, "part": "value"})) == large)

    def test_a_tail_follows_new_partitions_and_jumps_ahead(self):
        self.create()
        self.produce([{"value": "old"}])
        cursor = self.page(order="tail")["cursor"]
        self.admin.create_partitions([NewPartitions(self.topic, 2)])[self.topic].result(WAIT_SECONDS_MAX)
        self.wait_for(2)
        self.produce([{"partition": 1, "value": "a", "timestamp": EPOCH}, {"value": "b", "timestamp": EPOCH + 1}])
        self.assertEqual(texts(self.read(cursor, order="tail", last="b")), ["a", "b"])
        self.produce([{"value": str(i)} for i in range(2000)])
        self.assertEqual(len(self.read(self.cursor, order="tail", last="1999")), 50)
        self.assertIn("jumped ahead", self.notes)

    def test_a_cursor_notices_deletions(self):
        self.assertEqual(self.status(), 404)
        self.create()
        self.produce([{"value": str(i)} for i in range(10)])
        cursor = self.page(order="oldest", limit=2)["cursor"]
        for deleted in self.admin.delete_records([TopicPartition(self.topic, 0, 8)]).values():
            deleted.result(WAIT_SECONDS_MAX)
        self.assertEqual(texts(self.read(cursor, order="oldest")), ["8", "9"])
        self.assertIn("removed", self.notes)
        self.admin.delete_topics([self.topic])[self.topic].result(WAIT_SECONDS_MAX)
        until(lambda: self.status() == 404, "the topic is gone")
        self.create()
        self.assertEqual(self.status(order="oldest", cursor=cursor), 400)

    def test_records_of_confluent_serializers(self):
        self.create()
        client = SchemaRegistryClient({"url": self.registry.url, "timeout": WAIT_SECONDS_MAX})
        client.register_schema("city", Schema(json.dumps(AVRO_CITY), "AVRO"))
        avro = Schema(json.dumps(AVRO_ORDER), "AVRO", [SchemaReference("geo.City", "city", 1)])
        message = protobuf_order()
        order = {"id": LARGEST, "cities": [{"name": "Zürich"}]}
        priced = {**order, "price": decimal.Decimal("-12345678901234567890.05")}
        dated = {**order, "at": {"seconds": 5, "nanos": 0}, "month": 3}
        records = []
        for form in (prefix_schema_id_serializer, header_schema_id_serializer):
            conf = {"schema.id.serializer": form, "subject.name.strategy.type": "TOPIC"}
            for serialize, value in [(AvroSerializer(client, avro, conf=conf), priced),
                                     (ProtobufSerializer(message, client, conf), message(**dated)),
                                     (JSONSerializer('{"title": "Order"}', client, conf=conf), order)]:
                headers = []
                records.append({"key": serialize(value, SerializationContext(self.topic, MessageField.KEY, headers)),
                                "value": serialize(value, SerializationContext(self.topic, MessageField.VALUE, headers)),
                                "headers": headers})
        self.produce(records)
        # On a busy machine, a request to the registry may time out.
        until(lambda: "problem" not in str(self.read()), lambda: f"all records are decoded: {self.read()}")
        for side in ("key", "value"):
            parts = [row[side] for row in self.read(order="oldest")]
            self.assertEqual([(part["format"], json.loads(part["text"], parse_float=decimal.Decimal)) for part in parts],
                             [("avro", priced), ("protobuf", {**order, "at": "1970-01-01T00:00:05Z", "month": "MARCH"}), ("json-schema", order)] * 2)
        self.assertEqual(len(self.read(filter="field", match="cities[0].name = Zürich")), 6)
        self.assertEqual(len(self.read(filter="key", match=str(LARGEST))), 6)
        self.assertEqual(self.record(0, valueFormat="hex")["value"]["text"], records[0]["value"].hex())

        self.produce([{"value": AvroSerializer(client, '"string"')("new", SerializationContext(self.topic, MessageField.VALUE))}])
        self.registry.is_down = True
        self.assertIn("registry is unavailable", self.record(6)["value"]["problem"])
        self.assertEqual(offsets(self.read(filter="field", match="price < 0")), [3, 0])
        self.assertIn("registry is unavailable", self.notes)


if __name__ == "__main__":
    unittest.main()
