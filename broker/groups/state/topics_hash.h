#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

// Returns the FNV-1a hash of the IDs and partition counts of the topics that exist. Groups store this hash, so a change
// to the function makes every group rebalance once.
inline int64_t hash_of(const TopicNames& topics, const ClusterView& cluster) {
  constexpr uint64_t kBasis = 0xcbf29ce484222325;
  uint64_t hash = kBasis;
  const auto add = [&](uint64_t value) { hash = (hash ^ value) * 0x100000001b3; };
  for (const std::string& name : topics) {
    const std::optional<TopicShape> shape = cluster.find_topic(name);
    if (!shape) continue;
    for (const std::byte byte : shape->id.bytes) add(static_cast<uint64_t>(byte));
    add(static_cast<uint64_t>(shape->partitions));
  }
  return static_cast<int64_t>(hash ^ kBasis);  // 0 without topics, as in a new group
}

}  // namespace millrace::coordinator
