"""Measures how balancing and autoscaling relieve brokers on Kubernetes, and what a large plan costs, for bench.py.

KUBECONFIG must name a cluster whose nodes have the image of `./dev image`. The brokers' CPU limit is so small that they
are the bottleneck even if all of them share two cores with the client.
"""

import contextlib
import json
import os
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

from tests.support import harness

CPU_LIMIT = "100m"
RECORD_BYTES = 1000
GROWTH_SECONDS, REST_SECONDS = 180, 600
WAIT_SECONDS_MAX = 900
SKEWED_RATE = 3000
# Segments roll and expire quickly, so that a replica has a few seconds of data and the disk does not fill.
TOPIC_CONFIG = ["--set", "retention.bytes=1048576", "--set", "segment.bytes=1048576", "--set", "file.delete.delay.ms=0"]

Json = dict[str, Any]


@dataclass
class Timeline:
    """What happened in each second. Times are seconds since the load began."""

    intervals: list[Json] = field(default_factory=list)  # lines of `millrace bench`
    samples: list[Json] = field(default_factory=list)  # seconds, brokers, cpuPercent

    def rate(self, begin: float, end: float) -> float:
        return float(statistics.mean(one["recordsPerSecond"] for one in self.intervals if begin < one["seconds"] <= end))


class Cluster:
    def __init__(self, name: str, spec: Json) -> None:
        from tests.kubernetes import kubectl  # it ends the program without a Kubernetes cluster

        self.kube, self.name = kubectl, name
        self.manifest = {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": name}, "spec": {
            "storage": {"type": "persistent-claim", "size": "5Gi", "deleteClaim": True}, "resources": {"limits": {"cpu": CPU_LIMIT}},
            "listeners": [{"name": "public", "port": 9094, "type": "nodeport"}], "config": {"log.retention.check.interval.ms": 2000}, **spec}}

    def __enter__(self) -> "Cluster":
        self.kube.install_operator()
        self.kube.apply(self.manifest)
        self.wait(lambda: self.kube.condition({"status": self.status()}, "Ready").get("status") == "True" and "load" in self.status())
        return self

    def __exit__(self, *_: object) -> None:
        self.kube.kubectl("delete", "kafkacluster", self.name, "--cascade=foreground", "--timeout=120s")

    def status(self) -> Json:
        return dict((self.kube.get("kafkacluster", self.name) or {}).get("status", {}))

    def wait(self, is_done: Callable[[], object]) -> None:
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while not is_done():
            if time.monotonic() > deadline:
                raise RuntimeError(f"the cluster has not got there in {WAIT_SECONDS_MAX} s: {self.status()}")
            time.sleep(2)

    @contextlib.contextmanager
    def loaded(self, timeline: Timeline, seconds: int, *options: object) -> Iterator[subprocess.Popen[str]]:
        """Runs `millrace bench` for at most that time. Its summary is the last of the timeline's intervals."""
        command = [harness.BINARIES / "millrace", "bench", "load", "--bootstrap-server", self.status()["listeners"][0]["bootstrapServers"], "--create",
                   "--replicas", 3, "--record-size", RECORD_BYTES, "--duration", f"{seconds}s", "-o", "json", *TOPIC_CONFIG, *options]
        with subprocess.Popen([str(word) for word in command], stdout=subprocess.PIPE, text=True) as client:
            reader = threading.Thread(target=lambda: timeline.intervals.extend(map(json.loads, client.stdout or [])))
            reader.start()
            try:
                yield client
            finally:
                client.terminate()
                reader.join()


def saturated(timeline: Timeline) -> dict[str, float]:
    autoscaling = {"mode": "Auto", "minReplicas": 3, "maxReplicas": 6, "downAfterSeconds": 30}
    with Cluster("saturated", {"replicas": 3, "autoscaling": autoscaling}) as cluster:
        began = time.monotonic()

        def brokers() -> int:
            status = cluster.status()
            timeline.samples.append({"seconds": time.monotonic() - began, "brokers": status["replicas"],
                                     "cpuPercent": status.get("load", {}).get("utilizationPercent")})
            return int(status["replicas"])

        with cluster.loaded(timeline, GROWTH_SECONDS, "--partitions", 48, "--batch-size", "500KiB") as client:
            cluster.wait(lambda: brokers() and client.poll() is not None)
        summary = timeline.intervals.pop()
        cluster.wait(lambda: brokers() == 3)
    grown = next(one["seconds"] for one in timeline.samples if one["brokers"] > 3)
    before, after = timeline.rate(5, grown - 2), timeline.rate(GROWTH_SECONDS - 20, GROWTH_SECONDS)
    return {"saturated: first new broker s": grown, "saturated: records/s of 3 brokers": before, "saturated: throughput ratio at 3 min": after / before,
            "saturated: failed records": summary["failed"], "saturated: back to 3 after s": timeline.samples[-1]["seconds"] - GROWTH_SECONDS}


def excess_percent(status: Json, *fields: str) -> float:
    values = [sum(broker[name] for name in fields) for broker in status["load"]["brokers"]]
    return float(100 * (max(values) / statistics.mean(values) - 1))


def skewed() -> dict[str, float]:
    network = ("receivedBytesPerSecond", "sentBytesPerSecond")
    timeline = Timeline()
    with Cluster("skewed", {"replicas": 6, "balancing": {"afterSeconds": 100}}) as cluster:
        def balancing() -> Json:
            return dict(cluster.status().get("balancing", {}))

        with cluster.loaded(timeline, 2 * WAIT_SECONDS_MAX, "--partitions", 200, "--skew", 1, "--rate", SKEWED_RATE, "--linger", 1000, "--consume"):
            time.sleep(95)  # status.load then covers a whole minute of load
            before = cluster.status()
            cluster.wait(lambda: balancing().get("state") == "Balanced")
            moves = balancing()["completedMoves"]
            time.sleep(REST_SECONDS)
            after = cluster.status()
    return {"skewed: busiest over mean before %": excess_percent(before, *network), "skewed: busiest over mean after %": excess_percent(after, *network),
            "skewed: the same for CPU before %": excess_percent(before, "cpuPercent"), "skewed: the same for CPU after %": excess_percent(after, "cpuPercent"),
            "skewed: moves": moves, "skewed: moves in the next 10 min": after["balancing"]["completedMoves"] - moves,
            "skewed: failed records": timeline.intervals[-1]["failed"], "skewed: backlog": timeline.intervals[-1]["backlog"]}


def planner() -> dict[str, float]:
    """The worst of the cases of broker/planner/planner_bench.cc."""
    output = subprocess.run([harness.BINARIES.parent / "tests/planner_bench"], capture_output=True, text=True, check=True).stdout
    cases = [json.loads(line) for line in output.splitlines()]
    return {f"planner: {label}": max(case[name] for case in cases)
            for name, label in (("seconds", "CPU s"), ("peak_mib", "MiB"), ("bytes_to_bound", "bytes / lower bound"))}


def measured(sections: list[str], work: str) -> Iterator[dict[str, float]]:
    """Runs once, because it takes half an hour. `work` selects the cases whose names contain it."""
    if "scaling" not in sections:
        return
    if work in "planner":
        yield planner()
    if not os.environ.get("KUBECONFIG"):
        print("SKIPPED: scaling on Kubernetes: KUBECONFIG names no cluster", flush=True)
        return
    if work in "saturated":
        timeline = Timeline()
        yield saturated(timeline)
        recorded = harness.TOP / "build/scaling.json"
        recorded.write_text(json.dumps(vars(timeline)))
        # This process runs with the newer clients, whose environment lacks Matplotlib.
        subprocess.run(["/usr/bin/python3", "-B", harness.TOP / "tests/bench/scaling_plot.py", recorded, harness.TOP / "build/plots/scaling.svg"], check=True)
    if work in "skewed":
        yield skewed()
