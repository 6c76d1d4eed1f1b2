"""Measurements of three brokers on this machine, for bench.py. Each part yields {figure: value} once per round."""

import itertools
import signal
import threading
import time

from tests.support import harness
from tests.bench.programs import warm_memory
from tests.support.admin_wire import Admin, new_topics
from tests.support.batches import batch
from tests.support.messages import Connection, frame, partitions_in, produce_frame

PRODUCE_BYTES = 200_000_000
LATENCY_REQUESTS = 5_000
RATES, RATE_PARTITIONS = (1_000, 10_000), 16
GAP_RATE = 500  # records a second
SETTLE_SECONDS_MAX = 60
IDLE_SECONDS = 20
MANY_TOPICS, IDLE_TOPICS, IDLE_PARTITIONS = 1000, 5, 1000


def create(bootstrap, names, partitions, replicas):
    """Creates the topics in one request, and returns the seconds that it took."""
    request = frame("CreateTopics", 2, **new_topics(names, partitions, replicas, SETTLE_SECONDS_MAX * 1000))
    begin = time.monotonic()
    with Connection(bootstrap.split(",")[0], seconds_max=SETTLE_SECONDS_MAX) as wire:
        wire.ask_raw(request)
    return time.monotonic() - begin


def partitions_of(cluster, name):
    with Connection(cluster.brokers[0].bootstrap) as wire:
        return partitions_in(wire.metadata(name))


def wait_in_sync(cluster, name, replicas):
    def whole():
        partitions = partitions_of(cluster, name)
        return all(len(p.in_sync) == replicas and p.leader >= 0 for p in partitions.values()) and partitions
    return harness.until(whole, f"{name} is in sync on {replicas}", SETTLE_SECONDS_MAX)


def lead(cluster, name, broker):
    """Makes `broker` the leader of the topic's only partition. All brokers have a replica of it."""
    others = [i for i in range(len(cluster.brokers)) if i != broker]
    with Admin(cluster.brokers[0].bootstrap) as admin:
        admin.reassign(name, {0: [broker, *others]})  # the first replica is the preferred leader

        def leads():
            admin.elect_preferred(name, [0])
            return partitions_of(cluster, name)[0].leader == broker
        harness.until(leads, f"broker {broker} leads {name}", SETTLE_SECONDS_MAX)


def controller_of(cluster: harness.Cluster) -> int:
    lines = cluster.brokers[0].get("/metrics").splitlines()
    return int(float(next(line for line in lines if line.startswith("millrace_raft_leader ")).split()[-1]))


def with_cluster(work):
    cluster = harness.Cluster().start()
    try:
        yield from work(cluster)
    finally:
        cluster.remove()


def throughput(cluster, load, cpu_seconds):
    for replicas in (1, 3):
        name, records = f"throughput-{replicas}", PRODUCE_BYTES // 1024
        create(cluster.bootstrap, [name], 1, replicas)
        wait_in_sync(cluster, name, replicas)
        warm_memory(PRODUCE_BYTES * (replicas + 2))
        before = sum(cpu_seconds(broker.process.pid) for broker in cluster.brokers)
        done = load("produce", cluster.bootstrap, name, 1024, records)
        spent = sum(cpu_seconds(broker.process.pid) for broker in cluster.brokers) - before
        yield {f"RF {replicas} produce 1024 B MB/s": done["mb_per_s"], f"RF {replicas} all brokers' CPU s/GB": spent / (records * 1024 / 1e9)}


def latency(cluster):
    for replicas in (1, 3):
        name = f"latency-{replicas}"
        create(cluster.bootstrap, [name], 1, replicas)
        leader = wait_in_sync(cluster, name, replicas)[0].leader
        request = produce_frame(name, batch([b"x" * 100], int(time.time() * 1000)), acks=-1)
        times = []
        with Connection(cluster.brokers[leader].bootstrap) as wire:
            for _ in range(LATENCY_REQUESTS):
                begin = time.perf_counter()
                wire.ask_raw(request)
                times.append((time.perf_counter() - begin) * 1e6)
        times = sorted(times[LATENCY_REQUESTS // 10:])
        yield {f"RF {replicas} acks=all 100 B {label} us": times[int(len(times) * share)] for label, share in (("p50", 0.5), ("p99", 0.99), ("p99.9", 0.999))}


def rates(cluster, load):
    """Latency for an application that uses librdkafka at a fixed rate: from the time when a record is due to its
    acknowledgement."""
    for rate, (mode, words) in itertools.product(RATES, (("rate", ""), ("rate-at-once", ", linger 0,"))):
        for replicas in (1, 3):
            name = f"{mode}-{rate}-{replicas}"
            create(cluster.bootstrap, [name], RATE_PARTITIONS, replicas)
            wait_in_sync(cluster, name, replicas)
            done = load(mode, cluster.bootstrap, name, 1024, rate)
            yield {f"RF {replicas} 1 KiB at {rate:,}/s{words} {label} us": done[f"{label}_us"] for label in ("p50", "p99", "p99.9", "max")}


class Gaps:
    """An idempotent producer that never stops. It records the longest time between two acknowledgements."""

    def __init__(self, bootstrap, topic):
        from confluent_kafka import Producer
        self.topic, self.last, self.longest, self.failed, self.acks = topic, time.monotonic(), 0.0, 0, 0
        self.ended = threading.Event()
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 0, "log_level": 0,
                                  "retry.backoff.ms": 10, "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 100, "socket.timeout.ms": 5000})
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.ended.is_set():
            try:
                self.producer.produce(self.topic, b"x" * 100, on_delivery=self.told)
            except BufferError:
                pass
            self.producer.poll(1 / GAP_RATE)
        self.producer.flush(SETTLE_SECONDS_MAX)

    def told(self, error, _):
        if error:
            self.failed += 1
            return
        now = time.monotonic()
        self.longest, self.last = max(self.longest, now - self.last), now
        self.acks += 1

    def during(self, fault, repair, settled):
        goal = self.acks + 100
        harness.until(lambda: self.acks >= goal, "the producer is acknowledged", SETTLE_SECONDS_MAX)
        self.longest, self.last = 0.0, time.monotonic()
        fault()
        goal = self.acks + GAP_RATE // 2
        harness.until(lambda: self.acks >= goal, "the producer is acknowledged again", SETTLE_SECONDS_MAX)
        longest = self.longest
        repair()
        settled()
        return longest

    def end(self):
        self.ended.set()
        self.thread.join()


def gaps(cluster, rounds):
    """The pauses of clients at `rounds` kills of the leader, and at a quarter as many of each other fault."""
    create(cluster.bootstrap, ["gaps"], 1, 3)
    wait_in_sync(cluster, "gaps", 3)
    writer = Gaps(cluster.bootstrap, "gaps")

    def leader():
        return cluster.brokers[partitions_of(cluster, "gaps")[0].leader]

    def controller():
        return cluster.brokers[controller_of(cluster)]

    def settled():
        wait_in_sync(cluster, "gaps", 3)

    def measure(name, broker, fault, repair):
        return {f"gap after {name} s": writer.during(lambda: fault(broker), lambda: repair(broker), settled)}

    try:
        for _ in range(rounds):
            yield measure("kill -9 of the leader", leader(), lambda b: b.kill(), lambda b: b.start())
        for _ in range(rounds // 4):
            yield measure("SIGSTOP of the leader", leader(), lambda b: b.process.send_signal(signal.SIGSTOP), lambda b: b.process.send_signal(signal.SIGCONT))
            yield measure("clean stop of the leader", leader(), lambda b: b.stop(), lambda b: b.start())
            if controller() is leader():
                lead(cluster, "gaps", (cluster.brokers.index(controller()) + 1) % len(cluster.brokers))
            yield measure("kill -9 of the controller alone", controller(), lambda b: b.kill(), lambda b: b.start())
        yield {"errors told to the producer": writer.failed}
    finally:
        writer.end()


def many(cluster, resident_mib, cpu_seconds):
    yield {f"CreateTopics of {MANY_TOPICS:,} s": create(cluster.bootstrap, [f"many-{i}" for i in range(MANY_TOPICS)], 1, 3)}
    begin = time.monotonic()
    for i in range(IDLE_TOPICS):
        create(cluster.bootstrap, [f"idle-{i}"], IDLE_PARTITIONS, 3)
    for i in range(IDLE_TOPICS):
        wait_in_sync(cluster, f"idle-{i}", 3)
    yield {f"{IDLE_TOPICS * IDLE_PARTITIONS:,} partitions of RF 3 in sync s": time.monotonic() - begin}
    before = [cpu_seconds(broker.process.pid) for broker in cluster.brokers]
    time.sleep(IDLE_SECONDS)  # measures an idle cluster
    for broker, was in zip(cluster.brokers, before):
        yield {f"idle with {MANY_TOPICS + IDLE_TOPICS * IDLE_PARTITIONS:,} partitions: CPU % of a core": (cpu_seconds(broker.process.pid) - was) / IDLE_SECONDS * 100,
               f"idle with {MANY_TOPICS + IDLE_TOPICS * IDLE_PARTITIONS:,} partitions: MiB": resident_mib(broker.process.pid)}
