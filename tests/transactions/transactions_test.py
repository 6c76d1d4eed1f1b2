"""Transactions of stock clients: librdkafka, which adds partitions itself, and Apache Kafka's own producer, which gets an
epoch for each transaction."""

import re
import signal
import threading
import unittest

from tests.support.harness import KAFKA_TOOL, Broker, BrokerTest, Cluster, need_kafka_tools, run, skip, until
from tests.support.skips import require

try:
    from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition, OFFSET_BEGINNING
    from confluent_kafka.admin import AdminClient, NewTopic
except ImportError:
    skip("confluent-kafka for Python is missing: install the Debian package python3-confluent-kafka")

WAIT_SECONDS_MAX = 60
COPIED = 3000  # records that an exactly-once copy moves while brokers die
BATCH = 50


def producer(bootstrap, name, **properties):
    made = Producer({"bootstrap.servers": bootstrap, "transactional.id": name, **properties})
    made.init_transactions(WAIT_SECONDS_MAX)
    return made


def create(bootstrap, topic, partitions=1, replicas=1):
    admin = AdminClient({"bootstrap.servers": bootstrap})  # a client that is dropped at once cancels its requests
    admin.create_topics([NewTopic(topic, partitions, replicas)])[topic].result(WAIT_SECONDS_MAX)


def read_all(bootstrap, topic, partitions=1, isolation="read_committed"):
    """All values of a topic, up to the end that this isolation level has."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", "enable.partition.eof": True, "isolation.level": isolation,
                         "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])
    values, ended = [], set()
    while len(ended) < partitions:
        message = consumer.poll(WAIT_SECONDS_MAX)
        assert message is not None, "no message and no end within the time"
        if message.error():
            ended.add(message.partition())
        else:
            values.append(message.value())
    consumer.close()
    return values


class ExactlyOnceCopy:
    """Copies a topic in transactions that also commit the offsets, and starts anew after each error, as applications
    do."""

    def __init__(self, bootstrap, source, target, partitions):
        self.bootstrap, self.source, self.target, self.partitions = bootstrap, source, target, partitions
        self.copied, self.restarts = 0, 0

    def run(self, total):
        while not self.is_done(total):
            try:
                self.copy_until_error(total)
            except KafkaException:
                self.restarts += 1

    def positions(self, consumer):
        places = [TopicPartition(self.source, partition) for partition in range(self.partitions)]
        return consumer.committed(places, WAIT_SECONDS_MAX)

    def is_done(self, total):
        consumer = Consumer({"bootstrap.servers": self.bootstrap, "group.id": "copy"})
        try:
            return sum(max(at.offset, 0) for at in self.positions(consumer)) >= total
        except KafkaException:
            return False
        finally:
            consumer.close()

    def copy_until_error(self, total):
        consumer = Consumer({"bootstrap.servers": self.bootstrap, "group.id": "copy", "auto.offset.reset": "earliest", "session.timeout.ms": 6000,
                             "enable.auto.commit": False, "isolation.level": "read_committed"})
        try:
            writer = producer(self.bootstrap, "copy", **{"transaction.timeout.ms": 10000})
            consumer.subscribe([self.source])
            idle = 0
            while idle < 10:
                messages = [message for message in consumer.consume(BATCH, 1) if not message.error()]
                idle = 0 if messages else idle + 1
                if not messages:
                    if self.is_done(total):
                        return
                    continue
                writer.begin_transaction()
                for message in messages:
                    writer.produce(self.target, message.value(), partition=message.partition())
                writer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), WAIT_SECONDS_MAX)
                writer.commit_transaction(WAIT_SECONDS_MAX)
                self.copied += len(messages)
        finally:
            consumer.close()


class Transactions(BrokerTest):
    def test_readers_of_committed_data_see_whole_transactions_and_no_aborted_ones(self):
        topic = self.name()
        create(self.bootstrap, topic)
        writer = producer(self.bootstrap, topic)
        for number, commits in enumerate([True, False, True]):
            writer.begin_transaction()
            for i in range(3):
                writer.produce(topic, b"%d/%d" % (number, i))
            writer.flush(WAIT_SECONDS_MAX)
            (writer.commit_transaction if commits else writer.abort_transaction)(WAIT_SECONDS_MAX)
        self.assertEqual(read_all(self.bootstrap, topic), [b"0/0", b"0/1", b"0/2", b"2/0", b"2/1", b"2/2"])
        self.assertEqual(len(read_all(self.bootstrap, topic, isolation="read_uncommitted")), 9)

    def test_an_open_transaction_is_invisible_and_a_new_instance_ends_it(self):
        topic = self.name()
        create(self.bootstrap, topic)
        first = producer(self.bootstrap, topic)
        first.begin_transaction()
        first.produce(topic, b"never committed")
        first.flush(WAIT_SECONDS_MAX)
        self.assertEqual(read_all(self.bootstrap, topic), [])
        second = producer(self.bootstrap, topic)
        second.begin_transaction()
        second.produce(topic, b"committed")
        second.commit_transaction(WAIT_SECONDS_MAX)
        with self.assertRaises(KafkaException):
            first.commit_transaction(WAIT_SECONDS_MAX)
        self.assertEqual(read_all(self.bootstrap, topic), [b"committed"])

    def abort_with_an_unanswered_batch(self, writer, topic):
        """The broker appends a batch of two records after the producer has stopped waiting for the response."""
        writer.begin_transaction()
        writer.produce(topic, b"answered")
        writer.flush(WAIT_SECONDS_MAX)
        self.broker.process.send_signal(signal.SIGSTOP)
        resume = threading.Timer(0.5, self.broker.process.send_signal, [signal.SIGCONT])
        try:
            for _ in range(2):
                writer.produce(topic, b"unanswered")
            writer.flush(4)
        finally:
            resume.start()
        writer.abort_transaction(WAIT_SECONDS_MAX)
        resume.join()

    def test_the_transaction_after_an_abort_with_an_unanswered_batch_is_whole(self):
        if self.broker is None:
            self.skipTest("MILLRACE_BOOTSTRAP names a broker that this test must not stop")

        def commit(writer, topic, values):
            writer.begin_transaction()
            for value in values:
                writer.produce(topic, value)
            writer.commit_transaction(WAIT_SECONDS_MAX)

        for values in ([b"a", b"b"], [b"a", b"b", b"c"]):
            with self.subTest(records=len(values)):
                topic = f"{self.name()}-{len(values)}"
                create(self.bootstrap, topic)
                writer = producer(self.bootstrap, topic, **{"socket.timeout.ms": 2000, "linger.ms": 100})
                self.abort_with_an_unanswered_batch(writer, topic)
                try:
                    commit(writer, topic, values)
                except KafkaException as refusal:
                    self.assertTrue(refusal.args[0].txn_requires_abort(), refusal)
                    writer.abort_transaction(WAIT_SECONDS_MAX)
                    commit(writer, topic, values)
                commit(writer, topic, [b"last"])
                until(lambda: b"last" in read_all(self.bootstrap, topic), "the last transaction is visible")
                self.assertEqual(read_all(self.bootstrap, topic), [*values, b"last"])

    def test_a_broker_that_is_killed_keeps_open_and_ended_transactions(self):
        if self.broker is None:
            self.skipTest("MILLRACE_BOOTSTRAP names a broker that this test must not kill")
        topic = self.name()
        create(self.bootstrap, topic)
        writer = producer(self.bootstrap, topic)
        for value in (b"committed", b"aborted"):
            writer.begin_transaction()
            writer.produce(topic, value)
            writer.flush(WAIT_SECONDS_MAX)
            (writer.commit_transaction if value == b"committed" else writer.abort_transaction)(WAIT_SECONDS_MAX)
        writer.begin_transaction()
        writer.produce(topic, b"open")
        writer.flush(WAIT_SECONDS_MAX)
        self.broker.kill()
        self.broker.start()
        self.assertEqual(read_all(self.bootstrap, topic), [b"committed"])
        writer.commit_transaction(WAIT_SECONDS_MAX)
        until(lambda: read_all(self.bootstrap, topic) == [b"committed", b"open"], "the transaction is there after its commit")


class JavaTransactions(BrokerTest):
    @classmethod
    def setUpClass(cls):
        require(need_kafka_tools)
        super().setUpClass()

    def tool(self, name, *arguments):
        return run(KAFKA_TOOL, name, "--bootstrap-server", self.bootstrap, *arguments).stdout.decode()

    def test_apache_kafkas_producer_commits_and_its_tool_lists_the_transaction(self):
        topic = self.name()
        create(self.bootstrap, topic)
        run(KAFKA_TOOL, "kafka-producer-perf-test", "--topic", topic, "--num-records", 5000, "--record-size", 100, "--throughput", -1,
            "--transactional-id", topic, "--transaction-duration-ms", 20, "--producer-props", f"bootstrap.servers={self.bootstrap}")
        self.assertEqual(len(read_all(self.bootstrap, topic)), 5000)
        listed = self.tool("kafka-transactions", "list")
        self.assertRegex(listed, rf"{re.escape(topic)}\s+\d+\s+\d+\s+CompleteCommit")
        described = self.tool("kafka-transactions", "describe", "--transactional-id", topic)
        self.assertIn("CompleteCommit", described)

    def test_apache_kafkas_copier_copies_exactly_once_although_it_aborts_at_random(self):
        source, target = self.name(), self.name() + "-copy"
        for topic in (source, target):
            create(self.bootstrap, topic)
        plain = Producer({"bootstrap.servers": self.bootstrap})
        for number in range(COPIED):
            plain.produce(source, b"%d" % number)
        self.assertEqual(plain.flush(WAIT_SECONDS_MAX), 0)
        run(KAFKA_TOOL, "transactional-message-copier", "--broker-list", self.bootstrap, "--input-topic", source, "--input-partition", 0,
            "--output-topic", target, "--max-messages", COPIED, "--consumer-group", source, "--transaction-size", BATCH,
            "--transactional-id", source, "--enable-random-aborts")
        self.assertEqual([int(value) for value in read_all(self.bootstrap, target)], list(range(COPIED)))

    def test_a_cluster_of_the_former_level_gets_transactions_when_its_level_is_raised(self):
        broker = Broker().start()
        self.addCleanup(broker.remove)

        def features(*arguments):
            run(KAFKA_TOOL, "kafka-features", "--bootstrap-server", broker.bootstrap, *arguments)

        features("downgrade", "--feature", "millrace.version=1")
        create(broker.bootstrap, "t")
        with self.assertRaises(KafkaException):
            Producer({"bootstrap.servers": broker.bootstrap, "transactional.id": "tx"}).init_transactions(5)
        features("upgrade", "--feature", "millrace.version=2")
        writer = producer(broker.bootstrap, "tx")
        writer.begin_transaction()
        writer.produce("t", b"committed")
        writer.commit_transaction(WAIT_SECONDS_MAX)
        self.assertEqual(read_all(broker.bootstrap, "t"), [b"committed"])

    def test_the_tool_finds_and_aborts_a_hanging_transaction(self):
        topic = self.name()
        create(self.bootstrap, topic)
        writer = producer(self.bootstrap, topic, **{"transaction.timeout.ms": 600_000})  # it must not end before the tool runs
        writer.begin_transaction()
        writer.produce(topic, b"open")
        writer.flush(WAIT_SECONDS_MAX)
        described = self.tool("kafka-transactions", "describe-producers", "--topic", topic, "--partition", 0)
        start = re.findall(r"^\d+\s+\d+\s+.*?(\d+)\s*$", described, re.M)
        self.assertEqual(start, ["0"], described)
        self.tool("kafka-transactions", "abort", "--topic", topic, "--partition", 0, "--start-offset", 0)
        described = self.tool("kafka-transactions", "describe-producers", "--topic", topic, "--partition", 0)
        self.assertIn("None", described)


class ThreeBrokers(unittest.TestCase):
    PARTITIONS = 3

    def test_an_exactly_once_copy_loses_and_doubles_nothing_while_brokers_die(self):
        cluster = Cluster().start()
        self.addCleanup(cluster.remove)
        for topic in ("source", "target"):
            create(cluster.bootstrap, topic, self.PARTITIONS, 3)
        source = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
        for number in range(COPIED):
            source.produce("source", b"%d" % number, partition=number % self.PARTITIONS)
        self.assertEqual(source.flush(WAIT_SECONDS_MAX), 0)
        copy = ExactlyOnceCopy(cluster.bootstrap, "source", "target", self.PARTITIONS)
        thread = threading.Thread(target=copy.run, args=(COPIED,), daemon=True)
        thread.start()
        for number, broker in enumerate(cluster.brokers):
            until(lambda: copy.copied >= (number + 1) * COPIED // 5 or not thread.is_alive(), lambda: f"the copy goes on\n{cluster.logs()}")
            broker.kill()
            broker.start()
        until(lambda: not thread.is_alive(), lambda: f"the copy ends\n{cluster.logs()}", 2 * WAIT_SECONDS_MAX)
        values = sorted(int(value) for value in read_all(cluster.bootstrap, "target", self.PARTITIONS))
        self.assertEqual(values, list(range(COPIED)))


if __name__ == "__main__":
    unittest.main()
