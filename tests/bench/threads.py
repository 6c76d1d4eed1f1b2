"""How replicated writes spread over the threads of three brokers, for `bench.py --only threads`.

A share of the CPU time is the highest one among the brokers. CPU time and lock waits are sums over all of them."""

import collections
import contextlib
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from tests.bench import thread_jobs, versus
from tests.bench.programs import is_wanted, load, requests, warm_memory
from tests.bench.thread_usage import CALLS, WAITS, Usage, can_count_futexes, futexes, seconds_of, usage
from tests.bench.versus import Figures, Side, Topic

PARTITIONS = 48
POOLS = ("reactor", "replication")
Load = Callable[[Side, Topic], tuple[float, float]]  # returns the amount of work and its rate


def small(_: Side, topic: Topic) -> tuple[float, float]:
    """Each partition has a connection, which writes one record at a time."""
    before = sum(topic.ends())
    with ThreadPoolExecutor() as pool:
        done = list(pool.map(lambda one: requests("repeat", one, versus.SECONDS, len(topic.led_by(one)), topic.writes(one)), topic.leaders))
    responses = sum(one["responses"] for one in done)
    assert sum(topic.ends()) == before + responses, "some requests have failed"
    return responses, sum(one["per_s"] for one in done)


def bulk(side: Side, topic: Topic) -> tuple[float, float]:
    warm_memory(versus.BULK_BYTES * (len(side.pids) + 2))
    return versus.BULK_BYTES / 1e6, load("produce", side.bootstrap, topic.name, 1024, versus.BULK_BYTES // 1024, PARTITIONS)["mb_per_s"]


def shares(threads: Usage) -> Figures:
    """A single thread is one that belongs to no pool, so that more cores cannot share its work."""
    kinds = [(name.rstrip("0123456789"), seconds) for name, seconds in threads.values() if not name.startswith(POOLS)]
    counts = collections.Counter(kind for kind, _ in kinds)
    parts = {"the busiest thread": max(seconds_of(threads)),
             "the busiest replication thread": max(seconds_of(threads, "replication")),
             **{f"all {pool} threads": sum(seconds_of(threads, pool)) for pool in POOLS},
             "single threads": sum(seconds for kind, seconds in kinds if counts[kind] == 1)}
    return {f"% on {part}": 100 * seconds / sum(seconds_of(threads)) for part, seconds in parts.items()}


def audit(side: Side, work: Load, unit: str) -> Figures:
    with versus.new_topic(side, PARTITIONS, {}, spread=True) as topic:
        topic.prime()
        before = {pid: usage(pid) for pid in side.pids}
        amount, rate = work(side, topic)
        brokers = [usage(pid, since) for pid, since in before.items()]
        figures = {f"{unit}/s": rate, f"CPU ms per 1,000 {unit}": sum(sum(seconds_of(one)) for one in brokers) / amount * 1e6}
        figures |= {part: max(shares(one)[part] for one in brokers) for part in shares(brokers[0])}
        if not can_count_futexes():
            print("SKIPPED: lock waits: perf is missing, or may not use the kernel's tracepoints", flush=True)
            return figures
        with futexes(side.pids) as counts:  # in a second run, because tracing slows every system call
            amount, _ = work(side, topic)
    return figures | {f"{pool} {label} per 1,000 {unit}": counts[pool, event] / amount * 1000
                      for pool in POOLS for label, event in (("mutex waits", WAITS), ("futex calls", CALLS))}


def measured(names: list[str], counts: Sequence[int], wanted: str) -> Iterator[Figures]:
    if "threads" not in names:
        return
    for work, unit in ((small, "requests"), (bulk, "MB")):
        for count in counts if is_wanted(work.__name__, wanted) else ():
            with contextlib.ExitStack() as stack:
                side = versus.start_ours(stack, 3, "", **({"millrace_replication_threads": count} if count else {}))
                yield {f"{work.__name__}, N={count or 'default'}: {figure}": value for figure, value in audit(side, work, unit).items()}
    yield from thread_jobs.measured(wanted)
