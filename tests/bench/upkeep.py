"""The latency of a steady producer while three brokers do their upkeep, for bench.py."""

import contextlib
import os
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from tests.bench import clusters
from tests.support import harness
from tests.support.messages import Connection
from tests.bench.programs import load

RATE, RECORD_BYTES = 5000, 1024
BULK_RECORDS, KEYS = 500_000, 50_000  # the topic on which the upkeep works
BATCH_BYTES = 16384  # of that topic; the Java producer's default
BEGIN_SECONDS = 3.5  # load.cc does not count its first 3 s
LOOK_PAUSE_SECONDS = 0.2  # faster polling would add to the latency that is measured
PROPERTIES = {"log_retention_check_interval_ms": 500, "log_cleaner_backoff_ms": 500, "log_segment_delete_delay_ms": 0, "log_segment_bytes": 32 << 20}
SNAPSHOT_ENTRIES, LAST_ENTRIES = 10_000, 20  # see snapshot_entries in broker/raft/node/node.h
IDLE_PARTITIONS = 5000
TOPIC, BROKER = 2, 4  # types of resources


class Upkeep:
    """Each method in KINDS causes one kind of upkeep for a topic whose only replica is on broker 0, and waits for its end."""

    def __init__(self, cluster: harness.Cluster, connection: Connection, topic: str) -> None:
        self.cluster, self.connection, self.topic = cluster, connection, topic

    def metric(self, name: str) -> float:
        return float(re.search(rf"^{name} (\S+)$", self.cluster.brokers[0].get("/metrics"), re.MULTILINE)[1])

    def configure(self, name: str, value: object, resource: tuple[int, str] | None = None) -> None:
        kind, of = resource or (TOPIC, self.topic)
        change = {"ResourceType": kind, "ResourceName": of, "Configs": [{"Name": name, "ConfigOperation": 0, "Value": str(value)}]}
        assert self.connection.ask("IncrementalAlterConfigs", 1, Resources=[change])["Responses"][0]["ErrorCode"] == 0

    def wait(self, condition: Callable[[], object]) -> None:
        def has_ended() -> object:
            time.sleep(LOOK_PAUSE_SECONDS)
            return condition()

        harness.until(has_ended, "the upkeep ends", clusters.SETTLE_SECONDS_MAX)

    def place(self, replicas: list[int]) -> None:
        self.connection.ask("AlterPartitionReassignments", 0, TimeoutMs=9000, Topics=[{"Name": self.topic, "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}])
        self.wait(lambda: sorted(clusters.partitions_of(self.cluster, self.topic)[0].in_sync) == replicas)

    def none(self) -> None:
        pass

    def retention(self) -> None:
        self.configure("retention.ms", 1)
        asked = [{"Name": self.topic, "Partitions": [{"PartitionIndex": 0, "CurrentLeaderEpoch": -1, "Timestamp": -2}]}]
        self.wait(lambda: self.connection.ask("ListOffsets", 5, ReplicaId=-1, Topics=asked)["Topics"][0]["Partitions"][0]["Offset"] == BULK_RECORDS)

    def compaction(self) -> None:
        before = self.metric("millrace_storage_compactions_total")
        self.configure("cleanup.policy", "compact")
        self.wait(lambda: self.metric("millrace_storage_compactions_total") > before)

    def prepare_snapshot(self) -> None:
        """Makes the metadata large, and fills its log until a snapshot is nearly due."""
        clusters.create(self.cluster.bootstrap, ["idle"], IDLE_PARTITIONS, 3)
        clusters.wait_in_sync(self.cluster, "idle", 3)
        while (left := SNAPSHOT_ENTRIES - LAST_ENTRIES - int(self.metric("millrace_raft_applied_index"))) > 0:
            self.add_entries(left)

    def add_entries(self, count: int) -> None:
        for number in range(count):
            self.configure("flush.ms", 10**9 + number)

    def snapshot(self) -> None:
        assert self.metric("millrace_raft_snapshot_index") == 0
        self.add_entries(2 * LAST_ENTRIES)
        self.wait(lambda: self.metric("millrace_raft_snapshot_index") > 0)

    def catching_up(self) -> None:
        self.place([0, 1, 2])

    def catching_up_without_pace(self) -> None:
        self.configure("millrace.replication.catch.up.min.bytes.per.second", 10**12, (BROKER, "0"))
        self.catching_up()

    def move(self) -> None:
        self.place([1])


KINDS = (Upkeep.none, Upkeep.retention, Upkeep.compaction, Upkeep.snapshot, Upkeep.catching_up, Upkeep.catching_up_without_pace, Upkeep.move)


def one_round(kind: Callable[[Upkeep], None]) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        cluster = harness.Cluster(**PROPERTIES).start()
        stack.callback(cluster.remove)
        connection = stack.enter_context(Connection(cluster.brokers[0].bootstrap))
        bulk = {"Name": "bulk", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"PartitionIndex": 0, "BrokerIds": [0]}]}
        connection.ask("CreateTopics", 7, Topics=[bulk], timeoutMs=15_000)
        records = b"".join(b"%d:%s\n" % (number % KEYS, b"x" * RECORD_BYTES) for number in range(BULK_RECORDS))
        harness.run("kcat", "-P", "-b", cluster.bootstrap, "-t", "bulk", "-K", ":", "-X", f"batch.size={BATCH_BYTES}", input=records)
        clusters.create(cluster.bootstrap, ["steady"], clusters.RATE_PARTITIONS, 3)
        clusters.wait_in_sync(cluster, "steady", 3)
        upkeep = Upkeep(cluster, connection, "bulk")
        if kind is Upkeep.snapshot:
            upkeep.prepare_snapshot()
        os.sync()  # so that the kernel does not write the bulk meanwhile
        steady = stack.enter_context(ThreadPoolExecutor()).submit(load, "rate", cluster.bootstrap, "steady", RECORD_BYTES, RATE)
        time.sleep(BEGIN_SECONDS)
        begin = time.monotonic()
        kind(upkeep)
        seconds = time.monotonic() - begin
        return {**{f"{label} ms": steady.result()[f"{label}_us"] / 1000 for label in ("p99", "p99.9")}, "duration s": seconds}


def measured(names: list[str], rounds: int) -> Iterator[dict[str, float]]:
    for kind in KINDS * rounds if "upkeep" in names else ():
        yield {f"upkeep {kind.__name__.replace('_', ' ')}: {figure}": value for figure, value in one_round(kind).items()}
