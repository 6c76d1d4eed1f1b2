"""Compares the registry's parsers and verdicts with Apache Avro for Java, Python's jsonschema and protoc's generated code."""

import base64
import collections
import importlib
import json
import os
import pathlib
import subprocess
import unittest

from tests.support import harness, java
from tests.schemas.schema_oracles.avro_pairs import AvroPair
from tests.schemas.schema_oracles.json_pairs import JsonPair

harness.use_newer_clients()
import jsonschema
from google.type import money_pb2

ORACLES = pathlib.Path(__file__).resolve().parent / "schema_oracles"
PAIRS = int(os.environ.get("MILLRACE_SCHEMA_PAIRS", 100_000))
SECONDS_MAX = 900


def answers(lines, command=(harness.BINARIES.parent / "tests/schema_pairs",)):
    given = "".join(json.dumps(line) + "\n" for line in lines).encode()
    return [json.loads(line) for line in subprocess.run(command, input=given, stdout=subprocess.PIPE, check=True, timeout=SECONDS_MAX).stdout.splitlines()]


def definitions(node, space=""):
    """Yields the namespace and name of each named Avro type, and whether its fields use that name."""
    if isinstance(node, dict) and node.get("type") in ("record", "enum", "fixed"):
        qualifier, _, name = node["name"].rpartition(".")
        space = qualifier or node.get("namespace", space)
        yield space, name, f'"{name}"' in json.dumps(node.get("fields")).replace(f'"name": "{name}"', "")
    for child in node.values() if isinstance(node, dict) else node if isinstance(node, list) else []:
        yield from definitions(child, space)


def fault_of_java(pair, error):
    """Avro 1.12.1 does not know a record until its end. Returns the consequence that this pair meets, if any."""
    if error.endswith("Schema fields not set yet"):
        return "Java cannot check a default against an enclosing record"
    for text in pair[1:]:
        types = list(definitions(json.loads(text)))
        if "Undefined schema: " in error and ("", error.rpartition(".")[2], True) in types:
            return "Java does not find an enclosing record without a namespace"
        if {name for space, name, is_recursive in types if space and is_recursive} & {name for space, name, _ in types if not space}:
            return "Java takes a type without a namespace for an enclosing record"
    return None


class SchemaFormats(unittest.TestCase):
    def expect_none(self, differences):
        if differences:
            self.fail(f"{len(differences)} differences; the shortest:\n" + "\n\n".join(sorted(differences, key=len)[:8]))

    def test_avro_agrees_with_java(self):
        # Random changes make some schemas invalid. Those pairs are compared too, but do not count.
        pairs = [["AVRO", *AvroPair(seed).texts()] for seed in range(PAIRS * 5 // 4)]
        of_java = answers(pairs, ["java", *java.OPTIONS, "-Dslf4j.internal.verbosity=ERROR", "-cp", java.class_path(ORACLES), ORACLES / "AvroPairs.java"])
        differences = []
        for seed, (pair, ours, theirs) in enumerate(zip(pairs, answers(pairs), of_java, strict=True)):
            key = next((key for key in ("verdict", "reader", "writer") if ours.get(key) != theirs.get(key)), None)
            if key and ours["verdict"] != "invalid" and (fault := fault_of_java(pair, theirs.get("error", ""))):
                theirs["verdict"] = fault
            elif key:
                differences.append(f"seed {seed}: {pair}\nours: {ours[key]} {ours.get('error', '')}\nJava: {theirs[key]} {theirs.get('error', '')}")
        verdicts = collections.Counter(one["verdict"] for one in of_java)
        print(dict(verdicts))
        self.expect_none(differences)
        self.assertGreaterEqual(verdicts["compatible"] + verdicts["incompatible"], PAIRS)
        self.assertGreater(min(verdicts["compatible"], verdicts["incompatible"]), PAIRS // 4)

    def test_compatible_json_schemas_accept_the_documents_of_their_writers(self):
        makers = [JsonPair(seed) for seed in range(PAIRS // 5)]
        pairs = [["JSON", *maker.texts()] for maker in makers]
        counts, differences = collections.Counter(), []
        for seed, (maker, pair, ours) in enumerate(zip(makers, pairs, answers(pairs), strict=True)):
            counts[ours["verdict"]] += 1
            if ours["verdict"] != "compatible":
                continue
            reader, writer = (jsonschema.Draft202012Validator(json.loads(text)) for text in pair[1:])
            documents = list(filter(writer.is_valid, (maker.document() for _ in range(40))))
            counts["documents"] += len(documents)
            differences += [f"seed {seed}: {json.dumps(one)}\nreader: {pair[1]}\nwriter: {pair[2]}" for one in documents if not reader.is_valid(one)][:1]
        print(dict(counts))
        self.expect_none(differences)
        self.assertEqual(counts["invalid"], 0)
        self.assertGreater(counts["compatible"], len(pairs) // 4)
        self.assertGreater(counts["documents"], len(pairs))

    def test_protobuf_texts_equal_the_descriptors_of_generated_code(self):
        def encoded(file):
            return base64.b64encode(file.serialized_pb).decode()

        def references(file):
            return [word for one in file.dependencies for word in (*references(one), one.name, encoded(one))]

        packages = pathlib.Path(money_pb2.__file__).parents[2]
        pairs = {}
        for source in sorted(packages.glob("google/**/*.proto")):
            name = ".".join(source.relative_to(packages).with_suffix("").parts) + "_pb2"
            file = importlib.import_module(name).DESCRIPTOR
            pairs[name] = ["PROTOBUF", source.read_text(), encoded(file), *references(file)]
        print(f"{len(pairs)} files")
        self.assertGreater(len(pairs), 50)
        self.expect_none([f"{name}: {ours.get('error')}" for name, ours in zip(pairs, answers(pairs.values()), strict=True)
                          if ours["verdict"] != "compatible" or not ours["equal"] or not ours["writer"].startswith("syntax")])


if __name__ == "__main__":
    unittest.main()
