"""The base class of the tests of backups and restores. Its methods use the cluster that was started last."""

import datetime
import time

from tests.tiering.tiered_test_support import PROPERTIES, TieredTest  # This comes first, because it switches to the newer clients.

from confluent_kafka import OFFSET_BEGINNING, KafkaError
from tests.support.harness import until
from tests.support.tiered import LATEST, eventually, metric, new_cluster_id

NAME = "shop/orders"
ARCHIVED_RECORDS = 4500  # This many records move from packs to the archive of their partition.
LASTING_PACKS = {"millrace_backup_interval_ms": 500}  # Packs are replaced after 60 intervals at the earliest.
UNTIERED = {"remote_storage_enable": "false", "local_retention_bytes": -2}
COMPACTED = {**UNTIERED, "cleanup_policy": "compact", "segment_ms": 100, "min_cleanable_dirty_ratio": 0, "delete_retention_ms": 0}


def time_text(ms):
    return datetime.datetime.fromtimestamp(ms / 1000, datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class BackupTest(TieredTest):
    # With this retention, old points are hardly further apart than new ones, so a slow test still finds its point.
    properties = {**PROPERTIES, "millrace_backup_enable": "true", "millrace_backup_name": NAME, "millrace_backup_interval_ms": 100,
                  "millrace_backup_retention_ms": 600_000}

    def backup_keys(self, folder):
        return [key for key in self.store.keys(f"{self.prefix}/backups/") if f"/{folder}/" in key]

    def points(self):
        """Returns the times of the consistent restore points."""
        return sorted(int(name) for key in self.backup_keys("points") if (name := key.rpartition("/")[2]).isdigit())

    def backed_up(self):
        """Waits for a consistent restore point that has everything up to now, and returns its time."""
        now = int(time.time() * 1000)
        self.configure(log_cleaner_delete_retention_ms=now)  # Any change saves waiting for the next point of an idle cluster.
        return eventually(lambda: [point for point in [self.recoverable("last")] if point > now], "there is a new restore point")[0]

    def recoverable(self, which):
        return round(1000 * metric(f"backup_{which}_point_timestamp_seconds", self.broker))

    def prepare_restore(self, count=1, cluster_id=None, **properties):
        self.prepare(count, **{"millrace_restore_from": NAME, "millrace_backup_name": "restored", **properties})
        cluster_id = cluster_id or new_cluster_id()
        for broker in self.brokers:
            broker.properties["millrace_cluster_id"] = cluster_id

    def restore(self, *topics, **options):
        """Starts a new cluster from the backup, and returns its twins of the topics once they serve."""
        self.prepare_restore(**options)
        self.cluster.start()
        twins = [topic.twin(self.brokers) for topic in topics]
        for twin in twins:
            twin.reaches(LATEST, 0)
        return twins

    def independent(self):
        eventually(lambda: not self.metric("restores_running") and not self.backup_keys("pins"), "no restore depends on its backup")

    def records(self, topic, settings=None):
        """Returns the partition, offset, timestamp, key and value of each record that a consumer gets."""
        reader, found = self.reader(topic, OFFSET_BEGINNING, settings), []

        def has_ended():
            for message in reader.consumer.consume(10_000, 0.02):
                if message.error():
                    self.assertEqual(message.error().code(), KafkaError._PARTITION_EOF)
                    reader.unfinished.discard(message.partition())
                else:
                    found.append((message.partition(), message.offset(), message.timestamp(), message.key(), message.value()))
            return not reader.unfinished

        until(has_ended, f"the consumer reaches the end of {topic.name}")
        reader.consumer.close()
        return sorted(found)

    def table(self, topic):
        """Returns the last value of each key that is not deleted."""
        last = {key: value for *_, key, value in self.records(topic)}
        return {key: value for key, value in last.items() if value is not None}
