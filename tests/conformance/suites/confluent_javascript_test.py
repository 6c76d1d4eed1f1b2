"""Two releases of @confluentinc/kafka-javascript against one broker and against three.

The package's own installation downloads a binary. This test compiles the sources that the package contains instead.
"""

import os
import pathlib
import shutil
import subprocess
import unittest

import npm
from harness import BrokerTest, Cluster, run, skip

SOURCES = pathlib.Path(__file__).parent / "confluent_javascript"
MODULES = npm.install(SOURCES) / "node_modules"
RELEASES = [MODULES / "current", MODULES / "older"]
NODE_HEADERS = pathlib.Path(shutil.which("node")).resolve().parents[1] / "include/node"
BUILD_SECONDS_MAX = 1800


def build(package):
    addon, library = package / "build/confluent-kafka-javascript.node", package / "deps/librdkafka"
    if addon.exists():
        return
    if not NODE_HEADERS.exists():
        skip(f"{NODE_HEADERS} is missing: install the Debian package libnode-dev")
    print(f"compiling the {package.name} release (minutes)", flush=True)
    addon.parent.mkdir(exist_ok=True)
    whole = addon.with_suffix(".cc")  # one file, so that the compiler reads the headers of Node.js once
    files = sorted(package.glob("src/*.cc"), key=lambda file: (file.name != "common.cc", file))  # it specializes templates that others use
    whole.write_text("".join(f'#include "{file}"\n' for file in files))
    folders = [library / "src", library / "src-cpp"]
    for command in (["./configure", "--no-download", "--disable-optimization", "--disable-debug-symbols", "--disable-gssapi", "--disable-curl"],
                    ["make", f"-j{os.cpu_count()}", "libs"],
                    ["c++", "-std=c++20", "-w", "-shared", "-fPIC", "-DBUILDING_NODE_EXTENSION", whole, "-o", addon,
                     *(f"-I{folder}" for folder in (package, MODULES / "nan", NODE_HEADERS, *folders)),
                     *(f"{option}{folder}" for folder in folders for option in ("-L", "-Wl,-rpath,")), "-lrdkafka++", "-lrdkafka"]):
        done = subprocess.run(command, cwd=library, capture_output=True, text=True, timeout=BUILD_SECONDS_MAX)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]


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
