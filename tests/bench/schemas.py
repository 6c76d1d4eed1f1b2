"""Measures the schema registry, for bench.py. docs/internals/performance.md describes the method."""

import argparse
import contextlib
import functools
import itertools
import random
import resource
import signal
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from tests.schemas.support import Kafka, Rest, with_registry  # This comes first, because it switches to the newer clients.

from tests.bench import clusters
from tests.support import harness
from tests.bench.programs import cpu_seconds, is_wanted, print_rounds, requests, resident_mib, status_mib, warm_memory
from tests.bench.schema_samples import BATCH_BYTES, FORMATS, compact, records, schema
from tests.support.messages import Connection, produce_frame, produced

Figures = dict[str, float]
Version = tuple[str, int, int]  # the format, the subject's number and the version

VERSIONS_OF_A_SUBJECT = 5
LOOKED_UP_SCHEMAS, LOOKUP_CONNECTIONS, PRODUCE_CONNECTIONS = 3000, 32, 8
LATER_REGISTRATIONS = 5
PREPARATION_SECONDS = 2
PRELOADED_AT_ONCE = 20_000
POLL_SECONDS = 0.005
WARM_BYTES_PER_SECOND = 2e9


@contextlib.contextmanager
def removing(brokers: harness.Broker | harness.Cluster) -> Iterator[harness.Broker | harness.Cluster]:
    try:
        yield brokers
    finally:
        brokers.remove()


def subject_name(number: int) -> str:
    return f"shop.events.{number}-value"


def mixed(count: int) -> list[Version]:
    return [(FORMATS[subject % len(FORMATS)], subject, index + 1) for subject, index in (divmod(i, VERSIONS_OF_A_SUBJECT) for i in range(count))]


def preload(brokers: harness.Broker | harness.Cluster, versions: list[Version]) -> int:
    """Starts the brokers, and writes _schemas as another registry would, with IDs from 1. Returns the bytes of the schemas' text."""
    kafka, text_bytes, pending = Kafka(brokers.start().bootstrap), 0, []
    assert kafka.create("_schemas", {"cleanup.policy": "compact"}) is None
    for schema_id, (kind, subject, version) in enumerate(versions, 1):
        text, names = schema(kind, subject, version), {"subject": subject_name(subject), "version": version}
        text_bytes += len(text)
        pending.append({"key": compact({"keytype": "SCHEMA", **names, "magic": 1}),
                        "value": compact({**names, "id": schema_id, "schemaType": kind, "schema": text, "deleted": False})})
        if len(pending) == PRELOADED_AT_ONCE or schema_id == len(versions):
            assert kafka.produce("_schemas", pending, {"enable.idempotence": True}) is None
            pending.clear()
    return text_bytes


def wait_for_id(rest: Rest, schema_id: int) -> None:
    def is_served() -> bool:
        with contextlib.suppress(ConnectionError):
            status, body = rest.send("GET", f"/schemas/ids/{schema_id}")
            assert status in (200, 500), body
            return status == 200
        return False

    harness.until(is_served, f"ID {schema_id} is served", pause_seconds=POLL_SECONDS)


def restart(broker: harness.Broker, last_id: int) -> float:
    """Turns the registry on. Returns the seconds from the start of the process to the first look-up."""
    assert broker.stop() == 0, broker.log()
    rest, begin = with_registry(broker).rest, time.monotonic()
    broker.launch()
    wait_for_id(rest, last_id)
    return time.monotonic() - begin


def under_load(pid: int, mode: str, port: int, seconds: float, connections: int, frames: list[bytes]) -> Figures:
    def used() -> tuple[float, float]:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return cpu_seconds(pid), children.ru_utime + children.ru_stime

    before = used()
    done = requests(mode, f"127.0.0.1:{port}", seconds, connections, frames)
    server, generator = (end - begin for begin, end in zip(before, used(), strict=True))
    return {**done, "cpu_us": server / done["responses"] * 1e6, "generator_percent": generator * done["per_s"] / done["responses"] * 100}


def alternating(names: list[str], run: Callable[[str], Figures]) -> Figures:
    """Runs all in this order and then in reverse, so that a drift affects them alike. Returns the means."""
    first, second = ({name: run(name) for name in order} for order in (names, names[::-1]))
    return {f"{name}: {figure}": (value + second[name][figure]) / 2 for name in names for figure, value in first[name].items()}


def lookups(arguments: argparse.Namespace) -> Iterator[Figures]:
    count = min(LOOKED_UP_SCHEMAS, arguments.schema_count)
    targets = [f"/schemas/ids/{i}?subject={subject_name(subject)}" for i, (_, subject, _) in enumerate(mixed(count), 1)]
    random.Random(1).shuffle(targets)
    heads = [f"GET {target} HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/vnd.schemaregistry.v1+json\r\n\r\n".encode() for target in targets]
    frames = [struct.pack(">i", len(head)) + head for head in heads]
    with removing(harness.Broker()) as broker:
        preload(broker, mixed(count))
        restart(broker, count)
        body_bytes = round(statistics.mean(len(broker.rest.send("GET", target)[1]) for target in targets))
        [port] = harness.free_ports(1)
        with subprocess.Popen([harness.BINARIES.parent / "tests/http_floor", str(port), str(body_bytes)], stdin=subprocess.PIPE) as floor:
            wait_for_id(Rest(port), 1)
            servers = {"registry": (broker.process.pid, broker.rest.port), "minimal server": (floor.pid, port)}

            def run(name: str) -> Figures:
                pid, at = servers[name]
                done = under_load(pid, "http", at, arguments.run_seconds, LOOKUP_CONNECTIONS, frames)
                return {"requests/s": done["per_s"], "p99 µs": done["p99_us"], "CPU µs a request": done["cpu_us"],
                        "generator, % of a core": done["generator_percent"]}

            while True:
                figures = alternating(list(servers), run)
                yield {"bytes of a body": body_bytes, **figures, "ratio of the rates": figures["registry: requests/s"] / figures["minimal server: requests/s"]}


def starts(arguments: argparse.Namespace) -> Iterator[Figures]:
    count = arguments.schema_count
    with removing(harness.Broker()) as broker:
        text_mib = preload(broker, mixed(count)) / 2**20
        assert broker.stop() == 0, broker.log()
        without = resident_mib(broker.start().process.pid)
        while True:
            seconds = restart(broker, count)
            growth, peak = resident_mib(broker.process.pid) - without, status_mib(broker.process.pid, "VmHWM") - without
            assert len(broker.rest.get("/subjects")) == len(range(0, count, VERSIONS_OF_A_SUBJECT)), "subjects are missing"
            yield {"schemas": count, "MiB of text": text_mib, "s until the last ID is served": seconds, "RSS growth, MiB": growth,
                   "RSS growth / text": growth / text_mib, "peak RSS growth / text": peak / text_mib}


def register_with_retries(rest: Rest, subject: int) -> int:
    def attempt() -> int | None:
        code, answer = rest.offer(subject_name(subject), schema("AVRO", subject, 1))
        assert code == 200 or str(code).startswith("500"), answer
        return answer.get("id")

    return harness.until(attempt, "a new schema is registered", pause_seconds=POLL_SECONDS)


def failovers(arguments: argparse.Namespace) -> Iterator[Figures]:
    last_id = arguments.schema_count
    with removing(harness.Cluster()) as cluster:
        preload(cluster, mixed(last_id))
        for broker in cluster.brokers:
            assert broker.stop() == 0, broker.log()
            with_registry(broker).start()
            clusters.wait_in_sync(cluster, "_schemas", 3)
        while True:
            figures = {"schemas": arguments.schema_count}
            for distance, name in ((1, "s until a registration"), (0, "the same if the leader was also the controller")):
                for broker in cluster.brokers:
                    wait_for_id(broker.rest, last_id)
                leader = (clusters.controller_of(cluster) + distance) % 3
                clusters.lead(cluster, "_schemas", leader)
                survivor = cluster.brokers[(leader + 1) % 3].rest
                before = register_with_retries(survivor, last_id)
                begin = time.monotonic()
                cluster.brokers[leader].kill()
                last_id = register_with_retries(survivor, before)
                figures[name] = time.monotonic() - begin
                assert last_id > before > arguments.schema_count, f"ID {last_id} follows {before}"
                cluster.brokers[leader].start()
                clusters.wait_in_sync(cluster, "_schemas", 3)
            yield figures


def registrations(kind: str, level: str, arguments: argparse.Namespace) -> Iterator[Figures]:
    count, subject = arguments.versions, subject_name(0)
    versions = itertools.count(count + 1)
    with removing(harness.Broker()) as broker:
        def register_ms() -> float:
            version = next(versions)
            text, begin = schema(kind, 0, version), time.monotonic()
            assert broker.rest.register(subject, text, schemaType=kind) == version, "the version is not new"
            return (time.monotonic() - begin) * 1000

        preload(broker, [(kind, 0, version) for version in range(1, count + 1)])
        restart(broker, count)
        broker.rest.ok("PUT", f"/config/{subject}", compatibility=level)
        code, answer = broker.rest.offer(subject, schema(kind, 0, 1, is_text=False), schemaType=kind)
        assert str(code).startswith("409"), f"a conflict with the first version gets {answer}"
        while True:
            restart(broker, count)
            at_once = register_ms()
            restart(broker, count)
            time.sleep(PREPARATION_SECONDS)
            yield {"earlier versions": count, "right after a restart, ms": at_once, f"first, {PREPARATION_SECONDS} s after a restart, ms": register_ms(),
                   "later ones, ms": statistics.median(register_ms() for _ in range(LATER_REGISTRATIONS))}


def writes(size: int, codec: str, arguments: argparse.Namespace) -> Iterator[Figures]:
    valid, unknown = (produce_frame("orders", records(schema_id, size, codec)) for schema_id in (1, 2))
    count = BATCH_BYTES // size

    def run(name: str) -> Figures:
        with removing(harness.Broker()) as broker:
            if name == "registry off":
                broker.start()
            else:
                assert with_registry(broker).start().rest.register("orders-value", schema("AVRO", 0, 1)) == 1
            assert Kafka(broker.bootstrap).create("orders", {"confluent.value.schema.validation": "true"} if name == "validation" else {}) is None
            with Connection(broker.bootstrap) as wire:
                harness.until(lambda: produced(wire.ask_raw(valid))[0] == 0, "the topic accepts a batch")
                done = under_load(broker.process.pid, "repeat", broker.kafka_port, arguments.run_seconds, PRODUCE_CONNECTIONS, [valid])
                assert produced(wire.ask_raw(valid)) == (0, (done["responses"] + 1) * count), "batches were refused"
                assert (produced(wire.ask_raw(unknown))[0] != 0) == (name == "validation"), "validation is not as configured"
        return {"1,000 records/s": done["per_s"] * count / 1000, "CPU ns a record": done["cpu_us"] / count * 1000,
                "generator, % of a core": done["generator_percent"]}

    names = ["validation", "no validation", "registry off"]
    warm_memory(int(WARM_BYTES_PER_SECOND * arguments.run_seconds))
    while True:
        figures = alternating(names, run)
        yield figures | {f"{one} / {other}: {label}": figures[f"{one}: {figure}"] / figures[f"{other}: {figure}"]
                         for one, other in itertools.pairwise(names) for label, figure in (("rate", "1,000 records/s"), ("CPU", "CPU ns a record"))}


# Each row yields the figures of one round after another, until it is closed.
ROWS = {
    "look-up": lookups,
    "start": starts,
    "failover": failovers,
    **{f"registration, {kind}, {level}": functools.partial(registrations, kind, level)
       for kind in FORMATS for level in ("BACKWARD_TRANSITIVE", "FULL_TRANSITIVE")},
    **{f"produce, {size} bytes, {codec}": functools.partial(writes, size, codec) for size in (100, 1000) for codec in ("uncompressed", "lz4")},
}


def measured(arguments: argparse.Namespace) -> dict[str, dict[str, list[float]]]:
    """Prints each row when it ends, and returns the figures of all rounds."""
    wanted = [name for name in ROWS if is_wanted(name, arguments.work)]
    if not wanted:
        sys.exit(f"--work selects none of these rows: {'; '.join(ROWS)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the brokers and their files are removed
    results = {}
    for name in wanted:
        with contextlib.closing(ROWS[name](arguments)) as row:
            results[name] = print_rounds(name, itertools.islice(row, arguments.rounds))
    return results
