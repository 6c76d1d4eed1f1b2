"""Flushed writes, several replication threads and failovers, on three brokers."""

import pathlib
import signal
import unittest

from tests.support.cluster_test_support import ClusterTest  # This comes first, because it switches to the newer clients.

from tests.support.harness import until
from tests.support.tiered import Topic

ROTATIONS = [[0, 1, 2], [1, 2, 0], [2, 0, 1]]


class Durability(ClusterTest):
    def test_records_offsets_and_transactions_return_from_the_journal(self):
        self.start(3, log_flush_interval_messages=1, millrace_replication_threads=2, offsets_topic_replication_factor=3)
        topic = Topic(self.brokers, "paid", ROTATIONS * 2, segment_bytes=1 << 30)
        producer = self.transactional(topic)

        def commit(number):
            producer.begin_transaction()
            self.write(topic, [number], producer)
            producer.commit_transaction()
            self.commit(topic, number)

        for number in range(5):
            commit(number)
        segments = [path for broker in self.brokers for path in pathlib.Path(broker.directory).glob("data/*/*.log") if "metadata" not in str(path)]
        sizes = {path: path.stat().st_size for path in segments}
        for number in range(5, 10):
            commit(number)
        for broker in self.brokers:  # A power loss leaves no time for a failover.
            broker.process.send_signal(signal.SIGSTOP)
        for broker in self.brokers:
            broker.kill()
        # A power loss may remove what only the journal has flushed. A flush of the segment may have overtaken the journal.
        journals = {broker.directory: pathlib.Path(broker.directory, "data/.millrace_journal.0").read_bytes() for broker in self.brokers}
        removed = 0
        for path, at in sizes.items():
            content = bytearray(path.read_bytes())
            markers = [int(file.name.split(".")[1]).to_bytes(8, "big") for file in path.parent.glob(f"{path.stem}.*.journal.tmp")]
            while at < len(content):
                size = 12 + int.from_bytes(content[at + 8:at + 12], "big")
                entry = at.to_bytes(8, "big") + path.parent.name.encode() + content[at:at + size]
                if any(marker + entry in journals[str(path.parents[2])] for marker in markers):
                    content[at:at + size] = bytes(size)
                    removed += 1
                at += size
            path.write_bytes(content)
        self.assertGreater(removed, 50)
        self.cluster.start()
        self.assertEqual(self.committed(topic), [9] * 6)
        self.assert_reads(topic, range(10), settings={"isolation.level": "read_uncommitted"})

    def test_brokers_with_different_numbers_of_threads_replace_each_other(self):
        self.prepare(3)
        for broker, threads in zip(self.brokers, (1, 3, 4), strict=True):
            broker.properties["millrace_replication_threads"] = threads
        self.cluster.start()
        topic = Topic(self.brokers, "spread", ROTATIONS * 4)
        producer = self.producer(topic)
        for number, broker in enumerate(self.brokers):
            broker.kill()
            self.write(topic, range(number * 20, number * 20 + 20), producer)
            broker.start()
            until(lambda: topic.is_on(ROTATIONS * 4), "all replicas are in sync")
        self.assert_reads(topic, range(60))


if __name__ == "__main__":
    unittest.main()
