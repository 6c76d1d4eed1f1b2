"""End-to-end test of `millrace local`. Manifests become a running cluster that kcat uses. It recovers from crashes and
keeps its data."""

import fcntl
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest
import urllib.request

from tests.support.harness import BINARIES, TOP, WAIT_SECONDS_MAX, has_newer_clients, need, run, show, until, use_newer_clients

need("kcat", "kcat")
if has_newer_clients():
    use_newer_clients()  # See history.py.
try:
    import confluent_kafka  # noqa: F401
    from tests.support.history import GroupReader, flood, judge
except ImportError:
    flood = None
MILLRACE = BINARIES / "millrace"
needs_client = unittest.skipIf(flood is None, "confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")


class LocalCluster(unittest.TestCase):
    """A local cluster of deploy/local in its own directory, and the commands for it."""

    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="millrace-local-")
        self.addCleanup(shutil.rmtree, self.directory, True)
        self.data = os.path.join(self.directory, "state")
        self.manifests = os.path.join(self.directory, "manifests")
        shutil.copytree(TOP / "deploy/local", self.manifests)

    def millrace(self, *arguments, **options):
        return run(MILLRACE, *arguments, timeout=60, **options)

    def local(self, verb, *arguments, **options):
        return self.millrace("local", verb, "--data-dir", self.data, *arguments, **options)

    def up(self):
        self.addCleanup(self.local, "down", check=False)
        return self.local("up", "-f", self.manifests, "--detach").stdout.decode()

    def status(self):
        return json.loads(self.local("status", "-o", "json").stdout)["clusters"][0]

    def wait_for(self, what, condition):
        until(condition, lambda: f"{what}: {self.status()}")

    def edit(self, file, before, after):
        path = pathlib.Path(self.manifests, file)
        text = path.read_text()
        self.assertIn(before, text)
        path.write_text(text.replace(before, after))
        return path.read_text()

    def topic(self, name):
        return next((t for t in self.status()["topics"] if t["name"] == name), None)

    def apply(self, manifest, **options):
        path = os.path.join(self.directory, "change.yaml")
        pathlib.Path(path).write_text(manifest)
        return self.millrace("apply", "-f", path, "--data-dir", self.data, **options)

    def topic_manifest(self, name="invoices", partitions=2, cluster="local", replicas=1, more=""):
        return (f"apiVersion: millrace.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: {name}}}\n"
                f"spec:\n  clusterRef: {{name: {cluster}}}\n  partitions: {partitions}\n  replicas: {replicas}\n{more}")

    def described(self, kind, name):
        return self.millrace("describe", kind, name, "--data-dir", self.data).stdout.decode()


class OneBroker(LocalCluster):
    def setUp(self):
        super().setUp()
        for file in ("cluster.yaml", "topics.yaml"):
            self.edit(file, "replicas: 3", "replicas: 1")

    def test_up_makes_the_manifests_run_and_down_stops_them(self):
        said = self.up()
        status = self.status()
        self.assertTrue(status["ready"], status)
        self.assertIn(status["bootstrap"], said)
        self.assertIn("kcat", said)
        self.assertEqual(len(status["brokers"]), 1)
        self.assertEqual(len(status["topics"]), 2)
        self.assertTrue(all(t["ready"] for t in status["topics"]), status)
        name = status["topics"][0]["name"]
        run("kcat", "-b", status["bootstrap"], "-P", "-t", name, input=b"hello\n")
        read = run("kcat", "-b", status["bootstrap"], "-C", "-t", name, "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"hello\n")
        pid = status["brokers"][0]["pid"]
        self.local("down")
        with self.assertRaises(ProcessLookupError):
            os.kill(pid, 0)

    def test_the_operator_answers_where_status_says(self):
        self.up()
        status = json.loads(self.local("status", "-o", "json").stdout)
        address = status["operator"]["http"]
        self.assertIn(address, self.local("status").stdout.decode())
        pages = {path: urllib.request.urlopen(f"http://{address}/{path}", timeout=WAIT_SECONDS_MAX).read().decode()
                 for path in ("healthz", "readyz", "metrics")}
        self.assertEqual((pages["healthz"], pages["readyz"]), ("ok\n", "ok\n"))
        self.assertIn('millrace_operator_reconciliations_total{kind="KafkaCluster",outcome="ok"}', pages["metrics"])
        self.local("down")
        self.assertIsNone(json.loads(self.local("status", "-o", "json").stdout)["operator"]["http"])

    def test_a_cluster_of_any_namespace_is_shown(self):
        for file, name in (("cluster.yaml", "local"), ("topics.yaml", "events"), ("topics.yaml", "payments")):
            self.edit(file, f"  name: {name}\n", f"  name: {name}\n  namespace: analytics\n")
        said = self.up()
        status = self.status()
        self.assertEqual((status["namespace"], status["ready"]), ("analytics", True))
        self.assertIn(f"KafkaCluster local in namespace analytics is ready at {status['bootstrap']}\n", said)
        self.assertIn("Cluster local in namespace analytics: ready", self.local("status").stdout.decode())

    def test_a_killed_broker_comes_back_with_its_records(self):
        self.up()
        before = self.status()
        name = before["topics"][0]["name"]
        run("kcat", "-b", before["bootstrap"], "-P", "-t", name, input=b"kept\n")
        os.kill(before["brokers"][0]["pid"], signal.SIGKILL)
        self.wait_for("a new process", lambda: self.status()["brokers"][0]["pid"] not in (None, before["brokers"][0]["pid"]))
        self.wait_for("ready", lambda: self.status()["ready"])
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", name, "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"kept\n")

    def test_a_changed_configuration_restarts_the_only_broker(self):
        self.up()
        before = self.status()["brokers"][0]["pid"]
        self.edit("cluster.yaml", "  listeners:", "  config: {auto.create.topics.enable: false}\n  rollout: {canarySeconds: 1}\n  listeners:")
        self.millrace("apply", "-f", self.manifests, "--data-dir", self.data)
        self.wait_for("a new process", lambda: [b["pid"] for b in self.status()["brokers"] if b["pid"] not in (None, before)])
        self.wait_for("ready", lambda: self.status()["ready"])

    def test_durability_changes_how_existing_topics_are_flushed_without_a_restart(self):
        self.up()
        before = self.status()

        def is_journaled():
            value = os.urandom(16).hex().encode()
            run("kcat", "-b", before["bootstrap"], "-P", "-t", "payments", input=value)
            return any(value in file.read_bytes() for file in pathlib.Path(self.data, "volumes").rglob(".millrace_journal.[01]"))

        self.assertFalse(any(is_journaled() for _ in range(3)))
        self.apply(self.edit("cluster.yaml", "  listeners:", "  durability: flushed\n  listeners:"))
        self.wait_for("records in the journal", is_journaled)
        self.apply(self.edit("cluster.yaml", "flushed", "replicated"))
        self.wait_for("no new records in the journal", lambda: not any(is_journaled() for _ in range(3)))
        self.assertEqual(self.status()["brokers"][0]["pid"], before["brokers"][0]["pid"])

    def test_down_and_up_again_keeps_records_and_purge_forgets_them(self):
        self.up()
        name = self.status()["topics"][0]["name"]
        run("kcat", "-b", self.status()["bootstrap"], "-P", "-t", name, input=b"kept\n")
        self.local("down")
        self.up()
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", name, "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"kept\n")
        self.local("down", "--purge")
        self.assertFalse(os.path.exists(self.data))

    def test_topics_are_created_grown_and_deleted_by_their_manifests(self):
        self.up()
        self.apply(self.topic_manifest(partitions=2))
        self.wait_for("the topic", lambda: (self.topic("invoices") or {}).get("ready"))
        self.apply(self.topic_manifest(partitions=4))
        self.wait_for("growth", lambda: self.topic("invoices")["partitions"] == 4)
        shrunk = self.apply(self.topic_manifest(partitions=1), check=False)
        if shrunk.returncode == 0:  # the API accepts it, and the reconciler refuses it
            self.wait_for("the refusal", lambda: not self.topic("invoices")["ready"])
        else:
            self.assertIn("partitions", shrunk.stderr.decode())
        self.millrace("delete", "topic", "invoices", "--data-dir", self.data)
        self.wait_for("deletion", lambda: self.topic("invoices") is None)
        listing = json.loads(run("kcat", "-b", self.status()["bootstrap"], "-L", "-J").stdout)
        self.assertNotIn("invoices", [t["topic"] for t in listing["topics"]])

    def test_a_change_of_a_topic_names_its_manifest_and_the_trash(self):
        self.up()
        self.apply(self.topic_manifest())
        self.wait_for("the topic exists", lambda: b"invoices" in self.millrace("topic", "list", "--data-dir", self.data).stdout)

        def notes(*words):
            return self.millrace("topic", *words, "--data-dir", self.data).stderr.decode()

        self.assertEqual(notes("alter", "invoices", "--set", "retention.ms=5000000"), "")
        self.assertIn("KafkaTopic default/invoices specifies", notes("alter", "invoices", "-p", "3"))
        said = notes("delete", "invoices")
        self.assertIn("KafkaTopic default/invoices owns topic invoices", said)
        self.assertIn("`millrace topic undelete invoices` brings it back", said)

    def test_a_group_is_configured_by_its_manifest_and_keeps_its_progress_without_it(self):
        example = (TOP / "deploy/kubernetes/queue.yaml").read_text().replace("{name: orders}", "{name: local}")
        pathlib.Path(self.manifests, "queue.yaml").write_text(example.partition("---\napiVersion: apps/v1")[0])
        self.up()
        bootstrap = self.status()["bootstrap"]

        def config():
            return self.millrace("config", "describe", "--group", "workers", "-b", bootstrap).stdout.decode()

        def take(*options):
            return self.millrace("records", "consume", "jobs", "--share-group", "workers", "--follow", "--count", "1", "-b", bootstrap, *options).stdout

        run("kcat", "-b", bootstrap, "-P", "-t", "jobs", input=b"bad\ngood\nlast\n")
        self.assertEqual((take("--reject"), take()), (b"bad\n", b"good\n"))
        self.assertEqual(run("kcat", "-b", bootstrap, "-C", "-t", "dlq.jobs", "-o", "beginning", "-c", "1", "-q").stdout, b"bad\n")

        self.apply(self.edit("queue.yaml", "offset.reset", "ofset.reset"))
        self.wait_for("the refusal", lambda: "did you mean share.auto.offset.reset?" in self.described("group", "workers"))
        self.assertIn("earliest", config())
        self.millrace("delete", "group", "workers", "--data-dir", self.data)
        self.wait_for("the defaults", lambda: "earliest" not in config())
        self.assertNotIn("dlq.jobs", config())
        self.assertEqual(take(), b"last\n")

    def test_what_has_no_effect_here_is_named_and_blocks_nothing(self):
        path = pathlib.Path(self.manifests, "cluster.yaml")
        path.write_text("apiVersion: millrace.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {name: local}\nspec:\n"
                        "  image: registry/other:1\n  resources: {requests: {cpu: 1}}\n  rack: {topologyKey: zone}\n"
                        "  autoscaling: {mode: Advise}\n  storage: {type: persistent-claim, size: 1Gi, class: fast}\n"
                        "  listeners:\n  - {name: plain, port: 9092, type: internal}\n  - {name: outer, port: 9094, type: nodeport}\n"
                        "  template: {pod: {spec: {nodeSelector: {a: b}}}}\n")
        self.up()
        self.assertTrue(self.status()["ready"])
        fields = ["spec.image", "spec.storage.size", "spec.storage.class", "spec.listeners[outer].type", "spec.resources", "spec.rack",
                  "spec.template.pod.spec.nodeSelector"]
        said = "these fields have no effect on the local backend: " + ", ".join(fields)
        self.assertIn(said, self.described("cluster", "local"))
        why = self.millrace("why", "local", "--data-dir", self.data).stdout.decode()
        self.assertIn("Nothing is blocked", why)
        self.assertIn(said, why)
        outer = json.loads(self.millrace("get", "clusters", "-o", "json", "--data-dir", self.data).stdout)
        outer = {one["name"]: one["bootstrapServers"] for one in outer["items"][0]["status"]["listeners"]}["outer"]
        run("kcat", "-b", outer, "-L")
        self.apply(path.read_text().replace("  rack: {topologyKey: zone}\n", ""))
        self.wait_for("the warning's change", lambda: "spec.rack" not in self.described("cluster", "local").split("Conditions", 1)[-1])

    def test_more_replicas_than_brokers_are_refused_with_the_reason(self):
        self.up()
        self.apply(self.topic_manifest(name="wide", replicas=3))
        self.wait_for("the refusal", lambda: "TooFewBrokers" in self.described("topic", "wide"))
        self.assertIn("has 1 broker", self.described("topic", "wide"))
        listing = json.loads(run("kcat", "-b", self.status()["bootstrap"], "-L", "-J").stdout)
        self.assertNotIn("wide", [t["topic"] for t in listing["topics"]])

    def test_the_status_counts_what_each_broker_has(self):
        self.up()

        def row():
            listed = json.loads(self.millrace("get", "clusters", "-o", "json", "--data-dir", self.data).stdout)
            return listed["items"][0]["status"]["brokers"][0]
        self.wait_for("the counts", lambda: row().get("partitions") == 4)
        self.assertEqual(row(), {"id": 0, "pod": "local-kafka-0", "ready": True, "leaders": 4, "partitions": 4})
        self.apply(self.topic_manifest(partitions=2))
        self.wait_for("the new counts", lambda: row()["leaders"] == 6)

    def test_a_topic_of_a_missing_cluster_waits_and_says_so(self):
        self.up()
        self.apply(self.topic_manifest(name="orphan", cluster="nowhere"))
        until(lambda: "nowhere" in self.described("topic", "orphan").split("Conditions", 1)[-1], lambda: self.described("topic", "orphan"))

    def test_malformed_manifests_are_refused_with_field_file_and_line(self):
        self.up()
        cases = {
            "unknown field": (self.topic_manifest(more="  partitons: 3\n"), ["partitons", "change.yaml:8"]),
            "wrong type": (self.topic_manifest(partitions="many"), ["partitions", "change.yaml:6"]),
            "missing name": (self.topic_manifest().replace("{name: invoices}", "{}"), ["name", "change.yaml"]),
            "duplicate topic": (self.topic_manifest() + "---\n" + self.topic_manifest(), ["invoices", "change.yaml"]),
        }
        for case, (manifest, words) in cases.items():
            with self.subTest(case):
                refused = self.apply(manifest, check=False)
                self.assertNotEqual(refused.returncode, 0)
                for word in words:
                    self.assertIn(word, refused.stderr.decode())
        self.assertIsNone(self.topic("invoices"))

    def test_interrupting_up_in_the_foreground_stops_the_broker(self):
        process = subprocess.Popen([str(MILLRACE), "local", "up", "-f", self.manifests, "--data-dir", self.data],
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        try:
            printed = ""
            while "kcat" not in printed:
                line = process.stdout.readline()
                self.assertTrue(line, f"it ended early:\n{printed}")
                printed += line
            pid = self.status()["brokers"][0]["pid"]
            process.send_signal(signal.SIGINT)
            rest, _ = process.communicate(timeout=WAIT_SECONDS_MAX)
            self.assertEqual(process.returncode, 0, printed + rest)
            with self.assertRaises(ProcessLookupError):
                os.kill(pid, 0)
        finally:
            if process.poll() is None:
                process.kill()
                process.wait()


class Takeover(LocalCluster):
    def name_owner(self, process):
        written = os.path.join(self.directory, "up.json")
        pathlib.Path(written).write_text(json.dumps({"pid": process.pid, "http": 0}))
        os.replace(written, os.path.join(self.data, "up.json"))

    def test_down_ends_whoever_has_taken_over_from_the_process_that_it_asked_first(self):
        os.makedirs(self.data)
        first, second = (subprocess.Popen(["sleep", "1000"]) for _ in range(2))
        for process in (first, second):
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
        self.name_owner(first)
        with open(os.path.join(self.data, "up.lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            down = subprocess.Popen([MILLRACE, "local", "down", "--data-dir", self.data], stdout=subprocess.PIPE, text=True)
            self.addCleanup(down.kill)
            self.assertEqual(first.wait(WAIT_SECONDS_MAX), -signal.SIGTERM)
            self.name_owner(second)
            self.assertEqual(second.wait(WAIT_SECONDS_MAX), -signal.SIGTERM)
        self.assertEqual(down.communicate(timeout=WAIT_SECONDS_MAX)[0], "Stopped.\n")


class ThreeBrokers(LocalCluster):
    def logs(self):
        logs = pathlib.Path(self.data, "logs").rglob("*.log") if os.path.exists(self.data) else []
        return show(f"{self.status()}\n" + "".join(f"---- {log}\n{log.read_text(errors='replace')[-4000:]}" for log in sorted(logs)))

    def pids(self):
        return {broker["id"]: broker["pid"] for broker in self.status()["brokers"]}

    def ready_since(self):
        cluster = json.loads(self.millrace("describe", "cluster", "local", "--data-dir", self.data, "-o", "json").stdout)
        return next(one["lastTransitionTime"] for one in cluster["status"]["conditions"] if one["type"] == "Ready")

    def wait_for_ready(self, brokers=3):
        def is_ready():
            status = self.status()
            return status["ready"] and len(status["brokers"]) == brokers and all(b["ready"] for b in status["brokers"])
        self.wait_for(f"{brokers} brokers ready", is_ready)

    def members(self, bootstrap):
        listing = json.loads(run("kcat", "-b", bootstrap, "-L", "-J").stdout)
        return sorted(broker["id"] for broker in listing["brokers"])

    def in_sync(self, topic, replicas=3):
        listing = json.loads(run("kcat", "-b", self.status()["bootstrap"], "-L", "-J", "-t", topic).stdout)
        return all(len(partition["isrs"]) == replicas for partition in listing["topics"][0]["partitions"])

    def cluster(self):
        return json.loads(self.millrace("get", "clusters", "-o", "json", "--data-dir", self.data).stdout)["items"][0]

    def claim(self, broker):
        return os.path.join(self.data, "volumes/default", f"data-local-kafka-{broker}")

    def condition(self, type):
        return next(one for one in self.cluster()["status"]["conditions"] if one["type"] == type)

    def brokers(self):
        return json.loads(self.millrace("get", "brokers", "-o", "json", "--data-dir", self.data).stdout)

    def voters(self):
        return [row["id"] for row in self.brokers() if row.get("votes")]

    def partitions(self, broker):
        return next((row.get("partitions", 0) for row in self.brokers() if row["id"] == broker), 0)

    def why(self):
        return self.millrace("why", "local", "--data-dir", self.data).stdout.decode()

    def scale(self, before, after):
        self.edit("cluster.yaml", f"replicas: {before}", f"replicas: {after}")
        self.millrace("apply", "-f", os.path.join(self.manifests, "cluster.yaml"), "--data-dir", self.data)

    def replicate_topics(self, before, after):
        self.edit("topics.yaml", f"replicas: {before}", f"replicas: {after}")
        self.millrace("apply", "-f", os.path.join(self.manifests, "topics.yaml"), "--data-dir", self.data)

    def delete_cluster(self):
        pids = self.pids().values()
        self.millrace("delete", "cluster", "local", "--data-dir", self.data)
        until(lambda: not any(os.path.exists(f"/proc/{pid}") for pid in pids), "the brokers end")

    def check(self, writer, group=None):
        writer.end()
        self.assertEqual(judge(writer.history, self.status()["bootstrap"], group, self.logs), [])

    def test_the_plan_and_the_list_of_brokers_show_load(self):
        self.up()
        plan = json.loads(self.millrace("plan", "local", "--replicas", "2", "-o", "json", "--data-dir", self.data).stdout)
        self.assertEqual([broker["id"] for broker in plan["brokers"]], [0, 1, 2])
        self.assertGreater(plan["stuck"], 0, "two brokers cannot hold three replicas")
        self.assertIn("LOAD-BEFORE", self.millrace("plan", "--data-dir", self.data).stdout.decode())
        self.wait_for("the sizes of the logs", lambda: all("logBytes" in row for row in self.brokers()))
        self.wait_for("the balancer's state", lambda: "Balancing (" in self.why())

    def test_three_brokers_form_a_cluster_keep_their_ports_and_stop_together(self):
        said = self.up()
        status = self.status()
        self.assertTrue(status["ready"], status)
        self.assertIn(status["bootstrap"], said)
        brokers = status["brokers"]
        self.assertEqual([b["id"] for b in brokers], [0, 1, 2])
        self.assertTrue(all(b["ready"] for b in brokers), status)
        ports = [b[name] for b in brokers for name in ("kafka", "rpc", "http")]
        self.assertEqual(len(set(ports)), 9, ports)
        self.assertEqual(status["bootstrap"], ",".join(b["kafka"] for b in brokers))
        self.assertEqual({t["name"]: t["replicas"] for t in status["topics"]}, {"events": 3, "payments": 3})
        for broker in brokers:  # through each broker alone
            self.assertEqual(self.members(broker["kafka"]), [0, 1, 2])
        run("kcat", "-b", status["bootstrap"], "-P", "-t", "events", "-X", "acks=all", input=b"hello\n")
        cluster_id = self.cluster()["status"]["clusterId"]
        self.local("down")
        for broker in brokers:
            with self.assertRaises(ProcessLookupError):
                os.kill(broker["pid"], 0)
        self.up()
        self.assertEqual([b["kafka"] for b in self.status()["brokers"]], [b["kafka"] for b in brokers])
        self.assertEqual(self.cluster()["status"]["clusterId"], cluster_id)
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", "events", "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"hello\n")

    def test_a_copy_of_the_directory_runs_beside_its_original_as_another_cluster(self):
        self.up()
        run("kcat", "-b", self.status()["bootstrap"], "-P", "-t", "events", input=b"both\n")
        self.local("down")
        directories = [self.data, self.data + "-copy"]
        shutil.copytree(*directories, symlinks=True)
        bootstraps = []
        for self.data in directories:
            self.addCleanup(self.millrace, "local", "down", "--data-dir", self.data, check=False)
            self.up()
            bootstraps.append(self.status()["bootstrap"])
        for number, bootstrap in enumerate(bootstraps):
            run("kcat", "-b", bootstrap, "-P", "-t", "events", input=b"%d\n" % number)
        for number, bootstrap in enumerate(bootstraps):
            listed = json.loads(run("kcat", "-b", bootstrap, "-L", "-J").stdout)["brokers"]
            self.assertEqual({broker["name"] for broker in listed}, set(bootstrap.split(",")))
            read = run("kcat", "-b", bootstrap, "-C", "-t", "events", "-o", "beginning", "-e", "-q").stdout
            self.assertEqual(sorted(read.split()), [b"%d" % number, b"both"])

    def test_a_cluster_that_is_made_again_takes_up_the_data_that_is_there(self):
        self.up()
        cluster_id = self.cluster()["status"]["clusterId"]
        run("kcat", "-b", self.status()["bootstrap"], "-P", "-t", "events", input=b"kept\n")
        for name, partitions in (("events", 3), ("payments", 1)):
            self.apply(self.topic_manifest(name=name, partitions=partitions, replicas=3, more="  deletionPolicy: Retain\n"))
            self.millrace("delete", "topic", name, "--data-dir", self.data)
        self.delete_cluster()
        self.millrace("apply", "-f", self.manifests, "--data-dir", self.data)
        self.wait_for_ready()
        self.assertEqual(self.cluster()["status"]["clusterId"], cluster_id)
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", "events", "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"kept\n")

    def test_a_cluster_that_is_made_again_with_too_few_brokers_says_how_many_it_needs_and_shrinks_once_it_had_them(self):
        self.edit("topics.yaml", "replicas: 3", "replicas: 1")
        self.up()
        run("kcat", "-b", self.status()["bootstrap"], "-P", "-t", "events", input=b"kept\n")
        self.delete_cluster()
        self.scale(3, 1)
        self.wait_for("the remedy", lambda: "set spec.replicas to 3" in self.why())
        self.assertEqual(self.condition("Ready")["reason"], "MissingVoters")
        self.scale(1, 3)
        self.wait_for_ready()
        self.scale(3, 1)
        self.wait_for("brokers 1 and 2 have left", lambda: [row["id"] for row in self.brokers()] == [0])
        self.wait_for_ready(1)
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", "events", "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"kept\n")

    @needs_client
    def test_each_broker_killed_in_turn_is_seen_and_healed_and_neither_writer_nor_group_notices(self):
        self.up()
        writer = flood(self.status()["bootstrap"], "events")
        reader = GroupReader(writer.history, self.status()["bootstrap"], is_strict=True).start()
        self.addCleanup(reader.end)
        operator = json.loads(pathlib.Path(self.data, "up.json").read_text())["pid"]
        try:
            writer.wait_for_more(self.logs)
            for broker in range(3):
                reader.read_from_all(self.status()["brokers"][broker]["kafka"], lambda: writer.explain(self.logs))
                pid, since = self.pids()[broker], self.ready_since()
                os.kill(operator, signal.SIGSTOP)  # It would restart the broker before the group has found a new coordinator.
                try:
                    os.kill(pid, signal.SIGKILL)
                    reader.commit_again(lambda: writer.explain(self.logs))
                finally:
                    os.kill(operator, signal.SIGCONT)
                # The broker can be back between two looks at the status.
                self.wait_for("the loss is seen", lambda: not self.status()["ready"] or self.ready_since() != since)
                self.assertFalse(self.status()["brokers"][broker]["ready"] and self.pids()[broker] == pid, "it looks as if it lived")
                self.wait_for("a new process", lambda: self.pids()[broker] not in (None, pid))
                self.wait_for_ready()
                self.wait_for("all are in sync", lambda: self.in_sync("events"))
                writer.wait_for_more(self.logs)
        finally:
            writer.ended.set()
        self.check(writer, reader)
        table = self.local("status").stdout.decode()
        rows = [line.split() for line in table.splitlines() if line.split()[:1] in (["0"], ["1"], ["2"])]
        self.assertEqual([(row[1], row[-1]) for row in rows], [("ready", "1")] * 3, table)  # one restart each

    @needs_client
    def test_a_broker_whose_volume_was_emptied_while_it_was_down_is_healed_and_no_record_is_lost(self):
        self.up()
        writer = flood(self.status()["bootstrap"], "events")
        try:
            writer.wait_for_more(self.logs)
            pid = self.pids()[1]
            os.kill(pid, signal.SIGSTOP)  # it must be down before another one starts
            shutil.rmtree(self.claim(1))
            os.kill(pid, signal.SIGKILL)
            self.wait_for("a new process", lambda: self.pids()[1] not in (None, pid))
            self.wait_for_ready()
            self.wait_for("all are in sync", lambda: self.in_sync("events"))
            writer.wait_for_more(self.logs)
            self.wait_for("three voters", lambda: self.voters() == [0, 1, 2])
        finally:
            writer.ended.set()
        self.check(writer)

    @needs_client
    def test_a_changed_configuration_restarts_one_broker_after_the_other_under_permits_and_writers_notice_no_error(self):
        self.up()
        before = self.pids()
        writer = flood(self.status()["bootstrap"], "events")
        least_ready, done, held = 3, set(), []
        try:
            writer.wait_for_more(self.logs)
            self.edit("cluster.yaml", "  listeners:", "  config: {auto.create.topics.enable: false}\n  rollout: {canarySeconds: 1}\n  listeners:")
            self.millrace("apply", "-f", self.manifests, "--data-dir", self.data)

            def rolled():
                nonlocal least_ready
                status = self.status()
                least_ready = min(least_ready, sum(b["ready"] for b in status["brokers"]))
                held.append([row["id"] for row in self.brokers() if row.get("permit")])
                rollout = self.cluster()["status"]["rollout"]
                done.add((rollout["done"], rollout["total"]))
                return (status["ready"] and len(status["brokers"]) == 3 and rollout["done"] == 3 and held[-1] == [] and
                        all(b["pid"] not in (None, before[b["id"]]) for b in status["brokers"]))
            self.wait_for("all brokers were restarted", rolled)
            self.wait_for("all are in sync", lambda: self.in_sync("events"))
            writer.wait_for_more(self.logs)
        finally:
            writer.ended.set()
        self.check(writer)
        self.assertEqual(least_ready, 2, "never were two brokers away")
        self.assertTrue(done > {(3, 3)}, done)
        self.assertTrue(all(len(ids) <= 1 for ids in held), held)
        self.assertTrue(any(held), "no permit was seen")

    def test_a_topic_that_needs_all_its_brokers_blocks_restarts_and_is_named(self):
        self.up()
        self.apply(self.topic_manifest(name="strict", partitions=1, replicas=3, more="  config: {min.insync.replicas: 3}\n"))
        self.wait_for("the topic", lambda: (self.topic("strict") or {}).get("ready"))
        before = self.pids()
        self.edit("cluster.yaml", "  listeners:", "  config: {auto.create.topics.enable: false}\n  rollout: {canarySeconds: 1}\n  listeners:")
        self.millrace("apply", "-f", os.path.join(self.manifests, "cluster.yaml"), "--data-dir", self.data)
        self.wait_for("the refusal", lambda: "partition strict-0 needs 3 in-sync replicas" in self.why())
        block = self.cluster()["status"]["rollout"]["blockedBy"][0]
        self.assertEqual((block["rule"], block["object"]), ("MinInsync", "partition strict-0"))
        self.assertIn("since", block)
        self.assertEqual(self.pids(), before, "nobody was restarted")
        self.apply(self.topic_manifest(name="strict", partitions=1, replicas=3, more="  config: {min.insync.replicas: 2}\n"))
        self.wait_for("all brokers were restarted", lambda: self.status()["ready"] and not set(before.values()) & set(self.pids().values()))

    @needs_client
    def test_a_broker_is_added_gets_replicas_and_leaves_again_with_nothing_lost(self):
        self.up()
        writer = flood(self.status()["bootstrap"], "events")
        try:
            writer.wait_for_more(self.logs)
            before = self.pids()
            self.scale(3, 4)
            self.wait_for_ready(4)
            self.assertEqual({id: self.pids()[id] for id in range(3)}, before, "those that ran go on undisturbed")
            self.assertEqual(self.members(self.status()["bootstrap"]), [0, 1, 2, 3])
            self.wait_for("replicas move to it", lambda: self.partitions(3) > 0)
            self.wait_for("all is even", lambda: self.condition("Progressing")["reason"] == "UpToDate")
            writer.wait_for_more(self.logs)
            self.scale(4, 3)
            self.wait_for("broker 3 has left", lambda: [row["id"] for row in self.brokers()] == [0, 1, 2])
            self.wait_for_ready()
            self.wait_for("all are in sync", lambda: self.in_sync("events"))
            writer.wait_for_more(self.logs)
        finally:
            writer.ended.set()
        self.check(writer)
        self.assertEqual(self.members(self.status()["bootstrap"]), [0, 1, 2])
        self.assertEqual(self.pids(), before)
        self.assertTrue(os.path.exists(self.claim(3)), "what is on its disk is kept")
        self.scale(3, 4)  # the new broker finds data of its earlier life
        self.wait_for_ready(4)
        self.wait_for("replicas move to it again", lambda: self.partitions(3) > 0)
        self.wait_for("all is even again", lambda: self.condition("Progressing")["reason"] == "UpToDate")
        self.check(writer)

    def test_a_quorum_of_five_follows_five_brokers(self):
        self.edit("cluster.yaml", "replicas: 3", "replicas: 5")
        self.edit("cluster.yaml", "size: 10Gi", "size: 10Gi, deleteClaim: true")
        self.up()
        self.wait_for_ready(5)
        self.wait_for("five vote", lambda: self.voters() == [0, 1, 2, 3, 4])
        self.scale(5, 4)
        self.wait_for("broker 4 has left", lambda: [row["id"] for row in self.brokers()] == [0, 1, 2, 3])
        self.wait_for("three vote", lambda: self.voters() == [0, 1, 2])
        self.wait_for("its claim has gone with it", lambda: not os.path.exists(self.claim(4)))
        self.assertTrue(os.path.exists(self.claim(3)))

    def test_fewer_brokers_than_a_topic_has_replicas_is_refused_and_taking_it_back_is_enough(self):
        self.up()
        self.scale(3, 2)
        self.wait_for("the refusal", lambda: self.condition("Ready")["reason"] == "CannotScaleDown")
        self.assertIn("topic events has 3 replicas", self.condition("Ready")["message"])
        self.assertIn("topic events has 3 replicas", self.why())
        self.assertEqual(len(self.status()["brokers"]), 3)
        self.scale(2, 3)
        self.wait_for_ready()

    def test_the_missing_voters_of_a_lost_quorum_are_named(self):
        self.up()
        pids = self.pids()
        for broker in (1, 2):
            os.kill(pids[broker], signal.SIGSTOP)
        try:
            self.wait_for("the loss is explained", lambda: "QuorumLost" in self.why())
            said = self.why()
            self.assertIn("needs 2 of its 3 voters, but only 1 answers; missing: broker 1", said)
            self.assertIn("broker 2", said)
        finally:
            for broker in (1, 2):
                os.kill(pids[broker], signal.SIGCONT)
        self.wait_for_ready()
        self.wait_for("nothing blocks", lambda: "Nothing is blocked" in self.why())

    def test_one_broker_becomes_three_and_one_again_and_replicas_follow(self):
        self.edit("cluster.yaml", "replicas: 3", "replicas: 1")
        self.edit("topics.yaml", "replicas: 3", "replicas: 1")
        self.up()
        run("kcat", "-b", self.status()["bootstrap"], "-P", "-t", "payments", input=b"kept\n")
        run("kcat", "-b", self.status()["bootstrap"], "-X", "auto.offset.reset=earliest", "-c", "1", "-G", "group", "payments")
        self.assertTrue(self.in_sync("__consumer_offsets", replicas=1))
        self.millrace("schema", "register", "--subject=kept", "--type=json", "--text={}", "--data-dir", self.data)
        cluster_id = self.cluster()["status"]["clusterId"]
        self.edit("cluster.yaml", "replicas: 1", "replicas: 3")
        self.millrace("apply", "-f", os.path.join(self.manifests, "cluster.yaml"), "--data-dir", self.data)
        self.wait_for_ready()
        self.wait_for("the first broker knows of the others", lambda: self.cluster()["status"]["rollout"]["done"] == 3)
        self.wait_for_ready()
        self.assertEqual(self.cluster()["status"]["clusterId"], cluster_id)
        # A broker that was cut off while the only voter restarted learns of it a moment later.
        self.wait_for("all know of each other", lambda: self.members(self.status()["bootstrap"]) == [0, 1, 2])
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", "payments", "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"kept\n")
        run("kcat", "-b", self.status()["bootstrap"], "-P", "-t", "payments", "-X", "acks=all", input=b"more\n")
        self.apply(self.topic_manifest(name="wide", partitions=3, replicas=3))
        self.wait_for("the topic", lambda: (self.topic("wide") or {}).get("ready"))
        self.wait_for("what groups have committed is on all of them", lambda: self.in_sync("__consumer_offsets"))
        self.replicate_topics(1, 3)
        self.wait_for("schemas are on all of them", lambda: self.in_sync("_schemas"))
        self.wait_for("topics are on all of them", lambda: self.in_sync("payments") and self.topic("payments")["replicas"] == 3)

        self.replicate_topics(3, 1)
        self.millrace("delete", "topic", "wide", "--data-dir", self.data)
        self.scale(3, 1)
        self.wait_for("two have left", lambda: [row["id"] for row in self.brokers()] == [0])
        self.wait_for_ready(1)
        self.assertTrue(self.in_sync("__consumer_offsets", replicas=1))
        read = run("kcat", "-b", self.status()["bootstrap"], "-C", "-t", "payments", "-o", "beginning", "-e", "-q").stdout
        self.assertEqual(read, b"kept\nmore\n")
        self.assertEqual(self.millrace("schema", "get", "kept", "--data-dir", self.data).stdout, b"{}\n")


if __name__ == "__main__":
    unittest.main()
