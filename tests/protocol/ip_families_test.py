"""Brokers and the operator on machines with IPv6 alone, IPv4 alone, or both. Each test has its own network namespace, in
which only the loopback addresses exist."""

import ctypes
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from tests.support.harness import BINARIES, CLUSTER_ID, Broker, need, run, skip, until

need("kcat", "kcat")
need("ip", "iproute2")
CLONE_NEWNET = 0x40000000
INSIDE = "MILLRACE_TEST_IS_ROOT"
if os.geteuid() != 0 and not os.environ.get(INSIDE) and shutil.which("unshare") and subprocess.run(
        ["unshare", "--map-root-user", "true"], capture_output=True).returncode == 0:
    os.environ[INSIDE] = "1"
    os.execvp("unshare", ["unshare", "--map-root-user", sys.executable, *sys.orig_argv[1:]])
if subprocess.run(["unshare", "--net", "ip", "link", "set", "lo", "up"], capture_output=True).returncode != 0:
    skip("this machine does not allow network namespaces")


def new_network(ipv4=True, ipv6=True):
    """Moves this process to a new network namespace. Programs that it starts are there, too."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    if not ipv6:
        pathlib.Path("/proc/sys/net/ipv6/conf/all/disable_ipv6").write_text("1")
    run("ip", "link", "set", "lo", "up")
    if not ipv4:
        run("ip", "address", "del", "127.0.0.1/8", "dev", "lo")


def answers(url):
    try:
        with urllib.request.urlopen(url, timeout=2) as answer:
            return answer.status == 200
    except (urllib.error.URLError, OSError):
        return False


class Listening(Broker):
    """A broker with the listeners that a user writes. All its ports are free, because the network is new."""

    def __init__(self, host, kafka_port=9092, **properties):
        self.host, self.kafka_port, self.http_port = host, kafka_port, kafka_port + 1000
        self.bootstrap = f"{host}:{kafka_port}"
        self.directory = tempfile.mkdtemp(prefix="millrace-test-")
        self.log_path = os.path.join(self.directory, "broker.log")
        self.process = None
        self.properties = {"listeners": f"PLAINTEXT://:{kafka_port}", "advertised_listeners": f"PLAINTEXT://{self.bootstrap}",
                           "millrace_http_listener": f":{self.http_port}", **properties}


class IpFamilies(unittest.TestCase):
    def broker(self, *arguments, **properties):
        broker = Listening(*arguments, **properties)
        self.addCleanup(broker.remove)
        return broker

    def check_records(self, bootstrap, topic):
        run("kcat", "-b", bootstrap, "-P", "-t", topic, "-X", "acks=all", "-X", "broker.address.family=any", input=b"first\n")
        read = run("kcat", "-b", bootstrap, "-C", "-t", topic, "-e", "-q", "-o", "beginning", "-X", "broker.address.family=any")
        self.assertEqual(read.stdout, b"first\n")

    def test_three_brokers_on_ipv6_alone_serve_clients_and_each_other(self):
        new_network(ipv4=False)
        voters = ",".join(f"{i}@[::1]:{7000 + i}" for i in range(3))
        brokers = [self.broker("[::1]", 9092 + i, node_id=str(i), millrace_cluster_id=CLUSTER_ID, controller_quorum_voters=voters,
                               millrace_rpc_listener=f":{7000 + i}", default_replication_factor="3", min_insync_replicas="3")
                   for i in range(3)]
        for broker in brokers:
            broker.launch()
        for broker in brokers:
            until(broker.is_ready, broker.log)
        bootstrap = ",".join(broker.bootstrap for broker in brokers)
        run(BINARIES / "millrace", "topic", "create", "t", "-p", "3", "-r", "3", "-b", bootstrap)
        self.check_records(bootstrap, "t")
        self.assertIn('listener="PLAINTEXT" at="[::]:9092"', brokers[0].log())

    def test_pods_of_an_operator_serve_ipv6_although_their_arguments_say_0_0_0_0(self):
        new_network(ipv4=False)
        broker = self.broker("[::1]", listeners="PLAINTEXT://0.0.0.0:9092", millrace_http_listener="0.0.0.0:10092")
        broker.launcher = ["env", "LISTEN_HOST=0.0.0.0"]
        broker.start()
        self.check_records(broker.bootstrap, "t")

    def test_a_listener_without_a_host_serves_both_families_and_0_0_0_0_only_ipv4(self):
        new_network()
        broker = self.broker("127.0.0.1", listeners="PLAINTEXT://:9092,OLD://0.0.0.0:9093", listener_security_protocol_map="OLD:PLAINTEXT",
                             advertised_listeners="PLAINTEXT://127.0.0.1:9092,OLD://127.0.0.1:9093").start()
        self.check_records("127.0.0.1:9092", "t")
        self.assertTrue(answers("http://[::1]:10092/readyz"))
        self.assertTrue(answers("http://127.0.0.1:10092/readyz"))
        connects = [subprocess.run(["bash", "-c", f": >/dev/tcp/{host}/{port}"], capture_output=True).returncode == 0
                    for host, port in (("::1", 9092), ("127.0.0.1", 9092), ("::1", 9093), ("127.0.0.1", 9093))]
        self.assertEqual(connects, [True, True, False, True], broker.log())

    def test_without_ipv6_the_same_listeners_serve_ipv4(self):
        new_network(ipv6=False)
        broker = self.broker("127.0.0.1", listeners="PLAINTEXT://[::]:9092").start()
        self.check_records(broker.bootstrap, "t")

    def test_the_operator_answers_its_probes_on_either_family(self):
        kubeconfig = tempfile.NamedTemporaryFile("w", suffix=".yaml")
        self.addCleanup(kubeconfig.close)
        kubeconfig.write("{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: k, cluster: {server: 'http://[::1]:1'}}],\n"
                         "users: [{name: u, user: {}}], contexts: [{name: c, context: {cluster: k, user: u}}]}\n")
        kubeconfig.flush()
        for host, families in (("[::1]", {"ipv4": False}), ("127.0.0.1", {"ipv6": False})):
            with self.subTest(host=host):
                new_network(**families)
                operator = subprocess.Popen([BINARIES / "millrace-operator", "--kubeconfig", kubeconfig.name], stdout=subprocess.DEVNULL)
                try:
                    until(lambda: answers(f"http://{host}:8080/healthz"), f"/healthz answers on {host}")
                finally:
                    operator.terminate()
                    operator.wait(10)


if __name__ == "__main__":
    unittest.main()
