#pragma once

#include "broker/backup/partition_plan.h"

namespace millrace::backup {

// A deleted key must leave the backup within max.compaction.lag.ms plus the backup's retention. Compaction takes half
// of that lag, the search for stale archives an eighth, and the distance of the anchors another eighth. The last
// quarter is left for the cleaner, uploads and deletions.

inline constexpr int64_t kAnchorsPerRetentionMin = 8, kAnchorsPerRetentionMax = 64;

// The time between two anchors, by which the deletion of objects can follow their expiry.
int64_t anchor_distance_ms(const Context& context);

// Finds the archives that have records which compaction has removed from their logs, so that a deleted key also leaves
// the backup. Each partition is due once in a period. The periods follow the clock, so that a new leader continues
// them.
class Erasure {
 public:
  explicit Erasure(const Context& context) : context_(context) {}

  // Call it with all plans of a round after their upload. Returns the one that has waited longest, or null.
  Task<PartitionPlan*> find_stale(std::vector<PartitionPlan>& plans, Timestamp time);
  void note_checked(const PartitionId& id, Timestamp time) { checked_at_[id] = time; }

 private:
  int64_t period_ms(const Uuid& topic) const;

  const Context& context_;
  std::map<PartitionId, Timestamp> checked_at_;  // for the compacted partitions of the last round
};

}  // namespace millrace::backup
