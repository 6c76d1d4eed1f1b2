#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/mutex.h"
#include "broker/server/quota_bucket.h"
#include "broker/server/server_config.h"

namespace millrace::server {

// Enforces the broker's limits on the number of connections and on the rate of new ones. Thread-safe.
class ConnectionLimits {
 public:
  // A connection that would wait longer for max.connection.creation.rate is refused.
  static constexpr std::chrono::seconds kWaitMax{5};

  struct Admission {
    std::string_view refusal{};  // empty: the connection is counted, and remove() must follow
    Throttle wait{};             // before its first request is read
  };

  ConnectionLimits(const Clock& clock, const ServerConfig& config);

  // Takes the limits that can change at run time. Existing connections stay.
  void set(const ServerConfig& config);
  Admission add(const std::string& host);
  void remove(const std::string& host);
  const ThrottleMetrics& waits() const { return *waits_; }

 private:
  const Clock& clock_;
  const int32_t by_files_;
  const QuotaWindow window_;
  const std::shared_ptr<ThrottleMetrics> waits_ = std::make_shared<ThrottleMetrics>();
  Mutex mutex_;  // taken before the mutex of the bucket
  int32_t connections_max_ GUARDED_BY(mutex_) = 0;
  int32_t per_address_max_ GUARDED_BY(mutex_) = 0;
  AddressLimits overrides_ GUARDED_BY(mutex_);
  std::optional<QuotaBucket> rate_ GUARDED_BY(mutex_);
  int32_t connections_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, int32_t, std::less<>> by_address_ GUARDED_BY(mutex_);
};

}  // namespace millrace::server
