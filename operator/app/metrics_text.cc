#include "operator/app/metrics_text.h"

#include <limits>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "broker/io/posix/process_usage.h"
#include "operator/app/metric_names.h"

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

void add_passes(MetricFamily& family, const char* kind, const Counter& passes, const Counter& failures,
                const Counter& invalid) {
  // Read the passes last: a pass that ends in between must not make the number of successes negative.
  const uint64_t failed = failures.value(), rejected = invalid.value();
  family.metric.push_back(counted(passes.value() - failed - rejected, {{"kind", kind}, {"outcome", "ok"}}));
  family.metric.push_back(counted(failed, {{"kind", kind}, {"outcome", "failed"}}));
  family.metric.push_back(counted(rejected, {{"kind", kind}, {"outcome", "invalid"}}));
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

std::string metrics_text(const controller::ControllerMetrics& metrics, Duration oldest_pass,
                         const std::optional<controller::UserCertificate>& first_to_expire) {
  MetricFamily passes = family(kReconciliations, MetricType::Counter);
  add_passes(passes, "KafkaCluster", metrics.cluster_passes, metrics.cluster_failures, metrics.cluster_invalid);
  add_passes(passes, "KafkaTopic", metrics.topic_passes, metrics.topic_failures, metrics.topic_invalid);
  add_passes(passes, "KafkaUser", metrics.user_passes, metrics.user_failures, metrics.user_invalid);
  add_passes(passes, "KafkaGroup", metrics.group_passes, metrics.group_failures, metrics.group_invalid);
  add_passes(passes, "KafkaMirror", metrics.mirror_passes, metrics.mirror_failures, metrics.mirror_invalid);
  add_passes(passes, "KafkaSchema", metrics.schema_passes, metrics.schema_failures, metrics.schema_invalid);
  add_passes(passes, "KafkaConnect", metrics.connect_passes, metrics.connect_failures, metrics.connect_invalid);
  add_passes(passes, "KafkaConnector", metrics.connector_passes, metrics.connector_failures, metrics.connector_invalid);
  MetricFamily duration = family(kReconcileSeconds, MetricType::Histogram);
  duration.metric.push_back(histogram(metrics.pass_duration));
  MetricFamily dropped = family(kQueueDropped, MetricType::Counter);
  dropped.metric.push_back(counted(metrics.dropped_keys.value()));
  const io::posix::ProcessUsage usage = io::posix::process_usage();
  MetricFamily cpu = family(kCpuSeconds, MetricType::Counter);
  cpu.metric.emplace_back().counter.value = usage.cpu_seconds;
  MetricFamily expiry = family(kUserCertificateExpiry, MetricType::Gauge);
  if (first_to_expire) {
    ClientMetric& metric = expiry.metric.emplace_back();
    metric.label = {{"user_namespace", first_to_expire->user.name_space}, {"user", first_to_expire->user.name}};
    metric.gauge.value = static_cast<double>(first_to_expire->expires_ms) / 1000;
  }
  return prometheus::TextSerializer().Serialize(
      {passes, duration, gauge(kOldestPass, std::chrono::duration<double>(oldest_pass).count()),
       gauge(kQueueKeys, static_cast<double>(metrics.queue_keys.value())), dropped, expiry, cpu,
       gauge(kResidentBytes, static_cast<double>(usage.resident_bytes)),
       gauge(kOpenFiles, static_cast<double>(usage.open_files))});
}

}  // namespace millrace::app
