#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator::streams {

// A member of a streams group (KIP-1071) is one thread of a Kafka Streams application. The members of one process
// share its state directory.

enum class Role : uint8_t { active, standby, warmup };  // the coordinator assigns no warm-up tasks

// One partition of a subtopology, in one role.
struct Task {
  std::string subtopology;
  int32_t partition = 0;
  Role role = Role::active;
  Task as(Role other) const { return {subtopology, partition, other}; }
  friend auto operator<=>(const Task&, const Task&) = default;
};
using Tasks = std::vector<Task>;                    // sorted, without duplicates
using TaskOffsets = std::map<Task, int64_t>;        // sums over the changelogs of each task; all roles are `active`
using Endpoint = std::pair<std::string, uint16_t>;  // where a process serves interactive queries
using Tags = std::map<std::string, std::string>;

// The data that a member has sent about itself.
struct Profile {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  int32_t rebalance_timeout_ms = 0;
  int32_t topology_epoch = 0;
  std::string process;
  std::optional<Endpoint> endpoint;
  Tags tags;
  friend bool operator==(const Profile&, const Profile&) = default;
};

// The tasks that a member owns. The fields have the same meaning as in coordinator::Holding.
struct Holding {
  using Since = std::map<Task, Epoch>;
  Epoch epoch = kJoinEpoch;
  Epoch previous_epoch = kLeaveEpoch;
  Since assigned;
  Since revoking;
  bool waits = false;
  std::optional<Epoch> since(const Task& task) const;  // none: the task is neither assigned nor being revoked
  friend bool operator==(const Holding&, const Holding&) = default;
};
Tasks tasks_of(const Holding::Since& held);

// Each part has a record of its own, and is null without one. Copies share the parts.
struct Member {
  std::string id;
  std::shared_ptr<const Profile> stored_profile;
  std::shared_ptr<const Tasks> stored_target;
  std::shared_ptr<const Holding> stored_holding;

  // These return an empty value for a missing part.
  const Profile& profile() const;
  const Tasks& target() const;
  const Holding& holding() const;

  bool has_tasks_to_revoke() const;  // includes assigned tasks that are no longer in its target
};

// The changelog offsets that a member has reported for its local state, or null before a report. They are not logged.
struct Progress {
  std::shared_ptr<const TaskOffsets> offsets;
  std::shared_ptr<const TaskOffsets> end_offsets;
};

template <class Value>
const Value& or_default(const Value* value) {
  static const Value kDefault{};
  return value != nullptr ? *value : kDefault;
}

}  // namespace millrace::coordinator::streams
