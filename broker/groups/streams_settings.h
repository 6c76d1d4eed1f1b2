#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/groups/consumer_config.h"

namespace millrace::coordinator::streams {

// The effective values of the configurations streams.* for one streams group (KIP-1071).
struct Settings {
  ConsumerTimes times;
  std::chrono::milliseconds initial_delay{3'000};
  int32_t standby_replicas = 0;
  int32_t size_max = INT32_MAX;
  // These have no effect on assignments. The coordinator only tells members of them.
  int32_t task_offset_interval_ms = 60'000;
  int64_t acceptable_recovery_lag = 10'000;
  std::vector<std::string> required_tags;
};

}  // namespace millrace::coordinator::streams
