#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"
#include "broker/metadata/image/recovery.h"

namespace millrace::app {
namespace {

void add_tiering(Page& page, const tiering::TieringMetrics& metrics) {
  const auto value = [](const Gauge& gauge) { return static_cast<double>(gauge.value()); };
  page.gauge("millrace_tiered_remote_bytes",
             "Size of the records in the bucket, for the partitions that this broker leads.",
             value(metrics.remote_bytes));
  page.gauge("millrace_tiered_upload_lag_bytes", "Size of the closed log segments that this broker has yet to upload.",
             value(metrics.upload_lag_bytes));
  page.gauge("millrace_tiered_upload_lag_seconds",
             "Longest time for which a partition has had segments to upload without completing an upload.",
             value(metrics.upload_lag_ms) / 1000);
  page.counter("millrace_tiered_uploaded_bytes_total", "Bytes of records whose upload was committed.",
               metrics.uploaded_bytes);
  page.counter("millrace_tiered_upload_failures_total", "Failed attempts to upload records or to update a manifest.",
               metrics.upload_failures);
  page.counter("millrace_tiered_read_bytes_total",
               "Bytes of records that Fetch requests have read from the bucket or its cache.", metrics.read_bytes);
  page.counter("millrace_tiered_read_failures_total", "Reads and searches in the bucket that have failed.",
               metrics.read_failures);
  page.counter("millrace_tiered_damaged_reads_total",
               "Reads and searches that have failed because an object is missing or corrupt.", metrics.damaged_reads);
  page.gauge("millrace_tiered_cache_bytes", "Memory that holds records from the bucket, including running downloads.",
             value(metrics.cache_bytes));
  page.counter("millrace_tiered_deleted_objects_total",
               "Objects that the broker has deleted because they are not needed any more.", metrics.deleted_objects);
  page.gauge("millrace_tiered_pending_deletions", "Objects that are waiting for their deletion.",
             value(metrics.pending_deletions));
  page.counter("millrace_tiered_rebuilt_manifests_total",
               "Manifests that the broker has rebuilt from the objects in the bucket.", metrics.repairs);
  page.gauge("millrace_tiered_other_writer",
             "1 if another running cluster has the same cluster ID, bucket and prefix, and 0 otherwise.",
             value(metrics.has_other_writer));
}

void add_backup(Page& page, const MetricSources& sources) {
  const metadata::RecoveryReport& report = sources.recovery;
  const auto seconds = [](int64_t ms) { return static_cast<double>(std::max<int64_t>(ms, 0)) / 1000; };
  page.gauge("millrace_backup_enabled", "1 if the cluster is configured to write restore points, and 0 otherwise.",
             report.is_backup_enabled ? 1 : 0);
  page.gauge("millrace_backup_first_point_timestamp_seconds",
             "First recoverable time of the cluster, or 0 without a consistent restore point.",
             seconds(report.first_ms));
  page.gauge("millrace_backup_last_point_timestamp_seconds",
             "Last recoverable time of the cluster, or 0 without a consistent restore point.", seconds(report.last_ms));
  page.gauge("millrace_backup_point_age_limit_seconds", "Age of the last restore point above which the backup is late.",
             seconds(report.point_age_max_ms));
  page.gauge("millrace_backup_problem",
             "1 if the cluster cannot write consistent restore points or delete expired ones, and 0 otherwise.",
             report.backup_problem.empty() ? 0 : 1);
  page.counter("millrace_backup_uploaded_bytes_total",
               "Bytes that the broker has uploaded for the backup, in addition to tiered storage.",
               sources.backup->uploaded_bytes);
  page.counter("millrace_backup_failures_total",
               "Attempts of the controller that have not resulted in a consistent restore point.",
               sources.backup->failures);
  double running = 0;
  for (const auto& each : recovery_of(*sources.image).restores)
    running += each.second->stage < metadata::Restore::Stage::holding ? 1 : 0;
  page.gauge("millrace_restores_running", "Restores of the cluster or of topics that still depend on their backup.",
             running);
}

}  // namespace

void add_object_store(Page& page, const MetricSources& sources) {
  double trashed = 0;
  for (const auto& each : recovery_of(*sources.image).trash) trashed += each.second->successor.is_zero() ? 1 : 0;
  page.gauge("millrace_trash_topics", "Deleted topics that can be undeleted.", trashed);
  if (sources.object_store == nullptr) return;
  using Of = objects::ObjectMetrics::OfOperation;
  const objects::ObjectMetrics& metrics = *sources.object_store;
  const auto by_operation = [&](const std::function<void(const Of&, Page::Labels)>& add) {
    for (size_t i = 0; i < metrics.operations.size(); ++i) {
      add(metrics.operations[i], {{"operation", objects::kOperationNames[i]}});
    }
  };
  page.gauge("millrace_object_store_up",
             "1 if the broker could write, read, list and delete an object in its last check, and 0 otherwise.",
             sources.load.object_store_problem == "" ? 1 : 0);
  page.start("millrace_object_store_requests_total", "Requests to the object store, including retries.",
             prometheus::MetricType::Counter);
  by_operation([&](const Of& of, Page::Labels labels) { page.count(of.requests.value(), std::move(labels)); });
  page.start("millrace_object_store_failed_requests_total",
             "Requests to the object store that failed, even if a retry succeeded. A missing object is no failure.",
             prometheus::MetricType::Counter);
  by_operation([&](const Of& of, Page::Labels labels) { page.count(of.failed_requests.value(), std::move(labels)); });
  page.start("millrace_object_store_request_seconds", "Duration of requests to the object store, in seconds.",
             prometheus::MetricType::Histogram);
  by_operation([&](const Of& of, Page::Labels labels) { page.histogram(of.durations, std::move(labels)); });
  page.counter("millrace_object_store_sent_bytes_total", "Bytes in the bodies of requests to the object store.",
               metrics.sent_bytes);
  page.counter("millrace_object_store_received_bytes_total", "Bytes in the bodies of the object store's responses.",
               metrics.received_bytes);
  page.counter("millrace_object_store_credential_failures_total",
               "Failed attempts to get or renew the credentials for the object store.", metrics.credential_failures);
  add_tiering(page, *sources.tiering);
  add_backup(page, sources);
}

}  // namespace millrace::app
