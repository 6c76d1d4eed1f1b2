"""Real clients and a new replica read records that have left the page cache."""

import os
import pathlib
import unittest

from tests.support import harness
from tests.support.admin_wire import Admin, new_topics
from tests.support.batches import batch
from tests.support.messages import Connection, partitions_in

BATCHES, RECORDS_OF_A_BATCH, RECORD_BYTES = 200, 50, 1000
FIRST_TIME = 1_900_000_000_000


def evict(broker):
    for path in pathlib.Path(broker.directory, "data").glob("old-0/*"):
        with path.open("rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def disk_read_bytes(broker):
    [line] = (line for line in broker.get("/metrics").splitlines() if line.startswith("millrace_storage_disk_read_bytes_total "))
    return float(line.split()[1])


class ColdReadsTest(unittest.TestCase):
    def test_consumers_searches_and_a_new_replica_get_all_records_from_the_disk(self):
        harness.need("kcat", "kcat")
        cluster = harness.Cluster(2, 1, default_replication_factor=1, min_insync_replicas=1, log_segment_bytes=2 << 20,
                                  log_message_timestamp_after_max_ms=2**62)
        self.addCleanup(cluster.remove)
        cluster.start()
        with Connection(cluster.brokers[0].bootstrap) as wire:
            wire.ask("CreateTopics", 2, **new_topics(["old"], 1, 1, 10_000))
            first = partitions_in(wire.metadata("old"))[0].leader
        leader = cluster.brokers[first]
        records = batch([b"x" * RECORD_BYTES] * RECORDS_OF_A_BATCH, FIRST_TIME)
        with Connection(leader.bootstrap) as wire:
            harness.until(lambda: wire.produce("old", records)[0] == 0, "the topic takes records")
            for _ in range(BATCHES - 1):
                self.assertEqual(wire.produce("old", records)[0], 0)
            self.assertEqual(wire.produce("old", batch([b"last"], FIRST_TIME + 1))[0], 0)
        count = BATCHES * RECORDS_OF_A_BATCH + 1

        def offsets(start):
            arguments = ("-C", "-e", "-t", "old", "-o", start, "-f", "%o\n", "-X", "check.crcs=true")
            return list(map(int, harness.run("kcat", "-b", cluster.bootstrap, *arguments).stdout.split()))

        evict(leader)
        before = disk_read_bytes(leader)
        self.assertEqual(offsets("beginning"), list(range(count)))
        if harness.run("stat", "-f", "-c", "%T", leader.directory).stdout.strip() != b"tmpfs":
            self.assertGreater(disk_read_bytes(leader) - before, count * RECORD_BYTES * 0.9)
        evict(leader)
        self.assertEqual(offsets(f"s@{FIRST_TIME + 1}"), [count - 1])
        evict(leader)
        with Admin(leader.bootstrap) as admin, Connection(cluster.brokers[1 - first].bootstrap) as wire:
            admin.reassign("old", {0: [1 - first]})
            harness.until(lambda: partitions_in(wire.metadata("old"))[0].leader == 1 - first, cluster.logs)
        self.assertEqual(offsets("beginning"), list(range(count)))


if __name__ == "__main__":
    unittest.main()
