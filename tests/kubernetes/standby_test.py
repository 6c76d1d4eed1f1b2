"""A standby in another namespace takes over and gives back, first as planned and then after the loss of the primary.

Each cluster logs in to the other with the Secret of a KafkaUser, through a listener that admits only the other's brokers.
"""

import base64
import json
import unittest
from typing import Any

from tests.kubernetes.kubectl import RESOURCES, apply, condition, get, kubectl, share_operator, until

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

CLUSTER, MIRROR, TOPIC, GROUP = "orders", "standby", "payments", "billing"
SECONDS_MAX, CALL_SECONDS_MAX = 180, 30
Json = dict[str, Any]
Records = list[tuple[int, str]]


class Site:
    """A namespace with a cluster of one broker."""

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace

    def kubectl(self, *words: str, check: bool = True) -> str:
        return str(kubectl("-n", self.namespace, *words, check=check))

    def put(self, kind: str, name: str, **spec: Any) -> None:
        if kind != "KafkaCluster":
            spec["clusterRef"] = {"name": CLUSTER}
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": self.namespace}, "spec": spec})

    def create(self, other: "Site") -> None:
        kubectl("create", "namespace", self.namespace)
        brokers = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": other.namespace}},
                   "podSelector": {"matchLabels": {"millrace.dev/cluster": CLUSTER}}}
        listeners = [{"name": "plain", "port": 9092, "type": "nodeport"},
                     {"name": "mirror", "port": 9093, "type": "internal", "tls": True, "authentication": [{"type": "scram-sha-512"}],
                      "networkPolicyPeers": [brokers]}]
        self.put("KafkaCluster", CLUSTER, replicas=1, listeners=listeners, resources=RESOURCES,
                 storage={"type": "persistent-claim", "size": "1Gi", "deleteClaim": True})
        self.put("KafkaUser", "mirror", authentication=[{"type": "scram-sha-512"}])

    def await_ready(self, kind: str, name: str, *reasons: str) -> None:
        def is_ready() -> bool:
            now = get(kind, name, self.namespace)
            ready = condition(now, "Ready")
            is_current = ready.get("status") == "True" and ready.get("observedGeneration") == now["metadata"]["generation"]
            return is_current and (not reasons or ready["reason"] in reasons)

        until(is_ready, explain, SECONDS_MAX)

    def mirror(self, source: "Site", **more: Any) -> None:
        """Applies the whole manifest, as a GitOps tool would."""
        def login() -> Json | None:
            data = (get("secret", "mirror-kafka", source.namespace) or {}).get("data", {})
            return data if "bootstrap.servers" in data else None

        data = until(login, explain, SECONDS_MAX)
        apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "source", "namespace": self.namespace}, "data": data})
        self.put("KafkaMirror", MIRROR, topics={"names": [TOPIC]}, groups={"names": [GROUP]}, **more,
                 source={"bootstrapServers": base64.b64decode(data["bootstrap.servers"]).decode(), "secretRef": {"name": "source"}})

    def status(self) -> Json:
        return dict(get("kafkamirror", MIRROR, self.namespace)["status"])

    def await_promotion(self, number: int, phase: str) -> Json:
        def has_phase() -> Json | None:
            promotion = self.status().get("promotion", {})
            return promotion if (promotion.get("id"), promotion.get("phase")) == (number, phase) else None

        return dict(until(has_phase, explain, SECONDS_MAX))

    def stop(self) -> None:
        self.kubectl("annotate", "kafkacluster", CLUSTER, "millrace.dev/paused=true")
        until(lambda: condition(get("kafkamirror", MIRROR, self.namespace), "Ready").get("reason") == "ClusterPaused", explain, SECONDS_MAX)
        self.kubectl("scale", "statefulset", f"{CLUSTER}-kafka", "--replicas=0")
        until(lambda: get("pod", f"{CLUSTER}-kafka-0", self.namespace) is None, explain, SECONDS_MAX)

    def start(self) -> None:
        self.kubectl("scale", "statefulset", f"{CLUSTER}-kafka", "--replicas=1")
        self.kubectl("annotate", "kafkacluster", CLUSTER, "millrace.dev/paused-")
        until(lambda: condition(get("pod", f"{CLUSTER}-kafka-0", self.namespace), "Ready").get("status") == "True", explain, SECONDS_MAX)
        self.await_ready("kafkacluster", CLUSTER)

    def settings(self) -> Json:
        listeners = get("kafkacluster", CLUSTER, self.namespace)["status"]["listeners"]
        return {"bootstrap.servers": next(one["bootstrapServers"] for one in listeners if one["name"] == "plain"), "log_level": 0}

    def consumer(self) -> Any:
        return Consumer({**self.settings(), "group.id": GROUP, "enable.auto.commit": False, "enable.partition.eof": True})

    def write(self, value: str) -> Any:
        """Returns the offset of the record, or the error."""
        results: list[Any] = []
        producer = Producer({**self.settings(), "message.timeout.ms": CALL_SECONDS_MAX * 1000})
        producer.produce(TOPIC, value, partition=0, on_delivery=lambda error, record: results.append(error or record.offset()))
        producer.flush(2 * CALL_SECONDS_MAX)
        return results[0]

    def topics(self) -> list[str]:
        return list(Producer(self.settings()).list_topics(timeout=CALL_SECONDS_MAX).topics)

    def read(self, topic: str = TOPIC) -> Records | None:
        """Returns None if the topic cannot be read at the moment."""
        reader, records = self.consumer(), []
        try:
            reader.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
            while (record := reader.poll(CALL_SECONDS_MAX)) is not None:
                if record.error():
                    return records if record.error().code() == KafkaError._PARTITION_EOF else None
                records.append((record.offset(), record.value().decode()))
            return None
        finally:
            reader.close()

    def commit(self, offset: int) -> None:
        def attempt() -> bool:
            reader = self.consumer()
            try:
                return all(one.error is None for one in reader.commit(offsets=[TopicPartition(TOPIC, 0, offset)], asynchronous=False))
            except KafkaException:
                return False  # The first commit creates the topic for offsets.
            finally:
                reader.close()

        until(attempt, explain, SECONDS_MAX)

    def committed(self) -> int | None:
        reader = self.consumer()
        try:
            return int(reader.committed([TopicPartition(TOPIC, 0)], CALL_SECONDS_MAX)[0].offset)
        except KafkaException:
            return None
        finally:
            reader.close()


EAST, WEST = Site("standby-east"), Site("standby-west")


def explain() -> str:
    lines = [kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=10", check=False)]
    for site in EAST, WEST:
        lines += [f"{site.namespace} {one['kind']}: {json.dumps(one.get('status'))}" for one in get("millrace", namespace=site.namespace)]
        lines.append(site.kubectl("logs", f"{CLUSTER}-kafka-0", "--tail=20", check=False))
    return "\n".join(lines)


class Standby(unittest.TestCase):
    def setUp(self) -> None:
        share_operator()
        self.addCleanup(kubectl, "delete", "namespace", EAST.namespace, WEST.namespace, "--ignore-not-found", "--timeout=240s")
        self.records: Records = []
        EAST.create(WEST)
        WEST.create(EAST)
        EAST.put("KafkaTopic", TOPIC, partitions=1)
        for site in EAST, WEST:
            site.await_ready("kafkacluster", CLUSTER)
            site.await_ready("kafkauser", "mirror")
        EAST.await_ready("kafkatopic", TOPIC)

    def serve(self, primary: Site, *values: str) -> None:
        """Writes records, and commits their end for the group."""
        for value in values:
            self.assertEqual(primary.write(value), len(self.records), value)
            self.records.append((len(self.records), value))
        primary.commit(len(self.records))

    def check_standby(self, standby: Site) -> None:
        until(lambda: standby.read() == self.records, lambda: f"{standby.read()} is not {self.records}\n{explain()}", SECONDS_MAX)
        until(lambda: standby.committed() == len(self.records), lambda: f"the group is at {standby.committed()}\n{explain()}", SECONDS_MAX)
        standby.await_ready("kafkamirror", MIRROR, "Copying")
        standby.await_ready("kafkatopic", TOPIC, "Mirrored")
        refusal = standby.write("refused")
        self.assertIsInstance(refusal, KafkaError)
        self.assertEqual(refusal.code(), KafkaError.POLICY_VIOLATION)

    def check_primary(self, primary: Site) -> None:
        primary.await_ready("kafkatopic", TOPIC, "TopicReady")
        self.assertEqual(primary.read(), self.records)
        self.assertEqual(primary.committed(), len(self.records))

    def test_a_standby_takes_over_and_gives_back(self) -> None:
        self.serve(EAST, "a", "b")
        WEST.mirror(EAST)
        WEST.put("KafkaTopic", TOPIC, partitions=1)
        EAST.mirror(WEST)
        EAST.await_ready("kafkamirror", MIRROR)
        self.check_standby(WEST)

        # A planned switch. The standby gets the last record and offset during the promotion at the latest.
        self.serve(EAST, "c")
        WEST.mirror(EAST, promotion={"id": 1})
        WEST.await_promotion(1, "Completed")
        self.check_primary(WEST)
        self.serve(WEST, "d", "e")
        self.check_standby(EAST)

        # The way back. The promotion stays in the manifest of the other cluster.
        EAST.mirror(WEST, promotion={"id": 1})
        EAST.await_promotion(1, "Completed")
        self.check_primary(EAST)
        self.serve(EAST, "f")
        self.check_standby(WEST)

        # Neither a new operator nor a restored resource repeats that promotion.
        kubectl("-n", "millrace", "rollout", "restart", "deploy/millrace")
        kubectl("-n", "millrace", "rollout", "status", "deploy/millrace", "--timeout=120s")
        WEST.kubectl("delete", "kafkamirror", MIRROR, "--timeout=120s")
        WEST.mirror(EAST, promotion={"id": 1})
        WEST.await_promotion(1, "Ignored")
        self.serve(EAST, "g")
        self.check_standby(WEST)

        # The primary is lost with a record that the standby lacks.
        WEST.mirror(EAST, promotion={"id": 1}, paused=True)
        WEST.await_ready("kafkamirror", MIRROR, "Paused")
        lost = [(len(self.records), "lost")]
        self.assertEqual(EAST.write("lost"), len(self.records))
        EAST.stop()
        WEST.mirror(EAST, promotion={"id": 2, "force": True})
        self.assertTrue(WEST.await_promotion(2, "Completed").get("message"), "a forced promotion says what may be missing")
        self.check_primary(WEST)
        self.serve(WEST, "h", "i")

        # It returns as the standby, and saves that record.
        EAST.start()
        self.check_standby(EAST)
        [saved] = [name for name in EAST.topics() if name.startswith(f"{TOPIC}.diverged.")]
        self.assertEqual(EAST.read(saved), lost)
        self.assertEqual(WEST.read(), self.records)
        self.assertEqual(EAST.status()["promotion"]["phase"], "Completed")


if __name__ == "__main__":
    unittest.main()
