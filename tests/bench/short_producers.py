"""A million idempotent producers that each write one record, for bench.py."""

import contextlib
import itertools
import struct
import time
from collections.abc import Iterator

from tests.support import apache_kafka, harness
from tests.bench import bystander
from tests.bench.clusters import create
from tests.bench.programs import anonymous_mib, cpu_seconds, is_wanted
from tests.support.batches import batch
from tests.support.messages import Connection, frame, produce_frame, produced

PRODUCERS, AT_ONCE, WAIT_SECONDS_MAX = 1_000_000, 200, 120
PARTITIONS = (1, 100)  # With the second number, each partition has as many producers as Millrace keeps.
INIT = frame("InitProducerId", 1, TransactionalId=None, TransactionTimeoutMs=60_000)


def new_ids(wire: Connection) -> list[int]:
    """Fewer than AT_ONCE if the broker is waiting for a block of IDs."""
    wire.send_raw(INIT * AT_ONCE)
    answers = (struct.unpack(">ihqh", wire.receive()[1]) for _ in range(AT_ONCE))
    return [producer for _, error, producer, _ in answers if error == 0]


def come_and_go(address: str, topic: str, partitions: int, count: int) -> None:
    """The producers share connections, AT_ONCE at a time. They write to the partitions in turn."""
    now_ms, deadline = int(time.time() * 1000), time.monotonic() + 10 * WAIT_SECONDS_MAX
    sample = batch([b"x"], now_ms)
    around = itertools.cycle([produce_frame(topic, sample, partition=index).removesuffix(sample) for index in range(partitions)])
    while count > 0:
        assert time.monotonic() < deadline, f"{count} producers are left"
        with Connection(address, seconds_max=WAIT_SECONDS_MAX) as wire:
            ids = new_ids(wire)[:count]
            wire.send_raw(b"".join(next(around) + batch([b"x"], now_ms, producer=(one, 0, 0)) for one in ids))
            responses = [wire.receive()[1] for _ in ids]
        assert not responses or produced(responses[-1])[0] == 0
        count -= len(ids)


def records_in(address: str, topic: str, partitions: int) -> int | None:
    asked = [{"PartitionIndex": index, "CurrentLeaderEpoch": -1, "Timestamp": -1} for index in range(partitions)]
    with Connection(address) as wire:
        answers = wire.ask("ListOffsets", 5, ReplicaId=-1, Topics=[{"Name": topic, "Partitions": asked}])["Topics"][0]["Partitions"]
    return None if any(one["ErrorCode"] for one in answers) else sum(one["Offset"] for one in answers)


def one_round(system: str, partitions: int) -> dict[str, float]:
    figures: dict[str, float] = {}
    with contextlib.ExitStack() as stack:
        broker = harness.Broker() if system == "Millrace" else apache_kafka.ApacheKafka(measured=True)
        stack.callback(broker.remove)
        broker.start()
        pid = broker.process.pid if system == "Millrace" else broker.pid()
        topic, other = "written", "other"
        create(broker.bootstrap, [topic, other], partitions, 1)
        harness.until(lambda: records_in(broker.bootstrap, topic, partitions) == 0, "the topic has its leader")
        with bystander.writing(broker.bootstrap, other, figures):
            for tenths, name in ((1, "first"), (8, ""), (1, "last")):
                cpu, count = cpu_seconds(pid), PRODUCERS * tenths // 10
                come_and_go(broker.bootstrap, topic, partitions, count)
                if name:
                    figures[f"CPU µs a producer in the {name} tenth"] = (cpu_seconds(pid) - cpu) / count * 1e6
        assert records_in(broker.bootstrap, topic, partitions) == PRODUCERS, "some writes have failed"
        figures["anonymous MiB"] = anonymous_mib(pid)
        if system == "Millrace":
            broker.kill()
            begin = time.monotonic()
            broker.start()
            harness.until(lambda: records_in(broker.bootstrap, topic, partitions) == PRODUCERS, "the records are back", WAIT_SECONDS_MAX)
            figures["start after a crash s"] = time.monotonic() - begin
    return figures


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    if "producers" not in names:
        return
    for _, partitions, system in itertools.product(range(rounds), PARTITIONS, ["Millrace"] + ["Kafka"] * (not apache_kafka.missing())):
        row = f"a million producers, {partitions} partition{'s' * (partitions > 1)}"
        if is_wanted(f"{row}, {system}", wanted):
            yield {f"{row}: {figure}, {system}": value for figure, value in one_round(system, partitions).items()}
