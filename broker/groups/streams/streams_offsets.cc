// Which members of a streams group may commit and fetch offsets.

#include <algorithm>

#include "broker/groups/streams/streams_decisions.h"

namespace millrace::coordinator::streams {
namespace {

// A commit may cross the answer that raises the member's epoch. So an older epoch is valid for partitions whose active
// tasks the member has had ever since.
bool has_kept_tasks(const Topology& topology, const Holding& holding, const CommitCommand& command) {
  const auto readers = readers_of(topology);
  return std::all_of(command.items.begin(), command.items.end(), [&](const CommitItem& item) {
    const auto reader = readers.find(item.topic);
    if (reader == readers.end()) return false;
    const auto since = holding.since({topology.subtopologies[reader->second].subtopology_id, item.partition.value()});
    return since && *since <= command.generation;
  });
}

GroupErrc check_committer(const Group& group, const CommitCommand& command) {
  if (command.generation < kJoinEpoch && group.members().empty()) return GroupErrc::none;
  const Member* member = group.find(command.member_id);
  if (member == nullptr) return GroupErrc::unknown_member_id;
  const Holding& holding = member->holding();
  if (command.generation == holding.epoch && holding.epoch != kAwayEpoch) return GroupErrc::none;
  if (command.generation < holding.epoch && has_kept_tasks(or_default(group.topology.get()), holding, command)) {
    return GroupErrc::none;
  }
  return command.knows_group_not_found ? GroupErrc::stale_member_epoch : GroupErrc::illegal_generation;
}

}  // namespace

GroupErrc check_commit(const Group& group, const CommitCommand& command) {
  if (group.find(command.member_id) != nullptr && !command.knows_group_not_found) return GroupErrc::unsupported_version;
  return check_committer(group, command);
}

GroupErrc check_transaction(const Group& group, const CommitCommand& command) {
  const bool names_member = command.generation >= kJoinEpoch || !command.member_id.empty() || command.instance_id;
  return names_member ? check_committer(group, command) : GroupErrc::none;
}

GroupErrc check_fetch(const Group& group, const FetchOffsetsCommand& command) {
  if (command.member_id.empty() && command.member_epoch < kJoinEpoch) return GroupErrc::none;
  const Member* member = group.find(command.member_id);
  if (member == nullptr) return GroupErrc::unknown_member_id;
  return command.member_epoch == member->holding().epoch ? GroupErrc::none : GroupErrc::stale_member_epoch;
}

}  // namespace millrace::coordinator::streams
