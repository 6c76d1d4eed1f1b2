"""Episodes of producers and consumers: plain, idempotent and transactional."""

import collections

from tests.support.batches import batch
from tests.support.harness import until

from .episode import TIMEOUT_MS, Episode, succeeded
from .groups import Offsets
from .transcript import UNKNOWN_PRODUCER

TIME = 1_700_000_000_000
TRANSACTIONAL, CONTROL = 0x10, 0x20  # attributes of batches
TRANSACTION_TIMEOUT_MS = 600_000


class Records(Episode):
    def steps(self):
        return {self.produce: 6, self.fetch: 4, self.list_offsets: 3, self.delete_records: 1, self.end_of_epoch: 1}

    def values(self):
        return [self.random.randbytes(self.pick(0, 3, 10)) for _ in range(self.pick(1, 2, 3))]

    def time(self):
        return TIME + self.random.randrange(10)

    def offset(self):
        return self.mostly(self.pick(0, 0, 0, 1, 2, 4), -1, -2, 1000)

    def leader_epoch(self):
        return self.mostly(self.pick(-1, 0), 5, -2)

    def records(self):
        """Never null, because Apache Kafka does not answer then."""
        values = self.values()
        good = batch(values, self.time())
        bad = self.pick(b"", good[:10], good[:-1], good + good, batch([]), batch(values, crc=1), batch(values, count=9), batch(values, count=-1),
                        batch(values, magic=3), batch(values, length=-1), batch(values, attributes=CONTROL), batch(values, timestamp=-1),
                        batch(values, timestamp=1 << 60), batch(values, producer=(UNKNOWN_PRODUCER, *self.pick((0, -1), (-1, 0)))))
        return self.pick(good, good, good, good, bad)

    def produce(self):
        self.ask("Produce", Acks=self.mostly(-1, 2, -2), TimeoutMs=TIMEOUT_MS, TopicData=self.some(lambda: {
            **self.topic(), "PartitionData": self.some(lambda: {"Index": self.partition(), "Records": self.records()})}))

    def fetch(self):
        self.ask("Fetch", MaxWaitMs=self.mostly(0, -1), MinBytes=self.mostly(1, 0, -1), MaxBytes=self.mostly(1 << 20, 0, 1, 200, -1),
                 IsolationLevel=self.pick(0, 1), SessionEpoch=self.mostly(-1, 5), Topics=self.some(lambda: {
                     **self.topic("Topic"), "Partitions": self.some(lambda: {
                         "Partition": self.partition(), "CurrentLeaderEpoch": self.leader_epoch(), "FetchOffset": self.offset(),
                         "PartitionMaxBytes": self.mostly(1 << 20, 0, 1, 200, -1)})}))

    def list_offsets(self):
        self.ask("ListOffsets", ReplicaId=-1, IsolationLevel=self.pick(0, 1), TimeoutMs=TIMEOUT_MS, Topics=self.some(lambda: {
            "Name": self.topic_name(), "Partitions": self.some(lambda: {
                "PartitionIndex": self.partition(), "CurrentLeaderEpoch": self.leader_epoch(), "Timestamp": self.wanted_time()})}))

    def wanted_time(self):
        return self.mostly(self.pick(-1, -2, -3, self.time()), 0, -4, -5, -6, -7)

    def delete_records(self):
        self.ask("DeleteRecords", TimeoutMs=TIMEOUT_MS, Topics=self.some(lambda: {
            "Name": self.topic_name(), "Partitions": self.some(lambda: {"PartitionIndex": self.partition(), "Offset": self.offset()})}))

    def end_of_epoch(self):
        self.ask("OffsetForLeaderEpoch", ReplicaId=-1, Topics=self.some(lambda: {"Topic": self.topic_name(), "Partitions": self.some(lambda: {
            "Partition": self.partition(), "CurrentLeaderEpoch": self.leader_epoch(), "LeaderEpoch": self.pick(0, 0, -1, 3)})}))


class Producer:
    def __init__(self, name):
        self.name, self.id, self.epoch = name, None, None
        self.sequences = collections.Counter()  # the next one, by epoch and partition


class Idempotence(Records):
    attributes = 0

    def steps(self):
        self.producers = [Producer(None), Producer(None)]
        return {self.init: 1, self.produce: 10, self.fetch: 1, self.describe_producers: 2, self.delete_records: 1}

    def producer(self):
        producer = self.pick(self.producers[0], *self.producers)
        if producer.id is None:
            self.adopt(producer, self.ask("InitProducerId", TransactionalId=producer.name, TransactionTimeoutMs=TRANSACTION_TIMEOUT_MS))
        return producer

    def adopt(self, producer, response):
        if succeeded(response) and "ProducerId" in response:
            producer.id, producer.epoch = response["ProducerId"], response["ProducerEpoch"]

    def claim(self, producer):
        """The fields that identify a producer. Sometimes they are those of a zombie or a stranger."""
        return {"TransactionalId": producer.name and self.mostly(producer.name, self.prefix + "unknown", ""),
                "ProducerId": self.mostly(producer.id, UNKNOWN_PRODUCER),
                "ProducerEpoch": self.mostly(producer.epoch, producer.epoch - 1, producer.epoch - 1, producer.epoch + 1)}

    def init(self):
        producer = self.producer()
        fields = self.pick({"TransactionalId": producer.name}, self.claim(producer))
        response = self.ask("InitProducerId", **fields, TransactionTimeoutMs=self.mostly(TRANSACTION_TIMEOUT_MS, 0, -1, 2**31 - 1))
        if fields["TransactionalId"] == producer.name:
            self.adopt(producer, response)

    def produce(self):
        self.write(self.producer(), self.topic(), self.partition())

    def write(self, producer, topic, partition):
        claim, values = self.claim(producer), self.values()
        place = claim["ProducerId"], max(0, claim["ProducerEpoch"]), topic["Name"], partition
        sequence = self.mostly(producer.sequences[place], 0, producer.sequences[place] + 1)
        # After a plain batch with a higher epoch, Apache Kafka could never end the transaction.
        plain = self.attributes if claim["ProducerEpoch"] > producer.epoch else 0
        records = batch(values, self.time(), attributes=self.mostly(self.attributes, plain), producer=(*place[:2], sequence))
        for _ in range(self.mostly(1, 2)):
            if succeeded(self.ask("Produce", TransactionalId=claim["TransactionalId"], Acks=-1, TimeoutMs=TIMEOUT_MS,
                                  TopicData=[{**topic, "PartitionData": [{"Index": partition, "Records": records}]}])):
                producer.sequences[place] = max(producer.sequences[place], sequence + len(values))

    def describe_producers(self):
        self.ask("DescribeProducers", Topics=self.some(lambda: {"Name": self.topic_name(), "PartitionIndexes": self.some(self.partition)}))


class Transactions(Idempotence, Offsets):
    """Producers with an epoch for each transaction (KIP-890). Their writes add the partitions."""

    attributes = TRANSACTIONAL
    protocol = {"Produce": range(12, 14), "EndTxn": [5], "TxnOffsetCommit": range(5, 7)}

    def steps(self):
        self.producers = [Producer(self.prefix + "first"), Producer(self.prefix + "second")]
        self.versions = {**self.versions, **self.protocol}
        return {self.init: 1, self.produce: 6, self.send_offsets: 2, self.end: 4, self.fetch: 3, self.list_offsets: 1, self.fetch_offsets: 2,
                self.commit_offsets: 0.5, self.delete_offsets: 0.3, self.delete_records: 0.3, self.describe_producers: 1,
                self.describe_transactions: 1, self.list_transactions: 1}

    def wanted_time(self):
        return self.pick(-1, -2, self.time())  # the newest timestamp would depend on the clock

    def send_offsets(self):
        self.commit_in_transaction(self.producer(), self.group())

    def commit_in_transaction(self, producer, group):
        self.ask("TxnOffsetCommit", **self.claim(producer), GroupId=group, GenerationIdOrMemberEpoch=self.mostly(-1, 3),
                 MemberId=self.mostly("", "stranger"), Topics=self.offsets())

    def end(self):
        producer = self.producer()
        claim, commits = self.claim(producer), self.pick(True, False)
        for _ in range(self.mostly(1, 2)):
            self.adopt(producer, self.ask("EndTxn", **claim, Committed=commits))
            until(lambda: not self.connection.ask("ListTransactions", 0, StateFilters=["PrepareCommit", "PrepareAbort"])["TransactionStates"],
                  "the markers are written")

    def describe_transactions(self):
        self.ask("DescribeTransactions", TransactionalIds=self.some(lambda: self.claim(self.producer())["TransactionalId"]))

    def list_transactions(self):
        self.ask("ListTransactions", StateFilters=self.pick([], ["Ongoing"], ["Empty", "CompleteAbort", "unknown"], ["unknown"]),
                 ProducerIdFilters=self.pick([], [self.claim(self.producer())["ProducerId"]]), DurationFilter=self.mostly(-1, -5, 10**9),
                 TransactionalIdPattern=self.pick(None, "", ".*first", "first", r"\w+-(first|third)", "("))


class OlderTransactions(Transactions):
    """Producers that keep their epoch, and add partitions by requests."""

    protocol = {"Produce": range(3, 12), "EndTxn": range(5), "TxnOffsetCommit": range(5), "AddPartitionsToTxn": range(4)}

    def write(self, producer, topic, partition):
        if self.mostly(True, False):
            fields = {**self.claim(producer), "Topics": [{"Name": topic["Name"], "Partitions": self.mostly([partition], [], [partition, 99])}]}
            self.ask("AddPartitionsToTxn", **{f"V3AndBelow{name}": value for name, value in fields.items()})
        super().write(producer, topic, partition)

    def commit_in_transaction(self, producer, group):
        if self.mostly(True, False):
            self.ask("AddOffsetsToTxn", **self.claim(producer), GroupId=group)
        super().commit_in_transaction(producer, group)
