#pragma once

#include <cstddef>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"

namespace millrace::metadata {

// The end of a replica's log, reported for partitions that seek the longest log (PartitionImage::seeks_longest_log()).
struct LogEnd {
  Uuid topic;
  PartitionIndex partition;
  LeaderEpoch leader_epoch;  // epoch of the state without a leader; no replica appends in it
  LeaderEpoch last_epoch;    // epoch of the newest record
  Offset end;
  friend bool operator==(const LogEnd&, const LogEnd&) = default;
};
inline constexpr size_t kLogEndsPerHeartbeatMax = 100'000;  // 4 MB; the next heartbeat has the following ones

}  // namespace millrace::metadata
