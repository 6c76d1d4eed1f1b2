"""Three brokers with tens of thousands of partitions, in topics of ten partitions with three replicas, for bench.py.
docs/internals/performance.md describes the method."""

import contextlib
import itertools
import multiprocessing
import re
import struct
import time
from collections.abc import Callable, Iterator
from multiprocessing.sharedctypes import Synchronized

from tests.support import harness
from tests.bench import clusters
from tests.bench.memory_store import MemoryStore
from tests.bench.programs import cpu_seconds, is_wanted, resident_mib
from tests.support.batches import batch
from tests.support.messages import Closed, Connection, frame, produce_frame, produced
from tests.support.tiered import connect

Figures = dict[str, float]

OF_A_TOPIC, TOPICS_OF_A_REQUEST, SAMPLED_TOPICS = 10, 100, 20
WRITE_EVERY, IDLE_SECONDS, BACKUP_SECONDS, SETTLE_SECONDS, WAIT_SECONDS_MAX = 0.005, 60, 60, 3, 300
FIRST_CHECKPOINTS_SECONDS = 65


def one_record() -> bytes:
    return batch([b"x" * 100], int(time.time() * 1000))


def is_led_without(dead: int) -> Callable[[bytes, list[str]], bool]:
    """Decoding would take seconds. A partition has its leader, its three replicas and its ISR, and lists begin with their length."""
    pattern = re.compile(rb"\0\0\0%c\0\0\0\x03(?:\0\0\0[\0-\x02]){3}\0\0\0[\x01-\x03]" % dead)
    return lambda answer, _: struct.pack(">ii", -1, 3) not in answer and not pattern.search(answer)


def are_in_sync(answer: bytes, topics: list[str]) -> bool:
    return len(answer) == sum(9 + len(name) + 42 * (1 if name == "bystander" else OF_A_TOPIC) for name in topics)


def write_steadily(addresses: list[str], longest: "Synchronized[float]") -> None:
    """Writes to the topic `bystander` with acks=all, and keeps the longest time from a first attempt to its success."""
    request = produce_frame("bystander", one_record(), acks=-1)
    leader, began = 0, time.monotonic()
    while True:
        with contextlib.suppress(OSError, Closed), Connection(addresses[leader]) as wire:
            while produced(wire.ask_raw(request))[0] == 0:
                with longest.get_lock():
                    longest.value = max(longest.value, time.monotonic() - began)
                time.sleep(WRITE_EVERY)
                began = time.monotonic()
        leader = (leader + 1) % len(addresses)
        time.sleep(WRITE_EVERY)


class LargeCluster:
    def __init__(self, count: int, cleanup: contextlib.ExitStack, store: MemoryStore | None = None) -> None:
        self.cluster = harness.Cluster(**({"millrace_backup_enable": "true"} if store else {}))
        cleanup.callback(self.cluster.remove)
        for broker in self.cluster.brokers if store else ():
            connect(broker, store, store, "bench")
        self.brokers = self.cluster.start().brokers
        self.topics = [f"topic-{number}" for number in range(count // OF_A_TOPIC)]
        self.longest = multiprocessing.Value("d", 0.0)
        clusters.create(self.cluster.bootstrap, ["bystander"], 1, 3)
        clusters.wait_in_sync(self.cluster, "bystander", 3)
        controller = clusters.controller_of(self.cluster)
        self.controller, self.other, self.survivor = self.brokers[controller:] + self.brokers[:controller]
        clusters.lead(self.cluster, "bystander", self.brokers.index(self.survivor))

    def create(self) -> None:
        for first in range(0, len(self.topics), TOPICS_OF_A_REQUEST):
            clusters.create(self.cluster.bootstrap, self.topics[first:first + TOPICS_OF_A_REQUEST], OF_A_TOPIC, 3)
        last = self.topics[-1]
        leader = harness.until(lambda: clusters.partitions_of(self.cluster, last).get(0), f"{last} exists", WAIT_SECONDS_MAX).leader
        with Connection(self.brokers[leader].bootstrap, seconds_max=WAIT_SECONDS_MAX) as wire:
            harness.until(lambda: wire.produce(last, one_record(), acks=-1)[0] == 0, f"{last} takes records", WAIT_SECONDS_MAX)

    @contextlib.contextmanager
    def bystander(self) -> Iterator[None]:
        writer = multiprocessing.get_context("fork").Process(target=write_steadily, args=([one.bootstrap for one in self.brokers], self.longest))
        writer.start()
        try:
            yield
        finally:
            writer.kill()
            writer.join()

    def longest_write_ms(self, work: Callable[[], object]) -> float:
        self.longest.value = 0
        work()
        time.sleep(SETTLE_SECONDS)  # Effects may follow the work.
        return float(self.longest.value) * 1000

    def seconds_until(self, is_done: Callable[[bytes, list[str]], bool], asked: harness.Broker, began: float) -> float:
        """`is_done` gets a Metadata response and its topics. Polls a sample first, which costs the broker little."""
        sample = self.topics[::len(self.topics) // SAMPLED_TOPICS] + self.topics[-1:]
        with Connection(asked.bootstrap, seconds_max=WAIT_SECONDS_MAX) as wire:
            def done_at(topics: list[str] | None) -> float:
                now = time.monotonic()
                head, answer = (wire.ask_raw(frame("Metadata", 4, Topics=some and [{"Name": name} for name in some])) for some in ([], topics))
                return now if is_done(answer[len(head):], topics or [*self.topics, "bystander"]) else 0

            return float(harness.until(lambda: done_at(sample) and done_at(None), asked.log, WAIT_SECONDS_MAX)) - began

    def idle(self) -> Figures:
        time.sleep(FIRST_CHECKPOINTS_SECONDS)
        pids = [broker.process.pid for broker in self.brokers]
        before = cpu_seconds(*pids)
        time.sleep(IDLE_SECONDS)
        return {"idle: CPU of three brokers, % of a core": (cpu_seconds(*pids) - before) / IDLE_SECONDS * 100,
                "idle: largest broker, MiB": max(map(resident_mib, pids))}

    def outage(self, of_controller: bool) -> Figures:
        """Kills a broker that does not lead the bystander's partition, and starts it again."""
        assert self.brokers[clusters.controller_of(self.cluster)] is self.controller, "the controller has changed"
        victim, survivor = self.controller if of_controller else self.other, self.survivor
        figures = {}

        def kill() -> None:
            began = time.monotonic()
            victim.process.kill()
            figures["all partitions have a leader, s"] = self.seconds_until(is_led_without(self.brokers.index(victim)), survivor, began)
            time.sleep(SETTLE_SECONDS)  # until the ISRs have shrunk
            victim.kill()

        def start() -> None:
            began = time.monotonic()
            victim.launch()
            figures["in sync again, s"] = self.seconds_until(are_in_sync, survivor, began)

        figures["longest write of a failover, ms"] = self.longest_write_ms(kill)
        figures["longest write of a return, ms"] = self.longest_write_ms(start)
        return {f"{'controller' if of_controller else 'broker'} killed: {name}": value for name, value in figures.items()}


def one_round(count: int) -> Figures:
    with contextlib.ExitStack() as cleanup:
        large = LargeCluster(count, cleanup)
        with large.bystander():
            began = time.monotonic()
            figures = {"longest write of the creation, ms": large.longest_write_ms(large.create)}
            figures["creation, s"] = time.monotonic() - began - SETTLE_SECONDS
        figures |= large.idle()
        with large.bystander():
            return figures | large.outage(of_controller=False) | large.outage(of_controller=True)


def with_backup(count: int) -> Figures:
    """One transaction after another writes a record to each of the next 100 partitions."""
    from confluent_kafka import Producer
    with contextlib.ExitStack() as cleanup:
        store = cleanup.enter_context(contextlib.closing(MemoryStore()))
        large = LargeCluster(count, cleanup, store)
        large.create()
        producer = Producer({"bootstrap.servers": large.cluster.bootstrap, "transactional.id": "bench", "log_level": 0})
        producer.init_transactions(WAIT_SECONDS_MAX)
        producer.begin_transaction()
        for topic in large.topics:  # The first record of a topic waits for the client's next request for metadata.
            producer.produce(topic, b"x")
        producer.commit_transaction(WAIT_SECONDS_MAX)
        partitions = itertools.cycle(itertools.product(large.topics, range(OF_A_TOPIC)))
        before, end, commits = set(store.objects), time.monotonic() + BACKUP_SECONDS, 0
        while time.monotonic() < end:
            producer.begin_transaction()
            for topic, index in itertools.islice(partitions, 100):
                producer.produce(topic, b"x" * 100, partition=index)
            producer.commit_transaction(WAIT_SECONDS_MAX)
            commits += 1
            time.sleep(0.05)
        points = [key for key in set(store.objects) - before if "/points/" in key]
        figures = {"records/s": commits * 100 / BACKUP_SECONDS, "restore points": len(points),
                   "consistent restore points": sum(not key.endswith("_inconsistent") for key in points),
                   "largest restore point, kB": max(len(store.objects.get(key, b"")) for key in points) / 1000}
        del producer
        return figures | large.idle()


def write_to_each(count: int, queued_requests: int = 1) -> Figures:
    """The client looks through all partitions of a broker to make at most `queued_requests` requests. Its default is 1."""
    from confluent_kafka import Producer
    with contextlib.ExitStack() as cleanup:
        large = LargeCluster(count, cleanup)
        large.create()
        pids = [broker.process.pid for broker in large.brokers]
        producer = Producer({"bootstrap.servers": large.cluster.bootstrap, "queue.buffering.max.messages": count, "log_level": 0,
                             "queue.buffering.backpressure.threshold": queued_requests})
        outcomes: list[bool] = []
        began, of_client, of_brokers = time.monotonic(), time.process_time(), cpu_seconds(*pids)
        for topic, index in itertools.product(large.topics, range(OF_A_TOPIC)):
            producer.produce(topic, b"x" * 100, partition=index, on_delivery=lambda error, _: outcomes.append(error is None))
        producer.flush(WAIT_SECONDS_MAX)
        return {"s": time.monotonic() - began, "not delivered": count - sum(outcomes),
                "CPU of the client, s": time.process_time() - of_client, "CPU of three brokers, s": cpu_seconds(*pids) - of_brokers,
                "largest broker, MiB": max(map(resident_mib, pids))}


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[Figures]:
    rows: dict[str, tuple[Callable[[int], Figures], int]] = {
        "30,000 partitions": (one_round, 30_000), "100,000 partitions": (one_round, 100_000),
        "a backup of 20,000": (with_backup, 20_000), "default librdkafka to 100,000": (write_to_each, 100_000),
        "tuned librdkafka to 100,000": (lambda count: write_to_each(count, queued_requests=1000), 100_000)}
    for name, (run, count) in list(rows.items()) * rounds if "large" in names else ():
        if is_wanted(name, wanted):
            yield {f"{name}: {figure}": value for figure, value in run(count).items()}
