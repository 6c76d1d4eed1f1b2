"""A restored or undeleted registry has its schemas, and reuses no ID that the original gave out later."""

import unittest

from tests.schemas.support import Kafka, record, with_registry

from tests.backup.backup_test_support import NAME, BackupTest, time_text
from tests.support.harness import until


class Restores(BackupTest):
    def open(self):
        rest = with_registry(self.broker).rest
        self.cluster.start()
        return rest

    def assert_continues(self, rest):
        until(lambda: rest.code("GET", "/schemas/ids/1") // 100 != 500, "the registry is available")
        self.assertEqual(rest.get("/schemas/ids/1")["schema"], record("Order"))
        first = rest.register("new", record("New"))
        self.assertGreater(first, 100_001)
        self.assertNotIn(first, self.ids, "an earlier restore of the same backup has given out this ID")
        self.ids.append(first)
        self.independent()  # A cluster that is destroyed earlier leaves its pin.

    def test_the_schemas_return_with_a_cluster_as_a_topic_and_from_the_trash(self):
        self.ids = []
        self.prepare()
        rest, kafka, order = self.open(), Kafka(self.cluster.bootstrap), b"\0\0\0\0\1\0"
        rest.register("orders-value", record("Order"))
        self.assertIsNone(kafka.create("orders", {"confluent.value.schema.validation": "true"}))
        self.assertIsNone(kafka.produce("orders", [{"value": order}]))
        time = self.backed_up()
        self.assertEqual(rest.register("lost", record("Lost")), 2)
        self.backed_up()
        self.destroy()

        self.prepare_restore(millrace_restore_time_ms=time)
        self.assert_continues(self.open())
        kafka = Kafka(self.cluster.bootstrap)
        self.assertIsNone(kafka.produce("orders", [{"value": order}]))
        self.assertEqual(kafka.read("orders"), [(None, order)] * 2)
        self.destroy()

        self.prepare_restore(millrace_restore_from="", millrace_backup_name="empty")
        rest = self.open()
        self.millrace("restore", "topic", "_schemas", "--as", "_schemas", "--from", NAME, "--time", time_text(time))
        self.assert_continues(rest)
        self.destroy()

        self.prepare_restore(millrace_restore_time_ms=time, millrace_backup_name="off", millrace_trash_retention_ms=600_000)
        self.cluster.start()
        kafka = Kafka(self.cluster.bootstrap)
        kafka.partition("orders")
        self.independent()
        self.assertEqual(kafka.read("orders"), [(None, order)])
        self.assertEqual(kafka.produce("orders", [{"value": order}]), "POLICY_VIOLATION")
        self.assertIsNone(kafka.outcome(kafka.admin.delete_topics(["_schemas"])))
        self.assertEqual(self.broker.stop(), 0)
        rest = self.open()
        self.millrace("topic", "undelete", "_schemas")
        self.assert_continues(rest)


if __name__ == "__main__":
    unittest.main()
