#include "broker/groups/state/streams_group.h"

#include <algorithm>

#include "broker/groups/state/partition_lists.h"
#include "broker/protocol/messages/group_coordinator_records.h"

namespace millrace::coordinator::streams {

Tasks tasks_of(const Holding::Since& held) {
  Tasks tasks;
  tasks.reserve(held.size());
  for (const auto& [task, since] : held) tasks.push_back(task);
  return tasks;
}

std::optional<Epoch> Holding::since(const Task& task) const {
  for (const Since* held : {&assigned, &revoking}) {
    if (const auto found = held->find(task); found != held->end()) return found->second;
  }
  return std::nullopt;
}

const Profile& Member::profile() const { return or_default(stored_profile.get()); }
const Tasks& Member::target() const { return or_default(stored_target.get()); }
const Holding& Member::holding() const { return or_default(stored_holding.get()); }

bool Member::has_tasks_to_revoke() const {
  const auto stays = [&](const auto& each) { return std::binary_search(target().begin(), target().end(), each.first); };
  return !holding().revoking.empty() || !std::all_of(holding().assigned.begin(), holding().assigned.end(), stays);
}

void Group::index(const Member& member, bool owns) {
  for (const Holding::Since* held : {&member.holding().assigned, &member.holding().revoking}) {
    for (const auto& [task, since] : *held) {
      std::vector<std::string> owners = or_default(owners_.find(task));
      std::erase(owners, member.id);
      if (owns) owners.push_back(member.id);
      if (owners.empty()) {
        owners_.erase(task);
      } else {
        owners_.put(task, std::move(owners));
      }
    }
  }
}

void Group::put(Member member) {
  const Member old = copy_of(member.id);
  if (old.stored_holding != member.stored_holding) {
    index(old, false);
    index(member, true);
  }
  if (old.stored_profile != member.stored_profile) {
    // The successor of a static member may have taken the instance id already.
    const Member* instance = find_instance(old.profile().instance_id);
    if (instance != nullptr && instance->id == old.id) instances_.erase(*old.profile().instance_id);
    if (member.profile().instance_id) instances_.put(*member.profile().instance_id, member.id);
  }
  if (!member.stored_profile && !member.stored_target && !member.stored_holding) return members_.erase(old.id);
  members_.put(old.id, std::make_shared<const Member>(std::move(member)));
}

Member Group::copy_of(const std::string& id) const {
  const Member* member = find(id);
  return member != nullptr ? *member : Member{.id = id};
}

const Member* Group::find(std::string_view id) const { return or_default(members_.find(id)).get(); }

const Member* Group::find_instance(const std::optional<std::string>& instance_id) const {
  const std::string* id = instance_id ? instances_.find(*instance_id) : nullptr;
  return id == nullptr ? nullptr : find(*id);
}

bool Group::is_taken(const Task& task, const Member& member) const {
  for (const Role role : {Role::active, Role::standby, Role::warmup}) {
    for (const std::string& owner : or_default(owners_.find(task.as(role)))) {
      if (owner == member.id) continue;
      if (role == Role::active && task.role == Role::active) return true;
      if (or_default(find(owner)).profile().process == member.profile().process) return true;
    }
  }
  return false;
}

bool Group::has_records() const {
  return version != Version() || assigned != Assigned() || topology || !members_.empty();
}

TopicNames Group::subscribed_topics() const {
  TopicNames topics;
  if (members_.empty() || !topology) return topics;
  for (const auto& subtopology : topology->subtopologies) {
    topics.insert(topics.end(), subtopology.source_topics.begin(), subtopology.source_topics.end());
    for (const auto& topic : subtopology.repartition_source_topics) topics.push_back(topic.name);
  }
  return sorted_set(std::move(topics));
}

std::string_view Group::state() const {
  if (members_.empty()) return "Empty";
  if (!topology || version.ready_topology_epoch != topology->epoch) return "NotReady";
  if (version.epoch > assigned.epoch) return "Assigning";
  for (const auto& [id, member] : members_) {
    const Holding& holding = member->holding();
    if (holding.epoch != assigned.epoch || !holding.revoking.empty() || holding.waits) return "Reconciling";
  }
  return "Stable";
}

void Memory::hear(const Member& member, const ConsumerTimes& times, TimePoint now) {
  std::optional<TimePoint> step;
  if (member.holding().epoch != kAwayEpoch && member.has_tasks_to_revoke()) {
    const std::chrono::milliseconds timeout(member.profile().rebalance_timeout_ms);
    step = or_default(timers.members.find(member.id)).step.value_or(now + timeout);
  }
  timers.set(member.id, {now + times.session_timeout, step});
}

}  // namespace millrace::coordinator::streams
