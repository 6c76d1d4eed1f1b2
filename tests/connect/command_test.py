"""The command's verbs for connectors, with a mock in place of the worker. command_worker_test.py uses a real one."""

import json
import signal
import subprocess
import unittest

from tests.connect.support import BINARIES, FILE_SINK, FILE_SOURCE, LocalConnect, connect, connector, secret

# isort: split
from tests.console.console import Console

PASSWORD = "correct-horse-4711"


class Command(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.local = cls.enterClassContext(LocalConnect(mock=True))
        cls.fault = cls.local.directory / "fault"
        cls.fault.write_text(f"no login with {PASSWORD} \x1b[31m")
        managed = connector("managed", FILE_SOURCE)
        managed["metadata"]["labels"] = {"kustomize.toolkit.fluxcd.io/name": "apps"}
        frozen = connector("frozen", FILE_SOURCE)
        frozen["metadata"]["annotations"] = {"millrace.dev/paused": "true"}
        cls.local.up(secret("db", password=PASSWORD), connect(secrets=[{"name": "db"}]), connect("idle", replicas=0), managed, frozen,
                     connector("steady", FILE_SOURCE, tasksMax=2), connector("unknown", "org.example.Missing"),
                     connector("waiting", FILE_SOURCE, connect="idle"), connector("orphan", FILE_SOURCE, connect="absent"),
                     connector("failing", FILE_SINK, {"topics": "orders", "mock.fail": str(cls.fault)}))
        for name, reason in (("steady", "Running"), ("managed", "Running"), ("failing", "TasksFailed"), ("unknown", "UnknownClass")):
            cls.local.wait_for("connector", name, reason)

    def json_of(self, *words):
        return json.loads(self.local.run(*words, "-o", "json").stdout)

    def refuses(self, words, reason, code=1):
        done = self.local.run(*words, check=False)
        self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
        self.assertIn(reason, done.stderr)

    def test_lists(self):
        self.assertRegex(self.local.run("get", "connectors").stdout, r"steady +etl +yes +Running +source +2/2 +- +FileStreamSourceConnector\n")
        self.assertRegex(self.local.run("get", "connects", "-A").stdout, r"default +etl +local +yes +Ready +1/1 +3 +4.3.1\n")
        self.assertRegex(self.local.run("describe", "connector", "unknown").stdout, "Ready +False +UnknownClass")
        self.assertEqual(self.json_of("connector", "plugins", "etl")[0], {"class": FILE_SINK, "type": "sink", "version": "4.3.1"})
        for verb, begin, found in (("pause", "f", "failing\nfrozen\n"), ("plugins", "", "etl\nidle\n")):
            words = [BINARIES / "millrace", "complete", "connector", verb, "--data-dir", self.local.data, begin]
            self.assertEqual(subprocess.check_output(words, text=True), found)

    def test_a_failure_is_explained_and_a_restart_is_checked(self):
        self.local.wait_for("connector", "failing", "TasksFailed")
        text = self.local.run("why", "local").stdout
        self.assertRegex(text, r"KafkaConnector failing .*no login with \[hidden\].*`millrace connector restart failing --data-dir")
        self.assertRegex(text, "KafkaConnector orphan +ConnectNotFound")
        self.assertNotRegex(text, f"steady|{PASSWORD}|\x1b")
        self.assertEqual([one["rule"] for one in self.json_of("why", "connector", "unknown")["blocked"]], ["UnknownClass"])
        self.assertNotIn("orphan", self.local.run("why", "connect", "etl").stdout)
        self.refuses(("connector", "restart", "failing"), "no login with [hidden]")
        self.fault.unlink()
        self.assertEqual(self.json_of("connector", "restart", "failing"), {"namespace": "default", "name": "failing", "result": "restarted"})
        self.assertIn("KafkaConnector failing is running", self.local.run("why", "connector", "failing").stdout)

    def test_a_state_is_reached_when_the_command_returns(self):
        for verb, state in (("pause", "paused"), ("stop", "stopped"), ("resume", "running")):
            done = self.local.run("connector", verb, "managed")
            self.assertEqual(self.local.rest("GET", "/connectors/managed/status")["connector"]["state"], state.upper())
            self.assertEqual(done.stdout, f"kafkaconnector/managed is {state}\n")
            self.assertIn("Flux manages KafkaConnector default/managed", done.stderr)
            self.assertEqual(self.json_of("connector", verb, "managed")["result"], "unchanged")

    def test_the_console_shows_what_the_operator_reports(self):
        console = Console("--data-dir", self.local.data, "--cluster", "local")
        self.addCleanup(console.stop)
        page = console.post("/api/connectors", {"namespace": "default", "name": "steady"})
        self.assertEqual(page["connectors"][0]["tasks"][1], {"id": 1, "state": "RUNNING", "worker": "etl-connect-0"})
        self.assertEqual(page["program"], f"millrace --data-dir {self.local.data}")

    def test_a_wait_ends(self):
        self.refuses(("connector", "pause", "waiting", "--timeout", "300ms"), "is stored, but has not taken effect in time")
        for code in (-signal.SIGTERM, 1):
            self.assertEqual(self.json_of("connector", "stop", "waiting", "--no-wait")["result"], "requested")
            self.refuses(("connector", "restart", "waiting"), "`millrace connector resume waiting")
            words = [BINARIES / "millrace", "connector", "pause", "waiting", "--data-dir", self.local.data]
            with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as process:
                self.local.wait_for("connector", "waiting", lambda one: one["spec"]["state"] == "paused")
                if code == 1:
                    self.local.apply(connector("waiting", FILE_SOURCE, connect="idle", state="running"))
                    self.assertIn("has overwritten the change", process.stderr.read())
                else:
                    process.terminate()
                self.assertEqual(process.wait(30), code)

    def test_refusals_name_the_cause(self):
        self.refuses(("connector", "pause", "nothing"), "does not exist")
        self.refuses(("connector", "pause", "frozen"), "millrace.dev/paused")
        self.refuses(("connector", "restart", "unknown"), "UnknownClass")
        self.refuses(("connector", "offsets", "steady", "--reset"), "first run `millrace connector stop steady")
        self.refuses(("connector", "offsets", "unknown"), "manages no connector")
        self.refuses(("connector", "plugins", "idle"), "has no ready worker")
        self.refuses(("connector", "plugins"), "etl, idle", 2)
        self.refuses(("connector", "offsets", "steady", "--set", ""), "empty", 2)
        self.refuses(("connector", "stop", "steady", "-n", ""), "empty", 2)
        self.refuses(("connector", "validate", "-f", self.local.manifests(connect())), "contains no KafkaConnector", 2)
        self.refuses(("connector", "validate", "-f", self.local.manifests(connector("typo", FILE_SINK, taskMax=2))), "taskMax", 2)
        self.refuses(("why", "topic", "orders"), "unknown kind", 2)
        # The mock answers these with other JSON.
        self.refuses(("connector", "validate", "steady"), "has no verdict")
        self.refuses(("connector", "offsets", "steady"), "not a list of offsets")


if __name__ == "__main__":
    unittest.main()
