#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/result.h"

// Decodes OpenTelemetry's message MetricsData (OTLP, metrics/v1), which clients push. The time is linear in the size of
// the input, and so is the memory.
namespace millrace::telemetry {

inline constexpr size_t kPointsMax = 10'000;
inline constexpr size_t kAttributesMax = 8;  // of a point

// One value of a gauge or of a cumulative sum. The views point into the input.
struct Point {
  std::string_view metric;
  bool is_monotonic = false;
  double value = 0;
  std::vector<std::pair<std::string_view, std::string>> attributes{};
};

struct Points {
  std::vector<Point> points;  // without those that have no finite value, such as the average of no samples
  size_t excess = 0;          // points beyond kPointsMax
  size_t unsupported = 0;     // points of histograms, summaries and delta sums, and those with too many attributes
};

// Error: invalid_record.
Result<Points> decode_otlp(std::string_view message);

}  // namespace millrace::telemetry
