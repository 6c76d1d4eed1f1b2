"""Explains the figures of versus.py, for `bench.py --costs`. Compares small writes with floor.cc, and profiles all writes."""

import collections
import contextlib
import functools
import os
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable

from tests.support import harness
from tests.bench import versus
from tests.bench.programs import is_wanted
from tests.bench.versus import Figures, Side

ATTACH_SECONDS = 0.5
# The first match counts. A sample in the kernel counts by its whole stack, and another one by its innermost function.
KERNEL = {"wake-ups": r"try_to_wake_up|__wake_up|__schedule|finish_task_switch",
          "files": r"sys_(pwrite|pread|fdatasync|fsync|openat)",
          "sockets": r"sys_(send|recv)",
          "other kernel": ""}
USER = {"CRC": r"libisal",
        "Millrace": r"millrace::",
        "C and C++ libraries": r"libc\.so|libstdc|vdso|^\S+ (\w+ )?std::",
        "gRPC": ""}


def start_floor(stack: contextlib.ExitStack, command: list[str]) -> tuple[int, str]:
    """Returns the process ID and the port."""
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
    stack.callback(process.kill)
    assert process.stdout
    return process.pid, process.stdout.readline().strip()


def floor(nodes: int, connections: int, partitions: int = 1, flushed: bool = False) -> Figures:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        threads = os.cpu_count() if nodes == 1 else 1  # with followers, one thread makes the largest frames
        pids: list[int] = []

        def start(*followers: str) -> str:
            command = [str(harness.BINARIES.parent / "tests/floor"), directory, str(threads), "flush" if flushed else "cache", *followers]
            pid, port = start_floor(stack, command)
            pids.append(pid)
            return port

        address = "127.0.0.1:" + start(*[start() for _ in range(nodes - 1)])
        return versus.repeat(Side(address, pids), versus.Topic("x" * 36, [address], partitions), versus.SECONDS, connections)[0]


def compare_with_floor(name: str, nodes: int, work: functools.partial[Figures], side: Side, rounds: int) -> None:
    pairs = [(work(side, versus.SECONDS), floor(nodes, **work.keywords)) for _ in range(rounds)]
    medians = ([statistics.median(pair[one][figure] for pair in pairs) for one in (0, 1)] for figure in pairs[0][0])
    print(f"| {name} | " + " | ".join(f"{ours:,.0f}; {least:,.0f}" for ours, least in medians) + " |", flush=True)


def part_of(sample: str) -> str:
    innermost = sample.strip().splitlines()[0].strip()
    parts, text = (KERNEL, sample) if "[kernel" in innermost else (USER, innermost)
    return next(part for part, pattern in parts.items() if re.search(pattern, text))


def profile(name: str, side: Side, work: Callable[[], object]) -> None:
    with tempfile.TemporaryDirectory() as directory:
        data = f"{directory}/perf.data"
        with subprocess.Popen(["perf", "record", "-q", "-g", "-F", "2000", "-o", data, "-p", ",".join(map(str, side.pids))]) as perf:
            try:
                time.sleep(ATTACH_SECONDS)
                work()
            finally:
                perf.send_signal(signal.SIGINT)
        stacks = subprocess.run(["perf", "script", "-i", data, "-F", "ip,sym,dso", "--no-inline"], capture_output=True, text=True, check=True).stdout
    counts = collections.Counter(part_of(sample) for sample in stacks.split("\n\n") if sample.strip())
    print(f"| {name} | " + " | ".join(f"{100 * counts[part] / counts.total():.0f}" for part in KERNEL | USER) + " |", flush=True)


def print_tables(rounds: int, wanted: str) -> None:
    """Prints two tables in Markdown. Runs the works whose names contain `wanted`."""
    if not shutil.which("perf"):
        harness.skip("perf is missing: run cmake/install-packages bench")
    rows = [(name, nodes, work) for nodes, works in versus.WORKS.items() for name, work in works.items() if is_wanted(name, wanted)]
    with contextlib.ExitStack() as stack:
        sides = {nodes: versus.start_ours(stack, nodes) for nodes in {row[1] for row in rows}}
        print("| Millrace; floor | requests/s | p50 µs | p99.9 µs | CPU µs a request |\n|---|---|---|---|---|")
        for name, nodes, work in rows:
            if work.func is versus.small:
                compare_with_floor(name, nodes, work, sides[nodes], rounds)
        print("\n| % of the CPU time | " + " | ".join(KERNEL | USER) + " |\n|---" + "|---" * len(KERNEL | USER) + "|")
        for name, nodes, work in rows:
            only_writes = {"modes": ("produce",)} if work.func is versus.bulk else {}
            profile(name, sides[nodes], functools.partial(work, sides[nodes], versus.SECONDS, **only_writes))
