// Metrics of mirrors. A cluster has at most kMirrorsMax of them.
#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"
#include "broker/mirror/host/mirrors.h"

namespace millrace::app {

void add_mirrors(Page& page, const std::vector<mirror::MirrorMetrics>& mirrors) {
  using mirror::MirrorMetrics;
  page.start("millrace_mirror_copied_bytes_total",
             "Bytes of records that this broker has fetched from a mirror's source.", prometheus::MetricType::Counter);
  for (const MirrorMetrics& one : mirrors) page.count(one.copied_bytes, {{"mirror", one.name}});
  const auto gauge = [&](const char* name, const char* help, auto member, double scale = 1) {
    page.start(name, help, prometheus::MetricType::Gauge);
    for (const MirrorMetrics& one : mirrors) {
      if (one.has_status) page.row(static_cast<double>(one.*member) * scale, {{"mirror", one.name}});
    }
  };
  gauge("millrace_mirror_lag_seconds",
        "Time since the slowest partition of a mirror last had all records of the source. The controller reports this "
        "and the other gauges of mirrors.",
        &MirrorMetrics::lag_ms, 0.001);
  gauge("millrace_mirror_lag_records", "Offsets of the source that a mirror has not copied yet.",
        &MirrorMetrics::lag_records);
  gauge("millrace_mirror_halted_partitions", "Partitions of a mirror whose copy has halted.",
        &MirrorMetrics::halted_partitions);
  gauge("millrace_mirror_skipped_topics", "Topics that a mirror selects but cannot create.",
        &MirrorMetrics::skipped_topics);
  gauge("millrace_mirror_failing_tasks", "Recurring tasks of a mirror that fail, such as the copy of offsets or ACLs.",
        &MirrorMetrics::failing_tasks);
  gauge("millrace_mirror_paused", "1 if a mirror is paused, otherwise 0.", &MirrorMetrics::is_paused);
  gauge("millrace_mirror_source_reachable",
        "0 if a mirror that has topics to copy cannot reach its source, otherwise 1.",
        &MirrorMetrics::is_source_reachable);
  gauge("millrace_mirror_records_at_source",
        "Offsets that the source has beyond the copy in topics that were promoted in the last day, as a forgotten "
        "producer writes them.",
        &MirrorMetrics::records_at_source);
}

}  // namespace millrace::app
