"""Two releases of @confluentinc/kafka-javascript against one broker and against three.

The package's own installation downloads a binary. This test compiles the sources that the package contains instead.
"""

import pathlib
import shutil
import unittest

from tests.support.harness import BrokerTest, Cluster, run, skip
from tests.clients.npm_librdkafka import MODULES, SOURCES, build_library

RELEASES = [MODULES / "current", MODULES / "older"]
NODE_HEADERS = pathlib.Path(shutil.which("node")).resolve().parents[1] / "include/node"


def build(package):
    addon, library = package / "build/confluent-kafka-javascript.node", package / "deps/librdkafka"
    if addon.exists():
        return
    if not NODE_HEADERS.exists():
        skip(f"{NODE_HEADERS} is missing: install Node.js with its headers")
    print(f"compiling the {package.name} release (minutes)", flush=True)
    addon.parent.mkdir(exist_ok=True)
    whole = addon.with_suffix(".cc")  # one file, so that the compiler reads the headers of Node.js once
    files = sorted(package.glob("src/*.cc"), key=lambda file: (file.name != "common.cc", file))  # it specializes templates that others use
    whole.write_text("".join(f'#include "{file}"\n' for file in files))
    folders = [library / "src", library / "src-cpp"]
    build_library(library, ["c++", "-std=c++20", "-w", "-shared", "-fPIC", "-DBUILDING_NODE_EXTENSION", whole, "-o", addon,
                            *(f"-I{folder}" for folder in (package, MODULES / "nan", NODE_HEADERS, *folders)),
                            *(f"{option}{folder}" for folder in folders for option in ("-L", "-Wl,-rpath,")), "-lrdkafka++", "-lrdkafka"])


class Scenarios:
    def play(self, scenario, releases=RELEASES):
        for package in releases:
            with self.subTest(package.name):
                run("node", SOURCES / "scenarios.mjs", package, scenario, self.bootstrap)

    def test_topics_are_created_described_shortened_and_deleted(self):
        self.play("topics")

    def test_records_come_back_as_they_were_sent_with_each_codec(self):
        self.play("records")

    def test_members_of_a_classic_group_share_partitions_and_go_on_from_committed_offsets(self):
        self.play("classic")

    def test_members_with_the_consumer_protocol_share_partitions_and_go_on_from_committed_offsets(self):
        self.play("consumer", RELEASES[:1])  # the older release has only a preview of it

    def test_records_and_offsets_of_a_transaction_count_only_if_it_commits(self):
        self.play("transactions")


class OneBroker(Scenarios, BrokerTest):
    pass


class ThreeBrokers(Scenarios, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = Cluster()
        cls.addClassCleanup(cluster.remove)
        cls.bootstrap = cluster.start().bootstrap


if __name__ == "__main__":
    for release in RELEASES:
        build(release)
    unittest.main()
