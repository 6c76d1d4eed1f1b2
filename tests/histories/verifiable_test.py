"""The checking programs of Apache Kafka's system tests run while machines fail.

VerifiableProducer writes numbers, VerifiableConsumer reads them in a group, and TransactionalMessageCopier copies them
with random aborts. Each acknowledged number must be read at its offset, and be in the copy exactly once and in order.
"""

import json
import os
import random
import subprocess
import tempfile
import unittest

from tests.histories.machines import Machines
from tests.replication import network
from tests.support.harness import KAFKA_TOOL, need_kafka_tools, skip, until

WAIT_SECONDS_MAX = 300


class Tool:
    def __init__(self, test, *words):
        self.command = [str(word) for word in (KAFKA_TOOL, *words)]
        self.output = test.enterContext(tempfile.NamedTemporaryFile())
        self.start()
        test.addCleanup(lambda: (self.process.kill(), self.process.wait()))

    def start(self):
        with open(self.output.name, "ab") as output:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.DEVNULL)

    def stop(self):
        self.process.terminate()
        self.process.wait(WAIT_SECONDS_MAX)

    def records(self, event):
        """The offset and the value of each event with this name."""
        with open(self.output.name) as lines:
            return [(one["offset"], int(one["value"])) for line in lines if f'"{event}"' in line and line.endswith("}\n") for one in [json.loads(line)]]


class Verifiable(unittest.TestCase):
    def test_each_acknowledged_number_is_read_and_copied_once(self):
        seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        print(f"seed {seed} (repeat with MILLRACE_SEED={seed})", flush=True)
        machines = Machines(random.Random(seed))
        self.addCleanup(machines.close)
        bootstrap = machines.cluster.start().bootstrap
        for topic in ("history", "copy"):
            machines.millrace("topic", "create", topic, "--partitions", 1)

        def consumer_of(topic, *more):
            return Tool(self, "kafka-verifiable-consumer", "--bootstrap-server", bootstrap, "--topic", topic, "--group-id", topic, "--verbose", *more)

        def has_copied():
            """The copier exits when it has reached the end that it saw at its start, and after some errors."""
            code = copier.process.poll()
            if code is not None:
                copier.start()
            return code == 0

        producer = Tool(self, "kafka-verifiable-producer", "--bootstrap-server", bootstrap, "--topic", "history", "--throughput", 200)
        consumer = consumer_of("history")
        copier = Tool(self, "transactional-message-copier", "--broker-list", bootstrap, "--input-topic", "history", "--input-partition", 0,
                      "--output-topic", "copy", "--transactional-id", "copier", "--consumer-group", "copier", "--transaction-size", 5,
                      "--transaction-timeout", 10_000, "--enable-random-aborts")
        until(lambda: consumer.records("record_data"), "the first record arrives", WAIT_SECONDS_MAX, 0.5)
        for fault in machines.all_faults():
            machines.suffer(fault, machines.dice.choice(machines.brokers))
            has_copied()
        producer.stop()
        acknowledged = producer.records("producer_send_success")
        self.assertGreater(len(acknowledged), 1000)
        until(lambda: {*acknowledged} <= {*consumer.records("record_data")}, "each acknowledged record is read", WAIT_SECONDS_MAX, 1)
        for _ in range(2):  # The second run has started after the last write.
            until(has_copied, "the copier reaches the end", WAIT_SECONDS_MAX, 0.5)
        values = [value for _, value in sorted({*consumer.records("record_data")})]
        self.assertTrue(values == sorted({*values}), "a number is duplicated or out of order")

        settings = self.enterContext(tempfile.NamedTemporaryFile("w"))
        print("isolation.level=read_committed", file=settings, flush=True)
        reader = consumer_of("copy", "--command-config", settings.name)
        until(lambda: len(reader.records("record_data")) >= len(values), "the copy is complete", WAIT_SECONDS_MAX, 1)
        self.assertTrue([value for _, value in reader.records("record_data")] == values, "the copy differs")


if __name__ == "__main__":
    need_kafka_tools()
    network.enter()
    if os.environ[network.INSIDE] != "namespaces":
        skip("the brokers need network namespaces")
    unittest.main()
