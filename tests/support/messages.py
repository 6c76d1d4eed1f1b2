"""Any request and response of Kafka's protocol as a dictionary, with the field names of broker/protocol/schemas.

A request may leave out fields, which then have their defaults. Fields that its version lacks are not sent.
"""

import io
import re
import struct
import sys
import uuid

from tests.support.harness import TOP
from tests.support.wire import Wire

sys.path.append(str(TOP / "broker/protocol/generator"))
from generate import Schema  # noqa: E402

SCHEMAS = {schema.api: schema for schema in map(Schema, (TOP / "broker/protocol/schemas").glob("*.schema")) if schema.api}
ERRORS = {int(code): name.upper() for name, code in re.findall(r"X\((\w+), (-?\d+)\)", (TOP / "broker/protocol/error_code.h").read_text())}
NUMBERS = {"bool": ">?", "int8": ">b", "int16": ">h", "uint16": ">H", "int32": ">i", "uint32": ">I", "int64": ">q", "float64": ">d"}
NO_ID = uuid.UUID(int=0)


class Layout:
    """One version of a request or response. It reads tagged fields, but writes none."""

    def __init__(self, api, kind, version):
        self.message = next(message for message in SCHEMAS[api].messages if message.kind == kind)
        self.structs = {one.name: one for one in self.message.structs}
        self.version = version
        self.flexible = self.message.flexible is not None and version >= self.message.flexible

    def has(self, versions):
        return versions is not None and versions[0] <= self.version <= versions[1]

    def untagged(self, shape):
        return [field for field in shape.fields if self.has(field.versions) and field.tag is None]

    def write(self, shape, values):
        unknown = set(values) - {field.name for field in shape.fields}
        assert not unknown, f"{shape.name} has no fields {unknown}"
        return b"".join(self.write_field(field, values) for field in self.untagged(shape)) + b"\0" * self.flexible

    def write_field(self, field, values):
        value = values.get(field.name)
        if value is None and not (field.name in values and self.has(field.nullable)):
            value = default(field)
        if field.array:
            return self.write_length(value, ">i") + b"".join(self.write_item(field.type, item) for item in value or [])
        if field.is_struct and self.has(field.nullable):
            return b"\xff" if value is None else b"\1" + self.write_item(field.type, value)
        return self.write_item(field.type, value)

    def write_item(self, kind, value):
        if kind in NUMBERS:
            return struct.pack(NUMBERS[kind], value)
        if kind in self.structs:
            return self.write(self.structs[kind], value)
        if kind == "uuid":
            return value.bytes
        data = value.encode() if isinstance(value, str) else value
        return self.write_length(data, ">h" if kind == "string" else ">i") + (data or b"")

    def write_length(self, value, form):
        length = -1 if value is None else len(value)
        return unsigned_varint(length + 1) if self.flexible else struct.pack(form, length)

    def read(self, shape, data):
        values = {field.name: self.read_field(field, data) for field in self.untagged(shape)}
        for _ in range(read_unsigned_varint(data) if self.flexible else 0):
            tag, content = read_unsigned_varint(data), io.BytesIO(data.read(read_unsigned_varint(data)))
            values.update({field.name: self.read_field(field, content) for field in shape.fields if field.tag == tag})
        return values

    def read_field(self, field, data):
        if field.array:
            count = self.read_length(data, ">i")
            return None if count < 0 else [self.read_item(field.type, data) for _ in range(count)]
        if field.is_struct and self.has(field.nullable) and read_number(data, ">b") < 0:
            return None
        return self.read_item(field.type, data)

    def read_item(self, kind, data):
        if kind in NUMBERS:
            return read_number(data, NUMBERS[kind])
        if kind in self.structs:
            return self.read(self.structs[kind], data)
        if kind == "uuid":
            return uuid.UUID(bytes=data.read(16))
        length = self.read_length(data, ">h" if kind == "string" else ">i")
        if length < 0:
            return None
        return data.read(length).decode() if kind == "string" else data.read(length)

    def read_length(self, data, form):
        return read_unsigned_varint(data) - 1 if self.flexible else read_number(data, form)


def default(field):
    if field.default == "null":
        return None
    if field.array:
        return []
    if field.type == "bool":
        return field.default == "true"
    if field.type in NUMBERS:
        return int(field.default or "0", 0)
    return {"string": field.default or "", "bytes": b"", "records": b"", "uuid": NO_ID}.get(field.type, {})


def read_number(data, form):
    return struct.unpack(form, data.read(struct.calcsize(form)))[0]


def unsigned_varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + unsigned_varint(number >> 7)


def read_unsigned_varint(data):
    byte = data.read(1)[0]
    return byte if byte < 0x80 else byte & 0x7F | read_unsigned_varint(data) << 7


def as_sent(api, version, fields):
    """The request as the broker sees it."""
    layout = Layout(api, "request", version)
    return layout.read(layout.message, io.BytesIO(layout.write(layout.message, fields)))


class Connection(Wire):
    """Has at most one request in flight."""

    def request(self, api, version, **fields):
        layout = Layout(api, "request", version)
        self.awaited = api, version
        self.send(SCHEMAS[api].key, version, b"\0" * layout.flexible + layout.write(layout.message, fields))

    def response(self):
        api, version = self.awaited
        layout, data = Layout(api, "response", version), io.BytesIO(self.receive()[1])
        if layout.flexible and api != "ApiVersions":
            assert data.read(1) == b"\0", "the header has tagged fields"
        values = layout.read(layout.message, data)
        assert not data.read(), f"bytes follow the response to {api} {version}"
        return values

    def ask(self, api, version, **fields):
        self.request(api, version, **fields)
        return self.response()
