#pragma once

#include <atomic>
#include <map>
#include <optional>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"

namespace millrace::control {

// The time on which the brokers agree; see docs/internals/clocks.md. The controller compares the machines' clocks, and
// tells the others the result. In between, the monotonic clock carries it forward. Thread-safe.
//
// While only one machine's clock is wrong, earliest_ms() is not ahead of the true time, and wall_ms() is not behind it
// by more than kTolerance.
class ClusterClock final : public Clock {
 public:
  static constexpr std::chrono::milliseconds kTolerance{5'000};  // Clocks that differ by no more agree.
  static constexpr Duration kReadingLife = std::chrono::seconds(10);
  static constexpr Duration kPeerPatience = std::chrono::minutes(1);  // Then a broker goes by its own clock alone.
  static constexpr Duration kJumpPatience = std::chrono::hours(1);    // Then such a broker believes a jump.

  explicit ClusterClock(const Clock& machine) : machine_(machine) {}

  TimePoint now() const override { return machine_.now(); }
  Timestamp wall_ms() const override;
  Timestamp earliest_ms() const override;  // 0 until the time is known
  Timestamp machine_ms() const { return machine_.wall_ms(); }
  int64_t error_ms() const;  // by how much the machine's clock may be wrong

  // On the controller: takes the reading of another broker's machine, and returns the answer for that broker.
  TimeRange compare(BrokerId broker, Timestamp reading) EXCLUDES(mutex_);
  void follow(const TimeRange& answer) EXCLUDES(mutex_);
  // Call it after each `interval` while no such answer arrives.
  void review(bool has_peers, Duration interval = {}) EXCLUDES(mutex_);

 private:
  static constexpr int64_t kUnknown = INT64_MIN;
  struct Reading {
    int64_t offset = 0;
    TimePoint at;
  };

  int64_t monotonic_ms() const;
  void agree(const TimeRange& offsets) REQUIRES(mutex_);
  void publish(const TimeRange& offsets) REQUIRES(mutex_);

  // All times are kept as offsets from the monotonic clock.
  const Clock& machine_;
  std::atomic<int64_t> earliest_{kUnknown}, latest_{kUnknown};
  Mutex mutex_;  // a leaf lock, apart from logging
  std::map<BrokerId, Reading> readings_ GUARDED_BY(mutex_);
  std::optional<TimeRange> steady_ GUARDED_BY(mutex_);       // the last result, without an unconfirmed jump
  bool is_confirmed_ GUARDED_BY(mutex_) = false;             // Two clocks have agreed on steady_.
  std::optional<TimePoint> reviewed_at_ GUARDED_BY(mutex_);  // none since the last comparison
  TimePoint alone_since_ GUARDED_BY(mutex_);
  std::optional<TimePoint> jumped_at_ GUARDED_BY(mutex_);
  bool is_wrong_ GUARDED_BY(mutex_) = false;  // as last logged
};

}  // namespace millrace::control
