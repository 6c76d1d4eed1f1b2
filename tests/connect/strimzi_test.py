"""Follows "Move Kafka Connect" in docs/start/strimzi.md. A worker with Strimzi's settings stands in for Strimzi."""

import contextlib
import http.client
import json
import subprocess
import unittest

from tests.connect.support import BINARIES, FILE_SINK, FILE_SOURCE, OPTIONS, WAIT_SECONDS_MAX, LocalConnect, secret, until

# isort: split
from tests.support.harness import free_ports

# What Strimzi sets if a v1beta2 resource does not.
STRIMZI_DEFAULTS = {
    "group.id": "connect-cluster",
    "config.storage.topic": "connect-cluster-configs",
    "offset.storage.topic": "connect-cluster-offsets",
    "status.storage.topic": "connect-cluster-status",
    "key.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
}
CONFIG = {
    **{f"{topic}.storage.replication.factor": -1 for topic in ("config", "offset", "status")},
    "plugin.discovery": "service_load",
    "config.providers": "env",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
}
CONNECTORS = {
    "reader": (FILE_SOURCE, {"topic": "lines", "file": "${env:INPUT}"}),
    "writer": (FILE_SINK, {"topics": "lines", "file": "${env:OUTPUT}"}),
}


def strimzi_manifests():
    def resource(kind, spec, **metadata):
        return {"apiVersion": "kafka.strimzi.io/v1beta2", "kind": kind, "metadata": metadata, "spec": spec}

    env = [{"name": key, "valueFrom": {"secretKeyRef": {"name": "files", "key": key}}} for key in ("INPUT", "OUTPUT")]
    workers = {"replicas": 1, "bootstrapServers": "local-kafka-bootstrap:9092", "config": CONFIG, "externalConfiguration": {"env": env},
               "jvmOptions": {"-Xmx": "256m", "-XX": {"TieredStopAtLevel": "1", "UseSerialGC": "true"}}}
    yield resource("KafkaConnect", workers, name="etl", annotations={"strimzi.io/use-connector-resources": "true"})
    for name, (class_, config) in CONNECTORS.items():
        yield resource("KafkaConnector", {"class": class_, "config": config}, name=name, labels={"strimzi.io/cluster": "etl"})


@contextlib.contextmanager
def old_worker(cluster, env):
    """Yields a function that repeats a request until the worker accepts it."""
    port = free_ports(1)[0]
    properties = STRIMZI_DEFAULTS | CONFIG | {"bootstrap.servers": cluster.bootstrap, "listeners": f"http://127.0.0.1:{port}"}
    file, log = cluster.directory / "worker.properties", cluster.directory / "worker.log"
    file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))

    def request(method, path, body=None):
        def is_accepted():
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_SECONDS_MAX)
            with contextlib.suppress(ConnectionError), contextlib.closing(connection):
                connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
                return connection.getresponse().status < 300
            return False

        until(is_accepted, lambda: f"the old worker accepts {method} {path}: {log.read_text()[-2000:]}", WAIT_SECONDS_MAX, 0.5)

    command = ["java", *OPTIONS, "-cp", f"{cluster.home}/libs/*", "org.apache.kafka.connect.cli.ConnectDistributed", file]
    with log.open("w") as out, subprocess.Popen(command, env=cluster.env | env, stdout=out, stderr=out) as worker:
        try:
            request("GET", "/health")
            yield request
            worker.terminate()
            worker.wait(WAIT_SECONDS_MAX)
        finally:
            worker.kill()


class Takeover(unittest.TestCase):
    def test_converted_connectors_repeat_and_lose_no_record(self):
        old, new = (self.enterContext(LocalConnect()).up() for _ in range(2))
        source, sink = old.directory / "in.txt", old.directory / "out.txt"
        files = {"INPUT": str(source), "OUTPUT": str(sink)}
        sink.touch()
        lines = [f"line {number}\n" for number in range(300)]

        def write(part):
            with source.open("a") as file:
                file.writelines(part)

        def expect(part):
            until(lambda: part[-1] in sink.read_text(), lambda: f"the sink has {part[-1]!r}: {new.worker_log()[-2000:]}", WAIT_SECONDS_MAX, 0.2)
            self.assertEqual(sink.read_text(), "".join(part))

        converted = new.directory / "connect.yaml"
        converted.write_bytes(subprocess.check_output([BINARIES / "millrace", "convert", "-f", old.manifests(*strimzi_manifests())]))
        new.run("mirror", "create", "old", "--source", old.bootstrap, "--topics", ".*", "--groups", ".*")

        write(lines[:100])
        with old_worker(old, files) as request:
            for name, (class_, config) in CONNECTORS.items():
                request("PUT", f"/connectors/{name}/config", {"connector.class": class_, **config})
            expect(lines[:100])
            for name in CONNECTORS:
                request("PUT", f"/connectors/{name}/stop")
        write(lines[100:200])

        def has_copied_offsets():
            shown = new.run("group", "describe", "connect-writer", "-o", "json", check=False)
            groups = json.loads(shown.stdout) if shown.returncode == 0 else []
            return [one["committed"] for group in groups for one in group["partitions"]] == [100]

        until(has_copied_offsets, "the mirror has copied the sink's offsets", WAIT_SECONDS_MAX, 0.5)
        new.run("mirror", "promote", "old", "--wait")
        new.apply(secret("files", **files))
        new.run("apply", "-f", converted)
        for name in CONNECTORS:
            new.wait_for("connector", name, "Running")
        write(lines[200:])
        expect(lines)


if __name__ == "__main__":
    unittest.main()
