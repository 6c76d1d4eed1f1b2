#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"

namespace millrace::metadata {

// The size and the smoothed client traffic of a partition, from a heartbeat of its leader.
struct PartitionLoad {
  Uuid topic;
  PartitionIndex partition;
  uint64_t size_bytes = 0;     // without uploaded segments, which a move does not copy and a full disk drops
  uint64_t written_bytes = 0;  // per second
  uint64_t read_bytes = 0;
  uint32_t writes = 0;  // per minute
  uint32_t reads = 0;
  uint32_t measured_seconds = 0;  // for how long this leader has measured it, up to kMeasuredFullySeconds

  friend bool operator==(const PartitionLoad&, const PartitionLoad&) = default;
};
inline constexpr uint32_t kMeasuredFullySeconds = 60;
inline constexpr size_t kPartitionLoadsPerHeartbeatMax = 1'000;

}  // namespace millrace::metadata
