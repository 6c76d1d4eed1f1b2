#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "broker/base/byte_source.h"
#include "broker/storage/producers/aborted_transactions.h"

namespace millrace::storage {

// What a log must know about the records before an offset in order to continue there without them.
struct LogHistory {
  std::string producers;  // a snapshot of ProducerState, without aborted transactions
  std::string epochs;     // the text form of LeaderEpochs
  friend bool operator==(const LogHistory&, const LogHistory&) = default;
};

// The batches from some offset to the end of a sealed segment. They have not been verified.
struct SealedRange {
  SourceRange file;
  Offset base;
  Offset end;
  std::vector<AbortedTransaction> aborted;  // all that overlap the range, even if their markers follow later
  LogHistory history;                       // at `end`
};

// The local bytes of a log, split at the end of the uploaded records.
struct TierSizes {
  uint64_t uploaded = 0;  // of the segments that are uploaded completely
  uint64_t rest = 0;      // of the batches that are not uploaded
  uint64_t due = 0;       // the part of `rest` that is sealed, and that remote.copy.lag.* does not delay
  Offset due_to{0};
};

// Identifies the records before an offset, so that a backup can tell whether the log still has the same ones.
struct LogMark {
  Offset end{0};
  LeaderEpoch epoch = kNoLeaderEpoch;  // of the batch before `end`, if it is known
  uint32_t crc = 0;                    // likewise

  static auto fields(auto& s) { return std::tie(s.end, s.epoch, s.crc); }
  friend bool operator==(const LogMark&, const LogMark&) = default;
};

}  // namespace millrace::storage
