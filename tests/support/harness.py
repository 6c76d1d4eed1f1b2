"""Starts brokers for the conformance tests, and runs external clients against them.

Each broker listens on free ports of 127.0.0.1 and has a new temporary data directory. Tests stop it by its process id.
If MILLRACE_BOOTSTRAP is set, tests that only need a connection use that broker instead. So you can try a test against
Apache Kafka.
"""

import atexit
import contextlib
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
BINARIES = pathlib.Path(os.environ.get("MILLRACE_BIN", TOP / "build/release/bin"))
KAFKA_TOOL = TOP / "tests/apache_kafka/tool"
KAFKA_FETCH_SECONDS_MAX = 1260  # The script may wait for another download before it starts its own.
SKIPPED = 77  # ctest's SKIP_RETURN_CODE
READY_SECONDS_MAX = 20
STOP_SECONDS_MAX = 20
WAIT_SECONDS_MAX = 60
# Linux gives lower ports to outgoing connections and to listeners on port 0, which could take one before its broker starts.
PORTS, PORTS_OF_A_BLOCK = range(61_440, 65_536), 32
CLUSTER_ID = "AAAAAAAAAAAAAAAAAAAAAA"  # of clusters with several brokers


def skip(reason):
    print(f"SKIPPED: {reason}", flush=True)
    sys.exit(SKIPPED)


NEWER_CLIENTS = TOP / "build/clients"  # installed by cmake/install-packages; newer than Debian's
NO_NEWER_CLIENTS = f"{NEWER_CLIENTS} is missing: run cmake/install-packages test where Python's package index can be reached"


def has_newer_clients():
    return (NEWER_CLIENTS / "requirements.txt").exists()


def use_newer_clients():
    """Restarts this program with the newer clients."""
    if pathlib.Path(sys.prefix) == NEWER_CLIENTS:
        return
    if not has_newer_clients():
        skip(NO_NEWER_CLIENTS)
    python = str(NEWER_CLIENTS / "bin/python")
    os.execv(python, [python, *sys.orig_argv[1:]])


def need(command, package):
    if not shutil.which(command):
        skip(f"{command} is missing: install the Debian package {package}")


def need_kafka_tools():
    """Skips the whole file if Apache Kafka's tools cannot run here."""
    if not shutil.which("java") or not shutil.which("mvn"):
        skip("java or mvn is missing: install default-jdk-headless and maven")
    fetched = run(KAFKA_TOOL.parent / "fetch", "tools", timeout=KAFKA_FETCH_SECONDS_MAX, check=False)
    if fetched.returncode != 0:
        show(fetched.stderr.decode(errors="replace")[-2000:])
        skip("Apache Kafka's tools could not be resolved from Maven Central")


def _own_ports() -> Iterator[int]:
    """Claims blocks of ports until this process ends, so that tests beside it use others."""
    blocks = PORTS[::PORTS_OF_A_BLOCK]
    with contextlib.ExitStack() as claims:
        for first in random.Random().sample(blocks, len(blocks)):
            with contextlib.suppress(OSError):
                claims.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0millrace-test-ports-{first}")
                yield from range(first, first + PORTS_OF_A_BLOCK)
    raise RuntimeError(f"all ports from {PORTS.start} to {PORTS.stop - 1} are used or claimed")


def is_free(port: int) -> bool:
    with socket.socket() as probe, contextlib.suppress(OSError):
        probe.bind(("127.0.0.1", port))
        return True
    return False


_free_ports, _ports_lock = filter(is_free, _own_ports()), threading.Lock()


def free_ports(count: int) -> list[int]:
    """Ports that are free now, and that this process has not used before."""
    with _ports_lock:
        return [next(_free_ports) for _ in range(count)]


def until(condition, what, seconds_max=WAIT_SECONDS_MAX, pause_seconds=0.02):
    """Calls `condition` repeatedly until its result is true, and returns it. `what` describes it for the error message.
    It is a text, or a function that returns one."""
    deadline = time.monotonic() + seconds_max
    while True:
        answer = condition()
        if answer:
            return answer
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds_max} s: {what() if callable(what) else what}")
        time.sleep(pause_seconds)


def show(evidence):
    """Prints long output before a test fails, so that the error message at the end stays short."""
    print(evidence, flush=True)
    return "(what there was to see is printed above)"


def run(*command, input=None, timeout=120, check=True):
    """Runs a client and returns its output. Raises an error with the whole output if it fails."""
    done = subprocess.run([str(c) for c in command], input=input, capture_output=True, timeout=timeout)
    if check and done.returncode != 0:
        raise AssertionError(f"{command[0]} exited {done.returncode}\n{done.stdout.decode(errors='replace')}\n{done.stderr.decode(errors='replace')}")
    return done


class Broker:
    """One process of millrace-broker and its data directory. stop() and kill() keep the directory for the next start()."""

    host, launcher = "127.0.0.1", []  # a subclass or `place` may run it elsewhere
    program = BINARIES / "millrace-broker"

    def __init__(self, place=None, **properties):
        if place:
            self.host, self.launcher = place
        self.kafka_port, self.http_port = free_ports(2)
        self.bootstrap = f"{self.host}:{self.kafka_port}"
        self.directory = tempfile.mkdtemp(prefix="millrace-test-")
        self.properties = properties
        self.log_path = os.path.join(self.directory, "broker.log")
        self.process = None
        atexit.register(self.remove)  # also if the reader of this output has gone

    def start(self):
        self.launch()
        until(self.is_ready, lambda: f"the broker is ready\n{self.log()}", READY_SECONDS_MAX)
        return self

    def launch(self):
        settings = {"listeners": f"PLAINTEXT://{self.bootstrap}", "millrace.http.listener": f"{self.host}:{self.http_port}",
                    "millrace.rpc.listener": f"{self.host}:0",
                    "group.initial.rebalance.delay.ms": "100"}
        settings.update({name.replace("_", "."): value for name, value in self.properties.items()})
        command = [*self.launcher, str(self.program), "--data-dir", os.path.join(self.directory, "data")]
        for name, value in settings.items():
            command += ["--set", f"{name}={value}"]
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        return self

    def is_ready(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the broker exited {self.process.returncode} before it was ready\n{self.log()}")
        try:
            with urllib.request.urlopen(f"http://{self.host}:{self.http_port}/readyz", timeout=1) as answer:
                return answer.status == 200
        except (urllib.error.URLError, OSError):
            return False

    def get(self, path):
        with urllib.request.urlopen(f"http://{self.host}:{self.http_port}{path}", timeout=5) as answer:
            return answer.read().decode()

    def log(self):
        return pathlib.Path(self.log_path).read_text(errors="replace")[-8000:]

    def kill(self):
        """Sends SIGKILL, like a crash of the process."""
        self.process.kill()
        self.process.wait(STOP_SECONDS_MAX)

    def stop(self):
        """Sends SIGTERM and returns the exit code."""
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        try:
            return self.process.wait(STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"the broker did not stop within {STOP_SECONDS_MAX} s of SIGTERM\n{self.log()}") from None

    def remove(self):
        if self.process and self.process.poll() is None:
            self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


class Cluster:
    """Brokers 0, 1, … of one cluster. The first `voters` brokers form the metadata quorum, and each broker knows their
    addresses. `places` has the host and the launcher of each broker, for other network namespaces."""

    def __init__(self, count=3, voters=3, places=None, **properties):
        rpc = [f"{places[i][0] if places else '127.0.0.1'}:{port}" for i, port in enumerate(free_ports(count))]
        quorum = ",".join(f"{i}@{rpc[i]}" for i in range(voters))
        settings = {"default_replication_factor": "3", "min_insync_replicas": "2", **properties}
        self.brokers = [Broker(node_id=str(i), broker_rack=f"rack-{i}", millrace_cluster_id=CLUSTER_ID, controller_quorum_voters=quorum,
                               millrace_rpc_listener=rpc[i], place=places and places[i], **settings) for i in range(count)]
        self.bootstrap = ",".join(broker.bootstrap for broker in self.brokers)

    def start(self, brokers=None):
        # Starts all at once, because no broker becomes ready without a majority of the voters.
        failures = []

        def start(broker):
            try:
                broker.start()
            except AssertionError as failure:
                failures.append(failure)

        starts = [threading.Thread(target=start, args=(broker,)) for broker in self.brokers if brokers is None or broker in brokers]
        for thread in starts:
            thread.start()
        for thread in starts:
            thread.join()
        if failures:
            raise failures[0]
        return self

    def logs(self):
        return show("".join(f"---- broker {i}\n{broker.log()}" for i, broker in enumerate(self.brokers)))

    def remove(self):
        for broker in self.brokers:
            broker.remove()


class BrokerTest(unittest.TestCase):
    """The tests of one file share a broker. Each test uses topics and groups with its own name."""

    properties = {}

    @classmethod
    def setUpClass(cls):
        cls.broker = None
        cls.bootstrap = os.environ.get("MILLRACE_BOOTSTRAP")
        if not cls.bootstrap:
            cls.broker = Broker(**cls.properties).start()
            cls.bootstrap = cls.broker.bootstrap

    @classmethod
    def tearDownClass(cls):
        if cls.broker:
            try:
                code = cls.broker.stop()
                assert code == 0, f"the broker exited {code} on SIGTERM\n{cls.broker.log()}"
            finally:
                cls.broker.remove()

    def name(self):
        return self.id().rsplit(".", 1)[-1].replace("_", "-")


def real_text(lines_max):
    """Lines of real text from files of every Debian system. Their lengths differ, and some are empty."""
    lines = []
    for place in ("/usr/share/common-licenses", "/usr/include"):
        for file in sorted(pathlib.Path(place).rglob("*")):
            if file.is_file() and len(lines) < lines_max:
                lines += file.read_bytes().splitlines()
    return lines[:lines_max]
