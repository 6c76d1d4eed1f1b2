#!/usr/bin/env python3
"""The command and the console read what Confluent's serializers write, and write the same bytes."""
import datetime
import decimal
import json
import time
import unittest
import uuid

from tests.console.console import Console
from tests.support.harness import BINARIES, NO_NEWER_CLIENTS, WAIT_SECONDS_MAX, BrokerTest, free_ports, run, skip, until, use_newer_clients
from tests.console.mock_registry import MockRegistry

use_newer_clients()
try:
    from confluent_kafka import Producer
    from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
    from confluent_kafka.schema_registry.avro import AvroSerializer
    from confluent_kafka.schema_registry.json_schema import JSONSerializer
    from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
    from confluent_kafka.serialization import DoubleSerializer, IntegerSerializer, SerializationContext
    from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, text_format
except ImportError:
    skip(NO_NEWER_CLIENTS)

LARGEST = 2**63 - 1
SOME_UUID = "123e4567-e89b-12d3-a456-426614174000"
PROTO = """name: "events.proto" syntax: "proto3" package: "events"
    dependency: ["google/protobuf/timestamp.proto", "google/protobuf/duration.proto", "google/protobuf/struct.proto",
                 "google/protobuf/wrappers.proto", "google/type/latlng.proto"]
    message_type { name: "Paid" field { name: "id" number: 1 type: TYPE_INT32 } }
    message_type { name: "Shipped"
      field { name: "id" number: 20 type: TYPE_INT32 }
      field { name: "steps" number: 2 type: TYPE_SINT32 label: LABEL_REPEATED }
      field { name: "sent_at" number: 3 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp" }
      field { name: "delay" number: 4 type: TYPE_MESSAGE type_name: ".google.protobuf.Duration" }
      field { name: "extra" number: 5 type: TYPE_MESSAGE type_name: ".google.protobuf.Struct" }
      field { name: "note" number: 6 type: TYPE_MESSAGE type_name: ".google.protobuf.StringValue" }
      field { name: "place" number: 7 type: TYPE_MESSAGE type_name: ".google.type.LatLng" }
      field { name: "labels" number: 8 type: TYPE_MESSAGE type_name: ".events.Shipped.LabelsEntry" label: LABEL_REPEATED }
      nested_type { name: "LabelsEntry" options { map_entry: true }
        field { name: "key" number: 1 type: TYPE_BOOL } field { name: "value" number: 2 type: TYPE_BYTES } } }"""


def record_of(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def logical(kind, name, **more):
    return {"type": kind, "logicalType": name, **more}


class Records(BrokerTest):
    @classmethod
    def setUpClass(cls):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        cls.properties = {"millrace_schemas_listener": address, "log_retention_ms": -1, "offsets_topic_num_partitions": 1,
                          "group_initial_rebalance_delay_ms": 0}
        super().setUpClass()
        cls.registry = SchemaRegistryClient({"url": f"http://{address}", "timeout": WAIT_SECONDS_MAX})
        cls.console = Console("-b", cls.bootstrap)
        cls.addClassCleanup(cls.console.stop)

    def setUp(self):
        self.topic = self.name()
        self.millrace("topic", "create", self.topic, "--partitions", 1)

    def millrace(self, *words, text="", check=True):
        done = run(BINARIES / "millrace", *words, "--bootstrap-server", self.bootstrap, input=text.encode(errors="surrogateescape"), check=check)
        self.errors, self.code = done.stderr.decode(), done.returncode
        return done.stdout.decode(errors="surrogateescape")

    def consume(self, *options, check=True):
        return self.millrace("records", "consume", self.topic, *options, check=check)

    def produce(self, text, *options, check=True):
        self.millrace("records", "produce", self.topic, *options, text=text, check=check)

    def stored(self):
        return [tuple(line.split("\t")) for line in self.consume("-o", "hex", "--with", "headers,key").split("\n")[:-1]]

    def send(self, records, partitioner="consistent_random"):
        producer = Producer({"bootstrap.servers": self.bootstrap, "partitioner": partitioner, "max.in.flight": 1})
        producer.list_topics(self.topic, WAIT_SECONDS_MAX)
        for record in records:
            producer.produce(self.topic, **record)
        self.assertEqual(producer.flush(WAIT_SECONDS_MAX), 0)

    def context(self, side="value", headers=None):
        return SerializationContext(self.topic, side, headers)

    def register(self, side, schema):
        return self.registry.register_schema(f"{self.topic}-{side}", Schema(json.dumps(schema), "AVRO"))

    def check_round_trips(self, *formats):
        """Each kind of output gives the stored bytes again."""
        originals = self.stored()
        kinds = [(("-o", "json"), ("-i", "json")), (("-o", "json", "--raw"), ("-i", "json")), *formats]
        for printed, read in kinds:
            self.produce(self.consume("--until", len(originals), *printed), *read)
        self.assertEqual(self.stored(), originals * (1 + len(kinds)))

    def check_decoded_round_trips(self):
        self.check_round_trips(((), ()), (("-o", "hex"), ("-i", "hex")), (("-o", "json", "--value-format", "schema"), ("-i", "json")))

    def test_avro(self):
        price = decimal.Decimal("-12345678901234567890.05")
        fields = {
            "id": ("long", LARGEST, LARGEST),
            "day": (logical("int", "date"), datetime.date(1969, 7, 20), "1969-07-20"),
            "at": (["null", logical("long", "timestamp-micros")], datetime.datetime(2026, 2, 3, 4, 5, 6, 7, datetime.UTC), "2026-02-03T04:05:06.000007Z"),
            "opens": (logical("int", "time-millis"), datetime.time(8, 30), "08:30:00"),
            "price": (logical("bytes", "decimal", precision=30, scale=2), price, price),
            "fee": ({**logical("fixed", "decimal", precision=30, scale=2), "name": "Fee", "size": 16}, price, price),
            "trace": (logical("string", "uuid"), uuid.UUID(SOME_UUID), SOME_UUID),
            "event": ([record_of("a.Paid", n="int"), record_of("a.Refunded", n="int")], ("a.Refunded", {"n": -1}), {"a.Refunded": {"n": -1}}),
            "files": ({"type": "map", "values": {"type": "array", "items": "bytes"}}, {"é\n": [b"\xff"]}, {"é\n": ["/w=="]})}
        types, value, shown = ({name: three[at] for name, three in fields.items()} for at in range(3))
        self.send([{"value": AvroSerializer(self.registry, json.dumps(record_of("Order", **types)))(value, self.context())}])
        self.assertEqual(json.loads(self.consume(), parse_float=decimal.Decimal), shown)
        row = self.console.post("/api/record", {"topic": self.topic, "partition": "0", "offset": "0"})
        self.assertEqual((row["value"]["type"], row["value"]["text"] + "\n"), ("Order", self.consume()))
        self.check_decoded_round_trips()

    def test_protobuf(self):
        file = descriptor_pool.Default().AddSerializedFile(text_format.Parse(PROTO, descriptor_pb2.FileDescriptorProto()).SerializeToString())
        shipped = {"id": -1, "steps": [0, -300], "sent_at": "1969-12-31T23:59:59.250Z", "delay": "-1.000000001s", "note": "",
                   "extra": {"a": [None, 1.5, {"b": True}]}, "place": {"latitude": 47.4, "longitude": 8.5}, "labels": {"false": "/w=="}}
        for name, value in (("Paid", {"id": 0}), ("Shipped", shipped)):
            message = message_factory.GetMessageClass(file.message_types_by_name[name])
            self.send([{"value": ProtobufSerializer(message, self.registry)(json_format.ParseDict(value, message()), self.context())}])
        self.assertEqual(list(map(json.loads, self.consume().splitlines())), [{"id": 0}, {"@type": "events.Shipped", **shipped}])
        self.check_decoded_round_trips()

    def test_json_schema(self):
        schema = json.dumps({"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}}})
        serialize = JSONSerializer(schema, self.registry, json_encode=lambda value: json.dumps(value, separators=(",", ":")))
        self.send([{"value": serialize({"id": LARGEST}, self.context())}])
        self.check_decoded_round_trips()
        self.produce('{"id": "x"}', check=False)
        self.assertIn("the field id must be of the type integer", self.errors)

    def test_a_number_becomes_a_string_only_if_the_schema_asks_for_one(self):
        self.register("key", "string")
        self.registry.register_schema(f"{self.topic}-value", Schema('{"minimum": 1}', "JSON"))
        self.produce("7:1\n7:0\n", "-K", ":", check=False)
        self.assertIn("violates minimum", self.errors)
        self.assertEqual(self.consume("--with", "key", "--key", "7"), '"7"\t1\n')

    def test_ids_in_headers(self):
        headers = []
        serialize = AvroSerializer(self.registry, '"string"', conf={"schema.id.serializer": header_schema_id_serializer})
        self.send([{"value": serialize("12", self.context("value", headers)), "headers": headers}])
        self.assertEqual(self.consume(), '"12"\n')
        self.check_round_trips((("-o", "json", "--value-format", "schema"), ("-i", "json")))

    def test_numbers(self):
        self.send([{"key": IntegerSerializer()(-7), "value": DoubleSerializer()(0.1)}])
        formats = ("--key-format", "int", "--value-format", "double")
        self.assertEqual(self.consume("--with", "key", *formats), "-7\t0.1\n")
        self.assertEqual(self.console.post("/api/records", {"topic": self.topic})["records"][0]["key"]["text"], "-7")
        self.check_round_trips((("--with", "key", *formats), ("-K", "\\t", *formats)), (("-o", "json", *formats), ("-i", "json")))
        self.assertEqual((self.consume("--key-format", "long", "-o", "json", "-g", self.topic, check=False), self.code), ("", 1))
        self.assertIn("key at offset 0", self.errors)
        self.assertEqual(len(self.consume("-o", "hex", "-g", self.topic).split()), 5)

    def test_only_raw_input_and_copies_bypass_the_schema(self):
        self.register("key", record_of("Key", id="int"))
        self.register("value", record_of("Order", total="int"))
        self.produce('\ufeff{"id":1}:{"total":5}\r\n\r\n:{"total":6}\n{"id":2}:{"totl":7}\n', "-K", ":", check=False)
        self.assertRegex(self.errors, "line 4: the value does not fit schema .* the field totl does not exist in Order, which has total")
        self.produce('\ufeff{\r\n "total": 8\r\n}', "--one")
        for value, status in (({"total": 9}, 200), ('{"total": 10}', 200), ({"total": "many"}, 400), ("plain", 400), (None, 200)):
            self.console.post("/api/actions/records-produce", {"name": self.topic, "record": json.dumps({"value": value})}, status)
        self.assertEqual(self.consume("--value-format", "schema").split("\n"), [f'{{"total":{n}}}' for n in (5, 6, 8, 9, 10)] + ["", ""])
        framed = self.consume("--raw", "--count", 1)[:-1]
        self.produce(framed, "--one")
        self.produce("plain", "--raw")
        self.millrace("kafka-console-producer", "--topic", self.topic, text="script\n")
        printed = self.millrace("kafka-console-consumer", "--topic", self.topic, "--partition", 0, "--offset", 6, "--max-messages", 3)
        self.assertEqual(printed, f"{framed}\nplain\nscript\n")
        self.check_round_trips()
        self.produce(self.consume("-o", "json"), "-i", "json")
        self.assertIn("copied as they are", self.errors)

    def test_an_edited_line_is_encoded_and_a_reformatted_one_keeps_its_bytes(self):
        self.register("value", record_of("Order", total="long", id="int"))
        self.produce(json.dumps({"total": LARGEST, "id": 1}))
        line = json.loads(self.consume("-o", "json"))
        for value in ({"id": 1, "total": float(LARGEST)}, {"id": 2, "total": 3}, None):
            self.produce(json.dumps({**line, "value": value}), "-i", "json")
        self.assertEqual(self.consume("--from", 1), f'{{"total":{LARGEST},"id":1}}\n{{"total":3,"id":2}}\n\n')

    def check_refused(self, reason, text, *options):
        before = self.stored()
        self.produce(text, *options, check=False)
        self.assertIn(reason, self.errors)
        self.assertNotEqual(self.code, 0)
        self.assertEqual(self.stored(), before)

    def test_an_edit_keeps_the_digits_that_a_tool_has_rounded(self):
        self.register("value", record_of("Order", id="long", parts={"type": "array", "items": "long"}, n="int"))
        big, rounded = 1234567890123456789, 1234567890123456800
        value = {"id": big, "parts": [big + 1, big + 2], "n": 0}
        self.produce(json.dumps(value))
        line = json.loads(self.consume("-o", "json"))
        for edited in ({"n": 1, "id": rounded, "parts": [rounded] * 2}, {**value, "n": 2, "id": big + 3}):
            self.produce(json.dumps({**line, "value": edited}), "-i", "json")
        self.assertEqual(list(map(json.loads, self.consume("--from", 1).split())), [{**value, "n": 1}, {**value, "n": 2, "id": big + 3}])
        self.check_refused("may have been rounded", json.dumps({**line, "value": {**value, "parts": [rounded]}}), "-i", "json")

    def test_only_decoded_input_gets_another_schema(self):
        self.register("value", "string")
        self.produce("a\n" + "b" * 100)  # The length of the second value is not valid UTF-8.
        other = self.register("other", ["null", "string"])
        for raw in self.consume("-o", "json", "--raw").splitlines():
            for option in (("--value-subject", f"{self.topic}-other"), ("--value-schema-id", other)):
                self.check_refused("already encoded", raw, "-i", "json", *option)
        self.produce(json.dumps({**json.loads(self.consume("-o", "json", "--count", 1)), "valueSchemaId": other}), "-i", "json")
        self.assertEqual(self.stored()[2][-1], f"00{other:08x}020261")

    def test_json_is_encoded_with_the_schema_in_its_header(self):
        tag = self.register("other", record_of("Order", n="int")).to_bytes(5, "big").decode()
        self.produce(json.dumps({"value": {"n": 1}, "headers": {"__value_schema_id": tag}}), "-i", "json")
        self.assertEqual((self.stored()[0][-1], self.consume()), ("02", '{"n":1}\n'))

    def test_numbers_in_unions(self):
        self.register("key", ["null", "string"])
        self.register("value", ["double", "long"])
        self.produce("123:9007199254740993\ntrue:0.5", "-K", ":")
        self.assertEqual(self.consume("--with", "key"), '"123"\t{"long":9007199254740993}\n"true"\t{"double":0.5}\n')

    def test_a_subject_with_references_in_another_context(self):
        self.registry.register_schema("money", Schema(json.dumps(record_of("Money", other="string")), "AVRO"))
        self.registry.register_schema(":.old:money", Schema(json.dumps(record_of("Money", cents="int")), "AVRO"))
        order = Schema(json.dumps(record_of("Order", price="Money")), "AVRO", [SchemaReference("Money", "money", 1)])
        number = self.registry.register_schema(f":.old:{self.topic}-value", order)
        self.register("value-value", "int")
        text = '{"price":{"cents":1}}\n'
        self.produce(text)
        self.assertEqual((self.stored()[0][-1], self.consume()), (f"00{number:08x}02", text))
        self.registry.register_schema(f":.older:{self.topic}-value", Schema('"int"', "AVRO"))
        self.check_refused("several contexts", text)

    def test_a_soft_deleted_subject_stops_plain_text(self):
        self.register("value", "int")
        self.registry.delete_subject(f"{self.topic}-value")
        self.check_refused("soft-deleted", "1")
        self.produce("1", "--raw")
        self.assertEqual(self.stored()[0][-1], "31")

    def test_an_alias_leads_to_the_schema(self):
        number = self.register("other", "int")
        self.registry._rest_client.put(f"config/{self.topic}-value", {"alias": f"{self.topic}-other"})
        self.produce("1")
        self.assertEqual(self.stored()[0][-1], f"00{number:08x}02")

    def test_an_unavailable_registry_stops_encoding_and_filters_but_not_copies(self):
        external = MockRegistry()
        self.addCleanup(external.stop)
        external.register(f"{self.topic}-value", {"schema": '"int"'})
        option = ("--schema-registry", external.url)
        self.produce("21", *option)
        line = self.consume("-o", "json", *option)
        external.is_down = True
        self.produce("22", *option, check=False)
        self.assertIn("registry is unavailable", self.errors)
        self.produce(line, "-i", "json", *option)
        self.assertEqual(self.consume(*option), "\0\0\0\0\1*\n" * 2)
        self.assertEqual(self.errors.count("registry is unavailable"), 1)
        self.assertEqual((self.consume("--contains", "21", *option, check=False), self.code), ("", 1))

    def test_filters_and_the_end(self):
        self.register("value", record_of("Order", n="int"))
        lines = [{"key": f"k{n}", "value": {"n": n}, "timestamp": 1000 * n + 1000, "headers": {"odd": str(n % 2)}} for n in range(12)]
        self.produce("\n".join(map(json.dumps, lines)), "-i", "json")
        for options, found in [(("--where", "n > 4", "-H", "odd=0", "--count", 2), [6, 8]), (("--key", "k1"), [1]), (("--contains", "k1"), [1, 10, 11]),
                               (("--regex", r":[23]\}"), [2, 3]), (("--from", 1, "--until", "1970-01-01T00:00:04Z"), [1, 2]),
                               (("--from", 11, "--until", "2999-01-01"), [11]), (("--follow", "--until", "1970-01-01T00:00:02Z"), [0]),
                               (("-g", self.topic, "--until", 2), [0, 1]), (("-g", self.topic, "--until", 3), [2])]:
            self.assertEqual([json.loads(line)["n"] for line in self.consume(*options).split()], found, options)
        for options in (("--where", "n"), ("--key", ""), ("--from", "1h", "--until", "2h"), ("--share-group", "g", "--key", "k")):
            self.assertEqual((self.consume(*options, check=False), self.code), ("", 2), options)

    def test_following_ends_at_a_time_and_commits_nothing_later(self):
        self.millrace("topic", "alter", self.topic, "--partitions", 2)  # The second one stays empty.
        later = int(time.time() + 1800) * 1000
        self.send({"value": value, "partition": 0, "timestamp": at} for value, at in (("a", 1), ("b", later), ("c", 2)))
        soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=0.5)
        self.assertEqual(self.consume("--follow", "--until", soon.isoformat(), "-g", self.topic), "a\n")
        self.assertEqual(self.consume("-g", self.topic), "b\nc\n")

    def grow(self, partitions):
        self.millrace("topic", "alter", self.topic, "--partitions", partitions)
        query = {"topic": self.topic, "partition": ",".join(map(str, range(partitions)))}
        until(lambda: self.console.post("/api/records", query, None).get("notes") == [], "all partitions can be read")

    def check_search(self, key, count, is_narrowed):
        page = self.console.post("/api/records", {"topic": self.topic, "filter": "exact", "match": key})
        self.assertEqual(page["keySearch"]["narrowed"], is_narrowed, page["keySearch"])
        self.assertEqual(len(self.consume("--key", key).split()), count)
        self.assertIn(page["keySearch"]["note"], self.errors)
        return page

    def test_a_search_by_key_follows_the_partitioner(self):
        for partitioner, encode in (("murmur2", lambda n: n.to_bytes(8, "big")), ("consistent", str), ("fnv1a", str)):
            self.topic = f"{self.name()}-{partitioner}"
            self.millrace("topic", "create", self.topic, "--partitions", 1)
            self.grow(7)
            self.send(({"key": encode(n), "value": "v"} for n in range(300)), partitioner)
            self.assertLess(self.check_search("17", 1, True)["scannedRecords"], 60 if partitioner == "murmur2" else 120)

    def test_a_search_by_key_in_a_mixed_and_grown_topic(self):
        self.grow(4)
        records = [{"key": f"k{n}", "value": "v"} for n in range(200)]
        self.send(records, "murmur2")
        self.send(records)
        for n in range(3):
            self.check_search(f"k{n}", 2, True)
        self.grow(8)
        self.send(records)
        self.check_search("k1", 3, False)

    def test_a_search_finds_a_key_in_each_version_of_its_schema(self):
        self.grow(8)
        schema = record_of("Key", id="int", shop="string")
        for _ in range(2):
            serialize = AvroSerializer(self.registry, json.dumps(schema))
            self.send({"key": serialize({"id": n, "shop": "a"}, self.context("key")), "value": "v"} for n in range(100))
            schema["fields"].append({"name": "region", "type": "string", "default": "eu"})
        for n in range(3):
            self.check_search(json.dumps({"shop": "a", "id": n}), 2, True)


if __name__ == "__main__":
    unittest.main()
