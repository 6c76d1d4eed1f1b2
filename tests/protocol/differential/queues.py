"""Episodes of share groups."""

from tests.support.batches import batch, messages_in
from tests.support.harness import until
from tests.support.share_wire import ACCEPT, BATCH_OPTIMIZED, GAP, RECORD_LIMIT, REJECT, RELEASE, RENEW, ShareAdmin, ShareConsumer

from .episode import TIMEOUT_MS, UNKNOWN_ID, Episode, error_of, succeeded
from .settled import SettledGroup

MEMBERS = ("first", "second")


class ShareGroups(SettledGroup):
    """The members subscribe to different topics, so there is only one right assignment."""

    kind = "Share"

    def steps(self):
        return {**super().steps(), self.describe_start_offsets: 4, self.alter_start_offsets: 4, self.delete_start_offsets: 2}

    def heartbeat(self):
        member = self.pick(*MEMBERS)
        topics = self.pick(*[[self.topics[MEMBERS.index(member)]]] * 3, [self.prefix + "unknown"])
        fault = self.pick({"GroupId": ""}, {"MemberEpoch": -2}, {"RackId": ""}, {"MemberId": ""}, {"MemberId": "x" * 37}, {"SubscribedTopicNames": []},
                          {"SubscribedTopicNames": None}, {"MemberId": "stranger", "MemberEpoch": 1})
        self.send(member, {"SubscribedTopicNames": topics, "RackId": self.pick(None, "rack"), **self.pick({}, {}, {}, fault)})

    def leave(self):
        self.send(self.pick(*MEMBERS), {"MemberEpoch": -1})

    def is_settled(self, group):
        return all({topic["TopicName"] for topic in one["Assignment"]["TopicPartitions"]} == set(one["SubscribedTopicNames"]) & set(self.topics)
                   for one in group["Members"])

    def describe_start_offsets(self):
        """Names one partition, and none beyond the last. Apache Kafka does not answer some other requests in time."""
        topics = self.pick(None, [{"TopicName": self.topic_name(), "Partitions": [self.mostly(self.pick(0, 1), -1)]}])
        self.ask("DescribeShareGroupOffsets", Groups=[{"GroupId": self.mostly(self.group(), ""), "Topics": topics}])

    def alter_start_offsets(self):
        """Names all partitions. Apache Kafka would later take the others for new ones, which begin at 0."""
        partitions = [{"PartitionIndex": index, "StartOffset": self.pick(0, 3, 5)} for index in self.mostly((0, 1), (0, 1, 99))]
        self.ask("AlterShareGroupOffsets", GroupId=self.mostly(self.group(), ""), Topics=[{"TopicName": self.topic_name(), "Partitions": partitions}])

    def delete_start_offsets(self):
        self.ask("DeleteShareGroupOffsets", GroupId=self.mostly(self.group(), ""), Topics=self.mostly([{"TopicName": self.topic_name()}], []))


class ShareRecords(Episode):
    """Two members share one partition. With more partitions, a broker could choose which one it serves first."""

    def steps(self):
        self.name, self.topic_id = self.prefix + "group", self.topic_ids[self.topics[0]]
        self.epochs, self.held = dict.fromkeys(MEMBERS, 0), {member: [] for member in MEMBERS}
        self.ask("AlterShareGroupOffsets", GroupId=self.name, Topics=[{"TopicName": self.topics[0], "Partitions": [{"StartOffset": 0}]}])
        self.produce()
        self.load()
        self.produce()
        return {self.produce: 2, self.fetch: 6, self.acknowledge: 6, self.close: 0.4, self.describe_lag: 1}

    def load(self):
        """Another member takes the first batch, because fetches can be empty until the leader has loaded the group's state."""
        session = {"GroupId": self.name, "MemberId": "loader"}
        [acquired] = until(lambda: [one for part in self.parts(self.connection.ask(
            "ShareFetch", 1, **session, MaxWaitMs=1000, MaxRecords=100, BatchSize=100, Topics=self.place([]))) for one in part["AcquiredRecords"]], "a batch")
        accepted = [{"LastOffset": acquired["LastOffset"], "AcknowledgeTypes": [ACCEPT]}]
        self.ask("ShareAcknowledge", **session, ShareSessionEpoch=1, Topics=self.place(accepted))

    def parts(self, response):
        return [part for topic in (response or {}).get("Responses", []) for part in topic["Partitions"]]

    def record(self, api, version, fields, response):
        """Keeps what a client takes from the response. A broker may split ranges, add other records and omit idle partitions."""
        if api == "ShareFetch" and response:
            for part in self.parts(response):
                messages = dict(messages_in(part.pop("Records") or b""))
                part["AcquiredRecords"] = [(offset, one["DeliveryCount"], messages.get(offset))
                                           for one in part["AcquiredRecords"] for offset in range(one["FirstOffset"], one["LastOffset"] + 1)]
            if not any(part["AcknowledgementBatches"] for topic in fields["Topics"] for part in topic["Partitions"]):
                for topic in response["Responses"]:
                    topic["Partitions"] = [part for part in topic["Partitions"] if part["AcquiredRecords"] or not succeeded(part)]
        return super().record(api, version, fields, response)

    def produce(self):
        records = batch([self.random.randbytes(3) for _ in range(self.pick(1, 3, 6))])
        self.ask("Produce", 9, Acks=-1, TimeoutMs=TIMEOUT_MS, TopicData=[{"Name": self.topics[0], "PartitionData": [{"Records": records}]}])

    def place(self, batches, topic_id=None, partition=0):
        return [{"TopicId": topic_id or self.topic_id, "Partitions": [{"PartitionIndex": partition, "AcknowledgementBatches": batches}]}]

    def acknowledgements(self, member, kinds):
        """Covers some of the member's records, with a range each or with one range."""
        offsets = self.held[self.mostly(member, *MEMBERS)][self.pick(0, 0, 1):][:self.pick(1, 2, 9)]
        if not offsets:
            return []
        each = [{"FirstOffset": offset, "LastOffset": offset, "AcknowledgeTypes": [self.pick(*kinds)]} for offset in offsets]
        whole = {**each[0], "LastOffset": offsets[-1]}
        good = self.pick(each, [whole], [{**whole, "AcknowledgeTypes": [self.pick(*kinds) for _ in range(offsets[0], offsets[-1] + 1)]}])
        fault = self.pick({"AcknowledgeTypes": []}, {"AcknowledgeTypes": [9]}, {"AcknowledgeTypes": [ACCEPT] * 99}, {"LastOffset": offsets[0] - 1},
                          {"LastOffset": 1 << 40}, {"FirstOffset": 0, "LastOffset": 0})
        return self.pick(*[good] * 10, [{**whole, **fault}], [{**whole, **fault}], each[::-1])

    def send(self, api, member, batches, version=None, **fields):
        request = {"GroupId": self.name, "MemberId": member, "ShareSessionEpoch": self.epochs[member], "Topics": self.place(batches), **fields}
        faults = [{"GroupId": None}, {"MemberId": ""}, {"MemberId": "x" * 37}, {"ShareSessionEpoch": self.epochs[member] + 5}]
        if api == "ShareAcknowledge" and batches:
            faults += [{"Topics": self.place(batches, topic_id=UNKNOWN_ID)}, {"Topics": self.place(batches, partition=99)}]
        request.update(self.mostly({}, *faults))
        response = self.ask(api, version, **request)
        if error_of(response) != "NONE":
            self.epochs[member] = 0
            return
        self.epochs[member] = request["ShareSessionEpoch"] + 1
        settled = batches if succeeded(response) and not fields.get("IsRenewAck") else []
        kept = [offset for offset in self.held[member] if not any(one["FirstOffset"] <= offset <= one["LastOffset"] for one in settled)]
        acquired = [one[0] for part in self.parts(response) for one in part.get("AcquiredRecords", [])]
        self.held[member] = sorted({*kept, *acquired}) if self.epochs[member] else []

    def fetch(self):
        """Releases nothing, because the same request may or may not acquire such records."""
        member, count = self.pick(*MEMBERS), self.pick(1, 2, 4, 500)
        batches = self.acknowledgements(member, (ACCEPT, REJECT)) if self.mostly(self.epochs[member] and self.pick(True, False), True) else []
        self.send("ShareFetch", member, batches, MaxWaitMs=20, MinBytes=1, MaxRecords=count, BatchSize=count,
                  ShareAcquireMode=self.pick(BATCH_OPTIMIZED, RECORD_LIMIT))

    def acknowledge(self):
        member, renews = self.pick(*MEMBERS), self.pick(False, False, False, True)
        if batches := self.acknowledgements(member, (RENEW,) if renews else (ACCEPT, ACCEPT, RELEASE, RELEASE, REJECT, GAP)):
            self.send("ShareAcknowledge", member, batches, IsRenewAck=self.mostly(renews, False))

    def close(self):
        member = self.pick(*MEMBERS)
        batches = self.acknowledgements(member, (ACCEPT, RELEASE))
        self.send("ShareAcknowledge", member, batches, ShareSessionEpoch=-1, Topics=self.place(batches) if batches else [])
        self.await_release()

    def await_release(self):
        """Waits until the records of a closed session are available again. The transcript omits these requests.

        Apache Kafka answers the close before it has stored the release. It stores all changes in order, though, and answers an
        acknowledgement only once that is stored. The first acknowledgement may share a write with the release, so there are two.
        """
        group, topic = self.prefix + "barrier", self.topics[1]
        admin, member = ShareAdmin(self.bootstrap), ShareConsumer(self.bootstrap, group, topic)
        first = admin.produce(topic, [b"1", b"2"])
        if first == 0:
            assert admin.alter_offsets(group, topic, {0: 0}) == 0
        for record in member.take(2, partitions=[(topic, 0)]):
            assert member.acknowledge([record]) == 0, member.answers
        member.close()
        admin.disconnect()

    def describe_lag(self):
        self.ask("DescribeShareGroupOffsets", Groups=[{"GroupId": self.name, "Topics": [{"TopicName": self.topics[0], "Partitions": [0]}]}])
