#include "broker/groups/streams/sticky_assignor.h"

#include <algorithm>
#include <map>
#include <set>

#include "broker/base/ensure.h"

namespace millrace::coordinator::streams {
namespace {

// Members and processes are identified by their indexes.
class StickyAssignor {
 public:
  StickyAssignor(const Layout& layout, const std::vector<Assignee>& members) : targets_(members.size()) {
    for (const auto& [id, subtopology] : layout.subtopologies) {
      for (int32_t i = 0; i < subtopology.tasks; ++i) slots_.push_back({{id, i}, subtopology.is_stateful});
    }
    std::map<std::string_view, size_t> indexes;
    for (size_t member = 0; member < members.size(); ++member) {
      const size_t process = indexes.emplace(members[member].process, indexes.size()).first->second;
      process_of_.push_back(process);
      processes_.resize(indexes.size());
      processes_[process].members.emplace(0, member);
      by_load_.emplace(0.0, process);
      for (const Task& task : or_default(members[member].previous)) {
        note(task, task.role == Role::active ? &Slot::were_active : &Slot::were_standby, member);
      }
      for (const auto& [task, offset] : or_default(members[member].offsets)) note(task, &Slot::have_state, member);
    }
  }

  std::vector<Tasks> run(size_t standby_replicas) {
    for (Slot& slot : slots_) slot.open = 1;
    place_all();
    role_ = Role::standby;
    for (Slot& slot : slots_) slot.open = slot.is_stateful ? std::min(standby_replicas, processes_.size() - 1) : 0;
    place_all();
    for (Tasks& target : targets_) std::sort(target.begin(), target.end());
    return std::move(targets_);
  }

 private:
  using Indexes = std::vector<size_t>;
  struct Slot {
    Task task;
    bool is_stateful = false;
    Indexes were_active{};  // members
    Indexes were_standby{};
    Indexes have_state{};
    Indexes processes{};  // the processes that have received the task
    size_t open = 0;      // copies that still need a member in the current role
  };
  struct Process {
    std::set<std::pair<size_t, size_t>> members;  // number of tasks, member
    size_t tasks = 0;
    double load() const { return static_cast<double>(tasks) / static_cast<double>(members.size()); }
    size_t least_loaded() const { return members.begin()->second; }
  };

  void note(const Task& task, Indexes Slot::*list, size_t member) {
    const Task active = task.as(Role::active);
    const auto at =
        std::partition_point(slots_.begin(), slots_.end(), [&](const Slot& slot) { return slot.task < active; });
    if (at != slots_.end() && at->task == active) ((*at).*list).push_back(member);
  }

  void place_all() {
    size_t total = 0;
    std::vector<Slot*> by_partition;
    for (Slot& slot : slots_) {
      total += slot.processes.size() + slot.open;
      by_partition.push_back(&slot);
    }
    quota_ = total / targets_.size();
    extras_ = total % targets_.size();
    for (const Tasks& target : targets_) extras_ -= target.size() > quota_ ? size_t{1} : 0;
    // In this order, a member with too many tasks loses some of each subtopology, and not a whole subtopology.
    std::stable_sort(by_partition.begin(), by_partition.end(),
                     [](const Slot* a, const Slot* b) { return a->task.partition < b->task.partition; });
    for (const bool or_sibling : {false, true}) {
      for (const auto list : {&Slot::were_active, &Slot::were_standby, &Slot::have_state}) {
        for (Slot* slot : by_partition) place_near(*slot, slot->*list, or_sibling);
      }
    }
    for (Slot& slot : slots_) {
      while (slot.open > 0) place_anywhere(slot);
    }
  }

  // With `or_sibling`, another member of a candidate's process may take the task.
  void place_near(Slot& slot, const Indexes& candidates, bool or_sibling) {
    const auto load = [&](size_t of) { return std::pair(processes_[process_of_[of]].load(), targets_[of].size()); };
    while (slot.open > 0) {
      std::optional<size_t> best;
      for (const size_t candidate : candidates) {
        const size_t process = process_of_[candidate];
        const size_t member = or_sibling ? processes_[process].least_loaded() : candidate;
        if (has_room(member) && !is_in(slot, process) && (!best || load(member) < load(*best))) best = member;
      }
      if (!best) return;
      give(slot, *best);
    }
  }

  // A standby task may exceed the quota, because all members with room may be in processes that have the task.
  void place_anywhere(Slot& slot) {
    const auto found = std::find_if(by_load_.begin(), by_load_.end(), [&](const auto& each) {
      return role_ == Role::active ? has_room(processes_[each.second].least_loaded()) : !is_in(slot, each.second);
    });
    ENSURE(found != by_load_.end());
    give(slot, processes_[found->second].least_loaded());
  }

  static bool is_in(const Slot& slot, size_t process) {
    return std::find(slot.processes.begin(), slot.processes.end(), process) != slot.processes.end();
  }
  bool has_room(size_t member) const { return targets_[member].size() < quota_ + (extras_ > 0 ? 1 : 0); }

  void give(Slot& slot, size_t member) {
    const size_t index = process_of_[member];
    Process& process = processes_[index];
    Tasks& target = targets_[member];
    by_load_.erase({process.load(), index});
    process.members.erase({target.size(), member});
    if (target.size() == quota_ && extras_ > 0) --extras_;
    target.push_back(slot.task.as(role_));
    ++process.tasks;
    process.members.emplace(target.size(), member);
    by_load_.emplace(process.load(), index);
    slot.processes.push_back(index);
    --slot.open;
  }

  std::vector<Slot> slots_;  // sorted by task
  std::vector<Tasks> targets_;
  Indexes process_of_;
  std::vector<Process> processes_;
  std::set<std::pair<double, size_t>> by_load_;  // processes
  Role role_ = Role::active;                     // the role that is being assigned
  size_t quota_ = 0;                             // tasks of each member
  size_t extras_ = 0;                            // how many members may still get one more than the quota
};

}  // namespace

std::vector<Tasks> assign_sticky(const Layout& layout, const std::vector<Assignee>& members, int32_t standby_replicas) {
  if (members.empty()) return {};
  return StickyAssignor(layout, members).run(static_cast<size_t>(standby_replicas));
}

}  // namespace millrace::coordinator::streams
