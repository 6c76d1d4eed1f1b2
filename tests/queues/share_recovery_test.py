"""A share group keeps its progress when a topic returns from the trash, and when the cluster is restored."""

import unittest

from tests.backup.backup_test_support import UNTIERED, BackupTest  # This comes first, because it switches to the newer clients.

from tests.support.harness import until
from tests.support.share_wire import RELEASE, ShareAdmin, ShareConsumer

SAFE_DOWNGRADE = 2


class ShareRecovery(BackupTest):
    def client(self, kind=ShareAdmin, *arguments):
        client = kind(self.cluster.bootstrap, *arguments)
        self.addCleanup(client.disconnect)
        return client

    def worker(self):
        return self.client(ShareConsumer, "workers", "jobs").join()

    def setUp(self):
        """Leaves offset 3 released and offset 10 unread. The reset rule is latest, which would skip both."""
        super().setUp()
        self.start()
        admin = self.client()
        admin.create_topic("jobs", configs={name.replace("_", "."): value for name, value in UNTIERED.items()})
        admin.produce("jobs", [b"job"] * 10)
        self.assertEqual(admin.alter_offsets("workers", "jobs", {0: 0}), 0)
        worker = self.worker()
        records = worker.take(10)
        self.assertEqual((worker.acknowledge([records.pop(3)], RELEASE), worker.acknowledge(records)), (0, 0))
        admin.produce("jobs", [b"job"])

    def assert_offsets(self, expected):
        admin = self.client()
        until(lambda: admin.offsets("workers") == expected, lambda: f"{admin.offsets('workers')} becomes {expected}")

    def assert_continues(self):
        worker = self.worker()
        records = worker.take(2)
        self.assertEqual([(one.offset, one.delivery) for one in records], [(3, 2), (10, 1)])
        self.assertEqual(worker.acknowledge(records), 0)
        self.assert_offsets({("jobs", 0): (11, 0)})

    def test_an_undeleted_topic_continues_where_the_group_was(self):
        for restarts in (False, True):
            self.millrace("topic", "delete", "jobs")
            self.assert_offsets({})
            if restarts:
                self.restart()
            self.millrace("topic", "undelete", "jobs")
            self.assert_offsets({("jobs", 0): (3, 2)})
        self.assert_continues()

    def test_a_new_topic_does_not_inherit_from_a_deleted_one_of_its_name(self):
        self.millrace("topic", "delete", "jobs")
        self.assert_offsets({})
        self.client().create_topic("jobs")
        self.worker()
        self.assert_offsets({("jobs", 0): (-1, -1)})

    def test_a_restored_cluster_has_the_progress_but_not_the_members(self):
        self.backed_up()
        self.destroy()
        self.restore()
        self.assert_offsets({("jobs", 0): (3, 2)})
        self.assertEqual(self.client().describe("workers")["GroupState"], "Empty")
        downgrade = [{"Feature": "millrace.version", "MaxVersionLevel": 6, "UpgradeType": SAFE_DOWNGRADE}]
        self.assertIn("need level 7", self.client().ask_any("UpdateFeatures", 2, FeatureUpdates=downgrade)["ErrorMessage"])
        self.assert_continues()


if __name__ == "__main__":
    unittest.main()
