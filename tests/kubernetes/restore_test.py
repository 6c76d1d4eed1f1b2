"""A namespace is deleted with its volumes under an exactly-once pipeline, and its cluster is restored from the bucket.

The cluster is that of the production checklist, and the commands are those of the runbook, as the pages have them.
MinIO runs on this machine, and the pods must be able to reach it."""

import base64
import datetime
import json
import pathlib
import re
import subprocess
import tempfile
import textwrap
import threading
import time
import unittest
import uuid
from typing import Any

from tests.kubernetes.kubectl import RESOURCES, TOP, address_for_pods, apply, get, kubectl, share_operator, until

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from tests.support.minio import BUCKET, REGION, Minio

PLACE, CLUSTER, GROUP = "kafka", "orders", "billing"
INPUT, OUTPUTS, PARTITIONS = "orders", ("debits", "credits"), range(3)
READY_SECONDS_MAX, CALL_SECONDS_MAX = 180, 30
Settings = dict[str, Any]


def blocks(page: str, heading: str, language: str) -> list[str]:
    """The code blocks between a heading and the next one."""
    section = re.split(r"\n##+ ", (TOP / "docs" / page).read_text(encoding="utf-8").split(f"# {heading}\n", 1)[1])[0]
    return [textwrap.dedent(block) for block in re.findall(rf"```{language}\n(.*?) *```", section, re.DOTALL)]


def resource(kind: str, name: str, **spec: Any) -> Settings:
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": {"clusterRef": {"name": CLUSTER}, **spec}}


def user(name: str, topic: str, *operations: str) -> Settings:
    rights = {("topic", topic): operations, ("group", GROUP): ("Read",), ("transactionalId", name): ("Write",)}
    return resource("KafkaUser", name, authentication=[{"type": "scram-sha-512"}],
                    acls=[{"resource": {"type": kind, "name": what}, "operations": allowed} for (kind, what), allowed in rights.items()])


def explain() -> str:
    statuses = [f"{one['metadata']['name']}: {one.get('status')}" for one in get("millrace", namespace=PLACE)]
    return "\n".join([*statuses, kubectl("-n", PLACE, "logs", "-l", f"millrace.dev/cluster={CLUSTER}", "--tail=15", "--prefix", check=False)])


def status_time(part: str, field: str) -> float:
    text = get("kafkacluster", CLUSTER, PLACE)["status"].get(part, {}).get(field)
    return datetime.datetime.fromisoformat(text).timestamp() if text else 0


def address() -> Settings:
    listeners = get("kafkacluster", CLUSTER, PLACE)["status"]["listeners"]
    return {"bootstrap.servers": next(one["bootstrapServers"] for one in listeners if one["name"] == "public")}


def login(name: str) -> Settings:
    data = {key: base64.b64decode(value).decode() for key, value in get("secret", f"{name}-kafka", PLACE)["data"].items()}
    return {**address(), "security.protocol": "SASL_SSL", "ssl.ca.pem": data["ca.crt"], "log_level": 0,
            "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": name, "sasl.password": data["password"], "reconnect.backoff.max.ms": 500}


def consumer(settings: Settings) -> Any:
    return Consumer({**settings, "group.id": GROUP, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                     "isolation.level": "read_committed", "session.timeout.ms": 6000, "fetch.wait.max.ms": 50})


def read(settings: Settings, topic: str) -> list[Any]:
    """Returns the committed records."""
    reader = consumer({**settings, "enable.partition.eof": True})
    reader.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in PARTITIONS])
    records, unfinished = [], set(PARTITIONS)

    def has_all() -> bool:
        for record in reader.consume(1000, 0.1):
            if not record.error():
                records.append(record)
            elif record.error().code() == KafkaError._PARTITION_EOF:
                unfinished.discard(record.partition())
            else:
                raise KafkaException(record.error())
        return not unfinished

    try:
        until(has_all, explain, READY_SECONDS_MAX)
    finally:
        reader.close()
    return records


class Pipeline(threading.Thread):
    """Writes orders, and copies each to both outputs in a transaction that also commits its offset. It ends at the first error."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(daemon=True)
        self.settings, self.ended = settings, threading.Event()
        self.commits: list[tuple[float, set[bytes]]] = []
        self.error: Exception | None = None
        self.start()

    def run(self) -> None:
        source, reader = Producer({**self.settings, "enable.idempotence": True}), consumer(self.settings)
        writer = Producer({**self.settings, "transactional.id": GROUP})
        try:
            writer.init_transactions(READY_SECONDS_MAX)
            reader.subscribe([INPUT])
            while not self.ended.is_set():
                for partition in PARTITIONS:
                    source.produce(INPUT, uuid.uuid4().hex, partition=partition)
                if orders := {record.value() for record in reader.consume(100, 0.05) if not record.error()}:
                    self.copy(orders, reader, writer)
            source.flush(1)
        except KafkaException as error:
            self.error = error
        finally:
            reader.close()

    def copy(self, orders: set[bytes], reader: Any, writer: Any) -> None:
        writer.begin_transaction()
        for topic in OUTPUTS:
            for order in orders:
                writer.produce(topic, order, key=order)
            writer.flush(CALL_SECONDS_MAX)
            time.sleep(0.05)  # Most restore points then find a transaction open.
        writer.send_offsets_to_transaction(reader.position(reader.assignment()), reader.consumer_group_metadata(), CALL_SECONDS_MAX)
        writer.commit_transaction(CALL_SECONDS_MAX)
        self.commits.append((time.time(), orders))

    def await_commits(self, count: int) -> None:
        until(lambda: len(self.commits) >= count or not self.is_alive(), explain, READY_SECONDS_MAX)
        assert len(self.commits) >= count, self.error


class LostNamespace(unittest.TestCase):
    def setUp(self) -> None:
        share_operator()
        self.store = Minio()
        self.store.address = self.store.address.replace("127.0.0.1", address_for_pods())
        self.store.endpoint = f"http://{self.store.address}"
        self.addCleanup(self.store.remove)
        self.store.start()
        self.addCleanup(kubectl, "delete", "namespace", PLACE, "--ignore-not-found", "--timeout=120s")
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-runbook-")))
        (self.folder / "manifests").mkdir()

    def write_manifests(self, *more: Settings) -> None:
        """Changes only what this machine needs: the bucket, the sizes, a listener for the test, and more frequent restore points."""
        cluster, administrator = (json.loads(kubectl("create", "--dry-run=client", "-o", "json", "-f", "-", text=document))
                                  for document in blocks("operate/production.md", "Production checklist", "yaml")[0].split("---\n"))
        spec = cluster["spec"]
        spec["objectStorage"].update(bucket=BUCKET, endpoint=self.store.endpoint, region=REGION)
        spec["resources"] = {**RESOURCES, "limits": {"cpu": "2"}}
        spec["listeners"].append({"name": "public", "port": 9094, "type": "nodeport", "tls": True, "authentication": [{"type": "scram-sha-512"}]})
        spec["config"]["millrace.backup.interval.ms"] = 500
        topics = [resource("KafkaTopic", name, partitions=len(PARTITIONS), replicas=3, config={"remote.storage.enable": name != "credits"})
                  for name in (INPUT, *OUTPUTS)]
        items = [cluster, administrator, *topics, user(GROUP, "*", "Read", "Write"), *more]
        (self.folder / "manifests/all.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))

    def follow(self, *scripts: str) -> str:
        try:
            done = subprocess.run(["bash", "-euo", "pipefail", "-c", "".join(scripts)], cwd=self.folder, capture_output=True, text=True,
                                  timeout=READY_SECONDS_MAX, check=False)
        except subprocess.TimeoutExpired:
            self.fail(explain())
        self.assertEqual(done.returncode, 0, f"{scripts}\n{done.stdout}{done.stderr}")
        return done.stdout

    def synchronize(self) -> None:
        """Does what a GitOps tool would. It has the keys of the bucket, but none of the Secrets that the operator generates."""
        kubectl("create", "namespace", PLACE)
        apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "bucket-keys", "namespace": PLACE}, "stringData": self.store.credentials})
        self.follow(blocks("operate/disaster-recovery.md", "Recover", "sh")[1])

    def lose_namespace(self) -> None:
        kubectl("delete", "namespace", PLACE, "--wait=false")
        # Kubernetes empties a namespace after five seconds, in any order. This order is the worst one.
        kubectl("-n", PLACE, "delete", "kafkatopics,kafkausers", "--all")
        kubectl("delete", "namespace", PLACE, "--ignore-not-found", "--timeout=120s")

    def start_pipeline(self, settings: Settings) -> Pipeline:
        pipeline = Pipeline(settings)
        self.addCleanup(pipeline.ended.set)
        return pipeline

    def check_exactly_once(self, settings: Settings) -> set[bytes]:
        """Both outputs must have exactly the orders below the group's offsets, which it returns."""
        orders, reader = read(settings, INPUT), consumer(settings)
        offsets = {one.partition: one.offset for one in reader.committed([TopicPartition(INPUT, index) for index in PARTITIONS], CALL_SECONDS_MAX)}
        reader.close()
        done = [order.value() for order in orders if order.offset() < offsets[order.partition()]]
        self.assertEqual(len(done), sum(offsets.values()), "an offset is missing, or ahead of its log")
        for topic in OUTPUTS:
            # The last transaction's markers are written after its commit has returned.
            until(lambda name=topic: len(read(settings, name)) >= len(done), f"{topic} has {len(done)} records", CALL_SECONDS_MAX)
            self.assertCountEqual([record.value() for record in read(settings, topic)], done, topic)
        return set(done)

    def test_the_restored_cluster_has_every_transaction_up_to_its_restore_point_and_continues(self) -> None:
        self.write_manifests(user("auditor", "debits", "Read"))
        self.synchronize()
        billing, auditor = login(GROUP), login("auditor")
        first = self.start_pipeline(billing)
        first.await_commits(20)
        until(lambda: status_time("backup", "lastRecoverableTime"), explain, READY_SECONDS_MAX)
        self.follow(*blocks("operate/disaster-recovery.md", "Prepare", "sh"))
        self.assertIsNone(first.error)
        self.lose_namespace()
        first.ended.set()

        self.write_manifests()
        printed = self.follow(*blocks("operate/disaster-recovery.md", "Recover", "sh"))
        point = datetime.datetime.fromisoformat(printed.splitlines()[-1]).timestamp()
        # Clients keep their CA and their passwords. Only the node port has changed.
        billing, auditor = {**billing, **address()}, {**auditor, **address()}
        self.assertEqual(login(GROUP), billing)
        restored = self.check_exactly_once(billing)
        self.assertGreater(point, first.commits[19][0])
        for committed, orders in first.commits:
            self.assertIn(orders & restored, [orders] if committed < point else [orders, set()], f"committed {point - committed} s before the point")
        print(f"restored {sum(orders <= restored for _, orders in first.commits)} of {len(first.commits)} transactions")

        # This user has no KafkaUser any more, so its password and ACLs come from the backup.
        self.assertEqual(len(read(auditor, "debits")), len(restored))
        refusal = Producer(auditor).list_topics("credits", CALL_SECONDS_MAX).topics["credits"].error
        self.assertEqual(refusal and refusal.code(), KafkaError.TOPIC_AUTHORIZATION_FAILED)

        second = self.start_pipeline(billing)
        second.await_commits(5)
        second.ended.set()
        second.join(READY_SECONDS_MAX)
        self.assertIsNone(second.error)
        everything = restored.union(*(orders for _, orders in second.commits))
        self.assertEqual(self.check_exactly_once(billing), everything)

        # After the second loss, nobody takes any step.
        self.lose_namespace()
        began = time.monotonic()
        self.synchronize()
        print(f"ready {time.monotonic() - began:.0f} s after the namespace was created again")
        self.assertEqual(self.check_exactly_once(login(GROUP)), everything)


if __name__ == "__main__":
    unittest.main()
