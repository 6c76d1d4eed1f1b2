"""Follows docs/guides/connectors.md on a secure cluster. Debezium delivers each row exactly once, through all faults.

The cases share one pipeline and run in the order of their names. connect_drill_test.py has the longer ones.
"""

import http.client
import json
import re
import secrets
import ssl
import subprocess
import time
import unittest

from tests.kubernetes.connect_pipeline import TOPIC, Pipeline
from tests.kubernetes.connect_support import SECONDS_MAX, blocks, resource
from tests.kubernetes.kubectl import get, kubectl, share_operator

from confluent_kafka import TopicPartition
from tests.support.secure import new_file

IDLE_SECONDS = 22  # two polls


class Guide(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        share_operator()
        cls.shop = cls.enterClassContext(Pipeline("connect"))
        cls.shop.start()
        cls.first_login = cls.shop.secret("etl-kafka")["password"]

    def test_01_the_acls_that_the_operator_names_are_narrow_and_suffice(self):
        group = self.shop.status("kafkaconnect", "etl")["groupId"]
        self.assertCountEqual([entry.split()[-1] for entry in self.shop.granted],
                              [group, f"{group}-configs", f"{group}-offsets", f"{group}-status", f"connect-cluster-{group}", f"{group}-shop-", "shop."])
        record = self.shop.shell(blocks("Declare the workers and the connector")[1].strip() + " --as-user reader")
        self.assertEqual(json.loads(record)["payload"]["source"]["table"], "purchases")
        self.shop.until(lambda: self.shop.status("kafkaconnector", "shop").get("topics") == [TOPIC], "the status names the topic")
        self.assertRegex(self.shop.shell(self.shop.text_of("Check the status")), rf"(?s)shop .*1/1.*{TOPIC}")

    def test_02_a_worker_has_no_token_and_only_the_listed_secrets(self):
        found = self.shop.kubectl("exec", "etl-connect-0", "-c", "connect", "--", "sh", "-c", "ls /mnt/secrets/*/*; find /run/ -name token")
        self.assertEqual(found.split(), ["/mnt/secrets/shop-db/password"])
        pod = self.shop.get("pod", "etl-connect-0")["spec"]
        self.assertEqual({one["secret"]["secretName"] for one in pod["volumes"] if "secret" in one}, {"shop-db", "etl-connect-config"})
        self.assertEqual([one for one in pod["volumes"] if "projected" in one], [])
        account = f"system:serviceaccount:{self.shop.name}:{pod['serviceAccountName']}"
        self.assertEqual(self.shop.kubectl("auth", "can-i", "get", "secrets", "--as", account, check=False).strip(), "no")

    def test_03_the_rest_api_refuses_a_client_without_the_certificate(self):
        def ask(identity):
            context = ssl._create_unverified_context()
            if identity:
                context.load_cert_chain(new_file(identity))
            # A refused connection can end the forwarding, so each request has its own.
            forwarder = self.enterContext(subprocess.Popen(["kubectl", "-n", self.shop.name, "port-forward", "etl-connect-0", ":8083"],
                                                           stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))
            self.addCleanup(forwarder.kill)
            connection = http.client.HTTPSConnection(re.search(r"from (\S+)", forwarder.stdout.readline())[1], context=context, timeout=SECONDS_MAX)
            self.addCleanup(connection.close)
            connection.request("GET", "/connectors", headers={"Host": f"etl-connect-0.etl-connect.{self.shop.name}.svc"})
            return connection.getresponse().read()

        keys = self.shop.secret("etl-connect-config")
        self.assertEqual(ask(keys["rest.key"] + keys["rest.crt"]), b'["shop"]')
        self.assertRaises((ssl.SSLError, ConnectionError), ask, None)
        address = self.shop.status("pod", "etl-connect-0")["podIP"]
        with self.assertRaisesRegex(AssertionError, "Connection refused|exit code 124"):  # A NetworkPolicy may drop the packets.
            self.shop.kubectl("exec", "postgres-0", "-c", "server", "--", "timeout", "5", "bash", "-c", f": </dev/tcp/{address}/8084")

    def test_04_idle_resources_cause_no_write(self):
        topic = self.shop.status("kafkaconnect", "etl")["configStorageTopic"]

        def versions():
            owned = self.shop.kubectl("get", "statefulsets,services,secrets,configmaps,pdb,networkpolicies", "-l", "millrace.dev/connect", "-o", "json")
            objects = json.loads(owned)["items"] + get("kafkaconnects,kafkaconnectors", namespace=self.shop.name)
            with self.shop.reader() as consumer:
                configs = consumer.get_watermark_offsets(TopicPartition(topic, 0), SECONDS_MAX)
            return {topic: configs, **{f"{one['kind']} {one['metadata']['name']}": one["metadata"]["resourceVersion"] for one in objects}}

        after = versions()
        for _ in range(5):  # On a busy machine, a probe or a request can time out, which changes the status.
            time.sleep(IDLE_SECONDS)
            before, after = after, versions()
            if before == after:
                break
        self.assertEqual(before, after)

    def test_05_a_worker_is_killed(self):
        self.shop.kill_worker(self.shop.worker_of_task())
        self.shop.check_records("a killed worker")
        self.shop.check("its return")

    def test_06_the_task_fails_without_the_database_and_restarts_by_itself(self):
        before = self.shop.status("kafkaconnector", "shop").get("autoRestart", {}).get("lastTime", "")
        self.shop.kubectl("scale", "statefulset/postgres", "--replicas=0")
        self.assertRegex(self.shop.wait_for("kafkaconnector", "shop", "TasksFailed")["message"], r"\A.*Exception.*\Z")
        self.shop.until(lambda: not self.shop.pods("postgres"), "the database has stopped")
        self.shop.kubectl("scale", "statefulset/postgres", "--replicas=1")
        self.shop.wait_for_database()
        self.shop.check("a restart of the database")
        self.assertGreater(self.shop.status("kafkaconnector", "shop")["autoRestart"]["lastTime"], before)

    def test_07_the_passwords_of_the_database_and_the_kafka_user_are_rotated(self):
        self.shop.passwords.append(secrets.token_hex(12))
        self.shop.sql(f"ALTER ROLE debezium PASSWORD '{self.shop.passwords[-1]}'")
        with self.shop.replacing("etl-connect"):
            # One rollout for both saves time. The drills rotate each by itself.
            self.shop.kubectl("annotate", "kafkaconnect", "etl", "millrace.dev/paused=true")
            self.shop.shell(self.shop.text_of("Change a password"))
            self.shop.request("rotate", "kafkauser", "etl")
            self.shop.until(lambda: self.shop.secret("etl-kafka")["password"] != self.first_login, "the user has a new password")
            self.shop.kubectl("annotate", "kafkaconnect", "etl", "millrace.dev/paused-")
        self.shop.wait_until_refused(self.first_login)
        self.shop.check("new passwords")

    def test_08_the_brokers_roll(self):
        workers = self.shop.pods("etl-connect")
        with self.shop.replacing("orders-kafka"):
            self.shop.request("restart", "kafkacluster", "orders")
        self.shop.settle("kafkacluster", "orders")
        self.shop.check("a roll of the brokers")
        self.assertEqual(self.shop.pods("etl-connect"), workers)

    def test_09_the_daily_commands_work(self):
        self.assertIn("io.debezium.connector.postgresql.PostgresConnector", self.shop.shell(self.shop.text_of("Daily commands")))
        self.shop.shell(self.shop.text_of("Offsets"))
        self.assertIn("lsn", json.loads((self.shop.directory / "offsets.json").read_text())["offsets"][0]["offset"])
        self.shop.check("the daily commands")

    def test_10_a_deleted_connector_continues_from_its_offsets(self):
        self.shop.shell(self.shop.text_of("Delete a connector"))
        self.shop.until(lambda: self.shop.sql("SELECT active FROM pg_replication_slots") == ["f"], "the task has stopped")
        self.shop.shell("kubectl apply -f shop.yaml")
        self.shop.check("a deletion")

    def test_11_no_status_event_or_log_has_a_password(self):
        spec = self.shop.get("kafkaconnector", "shop")["spec"]
        spec["config"]["errors.retry.timeout"] = spec["config"]["database.password"]  # The worker quotes a value that is not a number.
        self.shop.apply(resource("KafkaConnector", "mistaken", **spec))
        self.assertRegex(self.shop.wait_for("kafkaconnector", "mistaken", "InvalidConfig")["message"], "Invalid value .* errors.retry.timeout")
        self.shop.until(lambda: "Invalid value" in json.dumps(get("events", namespace=self.shop.name)), "an Event has the message")
        texts = [*self.shop.statuses, self.shop.kubectl("get", "events,millrace,pods,statefulsets,configmaps", "-o", "json"),
                 *(kubectl("-n", "millrace", "logs", pod["metadata"]["name"]) for pod in get("pods", namespace="millrace"))]
        passwords = [*self.shop.passwords, self.first_login, self.shop.secret("etl-kafka")["password"]]
        self.assertEqual([line for text in texts for line in text.splitlines() if any(password in line for password in passwords)], [])

    def test_12_the_namespace_can_be_deleted_while_the_connector_runs(self):
        self.assertIn("millrace.dev/connector", self.shop.get("kafkaconnector", "shop")["metadata"]["finalizers"])
        self.shop.delete()
        self.assertIsNone(get("namespace", self.shop.name))


if __name__ == "__main__":
    unittest.main(failfast=True)
