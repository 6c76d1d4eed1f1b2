"""What 10,000 KafkaTopics and 10,000 KafkaUsers cost the operator on Kubernetes, for bench.py.

KUBECONFIG must name a cluster whose nodes have the image of `./dev image`. The operator has the chart's default values.
"""

import contextlib
import json
import os
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

NAME = "resources"  # of the namespace and the KafkaCluster
COUNT = 10_000  # of each kind
WRITERS = 4
REST_SECONDS = 240  # two periods of a KafkaUser
SCRAPE_SECONDS = 30
LOOK_SECONDS = 0.1
CALM_PERCENT = 15  # of a core, for the operator
WAIT_SECONDS_MAX = 1800

Json = dict[str, Any]


def manifest(kind: str, name: str, **spec: object) -> Json:
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": NAME}, "spec": spec}


def topic(name: str, replicas: int = 3) -> Json:
    return manifest("KafkaTopic", name, clusterRef={"name": NAME}, partitions=1, replicas=replicas, config={"retention.ms": 86_400_000})


def user(name: str) -> Json:
    acls = [{"resource": {"type": "topic", "name": name}, "operations": ["Read", "Write"]},
            {"resource": {"type": "group", "name": name}, "operations": ["Read"]}]
    return manifest("KafkaUser", name, clusterRef={"name": NAME}, authentication=[{"type": "scram-sha-512"}], acls=acls)


class Installation:
    """The operator, and a secure cluster of three brokers in a namespace of its own."""

    def __init__(self) -> None:
        from tests.kubernetes import kubectl  # it ends the program without a Kubernetes cluster

        self.kube = kubectl

    def start(self) -> None:
        self.kube.install_operator()
        self.kube.kubectl("create", "namespace", NAME)
        listener = {"name": "tls", "port": 9093, "type": "internal", "tls": True, "authentication": [{"type": "scram-sha-512"}]}
        self.kube.apply(manifest("KafkaCluster", NAME, replicas=3, storage={"type": "persistent-claim", "size": "5Gi"}, listeners=[listener],
                                 authorization={"enabled": True}, resources=self.kube.RESOURCES))
        self.wait(lambda: self.is_ready("kafkacluster", NAME))

    def remove(self) -> None:
        self.kube.kubectl("delete", "namespace", NAME, "--wait=false")
        self.wait(lambda: not self.kube.get("namespace", NAME), pause_seconds=5)

    def wait(self, is_done: Callable[[], object], pause_seconds: float = LOOK_SECONDS) -> None:
        self.kube.until(is_done, lambda: self.kube.kubectl("get", "pods", "--all-namespaces"), WAIT_SECONDS_MAX, pause_seconds)

    def is_ready(self, kind: str, name: str) -> bool:
        return bool(self.kube.condition(self.kube.get(kind, name, NAME), "Ready").get("status") == "True")

    def operator_pod(self) -> Json:
        pods: list[Json] = [pod for pod in self.kube.get("pods", namespace="millrace") if "deletionTimestamp" not in pod["metadata"]]
        return pods[0]

    def metrics(self) -> dict[str, float]:
        """Empty while the operator does not answer."""
        path = f"/api/v1/namespaces/millrace/pods/{self.operator_pod()['metadata']['name']}:8080/proxy/metrics"
        lines = self.kube.kubectl("get", "--raw", path, check=False).splitlines()
        return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))}

    def usage(self) -> tuple[float, float]:
        """The operator's requests to the API server and its CPU seconds so far."""
        metrics = self.metrics()
        return sum(value for name, value in metrics.items() if name.startswith("millrace_operator_api_calls_total")), metrics["process_cpu_seconds_total"]

    def memory_mib(self, namespace: str, pod: str, field: str) -> float:
        status = self.kube.kubectl("--namespace", namespace, "exec", pod, "--", "cat", "/proc/1/status")
        return int(re.findall(rf"^{field}:\s*(\d+)", status, re.MULTILINE)[0]) / 1024

    def operator_mib(self, field: str) -> float:
        pod = self.operator_pod()
        assert pod["status"]["containerStatuses"][0]["restartCount"] == 0, pod["status"]
        return self.memory_mib("millrace", pod["metadata"]["name"], field)

    def await_calm(self) -> None:
        def is_calm() -> bool:
            (_, before), begin = self.usage(), time.monotonic()
            time.sleep(5)
            return (self.usage()[1] - before) / (time.monotonic() - begin) * 100 < CALM_PERCENT

        self.wait(is_calm)

    def create(self, manifests: list[Json]) -> None:
        self.kube.kubectl("create", "--validate=false", "--filename=-", text="\n".join(map(json.dumps, manifests)))

    def fill(self, count: int) -> dict[str, float]:
        manifests = [make(f"r{number}") for make in (topic, user) for number in range(count)]
        begin = time.monotonic()
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(self.create, (manifests[first:first + 500] for first in range(0, len(manifests), 500))))
        ready = [f'millrace_operator_resources{{kind="{kind}",ready="true"}}' for kind in ("KafkaTopic", "KafkaUser")]
        self.wait(lambda: min(map(self.metrics().get, ready, (0, 0))) >= count, pause_seconds=5)
        return {"all are ready s": time.monotonic() - begin, "operator's peak while they are created MiB": self.operator_mib("VmHWM")}

    def restart_operator(self) -> dict[str, float]:
        """A new operator lists all resources, and reconciles each of them."""
        self.kube.kubectl("--namespace", "millrace", "delete", "pod", self.operator_pod()["metadata"]["name"])
        self.wait(lambda: self.metrics().get('millrace_operator_reconciliations_total{kind="KafkaCluster",outcome="ok"}'), pause_seconds=1)
        self.await_calm()
        return {"operator's peak after its restart MiB": self.operator_mib("VmHWM")}

    def rest(self) -> dict[str, float]:
        (requests, cpu), begin = self.usage(), time.monotonic()
        for _ in range(REST_SECONDS // SCRAPE_SECONDS):
            time.sleep(SCRAPE_SECONDS)
            requests_now, cpu_now = self.usage()
        seconds = time.monotonic() - begin
        return {"at rest: API requests/s": (requests_now - requests) / seconds, "at rest: operator's CPU % of a core": (cpu_now - cpu) / seconds * 100,
                "at rest: operator MiB": self.operator_mib("VmRSS"), "at rest: broker MiB": self.memory_mib(NAME, f"{NAME}-kafka-0", "VmRSS")}

    def kill_broker(self, number: int) -> dict[str, float]:
        """Removes a broker's pod by force. As soon as the status shows that, it creates a KafkaTopic."""
        (requests, cpu), name = self.usage(), f"new-{os.urandom(4).hex()}"
        self.kube.kubectl("--namespace", NAME, "delete", "pod", f"{NAME}-kafka-{number}", "--force", "--grace-period=0")
        begin = time.monotonic()

        def seconds_until(is_done: Callable[[], object]) -> float:
            self.wait(is_done)
            return time.monotonic() - begin

        figures = {"the status shows it s": seconds_until(lambda: not self.is_ready("kafkacluster", NAME))}
        with ThreadPoolExecutor() as pool:
            healed = pool.submit(seconds_until, lambda: self.is_ready("kafkacluster", NAME))
            self.create([topic(name, replicas=2)])
            figures["a new topic is ready s"] = seconds_until(lambda: self.is_ready("kafkatopic", name))
            figures["the cluster is ready s"] = healed.result()
        self.kube.kubectl("--namespace", NAME, "delete", "kafkatopic", name)
        self.await_calm()
        requests_now, cpu_now = self.usage()
        figures |= {"API requests": requests_now - requests, "operator's CPU s": cpu_now - cpu}
        return {f"killed broker: {figure}": value for figure, value in figures.items()}


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    """`wanted` may be another number of each kind. Only the kills have several rounds."""
    if "resources" not in names:
        return
    count = int(wanted) if wanted.isdigit() else COUNT

    def named(prefix: str, figures: dict[str, float]) -> dict[str, float]:
        return {f"{prefix} topics and users: {figure}": value for figure, value in figures.items()}

    with contextlib.ExitStack() as stack:
        installation = Installation()
        stack.callback(installation.remove)
        installation.start()
        for number in range(rounds):
            yield named("no", installation.kill_broker(number % 3))
        yield named(f"{count:,}", installation.fill(count))
        yield named(f"{count:,}", installation.restart_operator())
        yield named(f"{count:,}", installation.rest())
        for number in range(rounds):
            yield named(f"{count:,}", installation.kill_broker(number % 3))
