"""Java's KafkaShareConsumer against one broker. share/Scenarios.java checks the records, and one JVM plays all scenarios.

share_tools_test.py adds three brokers, Apache Kafka's tools, and the scenarios that wait for locks to end.
"""

import pathlib
import subprocess
import unittest

from tests.support.harness import KAFKA_TOOL, BrokerTest, need, need_kafka_tools, run, until
from tests.support.java import OPTIONS
from tests.support.share_wire import ShareAdmin

need_kafka_tools()
need("javac", "default-jdk-headless")
SOURCES = pathlib.Path(__file__).resolve().parent / "share"
LIBRARIES = run(KAFKA_TOOL.with_name("fetch"), "tools").stdout.decode().strip() + "/*"
PROPERTIES = {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 1, "group_share_min_record_lock_duration_ms": 1000}


class Scenarios:
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        command = ["java", "-Xmx512M", *OPTIONS, "-Xlog:disable", f"-Dlog4j2.configurationFile={KAFKA_TOOL.with_name('log4j2.properties')}",
                   "-cp", LIBRARIES, SOURCES / "Scenarios.java"]
        cls.java = cls.enterClassContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cls.addClassCleanup(cls.java.kill)
        cls.admin = ShareAdmin(cls.bootstrap)
        cls.addClassCleanup(cls.admin.disconnect)

    def prepare(self, partitions=1, configs=None):
        """Returns the name of both the topic and the group."""
        self.admin.create_topic(self.name(), partitions)
        self.admin.configure(self.name(), {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": 60_000, **(configs or {})})
        return self.name()

    def wait_until_drained(self):
        until(lambda: {lag for _, lag in self.admin.offsets(self.name()).values()} == {0}, lambda: f"no lag in {self.admin.offsets(self.name())}")

    def play(self, scenario, partitions=1, configs=None):
        self.admin.create_topic(f"dlq.{self.name()}", configs={"errors.deadletterqueue.group.enable": "true"})
        print(scenario, self.bootstrap, self.prepare(partitions, configs), file=self.java.stdin, flush=True)
        self.assertEqual(self.java.stdout.readline().strip(), "passed")
        self.wait_until_drained()

    def test_consumers_with_implicit_acknowledgement_get_each_record_once_with_each_codec(self):
        self.play("implicit", partitions=2)

    def test_only_released_records_come_again(self):
        self.play("explicit")

    def test_a_consumer_that_closes_hands_over_what_it_has_not_acknowledged(self):
        self.play("close")

    def test_the_mode_batch_optimized_takes_a_whole_batch(self):
        self.play("batchOptimized")

    def test_the_mode_record_limit_takes_a_batch_in_parts(self):
        self.play("recordLimit")

    def test_three_consumers_keep_the_order_of_each_key(self):
        self.play("order", configs={"millrace.share.order": "key"})

    def test_rejected_and_exhausted_records_become_dead_letters(self):
        self.admin.configure(f"inspectors.{self.name()}", {"share.auto.offset.reset": "earliest"})
        self.play("deadLetters", configs={"share.delivery.count.limit": 2, "errors.deadletterqueue.topic.name": f"dlq.{self.name()}",
                                          "errors.deadletterqueue.copy.record.enable": "true"})

    def test_read_committed_skips_aborted_transactions_and_waits_for_open_ones(self):
        self.play("readCommitted", configs={"share.isolation.level": "read_committed"})

    def test_read_uncommitted_delivers_all_transactions(self):
        self.play("readUncommitted")


class OneBroker(Scenarios, BrokerTest):
    properties = PROPERTIES


if __name__ == "__main__":
    unittest.main()
