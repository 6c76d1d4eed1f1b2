#include <map>

#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"
#include "broker/telemetry/client_telemetry.h"

namespace millrace::app {
namespace {

// Returns the number of series. The prefix keeps clients from imitating a metric of the broker.
size_t add_pushed_series(Page& page, const std::vector<std::shared_ptr<const telemetry::ClientReport>>& reports) {
  std::map<std::string, std::vector<std::pair<double, Page::Labels>>> families;
  for (const auto& report : reports) {
    const Page::Labels of_client{{telemetry::kClientIdLabel, report->client_id},
                                 {telemetry::kInstanceLabel, report->instance.to_string()},
                                 {telemetry::kUserLabel, report->user}};
    for (const auto& [series, value] : report->values) {
      Page::Labels& labels = families["millrace_client_" + series.name].emplace_back(value, of_client).second;
      for (const auto& [name, text] : series.labels) labels.push_back({name, text});
    }
  }
  size_t count = 0;
  for (auto& [name, rows] : families) {
    const bool is_counter = name.ends_with(telemetry::kCounterSuffix);
    page.start(name.c_str(), "A metric that clients have pushed.",
               is_counter ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge);
    for (auto& [value, labels] : rows) {
      if (is_counter) {
        page.amount(value, std::move(labels));
      } else {
        page.row(value, std::move(labels));
      }
    }
    count += rows.size();
  }
  return count;
}

}  // namespace

void add_client_metrics(Page& page, const MetricSources& sources) {
  if (sources.telemetry == nullptr) return;
  const auto reports = sources.telemetry->reports();  // also frees the values after the last subscription has ended
  if (!sources.image || !sources.image->metric_subscriptions) return;
  const size_t series = add_pushed_series(page, reports);
  page.gauge("millrace_telemetry_clients", "Client instances whose metrics this broker exports.",
             static_cast<double>(reports.size()));
  page.gauge("millrace_telemetry_series",
             "Series of clients that this broker exports. millrace.telemetry.series.max limits them.",
             static_cast<double>(series));
  const telemetry::TelemetryMetrics& metrics = sources.telemetry->metrics();
  page.start("millrace_telemetry_pushes_total", "Pushes of metrics by clients.", prometheus::MetricType::Counter);
  page.count(metrics.accepted_pushes.value(), {{"outcome", "accepted"}});
  page.count(metrics.refused_pushes.value(), {{"outcome", "refused"}});
  page.start("millrace_telemetry_dropped_points_total", "Values in accepted pushes that this broker did not export.",
             prometheus::MetricType::Counter);
  page.count(metrics.points_over_limit.value(), {{"reason", "limit"}});
  page.count(metrics.unsubscribed_points.value(), {{"reason", "unsubscribed"}});
  page.count(metrics.unsupported_points.value(), {{"reason", "unsupported"}});
}

}  // namespace millrace::app
