"""The differences from Apache Kafka that are intended. Each has a row with its subject in docs/reference/compatibility.md."""

import collections

from .transcript import PARTITION_LISTS, identity

SUBJECTS = {}
MAX_TIMESTAMP = -3
UNKNOWN_TOPIC = {"UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"}


def subject_of(difference):
    return next((subject for subject, explains in SUBJECTS.items() if explains(difference)), None)


def known(subject):
    return lambda explains: SUBJECTS.setdefault(subject, explains)


def values(tree, name):
    """The values of all fields with this name, at any depth."""
    if isinstance(tree, list):
        return [value for item in tree for value in values(item, name)]
    return [*([tree[name]] if name in tree else []), *values(list(tree.values()), name)] if isinstance(tree, dict) else []


def at(d, apis, *fields):
    return d.api in apis.split() and d.path.rpartition(".")[2] in fields


def errors(d, apis):
    """The error codes of Apache Kafka and of Millrace, if they are the difference."""
    return (d.kafka, d.millrace) if at(d, apis, "ErrorCode") else (None, None)


def writer(request):
    """The partition, producer and epoch of a Produce request."""
    topics = values(request, "Name") + [str(one).removeprefix("id of ") for one in values(request, "TopicId")]
    return topics, *(values(request, name) for name in ("Index", "Producer", "Epoch"))


def heartbeats(d):
    """The earlier heartbeats of the same member that Apache Kafka has accepted."""
    return [one for one in d.earlier if one.api == d.api == "ConsumerGroupHeartbeat" and one.response["MemberId"] == d.request["MemberId"]]


def without_repeats(items):
    return sorted(set(map(identity, items)))


@known("a request names a partition or a topic twice")
def repeated(d):
    if at(d, "DeleteTopics", "Responses"):
        theirs, ours = (collections.Counter(values(response, "ErrorCode")) for response in d.responses)
        return theirs.total() < ours.total() and theirs["NONE"] == ours["NONE"] and "INVALID_REQUEST" in theirs
    if not at(d, "Produce Fetch ListOffsets DeleteRecords", *PARTITION_LISTS):
        return False
    places = [place for name in ("Index", "Partition", "PartitionIndex") for place in values(d.request, name)]
    return len(set(places)) < len(places) and without_repeats(d.kafka) == without_repeats(d.millrace)


@known("a request has two faults")
def two_faults(d):
    if errors(d, "ConsumerGroupHeartbeat")[1] == "INVALID_REQUEST":
        return d.kafka != "NONE" and d.request["MemberId"] == "" and d.request["MemberEpoch"] < 0
    kafka, millrace = errors(d, "Produce CreateTopics AlterConfigs IncrementalAlterConfigs")
    if d.api.endswith("AlterConfigs"):
        names = values(d.request, "Name")
        has_bad_resource = millrace in ("UNKNOWN_TOPIC_OR_PARTITION", "INVALID_TOPIC_EXCEPTION") or "" in values(d.request, "ResourceName")
        has_bad_list = len(set(names)) < len(names) or None in values(d.request, "Value") or len(d.request["Resources"]) > 1
        return kafka in ("INVALID_CONFIG", "INVALID_REQUEST") and millrace != "NONE" and (has_bad_resource or has_bad_list and len(names) > 1)
    if d.api == "Produce":
        return millrace == "INVALID_REQUIRED_ACKS" and d.request["Acks"] != -1 and kafka != "NONE"
    return (kafka, millrace) == ("INVALID_REQUEST", "INVALID_TOPIC_EXCEPTION")


@known("bad input that makes Apache Kafka fail internally")
def internal_failure(d):
    return "UNKNOWN_SERVER_ERROR" in values(d.responses[0], "ErrorCode") and d.api in (
        "DescribeTopicPartitions", "Metadata", "Fetch", "IncrementalAlterConfigs", "DescribeShareGroupOffsets")


@known("a topic id of zeros in Produce or Fetch")
def no_topic_id(d):
    return set(errors(d, "Produce Fetch")) == UNKNOWN_TOPIC and 0 in values(d.request, "TopicId")


@known("CreateTopics with more partitions than the limit")
def too_many_partitions(d):
    return d.api == "CreateTopics" and set(values(d.responses[0], "ErrorCode")) == {"POLICY_VIOLATION"}


@known("CreateTopics that only validates")
def validated_topic(d):
    return at(d, "CreateTopics", "TopicId") and d.request["validateOnly"] and d.millrace == 0


@known("a batch with a wrong length or magic number")
def unreadable_batch(d):
    theirs, ours = (set(values(response, "ErrorCode")) for response in d.responses)
    return d.api == "Produce" and theirs == {"CORRUPT_MESSAGE"} and (len(ours) > 1 or ours <= UNKNOWN_TOPIC)


@known("a batch with a producer id and a negative epoch")
def negative_epoch(d):
    batches = sum(values(d.request, "Records"), [])
    return errors(d, "Produce")[1] == "INVALID_RECORD" and any(batch["Producer"] != -1 and batch["Epoch"] < 0 for batch in batches)


@known("the log start offset in the response to a refused batch")
def log_start(d):
    return at(d, "Produce", "LogStartOffset") and d.millrace == -1 and set(values(d.responses[1], "ErrorCode")) != {"NONE"}


@known("the log append time in the response to a repeated batch")
def append_time(d):
    return at(d, "Produce", "LogAppendTimeMs") and d.millrace == -1 and d.kafka != "now"


@known("batches that an idempotent producer sent behind a refused one")
def behind_refused(d):
    return errors(d, "Produce")[1] == "NOT_ENOUGH_REPLICAS" and 0 not in values(d.request, "Sequence")


@known("a transactional batch has a sequence number that was already used, and repeats no batch of the open transaction")
def reused_sequence(d):
    theirs, ours = errors(d, "Produce")
    if ours != "UNKNOWN_PRODUCER_ID" or theirs not in ("NONE", "OUT_OF_ORDER_SEQUENCE_NUMBER", "TRANSACTION_ABORTABLE", "INVALID_TXN_STATE"):
        return False
    if theirs == "NONE" and not any(one.api == "EndTxn" for one in d.earlier):
        return False
    return any(writer(one.request) == writer(d.request) and values(one.request, "Sequence") >= values(d.request, "Sequence") for one in d.earlier)


@known("the next batch in sequence, after a repeated batch of an ended transaction was refused")
def after_late_repeat(d):
    if errors(d, "Produce") != ("OUT_OF_ORDER_SEQUENCE_NUMBER", "NONE"):
        return False
    writes = [(*values(one.request, "Sequence"), *values(one.request, "Count"), *values(one.response, "ErrorCode"))
              for one in d.earlier if writer(one.request) == writer(d.request)]
    expected = max((first + count for first, count, code in writes if code == "NONE"), default=0)
    return (values(d.request, "Sequence") == [expected]
            and any(first < expected and code in ("TRANSACTION_ABORTABLE", "INVALID_TXN_STATE") for first, _, code in writes))


@known("the first batch of a producer that a partition knows only from a marker")
def first_after_marker(d):
    if errors(d, "Produce") != ("OUT_OF_ORDER_SEQUENCE_NUMBER", "NONE") or not any(one.api in ("EndTxn", "AddPartitionsToTxn") for one in d.earlier):
        return False
    return not any(writer(one.request) == writer(d.request) and values(one.response, "ErrorCode") == ["NONE"] for one in d.earlier)


@known("a write with a wrong or empty transactional id")
def wrong_transactional_id(d):
    name = d.request.get("TransactionalId")
    return errors(d, "Produce TxnOffsetCommit")[1] == {"": "INVALID_REQUEST", "unknown": "INVALID_PRODUCER_ID_MAPPING"}.get(str(name).split("-")[-1], "")


@known("aborted transactions in a Fetch response")
def aborted_transactions(d):
    if not at(d, "Fetch", "AbortedTransactions"):
        return False
    theirs, ours = d.kafka or [], d.millrace or []

    def has_records(aborted, partition):
        """Whether the producer's first batch from the start of the transaction on is one with records, and not its marker."""
        batches = [batch for batch in partition["Records"] if batch["Producer"] == aborted["ProducerId"] and batch["Offset"] >= aborted["FirstOffset"]]
        return batches and batches[0]["Sequence"] >= 0

    partitions = [one for one in sum(values(d.responses[0], "Partitions"), []) if one["AbortedTransactions"]]
    return all(one in theirs for one in ours) and not any(
        has_records(one, partition) for partition in partitions for one in partition["AbortedTransactions"] if one in theirs and one not in ours)


@known("ListOffsets for the newest timestamp after DeleteRecords")
def newest_timestamp(d):
    return (at(d, "ListOffsets", "Offset", "Timestamp", "LeaderEpoch") and MAX_TIMESTAMP in values(d.request, "Timestamp")
            and any(low > 0 for one in d.earlier for low in values(one.response, "LowWatermark")))


@known("ListOffsets for the newest timestamp, if no record has one")
def no_timestamp(d):
    return (at(d, "ListOffsets", "Offset", "LeaderEpoch") and MAX_TIMESTAMP in values(d.request, "Timestamp") and d.millrace == -1
            and any(-1 in values(one.request, "Time") for one in d.earlier))


@known("the last timestamp in DescribeProducers")
def last_timestamp(d):
    return at(d, "DescribeProducers", "LastTimestamp") and d.kafka == "now"


@known("OffsetFetch for all stable offsets, while a transaction has the first offset of a partition")
def first_offset_is_pending(d):
    if d.api != "OffsetFetch" or not d.request.get("RequireStable") or None not in values(d.request, "Topics"):
        return False
    theirs, ours = (sum(values(response, "Partitions"), []) for response in d.responses)
    return all(one in ours for one in theirs) and all(one in theirs or one["ErrorCode"] == "UNSTABLE_OFFSET_COMMIT" for one in ours)


@known("OffsetDelete while a classic group rebalances")
def delete_during_rebalance(d):
    steps = [one.api for one in d.earlier if one.api in ("JoinGroup", "SyncGroup") and one.response["ErrorCode"] == "NONE"]
    return errors(d, "OffsetDelete") == ("NONE", "GROUP_SUBSCRIBED_TO_TOPIC") and steps[-1:] == ["JoinGroup"]


@known("the first JoinGroup of a group is refused")
def refused_first_join(d):
    joins = [one.response["ErrorCode"] for one in d.earlier if one.api == "JoinGroup"]
    missing = ("GROUP_ID_NOT_FOUND", "ILLEGAL_GENERATION", "Dead")
    return "INCONSISTENT_GROUP_PROTOCOL" in joins and "NONE" not in joins and (d.millrace in missing or at(d, "ListGroups", "Groups"))


@known("a static member of a KIP-848 group repeats its join")
def repeated_static_join(d):
    return errors(d, "ConsumerGroupHeartbeat") == ("UNRELEASED_INSTANCE_ID", "NONE") and heartbeats(d)


@known("OffsetCommit of a static member that has left for a restart")
def commit_after_leaving(d):
    return errors(d, "OffsetCommit")[1] == "STALE_MEMBER_EPOCH" and d.request["GenerationIdOrMemberEpoch"] == -2


@known("an entity that AlterClientQuotas names twice")
def repeated_entity(d):
    return at(d, "AlterClientQuotas", "Entries") and without_repeats(d.kafka) == without_repeats(d.millrace)


@known("a change of configuration for an unknown broker")
def unknown_broker(d):
    return errors(d, "AlterConfigs IncrementalAlterConfigs") == ("INVALID_REQUEST", "BROKER_ID_NOT_REGISTERED")


@known("DescribeConfigs with an unknown type of resource")
def unknown_resource(d):
    return errors(d, "DescribeConfigs")[0] == "INVALID_REQUEST" and len(d.request["Resources"]) > 1 and {0, 99} & set(values(d.request, "ResourceType"))


@known("a ratio that was set to `1`")
def ratio(d):
    return at(d, "DescribeConfigs", "Value") and d.kafka == f"{d.millrace}.0"


@known("synonyms of `flush.ms`, `retention.ms`, `segment.ms` and `segment.jitter.ms`")
def synonyms(d):
    return (at(d, "DescribeConfigs", "Synonyms") and all(one in d.millrace for one in d.kafka)
            and all(one in d.kafka or one["Name"].startswith(("log.flush.", "log.retention.", "log.roll.")) for one in d.millrace))


@known("a dead-letter topic whose name is invalid or lacks the brokers' prefix")
def unusable_dead_letter_topic(d):
    return errors(d, "AlterConfigs IncrementalAlterConfigs") == ("NONE", "INVALID_CONFIG") and any(
        one["Name"] == "errors.deadletterqueue.topic.name" and one["Value"] and not one["Value"].startswith("dlq.")
        for configs in values(d.request, "Configs") for one in configs)


@known("`*.assignor.offload.enable` of a group")
def group_configs(d):
    return at(d, "DescribeConfigs", "Configs") and {one["Name"] for one in d.kafka} ^ {
        one["Name"] for one in d.millrace if not one["Name"].startswith("millrace.share.")} == {
        f"{kind}.assignor.offload.enable" for kind in ("consumer", "share", "streams")}


@known("a heartbeat with the member's previous epoch")
def previous_epoch(d):
    if not at(d, "ConsumerGroupHeartbeat", "MemberEpoch", "Assignment"):
        return False
    epochs = [one.response["MemberEpoch"] for one in heartbeats(d)]
    return epochs and 0 < d.request["MemberEpoch"] < epochs[-1] == d.responses[1]["MemberEpoch"]


@known("a heartbeat with the member's previous epoch and a new subscription")
def previous_epoch_and_new_topics(d):
    epochs = [one.response["MemberEpoch"] for one in heartbeats(d)]
    return (errors(d, "ConsumerGroupHeartbeat") == ("NONE", "FENCED_MEMBER_EPOCH") and d.request["SubscribedTopicNames"] is not None
            and epochs and 0 < d.request["MemberEpoch"] < epochs[-1])


@known("partitions that a member gets without a new epoch")
def repeated_assignment(d):
    sent = [one.response["Assignment"] for one in heartbeats(d) if one.response["Assignment"]]
    return (at(d, "ConsumerGroupHeartbeat", "Assignment") and d.kafka is None and sent[-1:] == [d.millrace]
            and d.request["TopicPartitions"] != d.millrace["TopicPartitions"])


@known("a commit by a replaced static member of a group with `group.protocol=consumer`")
def replaced_member(d):
    return errors(d, "OffsetCommit") == ("UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID") and any(one.api == "ConsumerGroupHeartbeat" for one in d.earlier)


@known("a member of a KIP-848 group has no topics, and the others have the same ones")
def partitions_without_subscription(d):
    """The members of an episode never share a topic, so a member with one of its two partitions shows the difference."""
    return (at(d, "ConsumerGroupHeartbeat ConsumerGroupDescribe", "Assignment", "TopicPartitions", "Partitions", "MemberEpoch")
            and any(len(partitions) == 1 for partitions in values(d.responses[0], "Partitions"))
            and any([] in values(request, "SubscribedTopicNames") for request in (d.request, *(one.request for one in d.earlier))))


@known("DescribeGroups after a rebalance has started again before SyncGroup")
def assignment_during_rebalance(d):
    return at(d, "DescribeGroups", "MemberAssignment") and d.kafka == b"" and "Stable" not in values(d.responses[0], "GroupState")


@known("the start offset in DescribeShareGroupOffsets")
def share_start_offset(d):
    return at(d, "DescribeShareGroupOffsets", "StartOffset") and 0 <= d.kafka < d.millrace and any(one.api == "ShareAcknowledge" for one in d.earlier)


@known("an acknowledgement or renewal below the group's start offset")
def finished_offset(d):
    return (at(d, "ShareFetch ShareAcknowledge", "ErrorCode", "AcknowledgeErrorCode") and (d.kafka, d.millrace) == ("NONE", "INVALID_RECORD_STATE")
            and 0 in values(d.request, "FirstOffset"))  # Each episode begins with accepting this offset.


@known("DescribeShareGroupOffsets with an empty group id")
def empty_share_group_id(d):
    return errors(d, "DescribeShareGroupOffsets") == ("NONE", "INVALID_GROUP_ID") and values(d.request, "GroupId") == [""]


@known("DeleteShareGroupOffsets for a topic that the group does not have")
def no_share_offsets(d):
    return (at(d, "DeleteShareGroupOffsets", "Responses", "TopicId") and not d.kafka
            and values(d.responses[1]["Responses"], "ErrorCode") == ["UNKNOWN_TOPIC_OR_PARTITION"])


@known("AlterShareGroupOffsets for a missing group, with only unknown partitions")
def share_group_without_offsets(d):
    refused = {one.request["GroupId"] for one in d.earlier
               if one.api == "AlterShareGroupOffsets" and set(values(one.response["Responses"], "ErrorCode")) == {"UNKNOWN_TOPIC_OR_PARTITION"}}
    if at(d, "ListGroups", "Groups"):
        return set(values(d.kafka, "GroupId")) ^ set(values(d.millrace, "GroupId")) <= refused
    return "GROUP_ID_NOT_FOUND" in (d.kafka, d.millrace) and any(repr(group) in repr(d.request) for group in refused)


@known("a ShareFetch in the mode `batch_optimized` reaches its record limit among redeliveries")
def rounded_redeliveries(d):
    return (at(d, "ShareFetch", "AcquiredRecords") and not d.request.get("ShareAcquireMode") and len(d.millrace) >= d.request["MaxRecords"]
            and sorted(d.millrace) == sorted(d.kafka)[:len(d.millrace)] and any(delivery > 1 for _, delivery, _ in d.kafka))


@known("the temporality that GetTelemetrySubscriptions asks for")
def temporality(d):
    return at(d, "GetTelemetrySubscriptions", "DeltaTemporality") and not d.millrace


@known("telemetry requests of a client that matches no subscription")
def unsubscribed_client(d):
    return (errors(d, "GetTelemetrySubscriptions PushTelemetry")[0] in ("THROTTLING_QUOTA_EXCEEDED", "INVALID_REQUEST", "TELEMETRY_TOO_LARGE")
            and [one.response["RequestedMetrics"] for one in d.earlier if one.api == "GetTelemetrySubscriptions"
                 and one.request["ClientInstanceId"] == d.request["ClientInstanceId"]][:1] == [[]])


@known("GetTelemetrySubscriptions after several refused pushes")
def asking_again(d):
    codes = [one.response["ErrorCode"] for one in d.earlier if one.request.get("ClientInstanceId", "") == d.request.get("ClientInstanceId")]
    return (errors(d, "GetTelemetrySubscriptions") == ("THROTTLING_QUOTA_EXCEEDED", "NONE")
            and {"UNKNOWN_SUBSCRIPTION_ID", "UNSUPPORTED_COMPRESSION_TYPE"} & set(codes[:-1]))


@known("the acceptable recovery lag in StreamsGroupHeartbeat 0")
def recovery_lag(d):
    return at(d, "StreamsGroupHeartbeat", "AcceptableRecoveryLagLegacy") and d.kafka == 0


@known("partition counts of internal topics in StreamsGroupDescribe")
def internal_partitions(d):
    return at(d, "StreamsGroupDescribe", "Partitions") and d.kafka == 0


@known("a member of a streams group joins again without its rack")
def forgotten_rack(d):
    joins = [one.request for one in d.earlier
             if one.api == "StreamsGroupHeartbeat" and one.request.get("MemberEpoch") == 0 and one.response["ErrorCode"] == "NONE"]
    return at(d, "StreamsGroupDescribe", "RackId") and d.millrace is None and any(join["RackId"] is None for join in joins[1:])


@known("OffsetFetch with an empty member id for a streams group")
def empty_member_id(d):
    return (errors(d, "OffsetFetch") == ("UNKNOWN_MEMBER_ID", "NONE") and "" in values(d.request, "MemberId")
            and any(one.api == "StreamsGroupHeartbeat" for one in d.earlier))


@known("telemetry requests after a push with `Terminating`")
def after_last_push(d):
    return at(d, "GetTelemetrySubscriptions PushTelemetry", "ErrorCode") and any(
        one.request.get("Terminating") and one.request["ClientInstanceId"] == d.request["ClientInstanceId"] for one in d.earlier)


@known("a push after a refused one and a new GetTelemetrySubscriptions")
def pushing_again(d):
    steps = [(one.api, one.response["ErrorCode"]) for one in d.earlier if one.request.get("ClientInstanceId", "") == d.request.get("ClientInstanceId")]
    return errors(d, "PushTelemetry")[0] == "THROTTLING_QUOTA_EXCEEDED" and ("GetTelemetrySubscriptions", "NONE") in steps[1:]
