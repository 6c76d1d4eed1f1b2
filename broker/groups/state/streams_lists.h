#pragma once

#include <vector>

#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/streams_member.h"

namespace millrace::coordinator::streams {

// These functions convert between Tasks and the lists of messages and records, which have one list for each role.
// `Ids` has `subtopology_id` and `partitions`.

template <class Ids>
Tasks tasks_in(const std::vector<Ids>& active, const std::vector<Ids>& standby, const std::vector<Ids>& warmup) {
  Tasks tasks;
  const auto add = [&](const std::vector<Ids>& list, Role role) {
    for (const Ids& ids : list) {
      for (const int32_t partition : ids.partitions) tasks.push_back({ids.subtopology_id, partition, role});
    }
  };
  add(active, Role::active);
  add(standby, Role::standby);
  add(warmup, Role::warmup);
  return sorted_set(std::move(tasks));
}

template <class Ids>
std::vector<Ids> list_of(const Tasks& tasks, Role role) {
  std::vector<Ids> list;
  for (const Task& task : tasks) {
    if (task.role != role) continue;
    if (list.empty() || list.back().subtopology_id != task.subtopology) {
      list.emplace_back().subtopology_id = task.subtopology;
    }
    list.back().partitions.push_back(task.partition);
  }
  return list;
}

template <class Ids, class Message>
void set_lists(Message& message, const Tasks& tasks) {
  message.active_tasks = list_of<Ids>(tasks, Role::active);
  message.standby_tasks = list_of<Ids>(tasks, Role::standby);
  message.warmup_tasks = list_of<Ids>(tasks, Role::warmup);
}

}  // namespace millrace::coordinator::streams
