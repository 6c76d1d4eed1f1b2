"""Clients for JavaScript against the broker. Their programs in javascript/ compare the results."""

import pathlib
import subprocess
import threading
import unittest

from tests.support import npm
from tests.support.harness import BrokerTest
from tests.clients.logins import Logins

SOURCES = pathlib.Path(__file__).parent / "javascript"
SCENARIO_SECONDS_MAX = 150


class KafkaJs(BrokerTest):
    installed = npm.install(SOURCES)

    def play(self, scenario):
        """Runs a scenario of kafkajs.mjs, which may ask to kill and to start the broker."""
        program = subprocess.Popen(["node", SOURCES / "kafkajs.mjs", scenario, self.bootstrap], cwd=self.installed, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        limit = threading.Timer(SCENARIO_SECONDS_MAX, program.kill)
        limit.start()
        self.addCleanup(limit.cancel)
        output = []
        with program:
            for line in program.stdout:
                if line.strip() in ("kill", "start"):
                    getattr(self.broker, line.strip())()
                    program.stdin.write("done\n")
                    program.stdin.flush()
                else:
                    output.append(line)
        self.assertEqual(program.returncode, 0, "".join(output))

    def test_topics_are_created_grown_configured_and_deleted(self):
        self.play("topics")

    def test_records_come_back_whole_in_their_order_until_they_are_deleted(self):
        self.play("records")

    def test_partitions_move_as_members_of_a_group_come_and_go(self):
        self.play("groups")

    def test_a_group_goes_on_from_its_committed_offsets(self):
        self.play("offsets")

    def test_readers_of_committed_data_never_see_aborted_transactions(self):
        self.play("transactions")

    def test_aborted_transactions_that_interleave_are_listed_by_their_first_offsets_as_kafkajs_expects(self):
        if self.broker is None:
            self.skipTest("Apache Kafka lists them as they ended, and kafkajs then returns aborted records")
        self.play("interleaved")

    def test_offsets_are_committed_with_the_transaction_that_copies_their_records(self):
        self.play("copy")

    def test_clients_go_on_after_the_broker_was_killed(self):
        if self.broker is None:
            self.skipTest("MILLRACE_BOOTSTRAP names a broker that this test must not kill")
        self.play("restart")


class KafkaJsLogins(Logins, unittest.TestCase):
    installed = KafkaJs.installed
    wrong_password = "KafkaJSSASLAuthenticationError"
    wrong_token = "ILLEGAL_SASL_STATE"  # as with Apache Kafka: kafkajs overlooks the refusal, and sends its next request
    wrong_certificate = "Connection error: .*alert"
    topic_denied, group_denied = "type: 'TOPIC_AUTHORIZATION_FAILED'", "Not authorized to access group"

    def write_and_read(self, login, topic):
        return login.failure_of("env", "-C", self.installed, "node", SOURCES.resolve() / "kafkajs.mjs", "login", login.bootstrap, topic=topic)


if __name__ == "__main__":
    unittest.main()
