#pragma once

#include <utility>
#include <vector>

#include "broker/metadata/commands/partition_commands.h"

namespace millrace::server::handlers {

// Iterates over the controller's outcomes for partitions, to write them grouped by topic. Calls `each(name, outcome,
// new_topic)`; `new_topic` is true for the first partition of each topic.
template <class Each>
void for_each_outcome(const std::vector<std::pair<metadata::PartitionName, Status>>& outcomes, Each each) {
  const metadata::PartitionName* before = nullptr;
  for (const auto& [name, outcome] : outcomes) {
    each(name, outcome, before == nullptr || before->topic != name.topic);
    before = &name;
  }
}

}  // namespace millrace::server::handlers
