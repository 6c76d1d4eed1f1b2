"""deploy/kubernetes/autoscaler-hpa.yaml: Kubernetes' own autoscaler sets the number of brokers by their utilization.

The test states a tiny network capacity, so that the brokers' own heartbeats saturate it, and no load is needed.
"""

import json
import unittest

from tests.kubernetes.kubectl import RESOURCES, TOP, apply, condition, get, kubectl, share_operator, until

NAMESPACE = "hpa"
SECONDS_MAX = 240
QUERY = f"/apis/external.metrics.k8s.io/v1beta1/namespaces/{NAMESPACE}/millrace_cluster_utilization_ratio?labelSelector=cluster="


def explain():
    return kubectl("-n", NAMESPACE, "describe", "kafkacluster,hpa") + kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=30", check=False)


def patch(kind, spec):
    kubectl("-n", NAMESPACE, "patch", kind, "orders", "--type=merge", "-p", json.dumps({"spec": spec}))


def runs(brokers):
    cluster = get("kafkacluster", "orders", NAMESPACE)
    counts = cluster["spec"]["replicas"], cluster.get("status", {}).get("replicas"), cluster.get("status", {}).get("readyReplicas")
    return counts == (brokers,) * 3 and condition(cluster, "Ready").get("status") == "True"


class Autoscaler(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        share_operator(**{"metrics.external.enabled": "true"})
        kubectl("create", "namespace", NAMESPACE)
        cls.addClassCleanup(kubectl, "delete", "namespace", NAMESPACE, "--timeout=120s")
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": "orders", "namespace": NAMESPACE},
               "spec": {"replicas": 3, "resources": RESOURCES, "storage": {"type": "persistent-claim", "size": "1Gi", "deleteClaim": True},
                        "autoscaling": {"mode": "Advise", "networkCapacity": "10"}}})
        until(lambda: runs(3), explain, SECONDS_MAX)
        until(lambda: kubectl("get", "--raw", QUERY + "orders", check=False), explain, SECONDS_MAX)

    def test_a_saturated_cluster_grows_and_an_idle_one_shrinks(self):
        manifest = (TOP / "deploy/kubernetes/autoscaler-hpa.yaml").read_text()
        self.assertIn("maxReplicas: 6", manifest)
        kubectl("-n", NAMESPACE, "apply", "-f", "-", text=manifest.replace("maxReplicas: 6", "maxReplicas: 4"))
        until(lambda: runs(4), explain, SECONDS_MAX)

        patch("kafkacluster", {"autoscaling": {"networkCapacity": "1G"}})
        patch("hpa", {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 0, "policies": [{"type": "Pods", "value": 1, "periodSeconds": 15}]}}})
        until(lambda: runs(3), explain, SECONDS_MAX)

    def test_a_mistyped_cluster_is_named(self):
        with self.assertRaisesRegex(AssertionError, f"NotFound.*KafkaCluster {NAMESPACE}/order does not exist"):
            kubectl("get", "--raw", QUERY + "order")


if __name__ == "__main__":
    unittest.main()
