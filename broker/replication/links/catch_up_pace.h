#pragma once

#include <chrono>
#include <cstddef>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"

namespace millrace::replication {

// Estimates the 99th percentile of the time that one follower takes to acknowledge new records. Not thread-safe.
class UsualRoundTrip {
 public:
  static constexpr Duration kMargin = std::chrono::milliseconds(1);

  void learn(Duration round_trip);
  bool is_known() const { return seconds_ > 0; }
  // 0 up to the estimate plus kMargin; otherwise the multiple of that limit. One acknowledgement after a stall stands
  // for all records that have waited.
  double lateness(Duration round_trip) const;

 private:
  double seconds_ = 0;
};

// Slows down the replicas that catch up from this broker while they delay its new records. The rate begins at a
// minimum. It halves after a period with too many late acknowledgements, and grows after other periods. No rate applies
// while the broker replicates no new records. Thread-safe.
class CatchUpPace {
 public:
  static constexpr Duration kPeriod = std::chrono::milliseconds(100);
  static constexpr Duration kIdleAfter = std::chrono::seconds(1);  // for new records, and for catching up
  // A delay that lasts this long at the minimum has another cause, such as more load, or cannot be avoided.
  static constexpr Duration kRelearnAfter = std::chrono::seconds(10);
  static constexpr double kLateShareMax = 0.02, kGrowth = 1.1;

  explicit CatchUpPace(double bytes_per_second_min) : rate_min_(bytes_per_second_min), rate_(bytes_per_second_min) {}
  void set_minimum(double bytes_per_second) EXCLUDES(mutex_);

  // Call when a follower acknowledges new records. `usual` learns while no replica catches up, and after
  // kRelearnAfter.
  void observe(TimePoint now, Duration round_trip, UsualRoundTrip& usual) EXCLUDES(mutex_);
  // How long the caller must wait before it sends again; zero: not at all.
  Duration pause(TimePoint now) EXCLUDES(mutex_);
  // A large message delays the new records behind it. Returns a size that fits the rate, at most `bytes_max`.
  size_t message_bytes(TimePoint now, size_t bytes_max) EXCLUDES(mutex_);
  void spend(TimePoint now, size_t bytes) EXCLUDES(mutex_);

 private:
  struct Period {
    TimePoint end{};
    int round_trips = 0;
    double late = 0;
    bool has_paused = false;  // a rate that limits nothing must not grow
  };

  Mutex mutex_;  // a leaf lock: no other lock is taken under it
  double rate_min_ GUARDED_BY(mutex_);
  double rate_ GUARDED_BY(mutex_);
  TimePoint free_at_ GUARDED_BY(mutex_){};
  TimePoint replicates_until_ GUARDED_BY(mutex_){};
  TimePoint catches_up_until_ GUARDED_BY(mutex_){};
  TimePoint relearns_at_ GUARDED_BY(mutex_){};
  Period period_ GUARDED_BY(mutex_);
};

}  // namespace millrace::replication
