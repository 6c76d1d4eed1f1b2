"""What the members of many groups notice when their coordinator is killed, for bench.py."""

import contextlib
import itertools
import signal
import time
from collections.abc import Iterable, Iterator
from typing import Any

from tests.support import apache_kafka, harness
from tests.bench import bystander
from tests.bench.programs import anonymous_mib, cpu_seconds, is_wanted
from tests.support.messages import ERRORS, Connection, decode_response, frame, subscription

Fields = dict[str, Any]

GROUPS, PROTOCOLS = (1000, 10_000), ("classic", "consumer")
PARTITIONS, COMMITS = 10, 20  # of each group, so that the new coordinators have a history to read
AT_ONCE, SESSION_MS, WAIT_SECONDS_MAX = 200, 300_000, 120
TOPIC = "read"
PROPERTIES = {"group_initial_rebalance_delay_ms": 0, "group_consumer_session_timeout_ms": SESSION_MS, "group_consumer_max_session_timeout_ms": SESSION_MS}
MOVING = ("NOT_COORDINATOR", "COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS")


def exchange(address: str, frames: list[bytes]) -> list[bytes]:
    responses = []
    with Connection(address, seconds_max=WAIT_SECONDS_MAX) as wire:
        for first in range(0, len(frames), AT_ONCE):
            wire.send_raw(b"".join(some := frames[first:first + AT_ONCE]))
            responses += [wire.receive()[1] for _ in some]
    return responses


def ask_all(address: str, api: str, version: int, requests: Iterable[Fields]) -> list[Fields]:
    return [decode_response(api, version, one) for one in exchange(address, [frame(api, version, **fields) for fields in requests])]


def coordinators_of(address: str, groups: list[str]) -> dict[str, str]:
    with Connection(address) as wire:
        found = wire.ask("FindCoordinator", 4, CoordinatorKeys=groups)["Coordinators"]
    return {one["Key"]: f"{one['Host']}:{one['Port']}" for one in found if one["ErrorCode"] == 0}


def join(address: str, groups: list[str], protocol: str) -> list[tuple[str, int]]:
    """Gives each group one member. Returns their IDs and generations."""
    if protocol == "consumer":
        joined = ask_all(address, "ConsumerGroupHeartbeat", 1, ({"GroupId": group, "MemberId": group, "MemberEpoch": 0, "RebalanceTimeoutMs": SESSION_MS,
                                                                 "SubscribedTopicNames": [TOPIC], "TopicPartitions": []} for group in groups))
        members = [(one["MemberId"], one["MemberEpoch"]) for one in joined]
    else:
        joined = ask_all(address, "JoinGroup", 3, ({"GroupId": group, "SessionTimeoutMs": SESSION_MS, "RebalanceTimeoutMs": SESSION_MS,
                                                    "ProtocolType": "consumer", "Protocols": [{"Name": "range", "Metadata": subscription(TOPIC)}]}
                                                   for group in groups))
        members = [(one["MemberId"], one["GenerationId"]) for one in joined]
        joined += ask_all(address, "SyncGroup", 2, ({"GroupId": group, "MemberId": member, "GenerationId": generation,
                                                     "Assignments": [{"MemberId": member, "Assignment": b"all"}]}
                                                    for group, (member, generation) in zip(groups, members, strict=True)))
    assert {ERRORS[one["ErrorCode"]] for one in joined} == {"NONE"}
    return members


def commit_frame(group: str, member: tuple[str, int], partitions: int) -> bytes:
    offsets = [{"Name": TOPIC, "Partitions": [{"PartitionIndex": index, "CommittedOffset": 1} for index in range(partitions)]}]
    return frame("OffsetCommit", 9, GroupId=group, MemberId=member[0], GenerationIdOrMemberEpoch=member[1], GroupInstanceId=None, Topics=offsets)


def commit_error(response: bytes) -> str:
    return str(ERRORS[decode_response("OffsetCommit", 9, response)["Topics"][0]["Partitions"][0]["ErrorCode"]])


def commit_elsewhere(address: str, dead: str, commits: dict[str, bytes], shards: list[list[str]]) -> None:
    """Repeats a commit for each group until a new coordinator has accepted it from the same member."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while shards:
        assert time.monotonic() < deadline, f"{len(shards)} partitions have no coordinator"
        found, left = coordinators_of(address, [groups[0] for groups in shards]), []
        for groups in shards:
            at = found.get(groups[0], dead)
            responses = [] if at == dead else exchange(at, [commits[group] for group in groups])
            errors = {commit_error(one) for one in set(responses)}
            assert errors <= {"NONE", *MOVING}, errors
            left += [groups] * (errors != {"NONE"})
        shards = left
        time.sleep(0.01 * bool(shards))


def shard_of(group: str) -> int:
    """The partition of __consumer_offsets, from Java's String.hashCode()."""
    code = 0
    for letter in group:
        code = (code * 31 + ord(letter)) & 0xFFFFFFFF
    return (min(code, (1 << 32) - code) & 0x7FFFFFFF) % 50


def one_round(system: str, count: int, protocol: str) -> dict[str, float]:
    """The broker that is killed coordinates all `count` groups, and is not the controller."""
    figures: dict[str, float] = {}
    with contextlib.ExitStack() as stack:
        cluster = harness.Cluster(**PROPERTIES) if system == "Millrace" else apache_kafka.ApacheKafka(3, measured=True, **PROPERTIES)
        stack.callback(cluster.remove)
        cluster.start()
        processes = [broker.process for broker in cluster.brokers] if system == "Millrace" else cluster.processes
        addresses, first_id = cluster.bootstrap.split(","), int(system == "Kafka")
        with Connection(addresses[0]) as wire:
            quorum = wire.ask("DescribeQuorum", 0, Topics=[{"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}])
            controller = quorum["Topics"][0]["Partitions"][0]["LeaderId"] - first_id
            victim, third = (controller + 1) % 3, (controller + 2) % 3
            place = [{"PartitionIndex": 0, "BrokerIds": [first_id + index for index in (third, controller)]}]
            wire.ask("CreateTopics", 7, timeoutMs=15_000, Topics=[{"Name": TOPIC, "NumPartitions": PARTITIONS, "ReplicationFactor": 3},
                                                                  {"Name": "other", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": place}])
        names = [f"group-{number}" for number in range(4 * count)]
        samples = {shard_of(name): name for name in names}
        harness.until(lambda: len(coordinators_of(addresses[0], [*samples.values()])) == len(samples), "all groups have coordinators", WAIT_SECONDS_MAX)
        found = coordinators_of(addresses[0], [*samples.values()])
        groups = [name for name in names if found[samples[shard_of(name)]] == addresses[victim]][:count]
        assert len(groups) == count
        shards = [list(same) for _, same in itertools.groupby(sorted(groups, key=shard_of), shard_of)]
        probes = [{"GroupId": same[0], "Topics": None} for same in shards]
        harness.until(lambda: not any(one["ErrorCode"] for one in ask_all(addresses[victim], "OffsetFetch", 7, probes)), "it has loaded", WAIT_SECONDS_MAX)
        members = dict(zip(groups, join(addresses[victim], groups, protocol), strict=True))
        history = [commit_frame(group, member, PARTITIONS) for group, member in members.items()]
        assert {commit_error(one) for one in set(exchange(addresses[victim], history * COMMITS))} == {"NONE"}
        commits = {group: commit_frame(group, member, 1) for group, member in members.items()}
        figures["coordinator's anonymous MiB"] = anonymous_mib(processes[victim].pid)
        survivors = [processes[index].pid for index in (controller, third)]
        with bystander.writing(addresses[third], "other", figures):
            begin, cpu = time.monotonic(), cpu_seconds(*survivors)
            processes[victim].send_signal(signal.SIGKILL)
            commit_elsewhere(addresses[controller], addresses[victim], commits, shards)
            figures |= {"all have committed again s": time.monotonic() - begin, "CPU s of the other brokers": cpu_seconds(*survivors) - cpu}
    return figures


def measured(names: list[str], rounds: int, wanted: str) -> Iterator[dict[str, float]]:
    if "coordinators" not in names:
        return
    for _, count, protocol, system in itertools.product(range(rounds), GROUPS, PROTOCOLS, ["Millrace"] + ["Kafka"] * (not apache_kafka.missing())):
        if is_wanted(f"{count:,} {protocol} groups, {system}", wanted):
            yield {f"{count:,} {protocol} groups: {figure}, {system}": value for figure, value in one_round(system, count, protocol).items()}
