"""A secured broker, and a mock API server whose resources have fixed statuses."""

import json
import os
import re
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock

from tests.connect.support import BINARIES, FILE_SINK, cluster, connect, connector, until

# isort: split
from tests.console.console_test_support import MARKUP, SecuredBroker
from tests.support.harness import run
from tests.support.secure import Client, acl, new_file

PASSWORD = "correct-horse-4711"
POSTGRES = "io.debezium.connector.postgresql.PostgresConnector"
CAUSE = "NoSuchFileException: /archive/orders.txt"


def stored(one, reason, message="", namespace="default", **status):
    one["metadata"] |= {"namespace": namespace, "generation": 1, "annotations": {"last-applied": PASSWORD}}
    one["spec"]["config"] = {"url": PASSWORD}
    ready = {"type": "Ready", "status": str(not message), "reason": reason, "message": message}
    return one | {"status": {"observedGeneration": 1, "conditions": [ready], **status}}


def worker(n, message="", **status):
    metadata = {"name": f"etl-connect-{n}", "labels": {"millrace.dev/connect": "etl"}}
    return stored({"kind": "Pod", "metadata": metadata, "spec": {"nodeName": f"node-{n}"}}, "", message, **status)


def tasks(*errors):
    listed = [{"id": i, "worker": "etl-connect-0", **({"state": "FAILED", "error": error} if error else {"state": "RUNNING"})}
              for i, error in enumerate(errors)]
    return {"state": "RUNNING", "tasks": listed, "tasksRunning": f"{errors.count('')}/{len(errors)}"}


OBJECTS = [
    stored(cluster(topicNamespaces=["team"]), "Ready"),
    stored(connect(), "WorkersNotReady", "1 of 2 workers are ready", workersReady="1/2", version="4.3.1", connectors=4, groupId="default.etl.connect",
           unmanagedConnectors=[MARKUP], plugins=[{"class": POSTGRES, "type": "source", "version": "3.7.1.Final"}]),
    worker(0),
    worker(1, "crashed", containerStatuses=[{"name": "connect", "state": {"terminated": {"reason": "OOMKilled", "message": PASSWORD}}}]),
    stored(connector("shop", POSTGRES, state="running"), "Running", type="source", topics=["orders", "salaries"], **tasks("")),
    stored(connector("archive", FILE_SINK, state="running"), "TasksFailed", f"1 of 2 tasks failed: {CAUSE}", type="sink", error=CAUSE, lag=12345,
           topics=["deleted", "orders"], consumerGroup="connect-archive", missingAcls=["Write on topic dead-letters"], **tasks("", CAUSE),
           autoRestart={"count": 3, "lastTime": "2026-01-31T10:00:00Z", "nextTime": "2026-01-31T10:01:20Z"}),
    stored(connector("odd", MARKUP + "x" * 300, state="paused"), "TasksFailed", MARKUP + "y" * 500, type="sink", lag=2**63 - 1, missingAcls=[MARKUP],
           consumerGroup=MARKUP, **tasks(MARKUP)),
    stored(connect(clusterRef={"name": "local", "namespace": "default"}), "Ready", namespace="team"),
    stored(connector("new", POSTGRES, state="running"), "", namespace="team") | {"status": {"observedGeneration": -1}},
    stored(connect("other", clusterRef={"name": "elsewhere"}), "Ready"),
    stored(connector("foreign", POSTGRES, connect="other"), "TasksFailed", "failed"),
]


class ApiServer(BaseHTTPRequestHandler):
    def do_GET(self):
        path, _, query = urllib.parse.unquote(self.path).partition("?")
        namespace, plural, name = re.search(r"/v1\w*(?:/namespaces/([^/]+))?/(\w+)(?:/(.+))?", path).groups()
        found = [one for one in OBJECTS if one["kind"].lower() + "s" == plural and namespace in (None, one["metadata"]["namespace"])
                 and name in (None, one["metadata"]["name"]) and (plural != "pods" or "connect=etl" in query)]
        status = self.server.status_in(namespace) if plural.startswith("kafkaconnect") else 200
        body = json.dumps({} if status != 200 else found[0] if name else {"items": found}).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)


class FixedStatuses(SecuredBroker):
    """The user `viewer` may describe the cluster but not the topic salaries, and `guest` only the topics."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api = cls.enterClassContext(ThreadingHTTPServer(("127.0.0.1", 0), ApiServer))
        threading.Thread(target=cls.api.serve_forever).start()
        cls.addClassCleanup(cls.api.shutdown)
        cls.kubeconfig = str(new_file(json.dumps({
            "current-context": "mock", "contexts": [{"name": "mock", "context": {"cluster": "mock", "user": "mock"}}], "users": [{"name": "mock", "user": {}}],
            "clusters": [{"name": "mock", "cluster": {"server": f"http://127.0.0.1:{cls.api.server_port}"}}]})))
        for topic in ("orders", "salaries"):
            run(BINARIES / "millrace", "topic", "create", topic, "-b", cls.broker.bootstrap)
        with Client(cls.broker.bootstrap) as admin:
            admin.allow(acl("viewer", "DESCRIBE", "CLUSTER"), acl("viewer", "DESCRIBE", "TOPIC", "orders"),
                        acl("viewer", "DESCRIBE", "TOPIC", "deleted"), acl("guest", "DESCRIBE", "TOPIC"))
            for user in ("admin", "viewer", "guest"):
                admin.set_password(user, "secret")

    def setUp(self):
        self.api.status_in = lambda namespace: 200

    def console_of(self, user):
        with mock.patch.dict(os.environ, {"KUBECONFIG": self.kubeconfig}, clear=True):
            console = self.console_with_login("--in-cluster", "default/local")
        console.token = until(lambda: console.post("/api/login", {"username": user, "password": "secret"}, None).get("token"), f"{user} can log in")
        return console
