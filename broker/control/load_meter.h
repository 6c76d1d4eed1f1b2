#pragma once

#include <chrono>
#include <deque>
#include <functional>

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
  // These may be empty.
  std::function<double()> throttled_seconds{};  // the length of all periods in which it has reached its CPU limit
  std::function<uint64_t()> received_bytes{};
  std::function<uint64_t()> sent_bytes{};
};

// Measures this broker's load as averages over the last minute and the last 15 seconds, or over a longer time if the
// loop was blocked. Outlives its loop.
class LoadMeter {
 public:
  static constexpr std::chrono::seconds kLookEvery{5};
  static constexpr std::chrono::seconds kWindow{60};
  static constexpr std::chrono::seconds kRecent{15};

  explicit LoadMeter(LoadMeterOptions options);

  metadata::BrokerLoad load() const;  // any thread

 private:
  struct Sample {
    TimePoint at;
    double cpu_seconds = 0;
    double throttled_seconds = 0;
    uint64_t received_bytes = 0;
    uint64_t sent_bytes = 0;
  };
  void look();
  double cpu_share_since(const Sample& first) const;
  metadata::UsageRates rates_since(const Sample& first) const;

  const LoadMeterOptions options_;
  std::deque<Sample> samples_;  // oldest first; used on the loop
  mutable Mutex mutex_;         // a leaf lock: no other lock is taken under it
  metadata::BrokerLoad load_ GUARDED_BY(mutex_);
};

}  // namespace millrace::control
