"""Measures Kafka Connect on the local backend. docs/internals/performance.md describes the method."""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import re
import signal
import sys
import time
from collections.abc import Callable

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from tests.support.harness import until
from tests.bench.programs import cpu_seconds, is_wanted, print_rounds, resident_mib
from tests.connect.support import FILE_SINK, FILE_SOURCE, STRINGS, Json, LocalConnect, connector, ready, resource

Figures = dict[str, float]
SINKS = ("sink-0", "sink-1", "sink-2")  # With one source, each of two workers gets two tasks, and so at least one sink.
TICK_SECONDS, SETTLE_SECONDS, WAIT_SECONDS_MAX, POLL_SECONDS = 0.05, 5, 400, 10
LIMITS = {"clean restart": 15, "kill": 30, "requests for each poll": 1, "objects written": 0, "memory growth": 10}


def workers(**spec: object) -> Json:
    """Unlike the workers of tests, these have the default options of the JVM and of Kafka Connect."""
    return resource("KafkaConnect", "etl", clusterRef={"name": "local"}, config=STRINGS, rollout={"canarySeconds": 10}, **spec)


def start(local: LocalConnect, group: Json) -> None:
    local.up(group, *(resource("KafkaTopic", name, clusterRef={"name": "local"}, partitions=1) for name in ("from-source", "to-sinks")))
    (local.directory / "source").touch()
    local.wait_for("KafkaConnect", "etl", "Ready")


def source(local: LocalConnect, name: str) -> Json:
    return connector(name, FILE_SOURCE, {"file": str(local.directory / "source"), "topic": "from-source"})


def sink(local: LocalConnect, name: str) -> Json:
    return connector(name, FILE_SINK, {"file": str(local.directory / name), "topics": "to-sinks"})


def all_ready(local: LocalConnect) -> bool:
    return all(ready(one).get("status") == "True" for kind in ("KafkaConnect", "KafkaConnector") for one in local.all(kind))


class Flows:
    """Feeds numbers to the source and to the sinks, and notes when each first arrives on the other side."""

    def __init__(self, local: LocalConnect) -> None:
        self.directory, self.sent = local.directory, 0
        self.producer = Producer({"bootstrap.servers": local.bootstrap})
        self.consumer = Consumer({"bootstrap.servers": local.bootstrap, "group.id": "bench", "enable.auto.commit": False})
        self.consumer.assign([TopicPartition("from-source", 0, OFFSET_BEGINNING)])
        self.files = {name: (self.directory / name).open("rb") for name in SINKS}
        self.arrivals: dict[str, dict[int, float]] = {name: {} for name in ("source", *SINKS)}

    def close(self) -> None:
        self.producer.flush(SETTLE_SECONDS)
        del self.producer  # It has no close(), and would complain when the broker stops.
        self.consumer.close()
        for file in self.files.values():
            file.close()

    def tick(self) -> None:
        self.sent += 1
        with (self.directory / "source").open("a") as file:
            file.write(f"<{self.sent}>\n")
        self.producer.produce("to-sinks", f"<{self.sent}>")
        self.producer.poll(0)
        texts = {name: file.read() for name, file in self.files.items()}
        texts["source"] = b"".join(record.value() for record in self.consumer.consume(10_000, 0) if not record.error())
        now = time.monotonic()
        for name, text in texts.items():
            for number in re.findall(rb"<(\d+)>", text):
                self.arrivals[name].setdefault(int(number), now)

    def progress(self) -> str:
        return f"of {self.sent} records, " + ", ".join(f"{name} has copied {len(times)}" for name, times in self.arrivals.items())

    def run_until(self, condition: Callable[[], object], what: str) -> None:
        until(lambda: self.tick() or condition(), lambda: f"{what}; {self.progress()}", WAIT_SECONDS_MAX, TICK_SECONDS)

    def settle(self) -> None:
        """Runs until all records so far have arrived, and then for some seconds more."""
        for more in (1, int(SETTLE_SECONDS / TICK_SECONDS)):
            wanted = set(range(1, self.sent + more + 1))
            self.run_until(lambda wanted=wanted: all(wanted <= one.keys() for one in self.arrivals.values()), "every record arrives")

    def gaps(self, event: str, begin: float) -> Figures:
        longest = {name: max(b - a for a, b in itertools.pairwise([begin, *(at for at in times.values() if at > begin)]))
                   for name, times in self.arrivals.items()}
        return {f"{event}: gap of the source, s": longest.pop("source"), f"{event}: gap of a sink, s": max(longest.values())}


def interruptions(replicas: int) -> Figures:
    with LocalConnect() as local, contextlib.ExitStack() as stack:
        group = workers(replicas=replicas)
        start(local, group)
        local.apply(source(local, "source"), *(sink(local, name) for name in SINKS))
        until(lambda: all_ready(local), "the connectors run", WAIT_SECONDS_MAX, 0.5)
        flows = stack.enter_context(contextlib.closing(Flows(local)))

        def recovery(event: str, pids: list[int], disturb: Callable[[], object]) -> Figures:
            begin = time.monotonic()
            disturb()
            flows.run_until(lambda: not any(pathlib.Path(f"/proc/{pid}").exists() for pid in pids), "the old workers end")
            flows.settle()
            flows.run_until(lambda: all_ready(local), "all resources are ready")
            flows.settle()
            print(f"  {event}: {flows.progress()}", flush=True)
            return flows.gaps(event, begin)

        figures = recovery("undisturbed", [], flows.tick)
        group["metadata"]["annotations"] = {"millrace.dev/restart": "now"}
        figures |= recovery("clean restart", [local.worker_pid(n=n) for n in range(replicas)], lambda: local.apply(group))
        hosts = {name: one["status"]["tasks"][0]["worker_id"] for name, one in local.rest("GET", "/connectors?expand=status").items()}
        assert any(hosts[name] == hosts["source"] for name in SINKS), f"the tasks are not balanced: {hosts}"
        [victim] = [local.worker_pid(n=n) for n in range(replicas) if hosts["source"].endswith(f":{local.rest_port(n=n)}")]
        return figures | recovery("kill", [victim], lambda: os.kill(victim, signal.SIGKILL))


def versions(local: LocalConnect) -> set[tuple[pathlib.Path, int]]:
    """Leaves out the KafkaCluster, whose status has the broker's load."""
    return {(file, file.stat().st_mtime_ns) for file in local.data.glob("api/objects/*/*/*.json") if file.parts[-3] != "kafkaclusters"}


def logged_requests(local: LocalConnect) -> collections.Counter[str]:
    return collections.Counter(line for line in local.worker_log().splitlines() if ' HTTP/1.1"' in line and "GET /health" not in line)


def idle(count: int, seconds: int) -> Figures:
    with LocalConnect() as local:
        start(local, workers(logging={"level": "WARN", "loggers": {"org.apache.kafka.connect.runtime.rest.RestServer": "INFO"}}))
        time.sleep(SETTLE_SECONDS)
        operator = local.operator_pid()
        empty_mib, begin = resident_mib(operator), time.monotonic()
        local.apply(*((sink if n % 2 else source)(local, f"idle-{n}") for n in range(count)))
        until(lambda: all_ready(local), "the connectors run", WAIT_SECONDS_MAX, 1)
        created_seconds = time.monotonic() - begin
        time.sleep(3 * POLL_SECONDS)  # The operator watches new connectors more closely.
        old_requests, old_versions, old_cpu = logged_requests(local), versions(local), cpu_seconds(operator)
        time.sleep(seconds)
        requests = list((logged_requests(local) - old_requests).elements())
        polls = sum("GET /connectors?expand" in line for line in requests)
        assert polls > 0 and all_ready(local), "the worker has logged no poll, or a connector has stopped"
        return {"until all connectors are ready, s": created_seconds, f"polls in {seconds} s": polls, "requests for each poll": len(requests) / polls,
                "objects written": len({file for file, _ in versions(local) ^ old_versions}),
                "memory growth, MiB": resident_mib(operator) - empty_mib, "CPU, % of a core": (cpu_seconds(operator) - old_cpu) / seconds * 100}


def measured(arguments: argparse.Namespace) -> dict[str, dict[str, list[float]]]:
    """Prints each row when it ends, and returns the figures of all rounds."""
    rows = {"one worker": lambda: interruptions(1), "two workers": lambda: interruptions(2),
            f"{arguments.connectors} idle connectors": lambda: idle(arguments.connectors, arguments.seconds)}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the cluster stops
    results = {name: print_rounds(name, (row() for _ in range(arguments.rounds))) for name, row in rows.items() if is_wanted(name, arguments.work)}
    return results or sys.exit(f"--work selects none of these rows: {'; '.join(rows)}")


def misses(results: dict[str, dict[str, list[float]]]) -> list[str]:
    return [f"{row}, {figure}: {max(values):.2f} is above the limit of {limit}" for row, figures in results.items()
            for figure, values in figures.items() for prefix, limit in LIMITS.items() if figure.startswith(prefix) and max(values) > limit]
