"""Tests --kafka-home and the manifests of Secrets, without Java."""

import json
import unittest

from support import FILE_SINK, LocalConnect, cluster, connect, connector, secret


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
