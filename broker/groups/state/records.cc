#include "broker/groups/state/records.h"

#include "broker/groups/state/record_codec.h"
#include "broker/machine/log_writer.h"
#include "broker/protocol/messages/group_coordinator_records.h"
#include "broker/protocol/messages/retained_offset.h"

namespace millrace::coordinator {
namespace {

constexpr int16_t kOffsetKey = 1;
constexpr int16_t kGroupKey = 2;
constexpr int16_t kPendingOffsetKey = 8'192;
constexpr int16_t kOffsetValueWithTopic = 4;
constexpr int16_t kGroupValue = 3;

Bytes offset_key(const std::string& group, const std::string& topic, PartitionIndex partition) {
  protocol::OffsetCommitKey key;
  key.group = group;
  key.topic = topic;
  key.partition = partition.value();
  return prefixed(kOffsetKey, key, 0);
}

Bytes pending_offset_key(const Producer& producer, const OffsetPlace& place, const PendingOffset& offset) {
  protocol::PendingOffsetKey key;
  key.producer_id = producer.id.value();
  key.producer_epoch = (offset.repeats_key ? kNoProducerEpoch : producer.epoch).value();
  key.group = place.group;
  key.topic = place.topic;
  key.partition = place.partition.value();
  return prefixed(kPendingOffsetKey, key, 0);
}

Bytes group_key(const std::string& group) {
  protocol::GroupMetadataKey key;
  key.group = group;
  return prefixed(kGroupKey, key, 0);
}

Bytes offset_value(const CommittedOffset& offset, LeaderEpoch coordinator_epoch = kNoLeaderEpoch,
                   ProducerEpoch producer_epoch = kNoProducerEpoch) {
  protocol::RetainedOffsetCommitValue value;
  value.offset = offset.offset.value();
  value.leader_epoch = offset.leader_epoch.value();
  value.metadata = offset.metadata;
  value.commit_timestamp = offset.committed_at;
  value.topic_id = offset.topic_id;
  value.expire_timestamp = offset.expires_at.value_or(kNoTimestamp);
  value.commit_position = offset.position.value();
  value.is_copied = offset.is_copied;
  value.coordinator_epoch = coordinator_epoch.value();
  value.producer_epoch = producer_epoch.value();
  return prefixed(kOffsetValueWithTopic, value, kOffsetValueWithTopic);
}

template <class Value>
CommittedOffset offset_of(Value&& value) {
  CommittedOffset offset;
  offset.offset = Offset{value.offset};
  offset.leader_epoch = LeaderEpoch{value.leader_epoch};
  offset.metadata = std::move(value.metadata);
  offset.committed_at = value.commit_timestamp;
  offset.topic_id = value.topic_id;
  if (value.expire_timestamp != kNoTimestamp) offset.expires_at = value.expire_timestamp;
  // Earlier versions of the broker overflowed if a client wanted to keep the offset "for ever".
  if (offset.expires_at && *offset.expires_at < offset.committed_at) offset.expires_at = kForEver;
  return offset;
}

CommittedOffset retained_offset_of(protocol::RetainedOffsetCommitValue value) {
  const Offset position{value.commit_position};
  const bool is_copied = value.is_copied;
  CommittedOffset offset = offset_of(std::move(value));
  offset.position = position;
  offset.is_copied = is_copied;
  return offset;
}

Result<CommittedOffset> read_offset(const Bytes& bytes) {
  using Retained = protocol::RetainedOffsetCommitValue;
  protocol::Reader prefix(bytes);
  if (prefix.int16() == kOffsetValueWithTopic && prefix.ok()) {
    TRY_ASSIGN(Retained value, read_value<Retained>(bytes, "offset value"));
    return retained_offset_of(std::move(value));
  }
  TRY_ASSIGN(protocol::OffsetCommitValue value, read_value<protocol::OffsetCommitValue>(bytes, "offset value"));
  return offset_of(std::move(value));
}

// Completes `epoch`, which comes from the key.
Result<PendingOffset> read_pending_offset(const Bytes& bytes, ProducerEpoch& epoch) {
  TRY_ASSIGN(auto value, read_value<protocol::RetainedOffsetCommitValue>(bytes, "pending offset value"));
  const LeaderEpoch coordinator_epoch{value.coordinator_epoch};
  const bool repeats_key = epoch == kNoProducerEpoch;
  if (repeats_key) epoch = ProducerEpoch{value.producer_epoch};
  return PendingOffset{retained_offset_of(std::move(value)), coordinator_epoch, repeats_key};
}

Result<Group> read_group(std::string id, const Bytes& bytes) {
  TRY_ASSIGN(protocol::GroupMetadataValue value, read_value<protocol::GroupMetadataValue>(bytes, "group value"));
  Group group;
  group.id = std::move(id);
  if (!value.protocol_type.empty()) group.protocol_type = std::move(value.protocol_type);
  group.generation = Generation{value.generation};
  group.protocol = std::move(value.protocol);
  group.leader = std::move(value.leader);
  group.phase_since = value.current_state_timestamp;
  for (protocol::GroupMetadataValue::MemberMetadata& source : value.members) {
    auto member = std::make_shared<Member>();
    member->id = std::move(source.member_id);
    member->instance_id = std::move(source.group_instance_id);
    member->client_id = std::move(source.client_id);
    member->client_host = std::move(source.client_host);
    member->session_timeout_ms = source.session_timeout;
    // Version 0 has no rebalance timeout.
    member->rebalance_timeout_ms = source.rebalance_timeout < 0 ? source.session_timeout : source.rebalance_timeout;
    // Copied, because slices would keep the whole batch in memory.
    if (group.protocol) member->protocols.push_back({*group.protocol, Bytes::copy_of(source.subscription.view())});
    member->assignment = Bytes::copy_of(source.assignment.view());
    member->is_new = false;
    if (member->instance_id) group.instances.put(*member->instance_id, member->id);
    group.erase(member->id);
    group.add(std::move(member));
  }
  group.logged_instances = SharedMap(group.instances);
  group.phase = group.members.empty() ? GroupPhase::empty : GroupPhase::stable;
  return group;
}

}  // namespace

machine::Record offset_record(const std::string& group, const std::string& topic, PartitionIndex partition,
                              const CommittedOffset& offset) {
  return {.key = offset_key(group, topic, partition), .value = offset_value(offset)};
}

machine::Record offset_tombstone(const std::string& group, const std::string& topic, PartitionIndex partition) {
  return {.key = offset_key(group, topic, partition), .value = std::nullopt};
}

machine::Record pending_offset_record(const Producer& producer, const OffsetPlace& place, const PendingOffset& offset) {
  return {
      .key = pending_offset_key(producer, place, offset),
      .value = offset_value(offset, offset.coordinator_epoch, offset.repeats_key ? producer.epoch : kNoProducerEpoch)};
}

machine::Record pending_offset_tombstone(const Producer& producer, const OffsetPlace& place,
                                         const PendingOffset& offset) {
  return {.key = pending_offset_key(producer, place, offset), .value = std::nullopt};
}

machine::Record group_record(const Group& group) {
  protocol::GroupMetadataValue value;
  value.protocol_type = group.protocol_type.value_or("");
  value.generation = group.generation.value();
  value.protocol = group.protocol;
  value.leader = group.leader;
  value.current_state_timestamp = group.phase_since;
  for (const auto& [id, member] : group.members) {
    protocol::GroupMetadataValue::MemberMetadata& to = value.members.emplace_back();
    to.member_id = member->id;
    to.group_instance_id = member->instance_id;
    to.client_id = member->client_id;
    to.client_host = member->client_host;
    to.rebalance_timeout = member->rebalance_timeout_ms;
    to.session_timeout = member->session_timeout_ms;
    const Bytes* metadata = group.protocol ? member->metadata(*group.protocol) : nullptr;
    if (metadata != nullptr) to.subscription = *metadata;
    to.assignment = member->assignment;
  }
  return {.key = group_key(group.id), .value = prefixed(kGroupValue, value, kGroupValue)};
}

machine::Record group_tombstone(const std::string& group) { return {.key = group_key(group), .value = std::nullopt}; }

size_t batch_bytes(const machine::Record& record) {
  return record.key->size() + (record.value ? record.value->size() : 0) + machine::LogWriter::kRecordOverheadMax;
}

Result<GroupLogRecord> read_record(const machine::Record& record) {
  if (!record.key) return Error{Errc::malformed, "group record without a key"};
  protocol::Reader prefix(*record.key);
  const int16_t type = prefix.int16();
  if (!prefix.ok()) return Error{Errc::malformed, "key of a group record"};
  if ((type < 0 || type > kGroupKey) && type != kPendingOffsetKey) return GroupLogRecord(OtherRecord{type});
  const Bytes body = record.key->slice(sizeof(int16_t), record.key->size() - sizeof(int16_t));
  if (type == kPendingOffsetKey) {
    TRY_ASSIGN(protocol::PendingOffsetKey key, protocol::PendingOffsetKey::decode(body, 0));
    PendingOffsetRecord pending{.producer = {ProducerId{key.producer_id}, ProducerEpoch{key.producer_epoch}},
                                .place = {std::move(key.group), std::move(key.topic), PartitionIndex{key.partition}},
                                .value = std::nullopt};
    if (record.value) {
      TRY_ASSIGN(pending.value, read_pending_offset(*record.value, pending.producer.epoch));
    }
    return GroupLogRecord(std::move(pending));
  }
  if (type == kGroupKey) {
    TRY_ASSIGN(protocol::GroupMetadataKey key, protocol::GroupMetadataKey::decode(body, 0));
    GroupRecord group{.group = std::move(key.group), .value = std::nullopt};
    if (record.value) {
      TRY_ASSIGN(group.value, read_group(group.group, *record.value));
    }
    return GroupLogRecord(std::move(group));
  }
  TRY_ASSIGN(protocol::OffsetCommitKey key, protocol::OffsetCommitKey::decode(body, 0));
  OffsetRecord offset{std::move(key.group), std::move(key.topic), PartitionIndex{key.partition}, std::nullopt};
  if (record.value) {
    TRY_ASSIGN(offset.value, read_offset(*record.value));
  }
  return GroupLogRecord(std::move(offset));
}

}  // namespace millrace::coordinator
