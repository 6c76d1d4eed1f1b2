"""The latency of flushed writes on one connection, with the same fixed rates for Millrace, Apache Kafka and a plain file, for
bench.py. A disk that limits its operations per second pauses whoever is fast enough to reach that limit."""

import contextlib
import functools
import os
import tempfile
import time
from collections.abc import Callable, Iterator

from tests.support import apache_kafka
from tests.bench import versus
from tests.bench.bystander import percentiles
from tests.bench.programs import is_wanted
from tests.support.messages import Connection

RATES = (500, 1000, 2000, None)  # each second; None: as fast as possible
SECONDS, WARM_UP_SECONDS = 4, 15


def timed(write: Callable[[], object], rate: int | None) -> dict[str, float]:
    """Counts from the start of each write. A writer that is late does not catch up, since that would be a higher rate."""
    latencies, end = [], time.monotonic() + SECONDS
    while (begin := time.monotonic()) < end:
        write()
        latencies.append(time.monotonic() - begin)
        while rate and time.monotonic() < begin + 1 / rate:
            os.sched_yield()  # A sleep would overshoot by a tenth of the interval.
    return {"writes/s": len(latencies) / SECONDS} | percentiles(latencies, "p50", "p99", "p99.9")


def of_broker(side: versus.Side, rate: int | None) -> dict[str, float]:
    with versus.new_topic(side, 1, {"flush.messages": "1"}) as topic, Connection(topic.leader) as wire:
        primed, [request] = topic.prime(), topic.writes(topic.leader)
        figures = timed(lambda: wire.ask_raw(request), rate)
        assert topic.ends() == [primed + round(figures["writes/s"] * SECONDS)], "some requests have failed"
    return figures


def of_plain_file(rate: int | None) -> dict[str, float]:
    """Overwrites blocks that exist, as Millrace's journal does, so that a flush writes no metadata."""
    with tempfile.TemporaryFile(buffering=0) as file:
        file.write(bytes(4096))
        os.fsync(file.fileno())

        def write() -> None:
            os.pwrite(file.fileno(), b"x" * 100, 0)
            os.fdatasync(file.fileno())

        return timed(write, rate)


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    if "flushes" not in names:
        return
    with contextlib.ExitStack() as stack:
        writers: dict[str, Callable[[int | None], dict[str, float]]] = {"plain file": of_plain_file,
                                                                        "Millrace": functools.partial(of_broker, versus.start_ours(stack, 1))}
        if not apache_kafka.missing():
            kafka = versus.start_other(stack, 1, "kafka")
            versus.small(kafka, WARM_UP_SECONDS, connections=8)
            writers["Kafka"] = functools.partial(of_broker, kafka)
            writers["Kafka"](None)
        for rate in RATES * rounds:
            row = f"flushed at {rate:,}/s" if rate else "flushed at full speed"
            for system, writer in writers.items() if is_wanted(row, wanted) else ():
                yield {f"{row}: {figure}, {system}": value for figure, value in writer(rate).items()}
