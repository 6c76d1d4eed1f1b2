#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

using Replicas = std::vector<BrokerId>;  // of one partition; preferred leader first

// Places the `count` partitions after `existing` on brokers that are alive, not shutting down and not being
// decommissioned.
// - If these are too few, the last replicas of each partition go to unavailable brokers, as in Kafka, so that a
//   restarting broker does not prevent the creation of topics.
// - The replicas of a partition use as many racks as possible.
// - With racks of equal size, or without racks, the numbers of leaders and of replicas of this topic differ by at most
//   one between brokers. With unequal racks, racks get replicas in proportion to their size as far as the previous rule
//   allows, and the brokers of a rack get equally many.
// - Each round uses another order of brokers, so that the partitions of a failed leader spread over all others.
// - `seed` (from the topic) selects the first broker, so that topics with one partition do not all start on the same
//   one.
//
// Fails with invalid_replication_factor if there are fewer brokers than that, or if none is alive.
Result<std::vector<Replicas>> place_partitions(const ClusterImage& image, const std::vector<PartitionImage>& existing,
                                               int32_t count, int32_t replication_factor, uint64_t seed);

// Returns a new partition on `replicas`, of which at least one must be unfenced. The unfenced ones are in sync, and the
// first of them leads.
PartitionImage new_partition(const ClusterImage& image, Replicas replicas, Timestamp now_ms);

}  // namespace millrace::metadata
