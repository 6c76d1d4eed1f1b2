"""Three brokers with default timeouts under CPU throttling, pauses of 1 s and slow disks. No live broker is fenced, and no
record is lost. At the end, a real hang and a real crash show that the test would have noticed a fencing.

Run it by hand, as root. MILLRACE_STEADY_SECONDS sets its length (default 3600), and MILLRACE_SEED repeats the choices of a run.
"""

import collections
import contextlib
import os
import pathlib
import random
import re
import signal
import sys
import time
import unittest

from tests.support.harness import WAIT_SECONDS_MAX, Cluster, skip, until, use_newer_clients

use_newer_clients()

from confluent_kafka.admin import AdminClient, NewTopic

from tests.support import history
from tests.replication import network, slow_broker
from tests.support.messages import Connection
from tests.support.tiered import metric

PARTITIONS, RECORDS_PER_SECOND = 3, 20  # of each topic
# A broker needs about 30 millicores here. With 10, it can fall silent for a whole session, like one that hangs.
MILLICORES = [15, 20, 25]
TOPICS = {"buffered": {}, "flushed": {"flush.messages": "1"}}
VERDICT, ELECTION = "fenced a broker whose process has ended", "is now the controller"


class Steady(unittest.TestCase):
    def setUp(self):
        seed = int(os.environ.get("MILLRACE_SEED", random.SystemRandom().randrange(1 << 32)))
        print(f"seed {seed} (repeat with MILLRACE_SEED={seed})", flush=True)
        self.dice, self.cluster = random.Random(seed), Cluster()
        cleanup = self.enterContext(contextlib.ExitStack())
        self.brokers = [slow_broker.SlowBroker(broker, cleanup) for broker in self.cluster.brokers]
        self.cluster.start()
        self.admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0})
        self.admin.create_topics([NewTopic("single", 3, replica_assignment=[[0], [1], [2]])])["single"].result(WAIT_SECONDS_MAX)
        self.writers = []
        for topic, config in TOPICS.items():
            self.admin.create_topics([NewTopic(topic, PARTITIONS, 3, config=config)])[topic].result(WAIT_SECONDS_MAX)
            writer = history.Writer(history.History(topic, PARTITIONS), self.cluster.bootstrap, "w", RECORDS_PER_SECOND,
                                    unacknowledged_max=history.UNACKNOWLEDGED_WITHOUT_SPIN_MAX)
            self.writers.append(writer.start())
            self.addCleanup(writer.end)
        self.wait_for_acks()

    def wait_for_acks(self):
        for writer in self.writers:
            writer.history.wait_for_acks(1, self.cluster.logs)

    def logged(self, text):
        return sum(pathlib.Path(broker.log_path).read_text(errors="replace").count(text) for broker in self.cluster.brokers)

    def fencings(self):
        """Each broker has a partition without other replicas. Its leader epoch rises when the broker is fenced, and when
        it is unfenced."""
        with Connection(self.controller().broker.bootstrap) as connection:
            topic = connection.ask("Metadata", 7, Topics=[{"Name": "single"}], AllowAutoTopicCreation=False)["Topics"][0]
        self.assertEqual(len(topic["Partitions"]), 3)
        return sum((partition["LeaderEpoch"] + 1) // 2 for partition in topic["Partitions"])

    def wait_until_all_serve(self):
        until(lambda: metric('control_brokers{state="serving"}', *self.cluster.brokers) == 3 * 3, "each broker sees that all brokers serve")

    def controller(self):
        return until(lambda: [one for one in self.brokers if metric("control_is_controller", one.broker)], "there is a controller")[0]

    def slow_flushes(self):
        """The number of writes to the metadata log that took longer than each bound, in seconds."""
        slower = collections.Counter()
        for broker in self.cluster.brokers:
            buckets = re.findall(r'^millrace_raft_append_seconds_bucket{le="(.*)"} (\d+)', broker.get("/metrics"), re.MULTILINE)
            slower.update({float(bound): int(buckets[-1][1]) - int(count) for bound, count in buckets if float(bound) >= 0.1})
        return dict(+slower)

    def limited(self, victim, limit, amount):
        """Limits the victim, or sometimes all brokers, while the metadata changes."""
        victims = self.brokers if self.dice.random() < 0.25 else [victim]
        with contextlib.ExitStack() as limits:
            for one in victims:
                limits.enter_context(limit(one, amount))
            self.admin.create_topics([NewTopic("brief", 1, 3)])
            time.sleep(self.dice.uniform(3, 10))
            self.admin.delete_topics(["brief"])
            time.sleep(2)
        return f"{amount} on {len(victims)} of the brokers"

    def suffer(self, seconds):
        faults = {"CPU limit": lambda victim: self.limited(victim, slow_broker.SlowBroker.cpu_limit, self.dice.choice(MILLICORES)),
                  "disk limit": lambda victim: self.limited(victim, slow_broker.SlowBroker.disk_limit, self.dice.choice([1, 2, 5])),
                  "frozen disk": lambda victim: f"{victim.freeze_disk(self.dice.choice([0.5, 1, 3, 5])):.2f} s",
                  "pause": lambda victim: f"{victim.pause(1):.2f} s"}
        counts, deadline = collections.Counter(), time.monotonic() + seconds
        while time.monotonic() < deadline:
            name, victim = self.dice.choice([*faults, "pause"]), self.dice.choice(self.brokers)
            role = "controller" if victim is self.controller() else "other broker"
            for writer in self.writers:
                writer.history.begin_gap()
            detail = faults[name](victim)
            time.sleep(self.dice.uniform(0.5, 2))
            self.wait_for_acks()
            counts[f"{name}, {role}"] += 1
            print(f"{time.strftime('%T')} {name} ({detail}), {role} {self.brokers.index(victim)}: no acknowledgement for "
                  f"{max(writer.history.longest() for writer in self.writers):.2f} s; so far {self.logged(VERDICT)} verdicts, "
                  f"{self.fencings()} fencings, {self.logged(ELECTION) - 1} elections", flush=True)
        print(f"faults: {dict(sorted(counts.items()))}")

    def test_only_brokers_that_hang_or_crash_are_fenced(self):
        self.suffer(float(os.environ.get("MILLRACE_STEADY_SECONDS", "3600")))
        self.wait_until_all_serve()
        verdicts, fencings = self.logged(VERDICT), self.fencings()
        throttled, slow_flushes = [one.cpu_stat("nr_throttled") for one in self.brokers], self.slow_flushes()
        print(f"{verdicts} false verdicts, {fencings - verdicts} expired sessions, {self.logged(ELECTION) - 1} controller elections\n"
              f"throttled in {throttled} of {[one.cpu_stat('nr_periods') for one in self.brokers]} periods with a CPU limit\n"
              f"writes to the metadata log that took longer than so many seconds: {slow_flushes}", flush=True)

        self.dice.choice(self.brokers).pause(5)
        until(lambda: self.fencings() == fencings + 1, "the test counts one more expired session")
        self.wait_until_all_serve()
        self.wait_for_acks()
        killed = time.monotonic()
        self.dice.choice(self.cluster.brokers).kill()
        until(lambda: self.logged(VERDICT) > verdicts, "the test notices the verdict on a crashed broker", pause_seconds=0.005)
        print(f"the verdict came {time.monotonic() - killed:.3f} s after kill -9", flush=True)

        self.wait_for_acks()
        for writer in self.writers:
            writer.end()
            self.assertEqual(writer.history.wrong, [])
            for partition, records in enumerate(history.read_all(self.cluster.bootstrap, writer.history.topic, PARTITIONS, log_level=0)):
                sent = [f"w {partition} {number}" for number in range(writer.next[partition])]
                self.assertTrue(list(records.values()) == sent, f"{writer.history.topic}-{partition} has {len(records)} records for {len(sent)}")
        print(f"all {sum(sum(writer.next) for writer in self.writers)} records were acknowledged, and read once and in order", flush=True)
        self.assertEqual((verdicts, fencings), (0, 0), "live brokers were fenced")
        self.assertTrue(any(throttled) and slow_flushes, "the limits had no effect, or the run was too short")


if __name__ == "__main__":
    network.enter()
    if os.environ[network.INSIDE] != "namespaces" or not slow_broker.is_possible():
        skip("this test needs root, namespaces, loop devices, and the controllers cpu and blkio of cgroup v1")
    network.run("ip", "link", "set", "lo", "up")
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit("interrupted"))  # unittest runs the cleanups after SystemExit
    unittest.main()
