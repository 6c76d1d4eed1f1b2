"""Measurements of Millrace and Apache Kafka in the same run, for bench.py. The brokers take turns, so that a change in the
machine's load affects both. Each part has a round for warm-up first, which does not count."""

import contextlib
import json
import pathlib
import subprocess
import uuid

from tests.support import apache_kafka, harness, java
from tests.bench import joining
from tests.support.messages import Connection

PARTS = ("transactions", "overhead", "joining")
PARTITIONS = 4
TRANSACTION_RECORDS, TRANSACTION_SECONDS, WARM_UP_SECONDS = (10, 1000), 3, 6
OVERHEAD_RECORDS = 300_000  # of 1 KiB
MEMBERS = (10, 100, 500)
PROPERTIES = {"group_initial_rebalance_delay_ms": 0}  # otherwise the figures of classic groups would show only this delay
KAFKA_PROPERTIES = {"log_segment_delete_delay_ms": 1000}  # deleted topics free their disk space soon


@contextlib.contextmanager
def new_topic(bootstrap, partitions):
    name = str(uuid.uuid4())
    with Connection(bootstrap.split(",")[0]) as connection:
        [created] = connection.ask("CreateTopics", 7, Topics=[{"Name": name, "NumPartitions": partitions, "ReplicationFactor": -1}])["Topics"]
        assert created["ErrorCode"] == 0, created
        yield name
        connection.ask("DeleteTopics", 5, TopicNames=[name], TimeoutMs=15_000)


class Parts:
    """Each part measures one round at one broker, and returns {figure: value}."""

    def __init__(self, stack):
        self.stack, self.wide_topics = stack, {}
        libraries = java.class_path(harness.TOP / "tests/streams")
        command = ["java", "-Xms512M", "-Xmx512M", "-cp", libraries, pathlib.Path(__file__).with_name("Producers.java")]
        self.producers = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

    def produce(self, bootstrap, *arguments):
        with new_topic(bootstrap, PARTITIONS) as topic:
            print(bootstrap, topic, *arguments, file=self.producers.stdin, flush=True)
            answer = self.producers.stdout.readline()
            assert answer, "the producer has failed: its error is above"
            return json.loads(answer)

    def transactions(self, bootstrap, warms_up):
        figures = {}
        for records in TRANSACTION_RECORDS:
            done = self.produce(bootstrap, "transactions", records, WARM_UP_SECONDS if warms_up else TRANSACTION_SECONDS)
            figures |= {f"transactions/s of {records:,} records": done["per_s"], f"commit of {records:,} records p99 ms": done["p99_ms"]}
        return figures

    def overhead(self, bootstrap, _):
        rates = {mode: self.produce(bootstrap, mode, OVERHEAD_RECORDS)["mb_per_s"] for mode in ("idempotent", "plain", "transactional")}
        return {**{f"{mode} produce MB/s": rate for mode, rate in rates.items()},
                **{f"{mode} produce overhead %": (rates["plain"] / rate - 1) * 100 for mode, rate in rates.items() if mode != "plain"}}

    def joining(self, bootstrap, warms_up):
        if warms_up:
            self.wide_topics[bootstrap] = self.stack.enter_context(new_topic(bootstrap, joining.PARTITIONS))
        return {f"{size} {protocol.__name__} members join ms": joining.milliseconds(bootstrap, self.wide_topics[bootstrap], size, protocol)
                for protocol in (joining.classic, joining.consumer) for size in (MEMBERS[-1:] if warms_up else MEMBERS)}


def measured(names, rounds, nodes):
    names = [name for name in PARTS if name in names]
    if not names:
        return
    if reason := apache_kafka.missing():
        print(f"SKIPPED: {', '.join(names)}: {reason}", flush=True)
        return
    brokers = {"Millrace": (harness.Broker if nodes == 1 else harness.Cluster)(**PROPERTIES, millrace_trash_retention_ms=0),
               "Kafka": apache_kafka.ApacheKafka(nodes, measured=True, **PROPERTIES, **KAFKA_PROPERTIES)}
    with contextlib.ExitStack() as stack:
        for broker in brokers.values():
            stack.callback(broker.remove)
            broker.start()
        parts = Parts(stack)
        for name in names:
            for warms_up in [True] + [False] * rounds:
                figures = {label: getattr(parts, name)(broker.bootstrap, warms_up) for label, broker in brokers.items()}
                if not warms_up:
                    yield {f"{figure}, {label}": figures[label][figure] for figure in figures["Millrace"] for label in brokers}
