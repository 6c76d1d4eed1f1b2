#pragma once

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "broker/base/metrics.h"
#include "broker/base/printable.h"

namespace millrace::app {

// Builds metric families one after another. A row is a value with its labels.
class Page {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  void counter(const char* name, const char* help, const Counter& value) {
    start(name, help, prometheus::MetricType::Counter);
    count(value.value());
  }
  void gauge(const char* name, const char* help, double value) {
    start(name, help, prometheus::MetricType::Gauge);
    prometheus::ClientMetric metric;
    metric.gauge.value = parsable(value);
    families_.back().metric.push_back(std::move(metric));
  }
  void info(Labels labels) { row(1, std::move(labels)); }
  void row(double value, Labels labels) {  // adds a row to the current gauge
    prometheus::ClientMetric metric;
    metric.label = as_text(std::move(labels));
    metric.gauge.value = parsable(value);
    families_.back().metric.push_back(std::move(metric));
  }
  void start(const char* name, const char* help, prometheus::MetricType type) {
    families_.push_back({name, help, type, {}});
  }
  void count(uint64_t value, Labels labels = {}) {
    prometheus::ClientMetric metric;
    metric.label = as_text(std::move(labels));
    metric.counter.value = static_cast<double>(value);
    families_.back().metric.push_back(std::move(metric));
  }
  void amount(double value, Labels labels = {}) {
    prometheus::ClientMetric metric;
    metric.label = as_text(std::move(labels));
    metric.counter.value = parsable(value);
    families_.back().metric.push_back(std::move(metric));
  }
  void histogram(const DurationHistogram& durations, Labels labels = {}) {
    histogram_of_all({&durations}, std::move(labels));
  }
  void histogram_of_all(const std::vector<const DurationHistogram*>& parts, Labels labels) {
    prometheus::ClientMetric metric;
    metric.label = as_text(std::move(labels));
    uint64_t total = 0;
    for (size_t i = 0; i < DurationHistogram::kBucketCount; ++i) {
      for (const DurationHistogram* part : parts) total += part->bucket(i);
      const bool last = i + 1 == DurationHistogram::kBucketCount;
      metric.histogram.bucket.push_back(
          {total, last ? std::numeric_limits<double>::infinity() : DurationHistogram::bound_seconds(i)});
    }
    metric.histogram.sample_count = total;
    for (const DurationHistogram* part : parts)
      metric.histogram.sample_sum += static_cast<double>(part->sum_ns()) * 1e-9;
    families_.back().metric.push_back(std::move(metric));
  }
  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  // The serializer rounds the largest doubles up to a number that overflows, and Prometheus then refuses the whole
  // page.
  static double parsable(double value) {
    constexpr double kMagnitudeMax = 1e308;
    return std::isfinite(value) ? std::clamp(value, -kMagnitudeMax, kMagnitudeMax) : value;
  }

  // Prometheus refuses a whole page for one label that is not UTF-8.
  static Labels as_text(Labels labels) {
    for (prometheus::ClientMetric::Label& label : labels) label.value = printable_lines(label.value);
    return labels;
  }

  std::vector<prometheus::MetricFamily> families_;
};

}  // namespace millrace::app
