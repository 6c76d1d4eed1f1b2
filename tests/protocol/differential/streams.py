"""Episodes of streams groups."""

from .groups import SESSION_MS
from .settled import TASKS, SettledGroup

MEMBER = "thread"
MISSING_INTERNAL_TOPICS, ASSIGNMENT_DELAYED = 3, 5


class StreamsGroups(SettledGroup):
    """The group has one member, so there is only one right assignment."""

    kind = "Streams"

    def steps(self):
        source, shuffle = self.pick(*[self.topics[0]] * 4, self.prefix + "unknown"), self.prefix + "repartition"
        changelog = {"Name": self.prefix + "changelog", "TopicConfigs": [{"Key": "cleanup.policy", "Value": "compact"}]}
        reader = {"SubtopologyId": "0", "SourceTopics": [source]}
        joiner = {"SubtopologyId": "1", "SourceTopics": [self.topics[1]], "StateChangelogTopics": [changelog],
                  "RepartitionSourceTopics": [{"Name": shuffle, "Partitions": self.pick(0, 2, 3)}],
                  "CopartitionGroups": self.pick([], [{"SourceTopics": [0], "RepartitionSourceTopics": [0]}])}
        joining = [{**reader, "RepartitionSinkTopics": [shuffle]}, joiner]
        self.topology = {"Subtopologies": self.pick([reader], [{**reader, "StateChangelogTopics": [changelog]}], joining, joining)}
        return {**super().steps(), self.leave: 1.5, self.commit_offsets: 2, self.fetch_offsets: 1, self.delete_offsets: 1, self.list_topics: 1}

    def bad_topology(self):
        fault = self.pick({"SourceTopics": ["__consumer_offsets"]}, {"SourceTopics": ["not valid"]}, {"SourceTopicRegex": ["a.*"]},
                          {"StateChangelogTopics": [{"Name": self.prefix + "changelog", "Partitions": 2}]})
        return {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": self.topics, **fault}]}

    def heartbeat(self):
        fields = {"ProcessId": "process", "RackId": self.pick(None, "rack"), "ClientTags": self.pick([], [{"Key": "zone", "Value": "a"}])}
        faults = [{"GroupId": ""}, {"MemberId": ""}, {"MemberEpoch": -3}, {"MemberEpoch": -2}, {"RackId": ""}, {"InstanceId": ""}]
        if MEMBER not in self.members or self.mostly(False, True):
            fields |= {"MemberEpoch": 0, "RebalanceTimeoutMs": SESSION_MS, "Topology": self.topology, **dict.fromkeys(TASKS, [])}
            faults += [{"RebalanceTimeoutMs": -1}, {"Topology": None}, {"StandbyTasks": None}, *({"Topology": self.bad_topology()} for _ in range(3))]
        else:
            if not self.statuses:  # Apache Kafka fails if a member of a group that is not ready has an endpoint.
                fields["UserEndpoint"] = {"Host": "127.0.0.1", "Port": 80}
            faults += [{"Topology": self.topology}, {"ActiveTasks": []}, {"MemberId": "stranger"}, {"ShutdownApplication": True}]
        self.send(MEMBER, {**fields, **self.pick({}, {}, self.pick(*faults))})
        if MEMBER in self.members:
            self.transcript.add("StreamsGroupHeartbeat", 1, {}, {"Status": self.statuses, **{role: self.members[MEMBER].get(role) for role in TASKS}})

    def leave(self):
        self.send(self.mostly(MEMBER, "stranger"), {"MemberEpoch": -1})

    def is_settled(self, group):
        return group["GroupState"] in ("Empty", "NotReady", "Stable") and not {MISSING_INTERNAL_TOPICS, ASSIGNMENT_DELAYED} & set(self.statuses)

    def committer(self):
        return (self.mostly(MEMBER, "stranger"), self.members[MEMBER]["MemberEpoch"], None) if self.members else super().committer()

    def list_topics(self):
        self.ask("Metadata", 12, Topics=None)
