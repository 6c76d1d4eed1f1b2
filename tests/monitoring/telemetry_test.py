"""The metrics that clients push (KIP-714): Apache Kafka's producer and tools, and librdkafka."""

import re
import struct
import subprocess
import sys
import unittest

from tests.support.admin_wire import BROKER, Admin
from tests.support.harness import BINARIES, KAFKA_TOOL, Broker, need_kafka_tools, run, until, use_newer_clients
from tests.support.messages import Connection, unsigned_varint

use_newer_clients()
from confluent_kafka import Consumer, Producer  # noqa: E402

CLIENT_METRICS = 16
TELEMETRY_APIS = {71, 72}
CLUSTER_AUTHORIZATION_FAILED, INVALID_CONFIG, INVALID_REQUEST, INVALID_RECORD = 31, 40, 42, 87

CONSOLE_PAGE_BYTES_MAX = 16 << 20


def part(number, data):
    """A length-delimited field of Protocol Buffers."""
    return bytes([number << 3 | 2]) + unsigned_varint(len(data)) + data


def gauge(name, labels, value=1):
    """An OTLP message with one value. Concatenated messages are one message."""
    point = b"".join(part(7, part(1, key) + part(2, part(1, text))) for key, text in labels.items()) + b"\x21" + struct.pack("<d", value)
    return part(1, part(2, part(2, part(1, name) + part(5, part(1, point)))))


class Telemetry(unittest.TestCase):
    def start(self, **properties):
        self.broker = Broker(offsets_topic_num_partitions=1, group_initial_rebalance_delay_ms=0, **properties)
        self.addCleanup(self.broker.remove)
        self.broker.start()

    def alter(self, values, kind=CLIENT_METRICS, name="s"):
        with Admin(self.broker.bootstrap) as admin:
            return admin.alter(kind, name, values).code

    def tool(self, name, *arguments):
        return run(KAFKA_TOOL, name, "--bootstrap-server", self.broker.bootstrap, *arguments).stdout.decode()

    def announced(self):
        with Connection(self.broker.bootstrap) as client:
            return TELEMETRY_APIS & {api["ApiKey"] for api in client.ask("ApiVersions", 0)["ApiKeys"]}

    def values(self, name, **labels):
        rows = re.findall(rf"^millrace_{name}(\{{.*\}})? (\S+)$", self.broker.get("/metrics"), re.MULTILINE)
        return [float(value) for found, value in rows if all(f'{key}="{text}"' in found for key, text in labels.items())]

    def push(self, metrics):
        """Pushes as a new client, and returns the error code."""
        with Connection(self.broker.bootstrap) as client:
            given = client.ask("GetTelemetrySubscriptions", 0)
            return client.ask("PushTelemetry", 0, ClientInstanceId=given["ClientInstanceId"], SubscriptionId=given["SubscriptionId"],
                              Metrics=metrics)["ErrorCode"]

    def test_the_millrace_command_creates_shows_and_deletes_a_subscription(self):
        def config(verb, *words):
            return run(BINARIES / "millrace", "config", verb, "--client-metrics", "s", *words, "-b", self.broker.bootstrap).stdout.decode()

        self.start()
        config("set", "metrics=a.b,c", "match=client_id=shop.*")
        until(lambda: self.announced() == TELEMETRY_APIS, "the broker asks for metrics")
        self.assertRegex(config("describe"), r"match +client_id=shop\.\* +client-metrics\nmetrics +a.b,c ")
        config("unset", "metrics", "match")
        until(lambda: not self.announced(), "the subscription is gone")

    def test_a_subscription_by_kafkas_tool_exports_the_latency_and_errors_of_a_java_producer(self):
        self.start(message_max_bytes=1000)
        self.assertEqual((self.announced(), self.values(r"(?:client|telemetry)_\w+")), (set(), []))
        self.tool("kafka-client-metrics", "--alter", "--name", "java", "--metrics", "org.apache.kafka.producer.",
                  "--interval", 200, "--match", "client_software_name=apache-kafka-java,client_id=console-.*")
        self.broker.kill()
        self.broker.start()
        self.assertEqual(self.announced(), TELEMETRY_APIS)
        self.assertRegex(self.tool("kafka-client-metrics", "--describe"), r"(?s)for java.*interval\.ms=200")

        # The tool disconnects after 1.5 s by default, and a Java client whose push is cut off pushes nothing for five minutes.
        command = [KAFKA_TOOL, "kafka-console-producer", "--bootstrap-server", self.broker.bootstrap, "--topic", "t", "--request-timeout-ms", "60000"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, bufsize=0) as java:
            try:
                for errors in (1, 2):
                    java.stdin.write(b"too large" * 200 + b"\n")
                    until(lambda errors=errors: self.values("client_producer_topic_record_error_total", topic="t") == [errors], "the error is counted")
                until(lambda: self.values("client_producer_request_latency_max", client_id="console-producer"), "the latency is exported")
            finally:
                java.kill()
        self.assertEqual(self.values("telemetry_dropped_points_total"), [0, 0, 0])

        self.tool("kafka-client-metrics", "--delete", "--name", "java")
        self.assertEqual((self.announced(), self.values(r"(?:client|telemetry)_\w+")), (set(), []))

    def test_librdkafka_follows_changes_of_the_subscription_and_its_series_are_limited(self):
        self.start()
        self.assertEqual(self.alter({"metrics": "org.apache.kafka.producer.node.", "interval.ms": 200, "match": "client_id=shop.*"}), 0)
        common = {"bootstrap.servers": self.broker.bootstrap, "log_level": 0}
        producers = [Producer({**common, "client.id": name}) for name in ('shop"1', "other")]
        consumer = Consumer({**common, "client.id": "shop-2", "group.id": "g"})
        self.addCleanup(consumer.close)
        consumer.subscribe(["t"])

        def while_working(name, **labels):
            for producer in producers:
                producer.produce("t", b"v")
                producer.flush(10)
            consumer.poll(0)
            return self.values(name, **labels)

        until(lambda: while_working("client_producer_node_request_latency_max", client_id=r"shop\"1", node_id=0), "the latency is exported")
        self.assertEqual(self.values(r"client_consumer_\w+"), [])
        self.assertEqual(self.alter({"metrics": "*"}), 0)
        for kind in ("producer", "consumer"):
            until(lambda kind=kind: any(while_working(f"client_{kind}_connection_creation_total")), f"the {kind} pushes all metrics")
        self.assertEqual(self.values(r"client_\w+", client_id="other"), [])
        self.assertEqual(self.values("telemetry_dropped_points_total", reason="limit"), [0])

        self.assertEqual(self.alter({"millrace.telemetry.series.max": 3}, BROKER, ""), 0)
        until(lambda: len(while_working(r"client_\w+")) == 3, "the limit applies")
        self.assertGreater(self.values("telemetry_dropped_points_total", reason="limit")[0], 0)

    def test_invalid_subscriptions_and_pushes_are_refused(self):
        self.start()
        for values, code in (({"match": "client_id=("}, INVALID_CONFIG), ({"match": "color=red"}, INVALID_CONFIG),
                             ({"interval.ms": 99}, INVALID_REQUEST), ({"color": "red"}, INVALID_REQUEST), ({"metrics": "*"}, 0)):
            self.assertEqual(self.alter(values), code, values)
        with Connection(self.broker.bootstrap) as client:
            self.assertEqual([one["ResourceName"] for one in client.ask("ListConfigResources", 0)["ConfigResources"]], ["s"])
        self.assertEqual(self.push(b"\xff"), INVALID_RECORD)
        self.assertEqual(self.values("telemetry_pushes_total", outcome="refused"), [1])

    def test_the_largest_values_do_not_overflow_when_prometheus_parses_them(self):
        self.start()
        self.assertEqual(self.alter({"metrics": "*"}), 0)
        until(self.announced, "the broker has the subscription")
        self.assertEqual(self.push(gauge(b"a", {}, -sys.float_info.max) + gauge(b"b_total", {}, sys.float_info.max)), 0)
        self.assertEqual(self.values(r"client_\w+"), [-1e308, 1e308])

    def test_long_labels_cannot_make_the_page_too_large_for_the_console(self):
        self.start(millrace_telemetry_series_max=1000)  # a tenth of the default
        self.assertEqual(self.alter({"metrics": "*"}), 0)
        until(self.announced, "the broker has the subscription")
        labels = {b"k%0159d" % i: b'"' * 256 for i in range(8)}
        for _ in range(4):
            self.assertEqual(self.push(b"".join(gauge(b"m%d" % i, labels) for i in range(250))), 0)
        self.assertTrue(self.values("client_m0"))
        self.assertLess(len(self.broker.get("/metrics")), CONSOLE_PAGE_BYTES_MAX / 10)

    def test_subscriptions_need_rights_on_the_cluster_and_clients_need_none(self):
        self.start(authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        self.assertEqual(self.alter({"metrics": "*"}), CLUSTER_AUTHORIZATION_FAILED)
        with Admin(self.broker.bootstrap) as admin, Connection(self.broker.bootstrap) as client:
            self.assertEqual(admin.describe(CLIENT_METRICS, "s")[0].code, CLUSTER_AUTHORIZATION_FAILED)
            given = client.ask("GetTelemetrySubscriptions", 0)
        self.assertEqual((given["ErrorCode"], given["RequestedMetrics"]), (0, []))


if __name__ == "__main__":
    need_kafka_tools()
    unittest.main()
