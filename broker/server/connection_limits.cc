#include "broker/server/connection_limits.h"

#include <algorithm>

namespace millrace::server {

ConnectionLimits::ConnectionLimits(const Clock& clock, const ServerConfig& config)
    : clock_(clock), by_files_(config.connections_by_files), window_(config.quota_window) {
  set(config);
}

void ConnectionLimits::set(const ServerConfig& config) {
  MutexLock lock(mutex_);
  connections_max_ = config.connections_max;
  per_address_max_ = config.connections_per_ip_max;
  overrides_ = config.connections_by_address;
  if (config.connection_rate_max == INT32_MAX) return rate_.reset();
  // With a rate of 0, no administrator could connect to raise it.
  const double rate = std::max(config.connection_rate_max, 1);
  const BucketLimits limits{.rate = rate, .burst = rate * window_.burst_seconds()};
  if (rate_) return rate_->set_limits(limits);
  rate_.emplace(clock_, limits, waits_);
}

ConnectionLimits::Admission ConnectionLimits::add(const std::string& host) {
  MutexLock lock(mutex_);
  if (connections_ >= connections_max_) return {"max.connections is reached"};
  if (connections_max_ == INT32_MAX && connections_ >= by_files_) {
    return {"the limit of open files allows no more connections: raise it (ulimit -Hn, LimitNOFILE=)"};
  }
  const auto found = by_address_.find(host);
  const int32_t count = found == by_address_.end() ? 0 : found->second;
  if (const auto own = overrides_.find(host); own != overrides_.end()) {
    if (count >= own->second) return {"the limit in max.connections.per.ip.overrides is reached"};
  } else if (count >= per_address_max_) {
    return {"max.connections.per.ip is reached"};
  }
  Admission admission;
  if (rate_) {
    const QuotaBucket::State state = rate_->state();
    if (std::chrono::duration<double>((1 - state.tokens) / state.rate) > kWaitMax) {
      return {"too many connections wait for max.connection.creation.rate"};
    }
    rate_->take(1);
    admission.wait = rate_->throttle();
  }
  ++connections_;
  ++by_address_[host];
  return admission;
}

void ConnectionLimits::remove(const std::string& host) {
  MutexLock lock(mutex_);
  --connections_;
  const auto found = by_address_.find(host);
  if (--found->second == 0) by_address_.erase(found);
}

}  // namespace millrace::server
