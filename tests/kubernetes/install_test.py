"""The steps of a new user: the exact commands of the quick start, many topics at once, an upgrade, and the removal."""

import json
import re
import subprocess
import time
import unittest

from tests.kubernetes.kubectl import IMAGE, RESOURCES, TOP, apply, condition, get, kubectl, operator_metric, run, until

TOPICS = 1000
TOPICS_SECONDS_MAX = 90  # takes 20 s on an idle machine with two cores
LIST_PAUSE_SECONDS = 3  # Listing that many topics takes CPU time from the operator.


def commands(section):
    """The first block of shell commands in a section of the quick start."""
    text = (TOP / "docs/start/quickstart.md").read_text(encoding="utf-8").split(f"\n## {section}\n", 1)[1]
    return re.search(r"```sh\n(.*?)```", text, re.DOTALL)[1]


def things():
    """All objects with the label of the release, in all namespaces, and its cluster-wide rights."""
    kinds = kubectl("api-resources", "--verbs=list", "-o", "name").split()
    kinds = [kind for kind in kinds if not kind.startswith(("events", "componentstatuses"))]
    told = kubectl("get", ",".join(kinds), "-A", "-l", "app.kubernetes.io/instance=millrace", "-o", "name", "--ignore-not-found")
    return sorted(line for line in told.split() if not line.startswith(("pod/", "endpoint", "replicaset")))


def is_ready(thing):
    return condition(thing, "Ready").get("status") == "True"


class Install(unittest.TestCase):
    def test_the_quick_start_s_commands_work_and_what_they_made_goes_again(self):
        self.addCleanup(kubectl, "delete", "pvc", "--all", "--timeout=60s")
        done = subprocess.run(["bash", "-euxc", commands("On Kubernetes")], cwd=TOP, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        until(lambda: all(is_ready(topic) for topic in get("kafkatopics")), done.stdout, 60)
        before = {pod["metadata"]["uid"] for pod in get("pods")}

        with self.subTest("many topics"):
            self.make_many_topics()
        with self.subTest("an upgrade restarts no broker"):
            run("helm", "upgrade", "millrace", TOP / "helm/millrace", "--namespace", "millrace", "--reuse-values", "--set", "replicas=2", "--wait")
            until(lambda: is_ready(get("kafkacluster", "orders")), "the cluster is ready", 60)
            self.assertEqual({pod["metadata"]["uid"] for pod in get("pods")}, before)

        kubectl("delete", "kafkatopics", "--all", "--timeout=60s")
        run("helm", "uninstall", "millrace", "--namespace", "millrace", "--wait")
        self.assertEqual([thing for thing in things() if "customresourcedefinition" not in thing], [])
        until(lambda: not kubectl("get", "lease", "-n", "millrace", "-o", "name"), "the lease goes", 15)
        self.assertEqual({pod["metadata"]["uid"] for pod in get("pods")}, before, "clusters go on")
        kubectl("delete", "kafkacluster", "orders", "--cascade=foreground", "--timeout=90s")
        until(lambda: not get("pods"), "the pods go", 60)
        self.assertEqual([one["metadata"]["name"] for one in get("service")], ["kubernetes"])
        self.assertEqual(len(get("pvc")), 3, "volumes stay")

    def test_plain_manifests_install_the_operator_and_are_deleted_again(self):
        manifests = kubectl("kustomize", TOP / "deploy/kubernetes")
        manifests = re.sub(r"millrace:[0-9.]+", IMAGE, manifests)
        kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", text=manifests)
        kubectl("apply", "-f", TOP / "deploy/kubernetes/ephemeral.yaml")
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "notes"}, "spec": {"clusterRef": {"name": "scratch"}}})
        until(lambda: is_ready(get("kafkatopic", "notes")), "the topic is ready", 60)
        kubectl("delete", "kafkatopics,kafkaclusters", "--all", "--timeout=60s")
        until(lambda: not get("pods"), "the pods go", 90)  # Kubernetes looks for new kinds every 30 s
        kubectl("delete", "--timeout=90s", "-f", "-", text=manifests)
        self.assertEqual(things(), [])

    def test_two_releases_in_one_namespace_both_work(self):
        repository, _, tag = IMAGE.rpartition(":")
        places = ("east", "west")
        if not get("crd", "kafkaclusters.millrace.dev"):
            kubectl("create", "-f", TOP / "crds")
            self.addCleanup(kubectl, "delete", "-f", TOP / "crds")
        self.addCleanup(kubectl, "delete", "namespace", *places, "--ignore-not-found", "--timeout=90s")
        for place in places:
            kubectl("create", "namespace", place)
            run("helm", "install", place, TOP / "helm/millrace", "--namespace", places[0],
                "--set", f"image.repository={repository},image.tag={tag},crds.install=false,watchNamespaces={{{place}}}")
            self.addCleanup(run, "helm", "uninstall", place, "--namespace", places[0])
            apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": "scratch", "namespace": place},
                   "spec": {"replicas": 3 if place == "west" else 1, "resources": RESOURCES}})
        until(lambda: all(is_ready(get("kafkacluster", "scratch", place)) for place in places), "both clusters are ready", 90)

        # The operator's Role goes with the namespace, but only after the finalizers of the topic and of the stopped pod.
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "notes", "namespace": "west"},
               "spec": {"clusterRef": {"name": "scratch"}}})
        until(lambda: is_ready(get("kafkatopic", "notes", "west")), "the topic is ready", 60)
        kubectl("-n", "west", "annotate", "kafkacluster", "scratch", "millrace.dev/stopped-brokers=0")
        until(lambda: condition(get("kafkacluster", "scratch", "west"), "Ready")["reason"] == "BrokerStopped", "the broker is stopped", 60)
        kubectl("delete", "namespace", "west", "--timeout=150s")

    def make_many_topics(self):
        topics = [{"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": f"many-{i}", "labels": {"many": "yes"}},
                   "spec": {"clusterRef": {"name": "orders"}, "partitions": 3, "replicas": 3}} for i in range(TOPICS)]
        begin = time.monotonic()
        making = subprocess.Popen(["kubectl", "create", "-f", "-"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True)
        making.communicate("\n---\n".join(map(json.dumps, topics)))
        self.assertEqual(making.returncode, 0)
        # Requests only a part of the objects. Their whole JSON would keep the machine busy that creates the topics.
        path = '{range .items[*]}{.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}'
        until(lambda: kubectl("get", "kafkatopics", "-o", f"jsonpath={path}").count("True") > TOPICS, "all topics are ready", TOPICS_SECONDS_MAX,
              LIST_PAUSE_SECONDS)
        print(f"{TOPICS} topics are ready after {time.monotonic() - begin:.1f} s", flush=True)
        print(f"the operator has {operator_metric('process_resident_memory_bytes') / 2**20:.0f} MiB", flush=True)
        kubectl("delete", "kafkatopics", "-l", "many=yes", "--wait=false")
        until(lambda: kubectl("get", "kafkatopics", "-o", "name").count("many-") == 0, "the topics go", 2 * TOPICS_SECONDS_MAX, LIST_PAUSE_SECONDS)


if __name__ == "__main__":
    unittest.main()
