"""The bucket is down, slow or damaged, and consumers still get neither wrong records nor gaps."""

import unittest

from tests.tiering.tiered_test_support import TieredTest  # This comes first, because it switches to the newer clients.

from tests.support.cluster_test_support import value
from tests.support.messages import Connection
from tests.support.tiered import EARLIEST, EARLIEST_LOCAL, eventually


class Faults(TieredTest):
    def test_an_outage_delays_only_uploads_and_readers_of_history(self):
        self.start()
        topic = self.history()
        self.proxy.is_down = True
        reader = self.reader(topic)
        self.write(topic, range(500, 1000))
        for name, least in (("upload_lag_bytes", 400_000), ("upload_lag_seconds", 1), ("upload_failures_total", 1), ("read_failures_total", 1)):
            eventually(lambda name=name, least=least: reader.poll() or self.metric(f"tiered_{name}") >= least, f"{name} reaches {least}")
        self.assertEqual(topic.offset(EARLIEST), 0)
        self.assertLessEqual(topic.offset(EARLIEST_LOCAL), 500)
        self.assert_reads(topic, range(500, 1000), 500)
        self.proxy.is_down = False
        self.assert_delivers(reader, range(1000))
        self.evicted(topic)
        eventually(lambda: self.metric("tiered_upload_lag_bytes") == self.metric("tiered_upload_lag_seconds") == 0, "the lag is gone")
        self.assert_reads(topic, range(1000))

    def assert_waits_for_repair(self, damage):
        """`damage` gets the key and the content of an object, and the position of its first value."""
        self.start()
        topic = self.history()
        base, end, key = self.objects()[2]
        content = self.store.get(key)
        damage(key, content, content.index(value(base)))
        reader = self.reader(topic)
        reader.poll_until(lambda: len(reader.numbers[0]) >= base and self.metric("tiered_damaged_reads_total"), "the damage is counted")
        self.logged(key.rpartition("/")[2])
        self.assert_reads(topic, range(end, 500), end)
        reader.poll()
        self.assertEqual(reader.numbers, [list(range(base))])
        self.store.put(key, content)
        self.assert_delivers(reader, range(500))

    def test_a_corrupt_object_is_named_and_never_served(self):
        self.assert_waits_for_repair(lambda key, content, at: self.store.put(key, content[:at] + b"!" + content[at + 1:]))

    def test_a_truncated_object_is_named_and_never_served(self):
        self.assert_waits_for_repair(lambda key, content, at: self.store.put(key, content[:at]))

    def test_a_deleted_object_is_named_and_never_skipped(self):
        self.assert_waits_for_repair(lambda key, *_: self.store.delete(key))

    def test_a_failed_download_is_no_error_for_the_consumer(self):
        self.start()
        topic = self.history()
        self.store.delete(self.objects()[0][2])
        asked = [{"Topic": topic.name, "Partitions": [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": 1 << 20}]}]
        with Connection(self.broker.bootstrap) as connection:

            def has_failed_twice():
                [answer] = connection.ask("Fetch", 10, MaxWaitMs=100, MinBytes=1, Topics=asked)["Responses"][0]["Partitions"]
                self.assertEqual((answer["ErrorCode"], answer["HighWatermark"], bool(answer["Records"])), (0, 500, False))
                return self.metric("tiered_read_failures_total") >= 2

            eventually(has_failed_twice, "the download has failed twice")

    def test_a_deleted_manifest_is_rebuilt(self):
        self.start()
        topic = self.history()
        self.assertEqual(self.broker.stop(), 0)
        for key in self.keys(".manifest"):
            self.store.delete(key)
        self.broker.start()
        self.assert_reads(topic, range(500))
        eventually(lambda: self.metric("tiered_rebuilt_manifests_total") == 1, "the repair is counted")
        self.write(topic, range(500, 700))
        self.evicted(topic)
        self.restart()
        self.assert_reads(topic, range(700))

    def test_100_old_partitions_all_advance_with_a_small_cache_and_a_slow_bucket(self):
        cache_bytes = 500_000  # This holds the first blocks of only half of the partitions.
        self.start(millrace_tiering_cache_bytes=cache_bytes, millrace_tiering_segment_bytes=11_000)
        topic = self.topic(placements=[[0]] * 100)
        self.write(topic, range(40))
        topic.reaches(EARLIEST_LOCAL, 30)
        self.restart()
        self.proxy.latency = 2, 2
        reader = self.reader(topic)

        def all_have_advanced():
            self.assertLessEqual(self.metric("tiered_cache_bytes"), cache_bytes)
            reader.poll()
            return all(reader.numbers)

        eventually(all_have_advanced, lambda: f"each partition has delivered records: {list(map(len, reader.numbers))}")
        self.proxy.latency = 0, 0
        self.assert_delivers(reader, range(40))


if __name__ == "__main__":
    unittest.main()
