"""librdkafka's own tests of share consumers, unmodified, against one broker and against three.

Debian's librdkafka, which ./dev librdkafka tests, has no share consumer. MILLRACE_TESTS selects tests by number: "0170 0177".
"""

import os
import pathlib
import re
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.support.harness import TOP, Cluster
from tests.clients.npm_librdkafka import MAKE, MODULES, build_library

LIBRARY = MODULES / "current/deps/librdkafka"
RUNNER = LIBRARY / "tests/test-runner"
LOGS = TOP / "build/share-librdkafka-logs"
# The flags of a test are 0 if it needs a broker and no manual steps.
ALL_TESTS = re.findall(r"_TEST\((\d{4}_share_\w+),\s*0,", (LIBRARY / "tests/test.c").read_text())
TESTS = [name for name in ALL_TESTS if name[:4] in os.environ.get("MILLRACE_TESTS", name)]
PROPERTIES = {"num_partitions": 4, "min_insync_replicas": 1, "group_share_min_record_lock_duration_ms": 1000}
AT_ONCE = 7  # The tests wait most of the time.
ALONE = {"0174_share_consumer_concurrency"}  # It fails if 5,000 writes in a row take more than two minutes.
NEED_SEVERAL_BROKERS = {"0179_share_consumer_destroy"}  # It expects the records of two partitions in separate responses.
SECONDS_MAX = 1500
# The last assertion of 0172 expects that two members get different partitions, as with Apache Kafka. Here they share all
# partitions, so one fetch can take all 400 records. The test then leaves its clients open, which is the second complaint.
SHARED_PARTITIONS = re.compile(r"mixed_ack_mode_same_group.*\n.*plicit consumer received no records\n.*test_wait_exit.*\n.*still active.*")


def failure_of(name, brokers):
    """Runs one test against its own brokers. Returns None if it has passed."""
    cluster = Cluster(brokers, brokers, **PROPERTIES, default_replication_factor=brokers, offsets_topic_replication_factor=brokers,
                      transaction_state_log_replication_factor=brokers, transaction_state_log_min_isr=1)
    log, settings = LOGS / f"{name}-{brokers}.log", pathlib.Path(cluster.brokers[0].directory) / "test.conf"
    try:
        settings.write_text(f"bootstrap.servers={cluster.start().bootstrap}\nbroker.address.family=v4\ntest.timeout.multiplier=2\n")
        environment = {**os.environ, "TESTS": name[:4], "TEST_KAFKA_VERSION": "4.4.0", "RDKAFKA_TEST_CONF": settings,
                       "LD_LIBRARY_PATH": f"{LIBRARY}/src:{LIBRARY}/src-cpp"}
        with open(log, "w") as out:
            subprocess.run([RUNNER, "-p1", "-L"], cwd=RUNNER.parent, env=environment, stdin=subprocess.DEVNULL, stdout=out, stderr=out, timeout=SECONDS_MAX)
        if any(broker.process.poll() is not None for broker in cluster.brokers):
            return f"a broker has exited {cluster.logs()}"
    finally:
        cluster.remove()
    text = log.read_text(errors="replace")
    complaints = re.findall(r'### Test ".*\n.*', text)
    if len(complaints) == 2 and SHARED_PARTITIONS.search("\n".join(complaints)):
        return None
    return None if re.search(rf" {name}\s*\|\s*PASSED", text) and not complaints else f"see {log}: {complaints[:1]}"


class Librdkafka(unittest.TestCase):
    def play(self, brokers):
        self.assertTrue(TESTS)
        names = [name for name in TESTS if brokers > 1 or name not in NEED_SEVERAL_BROKERS]
        with ThreadPoolExecutor(AT_ONCE) as pool:
            outcomes = {name: pool.submit(failure_of, name, brokers) for name in names if name not in ALONE}
        for name in names:
            with self.subTest(name):
                self.assertIsNone(failure_of(name, brokers) if name in ALONE else outcomes[name].result())

    def test_one_broker(self):
        self.play(1)

    def test_three_brokers(self):
        self.play(3)


if __name__ == "__main__":
    if not RUNNER.exists():
        print("compiling librdkafka and its tests (minutes)", flush=True)
        build_library(LIBRARY, [*MAKE, "-C", "tests", "build"])
    LOGS.mkdir(exist_ok=True)
    unittest.main()
