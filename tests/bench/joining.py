"""Measures how long members that start together need to share the partitions of a topic.

Each member is a thread that speaks the protocol itself, because hundreds of real clients would use all CPU.
"""

import struct
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from tests.support.harness import until
from tests.support.messages import ERRORS, Connection, subscription

PARTITIONS = 1000  # a multiple of each number of members
SECONDS_MAX = 120
SESSION_MS = 45_000
CLASSIC_HEARTBEAT_SECONDS = 0.1


class Group:
    def __init__(self, topic, size):
        self.name, self.topic, self.size = str(uuid.uuid4()), topic, size
        self.shares, self.lock = {}, threading.Lock()  # of the members that have their fair number of partitions
        self.ended, self.settled_at = threading.Event(), None

    def owns(self, member, partitions):
        with self.lock:
            self.shares.pop(member, None)
            if len(partitions) == PARTITIONS // self.size:
                self.shares[member] = partitions
            if not self.ended.is_set() and len(self.shares) == self.size and len(set().union(*self.shares.values())) == PARTITIONS:
                self.settled_at = time.perf_counter()
                self.ended.set()


def accepted(response, *passing):
    error = ERRORS[response["ErrorCode"]]
    assert error in ("NONE", *passing), error
    return error == "NONE"


def classic(group, connection):
    metadata = subscription(group.topic)
    me = {"GroupId": group.name, "MemberId": ""}
    while not group.ended.is_set():
        joined = connection.ask("JoinGroup", 5, **me, SessionTimeoutMs=SESSION_MS, RebalanceTimeoutMs=SESSION_MS, ProtocolType="consumer",
                                Protocols=[{"Name": "roundrobin", "Metadata": metadata}])
        me["MemberId"], members = joined["MemberId"], joined["Members"]
        if not accepted(joined, "MEMBER_ID_REQUIRED"):
            continue
        # Brokers do not read assignments. This one has the first partition and the distance to the next.
        synced = connection.ask("SyncGroup", 3, **me, GenerationId=joined["GenerationId"], Assignments=[
            {"MemberId": member["MemberId"], "Assignment": struct.pack(">ii", i, len(members))} for i, member in enumerate(members)])
        if not accepted(synced, "REBALANCE_IN_PROGRESS"):
            continue
        first, distance = struct.unpack(">ii", synced["Assignment"])
        group.owns(me["MemberId"], range(first, PARTITIONS, distance))
        while not group.ended.wait(CLASSIC_HEARTBEAT_SECONDS):
            if not accepted(connection.ask("Heartbeat", 3, **me, GenerationId=joined["GenerationId"]), "REBALANCE_IN_PROGRESS"):
                break
        group.owns(me["MemberId"], [])
    connection.ask("LeaveGroup", 2, **me)


def consumer(group, connection):
    """Confirms a new assignment at once, and otherwise waits as long as the broker says."""
    me = {"GroupId": group.name, "MemberId": str(uuid.uuid4())}
    epoch, owned, news = 0, [], {"RebalanceTimeoutMs": SESSION_MS, "SubscribedTopicNames": [group.topic], "TopicPartitions": []}
    while not group.ended.is_set():
        response = connection.ask("ConsumerGroupHeartbeat", 1, **me, MemberEpoch=epoch, **news)
        accepted(response)
        epoch, news = response["MemberEpoch"], {}
        if response["Assignment"] and response["Assignment"]["TopicPartitions"] != owned:
            owned = news["TopicPartitions"] = response["Assignment"]["TopicPartitions"]
            group.owns(me["MemberId"], [partition for topic in owned for partition in topic["Partitions"]])
        else:
            group.ended.wait(response["HeartbeatIntervalMs"] / 1000)
    connection.ask("ConsumerGroupHeartbeat", 1, **me, MemberEpoch=-1)


def coordinator(bootstrap, group):
    """Its address, or None until it serves the group."""
    with Connection(bootstrap.split(",")[0]) as connection:
        found = connection.ask("FindCoordinator", 3, Key=group)
    if found["ErrorCode"]:
        return None
    address = f"{found['Host']}:{found['Port']}"
    with Connection(address) as connection:
        return None if connection.ask("OffsetFetch", 7, GroupId=group)["ErrorCode"] else address


def milliseconds(bootstrap, topic, size, protocol):
    """`protocol` is classic or consumer. The members are connected before the clock runs."""
    group, began = Group(topic, size), []
    address = until(lambda: coordinator(bootstrap, group.name), "the group has a coordinator")
    start = threading.Barrier(size, lambda: began.append(time.perf_counter()), SECONDS_MAX)

    def member():
        try:
            with Connection(address) as connection:
                connection.ask("Metadata", 1, Topics=[])
                start.wait()
                protocol(group, connection)
        finally:
            group.ended.set()

    with ThreadPoolExecutor(size) as pool:
        members = [pool.submit(member) for _ in range(size)]
        group.ended.wait(SECONDS_MAX)
        group.ended.set()
    for one in members:
        one.result()
    assert group.settled_at, f"{size} members have not settled within {SECONDS_MAX} s"
    return (group.settled_at - began[0]) * 1000
