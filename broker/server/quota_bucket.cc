#include "broker/server/quota_bucket.h"

#include <algorithm>
#include <cmath>

namespace millrace::server {

QuotaBucket::QuotaBucket(const Clock& clock, const BucketLimits& limits, std::shared_ptr<ThrottleMetrics> totals)
    : clock_(clock),
      totals_(std::move(totals)),
      limits_(limits),
      tokens_(limits.burst),
      filled_at_(clock.now()),
      used_at_(filled_at_) {}

void QuotaBucket::refill() {
  const TimePoint now = clock_.now();
  const double seconds = std::chrono::duration<double>(now - std::exchange(filled_at_, now)).count();
  tokens_ = std::min(tokens_ + seconds * limits_.rate, limits_.burst);
}

void QuotaBucket::remove(double amount) {
  const double charged = std::max(tokens_, -limits_.carried_debt_max) - amount;
  tokens_ = std::max(std::min(tokens_, charged), -limits_.debt_max);
  used_ += amount;
  used_at_ = filled_at_;
}

void QuotaBucket::set_limits(const BucketLimits& limits) {
  MutexLock lock(mutex_);
  refill();
  if (tokens_ < 0 && limits.rate < limits_.rate) tokens_ *= limits.rate / limits_.rate;
  limits_ = limits;
}

void QuotaBucket::take(double amount) {
  MutexLock lock(mutex_);
  refill();
  remove(amount);
}

void QuotaBucket::give_back(double amount) {
  MutexLock lock(mutex_);
  tokens_ += amount;
  refill();
}

Throttle QuotaBucket::take_unless_throttled(double amount) {
  MutexLock lock(mutex_);
  refill();
  if (tokens_ >= 0) {
    remove(amount);
    return {};
  }
  // Rounded up, so that a client which has waited is not throttled again for the same debt.
  const double wanted = std::ceil(-tokens_ * 1000 / limits_.rate);
  const Throttle throttle{static_cast<int64_t>(std::min(wanted, static_cast<double>(limits_.throttle_max.count())))};
  throttled_ += throttle;
  used_at_ = filled_at_;
  totals_->count.add();
  totals_->milliseconds.add(static_cast<uint64_t>(throttle.count()));
  return throttle;
}

QuotaBucket::State QuotaBucket::state() {
  MutexLock lock(mutex_);
  refill();
  return {.rate = limits_.rate,
          .tokens = tokens_,
          .used = used_,
          .throttled = throttled_,
          .used_at = used_at_,
          .is_full = tokens_ >= limits_.burst};
}

}  // namespace millrace::server
