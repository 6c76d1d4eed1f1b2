// Metrics of the share partitions that this broker leads.
#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"

namespace millrace::app {

void add_share_groups(Page& page, const queues::ShareMetrics& metrics) {
  using prometheus::MetricType;
  using queues::ShareCounters;
  using queues::ShareGauges;
  const auto labels = [](const queues::ShareMetricsRow& row, Page::Labels more) {
    more.insert(more.begin(), {{"group", row.group}, {"topic", row.topic}});
    return more;
  };
  const auto count = [&](Counter ShareCounters::*counter, const Page::Labels& more = {}) {
    for (const auto& row : metrics.rows) page.count((*row.counters.*counter).value(), labels(row, more));
  };
  const auto show = [&](int64_t ShareGauges::*gauge, const Page::Labels& more = {}) {
    for (const auto& row : metrics.rows) page.row(static_cast<double>(row.gauges.*gauge), labels(row, more));
  };

  page.start("millrace_share_deliveries_total",
             "Records delivered to the members of a share group. The leaders of its partitions report it.",
             MetricType::Counter);
  count(&ShareCounters::deliveries);
  page.start("millrace_share_redeliveries_total", "Deliveries of records that had been delivered before.",
             MetricType::Counter);
  count(&ShareCounters::redeliveries);
  page.start(
      "millrace_share_records_total",
      "Records of a share group, by outcome. A record is expired if its lock or its consumer's connection ended, "
      "exhausted if it reached the delivery limit, and deleted if retention or DeleteRecords removed it first.",
      MetricType::Counter);
  count(&ShareCounters::accepted, {{"outcome", "accepted"}});
  count(&ShareCounters::released, {{"outcome", "released"}});
  count(&ShareCounters::rejected, {{"outcome", "rejected"}});
  count(&ShareCounters::expired, {{"outcome", "expired"}});
  count(&ShareCounters::exhausted, {{"outcome", "exhausted"}});
  count(&ShareCounters::deleted, {{"outcome", "deleted"}});
  page.start("millrace_share_locked_records", "Records that the members of a share group hold.", MetricType::Gauge);
  show(&ShareGauges::locked);
  page.start("millrace_share_waiting_records",
             "Records that the leader has read and cannot deliver or finish yet, by reason.", MetricType::Gauge);
  show(&ShareGauges::behind_key, {{"reason", "order"}});
  show(&ShareGauges::backing_off, {{"reason", "backoff"}});
  show(&ShareGauges::delayed, {{"reason", "delay"}});
  show(&ShareGauges::dead, {{"reason", "dead_letter"}});
  page.start("millrace_share_limited_partitions",
             "Partitions in which a share group reads no further, because too many records are waiting.",
             MetricType::Gauge);
  show(&ShareGauges::limited_partitions);
  page.start("millrace_share_dead_letters_total", "Dead letters written for a share group.", MetricType::Counter);
  count(&ShareCounters::dead_letters);
  page.start("millrace_share_dead_letter_failures_total",
             "Failed attempts to write dead letters. The broker logs the reason and tries again.", MetricType::Counter);
  count(&ShareCounters::dead_letter_failures);
  page.start("millrace_share_malformed_delays_total",
             "Records whose delay header was ignored, because it is not a number of milliseconds.",
             MetricType::Counter);
  count(&ShareCounters::malformed_delays);
  page.gauge("millrace_share_sessions", "Open share sessions.", static_cast<double>(metrics.sessions));
  page.start("millrace_share_state_write_seconds",
             "Time to commit the state of a share partition at its group's coordinator.", MetricType::Histogram);
  static const DurationHistogram kNoWrites;
  page.histogram(metrics.state_writes != nullptr ? *metrics.state_writes : kNoWrites);
}

}  // namespace millrace::app
