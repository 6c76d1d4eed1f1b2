#pragma once

#include <vector>

#include "broker/base/result.h"
#include "broker/metadata/image/tiers.h"
#include "broker/storage/log/tier_types.h"

namespace millrace::replication {

// The committed records of a partition at one moment.
struct Capture {
  Offset log_start;
  metadata::RemoteLogPointer remote;  // null unless it has records from the log start on
  Offset high_watermark;
  Offset from;  // the requested offset, or a later one if its records are deleted or tiered
  std::vector<storage::SealedRange> ranges{};
  storage::LogMark mark{};  // at their end, if there are any
  uint64_t local_bytes = 0;
  bool is_tiered = false;
  bool is_compacted = false;
};

// The calls that backups and restores make on a partition. They fail unless this broker leads it in `epoch`.
class BackedUpLog {
 public:
  virtual ~BackedUpLog() = default;

  // Fails with would_block while the high watermark may be below that of the previous leader.
  virtual Result<Capture> capture(LeaderEpoch epoch, Offset from, size_t segments_max) = 0;
  // Whether the log still has the records that the mark was taken of, or has deleted them.
  virtual Result<bool> continues(LeaderEpoch epoch, const storage::LogMark& mark) = 0;
  // Call it if a captured batch is corrupt. If the log's own is, too, it is repaired from another replica.
  virtual void check_batch(LeaderEpoch epoch, Offset at) = 0;
  // Compaction keeps the tombstones and markers from this offset on, as it does for a follower that lacks them.
  virtual void set_archived(LeaderEpoch epoch, Offset end) = 0;

  // Empties a log that is being restored, as Log::skip_to() does. The caller then writes the checkpoints.
  virtual Status begin_download(LeaderEpoch epoch, Offset start, Offset at, const storage::LogHistory& history) = 0;
  virtual Status append_downloaded(LeaderEpoch epoch, const Bytes& batches) = 0;
  virtual Result<bool> flush_downloaded(LeaderEpoch epoch) = 0;  // begins a flush, or returns true if none is needed
};

}  // namespace millrace::replication
