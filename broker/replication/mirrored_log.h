#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/replication/partition_access.h"

namespace millrace::replication {

// The state of a leader's log at one moment, as a mirror needs it.
struct CopyState {
  LeaderEpoch leader_epoch;
  metadata::MirrorRole role{};
  PartitionOffsets offsets;
  LeaderEpoch last_epoch;  // of the last batch; kNoLeaderEpoch if unknown
  Offset inherited_end;    // the records below it were written before the topic's first epoch
  uint64_t bytes = 0;
  uint64_t uncommitted_bytes = 0;
  bool is_compacted = false;
  int64_t delete_retention_ms = 0;
};

// If the log begins with a committed batch that stands for deleted records, returns the end of that batch, and
// otherwise the log start. The log start is about to move there. Until then, consumers get nothing, because they would
// pass the batch and never see OFFSET_OUT_OF_RANGE.
Offset end_of_deleted_records(storage::Log& log, const PartitionConfig& config, Offset high_watermark);

// What a mirror does to the leader of a partition. The leader appends the batches of another log with their offsets and
// leader epochs, and replicates them like its own. Thread-safe. It has no state, and must not outlive the partition.
// See docs/internals/mirrors.md.
//
// All calls fail with not_leader unless this broker leads in `epoch`, and those that change the log unless the topic is
// a copy. The caller removes the files that are added to `removed`.
class MirroredLog {
 public:
  explicit MirroredLog(Partition& partition) : partition_(partition) {}

  Result<CopyState> state() const;
  // Whole batches from the one with `from` on, also uncommitted ones. Fails with offset_out_of_range below the local
  // start.
  Result<Bytes> read(LeaderEpoch epoch, Offset from, size_t bytes_max) const;
  Offset end_of_epoch(LeaderEpoch of_records) const;

  // The batches must continue the log. Errors: those of Log::append_as_follower().
  Status append(LeaderEpoch epoch, const Bytes& batches);
  // Appends batches without records up to `to`, because a log has no gaps. `are_deleted`: the missing records may have
  // ended transactions, and the log must be empty.
  Status fill(LeaderEpoch epoch, Offset to, LeaderEpoch epoch_if_empty, bool are_deleted);
  // Advances the log start to `to`, or as far as the records are committed.
  Status follow_start(LeaderEpoch epoch, Offset to, std::vector<std::string>& removed);

  // Truncates the log as PartitionConfig::cut_of() says, even if the records are committed. Returns whether that has
  // changed the log; the caller then writes the checkpoints.
  Result<bool> truncate(LeaderEpoch epoch);
  // Whether a truncation to `at` would remove the marker of a transaction whose records are in the bucket, or may be
  // uploaded first. Their objects state its outcome, which the source may have decided differently.
  Result<bool> would_reopen_uploaded(Offset at) const;
  // Whether all replicas, or all that are in sync, have a prefix of the leader's log.
  bool is_followed(bool by_all) const;

 private:
  Status check(LeaderEpoch epoch) const REQUIRES(partition_.mutex());
  Status check_copy(LeaderEpoch epoch) const REQUIRES(partition_.mutex());

  PartitionAccess partition_;
};

}  // namespace millrace::replication
