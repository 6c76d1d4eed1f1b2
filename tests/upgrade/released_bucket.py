"""Records what a release stores for tiers, a backup, the trash, a share group and the journal.

usage: python3 -m tests.upgrade.released_bucket FOLDER

It writes bucket.tar.gz and bucket.json, which tests/data/released/README.md describes.
"""

import contextlib
import os
import pathlib
import sys
import tempfile
import time
from collections.abc import Iterator
from unittest import mock

# This comes first, because it switches to the newer clients.
from tests.upgrade.released_data import as_text, lines, millrace, single_broker

from tests.upgrade import released_state as state
from tests.support.harness import Broker, run
from tests.support.minio import Minio

NAME = "released"  # of the backup, and the prefix of all objects
TEN_YEARS_MS = 315_360_000_000
JOBS, JOBS_DONE = 20, 12
SETTLE_SECONDS = 6  # The broker gets this long to upload and evict segments, and to write restore points.
PROPERTIES = {"remote.log.storage.system.enable": "true", "millrace.s3.prefix": NAME, "millrace.tiering.segment.bytes": 65536,
              "millrace.backup.enable": "true", "millrace.backup.name": NAME, "millrace.backup.interval.ms": 1000,
              "millrace.backup.retention.ms": TEN_YEARS_MS, "millrace.trash.retention.ms": TEN_YEARS_MS, "millrace.trash.disk.percent": 100,
              "millrace.journal.bytes": 1 << 20, "log.retention.check.interval.ms": 500}


@contextlib.contextmanager
def running_store() -> Iterator[Minio]:
    """Runs MinIO. Brokers that start meanwhile have its credentials."""
    store = Minio()
    try:
        store.start()
        with mock.patch.dict(os.environ, store.credentials):
            yield store
    finally:
        store.remove()


@contextlib.contextmanager
def broker_with(store: Minio, data: pathlib.Path, **properties: object) -> Iterator[Broker]:
    with single_broker(data, **PROPERTIES, **properties, millrace_s3_endpoint=store.endpoint, millrace_s3_bucket=store.bucket,
                       millrace_s3_region=store.region) as (broker, _):
        yield broker


def fill(broker: Broker) -> None:
    state.fill(broker.bootstrap, 1)
    millrace(broker, "topic", "create", "tiered", "--partitions", 2, "--set", "remote.storage.enable=true", "--set", "local.retention.bytes=1",
             "--set", "retention.ms=-1")
    for topic in ("jobs", "discarded", "flushed"):
        millrace(broker, "topic", "create", topic, "--partitions", 1, "--set", "flush.messages=1")
    for batch in range(10):
        millrace(broker, "records", "produce", "tiered", text=lines(f"{batch} {number:0200}" for number in range(400)))
    for topic in ("jobs", "discarded"):
        millrace(broker, "records", "produce", topic, text=lines(range(1, JOBS + 1)))
    millrace(broker, "config", "set", "--group", "workers", "share.auto.offset.reset=earliest")
    millrace(broker, "records", "consume", "jobs", "--share-group", "workers", "--count", JOBS_DONE)
    millrace(broker, "topic", "delete", "discarded")
    for number in range(5):  # Each of these small flushed writes goes to the journal.
        millrace(broker, "records", "produce", "flushed", text=lines([number]))


def record(release: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="millrace-released-") as work, running_store() as store:
        with broker_with(store, pathlib.Path(work, "bucket")) as broker:
            fill(broker)
            time.sleep(SETTLE_SECONDS)
            (release / "bucket.json").write_text(as_text(state.describe(broker.bootstrap)))
            broker.kill()
        for key in store.keys(f"{NAME}/"):
            file = pathlib.Path(work, "objects", key.removeprefix(f"{NAME}/"))
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(store.get(key))
        run("tar", "-czf", release / "bucket.tar.gz", "--sparse", "--exclude=*.sock", "--exclude=.millrace_reserve", "--owner=0", "--group=0",
            "-C", work, "bucket", "objects")


if __name__ == "__main__":
    sys.exit(record(pathlib.Path(sys.argv[1])) if len(sys.argv) == 2 else __doc__)
