"""Probes how fast this machine writes files at the moment, which explains the figures of versus.py and partitions.py."""

import multiprocessing
import os
import statistics
import subprocess
import tempfile
import time

SECONDS = 0.1  # for each figure
PIECE_BYTES, RECORD_BYTES = 1 << 20, 100


def append_times(size: int, flushed: bool) -> list[float]:
    piece, times = bytes(size), []
    with tempfile.TemporaryFile(buffering=0) as file:  # beside the brokers' data
        end = time.perf_counter() + SECONDS
        while (begin := time.perf_counter()) < end:
            file.write(piece)
            if flushed:
                os.fdatasync(file)
            times.append(time.perf_counter() - begin)
    return times


def probe() -> dict[str, float]:
    return {"µs a flushed append": statistics.median(append_times(RECORD_BYTES, flushed=True)) * 1e6,
            "MB/s buffered": PIECE_BYTES / statistics.mean(append_times(PIECE_BYTES, flushed=False)) / 1e6}


def create(path: str) -> None:
    with open(path, "xb", buffering=0) as file:
        file.write(bytes(RECORD_BYTES))


def creation_seconds(directories: int, files: int) -> float:
    """Creates small files on all cores, in new directories that have one unflushed file each, and flushes the file system."""
    with tempfile.TemporaryDirectory() as top, multiprocessing.Pool() as pool:
        paths = [f"{top}/{number}" for number in range(directories)]
        pool.map(os.mkdir, paths)
        os.sync()
        pool.map(create, [f"{path}/first" for path in paths])
        begin = time.perf_counter()
        pool.map(create, [f"{path}/{number}" for path in paths for number in range(files)])
        subprocess.run(["sync", "--file-system", top], check=True)
        return time.perf_counter() - begin
