"""Clients register, delete and read schemas at four brokers, while brokers are killed, stopped, paused and cut off, and
while _schemas is moved and compacted.

No ID may be given to two schemas. After its acknowledgement, no broker may deny an ID until its permanent deletion has
begun. In the end all brokers must agree, also after they have loaded the compacted log.

MILLRACE_SEED chooses the faults and the requests, but not their timing. Each of MILLRACE_ROUNDS has every fault once.
"""

import collections
import http.client
import itertools
import os
import random
import signal
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.schemas.support import Kafka, RegistryTest, record

from tests.support.harness import free_ports, until
from tests.support.messages import Connection
from tests.support.rpc_network import RpcNetwork

SEED, ROUNDS = int(os.environ.get("MILLRACE_SEED", "1")), int(os.environ.get("MILLRACE_ROUNDS", "2"))
BROKERS = 4
EAGER = {"segment.ms": "300", "delete.retention.ms": "0", "min.cleanable.dirty.ratio": "0"}
IDS_OF_A_STEP = 12  # that are acknowledged during each fault, and again after it
PAUSE_SECONDS = 0.1  # between the turns of a client
NO_SUBJECT, NO_SCHEMA, ALREADY_DELETED = 40401, 40403, 40404


def attempt(broker, method, target, **body):
    """Returns the code and the JSON, or None after a failure that clients retry."""
    try:
        code, answer = broker.rest.call(method, target, **body)
    except (OSError, http.client.HTTPException):
        return None
    return (code, answer) if code < 50000 else None


def insist(broker, method, target, **body):
    return until(lambda: attempt(broker, method, target, **body), lambda: f"an answer to {target}\n{broker.log()}", pause_seconds=PAUSE_SECONDS)


class Faults(RegistryTest):
    def setUp(self):
        self.prepare_cluster(BROKERS, broker_session_timeout_ms=2000, replica_lag_time_max_ms=3000, log_cleaner_backoff_ms=200)
        ports, targets = [int(one.properties["millrace_rpc_listener"].split(":")[1]) for one in self.brokers], free_ports(BROKERS)
        for broker, port, target in zip(self.brokers, ports, targets, strict=True):
            broker.properties.update(millrace_rpc_listener=f"127.0.0.1:{target}", millrace_rpc_advertised_listener=f"127.0.0.1:{port}")
        self.network = RpcNetwork(ports, targets, lambda: [one.process and one.process.pid for one in self.brokers])
        self.addCleanup(self.network.close)
        self.assertIsNone(Kafka(self.cluster.start().bootstrap).create("_schemas", EAGER))
        self.random, self.ended, self.clients = random.Random(SEED), threading.Event(), []
        self.names = {}  # by acknowledged ID; each schema has a subject of its own
        self.hidden, self.doomed, self.removed = set(), set(), set()  # IDs; "doomed" from the first request for the removal
        self.reads = collections.Counter()

    def register(self, broker, name):
        code, entry = insist(broker, "POST", f"/subjects/{name}/versions", schema=record(name))
        self.assertEqual(code, 200, entry)
        self.assertEqual(self.names.setdefault(entry["id"], name), name, f"ID {entry['id']} was given out twice")
        return entry["id"]

    def delete(self, broker, number, is_permanent):
        path = f"/subjects/{self.names[number]}"
        self.assertIn(insist(broker, "DELETE", path)[0], (200, ALREADY_DELETED), path)
        self.hidden.add(number)
        if is_permanent:
            self.doomed.add(number)
            self.assertIn(insist(broker, "DELETE", path + "?permanent=true")[0], (200, NO_SUBJECT), path)
            self.removed.add(number)

    def write(self, index, choices):
        for turn in itertools.takewhile(lambda _: not self.ended.wait(PAUSE_SECONDS), itertools.count()):
            number = self.register(self.brokers[index], f"At{index}Turn{turn}")
            if choices.random() < 0.4:
                self.delete(self.brokers[index], number, is_permanent=choices.random() < 0.7)

    def read(self, index, choices):
        while not self.ended.wait(PAUSE_SECONDS):
            known = list(self.names)
            number = known[-1] if choices.random() < 0.7 else choices.choice(known)
            name = self.names[number]
            target = choices.choice([f"/schemas/ids/{number}", f"/schemas/ids/{number}?subject={name}", f"/subjects/{name}/versions/1?deleted=true"])
            code, entry = attempt(self.brokers[index], "GET", target) or (None, None)
            self.reads[code] += 1
            if code == 200:
                self.assertEqual((entry["schema"], entry.get("id", number)), (record(name), number), f"{target} at broker {index}")
            elif code:
                self.assertTrue(number in self.doomed and code in (NO_SUBJECT, NO_SCHEMA), f"{target} at broker {index}: {entry}")

    def wait_for_ids(self):
        wanted = len(self.names) + IDS_OF_A_STEP
        until(lambda: len(self.names) >= wanted or any(one.done() for one in self.clients), lambda: f"registrations {self.cluster.logs()}")
        for client in self.clients:
            if client.done():
                client.result()

    def ask(self, api, version, **fields):
        with Connection(self.brokers[0].bootstrap) as connection:
            return connection.ask(api, version, **fields)

    def settled_leader(self):
        def find():
            partition, = self.ask("Metadata", 12, Topics=[{"Name": "_schemas"}])["Topics"][0]["Partitions"]
            return len(partition["IsrNodes"]) == len(partition["ReplicaNodes"]) == 3 and partition["LeaderId"] >= 0 and partition

        return until(find, lambda: f"three replicas are in sync {self.cluster.logs()}", pause_seconds=PAUSE_SECONDS)["LeaderId"]

    def kill(self, index):
        self.brokers[index].kill()
        self.wait_for_ids()
        self.brokers[index].start()

    def stop(self, index):
        self.assertEqual(self.brokers[index].stop(), 0, self.brokers[index].log())
        self.wait_for_ids()
        self.brokers[index].start()

    def pause(self, index):
        self.brokers[index].process.send_signal(signal.SIGSTOP)
        try:
            self.wait_for_ids()
        finally:
            self.brokers[index].process.send_signal(signal.SIGCONT)

    def cut(self, index):
        self.network.cut(index)
        try:
            self.wait_for_ids()
        finally:
            self.network.heal()

    def move_away(self, index):
        replicas = self.random.sample([one for one in range(BROKERS) if one != index], 3)
        topics = [{"Name": "_schemas", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}]

        def is_accepted():
            answer = self.ask("AlterPartitionReassignments", 0, TimeoutMs=5000, Topics=topics)
            return answer["ErrorCode"] == 0 and answer["Responses"][0]["Partitions"][0]["ErrorCode"] == 0

        until(is_accepted, "the reassignment is accepted", pause_seconds=PAUSE_SECONDS)

    def move_and_kill(self, index):
        self.move_away(index)
        self.kill(index)

    def assert_all_agree(self):
        expected = [(number, name, record(name), number in self.hidden) for number, name in sorted(self.names.items()) if number not in self.removed]
        for index, broker in enumerate(self.brokers):
            found = insist(broker, "GET", "/schemas?deleted=true")[1]
            self.assertEqual(sorted((one["id"], one["subject"], one["schema"], one["deleted"]) for one in found), expected, f"at broker {index}")

    def remove_the_highest_id(self):
        number, kafka = self.register(self.brokers[0], "Highest"), Kafka(self.cluster.bootstrap)
        self.delete(self.brokers[0], number, is_permanent=True)

        def is_compacted():
            self.assertEqual(insist(self.brokers[0], "GET", f"/schemas/ids/{number}")[0], NO_SCHEMA)  # Its marker rolls the log.
            return not any(b"Highest" in key for key, _ in kafka.read("_schemas"))

        until(is_compacted, "all records of the highest ID are gone", pause_seconds=PAUSE_SECONDS)
        return number

    def test_no_id_is_given_twice_or_denied(self):
        self.register(self.brokers[0], "First")
        faults = [self.kill, self.stop, self.pause, self.cut, self.move_away, self.move_and_kill] * ROUNDS
        self.random.shuffle(faults)
        roles = list(itertools.product((self.write, self.read, self.read), range(BROKERS)))
        with ThreadPoolExecutor(len(roles)) as pool:
            try:
                self.clients = [pool.submit(work, index, random.Random(self.random.random())) for work, index in roles]
                for fault in faults:
                    leader = self.settled_leader()
                    index = self.random.choice([leader, leader, self.random.randrange(BROKERS)])
                    print(f"seed {SEED}: {fault.__name__} {index}, with leader {leader} and {len(self.names)} IDs", flush=True)
                    fault(index)
                    self.wait_for_ids()
            finally:
                self.ended.set()
        for client in self.clients:
            client.result()
        self.assert_all_agree()

        highest = self.remove_the_highest_id()
        for broker in self.brokers:
            self.assertIsNone(broker.process.poll(), broker.log())
            broker.kill()
        self.cluster.start()
        self.assertGreater(self.register(self.brokers[-1], "Last"), highest)
        self.assert_all_agree()
        print(f"seed {SEED}: {len(self.names)} IDs, of which {len(self.removed)} were removed; reads by code: {dict(self.reads)}")


if __name__ == "__main__":
    unittest.main()
