"""spec.console and spec.schemaRegistry in a namespace that enforces the restricted Pod Security Standard."""

import base64
import http.client
import json
import socket
import ssl
import unittest

from tests.kubernetes.kubectl import apply, condition, get, kubectl, share_operator, until

from tests.console import console

NAMESPACE = "console"
HOST = "kafka.example.com"  # never resolved
SECONDS_MAX = 180
REQUEST_SECONDS_MAX = 40
KINDS = "deployments,pods,services,secrets,serviceaccounts,roles,rolebindings"
LISTENER = {"name": "login", "port": 9093, "type": "internal", "tls": True, "authentication": [{"type": "scram-sha-512"}]}
CONSOLE = {"hosts": [HOST], "template": {"service": {"spec": {"type": "NodePort"}}}}


def resource(kind, name, **spec):
    apply({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec})


def cluster(**more):
    resource("KafkaCluster", "shop", listeners=[LISTENER], authorization={"enabled": True, "superUsers": ["admin"]}, schemaRegistry={}, **more)


def secret(name, key):
    return base64.b64decode(get("secret", name, NAMESPACE)["data"][key]).decode()


def explain():
    return (kubectl("-n", NAMESPACE, "describe", "kafkaclusters,kafkausers,kafkatopics,kafkagroups,kafkaschemas,pods", check=False)
            + kubectl("-n", NAMESPACE, "logs", "deploy/shop-console", "--tail=20", check=False)
            + kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=20", check=False))


def eventually(look, is_right=bool):
    """Returns the first result of `look` that is right."""
    seen = None

    def attempt():
        nonlocal seen
        seen = look()
        return is_right(seen)
    until(attempt, lambda: f"{explain()}\nlast seen: {seen}", SECONDS_MAX)
    return seen


def settle(kind, name, which="Ready"):
    def is_settled(thing):
        state = condition(thing, which)
        return state.get("status") == "True" and state.get("observedGeneration") == thing["metadata"]["generation"]
    return eventually(lambda: get(kind, name, NAMESPACE), is_settled)


def console_objects():
    return kubectl("-n", NAMESPACE, "get", KINDS, "-l", "millrace.dev/component=console", "-o", "name").split()


class Browser:
    """Reaches a Service through a node port, and verifies its certificate with the cluster's CA."""

    def __init__(self, service="shop-console", host=HOST):
        self.host = host
        self.node = get("pod", "shop-kafka-0", NAMESPACE)["status"]["hostIP"]
        self.port = get("service", service, NAMESPACE)["spec"]["ports"][0]["nodePort"]
        self.tls = ssl.create_default_context(cadata=secret("shop-cluster-ca-cert", "ca.crt"))
        self.headers = {"Origin": f"https://{host}:{self.port}", "Content-Type": "application/json"}

    def send(self, path, body):
        try:
            with socket.create_connection((self.node, self.port), 5) as plain, self.tls.wrap_socket(plain, server_hostname=self.host) as secure:
                secure.settimeout(REQUEST_SECONDS_MAX)
                connection = http.client.HTTPConnection(self.host, self.port)
                connection.sock = secure
                connection.request("POST" if body else "GET", path, body and json.dumps(body), self.headers)
                response = connection.getresponse()
                return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException) as error:
            return 503, {"message": repr(error)}

    def ask(self, path, body=None):
        """Returns the status and the answer. It asks again while the console or the broker is out of reach."""
        return eventually(lambda: self.send(path, body), lambda answer: answer[0] < 500 and answer[0] != 429)

    def log_in(self, user):
        login = {"username": user, "password": secret(f"{user}-kafka", "password")}
        status, answer = self.ask("/api/login", login)
        assert status == 200, answer
        self.headers["Authorization"] = f"Bearer {answer['token']}"
        return self

    def sees_topics(self, *names):
        eventually(lambda: self.ask("/api/topics")[1],
                   lambda answer: {row["name"] for row in answer["rows"] if not row["name"].startswith("__")} == set(names))


class Console(unittest.TestCase):
    def setUp(self):
        share_operator()
        apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.addCleanup(kubectl, "delete", "namespace", NAMESPACE, f"--timeout={SECONDS_MAX}s")
        cluster()
        user = {"clusterRef": {"name": "shop"}, "authentication": LISTENER["authentication"]}
        resource("KafkaUser", "admin", **user)
        resource("KafkaUser", "anna", **user, acls=[{"resource": {"type": "topic", "name": "orders"}, "operations": ["Read"]}])
        resource("KafkaTopic", "orders", clusterRef={"name": "shop"})
        resource("KafkaGroup", "workers", clusterRef={"name": "shop"}, config={"share.delivery.count.limit": 3})
        for kind, name in ("kafkacluster", "shop"), ("kafkauser", "admin"), ("kafkauser", "anna"), ("kafkatopic", "orders"), ("kafkagroup", "workers"):
            settle(kind, name)

    def test_a_console_comes_changes_and_goes_without_a_restart_of_the_broker(self):
        broker = get("pod", "shop-kafka-0", NAMESPACE)["metadata"]["uid"]
        cluster(console=CONSOLE)
        status = settle("kafkacluster", "shop", "ConsoleReady")["status"]
        self.assertEqual(status["console"]["url"], "https://shop-console.console.svc:8443")
        self.assertEqual(status["replicas"], 1)
        self.check_administrator()
        self.check_others()
        self.check_from_a_laptop()
        self.check_schema_registry(status["schemaRegistry"]["url"])
        for right in ("get", "secrets"), ("patch", "kafkaclusters"):
            answer = kubectl("-n", NAMESPACE, "auth", "can-i", *right, f"--as=system:serviceaccount:{NAMESPACE}:shop-console", check=False)
            self.assertEqual(answer.strip(), "no", right)

        cluster(console={**CONSOLE, "readOnly": True})
        settle("kafkacluster", "shop", "ConsoleReady")
        self.assertEqual(Browser().log_in("admin").ask("/api/actions/topic-create", {"name": "refused"})[0], 403)

        cluster()
        eventually(console_objects, lambda left: not left)
        eventually(lambda: settle("kafkacluster", "shop"), lambda now: not condition(now, "ConsoleReady") and "console" not in now["status"])
        self.assertEqual(get("pod", "shop-kafka-0", NAMESPACE)["metadata"]["uid"], broker)

    def check_administrator(self):
        admin = Browser().log_in("admin")
        eventually(lambda: admin.ask("/api/actions/topic-create", {"name": "salaries"}),
                   lambda answer: answer[0] == 200 or "exists" in answer[1]["message"])  # after a request that timed out
        admin.sees_topics("orders", "salaries")
        status, answer = admin.ask("/api/operator")
        self.assertEqual(status, 200, answer)
        self.assertEqual(answer["cluster"]["metadata"]["name"], "shop")
        self.assertEqual(admin.ask("/api/connectors")[1]["denied"], [])
        eventually(lambda: admin.ask("/api/metrics")[1], lambda told: [one["id"] for one in told["brokers"]] == [0] and not told["problems"])

    def check_others(self):
        anna = Browser()
        self.assertEqual(anna.ask("/api/topics")[0], 401)
        self.assertEqual(anna.ask("/api/login", {"username": "anna", "password": "mistyped"})[0], 401)
        anna.log_in("anna").sees_topics("orders")
        for path in "/api/operator", "/api/metrics", "/api/connectors":
            self.assertEqual(anna.ask(path)[0], 403, path)
        eventually(lambda: anna.ask("/api/actions/topic-create", {"name": "refused"})[1], lambda answer: "not authorized" in answer["message"])
        status, answer = anna.ask("/api/actions/topic-delete", {"name": "orders"})
        self.assertEqual((status, list(answer)), (403, ["message"]))  # She may not see the manifest.
        existing, missing = (anna.ask("/api/actions/user-delete", {"name": name, "preview": "true"}) for name in ("admin", "nobody"))
        self.assertEqual(existing, missing)

    def check_schema_registry(self, url):
        host = "shop-kafka-schemas.console.svc"
        self.assertEqual(url, f"https://{host}:8081")
        for subject in "orders-value", "salaries-value":
            resource("KafkaSchema", subject, clusterRef={"name": "shop"}, schema='"string"', deletionPolicy="Delete")
            self.assertEqual(settle("kafkaschema", subject)["status"]["version"], 1)
        inside = get("service", "shop-kafka-schemas", NAMESPACE)["spec"]
        apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "schemas", "namespace": NAMESPACE},
               "spec": {"type": "NodePort", "selector": inside["selector"], "ports": inside["ports"]}})
        anna = Browser("schemas", host)
        anna.headers = {}
        self.assertEqual(anna.ask("/subjects")[0], 401)
        anna.headers["Authorization"] = "Basic " + base64.b64encode(f"anna:{secret('anna-kafka', 'password')}".encode()).decode()
        self.assertEqual(anna.ask("/subjects"), (200, ["orders-value"]))
        kubectl("-n", NAMESPACE, "delete", "kafkaschema", "orders-value", f"--timeout={SECONDS_MAX}s")
        self.assertEqual(anna.ask("/subjects"), (200, []))

    def check_from_a_laptop(self):
        laptop = console.Console("--context", kubectl("config", "current-context").strip(), "-n", NAMESPACE, "--as-user", "admin")
        self.addCleanup(laptop.stop)

        def field(name, path, /, **given):
            return eventually(lambda: laptop.post(f"/api/{path}", given, None), lambda answer: answer.get(name))[name]

        field("result", "actions/records-produce", name="orders", record='{"value":"forwarded"}')
        self.assertEqual(field("records", "records", topic="orders")[0]["value"]["text"], "forwarded")
        self.assertEqual(field("brokers", "metrics")[0]["id"], 0)
        self.assertIn("partitions: 2", field("manifest", "actions/topic-alter", name="orders", partitions="2")["after"])
        self.assertIn("acls: []", " ".join(field("manifest", "actions/acl-remove", principal="User:anna", operation="Read", topic="orders")["after"].split()))
        self.assertTrue(field("result", "actions/acl-check", principal="User:anna", operation="Read", topic="orders")["allowed"])


if __name__ == "__main__":
    unittest.main()
