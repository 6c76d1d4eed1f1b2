"""Starts Apache Kafka on 127.0.0.1, for tests and measurements that need it beside Millrace."""

import atexit
import os
import pathlib
import random
import shutil

from harness import KAFKA_TOOL, is_free, run

SCRIPTS = KAFKA_TOOL.parent
CONTROLLER_PORT_DISTANCE = 10000  # as the start script has it
PORTS = range(12000, 22000)  # with the controllers' ports, these lie below the ports that Linux gives to clients
PORT_ATTEMPTS_MAX = 100
START_SECONDS_MAX = 400


def missing():
    """The reason why Apache Kafka cannot run here, or None."""
    if not SCRIPTS.exists():
        return "../shared/peers/kafka, which runs Apache Kafka, is not beside this checkout"
    if not shutil.which("java") or not shutil.which("mvn"):
        return "java or mvn is missing: install openjdk-17-jdk-headless and maven"
    return None


def first_port(nodes):
    for port in random.sample(PORTS, PORT_ATTEMPTS_MAX):
        if all(is_free(port + node + distance) for node in range(nodes) for distance in (0, CONTROLLER_PORT_DISTANCE)):
            return port
    raise AssertionError("no free ports for Apache Kafka")


class ApacheKafka:
    """One or three nodes, with ids from 1. With `measured`, the JVM has the options of Apache Kafka's own start script.
    Otherwise it has options that save CPU in a short run."""

    def __init__(self, nodes=1, measured=False, **properties):
        port = first_port(nodes)
        self.name = f"test-{os.getpid()}-{port}"
        self.bootstrap = ",".join(f"127.0.0.1:{port + node}" for node in range(nodes))
        self.arguments = ["--nodes", nodes, "--port", port, *(f"{name.replace('_', '.')}={value}" for name, value in properties.items())]
        if not measured:
            self.arguments += ["--jvm", "-XX:-UseG1GC -XX:+UseSerialGC -XX:TieredStopAtLevel=1"]

    def add_listener(self, protocol):
        """For a single node, before its start. Returns the address."""
        address, controller = f"127.0.0.1:{first_port(1)}", int(self.bootstrap.split(":")[1]) + CONTROLLER_PORT_DISTANCE
        listeners = f"listeners=PLAINTEXT://{self.bootstrap},CONTROLLER://127.0.0.1:{controller},{protocol}://{address}"
        self.arguments += [listeners, "advertised." + listeners, f"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,{protocol}:{protocol}"]
        return address

    def pid(self, node=1):
        return int(pathlib.Path(os.environ.get("MILLRACE_PEER_DIR", "/tmp/millrace-peers"), "kafka/run", self.name, f"node{node}/pid").read_text())

    def start(self):
        atexit.register(self.remove)
        run(SCRIPTS / "start", "--name", self.name, *self.arguments, timeout=START_SECONDS_MAX)
        return self

    def remove(self):
        atexit.unregister(self.remove)
        run(SCRIPTS / "stop", "--name", self.name, "--kill9", "--wipe")
