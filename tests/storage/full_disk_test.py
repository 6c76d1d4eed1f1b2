"""A broker on a small file system that fills up. These tests need permission to mount."""

import os
import struct
import subprocess
import time
import unittest

from tests.support.batches import batch
from tests.support.harness import Broker, need, run, until
from tests.support.wire import CREATE_TOPICS, FIND_COORDINATOR, INIT_PRODUCER_ID, METADATA, PRODUCE, Wire, create_topics, metadata, produce, produced, text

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

    def call(self, key, version, body):
        with Wire(self.broker.bootstrap) as wire:
            return wire.call(key, version, body)

    def produce(self, topic, records):
        return produced(self.call(PRODUCE, 8, produce(topic, records)))

    def make_topic(self, name):
        until(lambda: struct.pack(">hh", 0, len(name)) in self.call(METADATA, 4, metadata([name])), f"{name} is there")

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
        code, producer = struct.unpack_from(">hq", self.call(INIT_PRODUCER_ID, 0, struct.pack(">hi", -1, 1000)), 4)
        self.assertEqual(code, 0)
        self.assertGreaterEqual(producer, 0)
        self.make_topic("new")
        until(lambda: struct.unpack_from(">h", self.call(FIND_COORDINATOR, 0, text("group")))[0] == 0, "the group has a coordinator")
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
            return self.call(CREATE_TOPICS, 0, create_topics(names))[-2:] == struct.pack(">h", STORAGE_ERROR)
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
