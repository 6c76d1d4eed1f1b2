#!/usr/bin/python3 -B
"""Measures the console with 10,000 topics and 10,000 groups on the three brokers of deploy/local.

It prints the time until Chromium shows each page, the speed of searches, and the server's peak memory.
Run it with `python3 -m tests.bench.console_bench`, after `./dev test console` has installed Chromium.
"""

import contextlib
import functools
import json
import statistics
import tempfile
import time
from typing import Any

from tests.console.browser import Browser
from tests.console.console import Console
from tests.support.harness import BINARIES, TOP, run, until
from tests.support.secure import Client, error_codes

COUNT, BATCH, ROUNDS = 10_000, 500, 5
# What each page shows once it has its figures.
PAGES = {"overview": "is healthy", "scaling": "The balancer would|leader move", "topics": r"topic-00000\s+Healthy\s+1\s+1\s+0 B",
         "topics?name=topic-05000": "First offset", "records?topic=values-1000": "50 records shown", "groups": r"group-00000\s+Empty\s+classic\s+0\s+0",
         "groups?name=group-05000": "Committed", "access": "No users", "diagnosis": "Stages", "diagnosis?tab=transactions": "No hanging",
         "topics?sort=-size": "values-100", "groups?sort=-lag": "group-00000", "topics?name=topic-05000&tab=consumers": "group-05000",
         "brokers?id=0": r"-\d+\s+Leader"}
SHOWN_AFTER_MS = """const [pattern, done] = arguments;
(function look() { new RegExp(pattern).test(document.body.innerText) ? done(performance.now()) : setTimeout(look, 10); })();"""


def commit(brokers: list[Any], number: int) -> bool:
    offsets = [{"Name": f"topic-{number:05}", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 0}]}]
    coordinator = brokers[brokers[0].ask("FindCoordinator", 3, Key=f"group-{number:05}")["NodeId"]]
    return not any(error_codes(coordinator.ask("OffsetCommit", 8, GroupId=f"group-{number:05}", Topics=offsets)))


def populate(brokers: list[Any]) -> None:
    for first in range(0, COUNT, BATCH):
        topics = [{"Name": f"topic-{number:05}", "NumPartitions": 1, "ReplicationFactor": 1} for number in range(first, first + BATCH)]
        assert not any(error_codes(brokers[0].ask("CreateTopics", 5, Topics=topics, timeoutMs=60_000)))
        for number in range(first, first + BATCH):
            until(functools.partial(commit, brokers, number), "a group commits")


def load_ms(page: Any, view: str, pattern: str) -> float:
    page.driver.get("about:blank")
    page.driver.get(f"{page.origin}/#/{view}")
    return float(page.driver.execute_async_script(SHOWN_AFTER_MS, pattern))


def search_speed(console: Any, topic: str, order: str) -> float:
    """Searches the whole topic for a text that it lacks, and returns the MB per second."""
    began, scanned, cursor = time.monotonic(), 0, ""
    while cursor is not None:
        answer = console.post("/api/records", {"topic": topic, "order": order, "filter": "text", "match": "no such order", "cursor": cursor})
        scanned, cursor = scanned + answer["scannedBytes"], answer["cursor"]
    return scanned / 1e6 / (time.monotonic() - began)


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="millrace-console-") as folder, contextlib.ExitStack() as cleanup:
        def millrace(*words: object) -> bytes:
            return bytes(run(BINARIES / "millrace", *words, "--data-dir", folder, "-o", "json").stdout)

        cleanup.callback(millrace, "local", "down")
        [cluster] = json.loads(millrace("local", "up", "-f", TOP / "deploy/local", "--detach"))["clusters"]
        for size in (100, 1000):
            millrace("bench", f"values-{size}", "--create", "--replicas", 1, "--record-size", size, "--rate", 100_000_000 // size, "--duration", "5s",
                     "--acks", 1)
        populate([cleanup.enter_context(Client(one["kafka"])) for one in cluster["brokers"]])
        console = Console("--data-dir", folder)
        cleanup.callback(console.stop)
        page = Browser(console.link)
        cleanup.callback(page.close)
        page.shows("is healthy")
        for view, pattern in PAGES.items():
            times = [load_ms(page, view, pattern) for _ in range(ROUNDS)]
            print(f"{view}: median {statistics.median(times):.0f} ms, maximum {max(times):.0f} ms", flush=True)
        for topic in ("values-100", "values-1000"):
            for order in ("oldest", "newest"):
                print(f"search in {topic}, {order} first: median {statistics.median(search_speed(console, topic, order) for _ in range(ROUNDS)):.0f} MB/s")
        print(f"peak memory: {console.peak_mib():.0f} MiB")


if __name__ == "__main__":
    main()
