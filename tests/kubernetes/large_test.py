"""A cluster of ten brokers in three zones restarts in groups. Applications see no error."""

import time
import unittest

from tests.kubernetes.kubectl import RESOURCES, apply, condition, get, install_operator, kubectl, until

from tests.support import history

NAME = "large"
BROKERS = 10
READY_SECONDS_MAX = 180
ROLL_SECONDS_MAX = 240  # on a busy machine; the test prints the time


def change(**config):
    listeners = [{"name": "plain", "port": 9092, "type": "internal"}, {"name": "public", "port": 9094, "type": "nodeport"}]
    spec = {"replicas": BROKERS, "storage": {"type": "persistent-claim", "size": "1Gi"}, "listeners": listeners,
            "rack": {"topologyKey": "topology.kubernetes.io/zone"}, "resources": RESOURCES, "config": config, "rollout": {"canarySeconds": 1}}
    apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": NAME}, "spec": spec})


def cluster():
    return get("kafkacluster", NAME)


def bootstrap():
    return next(one["bootstrapServers"] for one in cluster()["status"]["listeners"] if one["name"] == "public")


def explain():
    """What the restart waits for. The most useful part is first, because reports of tests get cut."""
    now = cluster()
    lines = [f"{one['rule']} since {one.get('since')}: {one['message']}" for one in now["status"].get("rollout", {}).get("blockedBy", [])]
    lines += [str(now["status"].get("rollout", {}).get("progress")), condition(now, "Ready").get("message", "")]
    for pod in get("pods"):
        if "deletionTimestamp" in pod["metadata"] or condition(pod, "Ready").get("status") != "True":
            lines += [pod["metadata"]["name"], kubectl("logs", pod["metadata"]["name"], "--tail=5", check=False)]
    return "\n".join([*lines, kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=10", check=False), kubectl("get", "pods")])


def settle(seconds_max):
    def is_settled():
        now = cluster()
        ready = condition(now, "Ready")
        return ready.get("status") == "True" and ready.get("observedGeneration") == now["metadata"]["generation"]
    until(is_settled, explain, seconds_max)


class Large(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        install_operator()
        cls.addClassCleanup(kubectl, "delete", "pvc", "-l", f"millrace.dev/cluster={NAME}", "--wait=false")
        cls.addClassCleanup(kubectl, "delete", "kafkacluster", NAME, "--timeout=120s")
        change()
        settle(READY_SECONDS_MAX)

    @unittest.skipIf(len(get("nodes")) < 3, "needs three nodes")
    def test_ten_brokers_restart_in_groups_and_no_client_sees_an_error(self):
        with history.traffic("roll", 6, bootstrap, explain) as told:
            begin = time.monotonic()
            change(**{"auto.create.topics.enable": False})
            settle(ROLL_SECONDS_MAX)
            print(f"{BROKERS} brokers have restarted after {time.monotonic() - begin:.1f} s", flush=True)
            self.assertLess(told.longest(), 5)


if __name__ == "__main__":
    unittest.main()
