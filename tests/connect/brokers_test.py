"""What the operator learns from a real broker about a group. The workers are mocks, so the tests write their records."""

import unittest
import urllib.request

from tests.connect.support import FILE_SINK, LocalConnect, cluster, connect, connector, ready, resource

# isort: split
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from tests.support.harness import Broker, until

COMPACT = ("--set", "cleanup.policy=compact")


def of_team(namespace, one):
    one["metadata"]["namespace"] = namespace
    if "clusterRef" in one["spec"]:
        one["spec"]["clusterRef"]["namespace"] = "default"
    return one


class Brokers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        prefixes = [{"namespace": "*", "prefixes": ["{namespace}.", "common."]}]
        cls.local = cls.enterClassContext(LocalConnect(mock=True)).up(cluster(topicNamespaces=["*"], namespacePrefixes=prefixes))
        cls.client = {"bootstrap.servers": cls.local.bootstrap}

    def commit(self, group, **offsets):
        consumer = Consumer({**self.client, "group.id": group})
        consumer.commit(offsets=[TopicPartition(topic, 0, offset) for topic, offset in offsets.items()], asynchronous=False)
        consumer.close()

    def fill(self, topic, records):
        self.local.run("topic", "create", topic, "--partitions", 1)
        self.local.run("records", "produce", topic, input="x\n" * records)

    def await_status(self, name, field, value, namespace="default"):
        self.local.wait_for("KafkaConnector", name, lambda one: one.get("status", {}).get(field) == value, namespace, 60)

    def await_metric(self, address, line):
        def page():
            with urllib.request.urlopen(f"http://{address}/metrics", timeout=30) as response:
                return response.read().decode()

        until(lambda: line in page().splitlines(), line)

    def test_an_unfit_topic_keeps_the_workers_from_starting(self):
        local = self.local
        source = Broker().start()
        self.addCleanup(source.remove)
        local.run("topic", "create", "wide", "--partitions", 3, *COMPACT)
        local.run("topic", "create", "forgetful")
        admin = AdminClient({"bootstrap.servers": source.bootstrap})
        admin.create_topics([NewTopic("copy", 1, 1, config={"cleanup.policy": "compact"})])["copy"].result()
        local.run("mirror", "create", "old", "--source", source.bootstrap, "--topics", "copy")
        until(lambda: "copy" in local.run("topic", "list").stdout, "the mirror has created its topic")
        local.apply(of_team("bank", resource("KafkaTopic", "common.t", clusterRef={"name": "local"}, partitions=1)))
        local.wait_for("KafkaTopic", "common.t", lambda one: ready(one).get("status") == "True", "bank")
        groups = {"topic wide has 3 partitions": connect("a", configStorageTopic="wide"),
                  "topic forgetful has cleanup.policy=delete": connect("b", offsetStorageTopic="forgetful"),
                  "topic copy is read-only": connect("c", offsetStorageTopic="copy"),
                  "topic common.t belongs to namespace bank": of_team("shop", connect("d", statusStorageTopic="common.t"))}
        local.apply(*groups.values())
        for message, group in groups.items():
            name, namespace = group["metadata"]["name"], group["metadata"].get("namespace", "default")
            self.assertIn(message, ready(local.wait_for("KafkaConnect", name, "InvalidTopic", namespace, 60))["message"])
            self.assertIsNone(local.get("StatefulSet", f"{name}-connect", namespace))

    def test_the_lag_counts_only_records_of_the_topics_that_a_sink_reads(self):
        self.fill("plain", 7)
        self.fill("former", 100)
        self.fill("atomic", 1)
        producer = Producer({**self.client, "transactional.id": "t"})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("atomic", "x")
        producer.commit_transaction()
        self.commit("connect-listed", plain=5, former=0)
        self.commit("connect-matched", plain=4, former=0)
        self.commit("connect-done", atomic=2)
        self.commit("own", plain=1)
        sinks = {"new": ({"topics": "plain, former, missing"}, 107), "listed": ({"topics": "plain"}, 2),
                 "matched": ({"topics.regex": "pl.*"}, 3), "done": ({"topics": "atomic"}, 0),
                 "renamed": ({"topics": "plain", "consumer.override.group.id": "own"}, 6)}
        self.local.apply(connect("lags"), *(connector(name, FILE_SINK, config, "lags") for name, (config, _) in sinks.items()))
        for name, (_, lag) in sinks.items():
            self.await_status(name, "lag", lag)
        self.await_metric(self.local.status()["operator"]["http"],
                          'millrace_connector_lag_records{resource_namespace="default",name="new",connect="lags"} 107')

    def test_the_used_topics_follow_a_status_topic_that_is_created_again(self):
        for topics in (["a", "b"], ["c", "d", "e"]):
            self.local.run("topic", "create", "states", "--partitions", 1, *COMPACT)
            producer = Producer(self.client)
            for topic in topics:
                producer.produce("states", "{}", f"status-topic-{topic}:connector-user")
            producer.flush()
            self.local.apply(connect("used", statusStorageTopic="states"), connector("user", FILE_SINK, {"topics": ",".join(topics)}, "used"))
            self.await_status("user", "topics", topics)
            self.local.run("topic", "delete", "states")
        self.assertIn("millrace topic undelete", ready(self.local.wait_for("KafkaConnect", "used", "InvalidTopic"))["message"])

    def test_a_team_gets_the_lag_of_its_sink_but_not_the_topics_of_others(self):
        self.fill("shop.orders", 5)
        self.commit("connect-shop.own", **{"shop.orders": 1})
        self.local.apply(*(of_team("shop", one) for one in (connect(), connector("shop.own", FILE_SINK, {"topics": "shop.orders"}),
                                                            connector("shop.all", FILE_SINK, {"topics.regex": ".*"}))))
        self.await_status("shop.own", "lag", 4, "shop")
        self.local.wait_for("KafkaConnector", "shop.all", "NameNotAllowed", "shop")
        self.await_metric(self.local.status()["clusters"][0]["brokers"][0]["http"],
                          'millrace_group_lag_records{group="connect-shop.own",topic="shop.orders",partition="0"} 4')


if __name__ == "__main__":
    unittest.main()
