#pragma once

#include <vector>

#include "broker/base/result.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/state/partition_rules.h"

namespace millrace::metadata {

// Returns the replicas that the partition had before its current reassignment.
std::vector<BrokerId> replicas_before(const PartitionImage& partition);

// Starts the reassignment of `now` to `target` (KIP-455). The new replicas are those of the target, in its order,
// followed by those that are removed once all new ones are in sync. Replicas that an earlier reassignment was adding
// and the target lacks are removed at once. If such a replica is in sync, it counts as both added and removed, and
// stays until enough others are in sync. Fails with invalid_replica_assignment if no in-sync replica would be left.
Result<PartitionImage> retargeted(const PartitionImage& now, const std::vector<BrokerId>& target);

// Cancels the reassignment of `now`. Errors: no_reassignment_in_progress; invalid_replica_assignment if none of the
// original replicas is in sync.
Result<PartitionImage> cancelled(const PartitionImage& now);

}  // namespace millrace::metadata
