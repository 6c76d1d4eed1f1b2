"""Input that no correct client sends. Each case has a defined answer, and the broker continues to serve other clients."""

import functools
import os
import resource
import select
import shutil
import socket
import struct
import subprocess
import time
import unittest

from tests.support.admin_wire import Admin
from tests.support.batches import batch
from tests.support.harness import BINARIES, WAIT_SECONDS_MAX, Broker, BrokerTest, free_ports, until
from tests.support.messages import Closed, Connection, encode, frame, produce_frame, raw_frame

CORRUPT_MESSAGE, UNSUPPORTED_VERSION, INVALID_RECORD, MESSAGE_TOO_LARGE, INVALID_TOPIC = 2, 35, 87, 10, 17
IDLE_CONNECTIONS = 10_000
METADATA, API_VERSIONS = 3, 18
ALL_TOPICS = encode("MetadataRequest", 4, Topics=None)


class Frames(BrokerTest):
    def tearDown(self):
        with Connection(self.bootstrap) as wire:
            self.assertEqual(wire.ask("ApiVersions", 0)["ErrorCode"], 0, "the broker no longer serves")

    def assert_closed(self, data):
        with Connection(self.bootstrap) as wire:
            with self.assertRaises(Closed):
                wire.send_raw(data)
                wire.receive()

    def test_a_frame_larger_than_the_limit_is_refused_before_it_is_read(self):
        self.assert_closed(struct.pack(">i", 104_857_601) + b"\x00" * 100)

    def test_a_negative_size_closes_the_connection(self):
        self.assert_closed(struct.pack(">i", -5))

    def test_an_empty_frame_closes_the_connection(self):
        self.assert_closed(struct.pack(">i", 0))

    def test_a_body_that_ends_early_closes_the_connection(self):
        self.assert_closed(raw_frame(METADATA, 4, struct.pack(">i", 3) + b"\0\3one"))

    def test_an_announced_array_larger_than_the_frame_is_refused_without_the_memory(self):
        self.assert_closed(raw_frame(METADATA, 4, struct.pack(">i", 0x7FFFFFFF)))

    def test_a_small_frame_of_a_million_empty_elements_is_refused(self):
        # Metadata v9 with a compact array of topics, each with an empty name and no tags. Decoded it takes 100 MB.
        self.assert_closed(raw_frame(METADATA, 9, b"\x00" + b"\x81\x80\x7b" + b"\x01\x00" * 2_015_232 + b"\x00" * 8))

    def test_bytes_after_the_body_are_ignored_as_kafka_ignores_them(self):
        with Connection(self.bootstrap) as wire:  # librdkafka 2.16 sends such bytes
            self.assertGreater(len(wire.ask_raw(raw_frame(METADATA, 4, ALL_TOPICS + b"extra"))), 0)
            self.assertGreater(len(wire.ask_raw(raw_frame(METADATA, 4, ALL_TOPICS))), 0)

    def test_an_unknown_api_key_closes_the_connection(self):
        self.assert_closed(raw_frame(999, 0, b""))

    def test_an_unsupported_version_closes_the_connection(self):
        self.assert_closed(raw_frame(METADATA, 99, ALL_TOPICS))

    def test_a_newer_api_versions_request_is_told_which_versions_there_are(self):
        with Connection(self.bootstrap) as wire:
            code, count, key = struct.unpack_from(">hih", wire.ask_raw(raw_frame(API_VERSIONS, 120, b"\x00whatever this is")))
            self.assertEqual((code, count, key), (UNSUPPORTED_VERSION, 1, API_VERSIONS))

    def test_an_http_request_closes_the_connection(self):
        self.assert_closed(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")

    def test_a_tls_hello_closes_the_connection(self):
        self.assert_closed(bytes.fromhex("16030100c8010000c40303") + os.urandom(190))

    def test_a_request_cut_in_the_middle_is_forgotten_when_the_client_leaves(self):
        with Connection(self.bootstrap) as wire:
            wire.send_raw(frame("Metadata", 4, Topics=None)[:10])

    def test_pipelined_requests_are_answered_in_order(self):
        with Connection(self.bootstrap) as wire:
            wire.send_raw(b"".join(frame("ApiVersions", 0, correlation=i) for i in range(100)))
            self.assertEqual([wire.receive()[0] for _ in range(100)], list(range(100)))

    def test_a_request_that_arrives_byte_by_byte_is_answered(self):
        with Connection(self.bootstrap) as wire:
            for byte in frame("ApiVersions", 0):
                wire.send_raw(bytes([byte]))
            self.assertEqual(wire.receive()[0], 7)

    def test_topic_names_that_are_not_allowed_are_refused(self):
        for name in ("", ".", "..", "a/b", "a b", "ü", "x" * 250):
            with Connection(self.bootstrap) as wire:
                self.assertEqual([(topic["Name"], topic["ErrorCode"]) for topic in wire.metadata(name)["Topics"]], [(name, INVALID_TOPIC)])

    def test_a_topic_name_that_is_not_utf_8_is_refused(self):
        with Connection(self.bootstrap) as wire:
            self.assertIn(struct.pack(">h", INVALID_TOPIC), wire.ask_raw(frame("Metadata", 4, Topics=[{"Name": b"\xc3"}])))

    def test_topics_of_names_that_are_not_allowed_are_not_created(self):
        names = ["", ".", "..", "a/b", "a b", "a\0b", "x" * 250]
        with Admin(self.bootstrap) as admin:
            self.assertEqual(admin.create_topics(*names), dict.fromkeys(names, INVALID_TOPIC))


class Batches(BrokerTest):
    def setUp(self):
        self.topic = self.name()
        with Connection(self.bootstrap) as wire:
            wire.auto_create(self.topic)

    def answer(self, *batches):
        with Connection(self.bootstrap) as wire:
            return wire.produce(self.topic, b"".join(batches))

    def assert_refused(self, code, *batches):
        self.assertEqual(self.answer(*batches), (code, -1))
        self.assertEqual(self.answer(batch([b"good"])), (0, 0), "a refused batch left something behind")

    def test_a_wrong_crc_is_refused(self):
        self.assert_refused(CORRUPT_MESSAGE, batch([b"x"], crc=1))

    def test_a_wrong_count_is_refused(self):
        self.assert_refused(INVALID_RECORD, batch([b"x", b"y"], count=3))

    def test_a_wrong_length_is_refused(self):
        self.assert_refused(CORRUPT_MESSAGE, batch([b"x"], length=-1))

    def test_a_length_beyond_the_request_is_refused(self):
        code, offset = self.answer(batch([b"x"], length=5000))
        self.assertIn(code, (CORRUPT_MESSAGE, INVALID_RECORD))
        self.assertEqual(offset, -1)

    def test_an_unknown_magic_is_refused(self):
        self.assert_refused(CORRUPT_MESSAGE, batch([b"x"], magic=3))

    def test_two_batches_for_one_partition_are_refused(self):
        self.assert_refused(INVALID_RECORD, batch([b"x"]), batch([b"y"]))

    def test_a_batch_over_the_topics_limit_is_refused(self):
        self.assert_refused(MESSAGE_TOO_LARGE, batch([b"x" * 1_100_000]))

    def test_no_batch_at_all_is_refused(self):
        self.assert_refused(INVALID_RECORD, b"")

    def test_with_acks_0_a_refused_batch_closes_the_connection(self):
        with Connection(self.bootstrap) as wire:
            wire.send_raw(produce_frame(self.topic, batch([b"x"], crc=1), acks=0))
            with self.assertRaises(Closed):
                wire.receive()

    def test_with_acks_0_a_good_batch_gets_no_answer_and_is_there(self):
        with Connection(self.bootstrap) as wire:
            wire.send_raw(produce_frame(self.topic, batch([b"x"]), acks=0, correlation=1))
            wire.request("ApiVersions", 0, correlation=2)
            self.assertEqual(wire.receive()[0], 2)
        self.assertEqual(self.answer(batch([b"y"])), (0, 1))


class Crowds(BrokerTest):
    def test_ten_thousand_silent_connections_leave_the_broker_serving(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard != resource.RLIM_INFINITY and hard < IDLE_CONNECTIONS + 200:
            self.skipTest(f"the limit of open files is {hard}: raise it above {IDLE_CONNECTIONS + 200}")
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        broker = Broker().start()  # inherits the raised limit
        self.addCleanup(broker.remove)
        host, port = broker.bootstrap.split(":")
        crowd = []
        try:
            for _ in range(IDLE_CONNECTIONS):
                crowd.append(socket.create_connection((host, int(port)), timeout=20))
            with Connection(broker.bootstrap) as wire:
                self.assertEqual(wire.ask("ApiVersions", 0)["ErrorCode"], 0)
        finally:
            for one in crowd:
                one.close()
        self.assertEqual(broker.stop(), 0)

    def test_a_client_that_never_reads_does_not_hold_up_others(self):
        with Connection(self.bootstrap, receive_buffer=4096) as deaf:
            deaf.socket.settimeout(2)
            try:
                for i in range(20_000):  # more responses than the socket buffers hold
                    deaf.send_raw(frame("ApiVersions", 0, correlation=i))
            except (Closed, TimeoutError):
                pass  # the broker has stopped reading from it, or dropped it
            with Connection(self.bootstrap) as other:
                self.assertEqual(other.ask("ApiVersions", 0)["ErrorCode"], 0)

    def test_a_client_that_asks_for_records_and_never_reads_costs_little_memory(self):
        broker = Broker().start()
        self.addCleanup(broker.remove)
        with Connection(broker.bootstrap) as wire:
            wire.metadata("many")
            small, offsets = batch([b"x" * 10_000]), 0
            while offsets < 400:
                offsets += wire.produce("many", small)[0] == 0
        before = resident_mib(broker)
        deaf = [Connection(broker.bootstrap, receive_buffer=4096) for _ in range(10)]
        try:
            for one in deaf:
                one.socket.setblocking(False)
                for i in range(10_000):
                    # Some responses are file ranges, some are copied into memory, and some requests wait.
                    four = fetch("many") + fetch("many", i % 400, 12_000) + fetch("many", offsets, wait_ms=500) + frame("Metadata", 4, Topics=None)
                    try:
                        if one.socket.send(four) != len(four):
                            break  # the broker no longer reads
                    except BlockingIOError:
                        break
            with Connection(broker.bootstrap) as other:
                for i in range(200):
                    self.assertEqual(other.produce("many", small), (0, offsets + i))
            self.assertLess(resident_mib(broker) - before, 48)
        finally:
            for one in deaf:
                one.socket.close()
        self.assertEqual(broker.stop(), 0)

    def test_a_flood_of_connections_is_closed_at_the_limit_while_clients_are_served(self):
        broker = Broker(max_connections="40").start()
        self.addCleanup(broker.remove)
        client = Connection(broker.bootstrap)
        self.addCleanup(client.socket.close)
        host, port = broker.bootstrap.split(":")
        held = [socket.create_connection((host, int(port))) for _ in range(39)]
        until(lambda: connections(broker) == 40, "all are connected")
        refused = 0
        for _ in range(30):
            crowd = [socket.create_connection((host, int(port))) for _ in range(50)]
            self.assertEqual(client.ask("ApiVersions", 0)["ErrorCode"], 0)
            for one in crowd:
                one.settimeout(10)
                try:
                    refused += one.recv(1) == b""
                except ConnectionError:
                    refused += 1
                one.close()
        self.assertEqual(refused, 30 * 50)
        for one in held:
            one.close()
        until(lambda: serves(broker), "others are let in after some left")
        self.assertEqual(broker.stop(), 0)

    def test_one_address_does_not_get_more_connections_than_its_share(self):
        broker = Broker(max_connections_per_ip="5").start()
        self.addCleanup(broker.remove)
        host, port = broker.bootstrap.split(":")
        held = [socket.create_connection((host, int(port))) for _ in range(5)]
        until(lambda: connections(broker) == 5, "all are connected")
        self.assertFalse(serves(broker))
        held.pop().close()
        until(lambda: serves(broker), "another is let in after one left")
        for one in held:
            one.close()
        self.assertEqual(broker.stop(), 0)


class Silence(unittest.TestCase):
    def test_a_connection_that_is_silent_too_long_is_closed_and_one_that_speaks_is_not(self):
        broker = Broker(connections_max_idle_ms="1500").start()
        self.addCleanup(broker.remove)
        with Connection(broker.bootstrap) as silent, Connection(broker.bootstrap) as busy:
            deadline = time.monotonic() + WAIT_SECONDS_MAX
            while not select.select([silent.socket], [], [], 0.25)[0]:  # until the broker closes the silent connection
                busy.ask("ApiVersions", 0)
                self.assertLess(time.monotonic(), deadline)
            with self.assertRaises(Closed):
                silent.read(1)
            busy.ask("ApiVersions", 0)
        self.assertEqual(broker.stop(), 0)

    def test_the_brokers_side_of_a_connection_has_a_keepalive_timer(self):
        broker = Broker().start()
        self.addCleanup(broker.remove)
        with Connection(broker.bootstrap) as wire:
            wire.ask("ApiVersions", 0)
            here = "%04X" % wire.socket.getsockname()[1]
            there = "%04X" % broker.kafka_port  # another connection may have used this port before

            def timers():
                with open("/proc/net/tcp") as table:
                    return [row[5].split(":")[0] for row in map(str.split, table) if row[1].endswith(":" + there) and row[2].endswith(":" + here)]
            until(lambda: timers() == ["02"], lambda: f"the only timer is that of keepalive, not {timers()}")


@functools.cache
def fetch(topic, offset=0, bytes_max=1 << 20, wait_ms=0):
    wanted = [{"Topic": topic, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": bytes_max}]}]
    return frame("Fetch", 4, MaxWaitMs=wait_ms, MinBytes=1, MaxBytes=bytes_max, Topics=wanted)


def resident_mib(broker):
    with open(f"/proc/{broker.process.pid}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS:")) / 1024


def connections(broker):
    for line in broker.get("/metrics").splitlines():
        if line.startswith("millrace_server_connections "):
            return float(line.split()[1])


def serves(broker):
    try:
        with Connection(broker.bootstrap) as wire:
            return wire.ask("ApiVersions", 0)["ErrorCode"] == 0
    except (Closed, OSError):
        return False


class StartUp(unittest.TestCase):
    """If a broker cannot start, it ends at once with exit code 1. One line says what is wrong and what to do."""

    def refused(self, *arguments, code=1):
        done = subprocess.run([str(BINARIES / "millrace-broker"), *arguments], capture_output=True, timeout=30, text=True)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def arguments(self, directory, cluster=None, node=None):
        kafka, http = free_ports(2)
        more = [f"millrace.cluster.id={cluster}"] if cluster else []
        more += [f"node.id={node}"] if node is not None else []
        settings = [f"listeners=PLAINTEXT://127.0.0.1:{kafka}", f"millrace.http.listener=127.0.0.1:{http}",
                    "millrace.rpc.listener=127.0.0.1:0", *more]
        return ["--data-dir", directory, *[part for s in settings for part in ("--set", s)]]

    def used_directory(self):
        broker = Broker().start()
        self.addCleanup(broker.remove)
        return broker, os.path.join(broker.directory, "data")

    def test_a_data_directory_in_use(self):
        _, directory = self.used_directory()
        said = self.refused(*self.arguments(directory))
        self.assertIn(directory, said)
        self.assertIn("another running broker", said)

    def test_a_broker_waits_for_the_end_of_the_one_before_it(self):
        broker, _ = self.used_directory()
        former = broker.process
        broker.launch()
        until(lambda: "waiting until it stops" in broker.log(), broker.log)
        former.kill()
        former.wait()
        until(broker.is_ready, broker.log)

    def test_a_broker_that_waits_for_another_one_can_be_stopped(self):
        broker, _ = self.used_directory()
        serving = broker.process
        broker.launch()
        until(lambda: "waiting until it stops" in broker.log(), broker.log)
        self.assertEqual(broker.stop(), 0)
        broker.process = serving

    def test_a_broker_that_lost_its_data_directory_can_be_stopped(self):
        broker, directory = self.used_directory()
        shutil.rmtree(directory)
        self.assertEqual(broker.stop(), 3)
        self.assertIn("the disk of " + directory + " failed", broker.log())

    def test_a_data_directory_of_another_node(self):
        broker, directory = self.used_directory()
        broker.stop()
        said = self.refused(*self.arguments(directory, node=5))
        self.assertIn(directory, said)
        self.assertIn("node", said)

    def test_a_data_directory_of_another_cluster(self):
        broker, directory = self.used_directory()
        broker.stop()
        said = self.refused(*self.arguments(directory, cluster="AAAAAAAAQACAAAAAAAAAAA"))
        self.assertIn(directory, said)
        self.assertIn("cluster", said)

    def test_a_data_directory_that_cannot_be_written(self):
        said = self.refused(*self.arguments("/proc/millrace-cannot-be-here"))
        self.assertIn("/proc/millrace-cannot-be-here", said)

    def test_a_port_that_is_taken(self):
        broker, _ = self.used_directory()
        other = Broker()
        self.addCleanup(other.remove)
        http = free_ports(1)[0]
        said = self.refused("--data-dir", os.path.join(other.directory, "data"), "--set", f"listeners=PLAINTEXT://{broker.bootstrap}",
                            "--set", f"millrace.http.listener=127.0.0.1:{http}", "--set", "millrace.rpc.listener=127.0.0.1:0")
        self.assertIn(broker.bootstrap, said)

    def test_a_misspelt_property_names_the_nearest(self):
        said = self.refused("--set", "log.retention.hour=3")
        self.assertIn("log.retention.hours", said)

    def test_a_value_out_of_range(self):
        said = self.refused("--set", "num.partitions=-3")
        self.assertIn("num.partitions", said)

    def test_an_unknown_flag_is_wrong_usage(self):
        self.refused("--no-such-flag", code=2)


if __name__ == "__main__":
    unittest.main()
