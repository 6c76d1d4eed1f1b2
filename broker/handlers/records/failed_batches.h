#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>

#include "broker/base/errc.h"
#include "broker/base/strong_id.h"
#include "broker/protocol/batch_header.h"
#include "broker/protocol/error_code.h"
#include "broker/replication/partition_types.h"

namespace millrace::server {

// For one connection: the latest failed batch of each idempotent producer in each partition.
//
// A producer sends its batches in order. After an error or the loss of a connection, it waits for the responses in
// flight, and begins again with its earliest batch. A later batch than the failed one was therefore sent behind it, and
// any other is the producer's earliest. Only for the connection's loop.
class FailedBatches {
 public:
  struct Key {
    uint64_t topic = 0;  // a hash of the name or ID in the request
    int32_t partition = 0;
    int64_t producer = 0;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  // Whether the producer may send a batch again after this error, or else continue in the same epoch.
  static bool holds_back(protocol::ErrorCode code);

  replication::SendOrder order_of(const Key& key, const protocol::BatchHeader& batch) const;
  void note_appended(const Key& key) { failed_.erase(key); }
  // `leader_epoch` is that of the partition, or 0 if this broker does not have it.
  void note_refused(const Key& key, const protocol::BatchHeader& batch, protocol::ErrorCode code,
                    LeaderEpoch leader_epoch);
  // For a batch that was appended, but not committed. The batches behind it may have been refused already.
  void note_uncommitted(const Key& key, const protocol::BatchHeader& batch, protocol::ErrorCode code);
  size_t size() const { return failed_.size(); }

 private:
  struct Failed {
    ProducerEpoch epoch;
    Sequence sequence;
    Errc reason;
    LeaderEpoch leader_epoch;
  };

  std::map<Key, Failed> failed_;
};

}  // namespace millrace::server
