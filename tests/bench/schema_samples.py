"""Schemas of about 1 kB and record batches, for schemas.py."""

import json
import random
import struct
import time

import cramjam
from tests.support.batches import LZ4, batch

FORMATS = ("AVRO", "PROTOBUF", "JSON")
NOUNS = ("account", "address", "basket", "carrier", "customer", "discount", "invoice", "order", "parcel", "payment", "product", "refund")
NAMES = [f"{noun}_{part}" for noun in NOUNS for part in ("id", "name", "code", "total", "state", "time")]
BATCH_BYTES = 64_000


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def avro(name: str, names: list[str], version: int, is_text: bool) -> str:
    money = {"type": "record", "name": "Money", "fields": [{"name": "currency", "type": "string"}, {"name": "cents", "type": "long"}]}
    types = [money, {"type": "enum", "name": "State", "symbols": ["OPEN", "PAID", "SENT"]}, {"type": "long", "logicalType": "timestamp-millis"},
             {"type": "array", "items": "Money"}, {"type": "map", "values": "string"}, ["null", "string"], "string", "int"]
    fields = [{"name": one, "type": kind, "doc": f"The {one} at checkout"} for one, kind in zip(names, types, strict=False)]
    own = {"name": f"extra_{version}", "type": ["null", "string" if is_text else "boolean"], "default": None}
    return compact({"type": "record", "name": name, "namespace": "com.example.shop", "fields": [*fields, own]})


def protobuf(name: str, names: list[str], version: int, is_text: bool) -> str:
    types = ["Money", "State", "google.protobuf.Timestamp", "repeated Money", "map<string, string>", "optional string", *["string", "int64", "bool"] * 6]
    fields = "".join(f"  {kind} {one} = {number};\n" for number, (one, kind) in enumerate(zip(names, types, strict=True), 1))
    return ('syntax = "proto3";\npackage com.example.shop;\n\nimport "google/protobuf/timestamp.proto";\n\n'
            f"message {name} {{\n{fields}  {'string' if is_text else 'bool'} extra_{version} = {100 + version};\n}}\n"
            "message Money {\n  string currency = 1;\n  int64 cents = 2;\n}\nenum State {\n  OPEN = 0;\n  PAID = 1;\n  SENT = 2;\n}\n")


def json_schema(name: str, names: list[str], version: int, is_text: bool) -> str:
    text, money = {"type": "string"}, {"$ref": "#/definitions/Money"}
    types = [money, {**text, "enum": ["OPEN", "PAID", "SENT"]}, {**text, "format": "date-time"}, {"type": "array", "items": money},
             {"type": ["null", "string"]}, {**text, "maxLength": 80}, {"type": "integer", "minimum": 0}]
    fields = {one: {**kind, "description": f"The {one} at checkout"} for one, kind in zip(names, types, strict=False)}
    return compact({"title": name, "type": "object", "properties": {**fields, f"extra_{version}": text if is_text else {"type": "boolean"}},
                    "required": names[:3], "additionalProperties": text,
                    "definitions": {"Money": {"type": "object", "properties": {"currency": text, "cents": {"type": "integer"}}}}})


def schema(kind: str, subject: int, version: int, is_text: bool = True) -> str:
    """Each version has one optional field that no other has, so all versions of a subject are fully compatible.
    Without `is_text`, that field has another type."""
    write = {"AVRO": avro, "PROTOBUF": protobuf, "JSON": json_schema}[kind]
    return write(f"Event{subject}", random.Random(subject).sample(NAMES, 24), version, is_text)


def lz4(data: bytes) -> bytes:
    compressor = cramjam.lz4.Compressor(level=0, content_checksum=False, block_linked=False)
    compressor.compress(data)
    return bytes(compressor.finish())


def records(schema_id: int, size: int, codec: str) -> bytes:
    """One batch of BATCH_BYTES // size records. Each has the ID, and then words and numbers."""
    chance = random.Random(size)
    texts = ("".join(f"{chance.choice(NAMES)}{chance.randrange(10**6)}" for _ in range(size // 8)) for _ in range(BATCH_BYTES // size))
    values = [(struct.pack(">bi", 0, schema_id) + text.encode())[:size] for text in texts]
    return batch(values, int(time.time() * 1000), **({"attributes": LZ4, "compress": lz4} if codec == "lz4" else {}))
