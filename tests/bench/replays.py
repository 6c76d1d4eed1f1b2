"""What a replay from the disk, or a disk that is slow to write, does to the other clients of a broker, for bench.py.
docs/internals/performance.md describes the method."""

import contextlib
import functools
import itertools
import multiprocessing
import os
import pathlib
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor

from tests.support import apache_kafka, harness
from tests.bench.programs import anonymous_mib, is_wanted
from tests.support.batches import batch, batches_in
from tests.support.messages import Connection, frame, produce_frame, produced

Figures = dict[str, float]
Client = Callable[[float, float], list[float]]  # takes the times at which it begins and ends

CGROUPS = pathlib.Path("/sys/fs/cgroup")
READERS, WRITERS, WRITE_EVERY = 4, 4, 0.01
READ_RATE, WRITE_RATE = 60_000_000, 10_000_000
REPLAYED_BYTES, NEWEST_BYTES, CACHE_BYTES = 1_200_000_000, 100_000_000, 256 << 20
REST_SECONDS, BUSY_SECONDS, WAIT_SECONDS_MAX = 5, 15, 120
RECORDS_OF_A_BATCH, RECORD_BYTES = 100, 1000


def own_cgroup(controller: str) -> pathlib.Path:
    lines = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    return CGROUPS / controller / next((path for _, name, path in lines if name == controller), "/").lstrip("/")


class Confined:
    """A broker in cgroups of its own, with the topics `old` and `other`."""

    def __init__(self, system: str, cleanup: contextlib.ExitStack) -> None:
        self.blkio, self.memory = (own_cgroup(name) / f"millrace-bench-{os.getpid()}" for name in ("blkio", "memory"))
        for cgroup in (self.blkio, self.memory):
            cgroup.mkdir()
            cleanup.callback(cgroup.rmdir)
        place = ("127.0.0.1", ["sh", "-c", f'echo $$ > {self.blkio}/cgroup.procs && echo $$ > {self.memory}/cgroup.procs && exec "$@"', "sh"])
        broker = harness.Broker(place) if system == "Millrace" else apache_kafka.ApacheKafka(measured=True, places=[place])
        cleanup.callback(broker.remove)
        broker.start()
        self.pid = broker.process.pid if system == "Millrace" else broker.pid()
        self.address, self.directory = broker.bootstrap, pathlib.Path(broker.directory)
        self.create("old", READERS)
        self.create("other", WRITERS)

    def create(self, topic: str, partitions: int, **config: str) -> None:
        settings = [{"Name": name.replace("_", "."), "Value": value} for name, value in config.items()]
        with Connection(self.address) as wire:
            wire.ask("CreateTopics", 7, Topics=[{"Name": topic, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": settings}])
            for index in range(partitions):
                harness.until(lambda index=index: wire.produce(topic, batch([b"x"], now_ms()), partition=index)[0] == 0, f"{topic} takes records")

    def fill(self, topic: str, partitions: int, size: int) -> None:
        with Connection(self.address, seconds_max=WAIT_SECONDS_MAX) as wire:
            for index in range(partitions):
                request = produce_frame(topic, large_batch(), partition=index)
                for _ in range(size // partitions // len(request)):
                    assert produced(wire.ask_raw(request))[0] == 0

    def segments(self, topic: str) -> list[pathlib.Path]:
        return sorted(self.directory.glob(f"*/{topic}-*/*.log"))

    def flush(self, topic: str, evicts: bool) -> None:
        for path in self.segments(topic):
            with path.open("rb") as file:
                os.fsync(file.fileno())
                if evicts:  # The last pages stay, as they would while producers write.
                    os.posix_fadvise(file.fileno(), 0, max(path.stat().st_size - (4 << 20), 1), os.POSIX_FADV_DONTNEED)

    def limit_disk(self, direction: str, rate: int) -> None:
        device = self.directory.stat().st_dev
        disk = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}").resolve()
        number = ((disk.parent if (disk / "partition").exists() else disk) / "dev").read_text().strip()
        (self.blkio / f"blkio.throttle.{direction}_bps_device").write_text(f"{number} {rate}")


def now_ms() -> int:
    return int(time.time() * 1000)


@functools.cache
def large_batch() -> bytes:
    return batch([os.urandom(RECORD_BYTES)] * RECORDS_OF_A_BATCH, now_ms())


def fetch_frame(topic: str, index: int, offset: int) -> dict[str, object]:
    return {"ReplicaId": -1, "MaxWaitMs": 500, "MinBytes": 1, "MaxBytes": 50 << 20,
            "Topics": [{"Topic": topic, "Partitions": [{"Partition": index, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}]}


def fetch(wire: Connection, topic: str, index: int, offset: int) -> bytes:
    [answer] = wire.ask("Fetch", 4, **fetch_frame(topic, index, offset))["Responses"][0]["Partitions"]
    assert answer["ErrorCode"] == 0, answer
    return answer["Records"] or b""


def due_times(begin: float, end: float) -> Iterator[float]:
    for due in itertools.takewhile(lambda due: due < end, itertools.count(begin, WRITE_EVERY)):
        time.sleep(max(due - time.monotonic(), 0))
        yield due


def repeat(address: str, request: bytes, begin: float, end: float) -> list[float]:
    """Returns the latencies, from the times at which the requests were due."""
    latencies = []
    with Connection(address, seconds_max=WAIT_SECONDS_MAX) as wire:
        for due in due_times(begin, end):
            wire.ask_raw(request)
            latencies.append(time.monotonic() - due)
    return latencies


def write_and_read(address: str, topic: str, index: int, begin: float, end: float) -> list[float]:
    """Returns the times until a consumer that waits at the end of the log has each record."""
    latencies, record = [], batch([b"x" * 100], now_ms())
    with Connection(address, seconds_max=WAIT_SECONDS_MAX) as writer, Connection(address, seconds_max=WAIT_SECONDS_MAX) as reader:
        offset = writer.produce(topic, record, partition=index)[1] + 1
        reader.request("Fetch", 4, **fetch_frame(topic, index, offset))
        for due in due_times(begin, end):
            assert writer.produce(topic, record, partition=index) == (0, offset)
            while not reader.response()["Responses"][0]["Partitions"][0]["Records"]:
                reader.request("Fetch", 4, **fetch_frame(topic, index, offset))
            latencies.append(time.monotonic() - due)
            offset += 1
            reader.request("Fetch", 4, **fetch_frame(topic, index, offset))
    return latencies


def replay(address: str, index: int, begin: float, end: float) -> list[float]:
    """Returns the rate, up to the end of the time or of the old records."""
    time.sleep(max(begin - time.monotonic(), 0))
    offset = size = 0
    with Connection(address, seconds_max=WAIT_SECONDS_MAX) as wire:
        while time.monotonic() < end and size < REPLAYED_BYTES // READERS - 2 * len(large_batch()):
            for one in batches_in(fetch(wire, "old", index, offset)):
                offset, size = one.end, size + len(one.data)
    return [size / (time.monotonic() - begin)]


def flood(address: str, begin: float, end: float) -> list[float]:
    request, size = produce_frame("flushed", large_batch()), 0
    with Connection(address, seconds_max=WAIT_SECONDS_MAX) as wire:
        while time.monotonic() < end:
            assert produced(wire.ask_raw(request))[0] == 0
            size += len(request) * (time.monotonic() > begin)
    return [size / (end - begin)]


def together(seconds: float, clients: dict[str, list[Client]]) -> dict[str, list[float]]:
    """Runs each client in a process of its own, and joins the results of those with the same name."""
    count = sum(map(len, clients.values()))
    with ProcessPoolExecutor(count, multiprocessing.get_context("fork")) as pool:
        starts = (time.monotonic() + 1 + WRITE_EVERY * number / count for number in itertools.count())
        running = {name: [pool.submit(one, begin, begin + seconds) for one, begin in zip(same, starts, strict=False)] for name, same in clients.items()}
        return {name: sorted(value for one in same for value in one.result()) for name, same in running.items()}


def percentiles(situation: str, latencies: dict[str, list[float]]) -> Figures:
    return {f"{name} {situation} {label} ms": values[int(len(values) * share)] * 1000
            for name, values in latencies.items() for label, share in (("p50", 0.5), ("p99", 0.99))}


def readers(broker: Confined) -> list[Client]:
    return [functools.partial(replay, broker.address, index) for index in range(READERS)]


def slow_reads(broker: Confined) -> Figures:
    broker.fill("old", READERS, REPLAYED_BYTES)
    broker.flush("old", evicts=True)
    broker.limit_disk("read", READ_RATE)
    record = batch([b"x" * 100], now_ms())
    bystanders: dict[str, list[Client]] = {
        "writes": [functools.partial(repeat, broker.address, produce_frame("other", record, partition=index)) for index in range(WRITERS)],
        "write and read of a replayed partition": [functools.partial(write_and_read, broker.address, "old", 0)]}
    together(REST_SECONDS, bystanders)  # warms up the JVM
    figures = percentiles("at rest", together(REST_SECONDS, bystanders))
    latencies = together(BUSY_SECONDS, bystanders | {"rates": readers(broker)})
    rates = latencies.pop("rates")
    return figures | percentiles("beside the readers", latencies) | {"readers' share of the disk %": 100 * sum(rates) / READ_RATE,
                                                                     "slowest reader against the fastest %": 100 * rates[0] / rates[-1]}


def small_cache(broker: Confined) -> Figures:
    broker.fill("old", READERS, REPLAYED_BYTES)
    broker.flush("old", evicts=True)
    (broker.memory / "memory.limit_in_bytes").write_text(str(int(anonymous_mib(broker.pid) * (1 << 20)) + CACHE_BYTES))
    broker.fill("other", WRITERS, NEWEST_BYTES)
    broker.flush("other", evicts=False)
    rates = together(WAIT_SECONDS_MAX, {"rates": readers(broker)})["rates"]
    rows = [line.split() for line in harness.run("fincore", "-bn", "-o", "RES,SIZE", *broker.segments("other")).stdout.splitlines()]
    return {"newest records still cached %": 100 * sum(int(row[0]) for row in rows) / sum(int(row[1]) for row in rows), "readers MB/s": sum(rates) / 1e6}


def slow_writes(broker: Confined) -> Figures:
    broker.create("flushed", 1, flush_messages="1")
    broker.fill("other", 1, 2 * len(large_batch()))
    with Connection(broker.address) as wire:
        harness.until(lambda: wire.ask("FindCoordinator", 2, Key="g")["ErrorCode"] == 0, "the group has a coordinator", WAIT_SECONDS_MAX)
    requests = {"Metadata": frame("Metadata", 4, Topics=[{"Name": "other"}]), "heartbeats": frame("Heartbeat", 2, GroupId="g", GenerationId=1, MemberId="m"),
                "cached reads": frame("Fetch", 4, **fetch_frame("other", 0, 0))}
    bystanders: dict[str, list[Client]] = {name: [functools.partial(repeat, broker.address, request)] * 2 for name, request in requests.items()}
    together(REST_SECONDS, bystanders)
    broker.limit_disk("write", WRITE_RATE)
    latencies = together(BUSY_SECONDS, bystanders | {"rates": [functools.partial(flood, broker.address)] * WRITERS})
    rates = latencies.pop("rates")
    return percentiles("beside the writers", latencies) | {"writers MB/s": sum(rates) / 1e6}


ROWS = {"slow reads": slow_reads, "small cache": small_cache, "slow writes": slow_writes}


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[Figures]:
    if "replays" not in names:
        return
    if not all(os.access(own_cgroup(name) / "tasks", os.W_OK) for name in ("blkio", "memory")):
        print("SKIPPED: replays: they need root and cgroup v1", flush=True)
        return
    systems = ["Millrace"] + ["Kafka"] * (not apache_kafka.missing())
    for _, (row, measure), system in itertools.product(range(rounds), ROWS.items(), systems):
        if is_wanted(f"{row}, {system}", wanted):
            with contextlib.ExitStack() as cleanup:
                figures = measure(Confined(system, cleanup))
            yield {f"{row}: {figure}, {system}": value for figure, value in figures.items()}
