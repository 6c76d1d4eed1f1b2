"""Java clients send, poll and run transactions at random while machines fail. The checker finds no anomaly in their history.

MILLRACE_SEED repeats the choices of a run, and MILLRACE_HISTORY_SECONDS sets its length (default 60).
"""

import collections
import os
import pathlib
import random
import shutil
import unittest

from tests.histories import checker
from tests.histories.machines import Machines
from tests.replication import network
from tests.support.harness import KAFKA_FETCH_SECONDS_MAX, KAFKA_TOOL, TOP, Broker, need, run, skip, until
from tests.support.java import JavaProgram
from tests.upgrade import released_broker

PARTITIONS, CLIENTS = 4, 6
LAST_READ_SECONDS_MAX = 400
SHOWN_MAX = 20


class Histories(unittest.TestCase):
    def begin(self, program=Broker.program):
        seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        print(f"seed {seed} (repeat with MILLRACE_SEED={seed})", flush=True)
        self.machines = Machines(random.Random(seed), program)
        self.addCleanup(self.machines.close)
        self.machines.cluster.start()
        self.machines.millrace("topic", "create", "history", "--partitions", PARTITIONS)
        self.clients = JavaProgram(f"{os.environ['MILLRACE_JARS']}/*", pathlib.Path(__file__).with_name("Workload.java"),
                                   {**self.machines.client_settings, "seed": seed, "partitions": PARTITIONS, "clients": CLIENTS})
        self.addCleanup(self.clients.remove)
        self.file = self.clients.directory / "history.jsonl"
        self.wait_for_commits()

    def wait_for_commits(self):
        start = self.file.stat().st_size if self.file.exists() else 0

        def kinds_done():
            lines = self.file.read_bytes()[start:].splitlines() if self.file.exists() else []
            return {kind for kind in (b"plain", b"transaction", b"member") if any(kind in line and b"done" in line and b"read" in line for line in lines)}

        until(lambda: len(kinds_done()) == 3, lambda: f"each kind of client reads and commits {self.clients.log()} {self.machines.cluster.logs()}", 120, 0.5)

    def judge(self):
        self.wait_for_commits()
        (self.clients.directory / "stop").touch()
        code = self.clients.process.wait(LAST_READ_SECONDS_MAX)
        history = checker.History(checker.load(self.file))
        outcomes = collections.Counter(operation.outcome for operation in history.operations if operation.kind != "last")
        print(f"operations: {dict(outcomes)}; {len(history.kept)} records", flush=True)
        anomalies = history.anomalies()
        if anomalies or code != 0:
            kept = shutil.copy(self.file, TOP / "build")
            self.fail(f"{collections.Counter(one.name for one in anomalies)} in {kept}: {anomalies[:SHOWN_MAX]}; the clients exited with {code} "
                      f"{self.clients.log()} {self.machines.cluster.logs()}")

    def test_all_faults(self):
        self.begin()
        self.machines.play(self.machines.all_faults(), float(os.environ.get("MILLRACE_HISTORY_SECONDS", "60")))
        self.judge()

    def test_an_upgrade_under_faults(self):
        self.begin(released_broker.build("88a507f7"))
        for broker in self.machines.brokers:
            self.machines.suffer(self.machines.upgrade, broker)
            self.machines.play(self.machines.process_faults(), 0)
        self.judge()


if __name__ == "__main__":
    if network.INSIDE not in os.environ:  # The namespaces have no route to Maven Central.
        need("javac", "default-jdk-headless")
        os.environ["MILLRACE_JARS"] = run(KAFKA_TOOL.parent / "fetch", "broker", timeout=KAFKA_FETCH_SECONDS_MAX).stdout.decode().strip()
    network.enter()
    if os.environ[network.INSIDE] != "namespaces":
        skip("the brokers need network namespaces")
    unittest.main()
