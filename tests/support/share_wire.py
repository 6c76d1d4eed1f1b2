"""A share consumer (KIP-932) that sends exactly the requests that a test asks for, and the admin requests around it.

Nothing happens in the background: a consumer sends no heartbeat and no acknowledgement unless the test calls for one.
"""

import contextlib
import time
import uuid
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from tests.support.admin_wire import DELETE, GROUP, SET
from tests.support.batches import Headers, Message, batch, messages_in
from tests.support.harness import until
from tests.support.messages import Closed, Connection

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
BATCH_OPTIMIZED, RECORD_LIMIT = range(2)
NO_ANSWER = 13  # NETWORK_EXCEPTION. The request may or may not have taken effect.
COORDINATOR_ERRORS, LEADER_ERRORS = {14, 15, 16}, {3, 5, 6, 74, 75, 100}
DYNAMIC_GROUP_CONFIG = 8

Fields = dict[str, Any]
Place = tuple[str, int]  # a topic's name and a partition
Ranges = Mapping[Place, list[tuple[int, int, list[int]]]]  # first offset, last offset, types of acknowledgement


class Record(NamedTuple):
    topic: str
    partition: int
    offset: int
    delivery: int
    value: bytes | None = None
    key: bytes | None = None
    headers: Headers = ()


def ranges(records: Iterable[Record], kind: int = ACCEPT) -> Ranges:
    """Acknowledgements of one type, with neighbouring offsets joined."""
    found: dict[Place, list[tuple[int, int, list[int]]]] = {}
    for topic, partition, offset in sorted(record[:3] for record in records):
        known = found.setdefault((topic, partition), [])
        known.append((known.pop()[0] if known and known[-1][1] == offset - 1 else offset, offset, [kind]))
    return found


class Client:
    """Keeps one connection to each broker, and finds leaders and coordinators."""

    def __init__(self, bootstrap: str, connect: Callable[[str], Any] = Connection) -> None:
        self.seeds, self.connect = bootstrap.split(","), connect
        self.connections: dict[str, Any] = {}
        self.brokers: dict[int, str] = {}
        self.ids: dict[str, uuid.UUID] = {}
        self.leaders: dict[Place, str] = {}

    def disconnect(self) -> None:
        while self.connections:
            self.connections.popitem()[1].socket.close()

    def ask(self, address: str, api: str, version: int, **fields: Any) -> Fields | None:
        """Returns None if the broker cannot be reached or does not answer."""
        with contextlib.suppress(Closed, OSError):
            if address not in self.connections:
                self.connections[address] = self.connect(address)
            return dict(self.connections[address].ask(api, version, **fields))
        if address in self.connections:
            self.connections.pop(address).socket.close()
        return None

    def ask_any(self, api: str, version: int, **fields: Any) -> Fields:
        def attempt() -> Fields | None:
            self.seeds.append(self.seeds.pop(0))
            return self.ask(self.seeds[0], api, version, **fields)

        return dict(until(attempt, f"a broker answers {api}"))

    def ask_coordinator(self, group: str, api: str, version: int, **fields: Any) -> Fields:
        """Repeats the request while the coordinator moves or loads. Of an answer about several groups, returns the first."""
        def attempt() -> Fields | None:
            found = self.ask_any("FindCoordinator", 3, Key=group)
            answer = found if found["ErrorCode"] else self.ask(f"{found['Host']}:{found['Port']}", api, version, **fields)
            answer = answer and (answer.get("Groups") or answer.get("Results") or [answer])[0]
            return answer if answer and answer["ErrorCode"] not in COORDINATOR_ERRORS else None

        return dict(until(attempt, f"the coordinator of {group} answers {api}"))

    def refresh(self) -> None:
        answer = self.ask_any("Metadata", 12, Topics=None)
        self.brokers = {one["NodeId"]: f"{one['Host']}:{one['Port']}" for one in answer["Brokers"]}
        self.ids.update({topic["Name"]: topic["TopicId"] for topic in answer["Topics"]})
        self.leaders = {(topic["Name"], one["PartitionIndex"]): self.brokers[one["LeaderId"]]
                        for topic in answer["Topics"] for one in topic["Partitions"] if one["LeaderId"] in self.brokers}

    def leader(self, topic: str, partition: int = 0) -> str:
        def attempt() -> str | None:
            self.refresh()
            return self.leaders.get((topic, partition))

        return str(until(attempt, f"{topic}-{partition} has a leader"))

    def wait_for_all(self, what: str, holds: Callable[[Fields], bool], api: str, version: int, **fields: Any) -> None:
        """Waits until the answer of each running broker meets the condition."""
        self.refresh()
        until(lambda: all(not (answer := self.ask(address, api, version, **fields)) or holds(answer) for address in self.brokers.values()), what)


class ShareAdmin(Client):
    def create_topic(self, topic: str, partitions: int = 1, replicas: int = -1, configs: Mapping[str, object] | None = None) -> None:
        wanted = {"Name": topic, "NumPartitions": partitions, "ReplicationFactor": replicas,
                  "Configs": [{"Name": name, "Value": str(value)} for name, value in (configs or {}).items()]}
        created = self.ask_any("CreateTopics", 7, Topics=[wanted])["Topics"][0]
        assert created["ErrorCode"] == 0, created
        self.wait_for_all(f"all brokers know {topic}", lambda answer: answer["Topics"][0]["TopicId"] == created["TopicId"],
                          "Metadata", 12, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)

    def produce(self, topic: str, messages: Iterable[Message | bytes], partition: int = 0, timestamp: int | None = None) -> int:
        """Writes one batch and returns its first offset. A change of leader during the call can write it twice."""
        records = batch(messages, int(time.time() * 1000) if timestamp is None else timestamp)
        data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": records}]}]

        def attempt() -> Fields | None:
            answer = self.ask(self.leader(topic, partition), "Produce", 9, Acks=-1, TimeoutMs=15_000, TopicData=data)
            answer = answer and answer["Responses"][0]["PartitionResponses"][0]
            return answer if answer and answer["ErrorCode"] not in LEADER_ERRORS else None

        written = until(attempt, f"the leader of {topic}-{partition} takes a batch")
        assert written["ErrorCode"] == 0, written
        return int(written["BaseOffset"])

    def configure(self, group: str, configs: Mapping[str, object]) -> None:
        """Changes a group's configuration, and waits until all brokers have it. None deletes a value."""
        wanted = {name: None if value is None else str(value) for name, value in configs.items()}
        resource = {"ResourceType": GROUP, "ResourceName": group}
        changes = [{"Name": name, "ConfigOperation": DELETE if value is None else SET, "Value": value} for name, value in wanted.items()]
        altered = self.ask_any("IncrementalAlterConfigs", 1, Resources=[{**resource, "Configs": changes}])["Responses"][0]
        assert altered["ErrorCode"] == 0, altered

        def has_arrived(answer: Fields) -> bool:
            found = {one["Name"]: one["Value"] for one in answer["Results"][0]["Configs"] if one["ConfigSource"] == DYNAMIC_GROUP_CONFIG}
            return all(found.get(name) in (value, f"{value}.0") for name, value in wanted.items())

        self.wait_for_all(f"all brokers know {wanted}", has_arrived, "DescribeConfigs", 4, Resources=[{**resource, "ConfigurationKeys": None}])

    def describe(self, group: str) -> Fields:
        return self.ask_coordinator(group, "ShareGroupDescribe", 1, GroupIds=[group])

    def offsets(self, group: str) -> dict[Place, tuple[int, int]]:
        """The start offset and the lag of each partition."""
        answer = self.ask_coordinator(group, "DescribeShareGroupOffsets", 1, Groups=[{"GroupId": group, "Topics": None}])
        assert answer["ErrorCode"] == 0, answer
        return {(topic["TopicName"], one["PartitionIndex"]): (one["StartOffset"], one["Lag"]) for topic in answer["Topics"] for one in topic["Partitions"]}

    def alter_offsets(self, group: str, topic: str, offsets: Mapping[int, int]) -> int:
        """Returns the first error code of the answer, or 0."""
        partitions = [{"PartitionIndex": partition, "StartOffset": offset} for partition, offset in offsets.items()]
        answer = self.ask_coordinator(group, "AlterShareGroupOffsets", 0, GroupId=group, Topics=[{"TopicName": topic, "Partitions": partitions}])
        return int(answer["ErrorCode"] or next(filter(None, (one["ErrorCode"] for one in answer["Responses"][0]["Partitions"])), 0))

    def delete_offsets(self, group: str, topic: str) -> int:
        answer = self.ask_coordinator(group, "DeleteShareGroupOffsets", 0, GroupId=group, Topics=[{"TopicName": topic}])
        return int(answer["ErrorCode"] or answer["Responses"][0]["ErrorCode"])

    def delete_group(self, group: str) -> int:
        return int(self.ask_coordinator(group, "DeleteGroups", 2, GroupsNames=[group])["ErrorCode"])


class ShareConsumer(Client):
    """Fetches from all partitions of its topics, whatever its assignment is. Leaders do not check assignments."""

    def __init__(self, bootstrap: str, group: str, *topics: str, version: int = 2, connect: Callable[[str], Any] = Connection) -> None:
        super().__init__(bootstrap, connect)
        self.group, self.topics, self.version = group, topics, version
        self.member, self.epoch = uuid.uuid4().hex, 0
        self.assignment: dict[uuid.UUID, list[int]] = {}
        self.sessions: dict[str, int] = {}  # the next epoch at each broker
        self.sources: dict[Place, str] = {}  # where acknowledgements go: the broker that last delivered records
        self.gaps: list[Record] = []  # all offsets that were acquired without a record
        # These describe the last call of fetch(), acknowledge() or close().
        self.answers: list[Fields] = []
        self.errors: dict[Place, int] = {}
        self.acknowledged: dict[Place, int] = {}

    def heartbeat(self, **fields: Any) -> Fields:
        usual = {"GroupId": self.group, "MemberId": self.member, "MemberEpoch": self.epoch, "SubscribedTopicNames": None if self.epoch else self.topics}
        answer = self.ask_coordinator(self.group, "ShareGroupHeartbeat", 1, **{**usual, **fields})
        if answer["ErrorCode"] == 0:
            self.epoch = max(answer["MemberEpoch"], 0)
            if answer["Assignment"]:
                self.assignment = {one["TopicId"]: one["Partitions"] for one in answer["Assignment"]["TopicPartitions"]}
        return answer

    def join(self) -> "ShareConsumer":
        def is_assigned() -> bool:
            answer = self.heartbeat()
            assert answer["ErrorCode"] == 0, answer
            return bool(self.assignment)

        until(is_assigned, f"a member of {self.group} gets partitions")
        return self

    def fetch(self, acks: Ranges | None = None, partitions: Iterable[Place] | None = None, **fields: Any) -> list[Record]:
        """Sends one ShareFetch to each leader. `fields` replace those of the request."""
        self.refresh()
        places = [place for place in self.leaders if place[0] in self.topics] if partitions is None else partitions
        self.exchange("ShareFetch", acks or {}, places, {"MaxWaitMs": 100, "MinBytes": 1, "MaxRecords": 500, "BatchSize": 500, **fields})
        records = []
        for place, part in (one for answer in self.answers for one in self.parts(answer)):
            messages = dict(messages_in(part["Records"] or b""))
            for acquired in part["AcquiredRecords"]:
                for offset in range(acquired["FirstOffset"], acquired["LastOffset"] + 1):
                    if offset in messages:
                        records.append(Record(*place, offset, acquired["DeliveryCount"], *messages[offset]))
                    else:
                        self.gaps.append(Record(*place, offset, acquired["DeliveryCount"]))
        return records

    def take(self, count: int, **fields: Any) -> list[Record]:
        """Fetches until at least `count` records have arrived."""
        records: list[Record] = []

        def has_enough() -> bool:
            records.extend(self.fetch(**fields))
            return len(records) >= count

        until(has_enough, lambda: f"{count} records arrive; {len(records)} did, and the last errors are {self.errors}")
        return records

    def acknowledge(self, what: Iterable[Record] | Ranges, kind: int = ACCEPT, **fields: Any) -> int:
        """Returns the first error code, or 0."""
        self.exchange("ShareAcknowledge", what if isinstance(what, Mapping) else ranges(what, kind), [], {"IsRenewAck": kind == RENEW, **fields})
        return next(filter(None, self.acknowledged.values()), 0)

    def close(self, acks: Ranges | None = None) -> None:
        """Closes the share sessions and leaves the group."""
        self.exchange("ShareAcknowledge", acks or {}, [], {"ShareSessionEpoch": -1}, list(self.sessions))
        if self.epoch:
            self.heartbeat(MemberEpoch=-1)
        self.disconnect()

    def disconnect(self) -> None:
        super().disconnect()
        self.sessions.clear()

    def parts(self, answer: Fields) -> list[tuple[Place, Fields]]:
        names = {known: name for name, known in self.ids.items()}
        return [((names.get(topic["TopicId"], ""), one["PartitionIndex"]), one) for topic in answer["Responses"] for one in topic["Partitions"]]

    def exchange(self, api: str, acks: Ranges, places: Iterable[Place], fields: Fields, also: Iterable[str] = ()) -> None:
        self.answers, self.errors, self.acknowledged = [], {}, dict.fromkeys(acks, NO_ANSWER)
        requests: dict[str, dict[Place, list[Fields]]] = {address: {} for address in also}
        for place in places:
            requests.setdefault(self.leaders.get(place) or self.leader(*place), {})[place] = []
        for place, batches in acks.items():
            requests.setdefault(self.sources.get(place) or self.leader(*place), {})[place] = [
                {"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": kinds} for first, last, kinds in batches]
        for address, batches_of in requests.items():
            self.exchange_with(address, api, batches_of, fields)

    def exchange_with(self, address: str, api: str, batches_of: Mapping[Place, list[Fields]], fields: Fields) -> None:
        topics: dict[str, list[Fields]] = {}
        for (topic, partition), batches in batches_of.items():
            topics.setdefault(topic, []).append({"PartitionIndex": partition, "AcknowledgementBatches": batches})
        request = {"GroupId": self.group, "MemberId": self.member, "ShareSessionEpoch": self.sessions.get(address, 0),
                   "Topics": [{"TopicId": self.ids[topic], "Partitions": partitions} for topic, partitions in topics.items()], **fields}
        answer = self.ask(address, api, self.version, **request) or {"ErrorCode": NO_ANSWER, "Responses": []}
        self.answers.append(answer)
        self.sessions[address] = request["ShareSessionEpoch"] + 1
        if answer["ErrorCode"] or request["ShareSessionEpoch"] < 0:
            del self.sessions[address]
        if answer["ErrorCode"]:
            self.errors.update(dict.fromkeys(batches_of, answer["ErrorCode"]))
            self.acknowledged.update({place: answer["ErrorCode"] for place, batches in batches_of.items() if batches})
        for place, part in self.parts(answer):
            if part["ErrorCode"]:
                self.errors[place] = part["ErrorCode"]
            if batches_of.get(place):
                self.acknowledged[place] = part.get("AcknowledgeErrorCode", part["ErrorCode"])
            if part.get("AcquiredRecords"):
                self.sources[place] = address
