"""Reads the CPU time and the lock waits of each thread of a process."""

import collections
import contextlib
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

from tests.bench.costs import ATTACH_SECONDS

Usage = dict[int, tuple[str, float]]  # the name and the CPU seconds, by thread ID
WAITS, CALLS = "syscalls:sys_enter_futex", "syscalls:sys_exit_futex"
# glibc waits for a mutex with FUTEX_WAIT_PRIVATE, and for a condition variable with another operation.
PERF_STAT = ["perf", "stat", "-x", ";", "-e", WAITS, "--filter", "op == 128", "-e", CALLS]


def usage(pid: int, since: Usage | None = None) -> Usage:
    threads = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
            _, before = (since or {}).get(int(task.name), ("", 0))
            threads[int(task.name)] = (task / "comm").read_text().strip(), int((task / "schedstat").read_text().split()[0]) / 1e9 - before
    return threads


def seconds_of(threads: Usage, prefix: str = "") -> list[float]:
    return [seconds for name, seconds in threads.values() if name.startswith(prefix)]


def can_count_futexes() -> bool:
    return bool(shutil.which("perf")) and subprocess.run([*PERF_STAT, "true"], capture_output=True, check=False).returncode == 0


@contextlib.contextmanager
def futexes(pids: list[int]) -> Iterator[collections.Counter[tuple[str, str]]]:
    """After the block, the result has the counts by the first word of a thread's name, and by WAITS or CALLS."""
    counts: collections.Counter[tuple[str, str]] = collections.Counter()
    with subprocess.Popen([*PERF_STAT, "--per-thread", "-p", ",".join(map(str, pids))], stderr=subprocess.PIPE, text=True) as perf:
        try:
            time.sleep(ATTACH_SECONDS)
            yield counts
        finally:
            perf.send_signal(signal.SIGINT)
            output = perf.communicate()[1]
    for thread, count, _, event, *_ in (line.split(";") for line in output.splitlines() if ";syscalls:" in line):
        if count.isdigit():
            counts[thread.split("-")[0], event] += int(count)
    assert counts, f"perf has counted nothing: {output}"
