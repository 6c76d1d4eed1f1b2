"""franz-go's own tests of share groups, unmodified, against one broker and against three. They come with its Go module."""

import os
import re
import subprocess
import unittest

from tests.clients.go_clients_test import go
from tests.support.harness import TOP, Broker, Cluster, show, skip

PROGRAM = TOP / "build/franz-go-tests"
TESTS = {"TestShareGroup", "TestShareGroupETL", "TestShareGroupAckOnClose", "TestShareGroupOffsetsAdmin", "TestConsumeRegexShareSkipsInternal"}
# TestShareGroupETL expects every record at its end. Its own consumers can release one record five times, which is the default limit.
PROPERTIES = {"group_share_min_record_lock_duration_ms": 1000, "group_share_delivery_count_limit": 10}
SECONDS_MAX = 600
OUTPUT_END = 8000  # characters


class FranzGo(unittest.TestCase):
    def play(self, brokers, replicas):
        self.addCleanup(brokers.remove)
        environment = {"KGO_LOG_LEVEL": "none", **os.environ, "KGO_SEEDS": brokers.start().bootstrap, "KGO_TEST_RF": str(replicas)}
        done = subprocess.run([PROGRAM, "-test.v", f"-test.timeout={SECONDS_MAX}s", f"-test.run=^({'|'.join(TESTS)})$"], env=environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        passed = set(re.findall(r"^--- PASS: (\w+)", done.stdout, re.M))
        if done.returncode != 0 or passed != TESTS:
            metrics = "".join(broker.get("/metrics") for broker in getattr(brokers, "brokers", [brokers]))
            show("\n".join(re.findall(r"^millrace_share_records_total.*", metrics, re.M)))
            self.fail(f"{sorted(TESTS - passed)} did not pass {show(done.stdout[-OUTPUT_END:])}")

    def test_one_broker(self):
        self.play(Broker(**PROPERTIES), 1)

    def test_three_brokers(self):
        self.play(Cluster(**PROPERTIES), 3)


if __name__ == "__main__":
    if (fetched := go("mod", "download")).returncode != 0:
        skip(f"the Go modules could not be had, or this Go is too old for them: {fetched.stderr[-300:]}")
    built = go("test", "-c", "-vet=off", "-o", PROGRAM, "github.com/twmb/franz-go/pkg/kgo")
    assert built.returncode == 0, built.stderr
    unittest.main()
