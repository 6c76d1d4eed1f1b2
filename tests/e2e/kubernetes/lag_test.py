"""The examples of docs/consumer-autoscaling.md: Kubernetes' own autoscaler follows the lag of a consumer group."""

import json
import re
import unittest

from kubectl import IMAGE, TOP, apply, condition, get, install_operator, kubectl, until

from confluent_kafka import Consumer, Producer, TopicPartition

SECONDS_MAX = 120
PAGE = (TOP / "docs/consumer-autoscaling.md").read_text()
AUTOSCALER = re.search(r"```yaml\n(.*?)```", PAGE, re.DOTALL)[1]
QUERY = re.search(r"kubectl get --raw '(.*)'", PAGE)[1]


def explain():
    return kubectl("describe", "kafkacluster,hpa") + kubectl("describe", "apiservice", "v1beta1.external.metrics.k8s.io") + kubectl(
        "-n", "millrace", "logs", "deploy/millrace", "--tail=30", check=False)


def lag():
    told = kubectl("get", "--raw", QUERY, check=False)
    return told and json.loads(told)["items"][0]["value"]


class Lag(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(install_operator)
        install_operator(**{"metrics.external.enabled": "true"})
        cls.addClassCleanup(kubectl, "delete", "kafkacluster", "orders", "--cascade=foreground", "--timeout=60s")
        apply({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster", "metadata": {"name": "orders"},
               "spec": {"replicas": 1, "storage": {"type": "ephemeral"}, "listeners": [{"name": "public", "port": 9094, "type": "nodeport"}]}})
        until(lambda: condition(get("kafkacluster", "orders"), "Ready").get("status") == "True", explain, SECONDS_MAX)
        servers = {"bootstrap.servers": get("kafkacluster", "orders")["status"]["listeners"][0]["bootstrapServers"]}
        producer = Producer({**servers, "enable.idempotence": True})
        for _ in range(3000):
            producer.produce("payments", b"x", partition=0)
        assert producer.flush(SECONDS_MAX) == 0
        consumer = Consumer({**servers, "group.id": "billing"})
        consumer.commit(offsets=[TopicPartition("payments", 0, 500)], asynchronous=False)
        consumer.close()
        until(lambda: lag() == "2500", explain, SECONDS_MAX)

    def test_an_autoscaler_runs_a_pod_for_each_thousand_records(self):
        self.addCleanup(kubectl, "delete", "hpa,deployment", "billing", "--ignore-not-found")
        labels = {"app": "billing"}
        pod = {"schedulingGates": [{"name": "only-counted"}], "containers": [{"name": "consumer", "image": IMAGE}]}
        apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "billing"},
               "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}})
        apply(AUTOSCALER)
        until(lambda: get("deployment", "billing")["spec"]["replicas"] == 3, explain, SECONDS_MAX)

    def test_a_mistyped_group_is_named(self):
        with self.assertRaisesRegex(AssertionError, "NotFound.*committed offsets of group biling"):
            kubectl("get", "--raw", QUERY.replace("billing", "biling"))

    def test_a_user_without_the_right_is_refused(self):
        with self.assertRaisesRegex(AssertionError, "Forbidden"):
            kubectl("--as=guest", "get", "--raw", QUERY)


if __name__ == "__main__":
    unittest.main()
