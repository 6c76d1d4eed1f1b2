"""How the times and the memory of one broker grow with its partitions, for bench.py."""

import contextlib
import time
from collections.abc import Callable, Iterator

from tests.support import harness
from tests.bench import plain_file
from tests.support.messages import Connection, produce_frame
from tests.bench.programs import is_wanted, requests, resident_mib
from tests.support.batches import batch

COUNTS = (100, 2000, 20_000)
BUSY_COUNTS, BUSY_CONNECTIONS, BUSY_SECONDS = (100, 6000), 64, 4
OF_A_TOPIC_MAX = 100
FILES_AT_STOP = 3  # that the broker creates for each new partition
WAIT_SECONDS_MAX = 300


def seconds_of(work: Callable[[], object]) -> float:
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def write_to_all(broker: harness.Broker, topics: list[str], of_a_topic: int) -> None:
    data = [{"Index": index, "Records": batch([b"x"], int(time.time() * 1000))} for index in range(of_a_topic)]
    with Connection(broker.bootstrap) as connection:
        def is_written(topic: str) -> bool:
            [answer] = connection.ask("Produce", 8, TransactionalId=None, Acks=1, TimeoutMs=9000, TopicData=[{"Name": topic, "PartitionData": data}])["Responses"]
            return not any(one["ErrorCode"] for one in answer["PartitionResponses"])

        for topic in topics:
            harness.until(lambda topic=topic: is_written(topic), broker.log, WAIT_SECONDS_MAX)


def fill(broker: harness.Broker, count: int) -> None:
    of_a_topic = min(count, OF_A_TOPIC_MAX)
    topics = [f"t{number}" for number in range(count // of_a_topic)]
    with Connection(broker.bootstrap) as connection:
        for topic in topics:
            connection.ask("CreateTopics", 7, Topics=[{"Name": topic, "NumPartitions": of_a_topic, "ReplicationFactor": 1}], timeoutMs=15_000)
    write_to_all(broker, topics, of_a_topic)


def stop(broker: harness.Broker) -> None:
    broker.process.terminate()
    assert broker.process.wait(WAIT_SECONDS_MAX) == 0, broker.log()


def leads_all(broker: harness.Broker) -> bool:
    with Connection(broker.bootstrap) as connection:
        topics = connection.ask("Metadata", 12, Topics=None)["Topics"]
    return all(partition["LeaderId"] >= 0 for topic in topics for partition in topic["Partitions"])


def one_round(count: int) -> dict[str, float]:
    """Each partition has one record that is not flushed when the broker stops. The second stop follows a start without writes."""
    with contextlib.ExitStack() as stack:
        broker = harness.Broker().start()
        stack.callback(broker.remove)
        figures = {"create and write s": seconds_of(lambda: fill(broker, count)),
                   "MiB": resident_mib(broker.process.pid),
                   "clean stop s": seconds_of(lambda: stop(broker)),
                   "start s": seconds_of(lambda: harness.until(broker.launch().is_ready, broker.log, WAIT_SECONDS_MAX))}
        harness.until(lambda: leads_all(broker), broker.log, WAIT_SECONDS_MAX)
        return figures | {"idle stop s": seconds_of(lambda: stop(broker))}


def busy(count: int) -> dict[str, float]:
    """64 connections write single records to all partitions in turn. Returns the rate and the latency."""
    broker = harness.Broker().start()
    try:
        fill(broker, count)
        record = batch([b"x" * 100], int(time.time() * 1000))
        frames = [produce_frame(f"t{number // OF_A_TOPIC_MAX}", record, partition=number % OF_A_TOPIC_MAX) for number in range(count)]
        requests("repeat", broker.bootstrap, 1, BUSY_CONNECTIONS, frames)
        done = requests("repeat", broker.bootstrap, BUSY_SECONDS, BUSY_CONNECTIONS, frames)
        return {f"{count:,} busy partitions: requests/s": done["per_s"], f"{count:,} busy partitions: p99.9 us": done["p99.9_us"]}
    finally:
        broker.remove()


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    for count in BUSY_COUNTS * rounds if "partitions" in names else ():
        if is_wanted(f"{count:,} busy partitions", wanted):
            yield busy(count)
    for count in COUNTS * rounds if "partitions" in names else ():
        if is_wanted(f"{count:,} partitions", wanted):
            figures = one_round(count) | {"plain files of a stop s": plain_file.creation_seconds(count, FILES_AT_STOP)}
            yield {f"{count:,} partitions: {figure}": value for figure, value in figures.items()}
