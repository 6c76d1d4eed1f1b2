#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/result.h"

namespace millrace::lag {

// A metric of the brokers, which has the same name as an external metric.
struct Measure {
  std::string_view name;
  bool is_sum;  // otherwise the largest value of all partitions counts
};
inline constexpr std::array<Measure, 3> kMeasures{
    {{"millrace_group_lag_records", true}, {"millrace_group_lag_bytes", true}, {"millrace_group_lag_seconds", false}}};

// The lag of consumer groups in one broker's /metrics, by group and topic. It reads the page in pieces of any size and
// keeps nothing else of it.
class LagPage {
 public:
  static constexpr size_t kLineBytesMax = 128u << 10;
  static constexpr size_t kKeptBytesMax = 4u << 20;

  // Errors: malformed, overloaded.
  Status read(std::string_view piece);

  // `measure` is an index of kMeasures. `topic` "": all topics. None if the page has no such lag.
  std::optional<double> lag(size_t measure, const std::string& group, const std::string& topic) const;
  // Whether the broker has measured all partitions of its groups.
  bool is_complete() const { return is_complete_; }

 private:
  Status read_line(std::string_view line);

  std::string line_;  // the beginning of the next line
  std::map<std::pair<std::string, std::string>, std::array<double, kMeasures.size()>> lags_;
  size_t kept_bytes_ = 0;
  bool is_complete_ = false;
};

}  // namespace millrace::lag
