"""Mistakes of users, and faults of their clusters. The status describes each in one sentence, other objects are not
affected, and all works once the fault is corrected."""

import contextlib
import json
import os
import shlex
import time
import unittest

from tests.kubernetes.kubectl import apply, condition, get, install_operator, kubectl, run, until

from tests.support import history

SECONDS_MAX = 90
PLACE = "trouble"
API_AWAY_SECONDS = 60  # longer than a lease, a watch's timeout and a broker's session


def cluster(name, **spec):
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": name, "namespace": PLACE},
            "spec": {"replicas": 1, "storage": {"type": "ephemeral"}, "rollout": {"canarySeconds": 1}, **spec}}


def topic(name, **spec):
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": name, "namespace": PLACE},
            "spec": {"clusterRef": {"name": "good"}, **spec}}


def is_ready(kind, name):
    return condition(get(kind, name, namespace=PLACE), "Ready").get("status") == "True"


def complaint(name):
    return str((get("kafkacluster", name, namespace=PLACE) or {}).get("status", {}).get("rollout", {}).get("blockedBy", ""))


def uid_of_its_broker():
    return get("pod", "good-kafka-0", namespace=PLACE)["metadata"]["uid"]


def explain():
    return (kubectl("-n", PLACE, "get", "kafkaclusters,kafkatopics,pods,pvc,events") + kubectl("-n", PLACE, "get", "kafkaclusters", "-o", "yaml")
            + kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=30", check=False))


def api_switch():
    """The commands that stop the API server from answering, and let it continue."""
    commands = [shlex.split(os.environ.get(f"MILLRACE_TEST_API_{what}", "")) for what in ("OFF", "ON")]
    if not all(commands):
        raise unittest.SkipTest("MILLRACE_TEST_API_OFF and _ON are no commands that stop the API server and let it go on")
    return commands


def leaders():
    """The names of the operators that report to be active."""
    found = []
    for pod in get("pods", namespace="millrace"):
        name = pod["metadata"]["name"]
        told = kubectl("get", "--raw", f"/api/v1/namespaces/millrace/pods/{name}:8080/proxy/metrics", check=False)
        if "\nmillrace_operator_leader 1" in told:
            found.append(name)
    return found


class Trouble(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        install_operator()
        kubectl("create", "namespace", PLACE)
        cls.addClassCleanup(kubectl, "delete", "namespace", PLACE, "--timeout=90s")
        apply(cluster("good", listeners=[{"name": "public", "port": 9094, "type": "nodeport"}]))
        until(lambda: is_ready("kafkacluster", "good"), explain, SECONDS_MAX)

    def make(self, manifest):
        apply(manifest)
        self.addCleanup(kubectl, "-n", PLACE, "delete", manifest["kind"], manifest["metadata"]["name"], "--timeout=60s")

    def test_a_storage_class_that_does_not_exist_is_named(self):
        self.make(cluster("classless", storage={"type": "persistent-claim", "size": "1Gi", "class": "golden"}))
        until(lambda: "golden" in complaint("classless"), explain, SECONDS_MAX)

    def test_a_quota_that_is_used_up_is_named_and_the_cluster_comes_once_there_is_room(self):
        apply({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few", "namespace": PLACE}, "spec": {"hard": {"pods": "1"}}})
        self.make(cluster("poor"))
        until(lambda: "exceeded quota: few" in complaint("poor"), explain, SECONDS_MAX)
        kubectl("-n", PLACE, "delete", "resourcequota", "few")
        until(lambda: is_ready("kafkacluster", "poor"), explain, SECONDS_MAX)

    def test_a_deleted_service_gets_its_node_port_again_unless_another_has_taken_it(self):
        name = "good-kafka-public-0"

        def port():
            until(lambda: get("service", name, PLACE), explain, SECONDS_MAX)
            return get("service", name, PLACE)["spec"]["ports"][0]["nodePort"]

        before = port()
        kubectl("-n", PLACE, "delete", "service", name)
        self.assertEqual(port(), before)
        kubectl("-n", PLACE, "annotate", "kafkacluster", "good", "millrace.dev/paused=true")
        kubectl("-n", PLACE, "delete", "service", name)
        kubectl("-n", PLACE, "create", "service", "nodeport", "other", "--tcp=80", f"--node-port={before}")
        kubectl("-n", PLACE, "annotate", "kafkacluster", "good", "millrace.dev/paused-")
        after = port()
        until(lambda: f":{after}" in str(get("kafkacluster", "good", PLACE)["status"]["listeners"]), explain, SECONDS_MAX)

    def test_ephemeral_brokers_restart_once_neither_a_lone_replica_nor_a_second_budget_prevents_it(self):
        def uids():
            return {pod["metadata"]["uid"] for pod in get("pods", namespace=PLACE) if pod["metadata"]["name"].startswith("brief-")}

        def bootstrap():
            return get("kafkacluster", "brief", namespace=PLACE)["status"]["listeners"][0]["bootstrapServers"]

        self.addCleanup(until, lambda: not uids(), explain, SECONDS_MAX)
        self.make(cluster("brief", replicas=3, listeners=[{"name": "public", "port": 9094, "type": "nodeport"}]))
        until(lambda: is_ready("kafkacluster", "brief"), explain, SECONDS_MAX)
        self.make(topic("lone", clusterRef={"name": "brief"}, partitions=3, replicas=1))
        until(lambda: is_ready("kafkatopic", "lone"), explain, SECONDS_MAX)
        before = uids()
        with history.traffic("kept", 3, bootstrap, explain):
            kubectl("-n", PLACE, "annotate", "kafkacluster", "brief", "millrace.dev/restart=1")
            until(lambda: "no other broker could lead partition lone-" in complaint("brief"), explain, SECONDS_MAX)
            kubectl("-n", PLACE, "create", "pdb", "second", "--selector=millrace.dev/cluster=brief", "--max-unavailable=1")
            apply(topic("lone", clusterRef={"name": "brief"}, partitions=3, replicas=3))
            until(lambda: "several PodDisruptionBudgets" in complaint("brief"), explain, SECONDS_MAX)
            self.assertEqual(uids(), before)
            kubectl("-n", PLACE, "delete", "pdb", "second")
            until(lambda: not uids() & before and is_ready("kafkacluster", "brief"), explain, 2 * SECONDS_MAX)

    def test_clients_miss_no_api_server_and_the_operator_finds_its_way_back(self):
        off, on = api_switch()
        self.make(topic("steady", partitions=1))
        until(lambda: is_ready("kafkatopic", "steady"), explain, SECONDS_MAX)
        servers = get("kafkacluster", "good", namespace=PLACE)["status"]["listeners"][0]["bootstrapServers"]
        before = uid_of_its_broker()
        told = history.History("steady", 1)
        writer = history.Writer(told, servers, "w", 200).start()
        told.wait_for_acks(50, explain)
        run(*off)
        try:
            end = time.monotonic() + API_AWAY_SECONDS
            while time.monotonic() < end:
                told.wait_for_acks(100, lambda: "without an API server")
        finally:
            run(*on)
        writer.end()
        self.make(topic("after", partitions=1))
        until(lambda: is_ready("kafkatopic", "after"), explain, SECONDS_MAX)
        self.assertEqual(uid_of_its_broker(), before)
        self.assertEqual(history.read_all(servers, "steady", 1)[0], told.acked[0])

    def test_what_an_older_definition_let_in_is_refused_in_words_and_stops_no_other(self):
        older = json.loads(kubectl("get", "crd", "kafkatopics.millrace.dev", "-o", "json"))
        spec = older["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
        spec["partitions"] = {"type": "integer"}
        kubectl("replace", "-f", "-", text=json.dumps(older))
        until(lambda: self.try_to_make(topic("none", partitions=0)), "the older definition holds", SECONDS_MAX)
        install_operator()
        self.make(topic("one", partitions=1))
        until(lambda: is_ready("kafkatopic", "one"), explain, SECONDS_MAX)
        told = until(lambda: condition(get("kafkatopic", "none", namespace=PLACE), "Ready"), explain, SECONDS_MAX)
        self.assertEqual((told.get("status"), told.get("reason")), ("False", "InvalidSpec"))
        self.assertIn("partitions", told["message"])

    def try_to_make(self, manifest):
        with contextlib.suppress(AssertionError):
            self.make(manifest)
            return True

    def test_of_two_operators_one_works_and_the_other_follows_it(self):
        self.addCleanup(kubectl, "-n", "millrace", "scale", "deploy/millrace", "--replicas=1")
        kubectl("-n", "millrace", "scale", "deploy/millrace", "--replicas=2")
        kubectl("-n", "millrace", "rollout", "status", "deploy/millrace", "--timeout=60s")
        until(lambda: len(leaders()) == 1, explain, SECONDS_MAX)
        kubectl("-n", "millrace", "delete", "pod", leaders()[0], "--force", "--grace-period=0")
        begin = time.monotonic()
        self.make(topic("followed"))
        until(lambda: is_ready("kafkatopic", "followed"), explain, SECONDS_MAX)
        print(f"an operator that was killed is followed after {time.monotonic() - begin:.1f} s", flush=True)
        until(lambda: len(leaders()) == 1, explain, SECONDS_MAX)


if __name__ == "__main__":
    unittest.main()
