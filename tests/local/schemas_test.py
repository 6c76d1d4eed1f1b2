"""spec.schemaRegistry and KafkaSchemas on the local backend, and `millrace schema` against a secured broker."""

import json
import pathlib
import re
import tempfile
import unittest
import urllib.error
import urllib.request

from tests.support.harness import BINARIES, TOP, WAIT_SECONDS_MAX, Broker, free_ports, run, until

CENTS = {"name": "cents", "type": "long"}
PAYER = {"name": "payer", "type": "string"}
MONEY = 'syntax = "proto3";\nmessage Money {\n\tint64 cents = 1;\n}\n'
ORDER = 'syntax = "proto3";\nimport "money.proto";\nmessage Order { Money total = 1; }\n'


def payment(*fields):
    return json.dumps({"name": "Payment", "type": "record", "fields": fields})


def fetch(url):
    with urllib.request.urlopen(url, timeout=WAIT_SECONDS_MAX) as response:
        return json.load(response)


class CommandTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-schemas-")))
        self.where = []

    def file(self, name, text, encoding="utf-8"):
        (self.folder / name).write_bytes(text.encode(encoding))
        return self.folder / name

    def millrace(self, *words, code=0):
        """Returns the standard output, or the standard error after a failure."""
        done = run(BINARIES / "millrace", *words, *self.where, check=False)
        self.assertEqual(done.returncode, code, done)
        return (done.stderr if code in (1, 2) else done.stdout).decode()

    def schema(self, *words, code=0):
        return json.loads(self.millrace("schema", *words, "-o", "json", code=code))


class Resources(CommandTest):
    def manifest(self, kind, name, **spec):
        return self.file(f"{name}.yaml", json.dumps({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}))

    def cluster(self, **spec):
        return self.manifest("KafkaCluster", "local", storage={"type": "persistent-claim", "size": "1Gi"}, rollout={"canarySeconds": 0}, **spec)

    def declare(self, name, **spec):
        self.millrace("apply", "-f", self.manifest("KafkaSchema", name, clusterRef={"name": "local"}, **spec))

    def status(self, name, reason):
        """Waits until the condition Ready of a KafkaSchema has this reason."""
        def look():
            now = json.loads(self.millrace("describe", "schema", name, "-o", "json"))
            status = now["status"]
            return status["observedGeneration"] == now["metadata"]["generation"] and status["conditions"][0]["reason"] == reason and status
        return until(look, lambda: self.millrace("describe", "schema", name), pause_seconds=0.1)

    def clusters(self):
        return json.loads(self.millrace("local", "status", "-o", "json"))["clusters"]

    def test_schemas_follow_their_manifests_and_outlast_the_registry(self):
        self.where = ["--data-dir", self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-schemas-")) + "/state"]
        self.addCleanup(self.millrace, "local", "down")
        self.cluster(schemaRegistry={})
        self.manifest("KafkaCluster", "other", schemaRegistry={})
        self.file("guide.yaml", re.search(r"```yaml\n(apiVersion.*?)```", (TOP / "docs/guides/schema-resources.md").read_text(), re.S)[1])
        said = self.millrace("local", "up", "-f", self.folder, "--detach")
        url, other = (one["schemaRegistry"] for one in self.clusters())
        self.assertIn(f"The schema registry is at {url}\n", said)
        self.assertEqual((fetch(f"{url}/subjects"), fetch(f"{other}/subjects")), (["payments-value"], []))
        self.millrace("delete", "cluster", "other")
        self.check_changes(url)
        self.check_references(url)

        self.millrace("apply", "-f", self.cluster())
        self.status("payments-value", "RegistryDisabled")
        until(lambda: b"runs no schema registry" in run(BINARIES / "millrace", "schema", "list", *self.where, check=False).stderr, "it is off")
        self.assertIsNone(self.clusters()[0]["schemaRegistry"])
        self.assertRaises(urllib.error.URLError, fetch, url)
        self.millrace("apply", "-f", self.cluster(schemaRegistry={}))
        self.assertEqual(self.status("payments-value", "NotLatest")["latestVersion"], 2)

    def check_changes(self, url):
        self.declare("payments-value", schema=payment(CENTS, PAYER))
        self.assertEqual(self.status("payments-value", "Incompatible")["version"], 1)
        self.assertRegex(self.millrace("why", "local"), "KafkaSchema payments-value +Incompatible .*payer.*default")
        self.declare("payments-value", schema="{")
        self.status("payments-value", "InvalidSchema")
        self.declare("payments-value", schema=payment(CENTS, PAYER), compatibility="FORWARD")
        self.assertEqual(self.status("payments-value", "UpToDate")["id"], fetch(f"{url}/subjects/payments-value/versions/2")["id"])
        self.assertRegex(self.millrace("get", "schemas"), "payments-value +local +yes +UpToDate +2 +2")
        self.declare("payments-value", schema=payment(CENTS))
        self.assertEqual(self.status("payments-value", "NotLatest")["version"], 1)
        self.assertEqual(fetch(f"{url}/config/payments-value?defaultToGlobal=true")["compatibilityLevel"], "BACKWARD")

    def check_references(self, url):
        common = {"type": "PROTOBUF", "deletionPolicy": "Delete", "compatibility": "FULL"}
        self.declare("order", schema=ORDER, references=[{"name": "money.proto", "subject": "types/money"}], **common)
        self.status("order", "WaitingForReference")
        self.declare("money", subject="types/money", schema=MONEY, **common)
        number = self.status("order", "UpToDate")["id"]
        for name in "order", "money":
            self.millrace("delete", "schema", name)
        until(lambda: fetch(f"{url}/subjects") == ["payments-value"], "the subjects are deleted")
        self.assertEqual(fetch(f"{url}/schemas/ids/{number}")["schema"], ORDER)


class Verbs(CommandTest):
    def setUp(self):
        super().setUp()
        self.registry = f"127.0.0.1:{free_ports(1)[0]}"
        self.broker = Broker(millrace_schemas_listener=self.registry, sasl_enabled_mechanisms="SCRAM-SHA-512", super_users="User:admin",
                             millrace_sasl_scram_initial_users="admin=admin-secret,anna=anna-secret",
                             authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        self.broker.properties["listeners"] = f"SASL_PLAINTEXT://{self.broker.bootstrap}"
        self.addCleanup(self.broker.remove)
        self.broker.start()
        self.log_in("admin")

    def log_in(self, user):
        settings = ("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config="
                    f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" password="{user}-secret";\n')
        self.where = ["-b", self.broker.bootstrap, "--command-config", self.file("client.properties", settings)]

    def test_a_subject_is_registered_compared_and_deleted_over_both_transports(self):
        login = self.file("registry.properties", "basic.auth.user.info=admin:admin-secret\n")
        self.check_life_of("payments-value")
        self.where = ["--schema-registry", f"http://{self.registry}"]
        self.assertIn("credentials", self.millrace("schema", "list", code=1))
        self.where += ["--schema-registry-config", login]
        self.check_life_of(":.team:a/b ü")

    def check_life_of(self, subject):
        first, second = self.file("1.avsc", payment(CENTS)), self.file("2.avsc", payment(CENTS, PAYER))
        self.assertRegex(self.millrace("schema", "register", "--subject", subject, first, second, code=1), "2.avsc: .*payer")
        self.assertEqual(self.schema("compatibility", subject, "--set", "FORWARD"), {"subject": subject, "compatibility": "FORWARD", "inherited": False})
        rows = self.schema("register", f"{subject}={first}", f"{subject}={second}")
        self.assertEqual([(row["result"], row["version"]) for row in rows], [("unchanged", 1), ("created", 2)])
        self.assertEqual(self.schema("list"), [{"subject": subject, "type": "AVRO", "version": 2, "id": 2, "deleted": False}])
        self.assertEqual(self.schema("compatibility", subject, "--unset"), {"subject": subject, "compatibility": "BACKWARD", "inherited": True})
        self.assertEqual(self.schema("get", subject, "--id", "2")["subjects"], [{"subject": subject, "version": 2}])
        self.assertRegex(self.millrace("schema", "diff", subject), r'\n\+ +"name": "payer"')
        self.assertTrue(self.schema("diff", subject, "--file", second)["equal"])
        self.millrace("schema", "delete", subject, "--permanent", code=1)
        self.assertEqual(self.schema("delete", subject, "--version", "2")["versions"], [2])
        self.assertEqual(self.schema("delete", subject)["versions"], [1])
        self.assertEqual([row["deleted"] for row in self.schema("list", "--deleted")], [True])
        self.schema("delete", subject, "--permanent")

    def test_check_reports_on_every_file_and_registers_none(self):
        self.schema("register", self.file("pay.avsc", payment(CENTS)), self.file("money.proto", MONEY))
        good = [self.file("pay.avsc", payment(CENTS, {**PAYER, "default": ""}), "utf-16"), self.file("note.schema.json", "{}"),
                self.file("money.proto", MONEY.replace("\n", "\r\n"), "utf-8-sig")]
        self.assertEqual([row["result"] for row in self.schema("check", *good)], ["compatible", "new", "unchanged"])
        bad, order = self.file("bad.avsc", payment(PAYER)), self.file("order.proto", ORDER)
        rows = self.schema("check", f"pay={bad}", f"pay={self.file('cut.avsc', '{')}", order, good[0], code=3)
        self.assertEqual([row["result"] for row in rows], ["incompatible", "invalid", "invalid", "compatible"])
        self.assertRegex(self.millrace("schema", "check", f"pay={bad}", code=3), "incompatible with subject pay\n  - .*payer.*default")
        self.assertIn("version 7 of subject money", self.millrace("schema", "check", order, "--reference", "money.proto=money@7", code=3))
        self.assertEqual([(row["subject"], row["version"]) for row in self.schema("list")], [("money", 1), ("pay", 1)])
        [row] = self.schema("register", "--reference", "money.proto=money", order)
        self.assertEqual(self.schema("get", "money")["referencedBy"], [row["id"]])
        self.assertEqual(self.millrace("schema", "get", "money"), MONEY)

    def test_mistakes_are_found_before_any_change(self):
        good = self.file("good.avsc", '"string"')
        for words, why in (([self.file("a.txt", "{}")], "--type"), ([self.file("b.avsc", "\n")], "is empty"), ([self.folder / "c.avsc"], "c.avsc"),
                           ([self.file("d.avsc", '"ü"', "latin-1")], "not UTF-8"), ([self.file("e.avsc", " " * 2**21)], "more than"),
                           ([f"={good}"], "needs a subject"), (["--reference", "a=b@-1"], "NAME=SUBJECT")):
            self.assertIn(why, self.millrace("schema", "register", good, *words, code=2))
        self.assertIn("--global", self.millrace("schema", "compatibility", "--set", "NONE", code=2))
        self.assertEqual(self.schema("list"), [])

    def test_the_acls_of_a_topic_apply_to_its_subjects(self):
        own, foreign = self.file("orders-value.avsc", '"string"'), self.file("salaries-value.avsc", '"long"')
        self.schema("register", foreign)
        self.millrace("acl", "add", "--principal", "User:anna", "--operation", "Write", "--topic", "orders")
        self.log_in("anna")
        self.schema("check", own)
        self.schema("register", own)
        self.assertEqual(self.schema("get", "orders-value")["versions"], [1])
        self.assertEqual([row["subject"] for row in self.schema("list")], ["orders-value"])
        for words in ("check", foreign), ("get", "salaries-value"), ("delete", "orders-value"):
            self.millrace("schema", *words, code=1)


if __name__ == "__main__":
    unittest.main()
