#pragma once

#include <algorithm>
#include <string_view>

#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/image/tiers.h"

// New replicas skip the records in the bucket, so a replica that a move removes may have the only other copy. The
// controller therefore completes such a move only when the partition's leader has listed the objects and confirms it.
// See docs/internals/tiered-storage.md#moves.
namespace millrace::metadata {

// A broker that confirms moves registers with this feature. It has only level 0, so it cannot be finalized.
inline constexpr std::string_view kConfirmsMoves = "millrace.confirms.moves";

// A leader of an earlier release would never confirm, so a partition with such a replica moves without a check.
inline bool needs_confirmation(const ClusterImage& image, const PartitionImage& partition, const RemoteLog* log) {
  return log != nullptr && !log->empty() &&
         std::all_of(partition.replicas.begin(), partition.replicas.end(), [&](BrokerId id) {
           const BrokerImage* const broker = image.find_broker(id);
           return broker == nullptr || broker->features.contains(kConfirmsMoves);
         });
}

// Whether the new replicas are in sync, and only the removal of the old ones is left.
inline bool is_ready_to_remove(const PartitionImage& partition) {
  const auto has = [](const auto& ids, BrokerId id) { return std::find(ids.begin(), ids.end(), id) != ids.end(); };
  return !partition.removing.empty() && std::all_of(partition.adding.begin(), partition.adding.end(), [&](BrokerId id) {
    return has(partition.isr, id) || has(partition.removing, id);
  });
}

}  // namespace millrace::metadata
