"""How speed changes with the size of a job, for `bench.py --curves`. Apache Kafka takes turns with Millrace where one broker
does the job."""

import contextlib
import functools
import statistics
import uuid
from collections.abc import Callable

from tests.support import harness
from tests.bench import partitions, versus
from tests.support.messages import Connection, frame
from tests.bench.programs import is_wanted, load, requests, warm_memory
from tests.bench.versus import Figures, Side

SECONDS = 2
CONNECTIONS = (1, 10, 100, 1000, 10_000)
GROUPS = (1, 10, 100, 1000, 10_000)
RECORD_BYTES = (10, 100, 1000, 10_000, 100_000, 1_000_000, 10 << 20)
BROKERS = (1, 3, 5, 7)
PARTITIONS = (1, 100, 2000, 20_000)
BULK_BYTES, BULK_RECORDS_MAX = 200_000_000, 2_000_000
GROUP_CONNECTIONS = 8
Curve = dict[str, dict[str, dict[int, float]]]  # by figure, broker and size


def connections(side: Side, count: int) -> Figures:
    figures = versus.small(side, SECONDS, count, partitions=100)
    return {name: figures[name] for name in ("requests/s", "CPU µs a request")}


def groups(side: Side, count: int) -> Figures:
    """Eight connections commit an offset for one group after the other."""
    ids = [str(uuid.uuid4()) for _ in range(count)]
    with versus.new_topic(side, 1, {}) as topic, Connection(topic.leader) as connection:
        offsets = [{"Name": topic.name, "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]

        def committed(group: str) -> list[int]:
            answer = connection.ask("OffsetFetch", 5, GroupId=group, Topics=None)
            return [one["CommittedOffset"] for of_topic in answer["Topics"] for one in of_topic["Partitions"]]

        harness.until(lambda: connection.ask("FindCoordinator", 2, Key=ids[0])["ErrorCode"] == 0, "there is a coordinator")
        harness.until(lambda: connection.ask("ListGroups", 2)["ErrorCode"] == 0, "the coordinator has loaded its groups")
        commits = ({"GroupId": group, "GenerationIdOrMemberEpoch": -1, "GroupInstanceId": None, "Topics": offsets} for group in ids)
        before = side.cpu()
        done = requests("repeat", topic.leader, SECONDS, GROUP_CONNECTIONS, (frame("OffsetCommit", 7, **one) for one in commits))
        used = side.cpu() - before
        assert committed(ids[0]) == [1], "the commits have failed"
    return {"commits/s": done["per_s"], "CPU µs a commit": used / done["responses"] * 1e6}


def record_bytes(side: Side, size: int) -> Figures:
    records = min(BULK_BYTES // size, BULK_RECORDS_MAX)
    with versus.new_topic(side, 1, {"max.message.bytes": str(2 * RECORD_BYTES[-1])}) as topic:
        warm_memory(4 * BULK_BYTES)
        before = side.cpu()
        speed = load("produce", side.bootstrap, topic.name, size, records)["mb_per_s"]
        return {"MB/s": speed, "CPU s a GB": (side.cpu() - before) / (records * size / 1e9)}


def brokers(count: int) -> Figures:
    """Every broker has a replica."""
    with contextlib.ExitStack() as stack:
        figures = versus.small(versus.start_ours(stack, count), SECONDS, connections=8)
    return {name: figures[name] for name in ("requests/s", "CPU µs a request")}


def curve(sizes: tuple[int, ...], works: dict[str, Callable[[int], Figures]], rounds: int) -> Curve:
    """The medians of all rounds."""
    points: Curve = {}
    for size in sizes:
        results = [{broker: work(size) for broker, work in works.items()} for _ in range(rounds)]
        for broker in works:
            for figure in results[0][broker]:
                points.setdefault(figure, {}).setdefault(broker, {})[size] = statistics.median(one[broker][figure] for one in results)
    print(points, flush=True)
    return points


def measured(rounds: int, wanted: str) -> dict[str, Curve]:
    """Runs the curves whose names contain `wanted`."""
    beside_kafka = {"connections": (CONNECTIONS, connections), "groups": (GROUPS, groups), "record bytes": (RECORD_BYTES, record_bytes)}
    alone = {"brokers": (BROKERS, brokers), "partitions": (PARTITIONS, partitions.one_round)}
    curves = {}
    for name, (sizes, work) in beside_kafka.items():
        if not is_wanted(name, wanted):
            continue
        with contextlib.ExitStack() as stack:
            sides = {"Millrace": versus.start_ours(stack, 1), "Apache Kafka": versus.start_other(stack, 1, "kafka")}
            for size in sizes[1:3] * 2:  # warms the JVM up
                work(sides["Apache Kafka"], size)
            curves[name] = curve(sizes, {broker: functools.partial(work, side) for broker, side in sides.items()}, rounds)
    return curves | {name: curve(sizes, {"Millrace": work}, rounds) for name, (sizes, work) in alone.items() if is_wanted(name, wanted)}
