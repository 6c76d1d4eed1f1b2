"""Quotas slow stock clients down, and lose nothing. Times have only lower bounds, which hold on a busy machine, too."""

import time
import unittest

from tests.support.harness import BINARIES, WAIT_SECONDS_MAX, Cluster, run, until, use_newer_clients

use_newer_clients()

from tests.support.admin_wire import BROKER, Admin, new_topics
from confluent_kafka import Consumer, Producer, ShareConsumer, TopicPartition
from tests.support.messages import Closed, Connection
from tests.support.share_wire import ShareAdmin

RATE, RECORDS = 100_000, [b"%05d" % i * 2000 for i in range(40)]  # four seconds of the rate


class Quotas(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(quota_window_num="2", controller_quota_window_num="1")  # bursts of one second
        cls.addClassCleanup(cls.cluster.remove)
        cls.cluster.start()
        cls.broker = cls.cluster.brokers[0]
        cls.admin = Admin(cls.broker.bootstrap)  # stays open, so that limits on connections do not affect it
        cls.addClassCleanup(cls.admin.socket.close)

    def alter(self, entity, key, value):
        """Sets a quota, or removes it for None. Returns once all brokers apply it."""
        self.assertEqual(self.admin.alter_quotas(entity, {key: value}).code, 0)
        # Brokers apply changes in order, so a later topic proves that they have the quota.
        marker = f"marker-{time.monotonic_ns()}"
        self.admin.create_topics(marker)
        for broker in self.cluster.brokers:
            until(lambda: marker in [topic["Name"] for topic in self.metadata(broker).get("Topics", [])], "the broker has the quota")

    def limit(self, entity, key, value):
        self.addCleanup(self.alter, entity, key, None)
        self.alter(entity, key, value)

    def ask(self, broker, client_id, api, version, **fields):
        """The answer on a new connection; empty if the broker closes that."""
        with Connection(broker.bootstrap) as connection:
            connection.client_id = client_id
            try:
                return connection.ask(api, version, **fields)
            except Closed:
                return {}

    def metadata(self, broker, client_id=b"test"):
        return self.ask(broker, client_id, "Metadata", 4, Topics=None)

    def settings(self, client):
        self.throttles = []
        return {"bootstrap.servers": self.cluster.bootstrap, "client.id": client, "throttle_cb": self.throttles.append}

    def produce(self, topic, client, records=RECORDS):
        producer, errors = Producer({**self.settings(client), "batch.num.messages": 2, "enable.idempotence": True}), []
        for record in records:
            producer.produce(topic, record, partition=0, on_delivery=lambda error, _: errors.append(error))
        producer.flush(WAIT_SECONDS_MAX)
        self.assertEqual(errors, [None] * len(records))

    def metrics(self):
        return "".join(broker.get("/metrics") for broker in self.cluster.brokers)

    def test_the_default_quota_slows_producers_down_unless_they_have_their_own(self):
        self.limit({"client-id": None}, "producer_byte_rate", RATE)
        self.limit({"user": "ANONYMOUS", "client-id": "vip"}, "producer_byte_rate", 1000 * RATE)
        self.produce("written", "vip")
        self.assertEqual(self.throttles, [])
        begun = time.monotonic()
        self.produce("written", "plain")
        self.assertGreater(time.monotonic() - begun, 2.5)
        self.assertTrue(self.throttles)
        self.assertRegex(self.metrics(), r'quota_used_total\{quota="producer_byte_rate",user="",client_id="plain"\} 4\d{5}\b')

    def test_a_throttled_consumer_gets_every_record_once(self):
        self.produce("read", "writer")
        self.limit({"user": None}, "consumer_byte_rate", RATE)
        consumer, values = Consumer({**self.settings("reader"), "group.id": "g", "enable.auto.commit": False}), []
        self.addCleanup(consumer.close)
        begun = time.monotonic()
        consumer.assign([TopicPartition("read", 0, 0)])

        def has_all():
            values.extend(record.value() for record in consumer.consume(len(RECORDS), 0.1))
            return len(values) >= len(RECORDS)

        until(has_all, "all records are read")
        self.assertEqual(values, RECORDS)
        self.assertGreater(time.monotonic() - begun, 1.9, "only the burst and the last fetch are free")
        self.assertTrue(self.throttles)

    def test_a_throttled_share_consumer_gets_every_record_once(self):
        records = [b"".join(RECORDS[:25]), *RECORDS[25:]]  # The first one exceeds the burst, so even a slow consumer is throttled.
        self.produce("shared", "writer", records)
        admin = ShareAdmin(self.cluster.bootstrap)
        self.addCleanup(admin.disconnect)
        admin.configure("workers", {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": 60_000})
        self.limit({"client-id": "worker"}, "consumer_byte_rate", RATE)
        consumer, values = ShareConsumer({**self.settings("worker"), "group.id": "workers", "max.poll.records": 2}), []
        self.addCleanup(consumer.close)
        begun = time.monotonic()
        consumer.subscribe(["shared"])
        until(lambda: values.extend(record.value() for record in consumer.poll(0.1)) or len(values) >= len(records), "all records are read")
        self.assertEqual(values, records)
        self.assertGreater(time.monotonic() - begun, 1.9, "only the burst and the last fetch are free")
        self.assertEqual(self.throttles, [], "a pause would hold up its acknowledgements")
        self.assertRegex(self.metrics(), r'quota_throttle_seconds_total\{quota="consumer_byte_rate",user="",client_id="worker"\} [\d.]*[1-9]')
        self.assertRegex(self.metrics(), r'quota_used_total\{quota="consumer_byte_rate",user="",client_id="worker"\} 4\d{5}\b')

    def test_the_millrace_command_reads_on_after_a_throttled_fetch(self):
        self.produce("shown", "writer")
        self.limit({"client-id": "millrace"}, "consumer_byte_rate", 3 * RATE // 2)
        shown = run(BINARIES / "millrace", "records", "consume", "shown", "-b", self.cluster.bootstrap)
        self.assertEqual(shown.stdout.splitlines(), RECORDS)

    def test_the_controller_adds_up_the_mutations_that_all_brokers_forward(self):
        self.limit({"client-id": "maker"}, "controller_mutation_rate", 0.001)
        for i, broker in enumerate(self.cluster.brokers):
            answer = self.ask(broker, b"maker", "CreateTopics", 3, **new_topics([f"made-{i}"]))
            self.assertAlmostEqual(answer["ThrottleTimeMs"] / 1000, 1000 * (i + 1), delta=WAIT_SECONDS_MAX)

    def test_request_time_pauses_a_client_for_a_second_also_if_its_id_is_not_text(self):
        self.limit({"client-id": "test"}, "request_percentage", 1000)
        self.limit({"client-id": None}, "request_percentage", 0.000001)
        throttle = until(lambda: self.metadata(self.broker, b"\xff")["ThrottleTimeMs"], "a throttle")
        self.assertLessEqual(throttle, 1000)
        self.assertIn('quota_tokens{quota="request_percentage",user="",client_id="%FF"}', self.metrics())

    def test_an_address_that_connects_too_often_is_refused(self):
        self.limit({"ip": "127.0.0.1"}, "connection_creation_rate", 2)
        until(lambda: not self.metadata(self.broker), "a connection is closed")
        self.assertRegex(self.metrics(), r'throttles_total\{quota="connection_creation_rate"\} [1-9]')

    def test_limits_on_connections_change_while_the_broker_runs(self):
        def configure(**values):
            changes = [{"Name": name.replace("_", "."), "Value": value} for name, value in values.items()]
            answer = self.admin.ask("AlterConfigs", 0, Resources=[{"ResourceType": BROKER, "ResourceName": "0", "Configs": changes}])
            self.assertEqual(answer["Responses"][0]["ErrorCode"], 0, answer)

        def connects():
            return self.metadata(self.broker)

        self.addCleanup(configure)
        configure(max_connections_per_ip_overrides="127.0.0.1:0")
        until(lambda: not connects(), "the address is refused")
        configure(max_connection_creation_rate="2")
        never = 'throttles_total{quota="max.connection.creation.rate"} 0\n'
        self.assertIn(never, self.broker.get("/metrics"))
        until(lambda: connects() and connects() and never not in self.broker.get("/metrics"), "a connection waits")


if __name__ == "__main__":
    unittest.main()
