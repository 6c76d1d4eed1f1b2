"""Releases of Apache Kafka as the sources of mirrors."""

import atexit
import pathlib
import subprocess
import tempfile
from typing import Any

from tests.support.apache_kafka import SCRIPTS, START_SECONDS_MAX, ApacheKafka, missing
from tests.support.harness import KAFKA_FETCH_SECONDS_MAX, run, skip, until
from tests.mirror.sides import Side

PROPERTIES = {"offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1, "log_cleaner_backoff_ms": 200,
              "log_cleaner_dedupe_buffer_size": 2 << 20, "auto_create_topics_enable": "false", "group_initial_rebalance_delay_ms": 0,
              "min_insync_replicas": 1, "transaction_state_log_min_isr": 1, "log_index_size_max_bytes": 1 << 16}

if reason := missing():
    skip(reason)


class Kafka39(ApacheKafka):
    release = "broker-3.9"


class Kafka28(ApacheKafka):
    """One broker, and ZooKeeper on the port of the controller."""

    release = "broker-2.8"

    def start(self) -> "Kafka28":
        jars = run(SCRIPTS / "fetch", self.release, timeout=KAFKA_FETCH_SECONDS_MAX).stdout.decode().strip()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-kafka-"))
        atexit.register(self.remove)
        port = self.controller_ports[0]
        programs = {
            "org.apache.zookeeper.server.ZooKeeperServerMain": {
                "clientPortAddress": "127.0.0.1", "clientPort": port, "dataDir": self.directory / "zookeeper", "admin.enableServer": "false"},
            "kafka.Kafka": {
                "zookeeper.connect": f"127.0.0.1:{port}", "zookeeper.connection.timeout.ms": 120_000, "broker.id": 1, "log.dirs": self.directory / "1",
                "listeners": f"PLAINTEXT://{self.bootstrap}", "offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1,
                **self.properties}}
        for program, settings in programs.items():
            file = self.directory / f"{program}.properties"
            file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
            with open(file.with_suffix(".log"), "wb") as log:
                self.processes.append(subprocess.Popen(["java", *self.options, "-Xmx1G", "-cp", f"{jars}/*", program, file],
                                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        until(self.is_ready, lambda: f"Apache Kafka is ready\n{self.logs()}", START_SECONDS_MAX)
        return self


def started(tests: Any, kafka: ApacheKafka) -> Side:
    """Starts it for the tests of a class."""
    tests.addClassCleanup(kafka.remove)
    return Side(kafka.start().bootstrap)
