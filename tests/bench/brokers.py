"""How a cluster of the local backend behaves as its brokers grow in number, for bench.py."""

import contextlib
import json
import pathlib
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from tests.bench.programs import anonymous_mib, cpu_seconds, is_wanted, resident_mib
from tests.support import harness

COUNTS = (10, 30)
REMAINING = 3
PARTITIONS_PER_BROKER = 30  # that it leads; each has three replicas
RECORDS_PER_PARTITION, RECORD_BYTES = 10, 1000
SETTLE_SECONDS, IDLE_SECONDS = 10, 20
LOOK_SECONDS = 0.5
WAIT_SECONDS_MAX = 900

Json = dict[str, Any]


class LocalCluster:
    def __init__(self, directory: pathlib.Path, count: int) -> None:
        self.data, self.file = directory / "state", directory / "manifests.yaml"
        self.partitions = count * PARTITIONS_PER_BROKER
        self.spec: Json = {"replicas": count, "storage": {"type": "persistent-claim", "size": "1Gi"}, "rollout": {"canarySeconds": 1}}

    def millrace(self, *words: object, check: bool = True) -> bytes:
        return bytes(harness.run(harness.BINARIES / "millrace", *words, "--data-dir", self.data, timeout=WAIT_SECONDS_MAX, check=check).stdout)

    def apply(self, *command: str, **changes: object) -> float:
        """Changes the KafkaCluster, and returns the seconds until the operator has nothing left to do."""
        self.spec |= changes
        specs = {"KafkaCluster": self.spec, "KafkaTopic": {"clusterRef": {"name": "many"}, "partitions": self.partitions, "replicas": 3}}
        self.file.write_text("\n---\n".join(json.dumps({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": "many"}, "spec": spec})
                                            for kind, spec in specs.items()))
        begin = time.monotonic()
        self.millrace(*command, "-f", self.file)
        self.wait(self.is_at_rest)
        return time.monotonic() - begin

    def wait(self, is_done: Callable[[], object]) -> None:
        harness.until(is_done, lambda: self.millrace("local", "status").decode(), WAIT_SECONDS_MAX, pause_seconds=LOOK_SECONDS)

    def is_at_rest(self) -> bool:
        cluster = json.loads(self.millrace("get", "clusters", "-o", "json"))["items"][0]
        reasons = {one["reason"] for one in cluster.get("status", {}).get("conditions", []) if one["observedGeneration"] == cluster["metadata"]["generation"]}
        return {"AllBrokersReady", "UpToDate"} <= reasons

    def status(self) -> Json:
        return dict(json.loads(self.millrace("local", "status", "-o", "json"))["clusters"][0])

    def pids(self) -> list[int]:
        return [broker["pid"] for broker in self.status()["brokers"]]

    def idle(self) -> dict[str, float]:
        time.sleep(SETTLE_SECONDS)
        pids, operator = self.pids(), json.loads((self.data / "up.json").read_text())["pid"]
        before, operator_before = cpu_seconds(*pids), cpu_seconds(operator)
        time.sleep(IDLE_SECONDS)
        return {"idle: all brokers' CPU % of a core": (cpu_seconds(*pids) - before) / IDLE_SECONDS * 100,
                "idle: operator's CPU % of a core": (cpu_seconds(operator) - operator_before) / IDLE_SECONDS * 100,
                "idle: largest broker MiB": max(map(resident_mib, pids)), "idle: all brokers' anonymous MiB": sum(map(anonymous_mib, pids))}


def one_round(count: int) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        cluster = LocalCluster(pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="millrace-local-"))), count)
        stack.callback(cluster.millrace, "local", "down", check=False)
        figures = {"start s": cluster.apply("local", "up", "--detach")}
        records = [b"%d:%s" % (number, b"x" * RECORD_BYTES) for number in range(cluster.partitions * RECORDS_PER_PARTITION)]
        harness.run("kcat", "-P", "-b", cluster.status()["bootstrap"], "-t", "many", "-K", ":", input=b"\n".join(records))
        figures |= cluster.idle()

        before = cluster.pids()
        figures["rolling restart s"] = cluster.apply("apply", config={"auto.create.topics.enable": False})
        assert not set(before) & set(cluster.pids()), "not all brokers have restarted"

        figures[f"scaling down to {REMAINING} s"] = cluster.apply("apply", replicas=REMAINING)
        assert len(cluster.pids()) == REMAINING, cluster.status()
        read = harness.run("kcat", "-C", "-b", cluster.status()["bootstrap"], "-t", "many", "-K", ":", "-e", "-q").stdout
        assert sorted(read.splitlines()) == sorted(records), "the records have changed"
        return figures


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    for count in COUNTS * rounds if "brokers" in names else ():
        if is_wanted(f"{count} brokers", wanted):
            yield {f"{count} brokers: {figure}": value for figure, value in one_round(count).items()}
