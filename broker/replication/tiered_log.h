#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/metadata/image/tiers.h"
#include "broker/replication/partition_access.h"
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

// What tiered storage means for one replica: which of its records the bucket has, which segments it may evict, and
// when its log continues after records that only the bucket has. Each partition has one, Partition::tier(), even if its
// topic is not tiered. See docs/internals/tiered-storage.md#replicas.
class TieredLog {
 public:
  explicit TieredLog(Partition& partition) : partition_(partition) {}

  // These calls are thread-safe, and take the partition's mutex.

  metadata::RemoteLogPointer remote_log() const;  // null before the first commit
  // Takes the remote log from the cluster image. Call it before Partition::set() for the same image. The caller removes
  // the returned files.
  std::vector<std::string> set_remote_log(metadata::RemoteLogPointer remote);
  void prepare_skip(const Subscribe::Entry& entry);  // waits until the page cache has what offer_skip() reads
  // This call and the following ones fail with not_leader if the partition is not tiered or was closed.
  Result<TierState> state();
  bool is_tiered();
  Result<TierState> cached_state();  // fails with not_cached instead of waiting for the disk
  // Seals an old active segment, and applies local retention. Evicts at least `bytes` if that much is uploaded, and
  // nothing without `bytes`. The caller removes the files that are added to `removed`, also after an error.
  Status maintain(std::optional<uint64_t> bytes, std::vector<std::string>& removed);

  // The following calls also fail with not_leader unless the replica still has the role and the epoch of `state`.
  Result<storage::SealedRange> next_upload(const TierState& state, Offset from);
  void note_unreadable(const TierState& state, Offset at, const Error& cause);  // the batch at this offset is corrupt
  // Replaces the log by an empty one at the end of the remote log, and ends the transactions that are open there. The
  // caller then writes the checkpoints, as after a truncation, and calls resume_leading(). For both calls, the role in
  // `state` must be behind_bucket.
  Status continue_from_bucket(const TierState& state, const storage::LogHistory& history,
                              const std::vector<storage::AbortedTransaction>& aborted);
  Status resume_leading(const TierState& state);

  // The remaining calls are for callers that hold the partition's mutex. All but the first two require an open log.

  metadata::RemoteLogPointer remote() const REQUIRES(partition_.mutex());                   // the same as remote_log()
  bool is_behind_bucket() const REQUIRES(partition_.mutex()) { return is_behind_bucket_; }  // see TierState::Role
  // Decides whether the replica is behind the bucket. Called for each new image, unless the replica leads in its epoch.
  void compare_with_bucket() REQUIRES(partition_.mutex());
  // Returns true if the replica was behind the bucket until tiered storage was disabled.
  bool stop_waiting_if_disabled() REQUIRES(partition_.mutex());
  // Whether retention by age must keep the local segments.
  bool has_unexpired_remote_records() const REQUIRES(partition_.mutex());
  // On the leader: returns a correction if the subscribing follower should skip the records that are in the bucket.
  Result<std::optional<Correction::Entry>> offer_skip(const Subscribe::Entry& entry) REQUIRES(partition_.mutex());
  // On a follower: obeys that correction. Fails with conflict, without any change, if the skip is not safe.
  Status take_skip(const Correction::Entry& skip) REQUIRES(partition_.mutex());
  // These add the records in the bucket to what the partition has measured on the disk.
  void add_remote_backlog(Offset from, storage::Backlog& backlog) const REQUIRES(partition_.mutex());
  void add_remote_sizes(PartitionSummary& summary) const REQUIRES(partition_.mutex());

 private:
  bool has_remote() const REQUIRES(partition_.mutex());  // remote_ is set, and belongs to the configured tier
  TierState::Role role() const REQUIRES(partition_.mutex());
  Status check(const TierState* expected = nullptr) const REQUIRES(partition_.mutex());
  bool continues_remote_log() const REQUIRES(partition_.mutex());
  bool may_have_last_copy(Offset from) const REQUIRES(partition_.mutex());
  Status take_remote_start(PartitionAccess::Lock& lock, std::vector<std::string>& removed) REQUIRES(partition_.mutex());
  Status evict(Offset below, uint64_t bytes, std::vector<std::string>& removed) REQUIRES(partition_.mutex());

  PartitionAccess partition_;
  metadata::RemoteLogPointer remote_ GUARDED_BY(partition_.mutex());
  bool has_prepared_skip_ GUARDED_BY(partition_.mutex()) = false;
  uint64_t uploaded_bytes_ GUARDED_BY(partition_.mutex()) = 0;  // from the last state()
  bool is_behind_bucket_ GUARDED_BY(partition_.mutex()) = false;
  bool awaits_resume_ GUARDED_BY(partition_.mutex()) = false;  // between continue_from_bucket() and resume_leading()
};

}  // namespace millrace::replication
