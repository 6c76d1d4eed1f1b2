#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/handlers/rights.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/protocol/error_code.h"
#include "broker/replication/partition.h"
#include "broker/server/handler.h"

namespace millrace::server {

// The partition for a request, or the error for the client.
struct PartitionLookup {
  std::shared_ptr<replication::Partition> partition;  // null: see `error`
  protocol::ErrorCode error = protocol::ErrorCode::none;
};

// Finds a partition by topic id if `topic_id` is not zero, otherwise by name. Errors: unknown topic or partition (3, or
// 100 by id), another broker leads it (6), its log is not open (56). Reads the image only if the partition is not here.
PartitionLookup find_partition(const Services& services, std::string_view topic, const Uuid& topic_id,
                               PartitionIndex partition);

// The same for a client, which gets topic_authorization_failed without the right, whether the topic exists or not. Only
// an unknown id has its usual error, because ids are no secret.
PartitionLookup find_partition(const Services& services, const Access& access, Operation operation,
                               std::string_view topic, const Uuid& topic_id, PartitionIndex partition);

// The leader according to the image, for a client that used the wrong broker (KIP-951).
struct LeaderHint {
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
};
LeaderHint leader_hint(const metadata::ClusterImage& image, std::string_view topic, const Uuid& topic_id,
                       PartitionIndex partition);

}  // namespace millrace::server
