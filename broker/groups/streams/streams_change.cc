#include "broker/groups/streams/streams_change.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/groups/state/streams_records.h"
#include "broker/groups/streams/endpoints.h"
#include "broker/groups/streams/sticky_assignor.h"
#include "broker/groups/streams/topic_creation.h"

namespace millrace::coordinator::streams {
namespace {

// How long the assignor pauses after its result did not fit a record batch.
constexpr std::chrono::seconds kPauseAfterOversized{10};

// Kafka Streams reports the last assignment that it has finished applying. If the report lacks an assigned task, the
// client is still applying a later assignment, and may start tasks that the report does not list.
bool is_starting_tasks(const Holding& holding, const Heartbeat& heartbeat) {
  if (heartbeat.epoch == kJoinEpoch || !heartbeat.owned) return false;
  const Tasks assigned = tasks_of(holding.assigned);
  return !std::includes(heartbeat.owned->begin(), heartbeat.owned->end(), assigned.begin(), assigned.end());
}

// Only this function gives a task to a member. While the client may have tasks outside its target, it gets nothing and
// keeps its epoch. A task in another role counts as another task.
Holding step_towards_target(const Group& group, const Member& member, const Heartbeat& heartbeat) {
  const std::optional<Tasks>& owned = heartbeat.owned;
  const auto may_own_any = [&](const Holding::Since& tasks) {
    return std::any_of(tasks.begin(), tasks.end(), [&](const auto& each) {
      return !owned || std::binary_search(owned->begin(), owned->end(), each.first);
    });
  };
  const Holding& before = member.holding();
  if (may_own_any(before.revoking)) return before;
  // An outdated report neither ends nor begins a revocation. If it began one, a client that has missed its assignment
  // would have no change to report, and would never confirm it.
  if (member.has_tasks_to_revoke() && is_starting_tasks(before, heartbeat)) return before;
  const Tasks& target = member.target();
  Holding next{before.epoch, before.previous_epoch};
  for (const auto& each : before.assigned) {
    (std::binary_search(target.begin(), target.end(), each.first) ? next.assigned : next.revoking).insert(each);
  }
  if (may_own_any(next.revoking)) return next;
  next.revoking.clear();
  next.epoch = group.assigned.epoch;
  for (const Task& task : target) {
    if (next.assigned.contains(task)) continue;
    if (group.is_taken(task, member)) {
      next.waits = true;
    } else {
      next.assigned.emplace(task, next.epoch);
    }
  }
  return next;
}

}  // namespace

Change::Change(const Groups& groups, const std::string& id, const Context& context)
    : groups_(groups),
      id_(id),
      context_(context),
      now_(context.now.monotonic),
      settings_(context.cluster->streams_settings(id)),
      before_(or_default(groups.find_streams(id))),
      group_(before_),
      memory_(or_default(groups.streams_memory(id))) {}

const Member& Change::member(const std::string& id) const {
  const Member* found = group_.find(id);
  ENSURE(found != nullptr);
  return *found;
}

const Layout& Change::layout() {
  const int64_t version = context_.cluster->topics_version();
  if (memory_.layout && memory_.timers.hashed_version == version) return *memory_.layout;
  memory_.timers.hashed_version = version;
  auto layout = std::make_shared<const Layout>(lay_out(*group_.topology, *context_.cluster));
  if (!memory_.layout || memory_.layout->topics_hash != layout->topics_hash) memory_.endpoints.reset();
  if (layout->missing.empty()) {
    memory_.creation.reset();
  } else if (!memory_.creation) {
    memory_.creation = std::make_shared<TopicCreation>();
  }
  memory_.layout = std::move(layout);
  return *memory_.layout;
}

const std::shared_ptr<const Endpoints>& Change::endpoints() {
  const Layout& current = layout();
  if (!memory_.endpoints) memory_.endpoints = std::make_shared<const Endpoints>(find_endpoints(group_, current));
  return memory_.endpoints;
}

bool Change::open(std::shared_ptr<const Topology> topology) {
  if (!group_.has_records()) {
    const coordinator::Group& classic = or_default(groups_.find(id_));
    if (!classic.members.empty() || groups_.find_consumers(id_) != nullptr || groups_.is_share_group(id_)) {
      return false;
    }
    replaces_classic_ = groups_.find(id_) != nullptr;
    // Members have this epoch until the first assignment. It must differ from that of a join.
    group_.version.epoch = std::max(classic.generation, kJoinEpoch.next());
    group_.assigned = {group_.version.epoch, context_.now.wall_ms};
  }
  group_.topology = std::move(topology);
  memory_.layout.reset();
  memory_.delayed_until = now_ + settings_.initial_delay;
  return true;
}

void Change::put_member(const std::string& id, Profile profile) {
  Member changed = group_.copy_of(id);
  const Profile& old = changed.profile();
  if (changed.stored_profile && old == profile) return;
  needs_epoch_ |= !changed.stored_profile || old.process != profile.process || old.rack != profile.rack ||
                  old.tags != profile.tags || old.topology_epoch != profile.topology_epoch;
  if (old.endpoint || profile.endpoint) memory_.endpoints.reset();
  // Only a join changes the process, so the client has no tasks. The new process may have them in another member.
  if (old.process != profile.process) changed.stored_holding.reset();
  changed.stored_profile = std::make_shared<const Profile>(std::move(profile));
  group_.put(std::move(changed));
}

void Change::replace_member(Member old, const std::string& new_id) {
  erase(std::exchange(old.id, new_id));
  group_.put(std::move(old));
}

void Change::set_holding(const std::string& id, Holding holding) {
  Member changed = member(id);
  changed.stored_holding = std::make_shared<const Holding>(std::move(holding));
  group_.put(std::move(changed));
  memory_.timers.members.erase(id);  // a further revocation gets a whole rebalance timeout
  hear(id);
}

void Change::hear(const std::string& id) { memory_.hear(member(id), settings_.times, now_); }

void Change::mark_away(const std::string& id) {
  set_holding(id, {kAwayEpoch, kAwayEpoch, member(id).holding().assigned});
}

void Change::erase(const std::string& id) {
  if (member(id).profile().endpoint) memory_.endpoints.reset();
  group_.put({.id = id});
  memory_.timers.members.erase(id);
  memory_.timers.confirmed.erase(id);
  memory_.progress.erase(id);
}

void Change::remove_member(const std::string& id) {
  erase(id);
  needs_epoch_ = true;
}

void Change::raise_epoch() {
  needs_epoch_ = false;
  group_.version.epoch = group_.version.epoch.next();
  memory_.timers.changed_at = now_;
  if (!group_.members().empty()) return;
  group_.assigned = {group_.version.epoch, context_.now.wall_ms};
  memory_ = {};
}

TimePoint Change::next_assignment() const {
  const std::optional<TimePoint>& last = memory_.timers.assigned_at;
  return last ? *last + settings_.times.assignment_interval : memory_.delayed_until.value_or(now_);
}

void Change::update_targets() {
  const bool is_ready = !layout().fault;
  const Group::Version version{group_.version.epoch, layout().topics_hash,
                               is_ready ? group_.topology->epoch : Group::kNotReady, settings_.standby_replicas};
  if (std::exchange(group_.version, version) != version || needs_epoch_) raise_epoch();
  // The targets of a group that is not ready are empty, and there is no reason to delay them.
  if (group_.assigned.epoch >= group_.version.epoch || (is_ready && now_ < next_assignment())) return;
  if (!compute_targets()) {
    memory_.timers.assigned_at = now_ + kPauseAfterOversized;
    effects_.oversized_group = id_;
    return;
  }
  group_.assigned = {group_.version.epoch, context_.now.wall_ms};
  if (!is_ready) return;
  memory_.timers.assigned_at = now_;
  ++effects_.rebalances_completed;
}

bool Change::compute_targets() {
  std::vector<Assignee> assignees;
  for (const auto& [id, each] : group_.members()) {
    assignees.push_back(
        {each->profile().process, &each->target(), or_default(memory_.progress.find(id)).offsets.get()});
  }
  std::vector<Tasks> targets = assign_sticky(layout(), assignees, settings_.standby_replicas);
  Group next = group_;
  size_t index = 0;
  for (const auto& [id, each] : group_.members()) {
    Tasks& target = targets[index++];
    if (target == each->target()) continue;
    next.put({id, each->stored_profile, std::make_shared<const Tasks>(std::move(target)), each->stored_holding});
  }
  size_t bytes = 0;
  for (const machine::Record& record : records_between(id_, group_, next)) bytes += batch_bytes(record);
  if (bytes > context_.batch_bytes_max / 2) return false;  // the rest is for the records of the sender
  group_ = std::move(next);
  return true;
}

bool Change::reconcile(const Heartbeat& heartbeat) {
  const std::string& id = heartbeat.member_id;
  const Member& known = member(id);
  Holding next = step_towards_target(group_, known, heartbeat);
  if (next == known.holding()) return false;
  const bool has_changed = next.assigned != known.holding().assigned;
  if (has_changed && known.profile().endpoint) memory_.endpoints.reset();
  next.previous_epoch = known.holding().epoch;
  set_holding(id, std::move(next));
  return has_changed;
}

GroupDecision<Unit> Change::finish() {
  if (needs_epoch_) raise_epoch();
  const auto is_away = [](const auto& each) { return each.second->holding().epoch == kAwayEpoch; };
  if (memory_.shutdown_by && std::all_of(group_.members().begin(), group_.members().end(), is_away)) {
    memory_.shutdown_by.reset();
  }
  GroupDecision<Unit> decision{.records = records_between(id_, before_, group_)};
  if (replaces_classic_) decision.records.insert(decision.records.begin(), group_tombstone(id_));
  effects_.alarm = memory_.timers.next_look;
  decision.reply.effects = std::move(effects_);
  decision.also = [id = id_, kept = std::make_shared<Memory>(std::move(memory_))](Groups& groups) {
    groups.install(id, std::move(*kept));
  };
  return decision;
}

}  // namespace millrace::coordinator::streams
