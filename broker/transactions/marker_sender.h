#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/strong_id.h"
#include "broker/protocol/end_marker.h"

namespace millrace::transactions {

// Tells the leaders of a transaction's partitions how it ended. MarkerQueue implements it. Thread-safe.
class MarkerSender {
 public:
  virtual ~MarkerSender() = default;
  // Tries again until each partition has a replicated marker or is deleted, and then calls `done` once, on any thread,
  // possibly before this call returns. Gives up without a call once `is_wanted` returns false: another coordinator then
  // sends the markers. Neither function blocks. `partitions` has each partition once. Partitions of __consumer_offsets
  // get no marker; their group coordinators end the transaction instead.
  virtual void send(protocol::TransactionEnd end, std::vector<std::pair<std::string, PartitionIndex>> partitions,
                    std::function<bool()> is_wanted, std::function<void()> done) = 0;
};

}  // namespace millrace::transactions
