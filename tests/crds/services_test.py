#!/usr/bin/env python3
"""The operator's Services for clients, as a real API server accepts them. No broker runs.

Needs millrace-operator, and etcd, kube-apiserver and kubectl, which cmake/install-tools installs. Without them, the
exit code is 77 (skipped).
"""
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
from tests.crds.api_server import api_server, install_crds, need_programs
from tests.support.harness import BINARIES, free_ports, skip, until

OPERATOR = BINARIES / "millrace-operator"
if not OPERATOR.exists():
    skip(f"{OPERATOR} is missing")
need_programs()

# Kubernetes picks random node ports, such as those for health checks, from 30086 upwards.
LISTENERS = [
    {"name": "plain", "port": 9092, "type": "internal"},
    {"name": "nodes", "port": 9094, "type": "nodeport", "service": {"nodePort": "{id+30000}"}, "bootstrap": {"nodePort": 30050}},
    {"name": "proxied", "port": 9095, "type": "clusterip", "advertised": {"host": "b{id}.example.com", "port": 443}},
    {"name": "public", "port": 9096, "type": "loadbalancer", "advertised": {"host": "b{id}.example.com"}, "bootstrap": {},
     "service": {"annotations": {"example.com/ip": "10.0.0.{id+4}"}, "loadBalancerSourceRanges": ["10.0.0.0/8"],
                 "externalTrafficPolicy": "Local", "allocateLoadBalancerNodePorts": False}},
]
TEMPLATE = {"service": {"spec": {"loadBalancerClass": "example.com/nlb", "sessionAffinity": "ClientIP"}}}


class Services(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        state = tempfile.TemporaryDirectory(prefix="millrace-services-")
        cls.addClassCleanup(state.cleanup)
        admin = cls.enterClassContext(api_server())
        cls.environment = dict(os.environ, KUBECONFIG=str(admin))
        # The operator must work without the definitions of all other kinds.
        install_crds(admin, TOP / "crds/kafkaclusters.yaml", TOP / "crds/kafkatopics.yaml")
        kubeconfig = cls.operator_kubeconfig(state.name)
        cls.log = open(os.path.join(state.name, "operator.log"), "w+")
        cls.addClassCleanup(cls.log.close)
        operator = subprocess.Popen([OPERATOR, "--kubeconfig", kubeconfig, "--leader-elect=false",
                                     "--http-listen", f"127.0.0.1:{free_ports(1)[0]}"], stdout=cls.log, stderr=cls.log)
        cls.addClassCleanup(operator.wait, 20)
        cls.addClassCleanup(operator.terminate)

    @classmethod
    def operator_kubeconfig(cls, _folder):
        return cls.environment["KUBECONFIG"]

    @classmethod
    def kubectl(cls, *words, text=None):
        done = subprocess.run(["kubectl", *map(str, words)], env=cls.environment, input=text, capture_output=True, text=True)
        if done.returncode != 0:
            raise AssertionError(f"kubectl {' '.join(map(str, words))}: {done.stdout}{done.stderr}")
        return done.stdout

    def get(self, kind, name):
        return json.loads(self.kubectl("get", kind, name, "-o", "json", "--ignore-not-found") or "{}")

    def service(self, name):
        return self.get("service", f"orders-kafka-{name}")

    def apply(self, listeners):
        self.kubectl("apply", "-f", "-", text=json.dumps(
            {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": "orders"},
             "spec": {"replicas": 2, "listeners": listeners, "template": TEMPLATE}}))

    def wait(self, condition, what):
        def evidence():
            self.log.flush()
            return f"{what}\n{pathlib.Path(self.log.name).read_text()[-4000:]}\n{self.get('kafkacluster', 'orders').get('status')}"
        return until(condition, evidence, 40)

    def test_listeners_get_their_services_and_changes_restart_nothing(self):
        self.apply(LISTENERS)
        made = self.wait(lambda: self.get("statefulset", "orders-kafka"), "the StatefulSet exists")
        # If the API server refuses a Service, the operator continues with the other objects and retries later.
        names = ["bootstrap", "proxied-1", *(f"{listener}-{name}" for listener in ("nodes", "public") for name in (0, 1, "bootstrap"))]
        self.wait(lambda: all(map(self.service, names)), "all Services exist")
        inside = self.service("bootstrap")["spec"]
        self.assertEqual((inside["type"], inside["sessionAffinity"], inside.get("loadBalancerClass")), ("ClusterIP", "ClientIP", None))
        self.assertEqual([self.service(f"nodes-{name}")["spec"]["ports"][0]["nodePort"] for name in (0, 1, "bootstrap")], [30000, 30001, 30050])
        self.assertEqual(self.service("proxied-1")["spec"]["type"], "ClusterIP")
        for name in (0, 1, "bootstrap"):
            spec = self.service(f"public-{name}")["spec"]
            self.assertEqual((spec["type"], spec["loadBalancerClass"], spec["loadBalancerSourceRanges"], spec["externalTrafficPolicy"]),
                             ("LoadBalancer", "example.com/nlb", ["10.0.0.0/8"], "Local"))
            self.assertNotIn("nodePort", spec["ports"][0])
        self.assertEqual(self.service("public-1")["metadata"]["annotations"]["example.com/ip"], "10.0.0.5")
        files = self.get("configmap", "orders-kafka-config")["data"]
        self.assertIn("PROXIED://b1.example.com:443,PUBLIC://b1.example.com:9096", files["advertised-1.yaml"])

        changed = json.loads(json.dumps(LISTENERS))
        changed[3]["service"] = {"loadBalancerClass": "example.com/other"}
        self.apply(changed)
        self.wait(lambda: "loadBalancerSourceRanges" not in self.service("public-1")["spec"], "the source ranges go")
        self.wait(lambda: "example.com/ip" not in self.service("public-1")["metadata"]["annotations"], "the annotation goes")
        self.assertEqual(self.service("public-1")["spec"]["loadBalancerClass"], "example.com/nlb")
        warned = self.wait(lambda: [one for one in self.get("kafkacluster", "orders").get("status", {}).get("conditions", [])
                                    if one["type"] == "Warning"], "a warning")
        self.assertEqual(warned[0]["reason"], "CannotChangeLoadBalancerClass")
        self.assertEqual(self.get("statefulset", "orders-kafka")["spec"]["template"], made["spec"]["template"])

    def test_the_log_says_that_connect_is_off(self):
        self.wait(lambda: "ignoring KafkaConnects" in pathlib.Path(self.log.name).read_text(), "a warning")


class ServicesWithFewerPermissions(Services):
    """All definitions exist, but of Millrace's kinds the operator may use only KafkaCluster and KafkaTopic."""

    @classmethod
    def operator_kubeconfig(cls, folder):
        cls.kubectl("apply", "-f", TOP / "crds")
        groups = sorted({version.rpartition("/")[0] for version in cls.kubectl("api-versions").split()} - {"millrace.dev"})
        rules = [{"apiGroups": [*groups, "monitoring.coreos.com", "gateway.networking.k8s.io"], "resources": ["*"], "verbs": ["*"]},
                 {"apiGroups": ["millrace.dev"], "resources": ["kafkaclusters", "kafkatopics", "*/status", "*/scale", "*/finalizers"], "verbs": ["*"]}]
        cls.kubectl("apply", "-f", "-", text=json.dumps(
            {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "operator"}, "rules": rules}))
        cls.kubectl("create", "serviceaccount", "operator")
        cls.kubectl("create", "clusterrolebinding", "operator", "--clusterrole=operator", "--serviceaccount=default:operator")
        config = json.loads(pathlib.Path(cls.environment["KUBECONFIG"]).read_text())
        config["users"][0]["user"]["token"] = cls.kubectl("create", "token", "operator").strip()
        path = pathlib.Path(folder, "kubeconfig")
        path.write_text(json.dumps(config))
        return path


if __name__ == "__main__":
    unittest.main()
