"""The requests of streams groups (KIP-1071) on three brokers, including those that Kafka Streams never sends."""

import unittest

from tests.support.harness import Cluster, until
from tests.support.share_wire import COORDINATOR_ERRORS, ShareAdmin

INVALID_REQUEST, GROUP_ID_NOT_FOUND, STALE_MEMBER_EPOCH, INVALID_TOPOLOGY = 42, 69, 113, 130
TOPIC = 2
NO_TASKS = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}


def topology(**changes):
    return {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["source"], **changes}]}


class StreamsGroups(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = Cluster(group_streams_initial_rebalance_delay_ms=0, offsets_topic_num_partitions=3, auto_create_topics_enable="false",
                          group_streams_assignment_interval_ms=0)
        cls.addClassCleanup(cluster.remove)
        cls.admin = ShareAdmin(cluster.start().bootstrap)
        cls.addClassCleanup(cls.admin.disconnect)
        cls.admin.create_topic("narrow", partitions=1)
        cls.admin.create_topic("source", partitions=2)

    def join(self, group, version=1, **changes):
        fields = {"GroupId": group, "MemberId": "m", "ProcessId": "p", "RebalanceTimeoutMs": 60_000, "Topology": topology(), **NO_TASKS}
        return self.admin.ask_coordinator(group, "StreamsGroupHeartbeat", version, **{**fields, **changes})

    def beat(self, group, last, **fields):
        """Sends the heartbeat that follows the response `last`."""
        return self.admin.ask_coordinator(group, "StreamsGroupHeartbeat", 1, GroupId=group, MemberId=last["MemberId"], MemberEpoch=last["MemberEpoch"],
                                          **fields)

    def describe(self, group):
        return self.admin.ask_coordinator(group, "StreamsGroupDescribe", 1, GroupIds=[group], IncludeTopologyDescription=True)

    def test_every_coordinator_creates_internal_topics_with_their_configurations(self):
        for group, asked, replicas in (("a", 0, 3), ("b", -1, 3), ("c", 2, 2)):  # one group in each partition of __consumer_offsets
            name = f"{group}-changelog"
            changelog = {"Name": name, "ReplicationFactor": asked, "TopicConfigs": [{"Key": "cleanup.policy", "Value": "compact"}]}
            wanted = topology(StateChangelogTopics=[changelog])
            tasks = until(lambda group=group, wanted=wanted: self.join(group, Topology=wanted)["ActiveTasks"], "the member has tasks")
            self.assertEqual(tasks, [{"SubtopologyId": "0", "Partitions": [0, 1]}])
            self.admin.wait_for_all("the topic is compacted", lambda answer: "'compact'" in repr(answer), "DescribeConfigs", 4,
                                    Resources=[{"ResourceType": TOPIC, "ResourceName": name, "ConfigurationKeys": ["cleanup.policy"]}])
            [topic] = self.admin.ask_any("Metadata", 12, Topics=[{"Name": name}])["Topics"]
            self.assertEqual([len(one["ReplicaNodes"]) for one in topic["Partitions"]], [replicas] * 2)
            self.assertEqual(self.describe(group)["Topology"]["Subtopologies"][0]["StateChangelogTopics"], [{**changelog, "Partitions": 2}])

    def test_partition_counts_pass_from_subtopology_9_to_subtopology_10(self):
        self.join("long", Topology={"Subtopologies": [
            {"SubtopologyId": "10", "SourceTopics": ["narrow"], "RepartitionSourceTopics": [{"Name": "first"}], "RepartitionSinkTopics": ["second"]},
            {"SubtopologyId": "11", "RepartitionSourceTopics": [{"Name": "second"}]},
            {"SubtopologyId": "9", "SourceTopics": ["source"], "RepartitionSinkTopics": ["first"]}]})
        subtopologies = self.describe("long")["Topology"]["Subtopologies"]
        self.assertEqual({topic["Name"]: topic["Partitions"] for one in subtopologies for topic in one["RepartitionSourceTopics"]}, {"first": 2, "second": 2})

    def test_a_task_stays_with_a_member_that_is_still_starting_it(self):
        first = self.join("starting")
        self.join("starting", MemberId="n", ProcessId="q")
        self.assertEqual(self.beat("starting", first, **NO_TASKS)["ErrorCode"], 0)
        self.assertEqual(self.join("starting", MemberId="n", ProcessId="q")["ActiveTasks"], [])

    def test_a_member_cannot_commit_for_the_task_of_another(self):
        def commit(member):
            answer = self.admin.ask_any("OffsetCommit", 9, GroupId="commits", MemberId=member["MemberId"], GenerationIdOrMemberEpoch=member["MemberEpoch"],
                                        Topics=[{"Name": "source", "Partitions": [{"PartitionIndex": 0}]}])
            return {answer["Topics"][0]["Partitions"][0]["ErrorCode"]} - COORDINATOR_ERRORS

        owner, other = self.join("commits"), self.join("commits", MemberId="n", ProcessId="q")
        self.assertEqual(until(lambda: commit(owner), "the coordinator answers"), {0})
        self.assertEqual(until(lambda: commit(other), "the coordinator answers"), {STALE_MEMBER_EPOCH})

    def test_the_size_limit_of_a_member_covers_fields_of_earlier_heartbeats(self):
        joined = self.join("growing", RackId="r" * 20_000)
        self.assertEqual(joined["ErrorCode"], 0)
        self.assertEqual(self.beat("growing", joined, UserEndpoint={"Host": "h" * 20_000})["ErrorCode"], INVALID_REQUEST)

    def test_the_status_says_why_a_topic_cannot_be_created(self):
        wanted = topology(StateChangelogTopics=[{"Name": "refused", "TopicConfigs": [{"Key": "no.such.key", "Value": "1"}]}])
        until(lambda: "no.such.key" in self.join("refused", Topology=wanted)["Status"][0]["StatusDetail"], "the member learns the reason")
        self.assertEqual(self.describe("refused")["GroupState"], "NotReady")

    def test_each_version_gets_the_groups_configuration_and_the_statuses_that_it_knows(self):
        self.admin.configure("versions", {"streams.rack.aware.assignment.tags": "zone,rack", "streams.acceptable.recovery.lag": 1 << 40})
        until(lambda: self.join("versions")["AcceptableRecoveryLag"] == 1 << 40, "the coordinator has the configuration")
        old, new = self.join("versions", 0), self.join("versions", 1, ClientTags=[{"Key": "zone", "Value": "z"}])
        self.assertEqual((old["Status"], old["AcceptableRecoveryLagLegacy"], old["TaskOffsetIntervalMs"]), ([], 2**31 - 1, 60_000))
        self.assertEqual((new["Status"], new["AcceptableRecoveryLag"]), ([{"StatusCode": 6, "StatusDetail": "Client tags are missing: rack."}], 1 << 40))

    def test_a_description_has_what_the_member_has_sent(self):
        sent = {"InstanceId": "i", "RackId": "r", "UserEndpoint": {"Host": "h", "Port": 65535}, "ClientTags": [{"Key": "k", "Value": "v"}],
                "TaskOffsets": [{"SubtopologyId": "0", "Partition": 1, "Offset": 5}], "TaskEndOffsets": [{"SubtopologyId": "0", "Partition": 1, "Offset": 9}]}

        def described():  # a new coordinator would not have the offsets
            self.assertEqual(self.join("described", **sent)["PartitionsByUserEndpoint"][0]["ActivePartitions"], [{"Topic": "source", "Partitions": [0, 1]}])
            found = self.describe("described")
            return found["Members"][0]["TaskOffsets"] and found

        group = until(described, "the description has offsets")
        self.assertEqual((group["GroupState"], group["AssignorName"], group["TopologyDescriptionStatus"]), ("Stable", "sticky", 1))
        self.assertEqual({name: group["Members"][0][name] for name in sent}, sent)

    def test_invalid_and_oversized_heartbeats_are_refused_and_create_no_group(self):
        later = {"MemberEpoch": 1, "Topology": None}
        requests = [{"MemberId": " "}, {"InstanceId": ""}, {"RackId": ""}, {"MemberEpoch": 1}, {"RebalanceTimeoutMs": -1}, {"Topology": None},
                    {**later, "MemberEpoch": -2}, {**later, "MemberEpoch": -3}, {**later, "WarmupTasks": None}, dict.fromkeys(NO_TASKS),
                    {"StandbyTasks": [{"SubtopologyId": "0", "Partitions": [0]}]}, {"Topology": topology(SourceTopicRegex=["s.*"])},
                    {"ClientTags": [{"Key": key, "Value": "x" * 20_000} for key in "ab"]}, {"TaskOffsets": [{"SubtopologyId": "x" * 101}]},
                    {**later, "ActiveTasks": [{"SubtopologyId": "0", "Partitions": [0] * 20_001}]}]
        self.assertEqual([self.join("invalid", **fields)["ErrorCode"] for fields in requests], [INVALID_REQUEST] * len(requests))
        topologies = [topology(SourceTopics=["__consumer_offsets"]), topology(RepartitionSinkTopics=["not valid"]), topology(SourceTopics=[]),
                      topology(StateChangelogTopics=[{"Name": "log", "Partitions": 2}]), topology(CopartitionGroups=[{"SourceTopics": [1]}]),
                      topology(SourceTopics=[f"{i:0249}" for i in range(2000)]), {**topology(), "Epoch": -1}]
        self.assertEqual([self.join("invalid", Topology=one)["ErrorCode"] for one in topologies], [INVALID_TOPOLOGY] * len(topologies))
        self.assertEqual(self.describe("invalid")["ErrorCode"], GROUP_ID_NOT_FOUND)


if __name__ == "__main__":
    unittest.main()
