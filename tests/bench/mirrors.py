"""Measures a mirror beside MirrorMaker 2, for bench.py. docs/internals/performance.md describes the method."""

import argparse
import contextlib
import functools
import pathlib
import signal
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.support import apache_kafka, harness, java
from tests.bench import clusters, delayed_link, mirror_source
from tests.support.messages import ERRORS, Connection
from tests.bench.mirror_copiers import CONNECT, Mirror, MirrorMaker, run_mirror
from tests.bench.mirror_source import DEFAULT_SEND_BUFFER_BYTES, PARTITIONS, RECORD_BYTES, WAIT_SECONDS_MAX, Backlog, Source, end_offsets
from tests.bench.programs import anonymous_mib, cpu_seconds, is_wanted, paced, print_rounds, warm_memory
from tests.support.batches import batch

Figures = dict[str, float]
Copier = Mirror | MirrorMaker

COPY_SECONDS_MAX = 25  # A slower copy is stopped, and measured by what has arrived.
MEMORY_SECONDS_MAX = 8
WARM_UP_SECONDS = 15
POLL_SECONDS = 0.01
SMALL_BACKLOG_BYTES = 50_000_000
METADATA_BYTES_MAX = 128 << 10  # that a copier receives before its first records
MIRROR_CONNECTIONS = 8  # that fetch from one distant broker; see broker/mirror/copy/copier.cc
STEADY_RECORDS_PER_SECOND = 1000


@contextlib.contextmanager
def running(brokers: harness.Broker | harness.Cluster) -> Iterator[harness.Broker | harness.Cluster]:
    try:
        yield brokers.start()
    finally:
        brokers.remove()


def named(copier: Copier, figures: Figures) -> Figures:
    return {f"{copier.name}: {name}": value for name, value in figures.items()}


def write_to_all(cluster: harness.Cluster, topic: str, partitions: set[int]) -> dict[int, tuple[str, int]]:
    """Sends one record to each partition with acks=all. Returns its error and its offset."""
    leaders, answers = clusters.partitions_of(cluster, topic), {}
    records = batch([b"x" * 100], int(time.time() * 1000))
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(Connection(broker.bootstrap)) for broker in cluster.brokers]
        for node, connection in enumerate(connections):
            led = [{"Index": index, "Records": records} for index in sorted(partitions) if leaders[index].leader == node]
            connection.request("Produce", 9, Acks=-1, TimeoutMs=15_000, TopicData=[{"Name": topic, "PartitionData": led}])
        for connection in connections:
            for response in connection.response()["Responses"]:
                answers |= {one["Index"]: (ERRORS[one["ErrorCode"]], one["BaseOffset"]) for one in response["PartitionResponses"]}
    return answers


class Rows:
    """Each row returns the figures of one round. The source, its topics and MirrorMaker 2 start when a row needs them."""

    def __init__(self, stack: contextlib.ExitStack, arguments: argparse.Namespace) -> None:
        self.stack, self.arguments = stack, arguments
        # Maven cannot reach its repository from the namespaces.
        self.libraries = java.class_path(CONNECT)
        harness.run(apache_kafka.SCRIPTS / "fetch", "broker", timeout=harness.KAFKA_FETCH_SECONDS_MAX)
        self.link = stack.enter_context(delayed_link.opened(arguments.round_trip_ms))
        self.backlogs: dict[str, Backlog] = {}
        self.warm: set[str] = set()
        self.topics = 0

    @functools.cached_property
    def source(self) -> Source:
        return self.stack.enter_context(mirror_source.started(self.link, -1))

    @functools.cached_property
    def mirror_maker(self) -> MirrorMaker:
        return MirrorMaker(self.stack, self.libraries, self.source.direct)

    def backlog(self, codec: str) -> Backlog:
        if codec not in self.backlogs:
            self.backlogs[codec] = self.source.fill(codec, self.arguments.backlog_mb * 1_000_000)
        return self.backlogs[codec]

    def new_topic(self, partitions: int) -> str:
        self.topics += 1
        self.source.create(f"topic{self.topics}", partitions)
        return f"topic{self.topics}"

    def warm_up(self, work: str, function: Callable[[], object]) -> None:
        if work not in self.warm:
            self.warm.add(work)
            function()

    def copy(self, copier: Copier, source: Source, backlog: Backlog, is_delayed: bool, seconds_max: float) -> Figures:
        """Copies to a new broker. The rate and the CPU times count from the moment at which records begin to cross the link."""
        with running(harness.Broker()) as target, Connection(target.bootstrap) as connection:
            processes = {"copier and target": (target.process.pid, *copier.pids), "copier alone": copier.pids, "source": (source.kafka.pid(),),
                         "relay": (self.link.relay_pid,) if is_delayed else ()}

            def clocks() -> Figures:
                return {"time": time.monotonic(), **{name: cpu_seconds(*pids) for name, pids in processes.items() if pids}}

            warm_memory(backlog.stored_bytes)
            memory, records, created = [anonymous_mib(target.process.pid)], 0, clocks()
            begin, quiet_until = created, delayed_link.received_bytes() + METADATA_BYTES_MAX
            copying = copier.copying(source.delayed if is_delayed else source.direct, target.bootstrap, backlog.topic,
                                     codec=backlog.codec, is_delayed=is_delayed, has_backlog=True)
            with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
                starting = pool.submit(stack.enter_context, copying)  # The transfer may begin before this returns.
                while not records or (records < backlog.records and time.monotonic() < begin["time"] + seconds_max):
                    assert records or time.monotonic() < created["time"] + WAIT_SECONDS_MAX, f"no record has arrived\n{target.log()}"
                    if starting.done():
                        starting.result()
                    time.sleep(POLL_SECONDS)
                    memory.append(anonymous_mib(target.process.pid))
                    now = clocks()
                    begin = now if delayed_link.received_bytes() < quiet_until else begin
                    records = sum(end_offsets(connection, backlog.topic, PARTITIONS).values())
                end = clocks()
                starting.result()
        assert records <= backlog.records, f"{copier.name} has written {records} records instead of {backlog.records}"
        gigabytes = backlog.stored_bytes * records / backlog.records / 1e9
        return {"GB copied": gigabytes, "s until the transfer begins": begin["time"] - created["time"],
                "MB/s": gigabytes * 1000 / (end["time"] - begin["time"]),
                **{f"CPU s/GB, {name}": (end[name] - begin[name]) / gigabytes for name in processes if name in end},
                "target MiB before": memory[0], "target MiB at the peak": max(memory)}

    def compare(self, source: Source, backlog: Backlog, is_delayed: bool) -> Figures:
        self.warm_up(backlog.codec, lambda: self.copy(self.mirror_maker, source, backlog, False, WARM_UP_SECONDS))
        ours, theirs = (self.copy(copier, source, backlog, is_delayed, COPY_SECONDS_MAX) for copier in (Mirror(), self.mirror_maker))
        cpu = "CPU s/GB, copier and target"
        return {"GB in the source": backlog.stored_bytes / 1e9, "compression ratio": backlog.records * RECORD_BYTES / backlog.stored_bytes,
                **named(Mirror(), ours), **named(self.mirror_maker, theirs),
                "rate, Millrace / MirrorMaker 2": ours["MB/s"] / theirs["MB/s"], "CPU time, Millrace / MirrorMaker 2": ours[cpu] / theirs[cpu]}

    def beside_tcp(self, figures: Figures, send_buffer_bytes: int) -> Figures:
        figures["round trip ms"] = self.link.measured_round_trip_ms()
        for connections, words in ((1, "1 connection"), (MIRROR_CONNECTIONS, f"{MIRROR_CONNECTIONS} connections")):
            rate = self.link.tcp_mb_per_second(connections, send_buffer_bytes)
            figures |= {f"plain TCP, {words}: MB/s": rate, f"rate, Millrace / plain TCP with {words}": figures["Millrace: MB/s"] / rate}
        return figures

    def direct_backlog(self, codec: str) -> Figures:
        return self.compare(self.source, self.backlog(codec), False)

    def delayed_backlog(self, codec: str) -> Figures:
        return self.beside_tcp(self.compare(self.source, self.backlog(codec), True), -1)

    def default_buffers(self) -> Figures:
        """Kafka reads socket.send.buffer.bytes only at its start, so this row has its own source."""
        with mirror_source.started(self.link, DEFAULT_SEND_BUFFER_BYTES) as source:
            backlog = source.fill("none", min(SMALL_BACKLOG_BYTES, self.arguments.backlog_mb * 1_000_000))
            return self.beside_tcp(self.compare(source, backlog, True), DEFAULT_SEND_BUFFER_BYTES)

    def memory(self) -> Figures:
        figures = {}
        for link, is_delayed in (("direct", False), ("delayed", True)):
            done = self.copy(Mirror(), self.source, self.backlog("none"), is_delayed, MEMORY_SECONDS_MAX)
            before, peak = done["target MiB before"], done["target MiB at the peak"]
            figures |= {f"{link}: MiB without a mirror": before, f"{link}: MiB at the peak": peak, f"{link}: MiB more": peak - before}
        return figures

    def follow(self, copier: Copier, is_delayed: bool, seconds: int) -> Figures:
        topic, source = self.new_topic(PARTITIONS), self.source
        with (running(harness.Broker()) as target, Connection(target.bootstrap) as connection,
              copier.copying(source.delayed if is_delayed else source.direct, target.bootstrap, topic, codec="none", is_delayed=is_delayed, has_backlog=False)):
            harness.until(lambda: len(end_offsets(connection, topic, PARTITIONS)) == PARTITIONS, f"the target has {topic}", WAIT_SECONDS_MAX)
            done = paced("end-to-end", source.direct, topic, PARTITIONS, RECORD_BYTES, STEADY_RECORDS_PER_SECOND, seconds, target.bootstrap)
        return {**{f"lag {share} ms": done[f"end-to-end {share} µs"] / 1000 for share in ("p50", "p99", "p99.9")},
                "lag p99 after the acknowledgement, ms": done["after publish p99 µs"] / 1000,
                "source's acknowledgement p99 ms": done["publish p99 µs"] / 1000, "kept up (1 is yes)": done["sustained"]}

    def lag(self, is_delayed: bool) -> Figures:
        seconds = self.arguments.seconds
        self.warm_up("lag", lambda: self.follow(self.mirror_maker, False, 2 * seconds))
        return {name: value for copier in (Mirror(), self.mirror_maker) for name, value in named(copier, self.follow(copier, is_delayed, seconds)).items()}

    def promotion(self) -> Figures:
        count = self.arguments.promoted_partitions
        topic, waiting = self.new_topic(count), set(range(count))
        with Connection(self.source.direct) as connection:
            data = [{"Index": index, "Records": batch([b"x" * 100], int(time.time() * 1000))} for index in range(count)]
            connection.ask("Produce", 9, Acks=-1, TimeoutMs=15_000, TopicData=[{"Name": topic, "PartitionData": data}])
        with running(harness.Cluster()) as cluster, Mirror().copying(self.source.direct, cluster.bootstrap, topic):
            def copied() -> int:
                with contextlib.ExitStack() as stack:
                    return sum(sum(end_offsets(stack.enter_context(Connection(one.bootstrap)), topic, count).values()) for one in cluster.brokers)

            harness.until(lambda: copied() == count, lambda: f"each partition has its record {cluster.logs()}", WAIT_SECONDS_MAX, 0.2)
            clusters.wait_in_sync(cluster, topic, 3)
            errors = {error for error, _ in write_to_all(cluster, topic, waiting).values()}
            assert errors == {"POLICY_VIOLATION"}, f"the copy answers writes with {errors}"

            def is_writable() -> bool:
                offsets = {index: offset for index, (error, offset) in write_to_all(cluster, topic, waiting).items() if error == "NONE"}
                assert set(offsets.values()) <= {1}, f"the new records do not follow the copied ones: {offsets}"
                waiting.difference_update(offsets)
                return not waiting

            begin = time.monotonic()
            run_mirror(cluster.bootstrap, "promote")
            returned = time.monotonic()
            harness.until(is_writable, lambda: f"{len(waiting)} partitions accept a record", WAIT_SECONDS_MAX)
            return {"partitions": count, "s until the command returns": returned - begin, "s until all have accepted a record": time.monotonic() - begin}


ROWS: dict[str, Callable[[Rows], Figures]] = {
    "backlog, direct, uncompressed": lambda rows: rows.direct_backlog("none"),
    "backlog, direct, lz4": lambda rows: rows.direct_backlog("lz4"),
    "backlog, delayed, uncompressed": lambda rows: rows.delayed_backlog("none"),
    "backlog, delayed, lz4": lambda rows: rows.delayed_backlog("lz4"),
    "default buffers, delayed": Rows.default_buffers,
    "memory": Rows.memory,
    "lag, direct": lambda rows: rows.lag(False),
    "lag, delayed": lambda rows: rows.lag(True),
    "promotion": Rows.promotion,  # comes last, because its partitions would burden the source in other rows
}


def measured(arguments: argparse.Namespace) -> dict[str, dict[str, list[float]]]:
    """Prints each row when it ends, and returns the figures of all rounds."""
    wanted = [name for name in ROWS if is_wanted(name, arguments.work)]
    if not wanted:
        sys.exit(f"--work selects none of these rows: {'; '.join(ROWS)}")
    if reason := apache_kafka.missing() or delayed_link.missing():
        harness.skip(reason)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the brokers and their files are removed
    results = {}
    with contextlib.ExitStack() as stack:
        rows = Rows(stack, arguments)
        for name in ("tcp_congestion_control", "tcp_wmem", "tcp_rmem"):
            print(name, *pathlib.Path("/proc/sys/net/ipv4", name).read_text().split(), flush=True)
        for name in wanted:
            results[name] = print_rounds(name, (ROWS[name](rows) for _ in range(arguments.rounds)))
    return results
