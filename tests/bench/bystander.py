"""A client that writes at a fixed rate while a benchmark keeps the broker busy with something else."""

import contextlib
import itertools
import multiprocessing
import time
from collections.abc import Iterator
from multiprocessing.connection import Connection as Pipe

from tests.support import harness
from tests.support.batches import batch
from tests.support.messages import Connection, produce_frame, produced

WRITE_EVERY, SECONDS_MAX = 0.01, 600
SHARES = {"p50": 0.5, "p99": 0.99, "p99.9": 0.999, "max": 1}


def percentiles(seconds: list[float], *labels: str) -> dict[str, float]:
    ordered = sorted(seconds)
    return {f"{label} ms": ordered[int((len(ordered) - 1) * SHARES[label])] * 1000 for label in labels}


def small_write(topic: str) -> bytes:
    return produce_frame(topic, batch([b"x" * 100], int(time.time() * 1000)))


def write(address: str, topic: str, parent: Pipe) -> None:
    request, latencies = small_write(topic), []
    with Connection(address, seconds_max=SECONDS_MAX) as wire:
        harness.until(lambda: produced(wire.ask_raw(request))[0] == 0, f"{topic} takes records")
        parent.send(None)
        for due in itertools.islice(itertools.count(time.monotonic(), WRITE_EVERY), int(SECONDS_MAX / WRITE_EVERY)):
            time.sleep(max(due - time.monotonic(), 0))
            if due > time.monotonic() - WRITE_EVERY and parent.poll():  # Writes that are overdue still count.
                break
            response = wire.ask_raw(request)
            latencies.append(time.monotonic() - due)
            assert produced(response)[0] == 0
    parent.send(latencies)


@contextlib.contextmanager
def writing(address: str, topic: str, figures: dict[str, float], name: str = "bystander") -> Iterator[None]:
    """Writes to partition 0 from a process of its own. Adds the latencies, from the times at which writes were due, to `figures`."""
    ours, theirs = multiprocessing.Pipe()
    process = multiprocessing.get_context("fork").Process(target=write, args=(address, topic, theirs), daemon=True)
    process.start()
    theirs.close()
    try:
        ours.recv()
        yield
        ours.send(None)
        figures |= {f"{name} {label}": value for label, value in percentiles(ours.recv(), "p50", "p99", "max").items()}
    finally:
        process.kill()
        process.join()
