"""The registry takes its largest schemas under a cap on memory, and its metric covers writes."""

import re
import resource
import unittest
from pathlib import Path

from tests.schemas.support import Kafka, RegistryTest, record

from tests.support.harness import until
from tests.support.tiered import metric

GROWTH_MIB_MAX = 192  # for the stored texts, the cache, two parsed schemas, and the parsing of a third
PROTO = 'syntax = "proto3";'


def numbered(pattern, count, separator=""):
    return separator.join(pattern.replace("@", str(number)) for number in range(count))


def shapes(tag):
    """Each has nearly as many elements as a schema may have, of a kind that takes much memory."""
    head = record("R", doc=tag)[:-1]
    yield "AVRO", head + ',"t":[' + numbered("0", 199_000, ",") + "]}"
    yield "AVRO", head + ',"t":[' + numbered('{"a":{}}', 99_000, ",") + "]}"
    yield "JSON", f'{{"title":"{tag}","allOf":[' + numbered('{"not":{}}', 95_000, ",") + "]}"
    yield "JSON", f'{{"title":"{tag}","enum":[' + numbered("@", 160_000, ",") + "]}"
    yield "PROTOBUF", f"{PROTO} message {tag} {{}}" + numbered("message M@{}", 49_000)
    yield "PROTOBUF", f"{PROTO} message {tag} {{}}" + numbered("message M@{map<int32,M@>a=1;}", 14_000)
    yield "PROTOBUF", f"{PROTO} message {tag} {{}}" + "message N{" * 30 + numbered("enum E@{V@=0;}", 6_000) + "}" * 30


class Memory(RegistryTest):
    def test_the_largest_schemas_are_registered_and_compared_under_a_memory_cap(self):
        self.start()

        def kib(name):
            return int(re.search(rf"{name}:\s*(\d+)", Path(f"/proc/{self.broker.process.pid}/status").read_text())[1])

        # The kernel refuses allocations beyond RLIMIT_DATA, which needs no privileges. That limit also counts the whole
        # stacks of threads, whose number depends on the machine, so the cap lies above what the idle broker has mapped.
        cap = (kib("VmData") << 10) + (GROWTH_MIB_MAX << 20)
        resource.prlimit(self.broker.process.pid, resource.RLIMIT_DATA, (cap, cap))
        before = kib("VmHWM")
        for number, ((kind, first), (_, second)) in enumerate(zip(shapes("A"), shapes("B"), strict=True)):
            self.rest.register(f"s{number}", first, schemaType=kind)
            self.assertIn(self.rest.offer(f"s{number}", second, "?normalize=true", schemaType=kind)[0], (200, 409, 42209))
        self.assertLess(kib("VmHWM") - before, GROWTH_MIB_MAX << 10)


class Availability(RegistryTest):
    def test_the_metric_is_zero_while_no_schema_can_be_stored(self):
        self.prepare_cluster(3)
        kafka = Kafka(self.cluster.start().bootstrap)
        first, last = self.brokers[0], self.brokers[2]
        first.rest.register("a", '"int"')
        self.assertIsNone(kafka.configure("_schemas", {"min.insync.replicas": "3"}))
        self.assertEqual(last.stop(), 0)
        until(lambda: first.rest.code("GET", "/subjects") == 200 and metric("schemas_available", first) == 0, "only reads work")
        last.start()
        until(lambda: metric("schemas_available", first) == 1, "the registry is available")
        self.assertEqual(first.rest.get("/v1/metadata/id")["scope"]["clusters"]["kafka-cluster"], kafka.admin.list_topics().cluster_id)


if __name__ == "__main__":
    unittest.main()
