#include "cli/console/broker_samples.h"

#include <charconv>
#include <cmath>
#include <map>

#include "broker/base/strings.h"

namespace millrace::cli {

namespace {

double leading_number(std::string_view text, double fallback) {
  double value = fallback;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return std::isfinite(value) ? value : fallback;
}

// The value of a series' first label.
std::string first_label(std::string_view line) {
  std::string value;
  for (size_t i = std::min(line.find('"'), line.size()) + 1; i + 1 < line.size() && line[i] != '"'; ++i) {
    const bool is_escaped = line[i] == '\\';
    if (is_escaped) ++i;
    value += is_escaped && line[i] == 'n' ? '\n' : line[i];
  }
  return value;
}

}  // namespace

nlohmann::json sample_of(std::string_view metrics) {
  const std::map<std::string_view, std::string> fields{
      {"millrace_topic_received_bytes_total", "receivedBytes"},
      {"millrace_topic_received_records_total", "receivedRecords"},
      {"millrace_topic_sent_bytes_total", "sentBytes"},
      {"millrace_group_lag_records", "lag"},
      {"millrace_group_lag_seconds", "lagSeconds"},
      {"millrace_load_cpu_ratio", "cpuRatio"},
      {"millrace_load_received_bytes_per_second", "receivedBytesPerSecond"},
      {"millrace_load_sent_bytes_per_second", "sentBytesPerSecond"},
      {"millrace_partitions", "partitions"},
      {"millrace_log_bytes", "logBytes"},
      {"millrace_disk_free_bytes", "freeBytes"}};
  constexpr std::string_view kBucket = R"(millrace_server_request_seconds_bucket{api="Produce",le=")";
  std::map<std::string, double> totals;
  for (const auto& [metric, field] : fields) totals[field] = 0;
  std::string slowest_group;
  nlohmann::json buckets = nlohmann::json::array();
  for (const std::string_view line : split(metrics, '\n')) {
    const double value = leading_number(line.substr(line.rfind(' ') + 1), 0);
    if (line.starts_with(kBucket)) {
      const double bound = leading_number(line.substr(kBucket.size()), -1);
      buckets.push_back({bound < 0 ? nlohmann::json() : nlohmann::json(bound), value});
    } else if (const auto field = fields.find(line.substr(0, line.find_first_of("{ "))); field != fields.end()) {
      double& total = totals[field->second];
      if (field->second == "lagSeconds" && value > total) slowest_group = first_label(line);
      total = field->second == "lagSeconds" ? std::max(total, value) : total + value;
    }
  }
  nlohmann::json sample = totals;
  sample["produceSeconds"] = std::move(buckets);
  sample["slowestGroup"] = slowest_group;
  return sample;
}

}  // namespace millrace::cli
