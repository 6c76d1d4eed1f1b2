"""A broker on a small file system that fills up. These tests need permission to mount."""

import os
import subprocess
import time
import unittest

from tests.support.admin_wire import new_topics
from tests.support.batches import batch
from tests.support.harness import Broker, need, run, until
from tests.support.messages import Connection

need("kcat", "kcat")
STORAGE_ERROR = 56


class FullDisk(unittest.TestCase):
    def setUp(self):
        self.broker = Broker(offsets_topic_num_partitions="2")
        self.addCleanup(self.broker.remove)
        self.data = os.path.join(self.broker.directory, "data")
        os.mkdir(self.data)
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", self.data], capture_output=True, check=False).returncode != 0:
            self.skipTest("a small file system could not be mounted: this needs root and permission to mount")
        self.addCleanup(run, "umount", "-l", self.data)
        self.broker.start()

    def ask(self, api, version, **fields):
        with Connection(self.broker.bootstrap) as connection:
            return connection.ask(api, version, **fields)

    def produce(self, topic, records):
        with Connection(self.broker.bootstrap) as connection:
            return connection.produce(topic, records)

    def make_topic(self, name):
        with Connection(self.broker.bootstrap) as connection:
            connection.auto_create(name)

    def fill(self):
        """Another program uses up the remaining space."""
        with open(os.path.join(self.data, "filler"), "ab", buffering=0) as filler:
            for size in (1 << 16, 1):
                try:
                    while filler.write(b"x" * size) == size:
                        pass
                except OSError:
                    pass

    def restart_on_a_full_disk(self):
        self.fill()
        self.broker.start()
        self.assertEqual(self.values("old", 1), [b"kept"])
        self.assertEqual(self.produce("old", batch([b"refused"]))[0], STORAGE_ERROR)

    def give_space(self):
        run("mount", "-o", "remount,size=64m", self.data)

    def values(self, topic, count):
        return run("kcat", "-b", self.broker.bootstrap, "-C", "-t", topic, "-o", "beginning", "-c", count, "-q").stdout.splitlines()

    def test_producing_fails_reading_goes_on_and_space_brings_it_back(self):
        self.make_topic("full")
        big, offsets = batch([b"x" * 100_000]), 0
        for _ in range(1000):
            code, _ = self.produce("full", big)
            if code != 0:
                break
            offsets += 1
        self.assertEqual(code, STORAGE_ERROR)
        self.assertGreater(offsets, 10)
        self.assertIsNone(self.broker.process.poll(), "the broker stopped")
        self.assertEqual(len(self.values("full", offsets)), offsets)
        self.give_space()
        until(lambda: self.produce("full", big) == (0, offsets), "records are taken again")
        self.assertEqual(self.broker.stop(), 0)

    def test_clients_that_need_new_metadata_do_not_end_the_broker(self):
        self.make_topic("old")
        self.assertEqual(self.produce("old", batch([b"kept"])), (0, 0))
        self.fill()
        # The first write of each kind uses space that was reserved for it.
        given = self.ask("InitProducerId", 0, TransactionalId=None, TransactionTimeoutMs=1000)
        self.assertEqual(given["ErrorCode"], 0)
        self.assertGreaterEqual(given["ProducerId"], 0)
        self.make_topic("new")
        until(lambda: self.ask("FindCoordinator", 0, Key="group")["ErrorCode"] == 0, "the group has a coordinator")
        for topic in ("old", "new"):
            self.assertEqual(self.produce(topic, batch([b"refused"]))[0], STORAGE_ERROR)
        self.assertIn("the disk is full", self.broker.get("/readyz"))
        self.assertNotIn("reserve_missing_bytes 0\n", self.broker.get("/metrics"))

        for end, code in ((self.broker.stop, 0), (self.broker.kill, None)):
            self.assertEqual(end(), code, self.broker.log())
            self.restart_on_a_full_disk()

        # Other programs repeatedly take the space that is freed. The broker then refuses clients, but keeps running.
        def refused():
            self.fill()
            names = [f"more-{time.monotonic_ns()}-{i}" for i in range(20)]
            return self.ask("CreateTopics", 0, **new_topics(names))["Topics"][-1]["ErrorCode"] == STORAGE_ERROR
        until(refused, "new topics are refused")
        self.broker.kill()
        self.restart_on_a_full_disk()

        self.give_space()
        until(lambda: self.produce("old", batch([b"next"])) == (0, 1), "records are taken again")
        self.assertEqual(self.produce("new", batch([b"first"])), (0, 0))
        self.assertNotIn("the disk is full", self.broker.get("/readyz"))
        group = run("kcat", "-b", self.broker.bootstrap, "-X", "auto.offset.reset=earliest", "-G", "group", "-c", 1, "new")
        self.assertIn(b"first", group.stdout)
        self.assertEqual(self.broker.stop(), 0)

    def test_a_broker_without_any_space_says_so_and_starts_once_its_volume_has_grown(self):
        self.make_topic("old")
        self.assertEqual(self.produce("old", batch([b"kept"])), (0, 0))
        self.broker.kill()
        os.remove(os.path.join(self.data, ".millrace_reserve"))  # as if it had used all of it
        self.fill()
        with self.assertRaises(AssertionError):
            self.broker.start()
        # The operator knows full disks by these words.
        self.assertIn("space left on device", self.broker.log().splitlines()[-1])
        self.give_space()
        self.broker.start()
        self.assertEqual(self.produce("old", batch([b"next"])), (0, 1))
        self.assertEqual(self.values("old", 2), [b"kept", b"next"])


if __name__ == "__main__":
    unittest.main()
