#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/metadata/image/tiers.h"
#include "broker/storage/log/tier_types.h"
#include "broker/storage/log_config.h"

namespace millrace::replication {

// A follower that lacks more uploaded segments than this drops its own and skips them. One that lacks fewer copies
// them, so that a rolling restart does not empty the disks of all replicas.
inline constexpr uint64_t kCopiedSegmentsMax = 16;

// The state of a tiered replica at one moment.
struct TierState {
  enum class Role : uint8_t {
    follows,
    leads,
    // It was elected, but its log lacks records that the bucket has, or has others at their offsets. That happens after
    // an unclean election or a power loss. It serves nothing until it has continued from the bucket.
    behind_bucket,
  };
  Role role = Role::follows;
  LeaderEpoch leader_epoch;
  metadata::RemoteLog remote;  // before the first commit, it is empty and has sequence 0
  Offset log_start;
  Offset local_start;
  Offset stable_to;      // the segments below it are sealed, flushed and below the last stable offset
  Offset uploadable_to;  // and these are due, too
  storage::TierSizes sizes;
  int64_t retention_ms = -1;  // negative: no limit
  int64_t retention_bytes = -1;
  size_t object_bytes = 0;
  std::optional<storage::LogConfig> compaction{};  // set if the topic is compacted
};

// The calls that tiered storage makes on a partition. They fail with not_leader if it is not tiered or was closed.
class TieredLog {
 public:
  virtual ~TieredLog() = default;

  virtual metadata::RemoteLogPointer remote_log() const = 0;  // null before the first commit
  virtual Result<TierState> tier_state() = 0;
  // Seals an old active segment, and applies local retention. Evicts at least `bytes` if that much is uploaded, and
  // nothing without `bytes`. The caller removes the files that are added to `removed`, also after an error.
  virtual Status maintain_tier(std::optional<uint64_t> bytes, std::vector<std::string>& removed) = 0;

  // The following calls fail with not_leader unless the replica still has the role and the epoch of `state`.
  virtual Result<storage::SealedRange> next_upload(const TierState& state, Offset from) = 0;
  virtual void note_unreadable(const TierState& state, Offset at) = 0;  // the batch at this offset is corrupt
  // Replaces the log by an empty one at the end of the remote log, and ends the transactions that are open there. The
  // caller then writes the checkpoints, as after a truncation, and calls resume_leading().
  virtual Status continue_from_bucket(const TierState& state, const storage::LogHistory& history,
                                      const std::vector<storage::AbortedTransaction>& aborted) = 0;
  virtual Status resume_leading(const TierState& state) = 0;
};

}  // namespace millrace::replication
