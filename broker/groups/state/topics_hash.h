#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

class Fnv1a {
 public:
  void add(uint64_t value) { hash_ = (hash_ ^ value) * 0x100000001b3; }
  uint64_t value() const { return hash_ ^ kBasis; }  // 0 without input

 private:
  static constexpr uint64_t kBasis = 0xcbf29ce484222325;
  uint64_t hash_ = kBasis;
};

// Returns the hash of the IDs and partition counts of the topics that exist, and optionally of their racks. It is 0
// without topics, as in a new group. Groups store this hash, so a change to the function makes every group rebalance
// once.
inline int64_t hash_of(const TopicNames& topics, const ClusterView& cluster, bool with_racks = false) {
  Fnv1a hash;
  for (const std::string& name : topics) {
    const std::optional<TopicShape> shape = cluster.find_topic(name);
    if (!shape) continue;
    for (const std::byte byte : shape->id.bytes) hash.add(static_cast<uint64_t>(byte));
    hash.add(static_cast<uint64_t>(shape->partitions));
    if (const TopicRacks* racks = with_racks ? cluster.racks_of(shape->id) : nullptr) hash.add(racks->hash);
  }
  return static_cast<int64_t>(hash.value());
}

}  // namespace millrace::coordinator
