#include "broker/replication/links/catch_up_pace.h"

#include <algorithm>

namespace millrace::replication {
namespace {

using Seconds = std::chrono::duration<double>;

constexpr double kMessageSeconds = 0.002;
constexpr double kPercentile = 0.99, kStep = 0.05;
constexpr double kRoundTripSecondsMin = 1e-6;                   // the estimate changes by factors, so it must not be 0
constexpr Duration kTimerSlack = std::chrono::milliseconds(2);  // a sender that wakes this late loses none of its rate

}  // namespace

// The two steps cancel out when 1 % of the round trips exceed the estimate.
void UsualRoundTrip::learn(Duration round_trip) {
  const double seconds = Seconds(round_trip).count();
  const double factor = seconds > seconds_ ? 1 + kStep * kPercentile : 1 - kStep * (1 - kPercentile);
  seconds_ = std::max(is_known() ? seconds_ * factor : seconds, kRoundTripSecondsMin);
}

double UsualRoundTrip::lateness(Duration round_trip) const {
  const double multiple = Seconds(round_trip) / (Seconds(seconds_) + kMargin);
  return multiple > 1 ? multiple : 0;
}

void CatchUpPace::set_minimum(double bytes_per_second) {
  MutexLock lock(mutex_);
  if (rate_min_ == bytes_per_second) return;
  rate_min_ = rate_ = bytes_per_second;
  free_at_ = {};
}

void CatchUpPace::observe(TimePoint now, Duration round_trip, UsualRoundTrip& usual) {
  MutexLock lock(mutex_);
  replicates_until_ = now + kIdleAfter;
  const bool catches_up = now < catches_up_until_;
  if (!catches_up || now >= relearns_at_ || !usual.is_known()) usual.learn(round_trip);
  if (!catches_up) return;
  ++period_.round_trips;
  period_.late += usual.lateness(round_trip);
  if (now < period_.end) return;
  if (period_.late > kLateShareMax * period_.round_trips) {
    rate_ = std::max(rate_ / 2, rate_min_);
  } else if (period_.has_paused) {
    rate_ *= kGrowth;
  }
  if (rate_ > 2 * rate_min_) relearns_at_ = now + kRelearnAfter;
  period_ = {.end = now + kPeriod};
}

Duration CatchUpPace::pause(TimePoint now) {
  MutexLock lock(mutex_);
  if (now >= std::min(free_at_, replicates_until_)) return {};
  period_.has_paused = true;
  return std::min(free_at_, replicates_until_) - now;
}

size_t CatchUpPace::message_bytes(TimePoint now, size_t bytes_max) {
  MutexLock lock(mutex_);
  if (now >= replicates_until_) return bytes_max;
  return static_cast<size_t>(std::min(rate_ * kMessageSeconds, static_cast<double>(bytes_max)));
}

void CatchUpPace::spend(TimePoint now, size_t bytes) {
  MutexLock lock(mutex_);
  if (now >= catches_up_until_) {
    rate_ = rate_min_;
    relearns_at_ = now + kRelearnAfter;
    period_ = {.end = now + kPeriod};
  }
  const auto cost = std::chrono::duration_cast<Duration>(Seconds(static_cast<double>(bytes) / rate_));
  free_at_ = now < replicates_until_ ? std::max(free_at_, now - kTimerSlack) + cost : now;
  free_at_ = std::min(free_at_, now + kIdleAfter);  // no pause is longer, so later replicas would pay the rest
  catches_up_until_ = std::max(now, free_at_) + kIdleAfter;
}

}  // namespace millrace::replication
