#pragma once

#include <map>
#include <optional>
#include <vector>

#include "broker/metadata/placement/placement.h"
#include "broker/metadata/state/decisions.h"
#include "broker/metadata/state/replica_index.h"

namespace millrace::metadata {

// Counts the new partitions of one command against kMaxPartitions and kMaxBrokerReplicas. Internal topics, restores and
// moves do not ask it, so that a full cluster can still coordinate groups, get its data back and drain a broker.
class PartitionLimits {
 public:
  PartitionLimits(const ClusterImage& image, const DecisionContext& context);

  // Fails with policy_violation, and counts nothing, if the partitions do not fit.
  Status admit(const std::vector<Replicas>& partitions);

 private:
  const ReplicaIndex& index() const { return own_index_ ? *own_index_ : *context_.index; }

  const DecisionContext& context_;
  const int64_t partitions_max_, replicas_max_;
  std::optional<ReplicaIndex> own_index_;  // if the context has none
  int64_t added_partitions_ = 0;
  std::map<BrokerId, int64_t> added_replicas_;
};

// Like pressures_of(), but a broker also counts as full if a replica of each new partition could exceed its limit, as
// long as that leaves `factor` brokers.
planner::Pressures pressures_for(const ClusterImage& image, const DecisionContext& context, int64_t new_partitions,
                                 int32_t factor);

}  // namespace millrace::metadata
