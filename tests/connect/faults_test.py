"""KafkaConnectors on mock workers that fail, hang and lie."""

import json
import time
import unittest

from tests.connect.support import FILE_SINK, FILE_SOURCE, LocalConnect, connect, connector, ready, secret, until

PASSWORD = "open-sesame-42"
PLACEHOLDER = "${dir:/mnt/secrets/db:password}"
POLL = "GET /connectors?expand=status&expand=info"


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.local = cls.enterClassContext(LocalConnect(mock=True))
        cls.local.up(secret("db", password=PASSWORD), connect(secrets=[{"name": "db"}]), connect("other"))
        for name in ("etl", "other"):
            cls.local.wait_for("connect", name, "Ready")

    def becomes(self, name, reason):
        return self.local.wait_for("connector", name, reason, seconds_max=80)

    def declare(self, name, reason, config=None, /, class_=FILE_SOURCE, **spec):
        self.local.apply(connector(name, class_, config, **spec))
        return self.becomes(name, reason)

    def switch(self, name, text=""):
        path = self.local.directory / name
        path.write_text(text)
        return path

    def delete(self, name):
        self.local.delete("connector", name)

    def wait_until_gone(self, name):
        until(lambda: self.local.get("connector", name) is None, f"{name} is gone", 80)

    def live(self):
        return self.local.rest("GET", "/connectors")

    def test_a_connector_at_rest_costs_one_request_for_each_poll_and_no_write(self):
        self.local.rest("POST", "/connectors", {"name": "by hand", "config": {"connector.class": FILE_SOURCE}})
        before = [self.declare("idle", "Running", {"size": 7}), self.local.get("connect", "etl")]
        self.assertEqual(before[1]["status"]["unmanagedConnectors"], ["by hand"])
        start = len(self.local.rest("GET", "/mock"))
        until(lambda: len(self.local.rest("GET", "/mock")) >= start + 2, "two polls", 80)
        self.assertEqual(set(self.local.rest("GET", "/mock")[start:]), {POLL})
        self.assertEqual([self.local.get("connector", "idle"), self.local.get("connect", "etl")], before)

    def test_bad_input_gets_a_condition_that_names_the_cause(self):
        for reason, class_, config, words in (
                ("UnknownClass", "a.Missing", {}, "a.Missing"),
                ("SecretNotListed", FILE_SOURCE, {"x": "${dir:/mnt/secrets/../config:key}"}, "spec.secrets"),
                ("SecretKeyNotFound", FILE_SOURCE, {"x": "${dir:/mnt/secrets/db:user}"}, "no key user"),
                ("InvalidSpec", FILE_SOURCE, {"a.config.providers": "any"}, "a.config.providers is not allowed"),
                ("InvalidSpec", FILE_SOURCE, {"x": "${secrets:default/db:password}"}, "property x")):
            self.assertIn(words, ready(self.declare("bad", reason, config, class_=class_))["message"])
        self.assertNotIn("bad", self.live())
        self.assertIn("spec.tasksMax", self.local.apply(connector("bad", FILE_SOURCE, {"tasks.max": 2}), check=False).stderr)
        self.assertIn("spec.name must not", self.local.apply(connector("odd", FILE_SOURCE, name="a;b"), check=False).stderr)

    def test_conflicts_hangs_and_huge_responses_delay_no_other_group(self):
        self.local.rest("PUT", "/mock", {"fault": "conflict"}, "other")
        self.declare("victim", lambda one: "rebalance" in ready(one).get("message", ""), connect="other")
        for fault in ("huge", "redirect", "hang"):
            self.local.rest("PUT", "/mock", {"fault": fault}, "other")
            self.local.apply(connector("victim", FILE_SOURCE, {"fault": fault}, "other"))
            self.declare("bystander", "Running", {"fault": fault})
            self.becomes("victim", "WaitingForWorkers")
        self.assertNotIn("GET /elsewhere", self.local.rest("PUT", "/mock", {"fault": ""}, "other"))
        self.becomes("victim", "Running")

    def test_failed_connectors_can_be_stopped(self):
        config = {"mock.fail.itself": str(self.switch("broken", "no"))}
        self.assertEqual(self.declare("broken", "ConnectorFailed", config)["status"]["tasksRunning"], "1/1")
        self.declare("broken", "Stopped", config, state="stopped")
        self.assertEqual(self.live()["broken"]["status"]["tasks"], [])

    def test_hanging_validations_delay_neither_other_connectors_nor_a_stop(self):
        self.declare("slow-0", "Running")
        slow = self.switch("slow")
        self.local.apply(*(connector(f"slow-{i}", FILE_SOURCE, {"mock.slow": str(slow)}) for i in range(10)))
        self.declare("swift", "Running")
        self.declare("slow-0", lambda one: one["status"]["state"] == "STOPPED", {"mock.slow": str(slow)}, state="stopped")
        self.delete("slow-1")
        self.becomes("slow-1", "Deleting")
        slow.unlink()
        self.wait_until_gone("slow-1")
        self.assertNotIn("slow-1", self.live())

    def test_no_status_event_or_log_has_a_password(self):
        fail = self.switch("fail", f"no login with {PASSWORD} or mongodb://app:in-plain-text@db")
        config = {"mock.fail": str(fail), "uri": "mongodb://app:in-plain-text@db"}
        failed = self.declare("leaky", "TasksFailed", config)
        self.assertEqual(failed["status"]["error"], "IOException: no login with [hidden] or mongodb://app:[hidden]@db")
        refused = self.declare("leaky", "InvalidConfig", config | {"mock.invalid": "bad value " + PLACEHOLDER})
        self.assertIn("bad value [hidden]. The connector keeps its previous", ready(refused)["message"])
        texts = json.dumps([failed["status"], refused["status"], self.local.events()]) + self.local.operator_log()
        self.assertNotRegex(texts, PASSWORD + "|in-plain-text")

    def test_sinks_of_two_groups_do_not_share_a_consumer_group(self):
        self.declare("first", "Running", {"topics": "t"}, class_=FILE_SINK, deletionPolicy="Retain")
        twin = {"class_": FILE_SINK, "connect": "other", "name": "first"}
        self.declare("twin", "ConsumerGroupTaken", {"topics": "t"}, **twin)
        self.delete("first")
        self.declare("twin", "ConsumerGroupTaken", {"topics": "u"}, **twin)
        self.declare("twin", "Running", {"topics": "t", "consumer.override.group.id": "twin"}, **twin)

    def test_successor_waits_until_the_status_of_a_deleted_connector_is_gone(self):
        linger = self.switch("linger")
        self.declare("old", "Running", {"mock.linger": str(linger)}, name="Größe ?#1")
        self.declare("new", "NameTaken", name="Größe ?#1")
        self.delete("old")
        self.becomes("old", lambda one: "still stopping" in ready(one).get("message", ""))
        time.sleep(1)
        self.assertNotIn("Größe ?#1", self.live())
        linger.unlink()
        self.becomes("new", "Running")
        self.assertFalse([request for request in self.local.rest("GET", "/mock") if "offsets" in request])

    def test_tasks_of_a_dead_worker_do_not_count(self):
        one = self.declare("ghost", "TasksNotRunning", {"mock.worker": "gone:8083"}, deletionPolicy="Retain")
        self.assertEqual(one["status"]["tasks"], [{"id": 0, "state": "UNKNOWN"}])
        self.delete("ghost")
        self.wait_until_gone("ghost")
        self.assertIn("ghost", self.live())

    def test_unlisted_connectors_can_be_corrected(self):
        self.local.rest("POST", "/connectors", {"name": "stuck", "config": {"connector.class": FILE_SOURCE, "mock.unlisted": ""}})
        self.declare("stuck", "Stopped", state="stopped")


if __name__ == "__main__":
    unittest.main()
