"""The base class of the tests of tiered storage. Each test has its own brokers, proxy and prefix in a shared bucket."""

import atexit
import functools
import secrets

from tests.support.cluster_test_support import RECORD_BYTES, ClusterTest  # This comes first, because it switches to the newer clients.

from tests.support.minio import Minio
from tests.support.store_proxy import StoreProxy
from tests.support.tiered import EARLIEST_LOCAL, LATEST, Topic, connect, eventually

SEGMENT_RECORDS = 64  # A segment has at most this many records.
PROPERTIES = {**ClusterTest.properties, "millrace_tiering_disk_percent": 100, "millrace_tiering_segment_bytes": SEGMENT_RECORDS * RECORD_BYTES,
              "millrace_tiering_interval_ms": 50, "millrace_tiering_delete_delay_ms": 300}
TIERED = {"remote_storage_enable": "true", "local_retention_bytes": 1}


@functools.cache
def shared_store():
    store = Minio()
    atexit.register(store.remove)
    store.start()
    return store


class TieredTest(ClusterTest):
    properties = PROPERTIES

    @classmethod
    def setUpClass(cls):
        cls.store = shared_store()

    def setUp(self):
        self.prefix, self.proxy = secrets.token_hex(4), StoreProxy(self.store.address)
        self.addCleanup(self.proxy.close)

    def adopt(self, broker):
        connect(broker, self.store, self.proxy, self.prefix)
        super().adopt(broker)

    def topic(self, name="events", placements=([0],), **configs):
        return Topic(self.brokers, name, placements, **{**TIERED, **configs})

    def history(self, count=500, **options):
        """Returns a new topic whose closed segments are only in the bucket."""
        topic = self.topic(**options)
        self.write(topic, range(count))
        self.evicted(topic)
        return topic

    def evicted(self, topic):
        topic.reaches(EARLIEST_LOCAL, topic.offset(LATEST) - SEGMENT_RECORDS)

    def keys(self, suffix=""):
        return [key for key in self.store.keys(self.prefix + "/") if "/tiers/" in key and key.endswith(suffix)]

    def objects(self):
        """Returns the base offset, end offset and key of each object with records, in order."""
        return sorted((*map(int, key.rpartition("/")[2].split("_")[:2]), key) for key in self.keys(".records"))

    def deleted_below(self, offset):
        eventually(lambda: all(end > offset for _, end, _ in self.objects()), lambda: f"no object ends by offset {offset}: {self.objects()}")
