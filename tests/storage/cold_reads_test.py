"""Real clients and a new replica read records that have left the page cache."""

import os
import pathlib
import unittest

from tests.support import harness
from tests.support.admin_wire import Admin, new_topics
from tests.support.batches import batch
from tests.support.messages import Connection, partitions_in
from tests.support.secure import Keys, add_listeners

BATCHES, RECORDS_OF_A_BATCH, RECORD_BYTES = 200, 50, 1000
FIRST_TIME = 1_900_000_000_000


def evict(broker):
    for path in pathlib.Path(broker.directory, "data").glob("old-0/*"):
        with path.open("rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def has_disk(broker):
    return harness.run("stat", "-f", "-c", "%T", broker.directory).stdout.strip() != b"tmpfs"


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
        if has_disk(leader):
            self.assertGreater(disk_read_bytes(leader) - before, count * RECORD_BYTES * 0.9)
        evict(leader)
        self.assertEqual(offsets(f"s@{FIRST_TIME + 1}"), [count - 1])
        evict(leader)
        with Admin(leader.bootstrap) as admin, Connection(cluster.brokers[1 - first].bootstrap) as wire:
            admin.reassign("old", {0: [1 - first]})
            harness.until(lambda: partitions_in(wire.metadata("old"))[0].leader == 1 - first, cluster.logs)
        self.assertEqual(offsets("beginning"), list(range(count)))

    def test_a_consumer_with_tls_gets_the_same_records_from_the_disk(self):
        harness.need("kcat", "kcat")
        authority = Keys("/CN=authority")
        keys = {"ssl_keystore_location": Keys("/CN=broker", authority).store, "ssl_keystore_type": "PEM"}
        values = [os.urandom(RECORD_BYTES // 2).hex().encode() + b"\n" for _ in range(BATCHES * RECORDS_OF_A_BATCH)]
        for uses_kernel in ("false", "true"):  # On a kernel without the module tls, the broker encrypts in both cases.
            with self.subTest(uses_kernel=uses_kernel):
                broker = add_listeners(harness.Broker(**keys, log_segment_bytes=4 << 20, millrace_ssl_kernel_enable=uses_kernel), SSL="SSL")
                self.addCleanup(broker.remove)
                broker.start()
                kcat = ("kcat", "-b", broker.at["SSL"], "-Xsecurity.protocol=SSL", f"-Xssl.ca.location={authority.certificate}", "-t", "old")
                harness.run(*kcat, "-P", "-Xenable.idempotence=true", f"-Xbatch.num.messages={RECORDS_OF_A_BATCH}", input=b"".join(values))
                for first in (0, len(values) // 2 + 1):
                    evict(broker)
                    before = disk_read_bytes(broker)
                    read = harness.run(*kcat, "-C", "-e", "-o", first, "-Xcheck.crcs=true").stdout
                    self.assertTrue(read == b"".join(values[first:]), f"{len(read)} bytes from offset {first} differ")
                    if has_disk(broker):
                        self.assertGreater(disk_read_bytes(broker) - before, len(read) * 0.9)


if __name__ == "__main__":
    unittest.main()
