#pragma once

#include <string_view>
#include <vector>

#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/partition_types.h"

namespace millrace::server {

// Selects the replica from which a consumer in `rack` reads instead of the leader `self` (KIP-392). Chooses among the
// in-sync `replicas` in the same rack that are alive and reachable through `listener`, and prefers the most caught-up
// one. Returns kNoBroker if the consumer should read from the leader: it is in the rack itself, or no other replica
// qualifies.
BrokerId select_replica(const metadata::ClusterImage& image, BrokerId self, std::string_view rack,
                        std::string_view listener, const std::vector<replication::ReplicaView>& replicas);

}  // namespace millrace::server
