"""The rows of `bench.py --versus` on a network with delay: three brokers in three zones, and a distant client.

A client that is not distant runs in the zone of its partition's leader."""

import contextlib
import json
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from tests.support import apache_kafka, harness
from tests.bench import costs, delayed_link, versus
from tests.bench.beside_kafka import KAFKA_PROPERTIES
from tests.bench.delayed_link import Network, Node
from tests.bench.programs import cpu_seconds, is_wanted, load, warm_memory
from tests.bench.versus import Figures, Results, Side, Topic

ZONES, ZONE_MS, DISTANT_MS = 3, 2, 40
CONGESTION_CONTROL, SEND_BUFFER_BYTES = "cubic", "4096 16384 4194304"  # the defaults of Linux
RECORD_BYTES = 1024
NEAR_SECONDS, DISTANT_SECONDS = (0.3, 1.0), (1.5, 2.0)  # not counted, and counted
WARM_BYTES = 2_000_000_000
PRODUCER = ("acks=all", "queue.buffering.max.kbytes=32768")
SMALL_BATCHES = ("batch.size=16384", "max.in.flight=5", "socket.nagle.disable=true")  # the defaults of the Java producer
LARGE_FETCHES = ("max.partition.fetch.bytes=16777216",)


def transfer(node: Node, mode: str, topic: Topic, partition: int, seconds: tuple[float, float], settings: tuple[str, ...]) -> float:
    """See transfer.cc. Returns MB/s."""
    program = harness.BINARIES.parent / "tests/transfer"
    done = harness.run(*node.launcher, program, mode, topic.leaders[partition], topic.name, partition, RECORD_BYTES, *seconds, *settings)
    return float(json.loads(done.stdout)["mb_per_s"])


def latency(_: Network, side: Side) -> Figures:
    figures = versus.small(side, versus.SECONDS, connections=1)
    return {name: figures[name] for name in ("p50 µs", "CPU µs a request")}


def near_writes(network: Network, side: Side, producers: int = 1, settings: tuple[str, ...] = ()) -> Figures:
    """Each producer has a partition and a zone of its own."""
    with versus.new_topic(side, producers, {}, spread=True) as topic, ThreadPoolExecutor(producers) as pool:
        if settings != SMALL_BATCHES:
            warm_memory(WARM_BYTES)
        before = side.cpu()
        rate = sum(pool.map(lambda zone: transfer(network.nodes[zone], "produce", topic, zone, NEAR_SECONDS, PRODUCER + settings), range(producers)))
        return {"produce MB/s": rate, "produce CPU s a GB": (side.cpu() - before) / (sum(topic.ends()) * RECORD_BYTES / 1e9)}


def distant_writes(network: Network, side: Side) -> Figures:
    with versus.new_topic(side, 1, {}) as topic:
        warm_memory(WARM_BYTES // 2)
        return {"produce MB/s": transfer(network.nodes[ZONES], "produce", topic, 0, DISTANT_SECONDS, PRODUCER)}


def distant_reads(network: Network, side: Side) -> Figures:
    with versus.new_topic(side, 1, {}) as topic:
        load("produce", topic.leader, topic.name, RECORD_BYTES, versus.BULK_BYTES // RECORD_BYTES)
        return {figure: transfer(network.nodes[ZONES], "consume", topic, 0, DISTANT_SECONDS, settings)
                for figure, settings in (("consume MB/s", ()), ("consume with fetches of 16 MiB, MB/s", LARGE_FETCHES))}


NEAR, DISTANT = f"delay of {ZONE_MS} ms between brokers", f"delay of {DISTANT_MS} ms to the client"
WORKS: dict[str, Callable[[Network, Side], Figures]] = {
    f"{NEAR}, one write at a time": latency,
    f"{NEAR}, one producer": near_writes,
    f"{NEAR}, three producers": partial(near_writes, producers=ZONES),
    f"{NEAR}, small batches": partial(near_writes, settings=SMALL_BATCHES),
    f"{DISTANT}, writes": distant_writes,
    f"{DISTANT}, reads": distant_reads}


def floor_p50_us(network: Network) -> float:
    """The latency of floor.cc, with a follower in each other zone."""
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory())

        def start(node: Node, *followers: str) -> str:
            command = [*node.launcher, str(harness.BINARIES.parent / "tests/floor"), "--host", node.host, directory, "1", "cache", *followers]
            return f"{node.host}:{costs.start_floor(stack, command)[1]}"

        address = start(network.nodes[0], *map(start, network.nodes[1:ZONES]))
        return versus.repeat(Side(address, []), Topic("x" * 36, [address], 1), 1, 1)[0]["p50 µs"]


def limits(network: Network, distance: str) -> Figures:
    """What the network allows without a broker."""
    link = network.link(0, 1 if distance == NEAR else ZONES)
    seconds = NEAR_SECONDS if distance == NEAR else DISTANT_SECONDS
    figures = {"round trip µs": link.measured_round_trip_ms() * 1000}
    if distance == NEAR:
        figures["minimal server's p50 µs"] = floor_p50_us(network)
    cpu, received = cpu_seconds(link.relay_pid), delayed_link.received_bytes()
    figures["plain TCP MB/s"] = link.tcp_mb_per_second(1, seconds=seconds)
    figures["delay line's CPU s a GB"] = (cpu_seconds(link.relay_pid) - cpu) / (delayed_link.received_bytes() - received) * 1e9
    return figures


def start_ours(stack: contextlib.ExitStack, zones: list[Node], program: str = "") -> Side:
    return versus.start_ours(stack, ZONES, program, places=[(zone.host, zone.launcher) for zone in zones])


def start_kafka(stack: contextlib.ExitStack, zones: list[Node], tuned: bool) -> Side:
    places = [(zone.host, zone.launcher) for zone in zones]
    kafka = apache_kafka.ApacheKafka(ZONES, measured=True, places=places, **KAFKA_PROPERTIES, **(versus.TUNED if tuned else {}))
    stack.callback(kafka.remove)
    kafka.start()
    return Side(kafka.bootstrap, [kafka.pid(node + 1) for node in range(ZONES)])


def missing(other: str) -> str | None:
    if "=" in other:
        return "running brokers cannot be moved into network namespaces"
    return delayed_link.missing() or (apache_kafka.missing() if other == "kafka" else None)


def compared(other: str, rounds: int, wanted: str, tuned: bool) -> Results:
    """Continues the table of versus.py."""
    results: Results = {}
    names = [name for name in WORKS if is_wanted(name, wanted)]
    if not names:
        return results
    if reason := missing(other):
        print(f"SKIPPED: the rows with delay: {reason}", flush=True)
        return results
    with contextlib.ExitStack() as stack:
        network = Network(stack, [ZONE_MS] * ZONES + [DISTANT_MS], CONGESTION_CONTROL)
        for node in network.nodes:
            harness.run(*node.launcher, "sysctl", f"net.ipv4.tcp_wmem={SEND_BUFFER_BYTES}")
        zones = network.nodes[:ZONES]
        stack.enter_context(zones[0].entered())
        for distance in (NEAR, DISTANT):
            if any(name.startswith(distance) for name in names):
                results[distance] = {figure: {"network": [value]} for figure, value in limits(network, distance).items()}
                for figure, values in results[distance].items():
                    print(f"| {distance} | {figure} | | | | {versus.rounded(values['network'][0])} |", flush=True)
        sides = [start_ours(stack, zones), start_kafka(stack, zones, tuned) if other == "kafka" else start_ours(stack, zones, other)]
        if other == "kafka":
            with network.without_delay():  # The JVM compiles code after a number of calls.
                versus.warm_up_kafka(sides[1])
                versus.warm_up(sides[1], partial(near_writes, network, sides[1], ZONES))
        for name in names:
            # An extra round warms up, except for a distant client, whose rate depends on the windows and not on the CPU.
            pairs = [[WORKS[name](network, side) for side in sides] for _ in range(rounds + name.startswith(NEAR))]
            results[name] = versus.ratios_of(pairs[-rounds:])
            versus.print_rows(name, results[name])
    return results
