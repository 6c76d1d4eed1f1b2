#pragma once

#include <memory>
#include <vector>

#include "broker/protocol/messages/list_offsets.h"
#include "broker/replication/partition.h"
#include "broker/server/reply.h"
#include "broker/server/services.h"
#include "broker/tiering/time_search.h"

namespace millrace::server {

// The partitions of a ListOffsets request whose answers may be in the bucket.
class RemoteSearches {
 public:
  struct Search {
    size_t topic = 0;  // positions in the response
    size_t partition = 0;
    tiering::TimeSearch query{};
  };

  // Call it after the local log has been searched, so that an eviction in between hides no record. Without `time`, the
  // record with the largest timestamp is sought, and `local_max` is that of the local log. Error: io if this broker
  // cannot search the bucket.
  Status add_if_needed(const Services& services, const replication::Partition& partition, Search place,
                       std::optional<Timestamp> time, Timestamp local_max);
  // Sends the response, after it has corrected the answers of the local logs. `timeout_ms` is 0 if the request has
  // none.
  void finish(Services& services, io::EventLoop& loop, int64_t timeout_ms, protocol::ListOffsetsResponse response,
              Reply<protocol::ListOffsetsResponse> reply);

 private:
  std::vector<Search> searches_;
};

}  // namespace millrace::server
