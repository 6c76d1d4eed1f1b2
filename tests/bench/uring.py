"""Compares epoll with io_uring in the minimal servers floor.cc and floor_uring.cc, for `bench.py --only uring`."""

import contextlib
import os
import tempfile
from collections.abc import Iterator

from tests.bench import costs, versus
from tests.support import harness
from tests.bench.versus import Figures

SECONDS = 2
CONNECTIONS = (1, 8, 64)
VARIANTS = (("multishot", "pwrite"), ("oneshot", "pwrite"), ("multishot", "ring"))


def run(connections: int, program: str, *options: str) -> Figures:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        pid, port = costs.start_floor(stack, [str(harness.BINARIES.parent / "tests" / program), directory, str(os.cpu_count()), *options])
        address = f"127.0.0.1:{port}"
        return versus.repeat(versus.Side(address, [pid]), versus.Topic("x" * 36, [address], 1), SECONDS, connections)[0]


def measured(names: list[str], rounds: int) -> Iterator[Figures]:
    """A gain above 1 means that io_uring is better than epoll in the same round."""
    if "uring" not in names:
        return
    check = harness.run(harness.BINARIES.parent / "tests/floor_uring", "check", check=False)
    if check.returncode != 0:
        print(f"SKIPPED: {check.stderr.decode().strip() or 'the kernel ends programs that use io_uring'}", flush=True)
        return
    for connections in CONNECTIONS * rounds:
        epoll = run(connections, "floor", "cache")
        yield {f"{connections} connections, epoll: {figure}": value for figure, value in epoll.items()}
        for variant in VARIANTS:
            gains = versus.ratios_of([[run(connections, "floor_uring", *variant), epoll]])
            yield {f"{connections} connections, {' + '.join(variant)}: gain in {figure}": one["ratios"][0] for figure, one in gains.items()}
