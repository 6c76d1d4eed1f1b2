"""What the tests of queues add to a ClusterTest. The group is `workers`, and the topic is `jobs`."""

from tests.support.harness import until
from tests.support.share_wire import ShareAdmin, ShareConsumer


def offsets(records):
    return [record.offset for record in records]


class WithQueue:
    def configure_group(self, **configs):
        self.admin = ShareAdmin(self.cluster.bootstrap)
        self.addCleanup(self.admin.disconnect)
        self.admin.configure("workers", {"share.auto.offset.reset": "earliest", **{name.replace("_", "."): to for name, to in configs.items()}})

    def member(self, group="workers", topic="jobs"):
        member = ShareConsumer(self.cluster.bootstrap, group, topic)
        self.addCleanup(member.disconnect)
        return member.join()

    def has_backlog(self, records):
        until(lambda: self.admin.offsets("workers").get(("jobs", 0), (0, None))[1] == records,
              lambda: f"the backlog is {records}: {self.admin.offsets('workers')}")

    def drain(self, member, count):
        """Accepts records until it has `count`, and returns their offsets."""
        found = []
        while len(found) < count:
            records = member.take(1)
            self.assertEqual(member.acknowledge(records), 0)
            found += offsets(records)
        self.assertEqual(member.gaps, [])
        return found
