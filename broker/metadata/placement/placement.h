#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/planner/new_partitions.h"

namespace millrace::metadata {

using planner::Replicas;

// Places the `count` partitions after `existing` on brokers that are alive, not shutting down and not being
// decommissioned; see planner::place_new_partitions(). If these are too few, the last replicas of each partition go to
// unavailable brokers, as in Kafka, so that a restarting broker does not prevent the creation of topics.
//
// Fails with invalid_replication_factor if there are fewer brokers than that, or if none is alive.
Result<std::vector<Replicas>> place_partitions(const ClusterImage& image, const std::vector<PartitionImage>& existing,
                                               int32_t count, int32_t replication_factor, uint64_t seed,
                                               const planner::Pressures& pressures = {});

// Returns a new partition on `replicas`, of which at least one must be unfenced. The unfenced ones are in sync, and the
// first of them leads.
PartitionImage new_partition(const ClusterImage& image, Replicas replicas, Timestamp now_ms);

}  // namespace millrace::metadata
