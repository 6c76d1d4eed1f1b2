"""Writes down a conversation without the parts that a broker is free to choose, and compares two conversations."""

import collections
import re
import struct
import uuid

from tests.support.messages import ERRORS

Exchange = collections.namedtuple("Exchange", "api version request response")
# `kafka` and `millrace` are the values at `path` of the two `responses`. `earlier` has the exchanges with Apache Kafka so far.
Difference = collections.namedtuple("Difference", "api version request path kafka millrace responses earlier")

CLOSED = "the connection is closed"
FREE = {"ErrorMessage", "AcknowledgeErrorMessage", "BatchIndexErrorMessage", "Documentation", "ClusterId", "Port"}
TIMES = {"LogAppendTimeMs", "TransactionStartTimeMs", "LastTimestamp", "Timestamp"}
CLOCK_MIN = 1_750_000_000_000  # episodes give their records earlier timestamps, so later ones come from the broker's clock
UNKNOWN_PRODUCER = 1 << 40
# Fields that tell the items of a list apart. The order of such items has no meaning.
KEYS = ("Name", "Topic", "TopicName", "TopicId", "GroupId", "TransactionalId", "ResourceName", "ResourceType", "Key", "MemberId", "ProducerId",
        "SubtopologyId", "PartitionIndex", "Partition", "PartitionId", "Index", "Entity", "EntityType")
PARTITION_LISTS = {"Partitions", "PartitionResponses", "PartitionResult", "ResultsByPartition"}
READS = re.compile("Describe|List|(?<!Share)Fetch|Metadata|FindCoordinator|OffsetForLeaderEpoch|^Heartbeat")
BATCH_HEADER = struct.Struct(">qiibIhiqqqhii")


class Transcript:
    def __init__(self, prefix):
        self.prefix, self.exchanges = prefix, []
        self.aliases = collections.defaultdict(dict)

    def add(self, api, version, request, response):
        self.exchanges.append(Exchange(api, version, self.plain("", request), CLOSED if response is None else self.plain("", response)))

    def alias(self, kind, value):
        """Numbers the ids of one kind in the order in which they appear."""
        return self.aliases[kind].setdefault(value, f"{kind} {len(self.aliases[kind])}")

    def plain(self, name, value):
        if isinstance(value, dict):
            if value.get("Name") and "TopicId" in value:
                self.aliases["topic"].setdefault(value["TopicId"], f"id of {value['Name']}")
            return {field: self.plain(field, one) for field, one in value.items() if field not in FREE}
        if isinstance(value, list):
            items = [self.plain(name, item) for item in value if not self.is_foreign(item)]
            return sorted(items, key=repr) if name == "Entity" else items
        if isinstance(value, uuid.UUID):
            return self.alias("topic", value) if value.int >> 64 else value.int
        if name.endswith("ErrorCode"):
            return ERRORS[value]
        if "ProducerId" in name and 0 <= value < UNKNOWN_PRODUCER:
            return self.alias("producer", value)
        if name in ("MemberId", "Leader", "SessionId") and value:
            return self.alias("session" if name == "SessionId" else "member", value)
        if name in TIMES and value >= CLOCK_MIN:
            return "now"
        return self.batches(value) if name == "Records" and value is not None else value

    def is_foreign(self, item):
        """Whether an item of a listing belongs to another episode or to the setup."""
        if not isinstance(item, dict):
            return False
        names = [str(item.get(key)) for key in (*KEYS, "EntityName")]
        return (any(re.match(r"[A-Z][A-Za-z]+\d+-|__|barrier$|any$", name) and not name.startswith(self.prefix) for name in names)
                or any(map(self.is_foreign, item.get("Entity", []))))

    def batches(self, data):
        """The complete batches. Clients ignore a batch that is cut off."""
        found = []
        while len(data) >= BATCH_HEADER.size:
            offset, length, leader_epoch, magic, _, attributes, last, _, time, producer, epoch, sequence, count = BATCH_HEADER.unpack_from(data)
            if not BATCH_HEADER.size <= 12 + length <= len(data):
                break
            found.append({"Offset": offset, "LeaderEpoch": leader_epoch, "Magic": magic, "Attributes": attributes, "LastDelta": last,
                          "Time": self.plain("Timestamp", time), "Producer": self.plain("ProducerId", producer), "Epoch": epoch,
                          "Sequence": sequence, "Count": count, "Content": data[BATCH_HEADER.size:12 + length]})
            data = data[12 + length:]
        return found


def identity(item):
    return repr([item.get(key) for key in KEYS] if isinstance(item, dict) else item)


def regrouped(items):
    """Gives each topic one entry, and leaves out topics without partitions."""
    topics, others = {}, []
    for item in items:
        lists = PARTITION_LISTS.intersection(item) if isinstance(item, dict) and "ErrorCode" not in item else ()
        lists = [field for field in lists if not isinstance(item[field], int)]  # A topology has numbers of partitions.
        if not lists:
            others.append(item)
        for field in lists:
            if item[field]:
                topics.setdefault(identity(item), {**item, field: []})[field] += item[field]
    return sorted([*topics.values(), *others], key=identity)


def unequal(path, kafka, millrace):
    """Yields (path, Apache Kafka's value, Millrace's value). Different errors hide the fields beside them."""
    if isinstance(kafka, dict) and isinstance(millrace, dict):
        fields = ["ErrorCode"] if kafka.get("ErrorCode") != millrace.get("ErrorCode") else {**kafka, **millrace}
        for field in fields:
            yield from unequal(f"{path}.{field}".lstrip("."), kafka.get(field), millrace.get(field))
    elif isinstance(kafka, list) and isinstance(millrace, list):
        kafka, millrace = regrouped(kafka), regrouped(millrace)
        if len(kafka) != len(millrace):
            yield path, kafka, millrace
        else:
            for pair in zip(kafka, millrace):
                yield from unequal(path, *pair)
    elif kafka != millrace:
        yield path, kafka, millrace


def outcomes(response):
    """For each error code of a response, whether it reports success. And a member's new epoch and acquired records."""
    return (sorted(code == "NONE" for code in re.findall(r"ErrorCode': '(\w+)'", repr(response))), response != CLOSED and response.get("MemberEpoch"),
            re.findall(r"\((\d+, \d+), Message", repr(response)))


def compare(kafka, millrace):
    """Returns the exchanges that could be compared, and their differences. The comparison ends when the brokers may have
    made different changes, or when a difference has led to different requests."""
    compared, differences = [], []
    for theirs, ours in zip(kafka, millrace):
        if repr(theirs[:3]) != repr(ours[:3]):
            assert differences, f"equal responses led to different requests:\n{theirs}\n{ours}"
            break
        responses = theirs.response, ours.response
        found = [Difference(*theirs[:3], *one, responses, list(compared)) for one in unequal("", *responses)]
        compared.append(theirs)
        differences += found
        if found and not READS.search(theirs.api) and outcomes(theirs.response) != outcomes(ours.response):
            break
    return compared, differences
