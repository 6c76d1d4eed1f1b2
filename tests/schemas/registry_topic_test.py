"""The topic _schemas: its protection, its compaction, and records that other registries have written."""

import json
import unittest

from tests.schemas.support import RegistryTest, record

from confluent_kafka import TopicPartition
from confluent_kafka.admin import NewPartitions
from tests.support.harness import until

EAGER = {"cleanup.policy": "compact", "segment.ms": "1", "delete.retention.ms": "0", "min.cleanable.dirty.ratio": "0"}


def foreign(subject, number, schema, key=None, **more):
    """Version 1 of a subject, with an old spelling of its key."""
    return {"key": json.dumps({"subject": subject, "version": 1, "magic": 0, "keytype": "SCHEMA", **(key or {})}),
            "value": json.dumps({"subject": subject, "version": 1, "id": number, "schema": schema, "deleted": False, **more})}


class Topic(RegistryTest):
    def take_over(self, records, config):
        self.start(is_on=False, log_cleaner_backoff_ms=20)
        self.assertIsNone(self.kafka.create("_schemas", config))
        self.assertIsNone(self.kafka.produce("_schemas", records))
        self.restart()

    def test_records_of_other_registries_are_served_unchanged(self):
        texts = {"spaced": '{ "type" : "string" }', "broken": "{{", "order": record("Order", {"name": "m", "type": "Money"}), "money": record("Money")}
        more = {"order": {"references": [{"name": "Money", "subject": "money", "version": 1}]}}
        self.take_over([*(foreign(name, i + 1, text, **more.get(name, {})) for i, (name, text) in enumerate(texts.items())),
                        foreign("won", 5, '"int"', {"seq": 4, "node": 0}), foreign("lost", 5, '"long"', {"seq": 4, "node": 1}),
                        foreign("second", 1, '"bytes"'), foreign("custom", 70, "<a/>", schemaType="XML"),
                        {"key": '{"keytype":"CONFIG","subject":null,"magic":0}', "value": '{"compatibilityLevel":"FULL"}'},
                        {"key": '{"keytype":"ASSOC"}', "value": "?"}, {"key": b"\xff", "value": "{}"}], {"cleanup.policy": "compact"})
        for name, text in texts.items():
            found = self.rest.ok("POST", f"/subjects/{name}", schema=text, **more.get(name, {}))
            self.assertEqual(self.rest.get(f"/schemas/ids/{found['id']}")["schema"], text)
        self.assertEqual(self.rest.register("spaced", '"string"'), 1)
        self.assertEqual(self.rest.get("/schemas/ids/1?subject=second")["schema"], '"bytes"')
        self.assertEqual((self.rest.get("/schemas/ids/5/subjects"), self.rest.get("/config")), (["won"], {"compatibilityLevel": "FULL"}))
        self.assertEqual(self.rest.register("order", record("Order", {"name": "m", "type": "Money"}, "x"), **more["order"]), 71)
        self.assertIn("millrace_schemas_faulty_records 3", self.broker.get("/metrics"))

    def test_no_id_is_given_out_before_the_log_is_loaded(self):
        self.take_over([foreign(f"s{i}", i, record(f"R{i}", doc="x" * 1000)) for i in range(1, 5001)], {"cleanup.policy": "compact"})
        until(lambda: self.rest.offer("new", '"int"')[0] == 200, "a registration")
        self.assertEqual(self.rest.get("/subjects/new/versions/1")["id"], 5001)

    def test_compaction_keeps_soft_deleted_schemas_and_the_highest_id_and_brings_nothing_back(self):
        self.take_over([foreign("soft", 1, '"int"'), foreign("whole", 2, '"float"'), foreign("hard", 3, '"long"')], EAGER)
        self.rest.ok("DELETE", "/subjects/soft/versions/1")
        self.rest.ok("DELETE", "/subjects/whole")
        self.rest.purge("hard")

        def is_compacted():
            for level in ("FULL", "NONE"):  # rolls the log
                self.rest.ok("PUT", "/config", compatibility=level)
            return not any(b"hard" in key for key, _ in self.kafka.read("_schemas"))

        until(is_compacted, "all records of the removed subject are gone")
        self.restart()
        self.assertEqual([self.rest.code("GET", f"/schemas/ids/{i}") for i in (1, 2, 3)], [200, 200, 40403])
        self.assertEqual((self.rest.get("/subjects"), self.rest.register("next", '"bytes"')), ([], 4))

    def test_removals_of_another_registry_get_the_records_that_compaction_needs(self):
        cleared = foreign("a", 9, '"int"', deleted=True)
        self.take_over([cleared, {"key": '{"keytype":"CLEAR_SUBJECT","subject":"a","magic":0}', "value": "{}"}], {"cleanup.policy": "compact"})
        wanted = {(cleared["key"].encode(), None), (b'{"keytype":"NOOP","subject":"__HIGHEST_ID","magic":0}', b'{"id":9}')}
        until(lambda: wanted <= set(self.kafka.read("_schemas")), "the tombstone and the highest ID are written", 20)

    def test_the_topic_is_protected_only_while_the_registry_is_on(self):
        self.start(num_partitions=3, message_max_bytes=200)
        self.assertEqual(self.kafka.create("_schemas", {"cleanup.policy": "delete"}), "INVALID_CONFIG")
        self.rest.register("a", record("R", doc="x" * 900_000))
        self.assertEqual(self.kafka.produce("_schemas", [{"key": "k"}]), "TOPIC_EXCEPTION")
        self.assertEqual(self.kafka.configure("_schemas", {"cleanup.policy": "compact,delete"}), "INVALID_CONFIG")
        self.assertEqual(self.kafka.outcome(self.kafka.admin.create_partitions([NewPartitions("_schemas", 2)])), "INVALID_PARTITIONS")
        self.assertEqual(self.kafka.outcome(self.kafka.admin.delete_topics(["_schemas"])), "POLICY_VIOLATION")
        self.restart(is_on=False)
        self.assertIsNone(self.kafka.outcome(self.kafka.admin.delete_topics(["_schemas"])))

    def test_an_existing_topic_with_the_wrong_policy_keeps_its_records(self):
        self.take_over([foreign("a", 1, '"int"')], {"cleanup.policy": "delete"})
        self.assertEqual(self.kafka.outcome(self.kafka.admin.delete_records([TopicPartition("_schemas", 0, 1)])), "POLICY_VIOLATION")

    def test_a_full_registry_refuses_schemas_until_some_are_removed(self):
        self.start(millrace_schemas_max_bytes=10_000)
        self.rest.register("a", record("A", doc="x" * 6000))
        self.assertIn("millrace.schemas.max.bytes", self.rest.offer("b", record("B", doc="x" * 6000))[1]["message"])
        self.rest.purge("a")
        self.assertEqual(self.rest.register("b", record("B", doc="x" * 6000)), 2)


if __name__ == "__main__":
    unittest.main()
