"""The tiers, backups, trash, share groups and journals of released versions still work."""

import contextlib
import json
import pathlib
import tempfile
import unittest

# This comes first, because it switches to the newer clients.
from tests.upgrade.released_bucket import JOBS, JOBS_DONE, NAME, broker_with, record, running_store

from tests.upgrade import released_state as state
from tests.support.harness import TOP, run, until
from tests.support.share_wire import Client
from tests.upgrade.released_data import lines, millrace

RELEASES = sorted(file.parent for file in TOP.glob("tests/data/released/*/bucket.tar.gz"))


def wait_until_served(broker, recorded):
    """A restore creates topics after the broker is ready. librdkafka's admin client asks for a missing coordinator only
    a few times, and then waits for its timeout."""
    def has_topics():
        client.refresh()
        return set(recorded["topics"]) <= set(client.ids)

    client = Client(broker.bootstrap)
    until(has_topics, "the broker has the recorded topics")
    for group in recorded["groups"]:
        client.ask_coordinator(group, "OffsetFetch", 7, GroupId=group, Topics=None)
    client.disconnect()


class ReleasedBuckets(unittest.TestCase):
    maxDiff = None

    @contextlib.contextmanager
    def opened(self, release, directory, **properties):
        """Runs a broker on a copy of the release's bucket, and checks its records, its offsets and its share group."""
        with tempfile.TemporaryDirectory(prefix="millrace-released-") as work, running_store() as store:
            run("tar", "-xzf", release / "bucket.tar.gz", "--no-same-owner", "-C", work)
            objects = pathlib.Path(work, "objects")
            for file in filter(pathlib.Path.is_file, objects.rglob("*")):
                store.put(f"{NAME}/{file.relative_to(objects)}", file.read_bytes())
            with broker_with(store, pathlib.Path(work, directory), **properties) as broker:
                recorded = json.loads((release / "bucket.json").read_text())
                wait_until_served(broker, recorded)
                self.assertEqual(state.describe(broker.bootstrap), recorded)
                self.assertEqual(millrace(broker, "records", "consume", "jobs", "--share-group", "workers"), lines(range(JOBS_DONE + 1, JOBS + 1)))
                yield broker

    def check(self, release):
        with self.subTest("the data directory opens", release=release.name), self.opened(release, "bucket") as broker:
            millrace(broker, "topic", "undelete", "discarded")
            self.assertEqual(millrace(broker, "records", "consume", "discarded"), lines(range(1, JOBS + 1)))
        with self.subTest("the backup is restored", release=release.name), self.opened(release, "empty", millrace_restore_from=NAME):
            pass

    def test_each_release_opens_whole_and_is_restored_from_its_bucket_alone(self):
        self.assertTrue(RELEASES)
        for release in RELEASES:
            self.check(release)

    def test_a_recording_of_this_version_passes_the_same_checks(self):
        release = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-recorded-")))
        record(release)
        self.check(release)


if __name__ == "__main__":
    unittest.main()
