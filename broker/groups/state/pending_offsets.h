#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/strong_id.h"
#include "broker/groups/state/offsets.h"

namespace millrace::coordinator {

// A partition for which a group has committed an offset.
struct OffsetPlace {
  std::string group;
  std::string topic;
  PartitionIndex partition;
  friend auto operator<=>(const OffsetPlace&, const OffsetPlace&) = default;
};

// Writes transactions, one at a time.
struct Producer {
  ProducerId id;
  ProducerEpoch epoch;
  friend auto operator<=>(const Producer&, const Producer&) = default;
};

struct PendingOffset : CommittedOffset {
  // The term of the transaction's coordinator when the client committed the offset; none: unknown.
  LeaderEpoch coordinator_epoch = kNoLeaderEpoch;
  // The key of its record lacks the producer's epoch. Producers of KIP-890 have a new epoch for each transaction, so
  // compaction could otherwise not remove their tombstones until delete.retention.ms has passed.
  bool repeats_key = false;
  friend bool operator==(const PendingOffset&, const PendingOffset&) = default;
};

// The offsets that clients have committed in transactions that are still open: "pending" offsets. They count once their
// transaction commits. Logged state, part of Groups. Has value semantics; not thread-safe.
class PendingOffsets {
 public:
  using OfProducer = std::map<OffsetPlace, PendingOffset>;
  using OfGroup = std::map<std::pair<std::string, PartitionIndex>, std::set<Producer>>;  // by topic and partition

  void put(const Producer& producer, const OffsetPlace& place, PendingOffset offset);
  void erase(const Producer& producer, const OffsetPlace& place);
  void erase_repeated(ProducerId producer, const OffsetPlace& place);  // those with repeats_key, of any epoch

  const std::map<Producer, OfProducer>& by_producer() const { return by_producer_; }
  const std::map<std::string, OfGroup, std::less<>>& by_group() const { return by_group_; }
  const OfGroup* of_group(std::string_view group) const;  // null if it has none
  const PendingOffset* find(const Producer&, const OffsetPlace&) const;
  const PendingOffset& at(const Producer&, const OffsetPlace&) const;  // must exist
  size_t size() const;

  friend bool operator==(const PendingOffsets&, const PendingOffsets&) = default;

 private:
  std::map<Producer, OfProducer> by_producer_;
  std::map<std::string, OfGroup, std::less<>> by_group_;  // the same places
};

}  // namespace millrace::coordinator
