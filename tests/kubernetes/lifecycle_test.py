"""The life of a KafkaCluster on Kubernetes, from its manifest to the return of its data, with clients that never stop.
No acknowledged record is lost, duplicated or changed, and no application sees an error."""

import json
import os
import time
import unittest

from tests.kubernetes.kubectl import IMAGE, RESOURCES, TOP, apply, condition, get, install_operator, kubectl, power, run, until

from tests.support import history
from tests.support.harness import BINARIES
from confluent_kafka.admin import AdminClient, ConfigResource

READY_SECONDS_MAX = 120
PARTITIONS = 6
NAME = "orders"
NEEDS_NODES = unittest.skipIf(len(get("nodes")) < 3, "needs three nodes")


def manifest(**spec):
    listeners = [{"name": "plain", "port": 9092, "type": "internal"}, {"name": "public", "port": 9094, "type": "nodeport"}]
    whole = {"replicas": 3, "storage": {"type": "persistent-claim", "size": "1Gi"}, "listeners": listeners,
             "rack": {"topologyKey": "kubernetes.io/hostname"}, "resources": RESOURCES, "rollout": {"canarySeconds": 1}, **spec}
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": NAME}, "spec": whole}


def cluster():
    return get("kafkacluster", NAME)


def status(name=NAME):
    """The status of a cluster. Empty until the operator's first pass ends."""
    return get("kafkacluster", name).get("status", {})


def pods():
    return {pod["metadata"]["name"]: pod for pod in get("pods") if pod["metadata"]["labels"].get("millrace.dev/cluster") == NAME}


def claims():
    """The sizes of the brokers' volumes."""
    return {one["status"].get("capacity", {}).get("storage") for one in get("pvc") if one["metadata"]["labels"].get("millrace.dev/cluster") == NAME}


def uids():
    return {name: pod["metadata"]["uid"] for name, pod in pods().items()}


def is_settled():
    """True if the cluster is ready and no change is in progress."""
    if not all(condition(pod, "Ready").get("status") == "True" and "deletionTimestamp" not in pod["metadata"] for pod in pods().values()):
        return False  # The status may not show this yet.
    now = cluster()
    said = now.get("status", {})
    return (said.get("observedGeneration") == now["metadata"]["generation"] and condition(now, "Ready").get("status") == "True"
            and condition(now, "Progressing").get("reason") == "UpToDate" and said.get("readyReplicas") == now["spec"]["replicas"] == len(pods()))


def explain():
    return kubectl("get", "kafkacluster", NAME, "-o", "yaml") + kubectl("get", "pods", "-o", "wide") + kubectl(
        "-n", "millrace", "logs", "deploy/millrace", "--tail=30", check=False)


def settle(seconds_max=READY_SECONDS_MAX):
    until(is_settled, lambda: f"the cluster is as specified\n{explain()}", seconds_max)


def bootstrap():
    return next(one["bootstrapServers"] for one in status()["listeners"] if one["name"] == "public")


def change(**spec):
    apply(manifest(**spec))


class Lifecycle(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        install_operator()
        cls.addClassCleanup(kubectl, "delete", "pvc", "-l", f"millrace.dev/cluster={NAME}", "--wait=false")
        cls.addClassCleanup(kubectl, "delete", "kafkacluster,kafkatopic", "--all", "--timeout=60s")
        begin = time.monotonic()
        apply(manifest())
        settle()
        print(f"three brokers are ready after {time.monotonic() - begin:.1f} s", flush=True)

    def traffic(self):
        return history.traffic(self.id().rpartition(".")[2], PARTITIONS, bootstrap, explain)

    def test_a_changed_configuration_restarts_one_broker_after_another(self):
        before = uids()
        with self.traffic() as told:
            change(config={"auto.create.topics.enable": False})
            until(lambda: not set(uids().values()) & set(before.values()), explain, READY_SECONDS_MAX)
            settle()
            self.assertLess(told.longest(), 1)

    def test_brokers_take_another_configuration_while_they_run_and_know_their_racks(self):
        before = uids()
        change(config={"log.retention.hours": 5})
        settle()
        admin, resource = AdminClient({"bootstrap.servers": bootstrap()}), ConfigResource(ConfigResource.Type.BROKER, "0")
        told = admin.describe_configs([resource])[resource].result(30)
        self.assertEqual(told["log.retention.hours"].value, "5")
        change()
        settle()
        self.assertEqual(uids(), before)
        racks = {one["pod"]: one.get("rack") for one in status()["brokers"]}
        self.assertEqual(racks, {name: pod["spec"]["nodeName"] for name, pod in pods().items()})

    def test_volumes_grow_under_brokers_that_run(self):
        before = uids()
        size = "2Gi" if "1Gi" in claims() else "3Gi"  # volumes cannot shrink
        storage = {"type": "persistent-claim", "size": size}
        change(storage=storage)
        until(lambda: claims() == {size} and get("statefulset", f"{NAME}-kafka") is not None, explain, READY_SECONDS_MAX)
        settle()
        self.assertEqual(uids(), before)
        change(storage=storage, replicas=4)
        settle()
        self.assertEqual(claims(), {size})
        change(storage=storage)
        settle()

    @NEEDS_NODES
    def test_nodes_are_drained_one_after_another(self):
        with self.traffic():
            for node in get("nodes"):
                name = node["metadata"]["name"]
                self.addCleanup(kubectl, "uncordon", name)
                kubectl("drain", name, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=120s", "--pod-selector", f"millrace.dev/cluster={NAME}")
                kubectl("uncordon", name)
                settle()

    def test_a_pod_that_somebody_deletes_comes_back_with_its_data(self):
        with self.traffic():
            for name in sorted(pods()):
                kubectl("delete", "pod", name)
                settle()

    def test_of_two_pods_that_somebody_deletes_at_once_one_serves_until_the_other_is_back(self):
        with self.traffic() as told:
            kubectl("delete", "pod", *sorted(pods())[:2])
            settle()
            self.assertLess(told.longest(), 3)

    def a_broker_beside_no_operator(self):
        """A pod on a node without an operator, and that node."""
        busy = {pod["spec"]["nodeName"] for pod in get("pods", namespace="millrace")}
        return next((name, pod["spec"]["nodeName"]) for name, pod in pods().items() if pod["spec"]["nodeName"] not in busy)

    def ready_brokers(self):
        return status()["readyReplicas"]

    @NEEDS_NODES
    def test_a_node_that_loses_power_is_missed_by_nobody_and_its_broker_comes_back_with_it(self):
        _, node = self.a_broker_beside_no_operator()
        with self.traffic() as told:
            power("OFF", node)
            self.addCleanup(power, "ON", node)
            until(lambda: self.ready_brokers() == 2, explain, READY_SECONDS_MAX)
            told.wait_for_acks(200, explain)
            power("ON", node)
            settle()

    @NEEDS_NODES
    def test_a_broker_whose_node_never_comes_back_begins_anew_elsewhere(self):
        pod, node = self.a_broker_beside_no_operator()
        with self.traffic():
            power("OFF", node)
            self.addCleanup(power, "ON", node)
            until(lambda: self.ready_brokers() == 2, explain, READY_SECONDS_MAX)
            kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
            kubectl("delete", "pod", pod, "--force", "--grace-period=0")
            settle()
        self.return_to(node, pod)

    @NEEDS_NODES
    def test_a_broker_whose_node_is_declared_off_gets_a_new_volume_by_itself(self):
        pod, node = self.a_broker_beside_no_operator()
        taint = "node.kubernetes.io/out-of-service"
        volumes = {name: get("pvc", f"data-{name}")["metadata"]["uid"] for name in pods()}
        change(storage={"type": "persistent-claim", "size": "1Gi", "replaceLostAfterSeconds": 60})
        self.addCleanup(change)
        settle()
        with self.traffic():
            power("OFF", node)
            self.addCleanup(power, "ON", node)
            kubectl("taint", "node", node, f"{taint}=nodeshutdown:NoExecute")
            self.addCleanup(kubectl, "taint", "node", node, f"{taint}-", check=False)
            until(lambda: "NodeLost" in str(status()["rollout"].get("blockedBy")), explain, READY_SECONDS_MAX)
            until(lambda: (get("pvc", f"data-{pod}") or {"metadata": {"uid": volumes[pod]}})["metadata"]["uid"] != volumes[pod], explain, READY_SECONDS_MAX)
            settle()
        self.assertEqual({name for name in pods() if get("pvc", f"data-{name}")["metadata"]["uid"] != volumes[name]}, {pod})
        self.assertIn("VolumeReplaced", {one.get("reason") for one in get("events")})
        kubectl("taint", "node", node, f"{taint}-")
        self.return_to(node, pod)

    def return_to(self, node, pod):
        """Restores a node, and moves back the broker that began anew elsewhere. That broker shares a node with another
        one, and its volume keeps it there. Later tests need it elsewhere."""
        self.assertNotEqual(pods()[pod]["spec"]["nodeName"], node)
        power("ON", node)
        kubectl("wait", "--for=condition=Ready", f"node/{node}", "--timeout=60s")
        others = [one["metadata"]["name"] for one in get("nodes") if one["metadata"]["name"] != node]
        self.addCleanup(kubectl, "uncordon", *others)
        kubectl("cordon", *others)
        kubectl("delete", "pvc", f"data-{pod}", "--wait=false")
        kubectl("delete", "pod", pod)
        settle()
        self.assertEqual(pods()[pod]["spec"]["nodeName"], node)

    def test_what_no_pod_can_run_with_stops_one_broker_and_is_put_right(self):
        mistakes = [("missing", {"image": "millrace:missing"}), ("Insufficient cpu", {"resources": {"requests": {"cpu": "1000"}}})]
        with self.traffic():
            for words, mistake in mistakes:
                with self.subTest(words):
                    before = uids()
                    change(**mistake)
                    until(lambda: words in str(status()["rollout"].get("blockedBy")), explain, READY_SECONDS_MAX)
                    self.assertEqual(len(set(uids().values()) & set(before.values())), 2)
                    change()
                    settle()

    def test_an_updated_broker_that_crashes_is_rolled_back(self):
        before = uids()
        with self.traffic():
            change(template={"pod": {"spec": {"containers": [{"name": "kafka", "command": ["false"]}]}}})
            until(lambda: condition(cluster(), "Stalled").get("reason") == "RolledBack" and status()["rollout"]["done"] == 3, explain, READY_SECONDS_MAX)
            self.assertRegex(condition(cluster(), "RolloutFailed")["message"], r"spec\.template has failed: .*exit code 1")
            self.assertIn("exit code 1", str(status()["rollout"]["blockedBy"]))
            returned = uids()
            self.assertEqual(len(set(returned.values()) & set(before.values())), 2)
            change()
            settle()
        self.assertEqual(uids(), returned)

    def test_a_new_value_of_an_annotation_restarts_all_brokers_unless_another_stops_the_operator(self):
        before = uids()
        self.addCleanup(kubectl, "annotate", "kafkacluster", NAME, "millrace.dev/paused-", "millrace.dev/restart-")
        kubectl("annotate", "kafkacluster", NAME, "millrace.dev/paused=true", "millrace.dev/restart=again")
        until(lambda: condition(cluster(), "Progressing").get("reason") == "Paused", explain, READY_SECONDS_MAX)
        self.assertEqual(uids(), before)
        kubectl("annotate", "kafkacluster", NAME, "millrace.dev/paused-")
        until(lambda: not set(uids().values()) & set(before.values()), explain, READY_SECONDS_MAX)
        settle()

    def test_brokers_come_and_go_as_replicas_says(self):
        with self.traffic():
            kubectl("scale", "kafkacluster", NAME, "--replicas=4")
            settle()
            kubectl("scale", "kafkacluster", NAME, "--replicas=3")
            settle()
            self.assertIsNone(get("service", f"{NAME}-kafka-public-3"))

    def test_a_topic_of_another_namespace_gets_more_replicas_and_outlives_its_object(self):
        topic = {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "invoices", "namespace": "billing"},
                 "spec": {"clusterRef": {"name": NAME, "namespace": "default"}, "partitions": 3, "replicas": 1}}

        def state():
            topic = get("kafkatopic", "invoices", namespace="billing")
            return condition(topic, "Ready").get("reason"), topic.get("status", {}).get("replicas")

        kubectl("create", "namespace", "billing")
        self.addCleanup(kubectl, "delete", "namespace", "billing", "--timeout=60s")
        apply(topic)
        until(lambda: state()[0] == "NamespaceNotAllowed", explain, READY_SECONDS_MAX)
        change(topicNamespaces=["billing"])
        self.addCleanup(change)
        until(lambda: state() == ("TopicReady", 1), explain, READY_SECONDS_MAX)
        told = history.History("invoices", 3)
        writer = history.Writer(told, bootstrap(), "w", 200).start()
        told.wait_for_acks(100, explain)
        apply({**topic, "spec": {**topic["spec"], "replicas": 3}})
        until(lambda: state() == ("TopicReady", 3), explain, READY_SECONDS_MAX)
        writer.end()
        kubectl("-n", "billing", "annotate", "kafkatopic", "invoices", "millrace.dev/protect=true")
        kubectl("-n", "billing", "delete", "kafkatopic", "invoices", "--timeout=60s")
        self.assertEqual(history.read_all(bootstrap(), "invoices", 3)[0], told.acked[0])

    def test_topics_outlive_the_definition_of_their_objects(self):
        """Like the removal of an installation with all its manifests."""
        topic = {"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "defined"},
                 "spec": {"clusterRef": {"name": NAME}, "partitions": 1, "replicas": 3}}

        def is_ready():
            return condition(get("kafkatopic", "defined"), "Ready").get("status") == "True"

        apply(topic)
        until(is_ready, explain, READY_SECONDS_MAX)
        told = history.History("defined", 1)
        writer = history.Writer(told, bootstrap(), "w", 200).start()
        told.wait_for_acks(100, explain)
        writer.end()
        kubectl("delete", "crd", "kafkatopics.millrace.dev", "--timeout=60s")
        install_operator()
        apply(topic)
        until(is_ready, explain, READY_SECONDS_MAX)
        self.assertEqual(history.read_all(bootstrap(), "defined", 1)[0], told.acked[0])

    def test_a_namespace_goes_with_its_cluster_and_topics(self):
        meta = {"name": "small", "namespace": "passing"}
        kubectl("create", "namespace", "passing")
        self.addCleanup(kubectl, "delete", "namespace", "passing", "--ignore-not-found", "--wait=false")
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": meta, "spec": {"replicas": 1, "storage": {"type": "ephemeral"}}})
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": meta, "spec": {"clusterRef": {"name": "small"}}})
        until(lambda: condition(get("kafkatopic", "small", namespace="passing"), "Ready").get("status") == "True", explain, READY_SECONDS_MAX)
        kubectl("delete", "namespace", "passing", "--timeout=90s")

    def test_clients_are_told_where_a_load_balancer_is_also_when_it_moves(self):
        """The test acts as the load balancer's controller. Clients connect to the port of the node."""
        name, service = "balanced", "balanced-kafka-public-0"
        spec = {"replicas": 1, "storage": {"type": "ephemeral"}, "listeners": [{"name": "public", "port": 9094, "type": "loadbalancer"}]}
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": name}, "spec": spec})
        self.addCleanup(kubectl, "delete", "kafkacluster", name, "--timeout=60s")
        until(lambda: get("service", service), explain, READY_SECONDS_MAX)
        until(lambda: service in json.dumps(status(name)), "it says what it waits for", 30)

        def move(address):
            moved = {"status": {"loadBalancer": {"ingress": [{"ip": address}]}}}
            kubectl("patch", "service", service, "--subresource=status", "--type=merge", "-p", json.dumps(moved))

        move("127.0.0.1")
        until(lambda: condition(get("kafkacluster", name), "Ready").get("status") == "True", explain, READY_SECONDS_MAX)
        pod = get("pod", f"{name}-kafka-0")
        port = get("service", service)["spec"]["ports"][0]["nodePort"]
        admin = AdminClient({"bootstrap.servers": f"{pod['status']['hostIP']}:{port}", "log_level": 0})
        self.assertEqual(admin.list_topics(timeout=30).brokers[0].host, "127.0.0.1")
        move("127.0.0.2")
        until(lambda: admin.list_topics(timeout=30).brokers[0].host == "127.0.0.2", explain, 30)
        self.assertEqual(get("pod", pod["metadata"]["name"])["metadata"]["uid"], pod["metadata"]["uid"], "nobody was restarted")

    def test_there_are_as_many_brokers_as_the_autoscaler_wants(self):
        name = "elastic"
        spec = {"replicas": 1, "storage": {"type": "persistent-claim", "size": "1Gi"}, "autoscaling": {"mode": "Auto", "minReplicas": 2, "maxReplicas": 3}}
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": name}, "spec": spec})
        self.addCleanup(kubectl, "delete", "pvc", "-l", f"millrace.dev/cluster={name}", "--wait=false")
        self.addCleanup(kubectl, "delete", "kafkacluster", name, "--timeout=60s")
        until(lambda: get("kafkacluster", name)["spec"]["replicas"] == 2 and status(name).get("readyReplicas") == 2, explain, READY_SECONDS_MAX)
        until(lambda: status(name).get("autoscaling", {}).get("reason", "").removeprefix("the ").startswith("brokers"), explain, READY_SECONDS_MAX)

    def test_the_command_line_tells_what_the_operator_does(self):
        """Uses the `millrace` of this checkout with the tests' kubeconfig."""
        program = BINARIES / "millrace"
        if not program.exists():
            self.skipTest(f"{program} is not built")

        def millrace(*words):
            return run(program, *words, "--kubeconfig", os.environ["KUBECONFIG"])

        self.assertIn("match their specifications", millrace("why", NAME))
        rows = [line.split() for line in millrace("get", "brokers").splitlines()]
        self.assertEqual(rows[0][:5], ["CLUSTER", "ID", "STATE", "LEADERS", "PARTITIONS"])
        self.assertEqual([row[2] for row in rows[1:]], ["ready"] * 3)
        self.assertIn("AllBrokersReady", millrace("describe", "cluster", NAME))

    def test_a_new_operator_restarts_nobody_and_a_changed_object_is_put_right(self):
        before = uids()
        kubectl("-n", "millrace", "rollout", "restart", "deploy/millrace")
        kubectl("-n", "millrace", "rollout", "status", "deploy/millrace", "--timeout=60s")
        kubectl("patch", "service", f"{NAME}-kafka-bootstrap", "--type=merge", "-p", '{"spec":{"selector":{"millrace.dev/cluster":"other"}}}')
        until(lambda: get("service", f"{NAME}-kafka-bootstrap")["spec"]["selector"]["millrace.dev/cluster"] == NAME, explain, READY_SECONDS_MAX)
        settle()
        self.assertEqual(uids(), before)

    def test_a_cluster_that_is_made_again_has_its_data(self):
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "kept"},
               "spec": {"clusterRef": {"name": NAME}, "partitions": 1, "replicas": 3, "deletionPolicy": "Retain"}})
        until(lambda: condition(get("kafkatopic", "kept"), "Ready").get("status") == "True", explain, READY_SECONDS_MAX)
        told = history.History("kept", 1)
        writer = history.Writer(told, bootstrap(), "w", 200).start()
        told.wait_for_acks(100, explain)
        writer.end()
        identity = status()["clusterId"]
        kubectl("delete", "kafkacluster", NAME, "--cascade=foreground", "--timeout=90s")
        until(lambda: not pods(), "the pods go", READY_SECONDS_MAX)
        change()
        settle()
        self.assertEqual(status()["clusterId"], identity)
        self.assertEqual(history.read_all(bootstrap(), "kept", 1)[0], told.acked[0])


if __name__ == "__main__":
    unittest.main()
