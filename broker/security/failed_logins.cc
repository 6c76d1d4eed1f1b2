#include "broker/security/failed_logins.h"

#include <algorithm>

namespace millrace::security {

void FailedLogins::add(const std::string& host) {
  if (per_second_ == 0) return;
  const TimePoint now = clock_.now();
  MutexLock lock(mutex_);
  if (now >= next_sweep_) {
    std::erase_if(paid_at_, [&](const auto& one) { return one.second <= now; });
    next_sweep_ = now + kFreeDebt;
  }
  if (paid_at_.size() >= kAddressesMax && !paid_at_.contains(host)) return;
  TimePoint& paid = paid_at_[host];
  paid = std::min(std::max(paid, now) + Duration(std::chrono::seconds(1)) / per_second_, now + kDebtMax);
}

Duration FailedLogins::penalty_of(const std::string& host) const {
  MutexLock lock(mutex_);
  const auto found = paid_at_.find(host);
  if (found == paid_at_.end()) return Duration::zero();
  return std::max<Duration>(found->second - clock_.now() - kFreeDebt, Duration::zero());
}

}  // namespace millrace::security
