#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "broker/replication/partition.h"
#include "broker/schemas/host/registry.h"

namespace millrace::server {

struct Services;

// The part of a Produce request that validates schema IDs. It keeps the batches with IDs that this broker does not know
// until the registry has answered. For one thread.
class ProduceSchemas {
 public:
  using Place = std::pair<size_t, size_t>;  // positions of topic and partition in the request

  // Like Partition::append(), but fails with would_block if it has kept the batch.
  Result<replication::Appended> append(const Services& services, replication::Partition& partition, const Bytes& batch,
                                       const Place& place, replication::Acks acks, std::vector<int32_t>& bad,
                                       const replication::TransactionWrite* write, const replication::SendOrder& order);

  bool has_doubts() const { return !doubted_.empty(); }
  // The questions for Registry::settle().
  std::vector<schemas::Claim> take_doubts() { return std::exchange(doubts_, {}); }
  // Takes the registry's answer, and returns the kept batches to append again. From now on, append() keeps none.
  std::vector<std::pair<Place, Bytes>> release(Status settled);

 private:
  static constexpr size_t kDoubtsMax = 10'000;  // unknown schema IDs of one request

  std::vector<std::pair<Place, Bytes>> doubted_;
  std::vector<schemas::Claim> doubts_;
  std::optional<Status> settled_;  // the registry's answer to the doubts
};

}  // namespace millrace::server
