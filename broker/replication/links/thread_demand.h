#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "broker/base/clock.h"

namespace millrace::replication {

// Decides how many replication threads the load needs. Each further thread makes the messages smaller, which costs CPU
// time. The number doubles while a thread stays busy, and halves after a minute in which two threads' work would have
// fitted into one.
class ThreadDemand {
 public:
  static constexpr Duration kInterval = std::chrono::milliseconds(500);
  static constexpr Duration kShrinkAfter = std::chrono::minutes(1);
  static constexpr double kBusy = 0.7, kIdle = 0.3;

  explicit ThreadDemand(size_t threads_max) : max_(threads_max) {}

  // Call after each kInterval with the share of it in which the busiest thread has worked.
  size_t observe(double utilization) {
    idle_for_ = utilization < kIdle ? idle_for_ + kInterval : Duration::zero();
    const bool was_busy = std::exchange(is_busy_, utilization > kBusy);  // once may be a single slow write
    if (was_busy && is_busy_) threads_ = std::min(2 * threads_, max_);
    if (idle_for_ >= kShrinkAfter) {
      threads_ = (threads_ + 1) / 2;
      idle_for_ = Duration::zero();
    }
    return threads_;
  }

 private:
  const size_t max_;
  size_t threads_ = 1;
  Duration idle_for_{};
  bool is_busy_ = false;
};

}  // namespace millrace::replication
