"""Starts Apache Kafka on 127.0.0.1, for tests and measurements that need it beside Millrace."""

import atexit
import base64
import os
import pathlib
import shutil
import subprocess
import tempfile

from tests.support.harness import KAFKA_FETCH_SECONDS_MAX, KAFKA_TOOL, STOP_SECONDS_MAX, free_ports, run, until
from tests.support.java import OPTIONS
from tests.support.messages import Closed, Connection

SCRIPTS = KAFKA_TOOL.parent
START_SECONDS_MAX = 400
LOG_END = 4000  # characters
# These are the options of Apache Kafka's own start script.
MEASURED_OPTIONS = ["-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
                    "-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15"]


def missing():
    """The reason why Apache Kafka cannot run here, or None."""
    if not shutil.which("java") or not shutil.which("mvn"):
        return "java or mvn is missing: install default-jdk-headless and maven"
    return None


def random_id() -> str:
    """Returns an id in Kafka's format. It starts with a letter, so that no command takes it for an option."""
    return base64.urlsafe_b64encode(b"M" + os.urandom(15)).decode().rstrip("=")


def brokers_known_at(host: str, port: int) -> int:
    """Returns the number of brokers in the node's response to Metadata, or 0 if the node does not respond."""
    try:
        with Connection(f"{host}:{port}", seconds_max=2) as connection:
            return len(connection.ask("Metadata", 1, Topics=[])["Brokers"])
    except (OSError, Closed):
        return 0


class ApacheKafka:
    """One or three nodes, with ids from 1. With `measured`, the JVM has the options of Apache Kafka's own start script.
    Otherwise it has options that save CPU in a short run. `places` has the host and the launcher of each node, for other
    network namespaces."""

    release = "broker"  # a folder of tests/apache_kafka

    def __init__(self, nodes=1, measured=False, places=None, **properties):
        self.hosts, self.launchers = zip(*(places or [("127.0.0.1", [])] * nodes), strict=True)
        self.ports, self.controller_ports = free_ports(nodes), free_ports(nodes)
        self.bootstrap = ",".join(f"{host}:{port}" for host, port in zip(self.hosts, self.ports, strict=True))
        self.properties = {name.replace("_", "."): value for name, value in properties.items()}
        self.options = MEASURED_OPTIONS if measured else OPTIONS
        self.more_listeners = []
        self.processes = []
        self.directory = None

    def add_listener(self, protocol):
        """For a single node, before its start. Returns the address."""
        address = f"127.0.0.1:{free_ports(1)[0]}"
        self.more_listeners.append(f"{protocol}://{address}")
        return address

    def pid(self, node=1):
        return self.processes[node - 1].pid

    def settings(self, node: int) -> dict[str, object]:
        replicas, in_sync = (3, 2) if len(self.ports) >= 3 else (1, 1)
        own = self.hosts[node - 1]
        listeners = ",".join([f"PLAINTEXT://{own}:{self.ports[node - 1]}", f"CONTROLLER://{own}:{self.controller_ports[node - 1]}",
                              *self.more_listeners])
        return {"process.roles": "broker,controller", "node.id": node, "log.dirs": f"{self.directory}/{node}",
                "controller.quorum.bootstrap.servers": ",".join(f"{host}:{port}" for host, port in zip(self.hosts, self.controller_ports, strict=True)),
                "listeners": listeners, "advertised.listeners": listeners,
                "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
                "inter.broker.listener.name": "PLAINTEXT", "controller.listener.names": "CONTROLLER",
                "default.replication.factor": replicas, "min.insync.replicas": in_sync, "offsets.topic.replication.factor": replicas,
                "transaction.state.log.replication.factor": replicas, "transaction.state.log.min.isr": in_sync,
                "share.coordinator.state.topic.replication.factor": replicas, "share.coordinator.state.topic.min.isr": in_sync,
                **self.properties}

    def start(self):
        jars = run(SCRIPTS / "fetch", self.release, timeout=KAFKA_FETCH_SECONDS_MAX).stdout.decode().strip()
        common = ["-Xmx1G", "-Djava.awt.headless=true", f"-Dlog4j2.configurationFile={SCRIPTS}/log4j2.properties", "-cp", f"{jars}/*"]
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-kafka-"))
        atexit.register(self.remove)
        cluster = random_id()
        voters = ",".join(f"{node}@{self.hosts[node - 1]}:{port}:{random_id()}" for node, port in enumerate(self.controller_ports, 1))
        files = [self.directory / f"{node}.properties" for node in range(1, len(self.ports) + 1)]
        for node, file in enumerate(files, 1):
            file.write_text("".join(f"{name}={value}\n" for name, value in self.settings(node).items()))
            run("java", *OPTIONS, *common, "kafka.tools.StorageTool", "format", "-t", cluster, "-c", file, "--initial-controllers", voters)
        for file, launcher in zip(files, self.launchers, strict=True):
            with open(file.with_suffix(".log"), "wb") as log:
                self.processes.append(subprocess.Popen([*launcher, "java", *self.options, *common, "-Dkafka.log.level=info", "kafka.Kafka", file],
                                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        until(self.is_ready, lambda: f"Apache Kafka is ready\n{self.logs()}", START_SECONDS_MAX)
        return self

    def is_ready(self) -> bool:
        if any(process.poll() is not None for process in self.processes):
            raise AssertionError(f"Apache Kafka exited before it was ready\n{self.logs()}")
        return all(brokers_known_at(host, port) == len(self.ports) for host, port in zip(self.hosts, self.ports, strict=True))

    def logs(self) -> str:
        return "".join(f"---- node {log.stem}\n{log.read_text(errors='replace')[-LOG_END:]}" for log in sorted(self.directory.glob("*.log")))

    def remove(self):
        atexit.unregister(self.remove)
        for process in self.processes:
            process.kill()
            process.wait(STOP_SECONDS_MAX)
        self.processes = []
        if self.directory:
            shutil.rmtree(self.directory, ignore_errors=True)
