"""How soon Millrace reacts to an event, for bench.py. The tests check what happens, and this part checks how fast."""

import contextlib
import signal
import socket
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.bench import clusters
from tests.support import harness
from tests.support.batches import batch
from tests.support.messages import Connection, frame, produce_frame, produced

NOT_LEADER_OR_FOLLOWER = 6
WRITE = produce_frame("t", batch([b"x"]), acks=-1)
CONNECTIONS_MAX, FLOODS, FLOOD_CONNECTIONS = 40, 30, 50
FETCH_WAIT_MS = 10_000
PARK_SECONDS = 0.2  # A fetch has reached the broker by then.


def local_up() -> float:
    """The time until the three brokers and the topics of deploy/local are ready."""
    local = [harness.BINARIES / "millrace", "local"]
    with tempfile.TemporaryDirectory(prefix="millrace-local-") as directory:
        begin = time.monotonic()
        try:
            harness.run(*local, "up", "--data-dir", f"{directory}/state", "-f", harness.TOP / "deploy/local", "--detach")
            return time.monotonic() - begin
        finally:
            harness.run(*local, "down", "--data-dir", f"{directory}/state", check=False)


def answer_in_a_flood() -> float:
    """The slowest answer to a client while the broker closes connections above its limit."""
    with contextlib.ExitStack() as stack:
        broker = harness.Broker(max_connections=CONNECTIONS_MAX)
        stack.callback(broker.remove)
        broker.start()
        held = [stack.enter_context(Connection(broker.bootstrap)) for _ in range(CONNECTIONS_MAX)]
        request, times = frame("ApiVersions", 0), []
        for _ in range(FLOODS):
            with contextlib.ExitStack() as flood:
                for _ in range(FLOOD_CONNECTIONS):
                    flood.enter_context(socket.create_connection((broker.host, broker.kafka_port), harness.WAIT_SECONDS_MAX))
                begin = time.monotonic()
                held[0].ask_raw(request)
                times.append(time.monotonic() - begin)
        return max(times)


@contextlib.contextmanager
def replicated() -> Iterator[tuple[harness.Broker, list[harness.Broker]]]:
    """The leader and the followers of the only partition of the topic t."""
    cluster = harness.Cluster(replica_selector_class="org.apache.kafka.common.replica.RackAwareReplicaSelector")
    try:
        clusters.create(cluster.start().bootstrap, ["t"], 1, 3)
        leader = cluster.brokers[clusters.wait_in_sync(cluster, "t", 3)[0].leader]
        harness.until(lambda: write(leader) == 0, "the leader takes a record")
        yield leader, [broker for broker in cluster.brokers if broker is not leader]
    finally:
        cluster.remove()


def write(leader: harness.Broker) -> int:
    with Connection(leader.bootstrap) as wire:
        return int(produced(wire.ask_raw(WRITE))[0])


def read_at_a_follower() -> float:
    """The time from a write to its arrival at a consumer that waits at a follower."""
    with replicated() as (leader, followers), Connection(followers[0].bootstrap) as consumer, ThreadPoolExecutor() as pool:
        def read(offset: int) -> bool:
            asked = [{"Topic": "t", "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}]
            answer = consumer.ask("Fetch", 11, MaxWaitMs=FETCH_WAIT_MS, MinBytes=1, Topics=asked)
            return bool(answer["Responses"][0]["Partitions"][0]["Records"])

        harness.until(lambda: read(0), "the follower has the first record")
        second = pool.submit(read, 1)
        time.sleep(PARK_SECONDS)
        begin = time.monotonic()
        assert write(leader) == 0 and second.result()
        return time.monotonic() - begin


def refusal_when_isolated() -> float:
    """The time until a leader that has lost the other brokers refuses a write that waits for them."""
    with replicated() as (leader, followers):
        for follower in followers:
            follower.process.send_signal(signal.SIGSTOP)
        begin = time.monotonic()
        assert write(leader) == NOT_LEADER_OR_FOLLOWER
        return time.monotonic() - begin


# Each figure has its measurement and its limit in seconds.
FIGURES = {"local up with three brokers s": (local_up, 5),
           "slowest answer in a flood of connections s": (answer_in_a_flood, 1),
           "new record read at a follower s": (read_at_a_follower, 2),
           "isolated leader refuses a waiting write s": (refusal_when_isolated, 3)}


def measured(names: list[str], rounds: int) -> Iterator[dict[str, float]]:
    for _ in range(rounds if "reactions" in names else 0):
        yield {name: measure() for name, (measure, _) in FIGURES.items()}


def too_slow(figures: dict[str, list[float]]) -> list[str]:
    return [f"{name}: {max(figures[name]):.2f} is above the limit of {limit}" for name, (_, limit) in FIGURES.items() if max(figures.get(name, [0])) > limit]
