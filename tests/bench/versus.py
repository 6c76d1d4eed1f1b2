"""Writes and reads of Millrace and of another broker in the same run, for `bench.py --versus`.

The brokers take turns in each round, after a round for warm-up. A ratio above 1 means that Millrace is better."""

import contextlib
import dataclasses
import statistics
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial

from tests.support import apache_kafka, harness
from tests.bench import plain_file
from tests.support.admin_wire import BROKER, Admin
from tests.bench.beside_kafka import KAFKA_PROPERTIES
from tests.support.messages import Connection, produce_frame, produced
from tests.bench.programs import cpu_seconds, is_wanted, jit_seconds, load, paced, requests, warm_memory
from tests.support.batches import batch

SECONDS, WARM_UP_SECONDS = 3, 4
JIT_SHARE_MAX = 0.05  # of the CPU time of a JVM that has warmed up
FIRST_WARM_UP_SECONDS_MAX, WARM_UP_SECONDS_MAX = 300, 60
# Fewer threads than the defaults, which are for larger machines, and socket buffers that the kernel sizes.
TUNED = {"num_network_threads": 2, "num_io_threads": 2, "socket_send_buffer_bytes": -1, "socket_receive_buffer_bytes": -1,
         "replica_socket_receive_buffer_bytes": -1, "replica_fetch_max_bytes": 8 << 20}
BULK_BYTES = 400_000_000
LARGE_RECORD_BYTES = 1_000_000  # near the default limit of a topic
OPEN_MESSAGING = {f"OpenMessaging, {rate:,} records/s": rate for rate in (1000, 5000, 10_000, 20_000, 40_000)}
OPEN_MESSAGING_SECONDS = 2
PLAIN_FILE, SUSTAINED, CLIENT_CPU = "plain file", "sustained", "client's CPU s a GB"  # figures that only explain the others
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
    leaders: list[str]  # HOST:PORT; they take the partitions in turn
    partitions: int

    @property
    def leader(self) -> str:
        [only] = self.leaders
        return only

    def led_by(self, leader: str) -> range:
        return range(self.leaders.index(leader), self.partitions, len(self.leaders))

    def ends(self) -> list[int]:
        """The end of each partition. Empty while the leaders do not serve all of them."""
        answers = []
        for leader in self.leaders:
            asked = [{"PartitionIndex": index, "CurrentLeaderEpoch": -1, "Timestamp": -1} for index in self.led_by(leader)]
            with Connection(leader) as connection:
                answers += connection.ask("ListOffsets", 5, ReplicaId=-1, Topics=[{"Name": self.name, "Partitions": asked}])["Topics"][0]["Partitions"]
        return [] if any(one["ErrorCode"] for one in answers) else [one["Offset"] for one in answers]

    def writes(self, leader: str) -> list[bytes]:
        """For each partition of the leader, a Produce request with one record of 100 B and acks=all."""
        record = batch([b"x" * 100], int(time.time() * 1000))
        return [produce_frame(self.name, record, -1, index) for index in self.led_by(leader)]

    def prime(self) -> int:
        """Writes a record to each partition, so that its files exist. Returns their number."""
        for leader in self.leaders:
            with Connection(leader) as connection:
                for request in self.writes(leader):
                    assert produced(connection.ask_raw(request))[0] == 0, "a first record has failed"
        return self.partitions


@contextlib.contextmanager
def new_topic(side: Side, partitions: int, configs: dict[str, str], spread: bool = False) -> Iterator[Topic]:
    """Each broker has a replica. The first one leads, unless the leaders are spread."""
    with Connection(side.bootstrap.split(",")[0]) as connection:
        brokers = sorted(connection.ask("Metadata", 12, Topics=[])["Brokers"], key=lambda one: one["NodeId"])
        leaders = [f"{one['Host']}:{one['Port']}" for one in brokers[:partitions if spread else 1]]
        topic, ids = Topic(str(uuid.uuid4()), leaders, partitions), [one["NodeId"] for one in brokers]
        orders = [ids[first:] + ids[:first] for first in range(len(leaders))]
        places = [{"PartitionIndex": index, "BrokerIds": orders[index % len(orders)]} for index in range(partitions)]
        wanted = {"Name": topic.name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": places,
                  "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]}
        [created] = connection.ask("CreateTopics", 7, Topics=[wanted], timeoutMs=15_000)["Topics"]
        assert created["ErrorCode"] == 0, created
        harness.until(topic.ends, "the new topic has its leader")
        yield topic
        connection.ask("DeleteTopics", 5, TopicNames=[topic.name], TimeoutMs=15_000)


def repeat(side: Side, topic: Topic, seconds: int, connections: int) -> tuple[Figures, float]:
    """Returns the number of responses, too."""
    frames = topic.writes(topic.leader)
    before = side.cpu()
    done = requests("repeat", topic.leader, seconds, connections, frames)
    used = (side.cpu() - before) / done["responses"] * 1e6
    return {"requests/s": done["per_s"], "p50 µs": done["p50_us"], "p99.9 µs": done["p99.9_us"], "CPU µs a request": used}, done["responses"]


def small(side: Side, seconds: int, connections: int, partitions: int = 1, flushed: bool = False) -> Figures:
    """Each connection writes one record of 100 B at a time, with acks=all."""
    with new_topic(side, partitions, {"flush.messages": "1"} if flushed else {}) as topic:
        primed = topic.prime() if flushed else 0
        figures, responses = repeat(side, topic, seconds, connections)
        assert sum(topic.ends()) == primed + responses, "some requests have failed"
    return figures


def bulk(side: Side, _: int, size: int, modes: tuple[str, ...] = ("produce", "consume")) -> Figures:
    """librdkafka writes to one partition with acks=all, and then reads it."""
    figures = {}
    records = BULK_BYTES // size
    gigabytes = records * size / 1e9
    with new_topic(side, 1, {"max.message.bytes": str(2 * size)} if size >= LARGE_RECORD_BYTES else {}) as topic:
        warm_memory(BULK_BYTES * (len(side.pids) + 2))  # the client needs memory, too
        for mode in modes:
            before = side.cpu()
            done = load(mode, side.bootstrap, topic.name, size, records)
            figures[f"{mode} MB/s"] = done["mb_per_s"]
            figures[f"{mode} CPU s a GB"] = (side.cpu() - before) / gigabytes
            figures[f"{mode} {CLIENT_CPU}"] = done["client_cpu_s"] / gigabytes
    return figures


def steady(side: Side, seconds: int, flushed: bool = False) -> Figures:
    """librdkafka writes 1,000 records of 100 B a second to 100 partitions in turn, without lingering."""
    with new_topic(side, 100, {"flush.messages": "1"} if flushed else {}, spread=True) as topic:
        done = paced("writes", side.bootstrap, topic.name, topic.partitions, 100, 1000, seconds)
    return {"p50 µs": done["publish p50 µs"], "p99 µs": done["publish p99 µs"], SUSTAINED: done[SUSTAINED]}


def open_messaging(side: Side, _: int, rate: int) -> Figures:
    """The shape of the OpenMessaging benchmark: records of 1 KiB go to 16 partitions at a fixed rate, while a consumer reads."""
    with new_topic(side, 16, {"min.insync.replicas": "2"}, spread=True) as topic:
        warm_memory(rate * 1024 * (OPEN_MESSAGING_SECONDS + 1) * len(side.pids))
        return paced("end-to-end", side.bootstrap, topic.name, topic.partitions, 1024, rate, OPEN_MESSAGING_SECONDS)


WORKS: dict[int, dict[str, partial[Figures]]] = {  # by number of brokers
    1: {"1 connection": partial(small, connections=1),
        "8 connections": partial(small, connections=8),
        "64 connections, 100 partitions": partial(small, connections=64, partitions=100),
        "1 connection, each record flushed": partial(small, connections=1, flushed=True),
        "100 connections, 100 partitions, each record flushed": partial(small, connections=100, partitions=100, flushed=True),
        "librdkafka, 100 B": partial(bulk, size=100),
        "librdkafka, 1 KiB": partial(bulk, size=1024),
        "librdkafka, 10 KiB": partial(bulk, size=10240),
        "librdkafka, 1 MB": partial(bulk, size=1_000_000, modes=("produce",)),
        "librdkafka, 10 MiB": partial(bulk, size=10 << 20, modes=("produce",))},
    3: {"three replicas, 1 connection": partial(small, connections=1),
        "three replicas, 8 connections": partial(small, connections=8),
        "three replicas, 1 connection, each record flushed": partial(small, connections=1, flushed=True),
        "three replicas, 8 connections, each record flushed": partial(small, connections=8, flushed=True),
        "three replicas, librdkafka, 1 KiB": partial(bulk, size=1024),
        "three replicas, 100 partitions, 1,000 records/s": partial(steady),
        "three replicas, 100 partitions, 1,000 records/s, each flushed": partial(steady, flushed=True),
        **{name: partial(open_messaging, rate=rate) for name, rate in OPEN_MESSAGING.items()}}}


def start_ours(stack: contextlib.ExitStack, nodes: int, program: str = "", **properties: object) -> Side:
    properties |= KAFKA_PROPERTIES
    ours = harness.Broker(**properties) if nodes == 1 else harness.Cluster(nodes, **properties)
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


def warm_up(side: Side, work: Callable[[], object], seconds_max: float = WARM_UP_SECONDS_MAX) -> None:
    """Does the work once, and repeats it while a JVM is still busy compiling."""
    deadline = time.monotonic() + seconds_max
    while True:
        jit, cpu = jit_seconds(*side.pids), side.cpu()
        work()
        jit, cpu = jit_seconds(*side.pids) - jit, side.cpu() - cpu
        if jit <= JIT_SHARE_MAX * cpu:
            return
        if time.monotonic() > deadline:
            print(f"| warm-up | share of the JVM's compilers after {seconds_max} s | | {jit / cpu:.0%} | | |", flush=True)
            return


def warm_up_kafka(side: Side) -> None:
    warm_up(side, lambda: [small(side, 10, connections) for connections in (8, 1)], FIRST_WARM_UP_SECONDS_MAX)


def compare(work: Callable[[Side, int], Figures], sides: list[Side], rounds: int) -> dict[str, dict[str, list[float]]]:
    for side in sides:
        warm_up(side, partial(work, side, WARM_UP_SECONDS))
    probes, pairs = [], []
    for _ in range(rounds):
        probes.append(plain_file.probe())
        pairs.append([work(side, SECONDS) for side in sides])
    return ratios_of(pairs) | {PLAIN_FILE: {figure: [one[figure] for one in probes] for figure in probes[0]}}


def sustains(rounds: Iterable[float]) -> bool:
    """Whether a broker has kept up with a fixed rate in most rounds."""
    return statistics.median_low(rounds) == 1


def ratios_of(pairs: list[list[Figures]]) -> dict[str, dict[str, list[float]]]:
    """For each figure, the values and ratios of all rounds. Latencies at a rate that a side does not sustain have no ratios,
    because they grow with the length of a round."""
    compared = {}
    comparable = all(sustains(pair[side].get(SUSTAINED, 1) for pair in pairs) for side in (0, 1))
    for figure in pairs[0][0]:
        ours, theirs = ([pair[side][figure] for pair in pairs] for side in (0, 1))
        compared[figure] = {"Millrace": ours, "other": theirs}
        if comparable and not figure.endswith((SUSTAINED, CLIENT_CPU)):
            compared[figure]["ratios"] = [a / b if figure.endswith(MORE_IS_BETTER) else b / a for a, b in zip(ours, theirs, strict=True)]
    return compared


def all_ratios(results: Results) -> dict[str, list[float]]:
    return {f"{work}: {name}": values["ratios"] for work, figures in results.items() for name, values in figures.items() if "ratios" in values}


def chosen(works: Mapping[int, Iterable[str]], other: str, wanted: str) -> Iterator[tuple[int, list[str]]]:
    """The numbers of brokers to start, each with the names of its works that contain `wanted`."""
    for nodes, all_names in works.items():
        names = [name for name in all_names if is_wanted(name, wanted)]
        if names and ("=" not in other or other.split("=")[1].count(",") + 1 == nodes):
            yield nodes, names


def rounded(value: float) -> str:
    return f"{value:,.{0 if value >= 20 else 2}f}"


def print_rows(name: str, figures: dict[str, dict[str, list[float]]]) -> None:
    for figure, values in figures.items():
        if figure == PLAIN_FILE:
            cells = ["", "", "", "; ".join(f"{rounded(min(one))} to {rounded(max(one))} {unit}" for unit, one in values.items())]
        elif figure == SUSTAINED:
            cells = [*(f"{'yes' if sustains(one) else 'no'} ({sum(one):.0f} of {len(one)} rounds)" for one in values.values()), "", ""]
        else:
            cells = [rounded(statistics.median(one)) for one in values.values()]
            cells += [f"{min(values['ratios']):.2f} to {max(values['ratios']):.2f}"] if "ratios" in values else ["", ""]
        print(f"| {name} | {figure} | {' | '.join(cells)} |", flush=True)


def measured(other: str, rounds: int, wanted: str, tuned: bool) -> Results:
    """Prints a table in Markdown. Runs the works whose names contain `wanted`."""
    results = {}
    print("| work | figure | Millrace | other | ratio | its range |\n|---|---|---|---|---|---|")
    for nodes, names in chosen(WORKS, other, wanted):
        with contextlib.ExitStack() as stack:
            sides = [start_ours(stack, nodes), start_other(stack, nodes, other, tuned)]
            if other == "kafka":
                warm_up_kafka(sides[1])
            for name in names:
                results[name] = compare(WORKS[nodes][name], sides, rounds)
                print_rows(name, results[name])
    return results


def print_agreement(results: Results, recorded: Results) -> None:
    """Two runs agree in a figure if the ranges of their ratios overlap."""
    earlier = all_ratios(recorded)
    pairs = {name: (ratios, earlier[name]) for name, ratios in all_ratios(results).items() if name in earlier}
    apart = {name: (now, then) for name, (now, then) in pairs.items() if min(now) > max(then) or min(then) > max(now)}
    print(f"{len(pairs) - len(apart)} of {len(pairs)} ratios agree with the run in docs/start/performance.md")
    for name, (now, then) in apart.items():
        print(f"  {name}: {min(now):.2f} to {max(now):.2f} here, {min(then):.2f} to {max(then):.2f} there")
