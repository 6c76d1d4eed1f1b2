"""The operator of the latest release is upgraded in the middle of a rollout."""

import json
import os
import time
import unittest
from typing import Any

from tests.kubernetes.connect_support import WORKER_IMAGE
from tests.kubernetes.game_day import old_release
from tests.kubernetes.kubectl import IMAGE, RESOURCES, TOP, apply, condition, get, helm, install_operator, kubectl, until

NAMESPACE = f"upgrade-{os.getpid()}"
OLD_IMAGE = f"millrace:{old_release.LATEST}"
SECONDS_MAX = 300
QUIET_SECONDS = 40  # longer than the time between two reconciliations
STORAGE = {"type": "persistent-claim", "size": "1Gi", "deleteClaim": True}
RESOURCES_TO_CREATE = {
    ("KafkaCluster", "idle"): {"replicas": 1, "resources": RESOURCES, "storage": STORAGE},
    ("KafkaCluster", "busy"): {"replicas": 3, "resources": RESOURCES, "storage": STORAGE, "rollout": {"canarySeconds": 40}},
    ("KafkaConnect", "etl"): {"clusterRef": {"name": "idle"}, "replicas": 1, "image": WORKER_IMAGE},
    ("KafkaTopic", "orders"): {"clusterRef": {"name": "busy"}, "partitions": 3, "replicas": 3},
}


def pods(prefix: str = "") -> dict[str, Any]:
    return {pod["metadata"]["uid"]: pod for pod in get("pods", namespace=NAMESPACE) if pod["metadata"]["name"].startswith(prefix)}


def changed() -> set[str]:
    return {uid for uid, pod in pods("busy").items() if "limits" in pod["spec"]["containers"][0]["resources"]}


def are_all_settled() -> bool:
    return all(condition(one, "Ready").get("status") == "True" and condition(one, "Ready")["observedGeneration"] == one["metadata"]["generation"]
               and not condition(one, "Reconciling") for one in (get(kind.lower(), name, NAMESPACE) for kind, name in RESOURCES_TO_CREATE))


def explain() -> str:
    return kubectl("-n", NAMESPACE, "get", "kafkaclusters,kafkaconnects,kafkatopics,pods,events", "-o", "wide", check=False)


class OperatorUpgrade(unittest.TestCase):
    def test_it_finishes_the_rollout_and_restarts_no_other_pod(self) -> None:
        self.addCleanup(install_operator)
        helm(old_release.chart(old_release.LATEST), OLD_IMAGE)
        kubectl("create", "namespace", NAMESPACE)
        self.addCleanup(kubectl, "delete", "namespace", NAMESPACE, "--timeout=280s")
        for (kind, name), spec in RESOURCES_TO_CREATE.items():
            apply({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec})
        until(are_all_settled, explain, SECONDS_MAX)
        untouched = pods().keys() - pods("busy").keys()
        self.assertEqual(len(untouched), 2)

        kubectl("-n", NAMESPACE, "patch", "kafkacluster", "busy", "--type=merge", "-p", json.dumps({"spec": {"resources": {"limits": {"cpu": "2"}}}}))
        seen = until(changed, explain, SECONDS_MAX)
        helm(TOP / "helm/millrace", IMAGE, "--reset-then-reuse-values")
        until(lambda: {pod["spec"]["containers"][0]["image"] for pod in get("pods", namespace="millrace")} == {IMAGE}, explain, SECONDS_MAX)
        self.assertLess(len(changed()), 3, "the old operator has finished the rollout")

        def is_finished() -> bool:
            seen.update(changed())
            return len(changed()) == 3 and are_all_settled()
        until(is_finished, explain, SECONDS_MAX)
        time.sleep(QUIET_SECONDS)
        self.assertEqual(len(seen), 3, "each broker restarts once\n" + explain())
        self.assertEqual(pods().keys(), untouched | seen, explain())
        self.assertEqual({pod["spec"]["containers"][0]["image"] for pod in pods("busy").values()}, {OLD_IMAGE})
        self.assertTrue(are_all_settled(), explain())


if __name__ == "__main__":
    unittest.main()
