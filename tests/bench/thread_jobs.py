"""Which threads of one broker do its jobs other than writes, for `bench.py --only threads`.

The work per CPU second of the busiest thread is the most that the same threads could do with a core each."""

import contextlib
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.bench import curves
from tests.support import harness
from tests.bench.memory_store import MemoryStore
from tests.bench.programs import is_wanted
from tests.bench.thread_usage import Usage, seconds_of, usage
from tests.support.tiered import Topic, connect, eventually, metric
from tests.bench.versus import Figures, Side

PARTITIONS, RECORDS, RECORD_BYTES, KEYS = 8, 40_000, 1024, 4000  # records and keys of each partition
SEGMENT_BYTES = 16 << 20
CLOSED_SEGMENTS = RECORDS * RECORD_BYTES // SEGMENT_BYTES
GROUPS = 1000
SAMPLE_SECONDS = 0.002
THREADS_SHOWN = 3


def pid_of(broker: harness.Broker) -> int:
    assert broker.process
    return int(broker.process.pid)


def summary(threads: Usage, amount: float, unit: str) -> Figures:
    total, busiest = sum(seconds_of(threads)), sorted(threads.values(), key=lambda one: -one[1])[:THREADS_SHOWN]
    return {unit: amount, "CPU s": total, f"{unit} per CPU s of the busiest thread": amount / busiest[0][1],
            **{f"% on thread {rank} ({name})": 100 * seconds / total for rank, (name, seconds) in enumerate(busiest, 1)}}


def filled(broker: harness.Broker, **configs: object) -> Topic:
    topic = Topic([broker.start()], "jobs", [[0]] * PARTITIONS, **configs)
    records = b"".join(b"%d:%s\n" % (number % KEYS, b"x" * RECORD_BYTES) for number in range(RECORDS))
    for partition in topic.partitions:
        harness.run("kcat", "-P", "-b", broker.bootstrap, "-t", topic.name, "-p", partition, "-K", ":", "-X", "batch.size=16384", input=records)
    return topic


def compaction(broker: harness.Broker) -> Figures:
    topic = filled(broker, segment_bytes=SEGMENT_BYTES)
    before = usage(pid_of(broker))
    topic.alter(cleanup_policy="compact")
    eventually(lambda: metric("storage_compactions_total", broker) >= PARTITIONS, "all partitions are compacted")
    return summary(usage(pid_of(broker), before), metric("storage_compaction_read_bytes_total", broker) / 1e6, "MB read")


def recovery(broker: harness.Broker) -> Figures:
    """Covers the whole start, with the logs in the page cache. It takes samples, because some threads end with the recovery."""
    filled(broker)
    broker.kill()
    threads: Usage = {}
    with ThreadPoolExecutor() as pool:
        ready = pool.submit(harness.until, broker.launch().is_ready, broker.log)
        while not ready.done():
            time.sleep(SAMPLE_SECONDS)
            threads |= usage(pid_of(broker))
        ready.result()
    return summary(threads, metric("storage_recovered_bytes_total", broker) / 1e6, "MB")


def commits(broker: harness.Broker) -> Figures:
    side = Side(broker.bootstrap, [broker.start().process.pid])
    curves.groups(side, GROUPS)  # creates the files of the offsets
    before = usage(pid_of(broker))
    rate = curves.groups(side, GROUPS)["commits/s"]
    return summary(usage(pid_of(broker), before), rate * curves.SECONDS, "commits")


def uploads(broker: harness.Broker) -> Figures:
    """The store has no TLS."""
    with contextlib.closing(MemoryStore()) as store:
        connect(broker, store, store, "bench")
        topic = filled(broker, segment_bytes=SEGMENT_BYTES)
        before = usage(pid_of(broker))
        topic.alter(remote_storage_enable="true")

        def sizes() -> list[int]:
            return [len(body) for key, body in store.objects.copy().items() if key.endswith(".records")]

        eventually(lambda: len(sizes()) >= PARTITIONS * CLOSED_SEGMENTS, "the closed segments are uploaded")
        return summary(usage(pid_of(broker), before), sum(sizes()) / 1e6, "MB")


def measured(wanted: str) -> Iterator[Figures]:
    for job in (compaction, recovery, commits, uploads):
        if is_wanted(job.__name__, wanted):
            broker = harness.Broker(node_id=0, log_cleaner_backoff_ms=100)
            try:
                yield {f"{job.__name__}: {figure}": value for figure, value in job(broker).items()}
            finally:
                broker.remove()
