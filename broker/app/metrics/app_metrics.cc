#include "broker/app/metrics/app_metrics.h"

#include "broker/app/metrics/metrics_page.h"
#include "broker/base/logger.h"
#include "broker/io/posix/process_usage.h"
#include "broker/protocol/api_key.h"

namespace millrace::app {
namespace {

using prometheus::MetricType;

void add_storage(Page& page, const storage::StorageMetrics& m) {
  page.counter("millrace_storage_appended_bytes_total",
               "Size of the record batches appended to partition logs, in bytes.", m.appended_bytes);
  page.counter("millrace_storage_appended_batches_total", "Record batches appended to partition logs.",
               m.appended_batches);
  page.counter("millrace_storage_appended_records_total", "Records appended to partition logs.", m.appended_records);
  page.counter(
      "millrace_storage_duplicate_batches_total",
      "Duplicate record batches of idempotent producers. The broker acknowledges them and does not store them again.",
      m.duplicate_batches);
  page.counter("millrace_storage_refused_batches_total",
               "Record batches that the broker refused, because they were invalid or out of sequence.",
               m.refused_batches);
  page.counter("millrace_storage_append_failures_total",
               "Appends to partition logs that failed because of a disk error.", m.append_failures);
  page.counter("millrace_storage_read_bytes_total", "Size of the record batches read from partition logs, in bytes.",
               m.read_bytes);
  page.counter("millrace_storage_rolled_segments_total",
               "Log segments that the broker started because the previous segment reached its maximum size or age.",
               m.rolled_segments);
  page.counter("millrace_storage_removed_segments_total",
               "Log segments deleted by retention or by DeleteRecords requests.", m.removed_segments);
  page.counter("millrace_storage_truncated_bytes_total",
               "Data truncated from partition logs, in bytes. The broker truncates incomplete writes after a crash and "
               "records that differ from the leader's log.",
               m.truncated_bytes);
  page.counter("millrace_storage_corrupt_batches_total",
               "Corrupt record batches found in partition logs. The broker never sends them to clients.",
               m.corrupt_batches);
  page.counter("millrace_storage_recovered_bytes_total", "Log data that the broker scanned during recovery, in bytes.",
               m.recovered_bytes);
  page.counter("millrace_storage_compactions_total", "Completed compactions of partition logs.", m.compactions);
  page.counter("millrace_storage_compaction_failures_total", "Failed compactions of partition logs.",
               m.compaction_failures);
  page.counter("millrace_storage_compaction_read_bytes_total", "Data read by compaction, in bytes.",
               m.compaction_read_bytes);
  page.counter("millrace_storage_compaction_written_bytes_total", "Data written by compaction, in bytes.",
               m.compaction_written_bytes);
  page.counter("millrace_storage_compaction_removed_records_total", "Records removed by compaction.",
               m.compaction_removed_records);
  page.counter("millrace_storage_flushes_total", "Flushes of partition logs to disk.", m.flushes);
  page.counter("millrace_storage_journal_flushes_total",
               "Flushes of the journal to disk. Each makes the new records of one or more partitions durable.",
               m.journal_flushes);
  page.counter("millrace_storage_journal_bytes_total", "Bytes of records that were made durable through the journal.",
               m.journaled_bytes);
  page.counter("millrace_storage_flush_failures_total",
               "Failed flushes of partition logs to disk. A partition whose flush failed is offline on this broker.",
               m.flush_failures);
  page.start("millrace_storage_flush_seconds", "Duration of a flush of a partition log to disk, in seconds.",
             MetricType::Histogram);
  page.histogram(m.flush_duration);
  page.start("millrace_storage_append_seconds", "Duration of an append to a partition log, in seconds.",
             MetricType::Histogram);
  page.histogram(m.append_duration);
}

void add_server(Page& page, const server::ServerMetrics& m, std::span<const server::Handler> handlers) {
  page.gauge("millrace_server_connections", "Open client connections.", static_cast<double>(m.connections.value()));
  page.counter("millrace_server_accepted_connections_total", "Accepted client connections.", m.accepted);
  page.start("millrace_server_closed_connections_total", "Closed client connections, by reason.", MetricType::Counter);
  for (size_t i = 0; i < server::kCloseReasons.size(); ++i)
    page.count(m.closed[i].value(), {{"reason", std::string(server::kCloseReasons[i])}});
  page.counter("millrace_server_received_bytes_total", "Size of the requests received from clients, in bytes.",
               m.received_bytes);
  page.counter("millrace_server_sent_bytes_total", "Size of the responses sent to clients, in bytes.", m.sent_bytes);
  page.gauge("millrace_server_requests_in_progress", "Client requests that the broker has read and not answered yet.",
             static_cast<double>(m.requests_in_progress.value()));
  page.counter("millrace_server_memory_pauses_total",
               "Number of times that a connection had to wait because requests in progress used all of "
               "queued.max.request.bytes.",
               m.paused_for_memory);
  page.start("millrace_server_requests_total", "Answered client requests, by API.", MetricType::Counter);
  for (size_t i = 0; i < handlers.size(); ++i)
    page.count(m.apis[i].requests.value(), {{"api", std::string(protocol::name(handlers[i].api))}});
  page.start("millrace_server_request_seconds",
             "Time from the receipt of a request to its response, in seconds, by API.", MetricType::Histogram);
  for (size_t i = 0; i < handlers.size(); ++i) {
    if (m.apis[i].requests.value() != 0)
      page.histogram(m.apis[i].duration, {{"api", std::string(protocol::name(handlers[i].api))}});
  }
}

void add_follower_reads(Page& page, const server::FollowerReadMetrics& m) {
  page.counter("millrace_server_redirected_fetches_total",
               "Partition fetches that this broker, as leader, redirected to a follower in the client's rack.",
               m.redirects);
  page.counter("millrace_server_follower_fetches_total",
               "Partition fetches of clients that this broker answered with records as a follower.", m.fetches);
  page.counter("millrace_server_follower_fetched_bytes_total",
               "Size of the records that this broker sent to clients as a follower, in bytes.", m.bytes);
}

void add_coordinator(Page& page, const coordinator::CoordinatorMetrics& m) {
  page.counter("millrace_coordinator_rebalances_total", "Completed rebalances of consumer groups.",
               m.rebalances_completed);
  page.counter("millrace_coordinator_converted_groups_total",
               "Conversions of groups with members between the classic protocol and the consumer protocol.",
               m.groups_converted);
  page.counter("millrace_coordinator_expired_members_total",
               "Consumer group members removed because their session timed out.", m.members_expired);
  page.counter("millrace_coordinator_committed_offsets_total", "Offsets that consumer groups committed.",
               m.offsets_committed);
  page.counter("millrace_coordinator_expired_offsets_total", "Committed offsets that expired.", m.offsets_expired);
  page.counter("millrace_coordinator_expired_groups_total", "Consumer groups that expired.", m.groups_expired);
  page.counter("millrace_coordinator_append_failures_total", "Failed writes to the topic __consumer_offsets.",
               m.append_failures);
  page.gauge("millrace_coordinator_partitions",
             "Partitions of the topic __consumer_offsets for which this broker is the group coordinator.",
             static_cast<double>(m.partitions_loaded.value()));
}

void add_hung_disk(Page& page, bool is_hung) {
  page.gauge("millrace_storage_disk_hung",
             "1 if the disk has completed no write within millrace.disk.timeout.ms. The broker then exports no other "
             "metric.",
             is_hung ? 1.0 : 0.0);
}

void add_transactions(Page& page, const transactions::TransactionMetrics& m) {
  page.counter("millrace_transactions_committed_total", "Transactions that producers committed.", m.committed);
  page.counter("millrace_transactions_aborted_total",
               "Transactions that ended without a commit. They include those that timed out.", m.aborted);
  page.counter("millrace_transactions_timed_out_total",
               "Transactions that the coordinator aborted because their timeout had passed.", m.timed_out);
  page.counter("millrace_transactions_lost_markers_total",
               "Transactions that this broker ended in a partition, because a power loss had removed their end.",
               m.lost_markers);
  page.counter("millrace_transactions_expired_ids_total", "Transactional ids that expired.", m.ids_expired);
  page.counter("millrace_transactions_append_failures_total", "Failed writes to the topic __transaction_state.",
               m.append_failures);
  page.gauge("millrace_transactions_partitions",
             "Partitions of the topic __transaction_state for which this broker coordinates transactions.",
             static_cast<double>(m.partitions_loaded.value()));
}

// Autoscalers scale by these metrics: the operator's own and others.
void add_load(Page& page, const metadata::BrokerLoad& load) {
  if (load.cpu_permille >= 0) {
    page.gauge("millrace_cpu_usage_ratio",
               "Share of its available CPU time that the broker used over the last minute, from 0 to 1.",
               load.cpu_permille / 1000.0);
  }
  page.start("millrace_cpu_throttled_seconds_total",
             "Length of the scheduler periods in which the broker's container reached its CPU limit, in seconds. It "
             "stays 0 without a limit.",
             MetricType::Counter);
  page.amount(io::posix::throttled_seconds());
  if (load.minute) {
    page.gauge("millrace_load_cpu_ratio",
               "CPU usage over the last minute as the autoscaler counts it, from 0 to 1. Time in which the broker was "
               "throttled counts as fully used.",
               load.minute->cpu_permille / 1000.0);
    page.gauge("millrace_load_received_bytes_per_second",
               "Traffic from clients and other brokers over the last minute, in bytes per second.",
               static_cast<double>(load.minute->received_bytes));
    page.gauge("millrace_load_sent_bytes_per_second",
               "Traffic to clients and other brokers over the last minute, in bytes per second.",
               static_cast<double>(load.minute->sent_bytes));
  }
  page.gauge("millrace_disk_used_bytes", "Used space on the data directory's disk, in bytes.",
             static_cast<double>(load.disk_used_bytes));
  page.gauge("millrace_disk_free_bytes", "Free space on the data directory's disk, in bytes.",
             static_cast<double>(load.disk_free_bytes));
}

// Uses the names that Prometheus' own client libraries export for every process.
void add_process(Page& page) {
  const io::posix::ProcessUsage usage = io::posix::process_usage();
  page.start("process_cpu_seconds_total", "User and system CPU time of the process, in seconds.", MetricType::Counter);
  page.amount(usage.cpu_seconds);
  page.gauge("process_resident_memory_bytes", "Resident memory of the process, in bytes.",
             static_cast<double>(usage.resident_bytes));
  page.gauge("process_peak_resident_memory_bytes", "Highest resident memory of the process since its start, in bytes.",
             static_cast<double>(usage.peak_resident_bytes));
  page.gauge("process_open_fds", "Open file descriptors of the process, including connections.",
             static_cast<double>(usage.open_files));
  page.start("millrace_storage_disk_read_bytes_total",
             "Data that the broker has read from the disk because the page cache lacked it, in bytes.",
             MetricType::Counter);
  page.count(usage.disk_read_bytes);
}

}  // namespace

std::string metrics_page(const MetricSources& sources) {
  Page page;
  page.start("millrace_build_info", "Version of the broker, as a label. The value is always 1.", MetricType::Gauge);
  page.info({{"version", sources.version}});
  page.gauge("millrace_partitions", "Partition replicas on this broker.",
             static_cast<double>(sources.partitions.replicas));
  page.gauge("millrace_offline_partitions",
             "Partition replicas on this broker that are offline because their log failed or cannot be opened.",
             static_cast<double>(sources.partitions.offline));
  page.gauge(
      "millrace_damaged_partitions",
      "Partition replicas on this broker with corrupt records that have not been replaced from another replica yet.",
      static_cast<double>(sources.partitions.damaged));
  page.gauge("millrace_log_bytes", "Size of all partition logs on this broker, in bytes.",
             static_cast<double>(sources.partitions.bytes));
  page.gauge("millrace_stray_log_bytes",
             "Size of the directories *-stray, in bytes. They hold logs that belong to no partition of this broker. "
             "You can delete them if you do not need their data.",
             static_cast<double>(sources.stray_bytes));
  page.gauge("millrace_waiting_requests",
             "Client requests that wait for new records, for acknowledgements of replicas or for group members.",
             static_cast<double>(sources.purgatory->parked()));
  page.start("millrace_log_dropped_lines_total",
             "Log messages that the broker dropped because nothing read its standard error.", MetricType::Counter);
  page.count(Logger::dropped_lines());
  add_load(page, sources.load);
  add_topic_totals(page, sources.topics);
  add_storage(page, *sources.storage);
  page.gauge("millrace_storage_reserve_missing_bytes",
             "Missing part of the disk space that the broker reserves for the metadata log, in bytes. While it is not "
             "0, the disk is full and partitions accept no records.",
             static_cast<double>(sources.reserve_missing_bytes));
  page.gauge("millrace_storage_journal_stopped",
             "1 if the broker cannot use its journal and flushes each partition log separately, which is slower. 0 if "
             "the journal works or is disabled.",
             sources.has_journal_stopped ? 1.0 : 0.0);
  add_hung_disk(page, false);
  page.gauge("millrace_clock_error_seconds",
             "Difference between this machine's clock and the time on which the brokers agree, in seconds.",
             static_cast<double>(sources.clock_error_ms) / 1000);
  add_object_store(page, sources);
  add_server(page, *sources.server, sources.handlers);
  add_request_stages(page, sources);
  add_quotas(page, sources);
  if (sources.add_security) sources.add_security(page);
  add_follower_reads(page, *sources.follower_reads);
  add_coordinator(page, *sources.coordinator);
  add_group_lag(page, sources.lags);
  add_share_groups(page, sources.shares);
  add_mirrors(page, sources.mirrors);
  add_schemas(page, sources.registry);
  add_client_metrics(page, sources);
  add_transactions(page, *sources.transactions);
  add_raft(page, sources);
  add_control(page, sources);
  add_replication(page, sources);
  add_zones(page, sources.zones);
  add_process(page);
  if (sources.rows) add_strimzi(page, sources);
  return page.text();
}

std::string hung_disk_page() {
  Page page;
  add_hung_disk(page, true);
  return page.text();
}

}  // namespace millrace::app
