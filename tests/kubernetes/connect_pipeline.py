"""The pipeline of docs/guides/connectors.md on three zones with TLS and ACLs, under continuous inserts."""

import collections
import contextlib
import json
import secrets
import time
from collections.abc import Iterator

from tests.kubernetes.connect_support import SECONDS_MAX, Json, Namespace, as_yaml, blocks, cluster, resource, with_test_images
from tests.kubernetes.kubectl import RESOURCES, until

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

TOPIC = "shop.public.purchases"
SCRAM = [{"type": "scram-sha-512"}]
LISTENERS = [{"name": "tls", "port": 9093, "type": "internal", "tls": True, "authentication": [*SCRAM, {"type": "tls"}, {"type": "service-account"}]},
             {"name": "public", "port": 9094, "type": "nodeport", "tls": True, "authentication": SCRAM}]
# Two clients write for at most an hour. Their transactions have several rows, and overlap.
WRITER = r"""trap exit INT TERM
cat >/tmp/script <<'SQL'
\set pause random(100, 900)
BEGIN;
INSERT INTO purchases DEFAULT VALUES;
\sleep :pause ms
INSERT INTO purchases SELECT FROM generate_series(1, 2);
COMMIT;
SQL
while ((SECONDS < 3600)); do { pgbench -h 127.0.0.1 -n -c 2 -T 60 -f /tmp/script shop || sleep 1; } & wait; done
sleep infinity & wait"""


def database() -> list[Json]:
    metadata, labels = {"name": "postgres"}, {"app": "postgres"}
    common = {"image": "millrace-test/postgres:1", "resources": RESOURCES,
              "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
    pod = {"securityContext": {"runAsNonRoot": True, "fsGroup": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
           "containers": [{"name": "server", "volumeMounts": [{"name": "data", "mountPath": "/data"}], **common},
                          {"name": "writer", "command": ["bash", "-c", WRITER], **common}]}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    return [{"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 5432}]}},
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata,
             "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}, "volumeClaimTemplates": [claim]}}]


class Pipeline(Namespace):
    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.passwords = [secrets.token_hex(12)]  # of the database, with the current one last
        self.granted: list[str] = []

    def start(self) -> None:
        """The workers' user gets only the ACLs that the operator names."""
        user = {"clusterRef": {"name": "orders"}, "authentication": SCRAM}
        self.apply(*database(),
                   cluster(replicas=3, rack={"topologyKey": "topology.kubernetes.io/zone"}, listeners=LISTENERS, authorization={"enabled": True},
                           certificates={"overlapSeconds": 90}),
                   resource("KafkaUser", "etl", **user, previousPasswordSeconds=30),
                   resource("KafkaUser", "reader", **user,
                            acls=[{"resource": {"type": kind, "name": "*"}, "operations": ["Read"]} for kind in ("topic", "group")]))
        self.wait_for_database()
        self.sql("CREATE DATABASE shop", "postgres")
        self.sql("CREATE TABLE purchases (id serial PRIMARY KEY); INSERT INTO purchases SELECT FROM generate_series(1, 100);")
        self.sql(self.text_of("Prepare the database", "sql"))
        self.shell(self.text_of("Prepare the database"))
        self.settle("kafkacluster", "orders")

        workers, connector = with_test_images(self.text_of("Declare the workers and the connector", "yaml"))
        workers["spec"]["userRef"] = {"name": "etl"}
        (self.directory / "shop.yaml").write_text(as_yaml(workers, connector))
        apply, wait = self.text_of("Declare the workers and the connector").splitlines()
        self.shell(apply)
        self.granted += self.grant_missing_acls("etl", "kafkaconnect", "etl")
        self.granted += self.grant_missing_acls("etl", "kafkaconnector", "shop")
        self.check("the start")
        self.shell(wait)

    def text_of(self, heading: str, language: str = "sh") -> str:
        return blocks(heading, language)[0].replace("YOUR-PASSWORD", self.passwords[-1])

    def sql(self, statements: str, name: str = "shop", check: bool = True) -> list[str]:
        return self.kubectl("exec", "-i", "postgres-0", "-c", "server", "--", "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", name,
                            text=statements, check=check).split()

    def wait_for_database(self) -> None:
        self.until(lambda: self.status("pod", "postgres-0").get("phase") == "Running" and self.sql("SELECT 1", "postgres", check=False), "PostgreSQL answers")

    def rows(self) -> set[int]:
        return set(map(int, self.sql("SELECT id FROM purchases")))

    def worker_of_task(self) -> str:
        return str(self.until(lambda: self.status("kafkaconnector", "shop").get("tasks", [{}])[0].get("worker"), "the task has a worker"))

    def reader(self, **settings: object) -> "contextlib.closing[Consumer]":
        login = self.secret("reader-kafka")
        [servers] = [one["bootstrapServers"] for one in self.status("kafkacluster", "orders")["listeners"] if one["name"] == "public"]
        return contextlib.closing(Consumer({
            "bootstrap.servers": servers, "security.protocol": "SASL_SSL", "ssl.ca.pem": login["ca.crt"], "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.username": "reader", "sasl.password": login["password"], "group.id": "reader", "enable.auto.commit": False,
            "isolation.level": "read_committed", "topic.metadata.refresh.interval.ms": 3000, "log_level": 0, **settings}))

    def wait_until_refused(self, password: str) -> None:
        """After that, the workers can only be using their new password."""
        def is_refused() -> bool:
            errors: list[KafkaError] = []
            with self.reader(error_cb=errors.append, **{"sasl.username": "etl", "sasl.password": password}) as consumer:
                consumer.poll(3)
            return any(error.code() == KafkaError._AUTHENTICATION for error in errors)
        self.until(is_refused, "the previous password has expired")

    def check(self, after: str) -> None:
        """Waits until all is ready, and then checks the records."""
        self.settle("kafkaconnect", "etl")
        self.settle("kafkaconnector", "shop")
        self.check_records(after)

    def check_records(self, after: str) -> None:
        """Reads the whole topic, until each partition has a row that is newer than this call. Each row must be there once."""
        began, wanted = time.monotonic(), self.rows()
        newest = max(wanted)
        seen: collections.Counter[int] = collections.Counter()
        behind = {0, 1, 2}
        with self.reader() as consumer:
            consumer.assign([TopicPartition(TOPIC, partition, OFFSET_BEGINNING) for partition in behind])

            def has_caught_up() -> bool:
                for record in consumer.consume(100_000, 0.5):
                    if not record.error():
                        row = json.loads(record.value() or "")["payload"]["after"]["id"]
                        seen[row] += 1
                        if row > newest:
                            behind.discard(record.partition())
                return not behind and wanted <= seen.keys()

            until(has_caught_up, lambda: f"after {after}, partitions {behind} have no new rows, and the topic lacks "
                                         f"{sorted(wanted - seen.keys())[:20]} {self.explain()}", SECONDS_MAX, 0)
        repeated, invented = sorted(row for row, count in seen.items() if count > 1), sorted(seen.keys() - self.rows())
        assert not repeated and not invented, f"after {after}, rows {repeated[:20]} are repeated, and {invented[:20]} are not in the table {self.explain()}"
        print(f"After {after}, each of {len(seen)} rows is in the topic once (waited {time.monotonic() - began:.0f} s).", flush=True)

    @contextlib.contextmanager
    def replacing(self, prefix: str) -> Iterator[None]:
        """Waits after the block until all pods with the prefix have been replaced."""
        before = self.pods(prefix)
        yield
        self.until(lambda: len(self.pods(prefix) - before) == len(before), f"all pods {prefix}* are new")
