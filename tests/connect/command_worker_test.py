"""`millrace connector offsets`, `plugins` and `validate` with a real worker."""

import json
import unittest

from tests.connect.support import FILE_SINK, FILE_SOURCE, STRINGS, LocalConnect, connect, connector, resource, secret, until

PASSWORD, PLACEHOLDER = "correct-horse-4711", "${dir:/mnt/secrets/db:password}"
LINES = "one\ntwo\nthree\n"


class RealWorker(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.local = cls.enterClassContext(LocalConnect())
        folder = cls.local.directory
        (folder / f"{PASSWORD}.txt").write_text(LINES)
        cls.source, cls.sink = f"{folder}/{PLACEHOLDER}.txt", folder / "out.txt"
        cls.workers = connect(secrets=[{"name": "db"}], config={**STRINGS, "offset.flush.interval.ms": 500})
        cls.local.up(secret("db", password=PASSWORD, empty=""), cls.workers, resource("KafkaTopic", "lines", clusterRef={"name": "local"}, partitions=1),
                     connector("source", FILE_SOURCE, {"file": cls.source, "topic": "lines"}, name="Lines in?"),
                     connector("sink", FILE_SINK, {"file": str(cls.sink), "topics": "lines"}))
        for name in ("source", "sink"):
            cls.local.wait_for("connector", name, "Running")
        until(lambda: cls.sink.read_text() == LINES, "the lines arrive")

    def millrace(self, *words, code=0, given=None):
        done = self.local.run("connector", *words, check=False, input=given)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        return done

    def json_of(self, *words, **options):
        return json.loads(self.millrace(*words, "-o", "json", **options).stdout)

    def errors_of(self, config, class_=FILE_SOURCE):
        [result] = self.json_of("validate", "-f", "-", code=3, given=json.dumps(connector("new", class_, config)))
        self.assertFalse(result["valid"])
        return {one["property"]: one["message"] for one in reversed(result["errors"])}

    def test_a_sink_repeats_records_from_an_edited_offset(self):
        self.millrace("stop", "sink")
        offsets = self.json_of("offsets", "sink")
        self.assertEqual(offsets, {"offsets": [{"partition": {"kafka_topic": "lines", "kafka_partition": 0}, "offset": {"kafka_offset": 3}}]})
        offsets["offsets"][0]["offset"]["kafka_offset"] = 2
        file = self.local.directory / "offsets.json"
        for encoding in ("utf-8-sig", "utf-16"):
            file.write_text(json.dumps(offsets, indent=2), encoding, newline="\r\n")
            self.assertRegex(self.millrace("offsets", "sink", "--set", file, "--dry-run").stdout, r":3} .*:2}\nNothing was changed")
        change = self.json_of("offsets", "sink", "--set", file)
        self.assertEqual((change["result"], change["after"]), ("changed", offsets))
        self.millrace("resume", "sink")
        until(lambda: self.sink.read_text() == LINES + "three\n", "the last line arrives again")

    def test_changes_of_a_source_are_exact_and_can_be_undone(self):
        def entry(file, position):
            return {"partition": {"filename": file}, "offset": {"position": position}}

        self.millrace("stop", "source")
        first = self.json_of("offsets", "source")
        self.assertEqual(first, {"offsets": [entry(self.source, len(LINES))]})
        large = [entry(self.source, 2**63 - 1), entry("other\x1b\x9b", 2**53 + 1)]
        for words, after in ((("--set", "-"), large), (("--reset",), [])):
            undo = self.millrace("offsets", "source", *words, given=json.dumps({"offsets": large})).stdout
            self.assertEqual(self.json_of("offsets", "source"), {"offsets": after})
            self.assertNotRegex(undo + self.millrace("offsets", "source").stdout, "[\x1b\x9b]")
            self.millrace("offsets", "source", "--set", "-", given=undo)
            stored = self.local.rest("GET", "/connectors/Lines%20in%3F/offsets")
            self.assertEqual(stored, {"offsets": [entry(self.source.replace(PLACEHOLDER, PASSWORD), len(LINES))]})
        refused = self.json_of("offsets", "source", "--set", "-", code=1, given=json.dumps({"offsets": [entry(self.source, PLACEHOLDER)]}))
        self.assertEqual(refused, {"before": first, "result": "failed"})
        for text in ("", '{"offsets": []}', json.dumps(refused), json.dumps({"offsets": [entry("[hidden]", 1)]})):
            self.millrace("offsets", "source", "--set", "-", code=2, given=text)

    def test_validation(self):
        self.assertEqual(self.millrace("validate", "source").stdout, "kafkaconnector/source is valid\n")
        errors = self.errors_of({"batch.size": PLACEHOLDER, "file": "${dir:/mnt/secrets/db:empty}"})
        self.assertIn("Missing required configuration", errors["topic"])
        self.assertIn("Invalid value [hidden]", errors["batch.size"])
        errors = self.errors_of({"topic": "${dir:/mnt/secrets/db:absent}", "file": "${dir:/mnt/secrets/other:key}"})
        self.assertIn("has no key absent", errors["topic"])
        self.assertIn("spec.secrets", errors["file"])
        self.assertIn("topics", self.errors_of({}, "FileStreamSink"))
        self.assertIn("connector plugins etl", self.errors_of({}, "org.example.Missing")["connector.class"])
        file = self.local.manifests(resource("KafkaUser", "etl"), connector("bad", FILE_SINK), connector("good", FILE_SINK, {"topics": "a"}))
        self.assertRegex(self.millrace("validate", "-f", file, code=3).stdout, r"(?s)bad is invalid\n.*\n  topics .*good is valid\n")
        self.assertCountEqual(self.local.rest("GET", "/connectors"), ["Lines in?", "sink"])

    def test_plugins(self):
        self.assertEqual({one["type"] for one in self.json_of("plugins")}, {"source", "sink"})
        self.assertRegex(self.millrace("plugins", "--all").stdout, r"\.StringConverter +converter")

    def test_texts_are_withheld_while_a_worker_has_an_earlier_password(self):
        self.millrace("stop", "source")
        self.addCleanup(self.local.apply, secret("db", password=PASSWORD, empty=""), self.workers)
        self.local.apply(self.workers | {"metadata": {"name": "etl", "annotations": {"millrace.dev/paused": "true"}}})
        self.local.wait_for("connector", "source", "ReconciliationPaused")
        self.local.apply(secret("db", password="another-password"))
        self.assertIn("has not restarted", self.errors_of({"batch.size": PLACEHOLDER})["batch.size"])
        self.assertEqual(self.json_of("offsets", "source")["offsets"][0]["partition"], {"filename": "[hidden]"})
        self.assertIn("--force", self.millrace("offsets", "source", "--reset", code=1).stderr)


if __name__ == "__main__":
    unittest.main()
