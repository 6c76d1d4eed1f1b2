#pragma once

#include <vector>

#include "broker/groups/streams/topology.h"
#include "broker/protocol/messages/streams_group_heartbeat.h"

namespace millrace::coordinator::streams {

// Tells members which endpoint answers interactive queries for which partitions. The members of a process share one
// entry, because clients keep only the last entry of an endpoint.
struct Endpoints {
  std::vector<protocol::StreamsGroupHeartbeatResponse::EndpointToPartitions> entries;
  // A checksum of the entries, which is never negative. Clients only send it back. Unlike a counter in memory, it means
  // the same to the next coordinator.
  int32_t epoch = 0;
};

Endpoints find_endpoints(const Group& group, const Layout& layout);

}  // namespace millrace::coordinator::streams
