"""Encodes and decodes record batches of format 2."""

import dataclasses
import gzip
import io
import struct
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from tests.support.messages import read_unsigned_varint, unsigned_varint

BATCH_HEADER = struct.Struct(">qiibIhiqqqhii")
CODEC_MASK, GZIP, LZ4, TRANSACTIONAL, CONTROL = 0x07, 1, 3, 0x10, 0x20  # in the attributes
NO_PRODUCER = (-1, -1, -1)

Headers = tuple[tuple[str, bytes | None], ...]


class Message(NamedTuple):
    value: bytes | None
    key: bytes | None = None
    headers: Headers = ()


@dataclasses.dataclass(frozen=True)
class Batch:
    offset: int
    end: int
    epoch: int
    attributes: int
    producer: int
    count: int
    data: bytes = dataclasses.field(repr=False)


def _crc_of_byte(value: int) -> int:
    for _ in range(8):
        value = (value >> 1) ^ (0x82F63B78 if value & 1 else 0)
    return value


_CRC_TABLE = [_crc_of_byte(byte) for byte in range(256)]


def crc32c(data: bytes) -> int:
    state = 0xFFFFFFFF
    for byte in data:
        state = (state >> 8) ^ _CRC_TABLE[(state ^ byte) & 0xFF]
    return state ^ 0xFFFFFFFF


def varint(number: int) -> bytes:
    return unsigned_varint((number << 1) ^ (number >> 63))


def batch(messages: Iterable[Message | bytes], timestamp: int = 1_700_000_000_000, *, attributes: int = 0, producer: tuple[int, int, int] = NO_PRODUCER,
          compress: Callable[[bytes], bytes] = bytes, count: int | None = None, magic: int = 2, crc: int | None = None, length: int | None = None) -> bytes:
    """`producer` is an ID, an epoch and the first sequence number. The arguments from `count` on give their fields wrong values."""
    def sized(data: bytes | None) -> bytes:
        return varint(-1) if data is None else varint(len(data)) + data

    records: list[bytes] = []
    for one in messages:
        value, key, headers = Message(one) if isinstance(one, bytes) else one
        records.append(sized(b"\0\0" + varint(len(records)) + sized(key) + sized(value) + varint(len(headers))
                             + b"".join(sized(name.encode()) + sized(content) for name, content in headers)))
    covered = struct.pack(">hiqqqhii", attributes, len(records) - 1, timestamp, timestamp, *producer, len(records) if count is None else count)
    covered += compress(b"".join(records))
    return struct.pack(">qiibI", 0, len(covered) + 9 if length is None else length, -1, magic, crc32c(covered) if crc is None else crc) + covered


def batches_in(data: bytes) -> Iterator[Batch]:
    """Skips a truncated last batch."""
    at = 0
    while at + BATCH_HEADER.size <= len(data):
        offset, length, epoch, _, _, attributes, delta, _, _, producer, _, _, count = BATCH_HEADER.unpack_from(data, at)
        begin, at = at, at + 12 + length
        if at <= len(data):
            yield Batch(offset, offset + delta + 1, epoch, attributes, producer, count, data[begin:at])


def messages_in(data: bytes) -> Iterator[tuple[int, Message]]:
    """Yields offsets and records. Skips transaction markers and a truncated last batch. The only known codec is gzip."""
    def number() -> int:
        zigzag = int(read_unsigned_varint(body))
        return (zigzag >> 1) ^ -(zigzag & 1)

    def sized() -> bytes | None:
        return None if (size := number()) < 0 else body.read(size)

    for one in batches_in(data):
        if one.attributes & CONTROL:
            continue
        codec, payload = one.attributes & CODEC_MASK, one.data[BATCH_HEADER.size:]
        assert codec <= GZIP, f"codec {codec} is not supported"
        body = io.BytesIO(gzip.decompress(payload) if codec else payload)
        for _ in range(one.count):
            _length, _attributes, _time, delta, key, value = number(), body.read(1), number(), number(), sized(), sized()
            yield one.offset + delta, Message(value, key, tuple(((sized() or b"").decode(), sized()) for _ in range(number())))
