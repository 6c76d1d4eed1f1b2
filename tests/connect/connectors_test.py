"""KafkaConnectors on a real worker, with the file connectors."""

import json
import os
import signal
import unittest

from tests.connect.support import FILE_SINK, FILE_SOURCE, STRINGS, WAIT_SECONDS_MAX, LocalConnect, connect, connector, ready, secret, until

WORKERS = STRINGS | {"offset.flush.interval.ms": 500}


class Connectors(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.local = cls.enterClassContext(LocalConnect())
        cls.files = cls.local.directory
        cls.local.up(secret("old", file=str(cls.files / "old.txt"), password="open-sesame"),
                     connect(secrets=[{"name": "old"}], config=WORKERS))

    def declare(self, name, reason, class_, config, /, **spec):
        self.local.apply(connector(name, class_, config, **spec))
        return self.local.wait_for("connector", name, reason)

    def remove(self, name):
        self.local.delete("connector", name)
        until(lambda: self.local.get("connector", name) is None, f"{name} is gone", WAIT_SECONDS_MAX)

    def wait_for_lines(self, path, *lines):
        until(lambda: path.exists() and sorted(path.read_text().split()) == sorted(lines), f"{path} has {lines}", WAIT_SECONDS_MAX)

    def produce(self, topic, line):
        self.local.run("records", "produce", topic, input=line + "\n")

    def test_a_failed_sink_names_its_cause_and_its_lag_and_recovers(self):
        self.local.run("topic", "create", "failing")
        self.produce("failing", "one")
        out = self.files / "later/out.txt"
        failed = self.declare("failing", "TasksFailed", "FileStreamSink", {"topics": "failing", "file": str(out)})
        self.assertEqual(failed["status"]["error"], f"NoSuchFileException: {out}")
        self.local.wait_for("connector", "failing", lambda one: one["status"].get("lag") == 1)
        out.parent.mkdir()
        self.wait_for_lines(out, "one")
        self.assertGreater(self.local.wait_for("connector", "failing", "Running")["status"]["autoRestart"]["count"], 0)
        self.local.wait_for("connector", "failing", lambda one: one["status"]["topics"] == ["failing"])

    def test_a_rejected_value_is_hidden_and_a_large_number_is_accepted(self):
        config = {"topic": "unused", "file": str(self.files / "none"), "batch.size": "${dir:/mnt/secrets/old:password}"}
        refused = self.declare("numbers", "InvalidConfig", FILE_SOURCE, config, state="stopped")
        self.assertIn("Invalid value [hidden] for configuration batch.size", ready(refused)["message"])
        self.assertNotIn("open-sesame", json.dumps(self.local.events()) + self.local.operator_log())
        self.declare("numbers", "Stopped", FILE_SOURCE, config | {"batch.size": 1.000000012e+09}, state="stopped")

    def test_offsets_outlive_a_connector_unless_it_asks_otherwise(self):
        source, out = self.files / "in.txt", self.files / "out.txt"
        source.write_text("one\n")
        self.local.run("topic", "create", "lines")
        reader = (FILE_SOURCE, {"topic": "lines", "file": str(source)})
        writer = (FILE_SINK, {"topics": "lines", "file": str(out)})
        name = "Größe ?#+1"
        self.declare("reader", "Running", *reader, name=name)
        self.declare("writer", "Running", *writer, deletionPolicy="DeleteWithOffsets")
        self.wait_for_lines(out, "one")
        self.declare("reader", "Paused", *reader, name=name, state="paused")
        self.remove("reader")
        source.write_text("one\ntwo\n")
        self.declare("reader", "Running", *reader, name=name, deletionPolicy="DeleteWithOffsets")
        self.wait_for_lines(out, "one", "two")
        self.remove("reader")
        self.remove("writer")
        out.unlink()
        self.declare("reader", "Running", *reader, name=name)
        self.declare("writer", "Running", *writer)
        self.wait_for_lines(out, "one", "two", "one", "two")

    def test_the_state_that_a_killed_worker_has_left_does_not_count(self):
        out = self.files / "blocking"
        self.declare("blocking", "Running", FILE_SINK, {"topics": "blocking", "file": str(out)})
        out.unlink()
        os.mkfifo(out)  # The next start of the task waits for a reader.
        os.kill(self.local.worker_pid(), signal.SIGKILL)
        self.local.wait_for("connector", "blocking", "TasksNotRunning")
        self.assertEqual(self.local.rest("GET", "/connectors/blocking/status")["tasks"][0]["state"], "RUNNING")
        with out.open():
            self.local.wait_for("connector", "blocking", "Running")
            self.remove("blocking")

    def test_while_the_operator_is_down_a_connector_is_deleted_and_another_moves_to_a_new_secret(self):
        self.local.run("topic", "create", "moving")
        self.declare("moving", "Running", FILE_SINK, {"topics": "moving", "file": "${dir:/mnt/secrets/old:file}"})
        self.declare("doomed", "Running", FILE_SINK, {"topics": "moving", "file": "/dev/null"})
        self.local.down()
        self.local.delete("connector", "doomed")
        self.local.delete("secret", "old")
        self.local.up(secret("new", file=str(self.files / "new.txt")), connect(secrets=[{"name": "new"}], config=WORKERS))
        self.declare("moving", "Running", FILE_SINK, {"topics": "moving", "file": "${dir:/mnt/secrets/new:file}"})
        self.produce("moving", "moved")
        self.wait_for_lines(self.files / "new.txt", "moved")
        until(lambda: self.local.get("connector", "doomed") is None, "the deletion ends", WAIT_SECONDS_MAX)
        self.assertNotIn("doomed", self.local.rest("GET", "/connectors"))


if __name__ == "__main__":
    unittest.main()
