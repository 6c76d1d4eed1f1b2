"""A local cluster with workers of Kafka Connect, for tests and benchmarks."""

import http.client
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any, Self

from tests.support.harness import BINARIES, until
from tests.support.java import OPTIONS
from tests.connect.kafka_home import HERE, kafka_home

Json = dict[str, Any]
FILE_SOURCE = "org.apache.kafka.connect.file.FileStreamSourceConnector"
FILE_SINK = "org.apache.kafka.connect.file.FileStreamSinkConnector"
STRINGS = {f"{part}.converter": "org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")}
WAIT_SECONDS_MAX = 200  # A JVM starts slowly beside other tests.


def resource(kind: str, name: str, /, **spec: Any) -> Json:
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def cluster(**spec: Any) -> Json:
    defaults = {"replicas": 1, "storage": {"type": "persistent-claim", "size": "1Gi"},
                "listeners": [{"name": "plain", "port": 9092, "type": "internal"}]}
    return resource("KafkaCluster", "local", **defaults | spec)


def connect(name: str = "etl", **spec: Any) -> Json:
    """A KafkaConnect whose workers need little CPU time to start."""
    defaults = {"clusterRef": {"name": "local"}, "jvmOptions": OPTIONS, "rollout": {"canarySeconds": 0}}
    config = {"plugin.discovery": "service_load", **spec.pop("config", {})}
    return resource("KafkaConnect", name, config=config, **defaults | spec)


def connector(name: str, /, class_: str, config: Json | None = None, connect: str = "etl", **spec: Any) -> Json:
    return resource("KafkaConnector", name, **{"connectRef": {"name": connect}, "class": class_, "config": config or {}} | spec)


def secret(name: str, /, **strings: str) -> Json:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": strings}


def ready(one: Json | None) -> Json:
    """The condition Ready. It is empty unless it describes the latest spec."""
    if not one or one.get("status", {}).get("observedGeneration") not in (None, one["metadata"]["generation"]):
        return {}
    return next((c for c in one.get("status", {}).get("conditions", []) if c["type"] == "Ready"), {})


class LocalConnect:
    """With `mock`, the workers are mock_worker.py, which gets the arguments of `java`. Workers inherit `env`."""

    def __init__(self, mock: bool = False, env: dict[str, str] | None = None, prefix: str = "millrace-connect-") -> None:
        real_home = None if mock else kafka_home()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix=prefix))
        self.data = self.directory / "state"
        self.home = real_home or self.directory / "kafka"
        self.env = {**os.environ, **(env or {})}
        if mock:
            (self.home / "libs").mkdir(parents=True)
            (self.home / "libs/connect-runtime-4.3.1.jar").touch()
            worker = shlex.join([sys.executable, "-B", str(HERE / "mock_worker.py")])
            self.replace_java(f'[ "$1" = --version ] && exec echo openjdk 17\nexec {worker} "$@"')

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def replace_java(self, script: str) -> None:
        java = self.directory / "jdk/bin/java"
        java.parent.mkdir(parents=True, exist_ok=True)
        java.write_text(f"#!/bin/sh\n{script}\n")
        java.chmod(0o755)
        self.env["JAVA_HOME"] = str(java.parents[1])

    def run(self, *arguments: object, check: bool = True, input: str | None = None) -> subprocess.CompletedProcess[str]:
        """Runs `millrace` on this cluster."""
        command = [str(word) for word in ((BINARIES / "millrace").absolute(), *arguments, "--data-dir", self.data)]
        done = subprocess.run(command, env=self.env, cwd=self.directory, input=input, capture_output=True, text=True,
                              timeout=WAIT_SECONDS_MAX, check=False)
        if check and done.returncode != 0:
            raise AssertionError(f"{shlex.join(command)} exited {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def manifests(self, *objects: Json) -> str:
        """Writes the objects to a new file, and returns its path."""
        with tempfile.NamedTemporaryFile("w", suffix=".yaml", dir=self.directory, delete=False) as file:
            file.write("\n---\n".join(json.dumps(one, ensure_ascii=False) for one in objects))
        return file.name

    def up(self, *objects: Json) -> Self:
        """Starts one broker, unless the objects have a KafkaCluster. Applies the other objects without waiting for them."""
        clusters = [one for one in objects if one["kind"] == "KafkaCluster"] or [cluster()]
        self.run("local", "up", "--detach", "--kafka-home", self.home, "-f", self.manifests(*clusters))
        if objects:
            self.apply(*objects)
        return self

    def down(self) -> None:
        self.run("local", "down")

    def close(self) -> None:
        self.down()
        shutil.rmtree(self.directory)

    def apply(self, *objects: Json, check: bool = True) -> subprocess.CompletedProcess[str]:
        return self.run("apply", "-f", self.manifests(*objects), check=check)

    def delete(self, kind: str, name: str, namespace: str = "default") -> None:
        self.run("delete", kind, name, "-n", namespace)

    def folder(self, kind: str, namespace: str = "default") -> pathlib.Path:
        plural = kind.lower().replace("policy", "policie") + "s"
        return self.data / "api/objects" / (f"kafka{plural}" if plural.startswith("connect") else plural) / namespace

    def get(self, kind: str, name: str, namespace: str = "default") -> Any:
        """Returns None if the object does not exist. Reads its file, so polling is cheap."""
        try:
            return json.loads((self.folder(kind, namespace) / f"{name}.json").read_text())["object"]
        except FileNotFoundError:
            return None

    def all(self, kind: str, namespace: str = "default") -> list[Json]:
        return [one for file in sorted(self.folder(kind, namespace).glob("*.json")) if (one := self.get(kind, file.stem, namespace))]

    def wait_for(self, kind: str, name: str, reason: str | Callable[[Json], object], namespace: str = "default",
                 seconds_max: float = WAIT_SECONDS_MAX) -> Any:
        """Returns the object once its condition Ready has the reason, or once the function accepts it."""
        def reached() -> Any:
            one = self.get(kind, name, namespace)
            return one and (reason(one) if callable(reason) else ready(one).get("reason") == reason) and one

        return until(reached, lambda: f"{kind} {name} is {reason}: {(self.get(kind, name, namespace) or {}).get('status')}", seconds_max, 0.1)

    def status(self) -> Any:
        return json.loads(self.run("local", "status", "-o", "json").stdout)

    @property
    def bootstrap(self) -> str:
        return str(self.status()["clusters"][0]["bootstrap"])

    def revision(self) -> int:
        """Increases with each change of any object."""
        return int((self.data / "api/revision").read_text())

    def operator_pid(self) -> int:
        return int(json.loads((self.data / "up.json").read_text())["pid"])

    def _annotation(self, name: str, connect: str, n: int) -> Any:
        pod = self.wait_for("Pod", f"{connect}-connect-{n}", lambda pod: name in pod["metadata"].get("annotations", {}))
        return json.loads(pod["metadata"]["annotations"][name])

    def worker_pid(self, connect: str = "etl", n: int = 0) -> int:
        """Waits until the worker has a process."""
        return int(self._annotation("millrace.dev/local-pid", connect, n))

    def rest_port(self, connect: str = "etl", n: int = 0) -> int:
        return int(self._annotation("millrace.dev/local-ports", connect, n)["rest"])

    def rest(self, method: str, path: str, body: Any = None, connect: str = "etl", n: int = 0) -> Any:
        """Returns the JSON of the worker's response, or None if it is empty. An error has `error_code`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.rest_port(connect, n), timeout=WAIT_SECONDS_MAX)
        try:
            connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
            return json.loads(connection.getresponse().read() or "null")
        finally:
            connection.close()

    def events(self, name: str | None = None, namespace: str = "default") -> list[Json]:
        return [event for event in self.all("Event", namespace) if name in (None, event["regarding"]["name"])]

    def operator_log(self) -> str:
        return (self.data / "up.log").read_text(errors="replace")

    def worker_log(self, connect: str = "etl", n: int = 0) -> str:
        """Includes the part that has been rotated."""
        files = sorted((self.data / "logs/default").glob(f"{connect}-connect-{n}.log*"), reverse=True)
        return "".join(file.read_text(errors="replace") for file in files)
