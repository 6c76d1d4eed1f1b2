#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/io/event_loop.h"
#include "broker/io/file_system.h"
#include "broker/metadata/image/broker_load.h"

namespace millrace::control {

// The functions run on the loop. Choose one where a slow disk delays no client.
struct LoadMeterOptions {
  io::EventLoop* loop = nullptr;
  const Clock* clock = nullptr;
  std::function<double()> cpu_seconds;  // CPU time used by this process
  double cpus = 1;                      // number of CPUs that it may use at once
  std::function<Result<io::DiskSpace>()> disk;
};

// Measures this broker's load as an average over the last minute, or over a longer time if the loop was blocked.
// Outlives its loop.
class LoadMeter {
 public:
  static constexpr std::chrono::seconds kLookEvery{5};
  static constexpr std::chrono::seconds kWindow{60};

  explicit LoadMeter(LoadMeterOptions options);

  metadata::BrokerLoad load() const;  // any thread

 private:
  void look();

  const LoadMeterOptions options_;
  std::deque<std::pair<TimePoint, double>> samples_;  // cpu_seconds, oldest first; used on the loop
  mutable Mutex mutex_;                               // a leaf lock: no other lock is taken under it
  metadata::BrokerLoad load_ GUARDED_BY(mutex_);
};

}  // namespace millrace::control
