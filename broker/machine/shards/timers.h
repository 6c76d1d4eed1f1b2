#pragma once

#include <functional>

#include "broker/base/clock.h"

namespace millrace::machine {

// The timer that coordinators need. PartitionHost implements it.
class Timers {
 public:
  virtual ~Timers() = default;
  // Runs `task` once, at or after `at` by the coordinator's clock, on any thread, never within this call. Drops it when
  // the broker stops. Any thread.
  virtual void run_at(TimePoint at, std::function<void()> task) = 0;
};

}  // namespace millrace::machine
