// Which members of a group of KIP-848 may commit and fetch offsets.

#include <algorithm>

#include "broker/groups/state/consumer_decisions.h"

namespace millrace::coordinator {
namespace {

bool has_owned_since(const Holding& holding, const CommitItem& item, Epoch epoch) {
  const PartitionId partition{item.topic_id, item.partition.value()};
  for (const Holding::Since* held : {&holding.assigned, &holding.revoking}) {
    if (const auto found = held->find(partition); found != held->end()) return found->second <= epoch;
  }
  return false;
}

// A commit may cross the answer that raises the member's epoch. So an older epoch is valid for partitions that the
// member has owned ever since (KIP-1251).
GroupErrc check_epoch(const ConsumerGroup& group, const CommitCommand& command) {
  if (command.generation < kJoinEpoch && group.members().empty()) return GroupErrc::none;
  const ConsumerMember* member = group.find(command.member_id);
  if (member == nullptr) {
    // After unknown_member_id a replaced classic member would join again, and replace its successor.
    return group.find_instance(command.instance_id) != nullptr ? GroupErrc::fenced_instance_id
                                                               : GroupErrc::unknown_member_id;
  }
  const Holding& holding = member->holding();
  if (command.generation == holding.epoch && holding.epoch != kAwayEpoch) return GroupErrc::none;
  const auto is_own = [&](const CommitItem& item) { return has_owned_since(holding, item, command.generation); };
  if (command.generation < holding.epoch && std::all_of(command.items.begin(), command.items.end(), is_own)) {
    return GroupErrc::none;
  }
  const bool knows_epochs = command.knows_group_not_found && !member->is_classic();
  return knows_epochs ? GroupErrc::stale_member_epoch : GroupErrc::illegal_generation;
}

}  // namespace

GroupErrc check_consumer_commit(const ConsumerGroup& group, const CommitCommand& command) {
  const ConsumerMember* member = group.find(command.member_id);
  if (member != nullptr && !member->is_classic() && !command.knows_group_not_found)
    return GroupErrc::unsupported_version;
  return check_epoch(group, command);
}

GroupErrc check_consumer_transaction(const ConsumerGroup& group, const CommitCommand& command) {
  const bool names_member = command.generation >= kJoinEpoch || !command.member_id.empty() || command.instance_id;
  return names_member ? check_epoch(group, command) : GroupErrc::none;
}

GroupErrc check_consumer_fetch(const ConsumerGroup& group, const FetchOffsetsCommand& command) {
  if (command.member_id.empty() && command.member_epoch < kJoinEpoch) return GroupErrc::none;
  const ConsumerMember* member = group.find(command.member_id);
  if (member == nullptr) return GroupErrc::unknown_member_id;
  if (command.member_epoch == member->holding().epoch) return GroupErrc::none;
  return member->is_classic() ? GroupErrc::illegal_generation : GroupErrc::stale_member_epoch;
}

}  // namespace millrace::coordinator
