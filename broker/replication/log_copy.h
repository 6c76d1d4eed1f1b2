#pragma once

#include <optional>

#include "broker/base/bytes.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::replication {

// Knows whether a replica that is not in sync can continue the log that it has.
//
// Compaction keeps tombstones and ends of transactions until every replica has them. That does not protect a log from
// before the replica was moved away, or a copy that was begun at another leader, whose compaction may lag behind. Such
// a log is unprotected. Both a new leader and the removal of a replica raise the leader epoch.
class LogCopy {
 public:
  void begin(LeaderEpoch epoch) { reset(epoch); }  // the log is empty
  void lose_track() { reset(kNoLeaderEpoch); }     // the log has records, and is unprotected in every epoch
  void end() { reset(std::nullopt); }              // the replica is in sync
  bool has_begun() const { return began_in_.has_value(); }

  // Whether the replica must copy a log that is not empty from its start.
  bool must_start_over(const metadata::PartitionImage& state, BrokerId self) const {
    return has_met_gap_ && is_unprotected(state, self);
  }
  // Whether `batches` may continue a log that is not empty. An unprotected log can continue until an offset has no
  // record, because that record may have been a tombstone. The topic's policy may have changed since.
  bool may_append(const metadata::PartitionImage& state, BrokerId self, BytesView batches);

 private:
  void reset(std::optional<LeaderEpoch> began_in) {
    began_in_ = began_in;
    has_met_gap_ = false;
  }
  bool is_unprotected(const metadata::PartitionImage& state, BrokerId self) const;

  std::optional<LeaderEpoch> began_in_;
  bool has_met_gap_ = false;
};

}  // namespace millrace::replication
