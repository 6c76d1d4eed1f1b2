"""A namespace is deleted with its volumes under an exactly-once pipeline, and its cluster is restored from the bucket alone.

MinIO runs on this machine, and the pods must be able to reach it."""

import base64
import datetime
import socket
import threading
import time
import unittest
import uuid
from typing import Any

from kubectl import apply, condition, get, kubectl, share_operator, until

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from minio import BUCKET, REGION, Minio

PLACE, GROUP = "restore", "billing"
INPUT, OUTPUTS, PARTITIONS = "orders", ("debits", "credits"), range(3)
READY_SECONDS_MAX, CALL_SECONDS_MAX = 180, 30
Settings = dict[str, Any]


def address_for_pods() -> str:
    node = next(one["address"] for one in get("nodes")[0]["status"]["addresses"] if one["type"] == "InternalIP")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as route:
        route.connect((node, 9))  # This only selects a route, and sends nothing.
        return str(route.getsockname()[0])


def resource(kind: str, name: str, **spec: Any) -> Settings:
    if kind != "KafkaCluster":
        spec["clusterRef"] = {"name": "shop"}
    return {"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": PLACE}, "spec": spec}


def user(name: str, topic: str, *operations: str) -> Settings:
    rights = {("topic", topic): operations, ("group", GROUP): ("Read",), ("transactionalId", name): ("Write",)}
    return resource("KafkaUser", name, authentication=[{"type": "scram-sha-512"}],
                    acls=[{"resource": {"type": kind, "name": what}, "operations": allowed} for (kind, what), allowed in rights.items()])


def explain() -> str:
    statuses = [f"{one['metadata']['name']}: {one.get('status')}" for one in get("millrace", namespace=PLACE)]
    return "\n".join([*statuses, kubectl("-n", PLACE, "logs", "-l", "millrace.dev/cluster=shop", "--tail=15", "--prefix", check=False)])


def status_time(part: str, field: str) -> float:
    text = get("kafkacluster", "shop", PLACE)["status"].get(part, {}).get(field)
    return datetime.datetime.fromisoformat(text).timestamp() if text else 0


def login(name: str) -> Settings:
    data = {key: base64.b64decode(value).decode() for key, value in get("secret", f"{name}-kafka", PLACE)["data"].items()}
    return {"bootstrap.servers": data["bootstrap.servers"], "security.protocol": "SASL_SSL", "ssl.ca.pem": data["ca.crt"], "log_level": 0,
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

    def create(self, *more: Settings, **spec: Any) -> None:
        kubectl("create", "namespace", PLACE)
        bucket = {"bucket": BUCKET, "endpoint": self.store.endpoint, "region": REGION, "credentials": {"type": "secret", "secretRef": {"name": "keys"}}}
        listener = {"name": "public", "port": 9094, "type": "nodeport", "tls": True, "authentication": [{"type": "scram-sha-512"}]}
        apply({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys", "namespace": PLACE}, "stringData": self.store.credentials},
            resource("KafkaCluster", "shop", replicas=3, storage={"type": "persistent-claim", "size": "1Gi"}, listeners=[listener],
                     authorization={"enabled": True}, objectStorage=bucket, config={"millrace.backup.interval.ms": 500}, **spec),
            *(resource("KafkaTopic", name, partitions=len(PARTITIONS), replicas=3, config={"remote.storage.enable": name != "credits"})
              for name in (INPUT, *OUTPUTS)),
            user(GROUP, "*", "Read", "Write"), *more]})

        def are_ready() -> bool:
            time.sleep(0.5)
            return all(condition(one, "Ready").get("status") == "True" for one in get("millrace", namespace=PLACE))

        until(are_ready, explain, READY_SECONDS_MAX)

    def start_pipeline(self) -> Pipeline:
        pipeline = Pipeline(login(GROUP))
        self.addCleanup(pipeline.ended.set)
        return pipeline

    def check_exactly_once(self) -> set[bytes]:
        """Both outputs must have exactly the orders below the group's offsets, which it returns."""
        settings = login(GROUP)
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
        self.create(user("auditor", "debits", "Read"))
        auditor = {key: value for key, value in login("auditor").items() if key.startswith("sasl.")}
        first = self.start_pipeline()
        first.await_commits(20)
        until(lambda: status_time("backup", "lastRecoverableTime"), explain, READY_SECONDS_MAX)
        self.assertIsNone(first.error)
        kubectl("delete", "namespace", PLACE, "--wait=false")
        # Kubernetes empties a namespace after five seconds, in any order. This order is the worst one.
        kubectl("-n", PLACE, "delete", "kafkatopics,kafkausers", "--all")
        kubectl("delete", "namespace", PLACE, "--ignore-not-found", "--timeout=120s")
        first.ended.set()

        self.create(restoreFrom={"cluster": "shop"})
        point, restored = status_time("restore", "pointTime"), self.check_exactly_once()
        self.assertGreater(point, first.commits[19][0])
        for committed, orders in first.commits:
            self.assertIn(orders & restored, [orders] if committed < point else [orders, set()], f"committed {point - committed} s before the point")
        print(f"restored {sum(orders <= restored for _, orders in first.commits)} of {len(first.commits)} transactions")

        # This user has no KafkaUser any more, so its password and ACLs come from the backup.
        auditor = {**login(GROUP), **auditor}
        self.assertEqual(len(read(auditor, "debits")), len(restored))
        refusal = Producer(auditor).list_topics("credits", CALL_SECONDS_MAX).topics["credits"].error
        self.assertEqual(refusal and refusal.code(), KafkaError.TOPIC_AUTHORIZATION_FAILED)

        second = self.start_pipeline()
        second.await_commits(5)
        second.ended.set()
        second.join(READY_SECONDS_MAX)
        self.assertIsNone(second.error)
        self.assertEqual(self.check_exactly_once(), restored.union(*(orders for _, orders in second.commits)))


if __name__ == "__main__":
    unittest.main()
