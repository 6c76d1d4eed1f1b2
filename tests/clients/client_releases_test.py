"""Runs the tests of clients with a second release of each: an older one, or the current one where ./dev test uses Debian's."""

import os
import pathlib
import subprocess
import sys
import unittest

from tests.clients import javascript_clients_test
from tests.support import harness, java, npm
from tests.support.harness import NEWER_CLIENTS, NO_NEWER_CLIENTS, SKIPPED, TOP, has_newer_clients, run

HERE = pathlib.Path(__file__).parent
OLDER_AIOKAFKA = "0.11.0"
FILE_SECONDS_MAX = 1200


class OlderKafkaJs(javascript_clients_test.KafkaJs):
    installed = npm.install(HERE / "older_kafkajs")


class OlderKafkaJsLogins(javascript_clients_test.KafkaJsLogins):
    installed = OlderKafkaJs.installed


class OtherReleases(unittest.TestCase):
    def passes(self, python, module, **environment):
        code = subprocess.run([python, "-B", "-m", f"tests.{module}", "-v"], cwd=TOP, env={**os.environ, **environment}, timeout=FILE_SECONDS_MAX).returncode
        if code == SKIPPED:
            self.skipTest(f"{module} has printed the reason")
        self.assertEqual(code, 0, f"{module} has failed: its output is above")

    def newer_python(self):
        if not has_newer_clients():
            self.skipTest(NO_NEWER_CLIENTS)
        return NEWER_CLIENTS / "bin/python"

    def test_older_franz_go_sarama_and_kafka_go(self):
        self.passes(sys.executable, "clients.go_clients_test", MILLRACE_GO_RELEASES="older")

    def test_older_java_client(self):
        libraries = java.class_path(HERE / "older_java")
        broker = harness.Broker(auto_create_topics_enable="false").start()
        self.addCleanup(broker.remove)

        def tool(main, *words, **options):
            return run("java", "-cp", libraries, f"kafka.{main}", "--bootstrap-server", broker.bootstrap, *words, **options).stdout

        tool("admin.TopicCommand", "--create", "--topic", "old", "--partitions", "1", "--replication-factor", "1")
        tool("tools.ConsoleProducer", "--topic", "old", input=b"a\nb\n")
        self.assertEqual(tool("tools.ConsoleConsumer", "--topic", "old", "--group", "readers", "--from-beginning", "--max-messages", "2"), b"a\nb\n")
        self.assertRegex(tool("admin.ConsumerGroupCommand", "--describe", "--group", "readers"), rb"readers +old +0 +2 +2 ")

    def test_older_aiokafka(self):
        python, into = self.newer_python(), TOP / f"build/aiokafka-{OLDER_AIOKAFKA}"
        if not into.exists():
            pip = run(python, "-m", "pip", "install", "--retries=2", "--timeout=20", "--target", into, f"aiokafka=={OLDER_AIOKAFKA}", check=False)
            if pip.returncode != 0:
                self.skipTest(f"aiokafka {OLDER_AIOKAFKA} could not be installed: {pip.stderr.decode()[-300:]}")
        self.passes(python, "clients.aiokafka_test", PYTHONPATH=into)

    def test_current_confluent_kafka(self):
        """The copy on three brokers sometimes hangs in the client: see docs/reference/compatibility.md."""
        for module in ("clients.confluent_test", "transactions.transactions_test"):
            self.passes(self.newer_python(), module)


if __name__ == "__main__":
    unittest.main()
