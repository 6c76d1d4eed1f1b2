"""The stages of a slow request in /metrics, in /slow, and in `millrace slow`."""

import http.server
import json
import pathlib
import re
import threading
import time
import unittest

from tests.support.harness import BINARIES, Broker, free_ports, run, until
from tests.support.messages import Connection, frame

PAUSE_SECONDS = 0.3


class SlowRequests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker()
        cls.addClassCleanup(cls.broker.remove)
        cls.broker.start()
        cls.address = f"{cls.broker.host}:{cls.broker.http_port}"
        request = frame("Metadata", 4, Topics=None, client_id=b"snail\xff\x1b")
        with Connection(cls.broker.bootstrap) as connection:
            connection.send_raw(request[:10])
            until(lambda: "server_received_bytes_total 10\n" in cls.broker.get("/metrics"), "the broker has the first bytes")
            time.sleep(PAUSE_SECONDS + 0.1)
            connection.send_raw(request[10:])
            connection.receive()
        until(lambda: json.loads(cls.broker.get("/slow"))["requests"], "the request is listed")

    def slow(self, *arguments):
        done = run(BINARIES / "millrace", "slow", *arguments, check=False)
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def test_the_histogram_and_the_list_agree_on_the_stage(self):
        [request] = json.loads(self.slow("--http", self.address, "-o", "json")[1])
        self.assertGreater(request["stagesMs"]["receive"], PAUSE_SECONDS * 1000)
        self.assertAlmostEqual(sum(request["stagesMs"].values()), request["totalMs"], delta=0.01)
        seconds = re.search(r'request_stage_seconds_sum\{api="Metadata",stage="receive"\} (.*)', self.broker.get("/metrics"))[1]
        self.assertAlmostEqual(float(seconds) * 1000, request["stagesMs"]["receive"], delta=0.01)

    def test_a_broker_that_does_not_answer_is_named_beside_the_requests_of_the_others(self):
        away = f"127.0.0.1:{free_ports(1)[0]}"
        code, out, errors = self.slow("--http", f"{away},{self.address}")
        self.assertEqual(code, 1)
        self.assertIn(f"{away}: no HTTP answer", errors)
        self.assertRegex(out, r"Metadata( +\d+\.\d){6} +snail.\\x1b +127.0.0.1:\d+")
        self.assertEqual(self.slow("--http", "no-port")[0], 2)

    def test_pods_are_asked_through_the_api_server(self):
        def items(*names):
            return json.dumps({"items": [{"metadata": {"name": name, "namespace": "shop"}, "spec": {}} for name in names]})

        ours, pods = "/apis/millrace.dev/v1alpha1", "/api/v1/namespaces/shop/pods"
        pages = {f"{ours}/namespaces/shop/kafkaclusters": items("orders"), f"{ours}/kafkatopics": items(),
                 pods: items("orders-kafka-0", "orders-kafka-1", "orders-kafka-2"),
                 f"{pods}/orders-kafka-0:9404/proxy/slow": self.broker.get("/slow"), f"{pods}/orders-kafka-1:9404/proxy/slow": "<html>"}

        class ApiServer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                page = pages.get(self.path.partition("?")[0])
                self.send_response_only(200 if page else 403)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write((page or '{"message": "pods/proxy is forbidden"}').encode())

        server = http.server.HTTPServer(("127.0.0.1", 0), ApiServer)
        self.addCleanup(server.server_close)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        config = pathlib.Path(self.broker.directory, "kubeconfig")
        config.write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "shop"}}],
            "users": [{"name": "u", "user": {}}], "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}]}))
        code, out, errors = self.slow("--kubeconfig", config)
        self.assertEqual(code, 1, errors)
        self.assertIn("snail", out, errors)
        self.assertIn("orders-kafka-1: the answer is not a list of slow requests", errors)
        self.assertRegex(errors, "orders-kafka-2: .*pods/proxy is forbidden")
        self.assertIn("namespace shop has no KafkaCluster other", self.slow("other", "--kubeconfig", config)[2])


if __name__ == "__main__":
    unittest.main()
