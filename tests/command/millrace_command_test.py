"""The `millrace` command's verbs for any Kafka cluster, and Apache Kafka's scripts as verbs. Set MILLRACE_BOOTSTRAP to try
them against Apache Kafka."""

import json
import re
import signal
import subprocess
import tempfile
import threading
import time
import unittest

from tests.support.harness import BINARIES, Broker, BrokerTest, Cluster, free_ports, run, until

DONE, FAILED, USAGE = 0, 1, 2


class Command(BrokerTest):
    def millrace(self, *arguments, input=None, code=DONE, bootstrap=None):
        """Runs a verb and returns its standard output. Its exit code must be `code`."""
        command = [str(BINARIES / "millrace"), *arguments, "--bootstrap-server", bootstrap or self.bootstrap]
        done = subprocess.run(command, input=input, capture_output=True, timeout=60)
        self.errors = done.stderr.decode()
        self.assertEqual(done.returncode, code, f"{arguments}\n{done.stdout.decode(errors='replace')}{self.errors}")
        return done.stdout

    def create(self, *options):
        self.millrace("topic", "create", self.name(), *options)
        return self.name()

    def values(self, topic, *options):
        return self.millrace("records", "consume", topic, *options).decode().splitlines()


class Topics(Command):
    def test_a_topic_can_be_created_changed_described_and_deleted(self):
        topic = self.create("-p", "2", "-r", "1", "--set", "retention.ms=1000000")
        self.millrace("records", "produce", topic, "-p", "1", input=b"a\nb\n")
        self.assertIn(topic, self.millrace("topic", "list", "-q").decode().splitlines())
        self.millrace("topic", "alter", topic, "-p", "3", "--set", "cleanup.policy=compact", "--unset", "retention.ms")
        described = json.loads(self.millrace("topic", "describe", topic, "-o", "json"))[0]
        self.assertEqual(described["config"], {"cleanup.policy": "compact"})
        self.assertEqual([p["end"] for p in described["partitions"]], [0, 2, 0])
        self.assertGreater(described["partitions"][1]["bytes"], 0)
        self.assertRegex(self.millrace("topic", "describe", topic).decode(), r"(?m)^  1 +\d+ +\d+ +\d+ +0 +2 +\d+$")
        self.millrace("topic", "delete", topic)
        until(lambda: topic not in self.millrace("topic", "list", "-q").decode().splitlines(), "the topic is gone")

    def test_a_trim_deletes_only_the_records_before_a_position_that_exists(self):
        topic = self.create("--partitions", "2", "--set", "retention.ms=-1")
        records = (json.dumps({"value": f"{partition}{day}", "partition": partition, "timestamp": day * 86_400_000}) for partition in (0, 1) for day in range(4))
        self.millrace("records", "produce", topic, "-i", "json", input="\n".join(records).encode())

        def left_after(*options, code=DONE):
            self.millrace("topic", "trim", topic, "--before", *options, code=code)
            return " ".join(sorted(self.values(topic)))

        for mistake in (["2"], ["5", "-p", "0"], ["end", "-p", "0,2"], ["end", "-p", ""], ["2200-01-01"], ["1969-12-31T23:59:59.999Z"], [""]):
            self.millrace("topic", "trim", topic, "--before", *mistake, code=USAGE)
        self.millrace("topic", "trim", topic, "--before", "end", "--id", "other", code=FAILED)
        self.assertEqual(left_after("end", "--dry-run"), "00 01 02 03 10 11 12 13")
        self.assertEqual(left_after("1970-01-02"), "01 02 03 11 12 13")
        self.assertEqual(left_after("3", "-p", "1"), "01 02 03 13")
        self.assertEqual(left_after("-2"), "02 03 13")
        self.assertEqual(left_after("end"), "")

    def test_blank_lines_are_skipped_in_a_file_with_keys(self):
        topic = self.create()
        self.millrace("records", "produce", topic, "--key-separator", "\\t", input=b"a\t1\r\n \r\n\t\r\nb\t2\r\n\r\n")
        self.assertEqual(self.values(topic, "--with", "key"), ["a\t1", "\t", "b\t2"])

    def test_programs_get_each_change_as_json(self):
        topic, other = self.name(), self.name() + "-other"

        def results(*arguments, code=DONE):
            return [tuple(row.values()) for row in json.loads(self.millrace("-o", "json", *arguments, code=code))]

        self.assertEqual(results("topic", "create", topic), [(topic, "created")])
        self.assertEqual(results("topic", "create", topic, other, code=FAILED), [(other, "created")], "errors are not in the list")
        self.assertIn("already exists", self.errors)
        self.assertEqual(results("topic", "create", topic, "--if-not-exists"), [(topic, "exists")])
        self.assertEqual(results("topic", "alter", topic, "-p", "3"), [(topic, "changed")])
        self.assertEqual(results("config", "set", "--topic", topic, "retention.ms=5000"), [(topic, "changed", "topic")])
        self.assertEqual(results("topic", "delete", topic, other), [(topic, "deleted"), (other, "deleted")])
        self.assertEqual(self.millrace("-o", "json", "topic", "delete", "absent", code=FAILED), b"")

    def test_a_mistake_ends_with_the_reason_and_what_to_do(self):
        topic = self.create()
        self.millrace("topic", "create", topic, code=FAILED)
        self.assertIn("already exists", self.errors)
        self.millrace("topic", "create", topic, "--if-not-exists")
        self.millrace("topic", "describe", "absent", code=FAILED)
        self.assertEqual(self.errors, "millrace: topic absent does not exist; `millrace topic list` lists those that do\n")
        self.millrace("topic", "delete", topic, "absent", code=FAILED)
        self.assertIn(topic, self.millrace("topic", "list", "-q").decode().splitlines(), "a mistake deletes nothing")
        self.millrace("topic", "create", "a", "-p", "0", code=USAGE)
        self.millrace("topic", "alter", topic, "--set", "cleanup.policy", code=USAGE)
        self.millrace("topic", "alter", topic, "--set", "cleanup.policy=sometimes", code=FAILED)

    def test_an_address_that_does_not_answer_is_named(self):
        nothing = f"127.0.0.1:{free_ports(1)[0]}"
        self.millrace("topic", "list", bootstrap=nothing, code=FAILED)
        self.assertIn(f"{nothing} refuses connections", self.errors)
        self.millrace("topic", "list", bootstrap=f"{nothing},{self.bootstrap}")


class Records(Command):
    def test_lines_come_back_as_they_were(self):
        topic = self.create()
        self.millrace("records", "produce", topic, input=b"\xef\xbb\xbfone\r\n\r\ntwo \xff\nlast")
        self.assertEqual(self.millrace("records", "consume", topic), b"one\n\ntwo \xff\nlast\n")

    def test_many_records_keep_their_order_in_each_partition(self):
        topic = self.create("-p", "3")
        lines = b"".join(b"%d:%s\n" % (i, b"x" * (i % 700)) for i in range(60000))
        self.assertEqual(self.millrace("records", "produce", topic, "-K", ":", "-z", "lz4", input=lines),
                         f"60000 records written to {topic}\n".encode())
        last = {}
        for line in self.values(topic, "-w", "partition,key"):
            partition, key, value = line.split("\t")
            self.assertLess(last.get(partition, -1), int(key))
            self.assertEqual(len(value), int(key) % 700)
            last[partition] = int(key)
        self.assertEqual(len(last), 3)

    def test_json_lines_copy_a_topic_exactly(self):
        source, copy = self.create("-p", "2"), self.name() + "-copy"
        self.millrace("topic", "create", copy, "-p", "2")
        records = [{"key": "a", "value": "1", "headers": {"trace": "x"}}, {"value": None, "partition": 1}, {"valueBase64": "/w=="}]
        self.millrace("records", "produce", source, "-i", "json", input="\n".join(map(json.dumps, records)).encode())
        lines = self.millrace("records", "consume", source, "-o", "json")
        self.assertEqual(len(lines.splitlines()), 3)
        self.millrace("records", "produce", copy, "-i", "json", input=lines)

        def by_partition(text):  # without the topic; the order between partitions means nothing
            return sorted(([(name, value) for name, value in json.loads(line).items() if name != "topic"] for line in text.splitlines()), key=str)

        self.assertEqual(by_partition(self.millrace("records", "consume", copy, "-o", "json")), by_partition(lines))

    def test_reading_begins_and_ends_where_the_user_says(self):
        topic = self.create()
        self.millrace("records", "produce", topic, "--timestamp", "2026-01-01T00:00:00Z", input=b"0\n1\n2\n")
        self.millrace("records", "produce", topic, "--timestamp", "2026-02-01T00:00:00Z", input=b"3\n4\n")
        self.assertEqual(self.values(topic, "--from", "1", "-n", "2"), ["1", "2"])
        self.assertEqual(self.values(topic, "--from", "-2"), ["3", "4"])
        self.assertEqual(self.values(topic, "--isolation-level", "read_committed"), ["0", "1", "2", "3", "4"])
        self.assertEqual(self.values(topic, "--from", "2026-01-15"), ["3", "4"])
        self.assertEqual(self.values(topic, "--from", "1000"), [], "beyond the end")
        self.millrace("records", "consume", topic, "--from", "soon", code=USAGE)

    def test_a_follower_sees_new_records_and_ends_on_ctrl_c(self):
        topic = self.create()
        reader = subprocess.Popen([str(BINARIES / "millrace"), "records", "consume", topic, "--follow", "-b", self.bootstrap],
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.millrace("records", "produce", topic, input=b"new\n")
        self.assertEqual(reader.stdout.readline(), b"new\n")
        reader.send_signal(signal.SIGINT)
        self.assertEqual(reader.communicate(timeout=10), (b"", b""))
        self.assertEqual(reader.returncode, DONE)

    def test_ctrl_c_still_writes_what_was_read(self):
        topic = self.create()
        writer = subprocess.Popen([str(BINARIES / "millrace"), "records", "produce", topic, "-b", self.bootstrap],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        writer.stdin.write(b"t\n")
        writer.stdin.flush()
        until(lambda: self.values(topic) == ["t"], "a line is written at once, however short")
        writer.send_signal(signal.SIGINT)
        self.assertEqual(writer.wait(10), DONE)
        self.assertEqual(writer.stdout.read(), f"1 record written to {topic}\n".encode())

    def test_the_reader_of_a_pipe_may_leave(self):
        topic = self.create()
        self.millrace("records", "produce", topic, input=b"line\n" * 100000)
        done = run("bash", "-c", f"{BINARIES}/millrace records consume {topic} -b {self.bootstrap} | head -n 2")
        self.assertEqual((done.stdout, done.stderr), (b"line\nline\n", b""))

    def test_a_record_that_the_topic_refuses_is_named_and_the_others_are_written(self):
        topic = self.create("--set", "max.message.bytes=2000")
        self.millrace("records", "produce", topic, input=b"small\n" * 1000 + b"x" * 3000 + b"\n", code=FAILED)
        self.assertIn("record 1001, partition 0: the topic does not accept records of this size (max.message.bytes)", self.errors)
        self.assertEqual(self.values(topic), ["small"] * 1000, "a batch that is too large is split")

    def test_input_as_other_systems_save_it_makes_the_same_records(self):
        topic = self.create()
        self.millrace("records", "produce", topic, "-K", r"\t", input=b"k\tv\r\n")
        self.millrace("records", "produce", topic, "-i", "json", input=b'\xef\xbb\xbf{"key":"k","value":"v"}\r\n \t\r\n')
        self.assertEqual(self.values(topic, "-w", "key"), ["k\tv", "k\tv"])
        self.millrace("records", "produce", topic, input="v\n".encode("utf-16"), code=FAILED)
        self.assertIn("the input is UTF-16", self.errors)

    def test_a_follower_reads_partitions_that_the_topic_gets_meanwhile(self):
        for group in [], ["--group", self.name()]:
            topic = self.name() + "-grows" + "-".join(group)
            self.millrace("topic", "create", topic)
            reader = subprocess.Popen([str(BINARIES / "millrace"), "records", "consume", topic, "--follow", "-b", self.bootstrap, *group],
                                      stdout=subprocess.PIPE)
            self.millrace("records", "produce", topic, input=b"old\n")
            self.assertEqual(reader.stdout.readline(), b"old\n")
            self.millrace("topic", "alter", topic, "-p", "2")
            self.millrace("records", "produce", topic, "-p", "1", input=b"new\n")
            self.assertEqual(reader.stdout.readline(), b"new\n")
            reader.send_signal(signal.SIGINT)
            self.assertEqual(reader.communicate(timeout=20)[0], b"")

    def test_output_that_cannot_be_written_is_a_failure(self):
        topic = self.create()
        for verb in f"records produce {topic}", "topic list", "kafka-topics --list", "--help":
            done = run("bash", "-c", f"MILLRACE_BOOTSTRAP={self.bootstrap} {BINARIES}/millrace {verb} > /dev/full < /dev/null", check=False)
            self.assertEqual((done.returncode, done.stderr), (FAILED, b"millrace: standard output cannot be written; is the disk full?\n"), verb)
        done = run("bash", "-c", f"MILLRACE_BOOTSTRAP={self.bootstrap} {BINARIES}/millrace topic list >&-", check=False)
        self.assertEqual(done.returncode, FAILED, "no connection may take the place of standard output")

    def test_a_mistake_in_the_input_is_named(self):
        topic = self.create()
        self.millrace("records", "produce", topic, "-K", ":", input=b"a:1\nb\n", code=FAILED)
        self.assertIn("line 2: it has no key", self.errors)
        self.assertEqual(self.values(topic), ["1"])
        self.millrace("records", "produce", topic, "-p", "9", input=b"a\n", code=FAILED)
        self.assertIn("has no partition 9, only 0 to 0", self.errors)
        self.millrace("records", "produce", "absent", input=b"a\n", code=FAILED)
        self.assertIn("topic absent does not exist", self.errors)


class Groups(Command):
    def consume(self, topic, *options):
        return self.values(topic, "--group", self.name(), *options)

    def test_members_share_a_topic_and_continue_where_the_group_stopped(self):
        topic = self.create("-p", "2")
        self.millrace("records", "produce", topic, "-i", "json", input=b'{"value":"a","partition":0}\n{"value":"b","partition":1}\n')
        self.assertEqual(sorted(self.consume(topic)), ["a", "b"])
        self.assertEqual(self.consume(topic), [])
        self.millrace("records", "produce", topic, input=b"c\n")
        group = json.loads(self.millrace("group", "describe", self.name(), "-o", "json"))[0]
        self.assertEqual(sum(p["lag"] for p in group["partitions"]), 1)
        self.assertEqual(self.consume(topic), ["c"])

    def test_a_member_goes_on_reading_after_another_one_came_and_left(self):
        self.check_takeover(partitions=2)

    def test_a_member_without_a_partition_waits_for_one(self):
        self.check_takeover(partitions=1)

    def check_takeover(self, partitions):
        topic = self.create("-p", str(partitions))
        seen = []

        def join():
            member = subprocess.Popen([str(BINARIES / "millrace"), "records", "consume", topic, "--follow", "-g", self.name(), "-b", self.bootstrap],
                                      stdout=subprocess.PIPE)
            threading.Thread(target=lambda: [seen.append(line) for line in member.stdout], daemon=True).start()
            return member

        def until_members(count):
            def has_members():
                done = run(BINARIES / "millrace", "group", "describe", self.name(), "-o", "json", "-b", self.bootstrap, check=False)
                return done.returncode == DONE and (group := json.loads(done.stdout)[0])["state"] == "Stable" and len(group["members"]) == count
            until(has_members, f"the group has {count} members")

        members = [join()]
        until_members(1)
        members.append(join())
        until_members(2)
        for count in 1, 0:
            values = [b"%d-%d\n" % (count, partition) for partition in range(partitions)]
            for partition, value in enumerate(values):
                self.millrace("records", "produce", topic, "-p", str(partition), input=value)
            until(lambda: sorted(seen) == values, lambda: f"each partition has a reader, not only {seen}")
            seen.clear()
            leaving = members.pop()
            leaving.send_signal(signal.SIGINT)
            self.assertEqual(leaving.wait(20), DONE)
            if count > 0:
                until_members(count)

    def test_the_list_has_the_lag_until_the_offsets_are_deleted(self):
        topic = group = self.create("--partitions", "2")
        for partition, count in (("0", 3), ("1", 5)):
            self.millrace("records", "produce", topic, "-p", partition, input=b"x\n" * count)
        self.millrace("group", "reset-offsets", group, "--topic", topic, "--to", "1")

        def lag():
            return {row["group"]: row["lag"] for row in json.loads(self.millrace("group", "list", "-o", "json"))}.get(group)

        self.assertRegex(self.millrace("group", "list").decode(), rf"{group} +Empty +\d+ +classic +6\n")
        self.millrace("group", "delete-offsets", group, "-t", topic, "-t", "unread", code=FAILED)
        self.assertEqual(lag(), 6)
        self.millrace("group", "delete-offsets", group, "-t", f"{topic}:1")
        self.assertEqual(lag(), 2)
        self.millrace("group", "delete-offsets", group, "-t", topic)
        self.assertIsNone(lag())

    def test_a_name_in_brackets_is_one_name(self):
        topic, names = self.create(), {"billing", "audit", "[billing,audit]"}
        for name in names:
            self.millrace("group", "reset-offsets", name, "--topic", topic, "--to", "end")
        self.millrace("group", "delete", "[billing,audit]")
        self.assertEqual(names & set(self.millrace("group", "list", "-q").decode().splitlines()), {"billing", "audit"})

    def test_names_with_control_characters_are_printed_as_text(self):
        topic, name = self.create(), "title\x1b]0;x\x07\x9b\nsecond"
        self.millrace("group", "reset-offsets", name, "--topic", topic, "--to", "end")
        self.millrace("records", "produce", topic, "--one", input=name.encode())
        for verb in (("records", "consume", topic, "-o", "json"), ("group", "list", "-q"), ("group", "list", "-o", "json"), ("kafka-consumer-groups", "--list"),
                     ("kafka-consumer-groups", "--describe", "--group", name), ("group", "delete", name)):
            shown = self.millrace(*verb).decode() + self.errors
            self.assertIn("title", shown, verb)
            self.assertNotRegex(shown, "[\x1b\x07\x9b]|\nsecond", verb)

    def test_a_reset_does_not_take_a_time_for_an_offset_or_a_misspelling_for_a_new_group(self):
        topic = self.create()
        self.millrace("records", "produce", topic, input=b"0\n1\n2\n")

        def reset(group, *options, code=DONE):
            self.millrace("group", "reset-offsets", group, "--topic", topic, *options, code=code)
            return self.errors

        self.assertIn("the reset creates it", reset("shipping", "--to", "1"))
        for unit in (1, 1000):
            self.assertIn("if you mean a time, write 20", reset("shipping", "--to", str(int(time.time()) * unit), code=FAILED))
        self.assertIn("out of range in 1 of 1", reset("shipping", "--to", "99", "--dry-run"))
        self.assertIn("but shipping does", reset("shiping", "--to", "end", code=FAILED))
        self.assertNotIn("shiping", self.millrace("group", "list", "-q").decode().splitlines())
        self.assertEqual(reset("shiping", "--to", "end", "--create"), "")
        reset("shipping-2", "--to", "end")
        self.assertEqual(self.values(topic, "--group", "shipping"), ["1", "2"])

    def test_offsets_of_an_idle_group_can_be_reset_and_those_of_an_active_one_cannot(self):
        topic = self.create()
        self.millrace("records", "produce", topic, input=b"0\n1\n2\n3\n")
        self.consume(topic)
        reset = ["group", "reset-offsets", self.name()]
        self.assertIn("Nothing was changed", self.millrace(*reset, "--to", "beginning", "--dry-run").decode())
        self.assertEqual(self.consume(topic), [])
        self.millrace(*reset, "--shift", "-1")
        self.assertEqual(self.consume(topic), ["3"])
        self.millrace(*reset, "--to", "2", "--topic", f"{topic}:0")
        self.assertEqual(self.consume(topic), ["2", "3"])

        member = subprocess.Popen([str(BINARIES / "millrace"), "records", "consume", topic, "--follow", "--group", self.name(), "-b", self.bootstrap])
        until(lambda: json.loads(self.millrace("group", "describe", self.name(), "-o", "json"))[0]["members"], "the group has a member")
        self.millrace(*reset, "--to", "beginning", code=FAILED)
        self.assertIn("active members", self.errors)
        self.millrace("group", "delete", self.name(), code=FAILED)
        until(lambda: b"Stable" in self.millrace("group", "describe", self.name()), "the member has subscribed")
        self.millrace("group", "delete-offsets", self.name(), "-t", topic, code=FAILED)
        self.assertIn("members subscribe to the topic", self.errors)
        member.send_signal(signal.SIGINT)
        self.assertEqual(member.wait(20), DONE)
        # Apache Kafka gives a new group three seconds before it notices that the only member has left.
        until(lambda: json.loads(self.millrace("group", "describe", self.name(), "-o", "json"))[0]["state"] == "Empty", "the group is empty")
        self.assertEqual(json.loads(self.millrace("group", "delete", self.name(), "-o", "json")), [{"group": self.name(), "result": "deleted"}])
        self.assertNotIn(self.name(), self.millrace("group", "list", "-q").decode().splitlines())
        self.millrace("group", "describe", self.name(), code=FAILED)


class Configs(Command):
    def test_values_can_be_set_and_removed(self):
        topic = self.create()
        self.millrace("config", "set", "--topic", topic, "retention.ms=5000")
        values = {e["key"]: e["value"] for e in json.loads(self.millrace("config", "describe", "--topic", topic, "-o", "json")) if e["from"] == "topic"}
        self.assertEqual(values, {"retention.ms": "5000"})
        self.millrace("config", "unset", "--topic", topic, "retention.ms")
        self.assertNotIn("5000", self.millrace("config", "describe", "--topic", topic).decode())
        self.assertIn("retention.ms", self.millrace("config", "describe", "--topic", topic, "--all").decode())
        self.millrace("config", "set", "retention.ms=1", code=USAGE)


class ThreeBrokers(unittest.TestCase):
    def test_each_record_is_written_once_although_a_leader_dies(self):
        cluster = Cluster()
        self.addCleanup(cluster.remove)
        cluster.start()
        millrace = [str(BINARIES / "millrace")]
        run(*millrace, "topic", "create", "t", "-p", "3", "-r", "3", "-b", cluster.bootstrap)
        writer = subprocess.Popen([*millrace, "records", "produce", "t", "-b", cluster.bootstrap], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        for number in range(30):
            writer.stdin.write(b"".join(b"%d\n" % (number * 1000 + i) for i in range(1000)))
            writer.stdin.flush()
            if number == 10:
                cluster.brokers[0].kill()
        self.assertEqual(writer.communicate(timeout=60)[0], b"30000 records written to t\n")
        values = run(*millrace, "records", "consume", "t", "-b", cluster.bootstrap).stdout.split()
        self.assertEqual(sorted(map(int, values)), list(range(30000)))


class Restart(unittest.TestCase):
    def test_a_member_of_a_group_goes_on_after_its_coordinator_was_away(self):
        broker = Broker().start()
        self.addCleanup(broker.remove)
        millrace = [str(BINARIES / "millrace")]

        def write(line):
            run(*millrace, "records", "produce", "t", "-b", broker.bootstrap, input=line)

        run(*millrace, "topic", "create", "t", "-b", broker.bootstrap)
        write(b"before\n")
        reader = subprocess.Popen([*millrace, "records", "consume", "t", "--follow", "--group", "g", "-b", broker.bootstrap], stdout=subprocess.PIPE)
        self.assertEqual(reader.stdout.readline(), b"before\n")
        broker.kill()
        time.sleep(3)  # for more than one heartbeat of the member
        broker.start()
        write(b"after\n")
        self.assertEqual(reader.stdout.readline(), b"after\n")
        reader.send_signal(signal.SIGINT)
        self.assertEqual(reader.communicate(timeout=20)[0], b"")
        self.assertEqual(reader.returncode, DONE)


class SlowReader(unittest.TestCase):
    def test_a_member_stays_in_its_group_while_its_output_is_blocked_and_commits_afterwards(self):
        broker = Broker().start()
        self.addCleanup(broker.remove)
        millrace, at = str(BINARIES / "millrace"), ("-b", broker.bootstrap)
        lines = (b"x" * 999 + b"\n") * 2000  # more than a pipe holds

        def heartbeats():
            found = re.search(r'millrace_server_requests_total\{api="Heartbeat"\} (\d+)', broker.get("/metrics"))
            return int(found[1]) if found else 0

        run(millrace, "topic", "create", "t", *at)
        run(millrace, "records", "produce", "t", *at, input=lines)
        with subprocess.Popen([millrace, "records", "consume", "t", "--group", "g", *at], stdout=subprocess.PIPE) as reader:
            until(lambda: heartbeats() >= 3, "the member sends heartbeats")
            self.assertEqual(reader.communicate(timeout=60)[0], lines)
        self.assertEqual(reader.returncode, DONE)
        self.assertEqual(run(millrace, "records", "consume", "t", "--group", "g", *at).stdout, b"")


class Completion(unittest.TestCase):
    def test_each_shell_has_a_script_and_that_of_bash_is_valid(self):
        scripts = {shell: run(BINARIES / "millrace", "completion", shell).stdout for shell in ("bash", "zsh", "fish")}
        for script in scripts.values():
            self.assertIn(b"millrace complete ", script)
        run("bash", "-n", input=scripts["bash"])

    def test_bash_inserts_each_name_as_one_word(self):
        names = ["a$(echo ran)", "a b;c", "a'b\"", "*", "a`echo ran`!!"]
        script = run(BINARIES / "millrace", "completion", "bash").stdout.decode() + """
            names=("$@")
            millrace() { printf '%s\\n' "${names[@]}"; }
            COMP_LINE='millrace group describe ' COMP_POINT=24 _millrace
            eval "printf '%s\\n' ${COMPREPLY[*]}"
            """
        self.assertEqual(run("bash", "-c", script, "bash", *names).stdout.decode().splitlines(), names)


class KafkaScripts(Command):
    def test_topics_are_created_listed_described_and_deleted(self):
        topic = self.name()
        create = ["kafka-topics", "--create", "--topic", topic, "--partitions", "2", "--replication-factor", "1", "--config", "retention.ms=5000"]
        self.assertEqual(self.millrace(*create), f"Created topic {topic}.\n".encode())
        self.assertIn(b"Error while executing topic command : ", self.millrace(*create, code=FAILED))
        self.millrace(*create, "--if-not-exists")
        self.assertIn(topic, self.millrace("kafka-topics", "--list").decode().splitlines())
        described = self.millrace("kafka-topics", "--describe", "--topic", topic).decode().splitlines()
        self.assertRegex(described[0], rf"^Topic: {topic}\tTopicId: \S+\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: .*retention.ms=5000")
        self.assertRegex(described[1], rf"^\tTopic: {topic}\tPartition: 0\tLeader: (\d+)\tReplicas: \1\tIsr: \1")
        self.millrace("kafka-topics", "--delete", "--topic", topic)
        self.assertIn(b"does not exist", self.millrace("kafka-topics", "--describe", "--topic", topic, code=FAILED))

    def test_the_console_writes_and_reads(self):
        topic = self.name()
        self.millrace("kafka-console-producer", "--topic", topic, "--property", "parse.key=true", "--property", "key.separator=:", input=b"k:v\nk2:v2\n")
        read = ["kafka-console-consumer", "--topic", topic, "--from-beginning"]
        self.assertEqual(self.millrace(*read, "--max-messages", "2", "--property", "print.key=true"), b"k\tv\nk2\tv2\n")
        self.assertEqual(self.errors, "Processed a total of 2 messages\n")
        self.assertEqual(self.millrace(*read, "--timeout-ms=3000", "--isolation-level", "read_committed"), b"v\nv2\n")
        self.assertEqual(self.millrace(*read, "--group", topic, "--max-messages", "1"), b"v\n")

    def test_a_health_check_lists_versions(self):
        versions = self.millrace("kafka-broker-api-versions").decode()
        host, port = self.bootstrap.split(",")[0].split(":")
        self.assertIn(f"{host}:{port} (id: ", versions)
        self.assertRegex(versions, r"\tProduce\(0\): \d+ to \d+ \[usable: \d+\],\n")

    def test_a_script_waits_for_a_cluster_that_starts_later(self):
        broker = Broker()
        with subprocess.Popen([str(BINARIES / "millrace"), "kafka-topics", "--list", "--bootstrap-server", broker.bootstrap],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as script:
            self.assertIn("refuses connections; ", script.stderr.readline())
            broker.start()
            self.assertEqual(script.wait(), DONE)
        broker.stop()
        self.millrace("kafka-broker-api-versions", bootstrap=broker.bootstrap, code=FAILED)  # health checks need their answer now
        broker.remove()

    def test_addresses_may_be_urls(self):
        self.millrace("kafka-topics", "--list", bootstrap=",".join(f"PLAINTEXT://{one}" for one in self.bootstrap.split(",")))

    def test_each_script_has_a_version(self):
        self.assertRegex(self.millrace("kafka-topics", "--version"), rb"^millrace \d+\.\d+")

    def test_an_option_that_is_not_supported_is_named_with_another_way(self):
        self.millrace("kafka-topics", "--list", "--zookeeper", "z:2181", code=USAGE)
        self.assertIn("--zookeeper is not supported; use --bootstrap-server", self.errors)

    def test_a_client_file_that_demands_kerberos_is_refused(self):
        with tempfile.NamedTemporaryFile("w") as file:
            file.write("# client\r\nsecurity.protocol = SASL_SSL\r\nsasl.mechanism = GSSAPI\r\n")
            file.flush()
            self.millrace("kafka-topics", "--list", "--command-config", file.name, code=USAGE)
        self.assertIn("GSSAPI is not supported", self.errors)


if __name__ == "__main__":
    unittest.main()
