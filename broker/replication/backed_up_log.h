#pragma once

#include <atomic>
#include <vector>

#include "broker/base/result.h"
#include "broker/metadata/image/tiers.h"
#include "broker/replication/partition_access.h"
#include "broker/storage/log/tier_types.h"

namespace millrace::replication {

class TieredLog;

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

// What backups and restores mean for one replica: which records a restore point takes, which tombstones compaction must
// keep for the archive, and when a download may replace the log. Each partition has one, Partition::backup(). See
// docs/internals/backup.md.
class BackedUpLog {
 public:
  BackedUpLog(Partition& partition, const TieredLog& tier) : partition_(partition), tier_(tier) {}

  // These calls are thread-safe, and take the partition's mutex. They fail unless this broker is the leader in `epoch`.

  // Fails with would_block while the high watermark may be below that of the previous leader.
  Result<Capture> capture(LeaderEpoch epoch, Offset from, size_t segments_max);
  // Whether the log still has the records that the mark was taken of, or has deleted them.
  Result<bool> continues(LeaderEpoch epoch, const storage::LogMark& mark);
  // Compaction keeps the tombstones and markers from this offset on, as it does for a follower that lacks them.
  void set_archived(LeaderEpoch epoch, Offset end);

  // Empties a log that is being restored, as Log::skip_to() does. The caller then writes the checkpoints.
  Status begin_download(LeaderEpoch epoch, Offset start, Offset at, const storage::LogHistory& history);
  Status append_downloaded(LeaderEpoch epoch, const Bytes& batches);
  Result<bool> flush_downloaded(LeaderEpoch epoch);  // begins a flush, or returns true if none is needed

  // A new leader of a restored or promoted log aborts the inherited transactions, and forgets their producers. That
  // fails on a full disk. The log must then take no batch, which it could mistake for a duplicate. Both are
  // thread-safe.
  Status check_producers() const;
  bool retry_inherited();  // takes the mutex; returns whether there are still some

  // The partition makes the remaining calls while it holds its mutex.

  void begin_leading() REQUIRES(partition_.mutex());  // before the first append of a leader epoch
  Offset archived_to() const REQUIRES(partition_.mutex()) { return archived_to_; }  // see set_archived()

 private:
  void take_inherited() REQUIRES(partition_.mutex());  // as the new leader of a restored or undeleted partition
  Status check_downloading(LeaderEpoch epoch) const REQUIRES(partition_.mutex());

  PartitionAccess partition_;
  const TieredLog& tier_;
  std::atomic<bool> has_inherited_producers_{false};  // changes under the mutex
  Offset archived_to_ GUARDED_BY(partition_.mutex()){0};
  Offset led_from_ GUARDED_BY(partition_.mutex()){0};  // the log end when this replica began to lead
};

}  // namespace millrace::replication
