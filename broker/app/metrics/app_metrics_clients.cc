// Metrics of quotas, and of the stages of requests.

#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"
#include "broker/protocol/api_key.h"

namespace millrace::app {
namespace {

constexpr size_t kQuotaRowsMax = 500;

// Clients choose their ids, and Prometheus rejects a whole page if one label is not UTF-8.
std::string percent_encoded(std::string_view name) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char each : name) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte >= ' ' && byte <= '~' && byte != '%') {
      encoded += each;
    } else {
      encoded += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return encoded;
}

Page::Labels quota_labels(const server::QuotaOwner& owner) {
  const std::string quota(server::kQuotaKinds[static_cast<size_t>(owner.kind)]);
  if (owner.kind == server::QuotaKind::connections) return {{"quota", quota}, {"ip", owner.client}};
  return {{"quota", quota}, {"user", percent_encoded(owner.user)}, {"client_id", percent_encoded(owner.client)}};
}

}  // namespace

void add_quotas(Page& page, const MetricSources& sources) {
  using prometheus::MetricType;
  std::map<std::string, const server::ThrottleMetrics*> totals{
      {std::string(server::kConnectionRateMax.name), sources.connection_waits}};
  for (size_t kind = 0; kind < server::kQuotaKinds.size(); ++kind) {
    totals.emplace(server::kQuotaKinds[kind], &sources.quotas->throttles(static_cast<server::QuotaKind>(kind)));
  }
  page.start("millrace_server_throttles_total", "Requests and connections that a quota has throttled, by quota.",
             MetricType::Counter);
  for (const auto& [quota, total] : totals) page.count(total->count.value(), {{"quota", quota}});
  page.start("millrace_server_throttle_seconds_total", "Pauses that quotas have imposed, in seconds, by quota.",
             MetricType::Counter);
  for (const auto& [quota, total] : totals)
    page.amount(static_cast<double>(total->milliseconds.value()) / 1000, {{"quota", quota}});

  const std::vector<server::QuotaUsage> rows = sources.quotas->usage(kQuotaRowsMax);
  page.start("millrace_server_quota_limit",
             "Quota of a client per second, in bytes, seconds of a thread, partitions or connections.",
             MetricType::Gauge);
  for (const auto& row : rows) page.row(row.state.rate, quota_labels(row.owner));
  page.start("millrace_server_quota_used_total",
             "Amount that was charged to the quota of a client, in the unit of its limit.", MetricType::Counter);
  for (const auto& row : rows) page.amount(row.state.used, quota_labels(row.owner));
  page.start("millrace_server_quota_tokens",
             "Amount that a client may use without a pause. The client is throttled while it is negative.",
             MetricType::Gauge);
  for (const auto& row : rows) page.row(row.state.tokens, quota_labels(row.owner));
  page.start("millrace_server_quota_throttle_seconds_total", "Pauses that a quota has imposed on a client, in seconds.",
             MetricType::Counter);
  for (const auto& row : rows)
    page.amount(std::chrono::duration<double>(row.state.throttled).count(), quota_labels(row.owner));
}

void add_request_stages(Page& page, const MetricSources& sources) {
  page.start("millrace_server_request_stage_seconds",
             "Time of client requests in each stage, in seconds, by API: receive, handle, wait, queue and send.",
             prometheus::MetricType::Histogram);
  const std::vector<const server::RequestTimes*>& reactors = sources.request_times;
  std::vector<const DurationHistogram*> parts(reactors.size());
  for (size_t row = 0; row < sources.handlers.size(); ++row) {
    if (sources.server->apis[row].requests.value() == 0) continue;
    for (size_t stage = 0; stage < server::kStages.size(); ++stage) {
      for (size_t i = 0; i < reactors.size(); ++i) parts[i] = &reactors[i]->histogram(row, stage);
      page.histogram_of_all(parts, {{"api", std::string(protocol::name(sources.handlers[row].api))},
                                    {"stage", std::string(server::kStages[stage])}});
    }
  }
}

}  // namespace millrace::app
