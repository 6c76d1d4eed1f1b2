"""A broker whose CPU and disk can be slowed down without slowing down any other process.

It has its own cgroups (version 1) and its own file system on a loop device. The caller must be root, in its own mount
namespace.
"""

import contextlib
import os
import pathlib
import tempfile
import time
from collections.abc import Iterator

from tests.support.harness import Broker, run

CGROUPS = pathlib.Path("/sys/fs/cgroup")
CPU_SHARES = 100 * 1024  # so that other work on the machine adds no pauses
DISK_BYTES = 1 << 30


def is_possible() -> bool:
    return all(os.access(path, os.W_OK) for path in (CGROUPS / "cpu/cpu.shares", CGROUPS / "blkio/tasks", "/dev/loop-control"))


class SlowBroker:
    """Wraps a broker that has not started yet. `cleanup` removes the broker, its disk and its cgroups."""

    def __init__(self, broker: Broker, cleanup: contextlib.ExitStack) -> None:
        self.broker, self.data = broker, pathlib.Path(broker.directory, "data")
        name = pathlib.Path(broker.directory).name
        self.cpu, self.blkio = CGROUPS / "cpu" / name, CGROUPS / "blkio" / name
        for cgroup in (self.cpu, self.blkio):
            cgroup.mkdir()
            cleanup.callback(cgroup.rmdir)
        (self.cpu / "cpu.shares").write_text(str(CPU_SHARES))
        cleanup.callback(broker.remove)
        self.data.mkdir()
        with tempfile.NamedTemporaryFile(dir="/dev/shm") as image:
            image.truncate(DISK_BYTES)
            run("mkfs.ext4", "-q", "-O", "^has_journal", image.name)  # A kernel thread would write the journal, unthrottled.
            run("mount", "-o", "loop", image.name, self.data)
        cleanup.callback(run, "umount", self.data)
        cleanup.callback(lambda: broker.process and broker.kill())
        (self.data / "lost+found").rmdir()
        device = self.data.stat().st_dev
        self.device = f"{os.major(device)}:{os.minor(device)}"
        broker.launcher = ["sh", "-c", f'echo $$ > {self.cpu}/cgroup.procs && echo $$ > {self.blkio}/cgroup.procs && exec "$@"', "sh"]

    def cpu_stat(self, name: str) -> int:
        return int(dict(line.split() for line in (self.cpu / "cpu.stat").read_text().splitlines())[name])

    @contextlib.contextmanager
    def cpu_limit(self, millicores: int) -> Iterator[None]:
        """A CFS quota for each period of 100 ms, as Kubernetes sets it."""
        with setting(self.cpu / "cpu.cfs_quota_us", str(millicores * 100), "-1"):
            yield

    @contextlib.contextmanager
    def disk_limit(self, writes_per_second: int) -> Iterator[None]:
        """Delays fsync()."""
        with setting(self.blkio / "blkio.throttle.write_iops_device", f"{self.device} {writes_per_second}", f"{self.device} 0"):
            yield

    def freeze_disk(self, seconds: float) -> float:
        """Blocks write()."""
        assert self.data.is_mount(), "fsfreeze would freeze the file system of other processes"
        return self.interrupt(f"fsfreeze --freeze {self.data}", seconds, f"fsfreeze --unfreeze {self.data}")

    def pause(self, seconds: float) -> float:
        return self.interrupt(f"kill -STOP {self.broker.process.pid}", seconds, f"kill -CONT {self.broker.process.pid}")

    def interrupt(self, begin: str, seconds: float, end: str) -> float:
        """A shell ends the fault on time, even if the test is killed or waits for the CPU. Returns the time taken."""
        began = time.monotonic()
        run("setsid", "--wait", "sh", "-ec", f"echo $$ > {self.cpu}/cgroup.procs; {begin}; sleep {seconds}; {end}")
        return time.monotonic() - began


@contextlib.contextmanager
def setting(file: pathlib.Path, meanwhile: str, afterwards: str) -> Iterator[None]:
    file.write_text(meanwhile)
    try:
        yield
    finally:
        file.write_text(afterwards)
