#pragma once

#include "broker/backup/point.h"
#include "broker/groups/state/pending_offsets.h"
#include "broker/groups/state/share_groups.h"

namespace millrace::backup {

// Reduces a partition of __consumer_offsets to its committed offsets and the progress of share groups. The members of
// groups and the offsets of open transactions belong to clients that the restored cluster has never seen.
class GroupOffsets {
 public:
  Status add(const Bytes& batches);
  // Returns a log that begins at offset 0. Offsets count as committed at `now`, and none is beyond its partition.
  // Leaders themselves cut share partitions to their logs.
  std::vector<Bytes> batches(const Point& point, Timestamp now) const;

 private:
  std::map<coordinator::OffsetPlace, coordinator::CommittedOffset> offsets_;
  coordinator::ShareGroups shares_;
};

}  // namespace millrace::backup
