#pragma once

#include <vector>

#include "broker/queues/record_source.h"

namespace millrace::queues {

// The leader epochs of the last records that a share partition has read. After an unclean election, a power loss or a
// restore, the log can have other records at the same offsets, and these must not count as finished.
//
// The stored form is two varints for each epoch: its number, and the offset from which it was read.
class EpochHistory {
 public:
  static constexpr size_t kEpochsMax = 8;

  static Result<EpochHistory> decode(BytesView bytes);
  Bytes encode() const;

  void note(LeaderEpoch epoch, Offset from);
  // Returns the offset, at most `end`, below which the log has the records that were read. Forgets the others.
  Result<Offset> truncate_to(RecordSource& log, Offset end);

 private:
  struct Entry {
    LeaderEpoch epoch;
    Offset from;
  };
  std::vector<Entry> entries_;
};

}  // namespace millrace::queues
