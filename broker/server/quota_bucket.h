#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/metrics.h"
#include "broker/base/mutex.h"

namespace millrace::server {

// The time for which a client has to pause. It fits into throttle_time_ms.
using Throttle = std::chrono::milliseconds;

// Amounts are in the unit of the quota: bytes, seconds, partitions or connections.
struct BucketLimits {
  double rate = 1;   // per second; above 0
  double burst = 1;  // an idle client saves up to this amount
  double debt_max = std::numeric_limits<double>::infinity();
  // Limits the earlier debt to which an amount is added.
  double carried_debt_max = std::numeric_limits<double>::infinity();
  Throttle throttle_max{INT32_MAX};
};

struct ThrottleMetrics {
  Counter count;
  Counter milliseconds;
};

// The allowance of the clients that share one quota: a token bucket. A request may overdraw it, so no request is too
// large for a quota. The clients then pause until the rate has paid the debt. Thread-safe.
class QuotaBucket {
 public:
  struct State {
    double rate = 0;
    double tokens = 0;  // negative: a debt
    double used = 0;    // sum of all amounts taken
    Throttle throttled{};
    TimePoint used_at{};
    bool is_full = false;
  };

  // Begins full. Counts each throttle that it returns in `totals`.
  QuotaBucket(const Clock& clock, const BucketLimits& limits, std::shared_ptr<ThrottleMetrics> totals);

  void set_limits(const BucketLimits& limits);  // a debt stays, but a lower rate does not prolong its pause
  void take(double amount);
  void give_back(double amount);
  // Returns the time until the debt is paid; zero without a debt.
  Throttle throttle() { return take_unless_throttled(0); }
  // Returns the same, and takes `amount` if that is zero.
  Throttle take_unless_throttled(double amount);
  State state();
  const Clock& clock() const { return clock_; }

 private:
  void refill() REQUIRES(mutex_);
  void remove(double amount) REQUIRES(mutex_);

  const Clock& clock_;
  const std::shared_ptr<ThrottleMetrics> totals_;
  Mutex mutex_;  // a leaf lock
  BucketLimits limits_ GUARDED_BY(mutex_);
  double tokens_ GUARDED_BY(mutex_);
  double used_ GUARDED_BY(mutex_) = 0;
  Throttle throttled_ GUARDED_BY(mutex_){};
  TimePoint filled_at_ GUARDED_BY(mutex_);
  TimePoint used_at_ GUARDED_BY(mutex_);
};

// The buckets of one connection, for its user and client id. Null: no limit.
struct ClientBuckets {
  std::shared_ptr<QuotaBucket> produced_bytes, fetched_bytes, request_time, mutations;
  mutable bool was_fetch_throttled = false;  // the latest one; used on the connection's loop
};

// Takes the seconds of its own lifetime from a client's request time. Does nothing without such a quota.
class TimeCharge {
 public:
  explicit TimeCharge(const ClientBuckets* client) : bucket_(client == nullptr ? nullptr : client->request_time) {
    if (bucket_) begun_ = bucket_->clock().now();
  }
  ~TimeCharge() {
    if (bucket_) bucket_->take(std::chrono::duration<double>(bucket_->clock().now() - begun_).count());
  }
  TimeCharge(const TimeCharge&) = delete;
  TimeCharge& operator=(const TimeCharge&) = delete;

 private:
  const std::shared_ptr<QuotaBucket> bucket_;
  TimePoint begun_{};
};

}  // namespace millrace::server
