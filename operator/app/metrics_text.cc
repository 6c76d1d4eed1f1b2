#include "operator/app/metrics_text.h"

#include <limits>
#include <vector>

#include "broker/io/posix/process_usage.h"
#include "operator/app/status_metrics.h"
#include "operator/app/status_page.h"
#include "operator/kube/time.h"

namespace millrace::app {

namespace {

using prometheus::MetricType;

double count_of(const Counter& counter) { return static_cast<double>(counter.value()); }

void add_histogram(StatusPage& page, const MetricName& name, const DurationHistogram& durations) {
  page.start(name, MetricType::Histogram);
  prometheus::ClientMetric& metric = page.row(0, {});
  uint64_t count = 0;
  for (size_t i = 0; i < DurationHistogram::kBucketCount; ++i) {
    count += durations.bucket(i);
    const bool last = i + 1 == DurationHistogram::kBucketCount;
    metric.histogram.bucket.push_back(
        {count, last ? std::numeric_limits<double>::infinity() : DurationHistogram::bound_seconds(i)});
  }
  metric.histogram.sample_count = count;
  metric.histogram.sample_sum = static_cast<double>(durations.sum_ns()) * 1e-9;
}

void add_first_expiry(StatusPage& page, const std::vector<kube::Object>& users) {
  const kube::Object* first = nullptr;
  Timestamp first_ms = 0;
  for (const kube::Object& user : users) {
    const std::optional<Timestamp> expires_ms = kube::time_of(user.text_at({"status", "certificateExpires"}));
    if (!expires_ms || (first != nullptr && first_ms <= *expires_ms)) continue;
    first = &user;
    first_ms = *expires_ms;
  }
  page.start(kUserCertificateExpiry);
  if (first == nullptr) return;
  page.row(static_cast<double>(first_ms) / 1000, {{"user_namespace", first->name_space()}, {"user", first->name()}});
}

}  // namespace

std::string metrics_text(const controller::EngineMetrics& metrics, Duration oldest_pass,
                         const std::vector<kube::Object>& users) {
  StatusPage page;
  page.start(kReconciliations, MetricType::Counter);
  for (const char* const kind : kResourceKinds) {
    const controller::EngineMetrics::Passes none;
    const auto& counts = metrics.passes.contains(kind) ? metrics.passes.at(kind) : none;
    page.row(count_of(counts.ok), {{"kind", kind}, {"outcome", "ok"}});
    page.row(count_of(counts.failed), {{"kind", kind}, {"outcome", "failed"}});
    page.row(count_of(counts.invalid), {{"kind", kind}, {"outcome", "invalid"}});
  }
  add_histogram(page, kReconcileSeconds, metrics.pass_duration);
  page.single(kOldestPass, std::chrono::duration<double>(oldest_pass).count());
  page.single(kQueueKeys, static_cast<double>(metrics.queue_keys.value()));
  page.single(kQueueDropped, count_of(metrics.dropped_keys), MetricType::Counter);
  add_first_expiry(page, users);
  const io::posix::ProcessUsage usage = io::posix::process_usage();
  page.single(kCpuSeconds, usage.cpu_seconds, MetricType::Counter);
  page.single(kResidentBytes, static_cast<double>(usage.resident_bytes));
  page.single(kOpenFiles, static_cast<double>(usage.open_files));
  return page.text();
}

std::string metrics_text(const kube::http::ApiMetrics& metrics, bool leads) {
  StatusPage page;
  page.start(kApiCalls, MetricType::Counter);
  page.row(count_of(metrics.reads), {{"kind", "read"}});
  page.row(count_of(metrics.writes), {{"kind", "write"}});
  page.single(kApiFailures, count_of(metrics.failures), MetricType::Counter);
  page.start(kApiWatches, MetricType::Counter);
  page.row(count_of(metrics.watches_resumed), {{"outcome", "resumed"}});
  page.row(count_of(metrics.watches_lost), {{"outcome", "lost"}});
  page.single(kLeader, leads ? 1 : 0);
  return page.text();
}

}  // namespace millrace::app
