"""Longer drills with Kafka Connect: a bad image, a new CA, new passwords, tenants and the other ways to log in."""

import secrets
import unittest

from tests.kubernetes.connect_pipeline import LISTENERS, Pipeline
from tests.kubernetes.connect_support import PLUGIN_IMAGES, WORKER_IMAGE, WORKERS, Namespace, cluster, resource
from tests.kubernetes.kubectl import condition, get, share_operator


def setUpModule():
    share_operator()


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(Pipeline("connect-drills"))
        cls.shop.start()

    def test_a_bad_image_is_rolled_back(self):
        def images():
            return [pod["spec"]["containers"][0]["image"] for pod in get("pods", namespace=self.shop.name)
                    if pod["metadata"]["name"].startswith("etl-connect") and condition(pod, "Ready").get("status") == "True"]

        before = self.shop.pods("etl-connect")
        self.shop.patch("kafkaconnect", "etl", image="millrace-test/postgres:1")  # It has no Java.
        self.shop.until(lambda: condition(self.shop.get("kafkaconnect", "etl"), "RolloutFailed").get("status") == "True", "the rollout fails")
        self.shop.until(lambda: images() == [WORKER_IMAGE] * 2, "both workers run the previous image")
        self.assertIn("java", condition(self.shop.get("kafkaconnect", "etl"), "RolloutFailed")["message"])
        self.shop.check_records("a rollback")
        self.shop.patch("kafkaconnect", "etl", image=WORKER_IMAGE)
        self.shop.check("the correction")
        self.assertEqual(len(self.shop.pods("etl-connect") & before), 1)

    def test_a_new_certificate_authority_restarts_the_workers(self):
        old = self.shop.secret("etl-kafka")["ca.crt"]
        with self.shop.replacing("etl-connect"):
            self.shop.request("renew-ca", "kafkacluster", "orders")
        self.shop.until(lambda: old not in self.shop.secret("etl-kafka")["ca.crt"], "the old authority is gone")
        with self.shop.replacing("orders-kafka"):  # Only new connections check the certificates.
            self.shop.request("restart", "kafkacluster", "orders")
        self.shop.settle("kafkacluster", "orders")
        self.shop.check("a new certificate authority")

    def test_a_new_password_of_the_database_repairs_the_failed_task(self):
        self.shop.passwords.append(secrets.token_hex(12))
        self.shop.sql(f"ALTER ROLE debezium PASSWORD '{self.shop.passwords[-1]}';"
                      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'debezium';")
        self.shop.until(lambda: "password authentication failed" in self.shop.status("kafkaconnector", "shop").get("error", ""), "the status has the cause")
        with self.shop.replacing("etl-connect"):
            self.shop.shell(self.shop.text_of("Change a password"))
        self.shop.check("a new password of the database")

    def test_a_new_password_of_the_kafka_user_restarts_the_workers(self):
        old = self.shop.secret("etl-kafka")["password"]
        self.shop.patch("kafkauser", "etl", previousPasswordSeconds=0)  # as after a leak: all workers lose access at once
        with self.shop.replacing("etl-connect"):
            self.shop.request("rotate", "kafkauser", "etl")
        self.shop.wait_until_refused(old)
        self.shop.check("a new password of the Kafka user")


class Tenants(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.platform = cls.enterClassContext(Namespace("connect-platform"))
        cls.platform.apply(cluster(replicas=1, listeners=LISTENERS[:1], authorization={"enabled": True}, topicNamespaces=["*"], userNamespaces=["*"],
                                   namespacePrefixes=[{"namespace": "*", "prefixes": ["{namespace}."]}]))
        cls.platform.settle("kafkacluster", "orders")

    def copy_a_file(self, team, authentication):
        """A source and a sink of the team run with only the ACLs that the operator names."""
        orders, topic = {"name": "orders", "namespace": self.platform.name}, f"{team.name}.lines"

        def connector(name, kind, **config):
            return resource("KafkaConnector", name, connectRef={"name": "etl"}, config=config,
                            **{"class": f"org.apache.kafka.connect.file.FileStream{kind}Connector"})

        def in_worker(script):
            return team.kubectl("exec", "etl-connect-0", "-c", "connect", "--", "sh", "-c", script)

        team.apply(resource("KafkaUser", "etl", clusterRef=orders, username=f"{team.name}.etl", authentication=[authentication]),
                   resource("KafkaTopic", topic, clusterRef=orders, partitions=1),
                   resource("KafkaConnect", "etl", clusterRef=orders, userRef={"name": "etl"}, plugins=[{"name": "file", "image": PLUGIN_IMAGES["file"]}],
                            config={"exactly.once.source.support": "enabled"}, **WORKERS))
        team.grant_missing_acls("etl", "kafkaconnect", "etl")
        team.settle("kafkaconnect", "etl")
        in_worker("seq 3 >/tmp/in")
        source, sink, foreign = (f"{team.name}.{name}" for name in ("in", "out", "foreign"))
        team.apply(connector(source, "Source", file="/tmp/in", topic=topic), connector(sink, "Sink", file="/tmp/out", topics=topic),
                   connector(foreign, "Sink", file="/tmp/foreign", topics="payments"))
        for name in source, sink:
            team.grant_missing_acls("etl", "kafkaconnector", name)
        for name in source, sink:
            team.settle("kafkaconnector", name)
        team.until(lambda: in_worker("cat /tmp/out") == "1\n2\n3\n", "the sink has written the lines")
        self.assertIn("payments", team.wait_for("kafkaconnector", foreign, "NameNotAllowed")["message"])

    def test_a_team_logs_in_with_a_certificate(self):
        self.copy_a_file(self.enterContext(Namespace("sales")), {"type": "tls"})

    def test_a_team_logs_in_with_a_service_account(self):
        team = self.enterContext(Namespace("support"))
        team.kubectl("create", "serviceaccount", "etl")
        self.copy_a_file(team, {"type": "service-account", "name": "etl"})


if __name__ == "__main__":
    unittest.main()
