"""Episodes of consumer groups and their offsets."""

import contextlib
import select

from tests.support.harness import until
from tests.support.messages import Connection, subscription

from .episode import Episode, error_of, succeeded

SESSION_MS = 600_000  # no member expires during an episode


class Offsets(Episode):
    """Groups without members."""

    def steps(self):
        return {self.commit_offsets: 4, self.fetch_offsets: 3, self.delete_offsets: 1, self.describe_groups: 2, self.list_groups: 1,
                self.delete_groups: 0.5}

    def offsets(self):
        return self.some(lambda: {**self.topic(), "Partitions": self.some(lambda: {
            "PartitionIndex": self.partition(), "CommittedOffset": self.mostly(self.random.randrange(100), -1, -5),
            "CommittedLeaderEpoch": self.pick(-1, 0, 3), "CommittedMetadata": self.mostly("note", None, "", "x" * 4096, "x" * 4097)})})

    def committer(self):
        """A member's id, its generation or epoch, and its instance id."""
        return self.mostly("", "stranger"), self.mostly(-1, 0, 3), self.mostly(None, "stranger")

    def commit_offsets(self):
        member, generation, instance = self.committer()
        self.ask("OffsetCommit", GroupId=self.group(), MemberId=member, GenerationIdOrMemberEpoch=generation, GroupInstanceId=instance,
                 Topics=self.offsets())

    def fetch_offsets(self):
        topics = self.pick(None, self.some(lambda: {**self.topic(), "PartitionIndexes": self.some(self.partition)}))
        member, epoch, _ = self.pick((None, -1, None), self.committer())
        self.ask("OffsetFetch", RequireStable=self.pick(True, False), GroupId=self.group(),
                 Topics=topics and [{"Name": topic["Name"], "PartitionIndexes": topic["PartitionIndexes"]} for topic in topics],
                 Groups=self.some(lambda: {"GroupId": self.group(), "MemberId": member, "MemberEpoch": epoch, "Topics": topics}))

    def delete_offsets(self):
        self.ask("OffsetDelete", GroupId=self.mostly(self.group(), ""),
                 Topics=self.some(lambda: {"Name": self.topic_name(), "Partitions": self.some(lambda: {"PartitionIndex": self.partition()})}))

    def describe_groups(self):
        self.ask("DescribeGroups", Groups=self.some(lambda: self.mostly(self.group(), "")), IncludeAuthorizedOperations=self.pick(True, False))

    def list_groups(self):
        self.ask("ListGroups", StatesFilter=self.pick([], ["Stable"], ["empty", "unknown"]), TypesFilter=self.pick([], ["Classic"], ["consumer"]))

    def delete_groups(self):
        self.ask("DeleteGroups", GroupsNames=self.some(lambda: self.mostly(self.group(), "")))


class Member:
    def __init__(self, instance):
        self.instance, self.id, self.epoch, self.partitions = instance, "", 0, []


class Members(Offsets):
    """A group of up to two members. With more of them a broker could choose among several leaders."""

    def steps(self):
        self.name = self.prefix + "group"
        self.members = [Member(self.pick(None, name)) for name in ("first", "second")]
        return super().steps()

    def claim(self, member):
        return (self.mostly(member.id, "", "stranger"), self.mostly(member.epoch, member.epoch - 1, member.epoch + 1, -1),
                self.mostly(member.instance, None, "stranger"))

    def committer(self):
        return self.claim(self.pick(*self.members))


class ClassicGroups(Members):
    def steps(self):
        self.leader = None
        return {**super().steps(), self.join: 6, self.sync: 5, self.heartbeat: 3, self.leave: 1.5}

    def state(self):
        return self.connection.ask("DescribeGroups", 5, Groups=[self.name])["Groups"][0]["GroupState"]

    def join_request(self, member):
        metadata = subscription(self.mostly(*self.topics))
        version = max(self.version("JoinGroup"), 5 if member.instance else 0)
        return version, {"GroupId": self.name, "SessionTimeoutMs": SESSION_MS, "RebalanceTimeoutMs": SESSION_MS, "MemberId": member.id,
                         "GroupInstanceId": member.instance, "ProtocolType": "consumer", "Protocols": [{"Name": "range", "Metadata": metadata}]}

    def join(self):
        member = self.pick(*self.members)
        version, fields = self.join_request(member)
        if member.instance and self.pick(True, False):
            fields["MemberId"] = ""  # it has restarted
        fault = self.pick({"GroupId": ""}, {"SessionTimeoutMs": 1}, {"SessionTimeoutMs": 2**31 - 1}, {"MemberId": "stranger"}, {"ProtocolType": ""},
                          {"Protocols": []})
        response = self.rebalance(member, version, {**fields, **self.pick({}, {}, {}, fault)})
        if error_of(response) == "MEMBER_ID_REQUIRED":
            self.rebalance(member, version, {**fields, "MemberId": response["MemberId"]})

    def rebalance(self, member, version, fields):
        """Sends a JoinGroup. If that starts a rebalance, the other member joins as well."""
        with contextlib.ExitStack() as stack:
            connection = stack.enter_context(Connection(self.bootstrap))
            connection.request("JoinGroup", version, **fields)
            joins = [(member, connection, version, fields)]
            for other in (one for one in self.members if one.id and one is not member):
                until(lambda: select.select([connection.socket], [], [], 0.005)[0] or self.state() == "PreparingRebalance", "the join has an effect")
                if self.state() == "PreparingRebalance":
                    second, (version, fields) = stack.enter_context(Connection(self.bootstrap)), self.join_request(other)
                    second.request("JoinGroup", version, **fields)
                    joins.append((other, second, version, fields))
            return [self.joined(*join) for join in joins][0]

    def joined(self, member, connection, version, fields):
        response = self.record("JoinGroup", version, fields, connection.response())
        if succeeded(response):
            member.id, member.epoch = response["MemberId"], response["GenerationId"]
            if response["Leader"] == member.id:
                self.leader = member
        return response

    def sender(self, member):
        return {"GroupId": self.mostly(self.group(), ""), **dict(zip(("MemberId", "GenerationId", "GroupInstanceId"), self.claim(member)))}

    def sync(self):
        member = self.pick(*self.members)
        if self.state() == "CompletingRebalance":
            member = self.leader  # a follower would wait for it
        self.ask("SyncGroup", **self.sender(member), ProtocolType=self.mostly("consumer", None, "other"), ProtocolName=self.mostly("range", None, "other"),
                 Assignments=[{"MemberId": self.mostly(one.id, "stranger"), "Assignment": self.random.randbytes(4)} for one in self.members])

    def heartbeat(self):
        self.ask("Heartbeat", **self.sender(self.pick(*self.members)))

    def leave(self):
        member = self.pick(*self.members)
        name, _, instance = self.claim(member)
        if not succeeded(self.ask("LeaveGroup", GroupId=self.mostly(self.group(), ""), MemberId=name,
                                  Members=[{"MemberId": name, "GroupInstanceId": instance}])):
            return
        member.id = ""
        for other in (one for one in self.members if one.id):
            self.pick(self.heartbeat, self.sync, self.commit_offsets, self.describe_groups)()  # during the rebalance
            self.rebalance(other, *self.join_request(other))


class ConsumerGroups(Members):
    """Groups of KIP-848. The members subscribe to different topics, so there is only one right assignment."""

    def steps(self):
        self.joins = 0
        return {**super().steps(), self.heartbeat: 12, self.leave: 1.5, self.describe: 3}

    def send(self, member, **fields):
        response = self.ask("ConsumerGroupHeartbeat", **{"GroupId": self.name, **fields})
        if succeeded(response):
            member.id, member.epoch = response["MemberId"], response["MemberEpoch"]
            if response["Assignment"]:
                member.partitions = [{**topic, "Partitions": sorted(topic["Partitions"])} for topic in response["Assignment"]["TopicPartitions"]]

    def heartbeat(self):
        member = self.pick(*self.members)
        topics = self.pick(*[[self.topics[self.members.index(member)]]] * 3, [self.prefix + "unknown"], [])
        if member.epoch <= 0:
            self.joins += 1
            member.id, member.partitions = f"member-{self.joins}", []
        if member.epoch <= 0 or self.mostly(False, True):
            fields = {"MemberId": member.id, "MemberEpoch": 0, "InstanceId": member.instance, "RebalanceTimeoutMs": SESSION_MS,
                      "SubscribedTopicNames": topics, "TopicPartitions": [], "ServerAssignor": self.pick(None, "uniform")}
        else:
            fields = {"MemberId": member.id, "MemberEpoch": self.claim(member)[1], "InstanceId": self.pick(None, member.instance),
                      "SubscribedTopicNames": self.pick(None, None, topics), "TopicPartitions": self.pick(None, member.partitions, member.partitions)}
        fault = self.pick({"GroupId": ""}, {"MemberEpoch": -3}, {"InstanceId": ""}, {"RackId": ""}, {"RebalanceTimeoutMs": -1}, {"TopicPartitions": None},
                          {"SubscribedTopicNames": None}, {"SubscribedTopicRegex": "("}, {"ServerAssignor": "unknown"},
                          {"MemberId": "stranger", "MemberEpoch": 1}, {"MemberId": "", "MemberEpoch": 1})
        self.send(member, **{**fields, **self.pick({}, {}, {}, {}, fault)})

    def leave(self):
        member = self.pick(*self.members)
        name, _, instance = self.claim(member)
        self.send(member, MemberId=name, MemberEpoch=self.pick(-1, -2), InstanceId=instance)

    def describe(self):
        self.ask("ConsumerGroupDescribe", GroupIds=self.some(lambda: self.mostly(self.group(), "")), IncludeAuthorizedOperations=self.pick(True, False))
