#pragma once

#include <string_view>
#include <vector>

#include "broker/groups/streams/topology.h"

namespace millrace::coordinator::streams {

inline constexpr std::string_view kAssignorName = "sticky";

// What the assignor knows of a member. All fields are borrowed; null means empty.
struct Assignee {
  std::string_view process;
  const Tasks* previous = nullptr;       // its last target
  const TaskOffsets* offsets = nullptr;  // the state that it has reported
};

// Returns the target of each member. The function is pure.
//
// Every task is active on one member, and the members' numbers of active tasks differ by at most one. Within that rule,
// a task stays with its member, or else goes to a process that has its state. A stateful task also gets
// `standby_replicas` copies as far as there are processes for them, because no process gets a task twice.
std::vector<Tasks> assign_sticky(const Layout& layout, const std::vector<Assignee>& members, int32_t standby_replicas);

}  // namespace millrace::coordinator::streams
