#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/protocol/error_code.h"

namespace millrace::server {

// Asks the coordinator of a transaction before the transaction's first write to a partition, so that a late write
// cannot open a transaction that nothing ends (KIP-890). Thread-safe.
class TransactionGate {
 public:
  struct Entry {
    std::string transactional_id;
    ProducerId producer = kNoProducerId;
    ProducerEpoch epoch = kNoProducerEpoch;
    // Adds the partitions to the transaction. Otherwise verifies that the client has added them. True for Produce 12
    // and TxnOffsetCommit 5 and later.
    bool joins = false;
    std::vector<std::pair<std::string, PartitionIndex>> partitions;
    // A coordinator that knows one of these topics by another id would send its marker to the wrong topic.
    std::map<std::string, Uuid> topic_ids{};
  };
  // One code for each partition, in their order: `none` if the write may go on, otherwise the code for the client.
  using Done = std::function<void(std::vector<protocol::ErrorCode>)>;

  virtual ~TransactionGate() = default;
  // Calls `done` once, on any thread, within the gate's own time limit.
  virtual void enter(Entry entry, Done done) = 0;
};

}  // namespace millrace::server
