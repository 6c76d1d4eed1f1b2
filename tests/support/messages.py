"""The tests' client of Kafka's protocol. Requests and responses are dictionaries, with the field names of broker/protocol/schemas.

A request may leave out fields, which then have their defaults. Fields that its version lacks are not sent.
Benchmarks encode a request beforehand with frame(), and tests of bad input wrap their own bytes with raw_frame().
"""

import collections
import functools
import io
import re
import socket
import struct
import sys
import uuid

from tests.support.harness import TOP, until

sys.path.append(str(TOP / "broker/protocol/generator"))
from generate import Schema  # noqa: E402

ALL_SCHEMAS = [Schema(path) for path in (TOP / "broker/protocol/schemas").glob("*.schema")]
SCHEMAS = {schema.api: schema for schema in ALL_SCHEMAS if schema.api}
MESSAGES = {message.name: message for schema in ALL_SCHEMAS for message in schema.messages}
ERRORS = {int(code): name.upper() for name, code in re.findall(r"X\((\w+), (-?\d+)\)", (TOP / "broker/protocol/error_code.h").read_text())}
NUMBERS = {"bool": ">?", "int8": ">b", "int16": ">h", "uint16": ">H", "int32": ">i", "uint32": ">I", "int64": ">q", "float64": ">d"}
NO_ID = uuid.UUID(int=0)
RECEIVE_SECONDS_MAX = 20

Partition = collections.namedtuple("Partition", "leader replicas in_sync")


class Closed(Exception):
    """The broker closed the connection."""


class Layout:
    """One version of a message. It reads tagged fields, but writes none."""

    def __init__(self, name, version):
        self.message = MESSAGES[name]
        self.structs = {one.name: one for one in self.message.structs}
        self.version = version
        self.flexible = self.message.flexible is not None and version >= self.message.flexible
        self.untagged = {shape: [field for field in shape.fields if self.has(field.versions) and field.tag is None]
                         for shape in (self.message, *self.message.structs)}

    def has(self, versions):
        return versions is not None and versions[0] <= self.version <= versions[1]

    def write(self, shape, values):
        unknown = set(values) - {field.name for field in shape.fields}
        assert not unknown, f"{shape.name} has no fields {unknown}"
        return b"".join(self.write_field(field, values) for field in self.untagged[shape]) + b"\0" * self.flexible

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
        values = {field.name: self.read_field(field, data) for field in self.untagged[shape]}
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


layout_of = functools.cache(Layout)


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


def encode(name, version, **fields):
    layout = layout_of(name, version)
    return layout.write(layout.message, fields)


def as_sent(api, version, fields):
    """The request as the broker sees it."""
    layout = layout_of(f"{api}Request", version)
    return layout.read(layout.message, io.BytesIO(layout.write(layout.message, fields)))


def raw_frame(key, version, rest, correlation=7, client_id=b"test"):
    """`rest` is everything after the client ID, including the tagged fields of a flexible header."""
    payload = struct.pack(">hhih", key, version, correlation, len(client_id)) + client_id + rest
    return struct.pack(">i", len(payload)) + payload


def frame(api, version, correlation=7, client_id=b"test", **fields):
    rest = b"\0" * layout_of(f"{api}Request", version).flexible + encode(f"{api}Request", version, **fields)
    return raw_frame(SCHEMAS[api].key, version, rest, correlation, client_id)


def decode_response(api, version, rest):
    """`rest` is everything after the correlation ID."""
    layout, data = layout_of(f"{api}Response", version), io.BytesIO(rest)
    if layout.flexible and api != "ApiVersions":
        assert data.read(1) == b"\0", "the header has tagged fields"
    values = layout.read(layout.message, data)
    assert not data.read(), f"bytes follow the response to {api} {version}"
    return values


def produce_frame(topic, records, acks=1, partition=0, **fields):
    data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": records}]}]
    return frame("Produce", 8, Acks=acks, TimeoutMs=10_000, TopicData=data, **fields)


def produced(rest):
    """The error code and the base offset in the response to a produce_frame()."""
    answer = decode_response("Produce", 8, rest)["Responses"][0]["PartitionResponses"][0]
    return answer["ErrorCode"], answer["BaseOffset"]


def partitions_in(metadata):
    """The partitions of the first topic in a Metadata response: {index: Partition}."""
    return {one["PartitionIndex"]: Partition(one["LeaderId"], one["ReplicaNodes"], one["IsrNodes"]) for one in metadata["Topics"][0]["Partitions"]}


def subscription(topic):
    """The metadata with which a consumer joins a classic group. It starts with its version."""
    return bytes(2) + encode("ConsumerProtocolSubscription", 0, Topics=[topic])


class Connection:
    client_id = b"test"

    def __init__(self, bootstrap, receive_buffer=None, seconds_max=RECEIVE_SECONDS_MAX):
        host, port = bootstrap.split(":")
        self.socket = socket.socket()
        if receive_buffer:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        self.socket.settimeout(seconds_max)
        self.socket.connect((host, int(port)))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send_raw(self, data):
        try:
            self.socket.sendall(data)
        except ConnectionError as error:
            raise Closed from error

    def read(self, size):
        parts = b""
        while len(parts) < size:
            try:
                got = self.socket.recv(size - len(parts))
            except ConnectionError as error:
                raise Closed from error
            if not got:
                raise Closed
            parts += got
        return parts

    def receive(self):
        """The correlation ID of the next response, and the bytes after it."""
        answer = self.read(struct.unpack(">i", self.read(4))[0])
        return struct.unpack(">i", answer[:4])[0], answer[4:]

    def ask_raw(self, request):
        """Sends a frame, and does not decode the response."""
        self.send_raw(request)
        return self.receive()[1]

    def request(self, api, version, **fields):
        """Requests that are in flight together must have the same API and version."""
        self.awaited = api, version
        self.send_raw(frame(api, version, client_id=self.client_id, **fields))

    def response(self):
        return decode_response(*self.awaited, self.receive()[1])

    def ask(self, api, version, **fields):
        self.request(api, version, **fields)
        return self.response()

    def produce(self, topic, records, acks=1, partition=0, **fields):
        """Returns the error code and the base offset."""
        return produced(self.ask_raw(produce_frame(topic, records, acks, partition, client_id=self.client_id, **fields)))

    def metadata(self, topic):
        """Allows the broker to create the topic."""
        return self.ask("Metadata", 4, Topics=[{"Name": topic}])

    def auto_create(self, topic):
        until(lambda: self.metadata(topic)["Topics"][0]["ErrorCode"] == 0, f"{topic} is ready")
