"""Random acts of users, administrators and machines on one KafkaCluster, with clients that never stop. No acknowledged
record is lost, duplicated or changed, and the cluster is as specified in the end.

At first the acts take away only one broker at a time, and no application sees an error. Runs of more than a minute go on
with acts that cause outages, such as deleting all pods. Consumers may then see errors, and the producer waits.

MILLRACE_SEED repeats the choices of a run. MILLRACE_SOAK_SECONDS sets its length (default 60).
"""

import os
import random
import time
import unittest

from tests.kubernetes.kubectl import apply, condition, get, install_operator, kubectl, until

from tests.support import history

NAME = "soak"
PARTITIONS = 6
BROKERS_MIN, BROKERS_MAX = 3, 5
PAUSE_SECONDS_MAX = 15     # between two acts, so that they overlap
SETTLED_SECONDS_MAX = 300  # after the last act
SECONDS = float(os.environ.get("MILLRACE_SOAK_SECONDS", 60))
GENTLE_SECONDS = min(SECONDS, max(60, SECONDS / 4))


def cluster():
    return get("kafkacluster", NAME)


def bootstrap():
    return next(one["bootstrapServers"] for one in cluster()["status"]["listeners"] if one["name"] == "public")


def pods():
    return [pod["metadata"]["name"] for pod in get("pods") if pod["metadata"]["labels"].get("millrace.dev/cluster") == NAME]


def is_settled():
    now = cluster()
    ready = condition(now, "Ready")
    return (ready.get("status") == "True" and ready.get("observedGeneration") == now["metadata"]["generation"]
            and condition(now, "Progressing").get("reason") == "UpToDate" and len(pods()) == now["spec"]["replicas"])


def is_whole():
    """The status alone may be old, because acts also kill the operator."""
    brokers = [pod for pod in get("pods") if pod["metadata"]["labels"].get("millrace.dev/cluster") == NAME]
    return all(condition(pod, "Ready").get("status") == "True" and "deletionTimestamp" not in pod["metadata"] for pod in brokers) and is_settled()


def explain():
    return kubectl("get", "kafkacluster", NAME, "-o", "yaml") + kubectl("get", "pods", "-o", "wide") + kubectl(
        "-n", "millrace", "logs", "deploy/millrace", "--tail=50", check=False)


class Acts:
    """Each method is one act. Its name is printed."""

    def __init__(self, dice):
        self.dice = dice
        self.spec = {"replicas": 3, "storage": {"type": "persistent-claim", "size": "1Gi"}, "config": {}, "rollout": {"canarySeconds": 1},
                     "listeners": [{"name": "plain", "port": 9092, "type": "internal"}, {"name": "public", "port": 9094, "type": "nodeport"}]}
        self.count = 0
        self.is_gentle = True

    def apply(self):
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": NAME}, "spec": self.spec})

    def any(self):
        names = [name for name in vars(Acts) if name.startswith("do_")]
        self.count += 1
        act = self.dice.choice(names)
        print(f"{self.count}: {act[3:].replace('_', ' ')}", flush=True)
        getattr(self, act)()

    def go_on_for(self, seconds, told):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.any()
            time.sleep(self.dice.uniform(0, PAUSE_SECONDS_MAX))
            assert not told.wrong, f"{told.wrong}\n{explain()}"
        until(is_whole, explain, SETTLED_SECONDS_MAX)

    def delete_a_pod(self, *options):
        if self.is_gentle:
            until(is_whole, explain, SETTLED_SECONDS_MAX)
        if names := pods():
            kubectl("delete", "pod", self.dice.choice(names), *options, "--wait=false", check=False)

    def do_change_the_number_of_brokers(self):
        self.spec["replicas"] = self.dice.randint(BROKERS_MIN, BROKERS_MAX)
        self.apply()

    def do_ask_for_a_restart(self):
        kubectl("annotate", "kafkacluster", NAME, f"millrace.dev/restart={self.count}", "--overwrite")

    def do_change_a_property_that_needs_restarts(self):
        self.spec["config"]["auto.create.topics.enable"] = self.dice.random() < 0.5
        self.apply()

    def do_change_a_property_of_running_brokers(self):
        self.spec["config"]["log.retention.hours"] = self.dice.randint(100, 200)
        self.apply()

    def do_kill_a_broker(self):
        self.delete_a_pod("--grace-period=0", "--force")

    def do_stop_a_broker(self):
        self.delete_a_pod()

    def do_kill_the_operator(self):
        kubectl("-n", "millrace", "delete", "pod", "--all", "--grace-period=0", "--force", "--wait=false")

    def do_drain_a_node(self):
        node = self.dice.choice(get("nodes"))["metadata"]["name"]
        try:
            kubectl("drain", node, f"--pod-selector=millrace.dev/cluster={NAME}", "--delete-emptydir-data", "--timeout=30s", check=False)
        finally:
            kubectl("uncordon", node)

    def do_delete_an_object_of_the_cluster(self):
        kind = self.dice.choice(["statefulset", "configmap", "poddisruptionbudget", "networkpolicy", *([] if self.is_gentle else ["service"])])
        cascade = "orphan" if self.is_gentle and kind == "statefulset" else "background"
        kubectl("delete", kind, "-l", f"millrace.dev/cluster={NAME}", f"--cascade={cascade}", "--wait=false", "--ignore-not-found")

    def do_make_or_delete_a_topic(self):
        name = f"soak-{self.dice.randrange(3)}"
        if get("kafkatopic", name):
            kubectl("delete", "kafkatopic", name, "--wait=false", "--ignore-not-found")
        else:
            apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": name},
                   "spec": {"clusterRef": {"name": NAME}, "partitions": 3, "replicas": 3}})


class Soak(unittest.TestCase):
    def test_random_acts_lose_no_record(self):
        seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        print(f"seed {seed} (repeat with MILLRACE_SEED={seed})", flush=True)
        dice = random.Random(seed)
        install_operator()
        self.addCleanup(kubectl, "delete", "pvc", "-l", f"millrace.dev/cluster={NAME}", "--wait=false")
        self.addCleanup(kubectl, "delete", "kafkacluster,kafkatopic", "--all", "--timeout=120s")
        acts = Acts(dice)
        acts.apply()
        until(is_whole, explain, SETTLED_SECONDS_MAX)
        has_outages = SECONDS > GENTLE_SECONDS
        with history.traffic("ledger", PARTITIONS, bootstrap, explain, **({"timeout_ms": 0} if has_outages else {})) as told:
            acts.go_on_for(GENTLE_SECONDS, told)
            if has_outages:
                print(f"outages begin; the longest time without an acknowledgement was {told.longest():.2f} s", flush=True)
                acts.is_gentle, told.expects_outages = False, True
                acts.go_on_for(SECONDS - GENTLE_SECONDS, told)
                ends = told.acks()
                until(lambda: all(done > end for done, end in zip(told.group.confirmed, ends)), explain, SETTLED_SECONDS_MAX)
                print(f"errors of consumers during outages: {dict(told.outage_errors)}", flush=True)


if __name__ == "__main__":
    unittest.main()
