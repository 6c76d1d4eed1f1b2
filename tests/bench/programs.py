"""Runs the load programs of this folder, and reads what processes have used."""

import contextlib
import json
import os
import pathlib
import resource
import statistics
import tempfile
import time
from collections.abc import Iterable

from tests.support import harness


def status_mib(pid: int, field: str) -> float:
    for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(f"{field}:"):
            return int(line.split()[1]) / 1024
    raise RuntimeError(f"no {field} of process {pid}")


def resident_mib(pid: int) -> float:
    return status_mib(pid, "VmRSS")


def anonymous_mib(pid: int) -> float:
    return status_mib(pid, "RssAnon")


def cpu_seconds(*pids: int) -> float:
    all_fields = (pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split() for pid in pids)
    return sum(int(fields[11]) + int(fields[12]) for fields in all_fields) / os.sysconf("SC_CLK_TCK")


def jit_seconds(*pids: int) -> float:
    """The CPU time of the compiler threads of JVMs."""
    ticks = 0
    for file in (file for pid in pids for file in pathlib.Path(f"/proc/{pid}/task").glob("*/stat")):
        with contextlib.suppress(OSError):  # The thread has ended.
            name, _, fields = file.read_text().rpartition(")")
            ticks += sum(map(int, fields.split()[11:13])) if "CompilerThre" in name else 0
    return ticks / os.sysconf("SC_CLK_TCK")


def warm_memory(size: int) -> None:
    """A virtual machine may return free memory to its host within seconds. The first use of such a page then costs several
    times as much as a write to it. This uses the pages that the next files will get."""
    with tempfile.TemporaryFile() as file:
        piece = bytes(1 << 20)
        for _ in range(size // len(piece)):
            file.write(piece)


def load(mode: str, bootstrap: str, topic: str, size: int, records: int, partitions: int = 1) -> dict[str, float]:
    """See load.cc."""
    program = pathlib.Path(os.environ.get("MILLRACE_LOAD", harness.BINARIES.parent / "tests/load"))
    return json.loads(harness.run(program, mode, bootstrap, topic, size, records, partitions, timeout=300).stdout)


def paced(mode: str, bootstrap: str, topic: str, partitions: int, size: int, rate: int, seconds: int, *read_from: str) -> dict[str, float]:
    """See paced.cc."""
    return json.loads(harness.run(harness.BINARIES.parent / "tests/paced", mode, bootstrap, topic, partitions, size, rate, seconds, *read_from).stdout)


def is_wanted(name: str, wanted: str) -> bool:
    """Whether the name contains one of the texts that `|` separates."""
    return any(text in name for text in wanted.split("|"))


def print_rounds(name: str, pending: Iterable[dict[str, float]]) -> dict[str, list[float]]:
    """Runs the rounds of a row, prints the median and the range of each figure, and returns all values."""
    print(f"\n{name}", flush=True)
    begin = time.monotonic()
    rounds = list(pending)
    figures = {figure: [one[figure] for one in rounds] for figure in rounds[0]}
    for figure, values in figures.items():
        print(f"  {figure:54} {statistics.median(values):10.2f}" + (f"   {min(values):.2f} to {max(values):.2f}" if values[1:] else ""))
    print(f"  The row took {time.monotonic() - begin:.0f} s.", flush=True)
    return figures


def requests(mode: str, address: str, seconds: float, connections: int, frames: Iterable[bytes]) -> dict[str, float]:
    """See requests.cc."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with tempfile.NamedTemporaryFile() as file:
        file.writelines(frames)
        file.flush()
        program = harness.BINARIES.parent / "tests/requests"
        return json.loads(harness.run(program, mode, address.removeprefix("127.0.0.1:").removeprefix("localhost:"), seconds, connections, file.name, timeout=300).stdout)
