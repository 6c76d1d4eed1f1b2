#include "operator/app/metrics_text.h"

#include <limits>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "broker/io/posix/process_usage.h"
#include "operator/app/metric_names.h"
#include "operator/app/status_metrics.h"
#include "operator/kube/time.h"

namespace millrace::app {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

MetricFamily family(const MetricName& name, MetricType type) {
  return {std::string(name.name), std::string(name.help), type, {}};
}

ClientMetric counted(uint64_t value, std::vector<ClientMetric::Label> labels = {}) {
  ClientMetric metric;
  metric.label = std::move(labels);
  metric.counter.value = static_cast<double>(value);
  return metric;
}

MetricFamily gauge(const MetricName& name, double value) {
  MetricFamily result = family(name, MetricType::Gauge);
  result.metric.emplace_back().gauge.value = value;
  return result;
}

ClientMetric histogram(const DurationHistogram& durations) {
  ClientMetric metric;
  uint64_t count = 0;
  for (size_t i = 0; i < DurationHistogram::kBucketCount; ++i) {
    count += durations.bucket(i);
    const bool last = i + 1 == DurationHistogram::kBucketCount;
    metric.histogram.bucket.push_back(
        {count, last ? std::numeric_limits<double>::infinity() : DurationHistogram::bound_seconds(i)});
  }
  metric.histogram.sample_count = count;
  metric.histogram.sample_sum = static_cast<double>(durations.sum_ns()) * 1e-9;
  return metric;
}

}  // namespace

std::string metrics_text(const controller::EngineMetrics& metrics, Duration oldest_pass,
                         const std::vector<kube::Object>& users) {
  MetricFamily passes = family(kReconciliations, MetricType::Counter);
  for (const char* const kind : kResourceKinds) {
    const controller::EngineMetrics::Passes none;
    const auto& counts = metrics.passes.contains(kind) ? metrics.passes.at(kind) : none;
    passes.metric.push_back(counted(counts.ok.value(), {{"kind", kind}, {"outcome", "ok"}}));
    passes.metric.push_back(counted(counts.failed.value(), {{"kind", kind}, {"outcome", "failed"}}));
    passes.metric.push_back(counted(counts.invalid.value(), {{"kind", kind}, {"outcome", "invalid"}}));
  }
  MetricFamily duration = family(kReconcileSeconds, MetricType::Histogram);
  duration.metric.push_back(histogram(metrics.pass_duration));
  MetricFamily dropped = family(kQueueDropped, MetricType::Counter);
  dropped.metric.push_back(counted(metrics.dropped_keys.value()));
  const io::posix::ProcessUsage usage = io::posix::process_usage();
  MetricFamily cpu = family(kCpuSeconds, MetricType::Counter);
  cpu.metric.emplace_back().counter.value = usage.cpu_seconds;
  MetricFamily expiry = family(kUserCertificateExpiry, MetricType::Gauge);
  for (const kube::Object& user : users) {
    const std::optional<Timestamp> expires_ms = kube::time_of(user.text_at({"status", "certificateExpires"}));
    const double seconds = static_cast<double>(expires_ms.value_or(0)) / 1000;
    if (!expires_ms || (!expiry.metric.empty() && expiry.metric.front().gauge.value <= seconds)) continue;
    expiry.metric.resize(1);
    expiry.metric.front().label = {{"user_namespace", user.name_space()}, {"user", user.name()}};
    expiry.metric.front().gauge.value = seconds;
  }
  return prometheus::TextSerializer().Serialize(
      {passes, duration, gauge(kOldestPass, std::chrono::duration<double>(oldest_pass).count()),
       gauge(kQueueKeys, static_cast<double>(metrics.queue_keys.value())), dropped, expiry, cpu,
       gauge(kResidentBytes, static_cast<double>(usage.resident_bytes)),
       gauge(kOpenFiles, static_cast<double>(usage.open_files))});
}

}  // namespace millrace::app
