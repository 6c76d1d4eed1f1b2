"""The Apache Kafka broker from which mirrors.py copies, and the topics in it."""

import contextlib
import dataclasses
import json
import os
import random
import struct
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.support import apache_kafka, harness
from tests.bench.delayed_link import DELAYED_HOST, DIRECT_HOST, Link
from tests.support.messages import Connection

PARTITIONS, RECORD_BYTES = 8, 1024
BATCH_RECORDS = 125  # nearly the 128 KiB of the OpenMessaging benchmark
DEFAULT_SEND_BUFFER_BYTES = 102_400
WAIT_SECONDS_MAX = 120


@dataclasses.dataclass
class Backlog:
    topic: str
    codec: str
    records: int
    stored_bytes: int


def sample() -> bytes:
    """Lines of JSON with repeated names, words from a small vocabulary, and random numbers."""
    numbers = random.Random(1)
    words = ["".join(numbers.choices("abcdefghijklmnopqrstuvwxyz", k=numbers.randint(3, 10))) for _ in range(200)]

    def record() -> bytes:
        items = [{"product": numbers.choice(words), "quantity": numbers.randint(1, 9), "price": numbers.randint(100, 99_999),
                  "description": " ".join(numbers.choices(words, k=4))} for _ in range(12)]
        return json.dumps({"id": numbers.randbytes(16).hex(), "items": items}).encode()[:RECORD_BYTES].ljust(RECORD_BYTES)

    return b"".join(record() + b"\n" for _ in range(BATCH_RECORDS))


def end_offsets(connection: Connection, topic: str, partitions: int) -> dict[int, int]:
    """Has only the partitions that this broker leads."""
    asked = [{"PartitionIndex": index, "CurrentLeaderEpoch": -1, "Timestamp": -1} for index in range(partitions)]
    [answer] = connection.ask("ListOffsets", 5, ReplicaId=-1, Topics=[{"Name": topic, "Partitions": asked}])["Topics"]
    return {one["PartitionIndex"]: one["Offset"] for one in answer["Partitions"] if one["ErrorCode"] == 0}


class Source:
    """One broker in the remote namespace, with a listener on each of the two links."""

    def __init__(self, send_buffer_bytes: int) -> None:
        direct_port, delayed_port = harness.free_ports(2)
        self.direct, self.delayed = f"{DIRECT_HOST}:{direct_port}", f"{DELAYED_HOST}:{delayed_port}"
        self.kafka = apache_kafka.ApacheKafka(
            measured=True, socket_send_buffer_bytes=send_buffer_bytes, socket_receive_buffer_bytes=-1,
            listener_security_protocol_map=",".join(f"{name}:PLAINTEXT" for name in ("CONTROLLER", "PLAINTEXT", "DIRECT", "DELAYED")))
        self.kafka.more_listeners += [f"DIRECT://{self.direct}", f"DELAYED://{self.delayed}"]

    def create(self, topic: str, partitions: int = PARTITIONS) -> None:
        with Connection(self.direct) as connection:
            [created] = connection.ask("CreateTopics", 7, Topics=[{"Name": topic, "NumPartitions": partitions, "ReplicationFactor": 1}])["Topics"]
            assert created["ErrorCode"] == 0, created
            connection.socket.settimeout(WAIT_SECONDS_MAX)
            harness.until(lambda: len(end_offsets(connection, topic, partitions)) == partitions, f"{topic} has its leaders", WAIT_SECONDS_MAX, 0.1)

    def stored_bytes(self, topic: str) -> int:
        return sum(segment.stat().st_size for segment in self.kafka.directory.glob(f"1/{topic}-*/*.log"))

    def sample_batch(self, codec: str) -> bytes:
        """The sample as librdkafka encodes and compresses it."""
        topic = f"sample.{codec}"
        self.create(topic, 1)
        harness.run("kcat", "-P", "-b", self.direct, "-t", topic, "-p", 0, "-z", codec, "-X", "linger.ms=10000",
                    "-X", f"batch.num.messages={BATCH_RECORDS}", input=sample())
        [segment] = self.kafka.directory.glob(f"1/{topic}-0/*.log")
        batch = segment.read_bytes()
        assert struct.unpack_from(">qi", batch) == (0, len(batch) - 12), f"{topic} has more than one batch"
        return batch

    def fill(self, codec: str, stored_bytes: int) -> Backlog:
        """Creates a topic whose segments have about that size. Repeating one batch is much faster than a producer."""
        topic, batch = f"backlog.{codec}", self.sample_batch(codec)
        self.create(topic)
        batches = max(1, round(stored_bytes / len(batch) / PARTITIONS))  # in each partition

        def write(partitions: range) -> None:
            data = [{"Name": topic, "PartitionData": [{"Index": index, "Records": batch} for index in partitions]}]
            with Connection(self.direct) as connection:
                for _ in range(batches):
                    [answer] = connection.ask("Produce", 9, Acks=1, TimeoutMs=15_000, TopicData=data)["Responses"]
                    assert not any(one["ErrorCode"] for one in answer["PartitionResponses"]), answer

        with ThreadPoolExecutor() as pool:
            list(pool.map(write, (range(0, PARTITIONS, 2), range(1, PARTITIONS, 2))))
        os.sync()  # so that the kernel does not write the backlog during a copy
        return Backlog(topic, codec, batches * BATCH_RECORDS * PARTITIONS, self.stored_bytes(topic))


@contextlib.contextmanager
def started(link: Link, send_buffer_bytes: int) -> Iterator[Source]:
    source = Source(send_buffer_bytes)
    try:
        with link.remote():
            source.kafka.start()
        yield source
    finally:
        source.kafka.remove()
