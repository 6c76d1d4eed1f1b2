"""Compares a partition of a million objects with one of ten thousand. Brokers upload each record as its own object."""

import contextlib
import os
import statistics
import subprocess
import time

from tests.support import harness
from tests.bench.memory_store import MemoryStore
from tests.support.store_proxy import StoreProxy
from tests.support.tiered import EARLIEST_LOCAL, LATEST, Topic, connect, eventually

OBJECT_BYTES, RECORD_BYTES = 1024, 500
LATENCY_SECONDS = 0.065, 0.065  # A random latency would hide the differences between a few requests.
FILL_SECONDS_MAX = 3600
PLACEMENTS = [[0, 1, 2]]


def write_singly(topic, records):
    command = ["kcat", "-P", "-b", topic.bootstrap(), "-t", topic.name, "-X", "batch.num.messages=1", "-X", "acks=1", "-l", "/dev/stdin"]
    subprocess.run(command, input=(b"." * RECORD_BYTES + b"\n") * records, check=True, timeout=FILL_SECONDS_MAX)


def fill(cluster, count):
    """The topic is tiered afterwards, so that one commit has many objects."""
    topic = Topic(cluster.brokers, "many", [[0]], segment_bytes=1 << 20, min_insync_replicas=1)
    write_singly(topic, count)
    topic.alter(remote_storage_enable="true", local_retention_bytes=1)
    write_singly(topic, 2)
    eventually(lambda: topic.offset(EARLIEST_LOCAL) >= count, "all records are only in the bucket", FILL_SECONDS_MAX)
    topic.move(PLACEMENTS)
    harness.until(lambda: topic.is_on(PLACEMENTS), topic.described)
    return topic


def timestamp_at(topic, offset):
    return int(harness.run("kcat", "-C", "-q", "-b", topic.leader().bootstrap, "-t", topic.name, "-p", 0, "-o", offset, "-c", 1, "-f", "%T").stdout)


@contextlib.contextmanager
def timed(samples, name):
    begin = time.monotonic()
    yield
    samples.setdefault(name, []).append((time.monotonic() - begin) * 1000)


def restart_leader(topic, samples, crashes):
    """Afterwards the partition has a leader with empty caches."""
    leader = topic.leader()
    end, cause = (leader.kill, "a crash") if crashes else (leader.stop, "a shutdown")
    with timed(samples, f"fail over after {cause}"):
        end()
        harness.until(lambda: topic.leader() is not leader, topic.described)
        topic.offset(LATEST)
    with timed(samples, f"start after {cause}"):
        leader.start()
    harness.until(lambda: topic.is_on(PLACEMENTS), topic.described)


def measure(count, rounds):
    with contextlib.ExitStack() as cleanup:
        store = cleanup.enter_context(contextlib.closing(MemoryStore()))
        proxy = cleanup.enter_context(contextlib.closing(StoreProxy(store.address, LATENCY_SECONDS)))
        cluster = harness.Cluster(millrace_tiering_segment_bytes=OBJECT_BYTES, auto_leader_rebalance_enable="false", broker_session_timeout_ms=2000)
        cleanup.callback(cluster.remove)
        for broker in cluster.brokers:
            connect(broker, store, store, "bench")
        topic = fill(cluster.start(), count)
        assert sum(key.endswith(".records") for key in list(store.objects)) >= count
        for broker in cluster.brokers:
            broker.stop()
            connect(broker, store, proxy, "bench")
            broker.start()
            harness.until(lambda: topic.is_on(PLACEMENTS), topic.described)
        os.sync()
        samples = {}
        for number in range(1, rounds + 1):
            offset = count * number // (rounds + 1)
            restart_leader(topic, samples, crashes=False)
            with timed(samples, "read by offset"):
                timestamp = timestamp_at(topic, offset)
            restart_leader(topic, samples, crashes=True)
            with timed(samples, "search by time"):
                found = topic.offset(timestamp)
            assert found <= offset and timestamp_at(topic, found) == timestamp
        return {name: statistics.median(values) for name, values in samples.items()}


def many_objects(arguments):
    few, many = arguments.objects
    with_few, with_many = measure(few, arguments.rounds), measure(many, arguments.rounds)
    for name in with_few:
        yield f"{name}, {few} objects, ms", with_few[name]
        yield f"{name}, {many} objects, ms", with_many[name]
        yield f"{name}, {many} / {few} objects", with_many[name] / with_few[name], "at most", 1.1
