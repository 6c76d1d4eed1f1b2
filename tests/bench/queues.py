"""Share groups of Millrace and of another broker in the same run, for `bench.py --versus`.

Each broker gets one filled partition, which a new group reads in each round. The members join before the clock starts."""

import base64
import contextlib
import itertools
import json
import random
import statistics
import time
import uuid
from collections.abc import Callable, Iterator
from functools import partial

from tests.support import apache_kafka, harness
from tests.bench import versus
from tests.support.batches import Message, batch
from tests.support.messages import SCHEMAS, Connection, produce_frame, produced
from tests.support.share_wire import Record, ShareAdmin, ShareConsumer, ranges
from tests.bench.programs import is_wanted
from tests.bench.versus import Figures, Results, Side

RECORDS, TOOL_RECORDS, KEYS = 3_000_000, 1_000_000, 1000
VALUE, BATCH_RECORDS = b"x" * 100, 125  # A batch has nearly the 16 KiB of Java's producer.
FETCH_RECORDS = 500  # Java's max.poll.records
KEYS_IN_TURN = list(range(KEYS))
SHUFFLED_KEYS = random.Random(0).sample(KEYS_IN_TURN * 20, KEYS * 20)
JVM_WARM_UP_SECONDS = {1: 25, 3: 50}  # by number of brokers
DELAY_MS, DELAYED_RECORDS, DELAYED_EVERY_MS = 1000, 200, 5
Configs = dict[str, object]


class Queue:
    """A topic with one partition."""

    def __init__(self, stack: contextlib.ExitStack, side: Side) -> None:
        self.side, self.topic = side, stack.enter_context(versus.new_topic(side, 1, {}))
        self.admin = ShareAdmin(side.bootstrap)
        stack.callback(self.admin.disconnect)

    def fill(self, keys: list[int]) -> "Queue":
        """Repeats the keys until the topic is full."""
        messages, now = [Message(VALUE, b"key-%03d" % key) for key in keys], int(time.time() * 1000)
        frames = [produce_frame(self.topic.name, batch(messages[first:first + BATCH_RECORDS], now)) for first in range(0, len(keys), BATCH_RECORDS)]
        with Connection(self.topic.leader) as wire:
            for _ in range(RECORDS // len(keys)):
                for frame in frames:
                    wire.send_raw(frame)
                codes = {produced(wire.receive()[1])[0] for _ in frames}
                assert codes == {0}, codes
        harness.until(lambda: self.topic.ends() == [RECORDS], "all replicas have the records")
        return self

    @contextlib.contextmanager
    def new_group(self, size: int = 1, configs: Configs | None = None) -> Iterator[list[ShareConsumer]]:
        """Yields consumers that have not joined yet."""
        group = f"group-{uuid.uuid4()}"
        self.admin.configure(group, {"share.auto.offset.reset": "earliest", **(configs or {})})
        with contextlib.ExitStack() as stack:
            yield [stack.enter_context(contextlib.closing(ShareConsumer(self.side.bootstrap, group, self.topic.name))) for _ in range(size)]


def drain(queue: Queue, consumers: int, configs: Configs | None = None, seconds: int = versus.SECONDS, fetch_records: int = FETCH_RECORDS) -> Figures:
    """See share_load.cc."""
    with queue.new_group(consumers, configs) as members:
        for member in members:  # Apache Kafka computes at most one assignment a second.
            member.heartbeat()
        names, group = [member.join().member for member in members], members[0].group
        topic_id = base64.urlsafe_b64encode(next(iter(members[0].assignment)).bytes).decode().rstrip("=")
        before = queue.side.cpu()
        done = json.loads(harness.run(harness.BINARIES.parent / "tests/share_load", queue.topic.leader.split(":")[1], seconds, RECORDS, fetch_records,
                                      topic_id, group, *names).stdout)
        used = queue.side.cpu() - before
        [(_, lag)] = queue.admin.offsets(group).values()
        assert lag == RECORDS - done["records"], f"the lag is {lag} after {done}"
    return {"records/s": done["records"] / done["seconds"], "CPU ns a record": used / done["records"] * 1e9}


def perf_test(queue: Queue, configs: Configs | None = None) -> Figures:
    """Another member sets the group up first. Otherwise the tool's time would include Apache Kafka's wait for a second heartbeat."""
    with queue.new_group(1, configs) as [member]:
        member.join()
    before = queue.side.cpu()
    report = harness.run(harness.KAFKA_TOOL, "kafka-share-consumer-perf-test", "--bootstrap-server", queue.side.bootstrap, "--topic", queue.topic.name,
                         "--group", member.group, "--num-records", TOOL_RECORDS, "--timeout", 100_000).stdout.decode()
    used = queue.side.cpu() - before
    lines = report.splitlines()
    done = dict(zip(lines[0].split(", "), lines[-1].split(", "), strict=True))
    return {"records/s": float(done["nMsg.sec"]), "CPU ns a record": used / int(done["data.consumed.in.nMsg"]) * 1e9}


def first_record(queue: Queue) -> Figures:
    """The consumer keeps to the heartbeat interval that the broker names, as client libraries do."""
    with queue.new_group() as [member]:
        def is_assigned() -> bool:
            interval_ms = member.heartbeat()["HeartbeatIntervalMs"]
            time.sleep(0 if member.assignment else interval_ms / 1000)
            return bool(member.assignment)

        begin = time.monotonic()
        harness.until(is_assigned, "the member gets the partition")
        member.take(1, MaxWaitMs=500)
        return {"first record ms": (time.monotonic() - begin) * 1000}


def ordered(side: Side, rounds: int, keys: list[int]) -> Iterator[Figures]:
    with contextlib.ExitStack() as stack:
        queue = Queue(stack, side).fill(keys)
        for consumers, _ in itertools.product((1, 8), range(rounds)):
            without, by_key = (drain(queue, consumers, {"millrace.share.order": order}, seconds=1)["records/s"] for order in ("none", "key"))
            yield {f"group of {consumers}, records/s": by_key, f"group of {consumers}, % of the rate without order": 100 * by_key / without}
        for _ in range(0 if apache_kafka.missing() else rounds):
            without, by_key = (perf_test(queue, {"millrace.share.order": order})["records/s"] for order in ("none", "key"))
            yield {"Java client, records/s": by_key, "Java client, % of the rate without order": 100 * by_key / without}


def delayed(side: Side, rounds: int, configs: Configs) -> Iterator[Figures]:
    """A record's timestamp and its header give the same due time. An early record has a negative lateness."""
    for _ in range(rounds):
        with contextlib.ExitStack() as stack:
            queue = Queue(stack, side)
            member = stack.enter_context(queue.new_group(1, configs))[0].join()
            first = int(time.time() * 1000) + DELAY_MS
            dues = range(first, first + DELAYED_RECORDS * DELAYED_EVERY_MS, DELAYED_EVERY_MS)
            for due in dues:
                queue.admin.produce(queue.topic.name, [Message(VALUE, None, (("due", b"%d" % due),))], timestamp=due - DELAY_MS)
            late: list[float] = []
            held: list[Record] = []
            while len(late) < len(dues):
                held, now = member.fetch(ranges(held), MaxWaitMs=500), time.time() * 1000
                late += [now - dues[record.offset] for record in held]
                assert now < dues[-1] + harness.WAIT_SECONDS_MAX * 1000, f"only {len(late)} delayed records have arrived"
        yield {"least ms late": min(late), "p50 ms late": statistics.median(late), "p99 ms late": statistics.quantiles(late, n=100)[-1]}


COMPARED: dict[int, dict[str, Callable[[Queue], Figures]]] = {  # by number of brokers
    1: {"queue, one replica, 1 consumer": partial(drain, consumers=1),
        "queue, one replica, 8 consumers": partial(drain, consumers=8),
        "queue, one replica, kafka-share-consumer-perf-test": perf_test,
        "queue, one replica, new group": first_record},
    3: {"queue, three replicas, 1 consumer": partial(drain, consumers=1),
        "queue, three replicas, 8 consumers": partial(drain, consumers=8)}}
ALONE: dict[str, Callable[[Side, int], Iterator[Figures]]] = {  # Apache Kafka lacks these features.
    "queue, order by key, keys in turn": partial(ordered, keys=KEYS_IN_TURN),
    "queue, order by key, shuffled keys": partial(ordered, keys=SHUFFLED_KEYS),
    "queue, delay by a fixed time": partial(delayed, configs={"millrace.share.delay.ms": DELAY_MS}),
    "queue, delay by a header": partial(delayed, configs={"millrace.share.delay.header": "due"})}


def has_share_groups(side: Side) -> bool:
    with Connection(side.bootstrap.split(",")[0]) as connection:
        return any(api["ApiKey"] == SCHEMAS["ShareFetch"].key for api in connection.ask("ApiVersions", 0)["ApiKeys"])


def warm_up(queue: Queue, seconds: int) -> None:
    """Fetches of one batch make many requests, which a JVM needs before it compiles their code."""
    end = time.monotonic() + seconds
    while (left := round(end - time.monotonic())) > 0:
        drain(queue, 16, seconds=min(left, 25), fetch_records=BATCH_RECORDS)
    drain(queue, 1, seconds=1)


def compared(other: str, rounds: int, wanted: str, tuned: bool) -> Results:
    """Continues the table of versus.py."""
    results = {}
    for nodes, names in versus.chosen(COMPARED, other, wanted):
        with contextlib.ExitStack() as stack:
            sides = [versus.start_ours(stack, nodes), versus.start_other(stack, nodes, other, tuned)]
            if not has_share_groups(sides[1]):
                print(f"SKIPPED: {other} has no share groups", flush=True)
                break
            queues = [Queue(stack, side).fill(KEYS_IN_TURN) for side in sides]
            warm_up(queues[1], JVM_WARM_UP_SECONDS[nodes] if other == "kafka" else 1)
            warm_up(queues[0], 1)
            for name in names:
                results[name] = versus.ratios_of([[COMPARED[nodes][name](queue) for queue in queues] for _ in range(rounds)])
                versus.print_rows(name, results[name])
    return results


def alone(rounds: int, wanted: str) -> Results:
    """Prints a table in Markdown."""
    results: Results = {name: {} for name in ALONE if is_wanted(name, wanted)}
    if results:
        print("\n| work | figure | Millrace | its range |\n|---|---|---|---|")
    for name, figures in results.items():
        with contextlib.ExitStack() as stack:
            for one_round in ALONE[name](versus.start_ours(stack, 1), rounds):
                for figure, value in one_round.items():
                    figures.setdefault(figure, {"Millrace": []})["Millrace"].append(value)
        for figure, values in figures.items():
            middle, least, most = (versus.rounded(pick(values["Millrace"])) for pick in (statistics.median, min, max))
            print(f"| {name} | {figure} | {middle} | {least} to {most} |", flush=True)
    return results
