"""Single reads and writes with new librdkafka clients."""

import contextlib
import time
from collections.abc import Iterable
from typing import Any

from tests.kubernetes.connect_support import Json

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

from tests.kubernetes.game_day.checks.records import Log

CALL_SECONDS, READ_SECONDS = 30, 120


def consumer(login: Json, group: str = "", **more: Any) -> "contextlib.closing[Consumer]":
    return contextlib.closing(Consumer({**login, "group.id": group or login["sasl.username"], "enable.auto.commit": False,
                                        "auto.offset.reset": "earliest", "isolation.level": "read_committed", **more}))


def producer(login: Json, **more: Any) -> Producer:
    return Producer({**login, "enable.idempotence": True, "message.timeout.ms": CALL_SECONDS * 1000, **more})


def send(writer: Producer, topic: str, values: Iterable[str | bytes], **options: Any) -> list[Any]:
    """Returns the acknowledged records, or raises the first error."""
    results = []
    for value in values:
        writer.produce(topic, value, on_delivery=lambda *result: results.append(result), **options)
    if writer.flush(2 * CALL_SECONDS):
        raise TimeoutError(f"a write to {topic} has no result")
    for error, _ in results:
        if error:
            raise KafkaException(error)
    return [record for _, record in results]


def is_refused(login: Json, topic: str, value: str | bytes, code: int) -> bool:
    """Raises any other error."""
    try:
        send(producer(login, **{"enable.idempotence": False}), topic, [value], partition=0)
    except KafkaException as error:
        if error.args[0].code() != code:
            raise
        return True
    return False


def records(login: Json, topic: str, partitions: int = 1, seconds_max: float = READ_SECONDS) -> list[Any]:
    """All records that were committed before the call, and perhaps later ones."""
    ends: dict[int, int] = {}  # librdkafka reports an end only after an empty response, which steady writes can prevent.
    found, unfinished, error = [], set(range(partitions)), None
    deadline = time.monotonic() + seconds_max
    with consumer(login, **{"enable.partition.eof": True, "check.crcs": True}) as reader:
        reader.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for index in unfinished])
        while unfinished:
            if time.monotonic() > deadline:
                raise TimeoutError(f"partitions {unfinished} of {topic} cannot be read to their end, after {len(found)} records and the error {error}")
            for record in reader.consume(10_000, 0.2):
                if not record.error():
                    found.append(record)
                    if (index := record.partition()) not in ends:
                        ends[index] = reader.get_watermark_offsets(TopicPartition(topic, index), cached=True)[1]
                    if 0 < ends[index] <= record.offset() + 1:
                        unfinished.discard(index)
                elif record.error().code() == KafkaError._PARTITION_EOF:
                    unfinished.discard(record.partition())
                else:
                    error = record.error()
                    assert error.code() != KafkaError._BAD_MSG, f"a broker has served corrupt records: {error}"
    return found


def as_log(found: Iterable[Any]) -> Log:
    return {(record.partition(), record.offset()): record.value().decode("latin-1") for record in found}


def read(login: Json, topic: str, partitions: int = 1) -> Log:
    return as_log(records(login, topic, partitions))


def committed(login: Json, group: str, topic: str, partitions: int = 1) -> dict[int, int]:
    with consumer(login, group) as reader:
        return {one.partition: max(one.offset, 0) for one in reader.committed([TopicPartition(topic, index) for index in range(partitions)], CALL_SECONDS)}
