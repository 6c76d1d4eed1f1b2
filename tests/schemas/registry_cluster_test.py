"""The promises of the schema registry on several brokers, through a crash and a network partition."""

import unittest
from concurrent.futures import ThreadPoolExecutor, wait

from tests.schemas.support import Kafka, RegistryTest, record

from confluent_kafka.admin import NewTopic
from tests.support.harness import free_ports, until
from tests.support.messages import Connection
from tests.support.rpc_network import RpcNetwork


def patiently(broker, method, target, **body):
    """Repeats a request after a server's error, as clients do."""
    def answer():
        code, found = broker.rest.call(method, target, **body)
        return code < 50000 and (code, found)

    return until(answer, lambda: f"an answer to {target}\n{broker.log()}")


class Replicated(RegistryTest):
    def register(self, broker, name, readers):
        code, entry = patiently(broker, "POST", f"/subjects/{name}/versions", schema=record(name))
        self.assertEqual(code, 200, entry)
        self.assertEqual(self.names.setdefault(entry["id"], name), name, "an ID was given out twice")
        for reader in readers:
            self.assertEqual(patiently(reader, "GET", f"/schemas/ids/{entry['id']}")[1].get("schema"), record(name))
        return entry["id"]

    def start_with_network(self, count, **properties):
        self.prepare_cluster(count, **properties)
        ports, targets = [int(one.properties["millrace_rpc_listener"].split(":")[1]) for one in self.brokers], free_ports(count)
        for broker, port, target in zip(self.brokers, ports, targets, strict=True):
            broker.properties.update(millrace_rpc_listener=f"127.0.0.1:{target}", millrace_rpc_advertised_listener=f"127.0.0.1:{port}")
        network = RpcNetwork(ports, targets, lambda: [one.process and one.process.pid for one in self.brokers])
        self.addCleanup(network.close)
        self.names = {}
        return network, Kafka(self.cluster.start().bootstrap), self.enterContext(ThreadPoolExecutor(6))

    def test_a_leader_that_was_replaced_without_knowing_it_gives_no_stale_answer(self):
        network, kafka, pool = self.start_with_network(4)
        self.assertIsNone(kafka.outcome(kafka.admin.create_topics([NewTopic("_schemas", 1, replica_assignment=[[3, 0, 1]])])))
        new, old = self.brokers[0], self.brokers[3]
        self.register(new, "First", [old])
        network.cut(3)
        with Connection(new.bootstrap) as connection:
            connection.ask("AlterPartitionReassignments", 0, TimeoutMs=9000, Topics=[{"Name": "_schemas", "Partitions": [{"Replicas": [0, 1]}]}])
        self.register(new, "Second", [])
        patiently(new, "DELETE", "/subjects/First")
        answers = [pool.submit(patiently, old, "GET", "/schemas/ids/2"), pool.submit(patiently, old, "GET", "/subjects/Second/versions/latest"),
                   pool.submit(patiently, old, "POST", "/subjects/First/versions", schema=record("First"))]
        self.assertEqual(wait(answers, 0.5).done, set())
        network.heal()
        self.assertEqual([(one.result()[0], one.result()[1].get("version")) for one in answers], [(200, None), (200, 1), (200, 2)])

    def test_ids_are_unique_and_every_broker_serves_them(self):
        network, kafka, pool = self.start_with_network(3, broker_session_timeout_ms=2000)
        list(pool.map(lambda i: self.register(self.brokers[i % 3], f"First{i}", self.brokers), range(18)))

        until(lambda: len(kafka.partition().isrs) == 3, "all replicas are in sync")
        cut = self.brokers[kafka.partition().leader]
        others = [one for one in self.brokers if one is not cut]
        network.cut(self.brokers.index(cut))
        stranded = pool.submit(self.register, cut, "Stranded", self.brokers)
        newest = self.register(others[0], "During", others)
        patiently(others[0], "POST", "/subjects/:.c:t/versions", schema='"int"')
        in_context = pool.submit(patiently, cut, "GET", "/schemas/ids/1?subject=t")
        asked = pool.submit(patiently, cut, "GET", f"/schemas/ids/{newest}")
        self.assertEqual(cut.rest.get(f"/subjects/{self.names[1]}/versions/1")["id"], 1, "known schemas need no leader")
        self.assertEqual(cut.rest.get("/schemas/ids/1/subjects"), [self.names[1]])
        self.assertFalse(stranded.done() or asked.done())
        network.heal()
        self.assertEqual(asked.result()[1].get("schema"), record("During"))
        self.assertEqual(in_context.result()[1].get("schema"), '"int"')
        stranded.result()

        until(lambda: len(kafka.partition().isrs) == 3, "all replicas are in sync")
        crashed = self.brokers[kafka.partition().leader]
        crashed.kill()
        others = [one for one in self.brokers if one is not crashed]
        removed = self.register(others[0], "Removed", others)
        for query in ("", "?permanent=true"):
            patiently(others[0], "DELETE", "/subjects/Removed" + query)
        crashed.start()
        del self.names[removed]
        for broker in self.brokers:
            self.assertEqual({one["id"]: one["subject"] for one in patiently(broker, "GET", "/schemas")[1]}, self.names)
            self.assertEqual(patiently(broker, "GET", f"/schemas/ids/{removed}")[0], 40403)


if __name__ == "__main__":
    unittest.main()
