"""The REST API of the schema registry on one broker."""

import base64
import json
import select
import socket
import unittest

from tests.schemas.support import RegistryTest, record, subject_path

from google.protobuf.descriptor_pb2 import FileDescriptorProto

PROTO = 'syntax = "proto3";\n'
MONEY = [{"name": "Money", "subject": "money", "version": 1}]
ORDER = record("Order", {"name": "total", "type": "Money"})


class Api(RegistryTest):
    def setUp(self):
        self.start()

    def test_spellings_of_an_avro_schema_are_one_schema(self):
        first = self.rest.register("a", '{"type":"string"}')
        self.assertEqual(self.rest.register("b", ' "string"\r\n'), first)
        self.assertEqual(self.rest.get(f"/schemas/ids/{first}"), {"guid": "095d71cf-1255-6b9d-5e33-0ad575b3df5d", "schemaType": "AVRO", "schema": '"string"'})
        self.assertEqual(self.rest.get(f"/schemas/ids/{first}/subjects"), ["a", "b"])
        inner = {"type": "fixed", "name": "Inner", "size": 1}
        short, redundant = (record("R", {"name": "f", "type": one}, namespace="n") for one in (inner, {**inner, "namespace": "n"}))
        second = self.rest.register("c", redundant)
        self.assertEqual({self.rest.ok("POST", "/subjects/c", schema=one)["id"] for one in (short, redundant)}, {second})

    def test_invalid_schemas_are_refused_and_create_no_topic(self):
        enum = {"type": "enum", "name": "E", "symbols": ["A"]}
        self.assertEqual(self.rest.offer("a", record("R", {"name": "x", "type": enum}, {"name": "y", "type": enum}))[0], 42201)
        self.assertEqual(self.rest.offer("a", ORDER, references=MONEY)[0], 42201)
        self.assertEqual(self.rest.offer("a", '"int"', schemaType="XML")[0], 42201)
        self.assertEqual(self.rest.offer("a", '"int"' + " " * (1 << 20))[0], 42209)
        self.assertIn(self.rest.offer("a", PROTO + "message A{" * 40_000 + "}" * 40_000, schemaType="PROTOBUF")[0], (42201, 42209))
        for subject in ("a\nb", "__GLOBAL", "x" * 2000, ":.context:"):
            self.assertEqual(self.rest.offer(subject, '"int"')[0], 42208, subject)
        self.assertEqual(self.rest.code("GET", "/schemas/ids/1"), 40403)
        self.assertNotIn("_schemas", self.kafka.admin.list_topics().topics)

    def test_protobuf_keeps_its_text_and_normalization_ignores_the_order_of_fields(self):
        text = PROTO + 'import "google/protobuf/timestamp.proto";\n// Z\nmessage Z { google.protobuf.Timestamp t = 2;  int32 a = 1; }\nmessage A {}'
        number = self.rest.register("p", text, schemaType="PROTOBUF")
        self.assertEqual(self.rest.send("GET", f"/schemas/ids/{number}/schema"), (200, text.encode()))
        orders = ("int32 a = 1; int32 b = 2;", "int32 b = 2; int32 a = 1;")
        self.assertEqual(len({self.rest.register("q", f"{PROTO}message M {{{one}}}", "?normalize=True", schemaType="PROTOBUF") for one in orders}), 1)

    def test_protobuf_with_references_is_served_serialized_and_subjects_may_have_slashes(self):
        path = subject_path("a/b.proto")
        self.rest.register("a/b.proto", PROTO + "message B {}", schemaType="PROTOBUF")
        given = {"schema": PROTO + 'import "a/b.proto"; message A { B b = 1; }', "schemaType": "PROTOBUF",
                 "references": [{"name": "a/b.proto", "subject": "a/b.proto", "version": -1}]}
        entry = self.rest.ok("POST", "/subjects/a/versions", **given)
        for target in (f"/schemas/ids/{entry['id']}", f"/schemas/guids/{entry['guid']}", "/subjects/a/versions/1"):
            found = self.rest.get(target + "?format=serialized")
            self.assertEqual((found["schemaType"], found["references"][0]["version"]), ("PROTOBUF", 1))
            self.assertEqual(FileDescriptorProto.FromString(base64.b64decode(found["schema"])).dependency, ["a/b.proto"])
        looked_up = self.rest.ok("POST", "/subjects/a", **{**given, "schema": found["schema"]})
        self.assertEqual({one["schemaType"] for one in (entry, looked_up, *self.rest.get("/schemas"))}, {"PROTOBUF"})
        self.assertEqual(self.rest.get(path + "/versions/latest/referencedby"), [entry["id"]])
        self.assertFalse(self.rest.ok("POST", f"/compatibility{path}/versions", schema='"int"')["is_compatible"])
        self.rest.ok("PUT", "/config/a%2Fb.proto", compatibility="NONE")
        self.rest.ok("PUT", "/mode/a%2Fb.proto", mode="READWRITE")
        self.assertEqual([self.rest.purge(subject) for subject in ("a", "a/b.proto")], [[1], [1]])
        self.assertEqual([self.rest.code("GET", f"/{kind}/a%2Fb.proto") for kind in ("config", "mode")], [40408, 40409])

    def test_json_schemas_may_be_recursive_and_are_never_fetched(self):
        tree = json.dumps({"type": "object", "properties": {"child": {"$ref": "#"}}})
        self.rest.register("tree", tree, schemaType="JSON")
        self.assertTrue(self.rest.ok("POST", "/compatibility/subjects/tree/versions/1", schema=tree, schemaType="JSON")["is_compatible"])
        with socket.create_server(("127.0.0.1", 0)) as mock:
            self.assertEqual(self.rest.offer("far", json.dumps({"$ref": f"http://127.0.0.1:{mock.getsockname()[1]}/a.json"}), schemaType="JSON")[0], 42201)
            self.assertEqual(select.select([mock], [], [], 0)[0], [])

    def test_a_new_json_property_is_refused_with_both_remedies(self):
        old, new = (json.dumps({"type": "object", "properties": {name: {"type": "string"} for name in names}}) for names in (["a"], ["a", "email"]))
        self.rest.register("j", old, schemaType="JSON")
        code, answer = self.rest.offer("j", new, schemaType="JSON")
        self.assertEqual(code, 409)
        for word in ("email", "additionalProperties", "LENIENT"):
            self.assertIn(word, answer["message"])
        self.rest.ok("PUT", "/config/j", compatibilityPolicy="LENIENT")
        self.assertEqual(self.rest.register("j", new, schemaType="JSON"), 2)

    def test_each_level_compares_its_versions_in_its_directions(self):
        self.rest.ok("PUT", "/config", compatibility="none")
        for kind in ('"string"', '"long"'):
            self.rest.register("s", kind)
        offers = ('"int"', '["long"]', '["long","string"]')
        for level, verdicts in {"NONE": "yyy", "BACKWARD": "nyy", "BACKWARD_TRANSITIVE": "nny", "FORWARD": "yyn", "FORWARD_TRANSITIVE": "nnn",
                                "FULL": "nyn", "FULL_TRANSITIVE": "nnn"}.items():
            self.assertEqual(self.rest.ok("PUT", "/config/s", compatibility=level), {"compatibility": level})
            self.assertEqual("".join("ny"[self.rest.ok("POST", "/compatibility/subjects/s/versions", schema=one)["is_compatible"]] for one in offers), verdicts)
        self.assertEqual(self.rest.register("s", '"string"'), 1, "a registered version needs no check")
        self.assertEqual(self.rest.ok("DELETE", "/config/s"), {"compatibilityLevel": "FULL_TRANSITIVE"})
        self.assertEqual(self.rest.get("/config/s?defaultToGlobal=true"), {"compatibilityLevel": "NONE"})
        self.assertEqual(self.rest.code("PUT", "/config", compatibility="SIDEWAYS"), 42203)
        self.assertEqual([self.rest.code("POST", f"/compatibility/subjects/new/versions/{one}", schema='"int"') for one in ("latest", 1)], [200, 40402])
        self.assertFalse(self.rest.ok("POST", "/compatibility/subjects/s/versions?verbose=true", schema="{")["is_compatible"])

    def test_deletion_is_soft_first_and_respects_references(self):
        money, order = self.rest.register("money", record("Money")), self.rest.register("order", ORDER, references=MONEY)
        self.assertEqual(self.rest.ok("POST", "/subjects/order", schema=record("Order", {"name": "total", "type": json.loads(record("Money"))}))["id"], order)
        steps = [("money", 42206), ("order?permanent=true", 40405), ("order/versions/1?permanent=true", 40407), ("order/versions/2", 40402),
                 ("order/versions/latest", 200), ("order/versions/1", 40406), ("order", 40404), ("money", 200), ("money?permanent=true", 42206), ("x", 40401)]
        self.assertEqual([(target, self.rest.code("DELETE", "/subjects/" + target)) for target, _ in steps], steps)
        self.assertEqual((self.rest.get("/subjects"), self.rest.get("/subjects?deletedOnly=true&offset=1&limit=1")), ([], ["order"]))
        self.assertEqual(self.rest.get(f"/schemas/ids/{order}")["references"], MONEY)
        self.assertEqual(self.rest.offer("order", ORDER, references=MONEY)[0], 42201)
        self.rest.ok("DELETE", "/subjects/order?permanent=true")
        self.assertEqual(self.rest.code("GET", f"/schemas/ids/{order}"), 40403)
        self.assertEqual((self.rest.register("money", record("Money")), self.rest.get("/subjects/money/versions?deleted=true")), (money, [2]))

    def test_modes_and_the_ranges_of_ids_and_versions(self):
        self.rest.register("a", '"int"')
        self.assertEqual(self.rest.offer("b", '"long"', id=7)[0], 42205)
        self.rest.ok("PUT", "/mode", mode="READONLY")
        self.assertEqual([self.rest.offer("a", '"int"')[0], self.rest.offer("a", '"long"')[0], self.rest.code("DELETE", "/subjects/a")], [200, 42205, 42205])
        self.assertEqual([self.rest.code("PUT", target, mode="IMPORT") for target in ("/mode", "/mode?force=true")], [42205, 200])
        self.assertEqual({self.rest.offer("b", '"long"', id=number)[0] for number in (None, 0, 1, -5, 1 << 31, 1.5)}, {42205})
        self.assertEqual({self.rest.offer("b", '"long"', id=7, version=1 << 31)[0], self.rest.code("GET", "/subjects/a/versions/0")}, {42202})
        self.assertEqual(self.rest.offer("a", '"long"', id=7, version=1)[0], 42205)
        highest = self.rest.register("b", "not { Avro", id=(1 << 31) - 1, version=5)
        self.assertEqual(self.rest.ok("POST", "/subjects/b", schema="not { Avro")["id"], highest)
        self.rest.ok("DELETE", "/mode")
        self.assertEqual([self.rest.offer(subject, '"long"')[0] for subject in ("c", ":.other:c")], [42205, 200])

    def test_contexts_have_their_own_ids_and_settings(self):
        self.assertEqual([self.rest.register(":.:a", '"int"'), self.rest.register(":.eu:money", record("Money"))], [1, 1])
        self.assertEqual(self.rest.ok("POST", "/contexts/.eu/subjects/order/versions", schema=ORDER, references=MONEY)["id"], 2)
        targets = ("/schemas/ids/1", "/schemas/ids/1?subject=unknown", "/schemas/ids/1?subject=money", "/contexts/.eu/schemas/ids/1")
        self.assertEqual([self.rest.get(one)["schema"] for one in targets], ['"int"'] * 2 + [record("Money")] * 2)
        self.assertEqual((self.rest.get("/contexts"), self.rest.get("/subjects?subjectPrefix=:*:m")), ([".", ".eu"], [":.eu:money"]))
        self.rest.ok("PUT", "/config", compatibility="FULL")
        self.rest.ok("PUT", "/config/:.__GLOBAL:", compatibility="NONE")
        self.assertEqual([self.rest.get(f"/config/{one}?defaultToGlobal=true")["compatibilityLevel"] for one in ("a", ":.eu:order")], ["FULL", "NONE"])
        self.assertEqual(self.rest.get("/contexts?contextPrefix=.e"), [".eu"])
        self.assertEqual([self.rest.code("DELETE", f"/contexts/{one}") for one in (".eu", ".empty")], [42211, 200])
        self.rest.ok("PUT", "/config/cash", alias=":.eu:money")
        self.assertEqual(self.rest.get("/subjects/cash/versions/1")["subject"], ":.eu:money")

    def test_metadata_and_rules_are_kept_inherited_and_merged(self):
        rules = {"domainRules": [{"name": "positive", "kind": "CONDITION", "mode": "WRITE", "type": "CEL", "expr": "true"}]}
        first = self.rest.register("a", record("R"), metadata={"properties": {"major": "1"}}, ruleSet=rules)
        self.assertEqual(self.rest.register("a", record("R")), first)
        self.assertNotEqual(self.rest.register("b", record("R")), first)
        self.rest.ok("PUT", "/config/a", compatibilityGroup="major", overrideMetadata={"properties": {"owner": "shop"}})
        second = self.rest.offer("a", record("R", "x"))[1]
        self.assertEqual((second["metadata"], second["ruleSet"]), ({"properties": {"major": "1", "owner": "shop"}}, rules))
        self.assertEqual(self.rest.offer("a", '"int"')[0], 409)
        self.assertEqual({self.rest.offer("a", '"int"', metadata={"properties": {"major": "2"}})[1]["version"] for _ in range(2)}, {3})

    def test_unusual_requests_get_the_error_object(self):
        self.assertEqual(self.rest.call("GET", "/associations/resources/-/t"), (404, {"error_code": 404, "message": "HTTP 404 Not Found"}))
        self.assertEqual([self.rest.code("PATCH", "/config"), self.rest.code("GET", "/subjects/%ff%1b/versions")], [405, 40401])
        body = json.dumps({"schema": '"int"'})
        for status, data, headers in [(200, iter([body[:5].encode(), body[5:].encode()]), {}), (200, body.encode("utf-8-sig"), {}),
                                      (400, body.encode("utf-16"), {}), (400, "[" * 100_000, {}), (400, "", {}),
                                      (413, "", {"Content-Length": str(5 << 20)}), (415, body, {"Content-Type": "text/plain"})]:
            found, text = self.rest.send("POST", "/subjects/a/versions", data, headers)
            self.assertEqual((found, json.loads(text).get("error_code", 200)), (status, status))


if __name__ == "__main__":
    unittest.main()
