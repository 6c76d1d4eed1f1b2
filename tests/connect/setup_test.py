"""Tests --kafka-home and the manifests of Secrets, without Java."""

import json
import os
import select
import signal
import unittest

from tests.connect.support import FILE_SINK, LocalConnect, cluster, connect, connector, secret


class Setup(unittest.TestCase):
    def setUp(self):
        self.local = self.enterContext(LocalConnect(mock=True))

    def up(self, *options, objects=(), check=True):
        return self.local.run("local", "up", "--detach", "-f", self.local.manifests(cluster(), *objects), *options, check=check)

    def refusal(self, *options, objects=()):
        done = self.up(*options, objects=objects, check=False)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertFalse(self.local.data.exists())
        return done.stderr

    def test_a_wrong_directory_is_refused_before_anything_starts(self):
        for file in ("kafka.tgz", "clients/libs/kafka-clients-4.3.1.jar", "old/libs/connect-runtime-4.1.1.jar", "a:b/libs/connect-runtime-4.10.0.jar"):
            (self.local.directory / file).parent.mkdir(parents=True, exist_ok=True)
            (self.local.directory / file).touch()
        for home, words in {"": "is empty", "nowhere": "does not exist", "kafka.tgz": "is not a directory", "kafka/libs": "no readable folder libs",
                            "clients": "no libs/connect-runtime", "old": "4.1.1.jar, which is too old", "a:b": "contains a colon"}.items():
            self.assertIn(words, self.refusal("--kafka-home", home))

    def test_a_missing_or_old_java_is_refused(self):
        for script, words in {"echo warning; echo openjdk 11.0.2 2019-01-15": "from JAVA_HOME is Java 11;",
                              "echo Unrecognized option: --version >&2; exit 1": "is Java 8 or older",
                              "echo no libjli.so >&2; exit 127": "no libjli.so"}.items():
            self.local.replace_java(script)
            self.assertIn(words, self.refusal("--kafka-home", "kafka"))
        self.local.env |= {"JAVA_HOME": "", "PATH": str(self.local.directory)}
        self.assertIn("java on PATH was not found", self.refusal("--kafka-home", "kafka"))

    def test_without_the_option_everything_else_runs_and_needs_no_java(self):
        self.local.env |= {"JAVA_HOME": "", "PATH": str(self.local.directory)}
        done = self.up(objects=[connect(), connector("out", FILE_SINK)])
        self.assertIn("KafkaCluster local is ready", done.stdout)
        self.assertIn("KafkaConnect etl and its connectors do not run without --kafka-home", done.stderr)
        self.local.wait_for("KafkaConnect", "etl", "KafkaHomeNotSet")
        self.assertRegex(self.local.run("local", "status").stdout, r"Connect etl: not ready \(KafkaHomeNotSet\)\n.*--kafka-home")

    def test_groups_get_their_own_ports_and_are_not_taken_for_brokers(self):
        self.up("--kafka-home", "kafka", objects=[connect(), connect("local"), connector("out", FILE_SINK, {"topics": "t"})])
        status = self.local.status()
        self.assertEqual(len(status["clusters"][0]["brokers"]), 1)
        self.assertEqual(len({worker["rest"] for group in status["connects"] for worker in group["workers"] if worker["state"] == "ready"}), 2)
        self.assertEqual([one["reason"] for one in status["connects"][0]["connectors"]], ["Running"])
        self.local.down()
        self.up()
        self.local.wait_for("KafkaConnect", "etl", "KafkaHomeNotSet")
        self.assertEqual([group["workers"] for group in self.local.status()["connects"]], [[], []])

    def test_up_reports_a_worker_that_cannot_start_instead_of_waiting(self):
        self.local.replace_java('[ "$1" = --version ] && exec echo openjdk 17\necho "Error: Invalid maximum heap size"; exit 1')
        done = self.up("--kafka-home", "kafka", objects=[connect(), connector("out", FILE_SINK)], check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "KafkaConnect etl: .*Invalid maximum heap size")

    def test_a_worker_that_ignores_sigterm_does_not_outlive_a_killed_cluster(self):
        self.local.replace_java('[ "$1" = --version ] && exec echo openjdk 17\ntrap "" TERM; echo deaf; exec sleep 100')
        self.local.up(connect()).wait_for("Pod", "etl-connect-0", lambda _: "deaf" in self.local.worker_log())
        processes = [os.pidfd_open(pid) for pid in (self.local.worker_pid(), self.local.status()["clusters"][0]["brokers"][0]["pid"])]
        os.kill(self.local.operator_pid(), signal.SIGKILL)
        for process in processes:
            self.addCleanup(os.close, process)
            self.assertEqual(select.select([process], [], [], 60)[0], [process])

    def test_an_invalid_secret_is_refused_without_its_values(self):
        for fields, words in (({"stringData": {"pin": 918273}}, "stringData.pin must be a string"),
                              ({"stringData": {"pin": ["918273"]}}, "stringData.pin must be a string"),
                              ({"stringData": "pin=918273"}, "must be a map"),
                              ({"stringData": {"pin:918273": None}}, "invalid key"),
                              ({"stringData": {"918273": None}}, "without a value"),
                              ({"stringData": {"../pin": "918273"}}, "invalid key"),
                              ({"stringData": {"pin": "918273" * 180_000}}, "at most 1 MiB"),
                              ({"data": {"pin": "918273"}}, "data.pin is not base64"),
                              ({"spec": {"pin": "918273"}}, "unknown field")):
            said = self.refusal(objects=[secret("db") | fields])
            self.assertIn(words, said)
            self.assertNotIn("918273", said)

    def test_a_secret_is_private_and_follows_its_manifest(self):
        both = secret("db", user="one", empty="") | {"data": {"user": "eA==", "key": "AP8="}}
        self.up(objects=[both])
        self.assertEqual(self.local.get("Secret", "db")["data"], {"user": "b25l", "empty": "", "key": "AP8="})
        self.assertEqual(self.local.apply(both).stdout, "secret/db unchanged\n")
        self.local.apply(secret("db", key="two"))
        self.assertEqual(self.local.get("Secret", "db")["data"], {"key": "dHdv"})
        self.assertEqual((self.local.folder("Secret") / "db.json").stat().st_mode & 0o777, 0o600)
        for command in (["get", "secrets"], ["describe", "secret", "db"], ["local", "status"], ["delete", "secret", "db"]):
            self.assertNotIn("dHdv", json.dumps(vars(self.local.run(*command, "-o", "json", check=False))))
        self.assertIsNone(self.local.get("Secret", "db"))


if __name__ == "__main__":
    unittest.main()
