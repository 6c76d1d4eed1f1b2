"""Runs the commands of checks at a low priority, and ends them at a deadline."""

import collections
import contextlib
import math
import os
import re
import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import IO

from tools import JOBS

LOWEST_PRIORITY = 19
LOOK_SECONDS = 0.2
STOP_SECONDS_MAX = 5
OUTPUT_BYTES_MAX = 1 << 20
# These variables can weaken a check, and its result would then count for runs without them.
SETTINGS = re.compile(r"GTEST_|MILLRACE_|[A-Z]+SAN_OPTIONS")


class Failed(Exception):
    """A command has failed. The message is the end of its output."""


class OutOfTime(Exception):
    """The deadline came before the end of a command."""


class Runner:
    """Is thread-safe."""

    def __init__(self, top: Path, deadline: float = math.inf) -> None:
        """`deadline` is in seconds since 1970. If it is lowered later, running commands end, too."""
        self.top, self.deadline = top, deadline
        self.build_locks: dict[str, threading.Lock] = collections.defaultdict(threading.Lock)

    def run(self, *command: str, niceness: int = LOWEST_PRIORITY) -> None:
        self.check_time()
        environment = {name: value for name, value in os.environ.items() if not SETTINGS.match(name)}
        is_idle = niceness == LOWEST_PRIORITY and os.geteuid() == 0
        with tempfile.TemporaryFile() as output:
            process = subprocess.Popen(["nice", "-n", str(niceness), *command], cwd=self.top, env=environment, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output, start_new_session=is_idle, process_group=None if is_idle else 0)
            try:
                if is_idle:
                    lower_session(process.pid)
                while not has_ended(process, LOOK_SECONDS):
                    self.check_time()
            except OutOfTime:
                so_far = end_of(output)
                stop(process)
                if re.search(r"^FAILED: ", so_far, re.MULTILINE):  # Ninja waits for its other units after a failure.
                    raise Failed(so_far) from None
                raise
            if process.returncode != 0:
                program = next(word for word in command if not re.match(r"env$|\w+=", word))
                raise Failed(f"{end_of(output)}{Path(program).name} ended with status {process.returncode}.")

    def build(self, preset: str, target: str) -> None:
        with self.build_locks[preset]:  # A build directory allows one Ninja at a time.
            self.run("ninja", "-C", f"build/{preset}", "-j", str(JOBS), "--quiet", target)

    def check_time(self) -> None:
        if time.time() >= self.deadline:
            raise OutOfTime


def lower_session(pid: int) -> None:
    """With Linux's autogroups, a nice value counts only within a session, and not against pods and containers.

    Only root may change sessions more often than ten times a second.
    """
    with contextlib.suppress(OSError):
        Path(f"/proc/{pid}/autogroup").write_text(str(LOWEST_PRIORITY))


def end_of(output: IO[bytes]) -> str:
    begin = max(0, os.fstat(output.fileno()).st_size - OUTPUT_BYTES_MAX)
    return os.pread(output.fileno(), OUTPUT_BYTES_MAX, begin).decode(errors="replace")


def has_ended(process: subprocess.Popen[bytes], seconds_max: float) -> bool:
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(seconds_max)
    return process.returncode is not None


def stop(process: subprocess.Popen[bytes]) -> None:
    """Ninja's compilers have process groups of their own, so it first gets the chance to end them."""
    for how in (signal.SIGTERM, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, how)
        has_ended(process, STOP_SECONDS_MAX)
