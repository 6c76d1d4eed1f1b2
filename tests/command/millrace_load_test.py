"""`millrace bench`, and the balancer's plan in /plan and in `millrace plan`, with real brokers."""

import http.server
import json
import pathlib
import signal
import subprocess
import threading
import unittest
import urllib.error

from tests.support.harness import BINARIES, Broker, Cluster, run, until

MILLRACE = str(BINARIES / "millrace")
DONE, FAILED, USAGE = 0, 1, 2


def millrace(*arguments):
    done = run(MILLRACE, *arguments, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def records_in(bootstrap, topic):
    """The number of records in each partition."""
    described = json.loads(run(MILLRACE, "topic", "describe", topic, "-b", bootstrap, "-o", "json").stdout)
    return [partition["end"] for partition in described[0]["partitions"]]


class BenchTest(unittest.TestCase):
    def launch(self, bootstrap, *arguments):
        """Starts a benchmark that ends by itself after two minutes, and waits for its first report."""
        bench = subprocess.Popen([MILLRACE, "bench", *arguments, "--duration", "2m", "-b", bootstrap, "-o", "json"],
                                 stdout=subprocess.PIPE, text=True)
        self.addCleanup(bench.stdout.close)
        self.addCleanup(bench.wait)
        self.addCleanup(bench.kill)
        self.wait_for(bench, lambda report: True)
        return bench

    def wait_for(self, bench, condition):
        self.assertTrue(any(condition(json.loads(line)) for line in bench.stdout), "the benchmark has ended")

    def interrupt(self, bench):
        """Presses Ctrl-C, and returns the exit code and the summary."""
        bench.send_signal(signal.SIGINT)
        summary = json.loads(bench.stdout.readlines()[-1])
        self.assertEqual(summary["type"], "summary")
        return bench.wait(60), summary


class OneBroker(BenchTest):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker()
        cls.addClassCleanup(cls.broker.remove)
        cls.broker.start()

    def bench(self, *arguments):
        return millrace("bench", *arguments, "-b", self.broker.bootstrap)

    def test_a_fixed_rate_is_written_with_its_skew_and_read_back(self):
        code, out, errors = self.bench("skewed", "--create", "-p", "3", "--rate", "550", "--skew", "1", "-d", "2s", "--consume", "-o", "json")
        self.assertEqual(code, DONE, errors)
        *intervals, summary = map(json.loads, out.splitlines())
        self.assertEqual({one["type"] for one in intervals}, {"interval"})
        self.assertEqual((summary["records"], summary["failed"], summary["backlog"]), (1100, 0, 0))
        self.assertEqual(summary["consumed"]["records"], 1100)
        self.assertLessEqual(summary["latencyMs"]["p50"], summary["latencyMs"]["max"])
        self.assertEqual(records_in(self.broker.bootstrap, "skewed"), [600, 300, 200])

    def test_the_maximum_rate_reports_what_the_broker_has(self):
        code, out, errors = self.bench("fast", "--create", "-p", "4", "-s", "100", "--batch-size", "1KiB", "--acks", "1", "-d", "1")
        self.assertEqual(code, DONE, errors)
        self.assertIn(f"Produced:   {sum(records_in(self.broker.bootstrap, 'fast'))} records", out)

    def test_a_closed_pipe_ends_the_run(self):
        bench = self.launch(self.broker.bootstrap, "piped", "--create", "--rate", "10")
        bench.stdout.close()
        self.assertEqual(bench.wait(60), DONE)

    def test_mistakes_are_explained(self):
        code, _, errors = self.bench("absent", "-d", "1")
        self.assertEqual((code, errors), (FAILED, "millrace: topic absent does not exist; add --create to create it\n"))
        code, _, errors = self.bench("tight", "--create", "--set", "max.message.bytes=500", "-d", "30s")
        self.assertEqual(code, FAILED)
        self.assertIn("lower --batch-size or --record-size", errors)
        self.assertEqual(self.bench("absent", "--skew", "nan")[0], USAGE)


class ThreeBrokers(BenchTest):
    def test_no_record_fails_or_is_written_twice_when_leaders_stop_and_die(self):
        cluster = Cluster()
        self.addCleanup(cluster.remove)
        cluster.start()
        bench = self.launch(cluster.bootstrap, "t", "--create", "-p", "6", "-r", "3", "--rate", "500", "-s", "100")

        def has_settled(report):
            return report["brokers"] <= 2 and report["retried"] == 0 and report["backlog"] < 50

        def all_in_sync():
            listed = json.loads(run(MILLRACE, "topic", "list", "-b", cluster.bootstrap, "-o", "json").stdout)
            return all(topic["notInSync"] == 0 for topic in listed)

        cluster.brokers[0].stop()
        self.wait_for(bench, has_settled)
        cluster.brokers[0].start()
        until(all_in_sync, "the broker has caught up")
        cluster.brokers[1].kill()
        self.wait_for(bench, lambda report: report["retried"] > 0 or report["backlog"] >= 50)
        self.wait_for(bench, has_settled)
        code, summary = self.interrupt(bench)
        self.assertEqual((code, summary["failed"]), (DONE, 0), cluster.logs() if code else "")
        self.assertEqual(sum(records_in(cluster.bootstrap, "t")), summary["records"])


class LostBroker(BenchTest):
    def test_records_count_as_failed_after_the_timeout(self):
        broker = Broker()
        self.addCleanup(broker.remove)
        broker.start()
        bench = self.launch(broker.bootstrap, "t", "--create", "--rate", "100", "--timeout", "1s")
        broker.kill()
        self.wait_for(bench, lambda report: report["failed"] > 0)
        code, summary = self.interrupt(bench)
        self.assertEqual(code, FAILED)
        self.assertGreater(summary["failed"], 0)


class Plan(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = Broker()
        cls.addClassCleanup(cls.broker.remove)
        cls.broker.start()
        run(MILLRACE, "topic", "create", "t", "-p", "12", "-b", cls.broker.bootstrap)

    def test_the_page_plans_for_more_brokers(self):
        self.assertEqual(json.loads(self.broker.get("/plan"))["moves"], [])
        plan = json.loads(self.broker.get("/plan/3"))
        self.assertEqual([broker["before"] is None for broker in plan["brokers"]], [False, True, True])
        self.assertEqual(len(plan["moves"]), plan["leaderMoves"] + plan["replicaMoves"])
        self.assertGreater(plan["replicaMoves"], 0)

    def test_the_page_refuses_an_invalid_number(self):
        for path in ("/plan/0", "/plan/1001", "/plan/x", "/plan/"):
            with self.assertRaises(urllib.error.HTTPError) as refusal:
                self.broker.get(path)
            with refusal.exception as answer:
                self.assertEqual(answer.code, 400)
                self.assertIn("between 1 and 1000", json.load(answer)["message"])

    def test_pods_are_asked_through_the_api_server_until_one_has_a_plan(self):
        def items(*names):
            return 200, json.dumps({"items": [{"metadata": {"name": name, "namespace": "shop"}, "spec": {}} for name in names]})

        ours, pods = "/apis/millrace.dev/v1alpha1", "/api/v1/namespaces/shop/pods"
        plan = self.broker.get("/plan/3")
        pages = {f"{ours}/namespaces/shop/kafkaclusters": items("orders"), f"{ours}/kafkatopics": items(),
                 pods: items("orders-kafka-0", "orders-kafka-1"), f"{pods}/orders-kafka-1:9404/proxy/plan/3": (200, plan),
                 f"{pods}/orders-kafka-0:9404/proxy/plan/4": (503, '{"message": "no plan is available"}')}

        class ApiServer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                status, page = pages.get(self.path.partition("?")[0], (404, "no such page\n"))
                self.send_response_only(status)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(page.encode())

        server = http.server.HTTPServer(("127.0.0.1", 0), ApiServer)
        self.addCleanup(server.server_close)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        config = pathlib.Path(self.broker.directory, "kubeconfig")
        config.write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "shop"}}],
            "users": [{"name": "u", "user": {}}], "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}]}))

        def ask(*arguments):
            return millrace("plan", "orders", "--kubeconfig", config, *arguments)

        code, out, errors = ask("--replicas", "3")
        self.assertEqual((code, errors), (DONE, ""))
        self.assertIn("Plan for KafkaCluster orders in namespace shop with 3 brokers", out)
        self.assertRegex(out, r"\n\d+ +new +[█·]{20} ")
        self.assertEqual(json.loads(ask("--replicas", "3", "-o", "json")[1]), json.loads(plan))
        self.assertRegex(ask("--replicas", "4")[2], "orders-kafka-0: .*no plan is available")
        code, _, errors = ask()
        self.assertEqual(code, FAILED)
        self.assertIn("run a release without the balancer", errors)


if __name__ == "__main__":
    unittest.main()
