"""The `millrace` command with share groups, dead letters and streams groups."""

import json
import pathlib
import random
import signal
import subprocess
import tempfile
import time
import unittest

from tests.support.harness import BINARIES, WAIT_SECONDS_MAX, Broker, BrokerTest, Cluster, run, until
from tests.support.secure import AUTHORIZER, Client, acl
from tests.support.share_wire import ShareConsumer

DONE, FAILED, USAGE = 0, 1, 2
ENABLE = "errors.deadletterqueue.group.enable=true"


class Commands:
    """Each test has a topic and a share group with the name `self.queue`."""

    def command(self, *words):
        return [BINARIES / "millrace", *map(str, words), "-b", self.bootstrap]

    def text(self, *words, code=DONE, input=b""):
        """Returns the standard output, or the standard error if `code` is that of a failure."""
        done = run(*self.command(*words), input=input, check=False)
        self.assertEqual(done.returncode, code, done)
        return (done.stdout if code == DONE else done.stderr).decode()

    def rows(self, *words):
        return json.loads(self.text(*words, "-o", "json"))

    def write(self, topic, *records):
        lines = (json.dumps(one if isinstance(one, dict) else {"value": one, "partition": 0}) for one in records)
        self.text("records", "produce", topic, "-i", "json", input="\n".join(lines).encode())

    def describe(self):
        return self.rows("group", "describe", self.queue)[0]

    def await_backlog(self, *expected):
        until(lambda: tuple(one["lag"] for one in self.describe()["partitions"]) == expected, lambda: f"{self.describe()} has the backlog {expected}")

    def follow(self):
        """Returns a running consumer, and a function that returns its lines."""
        output = self.enterContext(tempfile.NamedTemporaryFile())
        process = self.enterContext(subprocess.Popen(self.command("records", "consume", self.queue, "--share-group", self.queue, "--follow"), stdout=output))
        self.addCleanup(process.kill)
        return process, lambda: pathlib.Path(output.name).read_text().split()


class OneBroker(Commands, BrokerTest):
    def setUp(self):
        self.queue, self.letters = self.name(), f"dlq.{self.name()}"
        self.text("topic", "create", self.queue, "--partitions", 2)
        self.text("topic", "create", self.letters, "--partitions", 1, "--set", ENABLE)
        self.text("group", "reset-offsets", self.queue, "--share", "--topic", self.queue, "--to", "beginning")
        self.configure(f"errors.deadletterqueue.topic.name={self.letters}")

    def configure(self, *settings):
        self.text("config", "set", "--group", self.queue, *settings)

    def consume(self, *options):
        return self.text("records", "consume", self.queue, "--share-group", self.queue, *options).split()

    def take(self, count, *options):
        return self.consume("--follow", "--count", count, *options)

    def read(self, topic):
        return [json.loads(line) for line in self.text("records", "consume", topic, "-o", "json").splitlines()]

    def values(self):
        return [one["value"] for one in self.read(self.queue)]

    def letter(self, value, offset, **headers):
        headers = {"topic": self.queue, "partition": 0, "offset": offset, "group": self.queue, **headers}
        return {"value": value, "headers": {f"__dlq.errors.{name}": str(text) for name, text in headers.items()}}

    def redrive(self, *options):
        """Returns the numbers of sent, duplicate, skipped and remaining dead letters."""
        done = self.rows("group", "redrive", self.queue, *options)
        return sum(one["records"] for one in done["partitions"]), done["duplicates"], done["skipped"], done["remaining"]

    def create_again(self, topic):
        self.text("topic", "delete", topic)
        self.text("topic", "create", topic, "--partitions", 1)

    def subscribe_without_fetching(self):
        self.text("group", "delete-offsets", self.queue, "--topic", self.queue)
        ShareConsumer(self.bootstrap, self.queue, self.queue).join().close()

    def test_describe_reset_and_delete(self):
        self.write(self.queue, *"abcde")
        self.assertEqual(self.take(2, "--max-records", 1), ["a", "b"])
        self.await_backlog(3, 0)
        self.assertRegex(self.text("group", "describe", self.queue), rf"(?s)Backlog: +3\n.*{self.queue} +0 +2 +5 +3 +\d+\n.*topic.name +{self.letters}")
        self.assertRegex(self.text("group", "list"), rf"{self.queue} +Empty +\d+ +share")
        self.assertNotIn(self.queue, run(BINARIES / "millrace", "kafka-consumer-groups", "--bootstrap-server", self.bootstrap, "--list").stdout.decode())
        self.text("group", "reset-offsets", self.queue, "--shift", -1)
        consumer, lines = self.follow()
        until(lambda: lines() == list("bcde"), "the consumer has the records")
        self.assertEqual([len(one["partitions"]) for one in self.describe()["members"]], [2])
        self.assertIn("active members", self.text("group", "reset-offsets", self.queue, "--to", "end", code=FAILED))
        consumer.send_signal(signal.SIGINT)
        self.assertEqual(consumer.wait(WAIT_SECONDS_MAX), DONE)
        self.await_backlog(0, 0)
        self.assertEqual(self.consume(), [])
        self.text("group", "delete-offsets", self.queue, "--topic", self.queue)
        self.assertEqual(self.describe()["partitions"], [])
        self.text("group", "delete", self.queue)
        self.assertIn("does not exist", self.text("group", "describe", self.queue, code=FAILED))

    def test_configuration_and_warnings(self):
        self.assertEqual(self.describe()["warnings"], [])
        self.configure("millrace.share.delay.ms=7200000", "errors.deadletterqueue.topic.name=dlq.absent")
        self.text("config", "set", "--topic", self.queue, "retention.ms=3600000")
        self.assertRegex(self.text("config", "describe", "--group", self.queue), "millrace.share.delay.ms +7200000 +group")
        self.assertRegex(self.text("group", "describe", self.queue), r"Warning: .*retention.ms \(3600000\).*\nWarning: .*dlq.absent does not exist")
        self.text("topic", "create", "dlq.absent")
        self.text("config", "unset", "--group", self.queue, "millrace.share.delay.ms")
        self.assertEqual([ENABLE in one for one in self.describe()["warnings"]], [True])
        self.text("config", "set", "--all-brokers", "errors.deadletterqueue.topic.name.prefix=fail")
        self.configure("millrace.share.delay.header=due", "errors.deadletterqueue.topic.name=failures")
        self.text("config", "unset", "--all-brokers", "errors.deadletterqueue.topic.name.prefix")
        self.assertRegex(self.text("group", "describe", self.queue), r"delay.max.ms \(604800000\)\nWarning: .*does not begin with 'dlq.'")

    def test_a_consumer_does_not_wait_for_delayed_records(self):
        self.write(self.queue, "late")
        self.configure("millrace.share.delay.ms=1800000")
        self.assertEqual(self.consume(), [])
        self.await_backlog(1, 0)

    def test_mistakes(self):
        for options in (["--reject"], ["--share-group", ""], ["--share-group", "g", "--from", "0"], ["--share-group", "g", "--release", "--follow"]):
            self.text("records", "consume", self.queue, *options, code=USAGE)
        reset = ["group", "reset-offsets", "plain", "--topic", self.queue, "--to", "end"]
        self.text(*reset)
        for words in ([*reset, "--share"], ["group", "redrive", "plain"], ["records", "consume", self.queue, "--share-group", "plain"]):
            self.assertIn("not a share group", self.text(*words, code=FAILED))

    def test_only_printed_records_use_up_a_delivery(self):
        self.write(self.queue, *"abcd")
        self.assertEqual(self.take(1), ["a"])
        self.assertEqual(until(lambda: self.consume("--release", "--count", 2), "records are available"), ["b", "c"])
        self.assertEqual(self.take(3, "--reject"), ["b", "c", "d"])
        self.await_backlog(0, 0)
        letters = [{one["name"]: one["value"] for one in letter["headers"]} for letter in self.read(self.letters)]
        self.assertEqual({one["__dlq.errors.offset"]: one["__dlq.errors.delivery.count"] for one in letters}, {"1": "2", "2": "2", "3": "1"})

    def test_a_record_that_cannot_be_printed_is_not_accepted(self):
        self.write(self.queue, "a")
        with open("/dev/full", "w") as full:
            done = subprocess.run(self.command("records", "consume", self.queue, "--share-group", self.queue, "--follow"),
                                  stdout=full, stderr=subprocess.PIPE, timeout=WAIT_SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, FAILED, done)
        self.assertEqual(self.take(1), ["a"])

    def test_redrive_with_and_without_copies(self):
        headers = [{"name": "trace", "value": "7"}, {"name": "trace", "value": None}]
        records = [{"key": "k", "value": f"v{n}", "partition": n // 2, "headers": headers} for n in range(4)]
        self.write(self.queue, *records)
        for copies in ("false", "true"):
            self.configure(f"errors.deadletterqueue.copy.record.enable={copies}")
            self.take(4, "--reject")
            self.await_backlog(0, 0)
            self.assertIn("would receive the records again", self.text("group", "redrive", self.queue, "--dry-run"))
            self.assertEqual(self.redrive(), (4, 0, 0, 0))
            self.assertEqual(self.redrive(), (0, 0, 0, 0))
        self.assertCountEqual([{name: one[name] for name in records[0]} for one in self.read(self.queue)], records * 3)

    def test_redrive_leaves_out_duplicates_and_other_groups(self):
        first = self.letter("a", 0)
        self.write(self.letters, first, self.letter("foreign", 1, group="other"), "no letter", first, first, self.letter("same offset", 0))
        self.assertEqual(self.redrive("--limit", 4), (1, 1, 0, 2))
        self.assertEqual(self.redrive(), (1, 1, 0, 0))
        self.assertEqual(self.values(), ["a", "same offset"])

    def test_redrive_continues_at_a_position_under_the_former_name_of_its_group(self):
        self.write(self.letters, self.letter("a", 0), self.letter("b", 1))
        self.text("group", "reset-offsets", f"millrace-redrive.{self.queue}", "--share", "--topic", self.letters, "--to", "1")
        self.assertEqual((self.redrive(), self.redrive(), self.values()), ((1, 0, 0, 0), (0, 0, 0, 0), ["b"]))

    def test_redrive_in_several_steps(self):
        values = [str(n) for n in range(2500)]
        self.write(self.queue, *values)
        self.write(self.letters, *(self.letter(None, n) for n in range(0, 2500, 2)))
        self.assertEqual(self.redrive(), (1250, 0, 0, 0))
        self.assertEqual(self.values(), values + values[::2])

    def test_redrive_stops_at_invalid_letters(self):
        self.text("topic", "create", "payments")
        invalid = [self.letter("x", 1, topic="payments"), self.letter("x", 1, partition=2), self.letter("x", 2**63), self.letter(None, 2**63 - 1)]
        self.write(self.letters, self.letter("a", 0), *invalid, self.letter("b", 1))
        for _ in range(2):
            self.assertRegex(self.text("group", "redrive", self.queue, code=FAILED), "at offset 1 .* does not consume payments")
            self.assertEqual(self.values(), ["a"])
        self.assertEqual(self.redrive("--skip-invalid"), (1, 0, 4, 0))
        self.assertEqual((self.values(), self.read("payments")), (["a", "b"], []))

    def test_redrive_continues_at_a_refused_record(self):
        values = ["a", " ".join(map(str, range(2000))), "c"]
        self.write(self.letters, *(self.letter(value, n) for n, value in enumerate(values)))
        self.text("config", "set", "--topic", self.queue, "max.message.bytes=1000")
        self.assertRegex(self.text("group", "redrive", self.queue, "--skip-invalid", code=FAILED), "at offset 1 .*max.message.bytes")
        self.text("config", "unset", "--topic", self.queue, "max.message.bytes")
        self.assertEqual(self.redrive(), (2, 0, 0, 0))
        self.assertEqual(self.values(), values)

    def test_redrive_sends_a_record_that_fits_only_with_another_codec(self):
        value = random.Random(0).randbytes(10_000).hex()  # lz4 cannot compress it, and gzip can.
        self.text("config", "set", "--topic", self.queue, "max.message.bytes=13000")
        self.write(self.letters, self.letter("a", 0), self.letter(value, 1), self.letter("c", 2))
        self.assertEqual((self.redrive(), self.values()), ((3, 0, 0, 0), ["a", value, "c"]))

    def test_a_reset_includes_partitions_that_were_never_fetched(self):
        self.write(self.queue, "a")
        self.subscribe_without_fetching()
        before = self.text("group", "describe", self.queue)
        self.assertEqual(len(self.rows("group", "reset-offsets", self.queue, "--to", "beginning")), 2)
        self.assertEqual(self.take(1), ["a"])
        self.assertRegex(before, "Backlog: +at least 0")

    def test_redrive_sends_no_record_that_the_group_would_skip(self):
        self.subscribe_without_fetching()
        self.write(self.letters, self.letter("a", 0))
        self.assertIn("no start offset", self.text("group", "redrive", self.queue, "--skip-invalid", code=FAILED))
        self.configure("share.auto.offset.reset=earliest")
        self.assertEqual(self.redrive(), (1, 0, 0, 0))
        self.assertEqual(self.take(1), ["a"])

    def test_redrive_tells_the_records_of_a_new_source_topic_from_those_of_the_old_one(self):
        now = int(time.time()) * 1000
        for value, at in (("old", now - 2000), ("new", now)):
            self.create_again(self.queue)
            self.text("group", "reset-offsets", self.queue, "--topic", self.queue, "--to", "end")
            self.write(self.queue, {"value": value, "timestamp": at})
            self.write(self.letters, *[{**self.letter(None, 0), "timestamp": at + 1}] * 2)
            self.assertEqual(self.redrive(), (1, 1, 0, 0))
            self.assertEqual(self.values(), [value, value])

    def test_redrive_does_not_take_a_much_newer_record_for_the_original(self):
        self.write(self.queue, "a", "unrelated")
        self.write(self.letters, self.letter(None, 0), {**self.letter(None, 1), "timestamp": int(time.time() - 7200) * 1000})
        self.assertIn("has a newer record at offset 1", self.text("group", "redrive", self.queue, code=FAILED))
        self.assertEqual(self.values(), ["a", "unrelated", "a"])

    def test_redrive_saves_no_position_in_a_new_dead_letter_topic(self):
        self.write(self.letters, *(self.letter("x", n, topic="\x01" * 249) for n in range(1000)))
        with subprocess.Popen(self.command("group", "redrive", self.queue, "--skip-invalid"), stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, pipesize=4096) as paused:
            self.assertIn(rb"does not consume \x01", paused.stderr.readline())  # The other warnings fill the pipe.
            self.create_again(self.letters)
            self.write(self.letters, *(self.letter("a", n) for n in range(1000)))
            paused.communicate(timeout=WAIT_SECONDS_MAX)
        self.assertEqual((paused.returncode, self.redrive()), (FAILED, (1000, 0, 0, 0)))

    def test_errors_do_not_pass_control_characters_to_the_terminal(self):
        self.assertIn(r"a\x1b[2J", self.text("group", "describe", "a\x1b[2J", code=FAILED))

    def test_streams_group(self):
        self.write(self.queue, *"abc")
        self.text("group", "reset-offsets", "app", "--topic", self.queue, "--to", 1)
        self.text("config", "set", "--group", "app", "streams.initial.rebalance.delay.ms=0")
        topology = {"Epoch": 0, "Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [self.queue, self.letters]}]}
        with Client(self.bootstrap) as client:
            until(lambda: client.ask("StreamsGroupHeartbeat", 0, GroupId="app", MemberId="m", MemberEpoch=0, RebalanceTimeoutMs=60_000, Topology=topology,
                                     ProcessId="p", ActiveTasks=[], StandbyTasks=[], WarmupTasks=[])["ActiveTasks"], "the member has tasks")
        group = self.rows("group", "describe", "app")[0]
        self.assertEqual(group["members"][0]["tasks"], {"active": ["0_0", "0_1"], "standby": [], "warmup": []})
        self.assertEqual([(one["topic"], one["lag"], one["member"]) for one in group["partitions"]],
                         [(self.letters, None, "m"), (self.queue, 2, "m"), (self.queue, 0, "m")])
        self.assertRegex(self.text("group", "describe", "app"), r"(?s)Type: +streams.*Tasks:.* m +0_0,0_1")


class Teams(Commands, unittest.TestCase):
    def test_permissions_on_its_own_prefixes_let_a_team_redrive(self):
        broker = Broker(authorizer_class_name=AUTHORIZER, offsets_topic_num_partitions=1, allow_everyone_if_no_acl_found="true").start()
        self.addCleanup(broker.remove)
        self.bootstrap, self.queue = broker.bootstrap, "shop.jobs"
        self.text("topic", "create", self.queue, "--partitions", 1)
        self.text("topic", "create", "dlq.shop.jobs", "--partitions", 1, "--set", ENABLE)
        self.text("group", "reset-offsets", self.queue, "--share", "--topic", self.queue, "--to", "beginning")
        self.text("config", "set", "--group", self.queue, "errors.deadletterqueue.topic.name=dlq.shop.jobs")
        self.write(self.queue, "job")
        with Client(self.bootstrap) as client:
            client.allow(acl("nobody", "ALL", "GROUP"), acl("ANONYMOUS", "ALL", "GROUP", "shop.", prefixed=True), acl("ANONYMOUS", "ALL", "CLUSTER"))
            until(lambda: client.ask("FindCoordinator", 3, Key="other")["ErrorCode"] == 30, "the ACLs apply")
        self.text("records", "consume", self.queue, "--share-group", self.queue, "--follow", "--count", 1, "--reject")
        self.await_backlog(0)
        self.assertEqual([len(self.rows("group", "redrive", self.queue)["partitions"]) for _ in range(2)], [1, 0])


class ThreeBrokers(Commands, unittest.TestCase):
    def test_a_consumer_survives_the_loss_of_its_coordinator_and_a_leader(self):
        cluster = Cluster(offsets_topic_num_partitions=1)
        self.addCleanup(cluster.remove)
        cluster.start()
        self.bootstrap, self.queue = cluster.bootstrap, "jobs"
        self.text("config", "set", "--group", "jobs", "share.auto.offset.reset=earliest")
        self.text("topic", "create", "jobs", "--partitions", 3, "--replicas", 3)
        until(lambda: all(b"jobs" in run(BINARIES / "millrace", "topic", "list", "-b", one.bootstrap).stdout for one in cluster.brokers),
              "all brokers know the topic")
        self.write("jobs", *({"value": f"a{n}", "partition": n} for n in range(3)))
        consumer, lines = self.follow()
        until(lambda: len(set(lines())) == 3, "the consumer has the first records")
        self.await_backlog(0, 0, 0)
        accepted = len(lines())
        cluster.brokers[self.describe()["coordinator"]].kill()
        self.write("jobs", *({"value": f"b{n}", "partition": n} for n in range(3)))
        until(lambda: set(lines()[accepted:]) == {"b0", "b1", "b2"}, lambda: f"{lines()} has the later records")
        self.await_backlog(0, 0, 0)
        consumer.terminate()
        self.assertEqual(consumer.wait(WAIT_SECONDS_MAX), DONE)
        self.assertEqual(self.describe()["members"], [])


if __name__ == "__main__":
    unittest.main()
