#pragma once

#include <cstdint>
#include <unordered_map>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/protocol/batch_header.h"

namespace millrace::replication {

// How a batch of a transaction is written; see Partition::begin_transaction().
struct TransactionWrite {
  uint64_t guard = 0;          // 0: the transaction must be open in the partition
  bool has_own_epoch = false;  // the client uses an epoch for each transaction (Produce 12, KIP-890)
};

// The producers whose first write of a transaction waits for the answer of the transaction's coordinator. The write may
// begin the transaction only if its guard is still there. Otherwise a write that was delayed until the transaction had
// ended would open another one that nothing ends (KIP-890). Not thread-safe: guarded by its Partition.
class TransactionGuards {
 public:
  static constexpr size_t kProducersMax = 10'000;  // beyond that, the oldest guard is dropped, and its write refused

  // An earlier batch counts as given up after this time.
  static constexpr Duration kWaitMax = std::chrono::seconds(30);

  // Returns the guard of the producer's waiting writes, or a number that is never used again.
  uint64_t draw(const protocol::BatchHeader& batch, TimePoint now);
  bool holds(ProducerId producer, uint64_t guard) const;
  // Whether an earlier batch of the producer waits, too. The log cannot know that a batch is missing before its first.
  bool is_too_early(const protocol::BatchHeader& batch, TimePoint now) const;
  void drop(ProducerId producer);  // the transaction has begun
  void clear();
  // Whether the guard may have been dropped although no marker came. Its write should ask the coordinator again.
  bool was_forgotten(uint64_t guard) const { return guard != 0 && guard <= forgotten_; }
  // A marker of an own epoch (KIP-890) that has the epoch of the waiting write ended the transaction before that write.
  void end(ProducerId producer, ProducerEpoch epoch, bool has_own_epoch);

 private:
  struct Guard {
    uint64_t number;
    ProducerEpoch epoch;
    Sequence first;  // the lowest one that waits
    TimePoint since;
  };
  std::unordered_map<ProducerId, Guard> guards_;
  uint64_t last_ = 0;
  uint64_t forgotten_ = 0;  // no guard up to this number is left
};

}  // namespace millrace::replication
