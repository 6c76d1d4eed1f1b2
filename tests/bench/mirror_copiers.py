"""The two copiers that mirrors.py compares. Each copies a topic under its own name to a Millrace broker."""

import contextlib
import itertools
import json
import os
import urllib.error
import urllib.request
from collections.abc import Iterator

from tests.support import apache_kafka, harness, java
from tests.bench.mirror_source import PARTITIONS, WAIT_SECONDS_MAX

MIRROR = "bench"
CONNECT = harness.TOP / "tests/connect/debezium"


def run_mirror(target: str, verb: str, *options: str) -> None:
    harness.run(harness.BINARIES / "millrace", "mirror", verb, MIRROR, *options, "--bootstrap-server", target)


class Mirror:
    """Millrace's mirror, with its default settings."""

    name = "Millrace"
    pids: tuple[int, ...] = ()  # besides the target broker

    @contextlib.contextmanager
    def copying(self, source: str, target: str, topic: str, **_: object) -> Iterator[None]:
        """The mirror ends with the target broker."""
        run_mirror(target, "create", "--source", source, "--topics", topic)
        yield


class MirrorMaker:
    """MirrorMaker 2 in one Kafka Connect worker. Each copy has a new connector, so the JVM stays warm."""

    name = "MirrorMaker 2"

    def __init__(self, stack: contextlib.ExitStack, libraries: str, bootstrap: str) -> None:
        """The worker only asks `bootstrap` for a cluster ID."""
        self.url = f"http://127.0.0.1:{harness.free_ports(1)[0]}"
        self.numbers = itertools.count()
        converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
        self.worker = java.JavaProgram(libraries, "org.apache.kafka.connect.cli.ConnectStandalone", {
            "bootstrap.servers": bootstrap, "listeners": self.url, "offset.storage.file.filename": "offsets", "plugin.discovery": "service_load",
            "connector.client.config.override.policy": "All", **{f"{part}.converter": converter for part in ("key", "value", "header")}},
            options=["-Xmx2G", *apache_kafka.MEASURED_OPTIONS])
        stack.callback(self.worker.remove)
        self.pids = (self.worker.process.pid,)
        harness.until(self.is_ready, lambda: f"Kafka Connect is ready {self.worker.log()}", WAIT_SECONDS_MAX, 0.2)

    def is_ready(self) -> bool:
        assert self.worker.process.poll() is None, f"Kafka Connect has exited {self.worker.log()}"
        with contextlib.suppress(urllib.error.URLError):
            self.call("GET", "/health")
            return True
        return False

    def call(self, method: str, path: str, body: object = None) -> None:
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
        urllib.request.urlopen(request, timeout=WAIT_SECONDS_MAX).close()

    @contextlib.contextmanager
    def copying(self, source: str, target: str, topic: str, *, codec: str, is_delayed: bool, has_backlog: bool) -> Iterator[None]:
        """docs/internals/performance.md gives the reasons for the settings."""
        producer = {"bootstrap.servers": target, "compression.type": codec, "batch.size": 327_680, "linger.ms": 100 if has_backlog else 0,
                    "send.buffer.bytes": -1, "enable.idempotence": "true", "max.in.flight.requests.per.connection": 5}
        consumer = {"receive.buffer.bytes": -1, "max.partition.fetch.bytes": (8 if is_delayed else 1) << 20}
        settings = {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": topic,
            "tasks.max": PARTITIONS if is_delayed else max(2, len(os.sched_getaffinity(0))),
            "source.cluster.alias": "source", "source.cluster.bootstrap.servers": source,
            "target.cluster.alias": "target", "target.cluster.bootstrap.servers": target,
            "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy", "replication.factor": 1,
            "offset-syncs.topic.location": "target", "offset-syncs.topic.replication.factor": 1, "sync.topic.acls.enabled": "false",
            **{f"producer.override.{name}": value for name, value in producer.items()},
            **{f"source.consumer.{name}": value for name, value in consumer.items()}}
        path = f"/connectors/copy-{next(self.numbers)}"
        self.call("PUT", f"{path}/config", {name: str(value) for name, value in settings.items()})
        try:
            yield
        except AssertionError:
            self.worker.log()
            raise
        self.call("DELETE", path)
