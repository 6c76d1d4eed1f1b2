"""What `why` and the console tell whom about connectors."""

import subprocess
import unittest

from tests.connect.support import BINARIES
from tests.connect.views_test_support import PASSWORD, FixedStatuses


def names(page):
    return sorted(one["name"] for one in page["connectors"])


class Views(FixedStatuses):
    def millrace(self, *words, code=0, given=None):
        place = ("-b", self.broker.bootstrap) if words[0] == "schema" else ("--kubeconfig", self.kubeconfig)
        done = subprocess.run([BINARIES / "millrace", *words, *place], input=given, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def test_why_names_workers_and_connectors_of_all_namespaces(self):
        text = self.millrace("why", "local")
        self.assertRegex(text, "Pod etl-connect-1 +WorkerNotReady .*out of memory.*kubectl describe pod etl-connect-1")
        self.assertRegex(text, "KafkaConnector team/new +NotReconciled")
        self.assertNotRegex(text, f"etl-connect-0|foreign|{PASSWORD}|\x1b")
        self.assertNotIn("\x1b", self.millrace("get", "connectors"))

    def test_installations_without_the_kinds_or_permissions_keep_working(self):
        for status, denied in ((403, ["default", "team"]), (404, [])):
            self.api.status_in = lambda namespace, status=status: status
            self.assertNotIn("Connect", self.millrace("why", "local"))
            page = self.console_of("admin").post("/api/connectors")
            self.assertEqual((names(page), page["denied"]), ([], denied))
        self.assertIn("upgrade", self.millrace("get", "connectors", code=1))
        self.api.status_in = lambda namespace: 200 if namespace == "team" else 403
        self.assertEqual(names(self.console_of("admin").post("/api/connectors")), ["new"])

    def test_the_console_sends_no_configuration(self):
        console = self.console_of("admin")
        for given, expected in (({}, ["archive", "new", "odd", "shop"]), ({"topic": "salaries"}, ["shop"]), ({"name": "foreign"}, []),
                                ({"name": "shop"}, ["shop"]), ({"namespace": "default", "group": "etl"}, ["archive", "odd", "shop"])):
            page = console.post("/api/connectors", given)
            self.assertEqual(names(page), expected)
            self.assertNotIn(PASSWORD, str(page))

    def test_the_acls_of_a_login_apply(self):
        self.console_of("guest").post("/api/connectors", status=403)
        viewer = self.console_of("viewer")
        for given, expected in (({}, ["archive", "new", "odd"]), ({"name": "shop"}, []), ({"topic": "orders"}, ["archive"])):
            page = viewer.post("/api/connectors", given)
            self.assertEqual((names(page), page["hidden"]), (expected, 1))
            self.assertNotIn("salaries", str(page))
        self.assertIn("not authorized", viewer.post("/api/connectors", {"topic": "salaries"}, 400)["message"])

    def test_the_topic_of_the_schema_registry_counts_as_internal(self):
        self.millrace("schema", "register", "--subject", "orders-value", "--type", "avro", "-", given='"string"')
        console = self.console_of("admin")
        self.assertIn("_schemas", [one["name"] for one in console.post("/api/topics", {"internal": "true"})["rows"]])
        self.assertEqual((console.post("/api/overview")["topics"], console.post("/api/topics")["total"]), (2, 2))


if __name__ == "__main__":
    unittest.main()
