"""The Go clients franz-go, sarama and kafka-go play the same scenarios against one broker and against three. The programs
in go/ compare what comes back, record by record."""

import os
import pathlib
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.support.harness import TOP, BrokerTest, Cluster, run, skip
from tests.clients.logins import Logins

if not shutil.which("go"):
    skip("go is missing: install Go 1.26 or newer")

SOURCES = pathlib.Path(__file__).parent / "go"
RELEASES = os.environ.get("MILLRACE_GO_RELEASES", "go")  # go.mod has the current releases, older.mod has older ones
PROGRAM = TOP / f"build/{RELEASES}-clients"
BUILD_SECONDS_MAX, SCENARIO_SECONDS_MAX = 500, 100
SARAMA = ["sarama", "sarama-newest"]  # with the protocol of its default version, and with the newest that it knows
TRANSACTORS = ["franz-go", *SARAMA]
CLIENTS = [*TRANSACTORS, "kafka-go"]


def go(*arguments):
    return subprocess.run(["go", *arguments], cwd=SOURCES, capture_output=True, text=True, timeout=BUILD_SECONDS_MAX,
                          env={**os.environ, "GOGC": "400", "GOFLAGS": f"-modfile={RELEASES}.mod -tags={RELEASES} -mod=readonly -p=1 -buildvcs=false"})


def build():
    """Builds the program. Only a missing module or an older Go skips the tests: a program that does not compile fails."""
    fetched = go("mod", "download")
    if fetched.returncode != 0:
        skip(f"the Go modules could not be had, or this Go is too old for them: {fetched.stderr[-300:]}")
    # With an empty cache, an optimized build takes much longer than the scenarios.
    built = go("build", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-w", "-o", PROGRAM, ".")
    assert built.returncode == 0, built.stderr


class Scenarios:
    def play(self, scenario, clients=CLIENTS):
        with ThreadPoolExecutor(len(clients)) as pool:
            plays = {client: pool.submit(run, PROGRAM, client, scenario, self.bootstrap, self.replicas, timeout=SCENARIO_SECONDS_MAX)
                     for client in clients}
            for client, one in plays.items():
                with self.subTest(client):
                    one.result()

    def test_records_come_back_as_they_were_sent_with_each_codec(self):
        self.play("records")

    def test_records_of_idempotent_producers_come_back_as_they_were_sent(self):
        self.play("idempotence", TRANSACTORS)

    def test_members_of_a_group_share_partitions_and_go_on_from_committed_offsets(self):
        self.play("groups")

    def test_topics_are_created_listed_described_and_deleted(self):
        self.play("topics")

    def test_records_before_an_offset_are_deleted(self):
        self.play("deletion", TRANSACTORS)

    def test_readers_of_committed_data_never_see_aborted_transactions(self):
        self.play("transactions", TRANSACTORS)

    def test_a_copy_whose_transactions_have_the_offsets_copies_exactly_once(self):
        self.play("copy", TRANSACTORS)


class OneBroker(Scenarios, BrokerTest):
    replicas = 1


class ThreeBrokers(Scenarios, unittest.TestCase):
    replicas = 3

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(cls.cluster.remove)
        cls.bootstrap = cls.cluster.start().bootstrap

    def test_writers_and_groups_go_on_while_each_broker_is_killed(self):
        clients = CLIENTS
        if RELEASES == "older":  # That release of sarama fails an assertion of its own when a broker is killed: see docs/reference/compatibility.md.
            clients = [client for client in CLIENTS if client not in SARAMA]
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        programs = {client: subprocess.Popen([PROGRAM, client, "outages", self.bootstrap, str(self.replicas)], **pipes) for client in clients}
        try:
            for program in programs.values():
                program.stdout.readline()  # it has begun
            for broker in self.cluster.brokers:
                broker.kill()
                broker.start()
            for client, program in programs.items():
                with self.subTest(client):
                    _, errors = program.communicate(timeout=SCENARIO_SECONDS_MAX)  # ends its input, and so the scenario
                    self.assertEqual(program.returncode, 0, errors.decode())
        finally:
            for program in programs.values():
                program.kill()
                program.wait()


class GoLogins(Logins):
    def write_and_read(self, login, topic):
        return login.failure_of(PROGRAM, self.client, "login", login.bootstrap, 1, topic=topic)


class FranzGoLogins(GoLogins, unittest.TestCase):
    client = "franz-go"
    wrong_password = "SASL_AUTHENTICATION_FAILED"
    wrong_token = wrong_password if RELEASES == "go" else "unexpected data in oauth response"  # it gives up at the broker's explanation
    wrong_certificate = "remote error: tls"
    topic_denied, group_denied = "TOPIC_AUTHORIZATION_FAILED", "GROUP_AUTHORIZATION_FAILED"


class SaramaLogins(GoLogins, unittest.TestCase):
    client = "sarama"
    wrong_password = wrong_token = "kafka server: SASL Authentication failed"
    wrong_certificate = "remote error: tls"
    topic_denied, group_denied = "not authorized to access this topic", "not authorized to access this group"


class NewestSaramaLogins(SaramaLogins):
    client = "sarama-newest"


class KafkaGoLogins(GoLogins, unittest.TestCase):
    client = "kafka-go"
    ways = [way for way in Logins.ways if way != "OAUTHBEARER"]  # the library lacks it
    wrong_password = r"\[58\] SASL Authentication Failed"
    wrong_certificate = "remote error: tls"
    topic_denied, group_denied = r"\[29\] Topic Authorization Failed", r"\[30\] Group Authorization Failed"


if __name__ == "__main__":
    build()
    unittest.main()
