"""Reads and writes one cluster of a mirror with plain requests, whether it is Millrace or Apache Kafka."""

import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from tests.support.batches import CONTROL, NO_PRODUCER, TRANSACTIONAL, Batch, Message, batch, batches_in
from tests.support.harness import until
from tests.support.messages import ERRORS, Closed, Connection
from tests.support.secure import error_codes

Fields = dict[str, Any]
Record = tuple[bytes | None, bytes | None]  # a key and a value
CODES = {name: code for code, name in ERRORS.items()}
TOPIC_RESOURCE = 2
LATEST, EARLIEST = -1, -2


def now_ms() -> int:
    return int(time.time() * 1000)


def values(label: str, count: int) -> list[Record]:
    return [(None, f"{label}-{number}".encode()) for number in range(count)]


def encode(records: Sequence[Record], producer: tuple[int, int, int] = NO_PRODUCER, attributes: int = 0, time_ms: int | None = None) -> bytes:
    """`producer` is an ID, an epoch and the first sequence number."""
    return batch([Message(value, key) for key, value in records], time_ms or now_ms(), attributes=attributes, producer=producer)


def configs_of(configs: dict[str, object]) -> list[Fields]:
    return [{"Name": name.replace("_", "."), "Value": str(value)} for name, value in configs.items()]


class Side:
    """Uses versions of requests that Apache Kafka 2.8 has. Methods retry as clients do, unless they return an error code."""

    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap

    def ask(self, api: str, version: int, at: str | None = None, **fields: Any) -> Fields:
        """Without `at`, it asks the first broker that accepts a connection."""
        *others, last = (at or self.bootstrap).split(",")
        for address in others:
            try:
                return self.ask(api, version, address, **fields)
            except ConnectionRefusedError:
                continue
        with Connection(last) as connection:
            return dict(connection.ask(api, version, **fields))

    def demand(self, api: str, version: int, at: Callable[[], str | None] = lambda: None, **fields: Any) -> Fields:
        last: list[Any] = [None]

        def succeeds() -> bool:
            try:
                last[0] = self.ask(api, version, at(), **fields)
            except (ConnectionError, Closed) as failure:
                last[0] = failure
                return False
            return not any(error_codes(last[0]))

        until(succeeds, lambda: f"{api} succeeds: {last[0]!r:.1000}", pause_seconds=0.05)
        return dict(last[0])

    def metadata(self, topic: str) -> Fields:
        return self.demand("Metadata", 10, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)

    def topics(self) -> dict[str, Fields]:
        return {topic["Name"]: topic for topic in self.ask("Metadata", 10, Topics=None)["Topics"]}

    def partitions(self, topic: str) -> list[Fields]:
        return sorted(self.metadata(topic)["Topics"][0]["Partitions"], key=lambda one: one["PartitionIndex"])

    def leader(self, topic: str, partition: int = 0) -> str:
        def address() -> str | None:
            answer = self.metadata(topic)
            leaders = [one["LeaderId"] for one in answer["Topics"][0]["Partitions"] if one["PartitionIndex"] == partition]
            return next((f"{one['Host']}:{one['Port']}" for one in answer["Brokers"] if one["NodeId"] in leaders), None)

        return str(until(address, f"{topic}-{partition} has a leader"))

    def coordinator(self, key: str, kind: int = 0) -> str:
        answer = self.demand("FindCoordinator", 3, Key=key, KeyType=kind)
        return f"{answer['Host']}:{answer['Port']}"

    def create(self, topic: str, partitions: int | list[list[int]] = 1, **configs: object) -> str:
        """`partitions` is their number, or the replicas of each."""
        shape: Fields = {"NumPartitions": partitions}
        if isinstance(partitions, list):
            shape = {"NumPartitions": -1, "Assignments": [{"PartitionIndex": index, "BrokerIds": ids} for index, ids in enumerate(partitions)]}
        self.demand("CreateTopics", 5, Topics=[{"Name": topic, "ReplicationFactor": -1, "Configs": configs_of(configs), **shape}], timeoutMs=15_000)
        self.metadata(topic)
        return topic

    def delete(self, topic: str) -> None:
        self.demand("DeleteTopics", 4, TopicNames=[topic], TimeoutMs=15_000)
        until(lambda: topic not in self.topics(), f"{topic} is gone")

    def add_partitions(self, topic: str, count: int) -> int:
        answer = self.ask("CreatePartitions", 2, Topics=[{"Name": topic, "Count": count, "Assignments": None}], TimeoutMs=15_000)
        return int(answer["Results"][0]["ErrorCode"])

    def alter(self, topic: str, **configs: object) -> int:
        answer = self.ask("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "Configs": configs_of(configs)}])
        return int(answer["Responses"][0]["ErrorCode"])

    def configs(self, topic: str) -> dict[str, str]:
        """Returns the effective values."""
        answer = self.demand("DescribeConfigs", 2, Resources=[{"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "ConfigurationKeys": None}])
        return {one["Name"]: one["Value"] for one in answer["Results"][0]["Configs"]}

    def move(self, topic: str, replicas: list[int], partition: int = 0) -> None:
        """Returns when the partition has these replicas in sync, and the first one leads."""
        self.demand("AlterPartitionReassignments", 0, Topics=[{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Replicas": replicas}]}])

        def has_moved() -> bool:
            self.ask("ElectLeaders", 2, TopicPartitions=[{"Topic": topic, "Partitions": [partition]}], TimeoutMs=15_000)
            now = self.partitions(topic)[partition]
            return bool((now["LeaderId"], now["ReplicaNodes"], sorted(now["IsrNodes"])) == (replicas[0], replicas, sorted(replicas)))

        until(has_moved, lambda: f"{topic} is on {replicas}: {self.partitions(topic)}")

    def try_to_send(self, topic: str, batch: bytes, partition: int = 0) -> Fields:
        data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
        return dict(self.ask("Produce", 8, self.leader(topic, partition), Acks=-1, TimeoutMs=15_000, TopicData=data)["Responses"][0]["PartitionResponses"][0])

    def send(self, topic: str, batch: bytes, partition: int = 0, transaction: str | None = None) -> int:
        """Returns the batch's offset."""
        answer = self.demand("Produce", 8, lambda: self.leader(topic, partition), TransactionalId=transaction, Acks=-1, TimeoutMs=15_000,
                             TopicData=[{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}])
        return int(answer["Responses"][0]["PartitionResponses"][0]["BaseOffset"])

    def write(self, topic: str, label: str, count: int = 5, partition: int = 0) -> int:
        return self.send(topic, encode(values(label, count)), partition)

    def refuses_writes(self, topic: str) -> bool:
        """Writes a record if it does not."""
        return bool(self.try_to_send(topic, encode(values("refused", 1)))["ErrorCode"] == CODES["POLICY_VIOLATION"])

    def delete_records(self, topic: str, offset: int, partition: int = 0) -> int:
        answer = self.ask("DeleteRecords", 1, self.leader(topic, partition), TimeoutMs=15_000,
                          Topics=[{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Offset": offset}]}])
        return int(answer["Topics"][0]["Partitions"][0]["ErrorCode"])

    def offset(self, topic: str, which: int = LATEST, partition: int = 0, is_stable: bool = False, version: int = 5) -> int:
        answer = self.demand("ListOffsets", version, lambda: self.leader(topic, partition), ReplicaId=-1, IsolationLevel=int(is_stable),
                             Topics=[{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Timestamp": which}]}])
        return int(answer["Topics"][0]["Partitions"][0]["Offset"])

    def bounds(self, topic: str, partition: int = 0) -> tuple[int, int]:
        return self.offset(topic, EARLIEST, partition), self.offset(topic, LATEST, partition)

    def batches(self, topic: str, partition: int = 0) -> list[Batch]:
        """Returns the batches that have records, including aborted ones and markers."""
        found: list[Batch] = []
        at, end = self.bounds(topic, partition)

        def has_ended() -> bool:
            nonlocal at, end
            if at < end:
                wanted = [{"Topic": topic, "Partitions": [{"Partition": partition, "FetchOffset": at, "PartitionMaxBytes": 1 << 20}]}]
                answer = self.ask("Fetch", 11, self.leader(topic, partition), MaxWaitMs=500, MinBytes=1, Topics=wanted)["Responses"][0]["Partitions"][0]
                found.extend(batches_in(answer["Records"] or b""))
                at = max(at, answer["LogStartOffset"], found[-1].end if found else 0)
                if answer["ErrorCode"] == CODES["OFFSET_OUT_OF_RANGE"]:
                    at = max(at, self.offset(topic, EARLIEST, partition))
                if not answer["Records"] and (latest := self.offset(topic, LATEST, partition)) >= 0:  # The log may have been truncated meanwhile.
                    end = min(end, latest)
            return at >= end

        until(has_ended, lambda: f"{topic}-{partition} is read from {at} to {end}", pause_seconds=0.001)
        return [one for one in found if one.count]

    def log(self, topic: str) -> list[tuple[tuple[int, int], list[Batch]]]:
        """Returns the first offset, the end and the batches of each partition."""
        return [(self.bounds(topic, index), self.batches(topic, index)) for index in range(len(self.partitions(topic)))]

    def commit(self, group: str, topic: str, offset: int, epoch: int = -1, metadata: str = "", partitions: Iterable[int] = (0,)) -> None:
        offsets = [{"PartitionIndex": index, "CommittedOffset": offset, "CommittedLeaderEpoch": epoch, "CommittedMetadata": metadata} for index in partitions]
        self.demand("OffsetCommit", 7, lambda: self.coordinator(group), GroupId=group, Topics=[{"Name": topic, "Partitions": offsets}])

    def committed(self, group: str, topic: str, partition: int = 0) -> tuple[int, int, str]:
        """Returns the offset, its leader epoch and its metadata."""
        answer = self.demand("OffsetFetch", 5, lambda: self.coordinator(group), GroupId=group, Topics=[{"Name": topic, "PartitionIndexes": [partition]}])
        one = answer["Topics"][0]["Partitions"][0]
        return one["CommittedOffset"], one["CommittedLeaderEpoch"], one["Metadata"]

    def new_producer(self) -> int:
        return int(self.demand("InitProducerId", 1, TransactionalId=None)["ProducerId"])


class Transactor:
    """A transactional producer."""

    def __init__(self, side: Side, name: str) -> None:
        self.side, self.name = side, name
        self.sequences: dict[tuple[str, int], int] = {}
        self.open: set[tuple[str, int]] = set()
        answer = self._demand("InitProducerId", TransactionalId=name, TransactionTimeoutMs=600_000)
        self.id, self.epoch = answer["ProducerId"], answer["ProducerEpoch"]

    def write(self, topic: str, label: str, count: int = 2, partition: int = 0) -> None:
        self._demand("AddPartitionsToTxn", V3AndBelowTransactionalId=self.name, V3AndBelowProducerId=self.id, V3AndBelowProducerEpoch=self.epoch,
                     V3AndBelowTopics=[{"Name": topic, "Partitions": [partition]}])
        sequence = self.sequences.get((topic, partition), 0)
        self.side.send(topic, encode(values(label, count), (self.id, self.epoch, sequence), TRANSACTIONAL), partition, self.name)
        self.sequences[topic, partition] = sequence + count
        self.open.add((topic, partition))

    def end(self, commits: bool) -> None:
        """Returns when the markers are written."""
        self._demand("EndTxn", TransactionalId=self.name, ProducerId=self.id, ProducerEpoch=self.epoch, Committed=commits)

        def has_marker(topic: str, partition: int) -> bool:
            return bool([one for one in self.side.batches(topic, partition) if one.producer == self.id][-1].attributes & CONTROL)

        until(lambda: all(has_marker(*place) for place in self.open), "the transaction has its markers")
        self.open.clear()

    def _demand(self, api: str, **fields: Any) -> Fields:
        return self.side.demand(api, 1, lambda: self.side.coordinator(self.name, 1), **fields)
