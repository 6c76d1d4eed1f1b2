"""A namespace with Kafka Connect workers, which run the images of connect_images/build.py."""

import base64
import json
import os
import pathlib
import re
import tempfile
import time
from collections.abc import Callable
from typing import Any

from tests.kubernetes.kubectl import RESOURCES, TOP, condition, get, kubectl, run, until

from tests.support.harness import BINARIES, show, skip

Json = dict[str, Any]

SECONDS_MAX = 420
PAGE = (TOP / "docs/guides/connectors.md").read_text()
WORKER_IMAGE = "millrace-test/worker:1"
# What the tests add to each KafkaConnect. The options of the JVM save CPU time. kill_worker() needs the shared namespace,
# because a container cannot kill its first process.
WORKERS = {"image": WORKER_IMAGE, "resources": {"requests": {"cpu": "100m", "memory": "512Mi"}}, "rollout": {"canarySeconds": 1},
           "jvmOptions": ["-Xms256m", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=5", "-XX:+UseSerialGC"],
           "template": {"pod": {"spec": {"shareProcessNamespace": True, "terminationGracePeriodSeconds": 20}}}}
PLUGIN_IMAGES = {"postgres": "millrace-test/debezium:1", "file": "millrace-test/file:1"}

if not any(WORKER_IMAGE in json.dumps(node["status"].get("images")) for node in get("nodes")):
    skip("the nodes lack the images of tests/kubernetes/connect_images/build.py")


def blocks(heading: str, language: str = "sh") -> list[str]:
    """The guide's code blocks between a heading and the next one."""
    section = re.split(r"\n##+ ", PAGE.split(f"## {heading}\n", 1)[1])[0]
    return re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)


def resource(kind: str, name: str, /, **spec: Any) -> Json:
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def cluster(**spec: Any) -> Json:
    return resource("KafkaCluster", "orders", resources=RESOURCES, rollout={"canarySeconds": 1},
                    storage={"type": "persistent-claim", "size": "1Gi", "deleteClaim": True}, **spec)


def with_test_images(manifests: str) -> list[Json]:
    lines = kubectl("patch", "--local", "-f", "-", "--type=merge", "-p", "{}", "-o", 'jsonpath={@}{"\\n"}', text=manifests)
    objects = [json.loads(line) for line in lines.splitlines()]
    for one in objects:
        if one["kind"] == "KafkaConnect":
            one["spec"].update(WORKERS)
            one["spec"]["config"]["plugin.discovery"] = "service_load"  # which starts faster
            for plugin in one["spec"]["plugins"]:
                plugin["image"] = PLUGIN_IMAGES[plugin["name"]]
    return objects


def as_yaml(*objects: Json) -> str:
    return "".join(f"---\n{json.dumps(one)}\n" for one in objects)


def acl_for(missing: str) -> Json:
    """The rule of a KafkaUser that grants exactly one entry of status.missingAcls."""
    match = re.fullmatch(r"(.+) on (topic|group|transactional ID)(s with the prefix)? (\S+)", missing)
    assert match, missing
    return {"operations": match[1].split(", "),
            "resource": {"type": match[2].replace(" ID", "Id"), "name": match[4], "patternType": "prefix" if match[3] else "literal"}}


class Namespace:
    """It enforces the restricted Pod Security Standard, and is deleted at the end of a `with` block."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.statuses: set[str] = set()  # all that get() has seen
        self.temporary = tempfile.TemporaryDirectory(prefix="millrace-connect-")
        self.directory = pathlib.Path(self.temporary.name)
        config = json.loads(kubectl("config", "view", "--minify", "--flatten", "-o", "json"))
        config["contexts"][0]["context"]["namespace"] = name
        (self.directory / "kubeconfig").write_text(json.dumps(config))

    def __enter__(self) -> "Namespace":
        metadata = {"name": self.name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
        kubectl("create", "-f", "-", text=json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}))
        return self

    def __exit__(self, *_: object) -> None:
        self.temporary.cleanup()
        self.delete()

    def delete(self) -> None:
        kubectl("delete", "namespace", self.name, "--ignore-not-found", "--timeout=280s")

    def kubectl(self, *words: str, **options: Any) -> str:
        return str(kubectl("-n", self.name, *words, **options))

    def shell(self, script: str) -> str:
        """Runs commands of the guide, with this namespace as the current one."""
        try:
            return str(run("env", "-C", self.directory, f"KUBECONFIG={self.directory}/kubeconfig", f"PATH={BINARIES.resolve()}:{os.environ['PATH']}",
                           "bash", "-euo", "pipefail", "-c", script))
        except Exception:
            self.explain()
            raise

    def apply(self, *objects: Json) -> None:
        self.kubectl("apply", "-f", "-", text=as_yaml(*objects))

    def patch(self, kind: str, name: str, **spec: Any) -> None:
        self.kubectl("patch", kind, name, "--type=merge", "-p", json.dumps({"spec": spec}))

    def request(self, action: str, kind: str, name: str) -> None:
        self.kubectl("annotate", kind, name, f"millrace.dev/{action}={time.time_ns()}", "--overwrite")

    def get(self, kind: str, name: str) -> Json:
        one = {"status": {}, **(get(kind, name, self.name) or {})}
        self.statuses.add(json.dumps(one["status"]))
        return one

    def status(self, kind: str, name: str) -> Json:
        return dict(self.get(kind, name)["status"])

    def secret(self, name: str) -> dict[str, str]:
        return {key: base64.b64decode(value).decode(errors="replace") for key, value in self.get("secret", name)["data"].items()}

    def pods(self, prefix: str) -> set[str]:
        """Their UIDs."""
        return {pod["metadata"]["uid"] for pod in get("pods", namespace=self.name) if pod["metadata"]["name"].startswith(prefix)}

    def explain(self) -> str:
        statuses = [f"{one['kind']} {one['metadata']['name']}: {json.dumps(one.get('status'))}"
                    for one in get("kafkaconnects,kafkaconnectors,kafkausers,hpa", namespace=self.name)]
        logs = self.kubectl("logs", "-l", "millrace.dev/connect", "--all-containers", "--prefix", "--tail=40", "--ignore-errors", check=False)
        return str(show("\n".join([logs, *self.kubectl("events").splitlines()[-30:], *statuses, self.kubectl("get", "kafkaclusters,pods")])))

    def until(self, holds: Callable[[], Any], what: str) -> Any:
        return until(holds, lambda: f"{what} {self.explain()}", SECONDS_MAX, 1)

    def ready(self, kind: str, name: str) -> Json:
        """The condition Ready, if it describes the current spec."""
        one = self.get(kind, name)
        return dict(condition(one, "Ready")) if one["status"].get("observedGeneration") == one["metadata"]["generation"] else {}

    def settle(self, kind: str, name: str) -> None:
        self.until(lambda: self.ready(kind, name).get("status") == "True", f"{kind} {name} is ready")

    def wait_for(self, kind: str, name: str, reason: str) -> Json:
        return dict(self.until(lambda: (ready := self.ready(kind, name)).get("reason") == reason and ready, f"{kind} {name} reports {reason}"))

    def grant_missing_acls(self, user: str, kind: str, name: str) -> list[str]:
        self.wait_for(kind, name, "MissingAcls")
        missing = self.status(kind, name)["missingAcls"]
        self.patch("kafkauser", user, acls=[*self.get("kafkauser", user)["spec"].get("acls", []), *map(acl_for, missing)])
        self.settle("kafkauser", user)
        return list(missing)

    def kill_worker(self, pod: str) -> None:
        def end() -> Json:
            return dict(self.get("pod", pod)["status"]["containerStatuses"][0]["lastState"].get("terminated", {}))
        before = end()
        self.kubectl("exec", pod, "-c", "connect", "--", "sh", "-c", "kill -KILL $(busybox pidof java)", check=False)  # The shell may end with it.
        self.until(lambda: (now := end()) != before and now.get("exitCode") == 137, f"{pod} has been killed")
