// Which members of a streams group may commit and fetch offsets.

#include <algorithm>
#include <map>

#include "broker/groups/streams/streams_decisions.h"

namespace millrace::coordinator::streams {
namespace {

// Maps each topic of the commit to the ID of the subtopology that reads it, or to null.
std::map<std::string_view, const std::string*> find_readers(const Topology& topology, const CommitCommand& command) {
  std::map<std::string_view, const std::string*> readers;
  for (const CommitItem& item : command.items) readers.try_emplace(item.topic, nullptr);
  for (const auto& subtopology : topology.subtopologies) {
    const auto note = [&](std::string_view topic) {
      if (const auto found = readers.find(topic); found != readers.end()) found->second = &subtopology.subtopology_id;
    };
    for (const std::string& topic : subtopology.source_topics) note(topic);
    for (const auto& topic : subtopology.repartition_source_topics) note(topic.name);
  }
  return readers;
}

// A commit can be in flight while the member's epoch rises, so an older epoch is valid for active tasks that the member
// has owned ever since. No epoch is valid for another member's task: a client can still run a task that has moved, and
// its commit would make the task's records count twice.
bool may_commit(const Group& group, const Member& member, const CommitCommand& command) {
  const Holding& holding = member.holding();
  if (holding.epoch == kAwayEpoch || command.generation > holding.epoch) return false;
  const bool is_current = command.generation == holding.epoch;
  const auto readers = find_readers(or_default(group.topology.get()), command);
  return std::all_of(command.items.begin(), command.items.end(), [&](const CommitItem& item) {
    const std::string* reader = readers.at(item.topic);
    if (reader == nullptr) return is_current;
    const Task task{*reader, item.partition.value()};
    const std::optional<Epoch> since = holding.since(task);
    return since ? *since <= command.generation : is_current && !group.is_taken(task, member);
  });
}

GroupErrc check_committer(const Group& group, const CommitCommand& command) {
  if (command.generation < kJoinEpoch && group.members().empty()) return GroupErrc::none;
  const Member* member = group.find(command.member_id);
  if (member == nullptr) return GroupErrc::unknown_member_id;
  if (may_commit(group, *member, command)) return GroupErrc::none;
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
