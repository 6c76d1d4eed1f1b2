"""Writes and reads of Millrace and of another broker in the same run, for `bench.py --versus`.

The brokers take turns in each round, after a round for warm-up. A ratio above 1 means that Millrace is better."""

import contextlib
import dataclasses
import statistics
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial

import apache_kafka
import harness
from admin_wire import BROKER, Admin
from beside_kafka import KAFKA_PROPERTIES
from messages import Connection
from programs import cpu_seconds, load, requests, warm_memory
from wire import PRODUCE, batch, frame, produce

SECONDS, WARM_UP_SECONDS = 3, 4
JVM_WARM_UP_SECONDS = {1: 15, 3: 60}  # by number of brokers, whose compilers share the cores
# Fewer threads than the defaults, which are for larger machines, and socket buffers that the kernel sizes.
TUNED = {"num_network_threads": 2, "num_io_threads": 2, "socket_send_buffer_bytes": -1, "socket_receive_buffer_bytes": -1,
         "replica_socket_receive_buffer_bytes": -1, "replica_fetch_max_bytes": 8 << 20}
BULK_BYTES = 400_000_000
MORE_IS_BETTER = ("requests/s", "records/s", "MB/s")
Figures = dict[str, float]
Results = dict[str, dict[str, dict[str, list[float]]]]  # by work and figure, as compare() returns them


@dataclasses.dataclass
class Side:
    bootstrap: str
    pids: list[int]

    def cpu(self) -> float:
        return cpu_seconds(*self.pids)


@dataclasses.dataclass
class Topic:
    name: str
    leader: str  # HOST:PORT, for all partitions
    partitions: int

    def ends(self) -> list[int]:
        """The end of each partition. Empty while the leader does not serve all of them."""
        asked = [{"PartitionIndex": index, "CurrentLeaderEpoch": -1, "Timestamp": -1} for index in range(self.partitions)]
        with Connection(self.leader) as connection:
            [answer] = connection.ask("ListOffsets", 5, ReplicaId=-1, Topics=[{"Name": self.name, "Partitions": asked}])["Topics"]
        return [] if any(one["ErrorCode"] for one in answer["Partitions"]) else [one["Offset"] for one in answer["Partitions"]]


@contextlib.contextmanager
def new_topic(side: Side, partitions: int, configs: dict[str, str]) -> Iterator[Topic]:
    """Each broker has a replica, and the first one leads."""
    with Connection(side.bootstrap.split(",")[0]) as connection:
        brokers = sorted(connection.ask("Metadata", 12, Topics=[])["Brokers"], key=lambda one: one["NodeId"])
        topic = Topic(str(uuid.uuid4()), f"{brokers[0]['Host']}:{brokers[0]['Port']}", partitions)
        places = [{"PartitionIndex": index, "BrokerIds": [one["NodeId"] for one in brokers]} for index in range(partitions)]
        wanted = {"Name": topic.name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": places,
                  "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]}
        [created] = connection.ask("CreateTopics", 7, Topics=[wanted], timeoutMs=15_000)["Topics"]
        assert created["ErrorCode"] == 0, created
        harness.until(topic.ends, "the new topic has its leader")
        yield topic
        connection.ask("DeleteTopics", 5, TopicNames=[topic.name], TimeoutMs=15_000)


def repeat(side: Side, topic: Topic, seconds: int, connections: int) -> tuple[Figures, float]:
    """Returns the number of responses, too."""
    record = batch([b"x" * 100], int(time.time() * 1000))
    frames = (frame(PRODUCE, 8, produce(topic.name, record, -1, index)) for index in range(topic.partitions))
    before = side.cpu()
    done = requests("repeat", topic.leader, seconds, connections, frames)
    used = (side.cpu() - before) / done["responses"] * 1e6
    return {"requests/s": done["per_s"], "p50 µs": done["p50_us"], "p99.9 µs": done["p99.9_us"], "CPU µs a request": used}, done["responses"]


def small(side: Side, seconds: int, connections: int, partitions: int = 1, flushed: bool = False) -> Figures:
    """Each connection writes one record of 100 B at a time, with acks=all."""
    with new_topic(side, partitions, {"flush.messages": "1"} if flushed else {}) as topic:
        figures, responses = repeat(side, topic, seconds, connections)
        assert sum(topic.ends()) == responses, "some requests have failed"
    return figures


def bulk(side: Side, _: int, size: int, modes: tuple[str, ...] = ("produce", "consume")) -> Figures:
    """librdkafka writes to one partition with acks=all, and then reads it."""
    figures = {}
    with new_topic(side, 1, {}) as topic:
        warm_memory(BULK_BYTES * (len(side.pids) + 2))  # the client needs memory, too
        for mode in modes:
            before = side.cpu()
            figures[f"{mode} MB/s"] = load(mode, side.bootstrap, topic.name, size, BULK_BYTES // size)["mb_per_s"]
            figures[f"{mode} CPU s a GB"] = (side.cpu() - before) / (BULK_BYTES / 1e9)
    return figures


WORKS: dict[int, dict[str, partial[Figures]]] = {  # by number of brokers
    1: {"1 connection": partial(small, connections=1),
        "8 connections": partial(small, connections=8),
        "64 connections, 100 partitions": partial(small, connections=64, partitions=100),
        "1 connection, each record flushed": partial(small, connections=1, flushed=True),
        "librdkafka, 100 B": partial(bulk, size=100),
        "librdkafka, 1 KiB": partial(bulk, size=1024),
        "librdkafka, 10 KiB": partial(bulk, size=10240)},
    3: {"three replicas, 1 connection": partial(small, connections=1),
        "three replicas, 8 connections": partial(small, connections=8),
        "three replicas, librdkafka, 1 KiB": partial(bulk, size=1024)}}


def start_ours(stack: contextlib.ExitStack, nodes: int, program: str = "") -> Side:
    ours = harness.Broker(**KAFKA_PROPERTIES) if nodes == 1 else harness.Cluster(nodes, **KAFKA_PROPERTIES)
    brokers = getattr(ours, "brokers", [ours])
    for broker in brokers:
        broker.program = program or broker.program
    stack.callback(ours.remove)
    ours.start()
    with Admin(brokers[0].bootstrap) as admin:  # A build without a trash refuses this, and would not start with the property.
        admin.alter(BROKER, "", {"millrace.trash.retention.ms": 0})
    return Side(ours.bootstrap, [broker.process.pid for broker in brokers])


def start_other(stack: contextlib.ExitStack, nodes: int, other: str, tuned: bool = False) -> Side:
    if "=" in other:
        bootstrap, pids = other.split("=")
        return Side(bootstrap, [int(pid) for pid in pids.split(",")])
    if other != "kafka":
        return start_ours(stack, nodes, other)
    if reason := apache_kafka.missing():
        harness.skip(reason)
    kafka = apache_kafka.ApacheKafka(nodes, measured=True, **KAFKA_PROPERTIES, **(TUNED if tuned else {}))
    stack.callback(kafka.remove)
    kafka.start()
    return Side(kafka.bootstrap, [kafka.pid(node + 1) for node in range(nodes)])


def compare(work: Callable[[Side, int], Figures], sides: list[Side], rounds: int) -> dict[str, dict[str, list[float]]]:
    for side in sides:
        work(side, WARM_UP_SECONDS)
    return ratios_of([[work(side, SECONDS) for side in sides] for _ in range(rounds)])


def ratios_of(pairs: list[list[Figures]]) -> dict[str, dict[str, list[float]]]:
    """For each figure, the values and ratios of all rounds."""
    compared = {}
    for figure in pairs[0][0]:
        ours, theirs = ([pair[side][figure] for pair in pairs] for side in (0, 1))
        ratios = [a / b if figure.endswith(MORE_IS_BETTER) else b / a for a, b in zip(ours, theirs)]
        compared[figure] = {"Millrace": ours, "other": theirs, "ratios": ratios}
    return compared


def chosen(works: Mapping[int, Iterable[str]], other: str, wanted: str) -> Iterator[tuple[int, list[str]]]:
    """The numbers of brokers to start, each with the names of its works that contain `wanted`."""
    for nodes, all_names in works.items():
        names = [name for name in all_names if wanted in name]
        if names and ("=" not in other or other.split("=")[1].count(",") + 1 == nodes):
            yield nodes, names


def rounded(value: float) -> str:
    return f"{value:,.{0 if value >= 20 else 2}f}"


def print_rows(name: str, figures: dict[str, dict[str, list[float]]]) -> None:
    for figure, values in figures.items():
        medians = " | ".join(rounded(statistics.median(one)) for one in values.values())
        print(f"| {name} | {figure} | {medians} | {min(values['ratios']):.2f} to {max(values['ratios']):.2f} |", flush=True)


def measured(other: str, rounds: int, wanted: str, tuned: bool) -> Results:
    """Prints a table in Markdown. Runs the works whose names contain `wanted`."""
    results = {}
    print("| work | figure | Millrace | other | ratio | its range |\n|---|---|---|---|---|---|")
    for nodes, names in chosen(WORKS, other, wanted):
        with contextlib.ExitStack() as stack:
            sides = [start_ours(stack, nodes), start_other(stack, nodes, other, tuned)]
            if other == "kafka":
                small(sides[1], JVM_WARM_UP_SECONDS[nodes], connections=8)
            for name in names:
                results[name] = compare(WORKS[nodes][name], sides, rounds)
                print_rows(name, results[name])
    return results


def print_agreement(results: Results, recorded: Results) -> None:
    """Two runs agree in a figure if the ranges of their ratios overlap."""
    pairs = {f"{work}: {figure}": (values["ratios"], recorded[work][figure]["ratios"])
             for work, figures in results.items() for figure, values in figures.items() if figure in recorded.get(work, {})}
    apart = {name: (now, then) for name, (now, then) in pairs.items() if min(now) > max(then) or min(then) > max(now)}
    print(f"{len(pairs) - len(apart)} of {len(pairs)} ratios agree with the run in docs/performance.md")
    for name, (now, then) in apart.items():
        print(f"  {name}: {min(now):.2f} to {max(now):.2f} here, {min(then):.2f} to {max(then):.2f} there")
