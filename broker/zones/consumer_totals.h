#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/zones/zone_metrics.h"

namespace millrace::zones {

// A bounded table of the bytes of groups, and of client IDs without a known group. Not thread-safe.
class ConsumerTotals {
 public:
  // Client IDs are often random, so they must not take the rows of groups.
  static constexpr size_t kGroupsMax = 1000, kClientsMax = 100;
  static constexpr std::chrono::hours kIdleMax{1};

  void add(const std::string& group, const std::string& client_id, const ZoneBytes& bytes, TimePoint now);
  void expire(TimePoint now);  // removes the rows that have not grown for kIdleMax
  std::vector<ConsumerRow> rows() const;

 private:
  struct Total {
    ZoneBytes bytes{};
    TimePoint grown_at{};
  };
  std::map<std::string, Total> groups_;
  std::map<std::string, Total> clients_;
  Total others_;
};

}  // namespace millrace::zones
