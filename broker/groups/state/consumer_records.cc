#include "broker/groups/state/consumer_records.h"

#include "broker/groups/state/part_records.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/records.h"
#include "broker/protocol/messages/group_coordinator_records.h"

namespace millrace::coordinator {
namespace {

constexpr int16_t kVersionKey = 3;
constexpr int16_t kProfileKey = 5;
constexpr int16_t kAssignedKey = 6;
constexpr int16_t kTargetKey = 7;
constexpr int16_t kHoldingKey = 8;
constexpr int16_t kMatchesKey = 16;

// States of a member in its record.
constexpr int8_t kSettledState = 0;
constexpr int8_t kRevokingState = 1;
constexpr int8_t kWaitingState = 2;

// All keys have the layout of one of these two.
using KeyOfGroup = protocol::ConsumerGroupMetadataKey;
using KeyOfPart = protocol::ConsumerGroupMemberMetadataKey;

using VersionValue = protocol::ConsumerGroupMetadataValue;
using ProfileValue = protocol::ConsumerGroupMemberMetadataValue;
using AssignedValue = protocol::ConsumerGroupTargetAssignmentMetadataValue;
using TargetValue = protocol::ConsumerGroupTargetAssignmentMemberValue;
using HoldingValue = protocol::ConsumerGroupCurrentMemberAssignmentValue;
using MatchesValue = protocol::ConsumerGroupRegularExpressionValue;

VersionValue value_of(const ConsumerGroup::Version& version) { return {version.epoch.value(), version.topics_hash}; }
ConsumerGroup::Version part_of(const VersionValue& value) { return {Epoch{value.epoch}, value.metadata_hash}; }

AssignedValue value_of(const ConsumerGroup::Assigned& assigned) { return {assigned.epoch.value(), assigned.at}; }
ConsumerGroup::Assigned part_of(const AssignedValue& value) {
  return {Epoch{value.assignment_epoch}, value.assignment_timestamp};
}

TargetValue value_of(const Partitions& target) { return {by_topic<TargetValue::TopicPartition>(target)}; }
Partitions part_of(const TargetValue& value) { return flatten(value.topic_partitions); }

MatchesValue value_of(const PatternMatches& found) { return {.topics = found.topics, .timestamp = found.found_at}; }
PatternMatches part_of(const MatchesValue& value) { return {"", sorted_set(value.topics), value.timestamp}; }

ProfileValue value_of(const Profile& profile) {
  ProfileValue value{.instance_id = profile.instance_id,
                     .rack_id = profile.rack,
                     .client_id = profile.client_id,
                     .client_host = profile.client_host,
                     .subscribed_topic_names = profile.topics,
                     .subscribed_topic_regex = profile.pattern,
                     .rebalance_timeout_ms = profile.rebalance_timeout_ms,
                     .server_assignor = profile.assignor,
                     .classic_member_metadata = std::nullopt};
  if (!profile.classic) return value;
  auto& classic = value.classic_member_metadata.emplace();
  classic.session_timeout_ms = profile.classic->session_timeout_ms;
  for (const auto& [name, metadata] : profile.classic->protocols)
    classic.supported_protocols.push_back({name, metadata});
  return value;
}

Profile part_of(const ProfileValue& value) {
  Profile profile{.instance_id = value.instance_id,
                  .rack = value.rack_id,
                  .client_id = value.client_id,
                  .client_host = value.client_host,
                  .topics = sorted_set(value.subscribed_topic_names),
                  .pattern = value.subscribed_topic_regex.value_or(""),
                  .rebalance_timeout_ms = value.rebalance_timeout_ms,
                  .assignor = value.server_assignor};
  const auto& classic = value.classic_member_metadata;
  if (!classic || classic->supported_protocols.empty()) return profile;
  profile.classic = Profile::Classic{classic->session_timeout_ms, {}};
  for (const auto& each : classic->supported_protocols) {
    // Copied, because a slice would keep the whole batch in memory.
    profile.classic->protocols.push_back({each.name, Bytes::copy_of(each.metadata.view())});
  }
  return profile;
}

std::vector<HoldingValue::TopicPartitions> value_of(const Holding::Since& held) {
  auto topics = by_topic<HoldingValue::TopicPartitions>(partitions_of(held));
  auto next = held.begin();
  for (auto& topic : topics) {
    for (int32_t& epoch : topic.assignment_epochs.emplace(topic.partitions.size())) epoch = (next++)->second.value();
  }
  return topics;
}

Holding::Since part_of(const std::vector<HoldingValue::TopicPartitions>& topics, int32_t member_epoch) {
  Holding::Since held;
  for (const auto& topic : topics) {
    const bool has_epochs = topic.assignment_epochs && topic.assignment_epochs->size() == topic.partitions.size();
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      held.emplace_hint(held.end(), PartitionId{topic.topic_id, topic.partitions[i]},
                        Epoch{has_epochs ? (*topic.assignment_epochs)[i] : member_epoch});
    }
  }
  return held;
}

HoldingValue value_of(const Holding& holding) {
  const int8_t without_revocation = holding.waits ? kWaitingState : kSettledState;
  return {.member_epoch = holding.epoch.value(),
          .previous_member_epoch = holding.previous_epoch.value(),
          .state = holding.revoking.empty() ? without_revocation : kRevokingState,
          .assigned_partitions = value_of(holding.assigned),
          .partitions_pending_revocation = value_of(holding.revoking)};
}

Holding part_of(const HoldingValue& value) {
  return {.epoch = Epoch{value.member_epoch},
          .previous_epoch = Epoch{value.previous_member_epoch},
          .assigned = part_of(value.assigned_partitions, value.member_epoch),
          .revoking = part_of(value.partitions_pending_revocation, value.member_epoch),
          .waits = value.state == kWaitingState};
}

// A null part makes a tombstone.
template <class Key, class Part>
machine::Record record_of(int16_t type, const Key& key, const Part* part) {
  machine::Record record{.key = prefixed(type, key, 0)};
  if (part != nullptr) record.value = prefixed(0, value_of(*part), 0);
  return record;
}

}  // namespace

std::vector<machine::Record> records_between(const std::string& group, const ConsumerGroup& before,
                                             const ConsumerGroup& after) {
  std::vector<machine::Record> records;
  for_each_changed_part(before.members(), after.members(), {kProfileKey, kTargetKey, kHoldingKey},
                        [&](int16_t type, const std::string& member, const auto* part) {
                          records.push_back(record_of(type, KeyOfPart{group, member}, part));
                        });
  using MatchesSlot = const std::shared_ptr<const PatternMatches>*;
  ConsumerGroup::Matches::compare(before.matches, after.matches, [&](MatchesSlot old, MatchesSlot now) {
    if (old != nullptr && now != nullptr && (*old)->topics == (*now)->topics) return;
    const KeyOfPart key{group, (now != nullptr ? *now : *old)->pattern};
    records.push_back(record_of(kMatchesKey, key, now != nullptr ? now->get() : nullptr));
  });
  const auto add_own = [&](int16_t type, const auto& was, const auto& is) {
    if (was != is) records.push_back(record_of(type, KeyOfGroup{group}, is.epoch != Epoch{0} ? &is : nullptr));
  };
  add_own(kAssignedKey, before.assigned, after.assigned);
  add_own(kVersionKey, before.version, after.version);
  return records;
}

size_t target_bytes(const std::string& group, const std::string& member, const Partitions& target) {
  return batch_bytes(record_of(kTargetKey, KeyOfPart{group, member}, &target));
}

Result<ConsumerRecord> read_consumer_record(const machine::Record& record) {
  if (!record.key || record.key->size() < sizeof(int16_t)) return Error{Errc::malformed, "key of a group record"};
  switch (protocol::Reader(*record.key).int16()) {
    case kVersionKey:
      return read_part<ConsumerRecord, KeyOfGroup, VersionValue>(record, part_of, [](auto& group, auto&, auto& part) {
        group.version = part ? *part : ConsumerGroup::Version();
      });
    case kAssignedKey:
      return read_part<ConsumerRecord, KeyOfGroup, AssignedValue>(record, part_of, [](auto& group, auto&, auto& part) {
        group.assigned = part ? *part : ConsumerGroup::Assigned();
      });
    case kProfileKey:
      return read_part<ConsumerRecord, KeyOfPart, ProfileValue>(
          record, part_of, [](auto& group, auto& key, auto& part) { group.set_profile(key.member_id, part); });
    case kTargetKey:
      return read_part<ConsumerRecord, KeyOfPart, TargetValue>(
          record, part_of, [](auto& group, auto& key, auto& part) { group.set_target(key.member_id, part); });
    case kHoldingKey:
      return read_part<ConsumerRecord, KeyOfPart, HoldingValue>(
          record, part_of, [](auto& group, auto& key, auto& part) { group.set_holding(key.member_id, part); });
    case kMatchesKey:
      return read_part<ConsumerRecord, protocol::ConsumerGroupRegularExpressionKey, MatchesValue>(
          record, part_of, [](auto& group, auto& key, auto& part) {
            if (!part) return group.matches.erase(key.regular_expression);
            part->pattern = key.regular_expression;
            group.matches.put(key.regular_expression, part);
          });
    default:
      return Error{Errc::unsupported_version, "type of a group record"};
  }
}

}  // namespace millrace::coordinator
