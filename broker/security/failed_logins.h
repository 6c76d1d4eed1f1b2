#pragma once

#include <chrono>
#include <map>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"

namespace millrace::security {

// Limits the rate at which one address can guess passwords. Each failure adds to a debt that time pays off.
// Thread-safe.
class FailedLogins {
 public:
  static constexpr std::chrono::seconds kFreeDebt{5}, kDebtMax{30};
  static constexpr size_t kAddressesMax = 10'000;  // further addresses have no limit until debts are paid

  // 0: no limit.
  FailedLogins(const Clock& clock, int64_t per_second) : clock_(clock), per_second_(per_second) {}

  void add(const std::string& host);
  Duration penalty_of(const std::string& host) const;

 private:
  const Clock& clock_;
  const int64_t per_second_;
  mutable Mutex mutex_;  // a leaf
  std::map<std::string, TimePoint> paid_at_ GUARDED_BY(mutex_);
  TimePoint next_sweep_ GUARDED_BY(mutex_){};
};

}  // namespace millrace::security
