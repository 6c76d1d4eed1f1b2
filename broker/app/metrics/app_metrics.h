#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/app/metrics/app_metrics_topics.h"
#include "broker/backup/backup_metrics.h"
#include "broker/control/control_metrics.h"
#include "broker/groups/coordinator_metrics.h"
#include "broker/groups/host/group_lag.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/objects/object_metrics.h"
#include "broker/queues/share_metrics.h"
#include "broker/raft/node/node.h"
#include "broker/replication/partition_types.h"
#include "broker/replication/replication_metrics.h"
#include "broker/schemas/host/registry.h"
#include "broker/server/handler.h"
#include "broker/server/purgatory.h"
#include "broker/server/quotas.h"
#include "broker/server/request_times.h"
#include "broker/server/server_metrics.h"
#include "broker/server/services.h"
#include "broker/storage/storage_metrics.h"
#include "broker/tiering/tiering_metrics.h"
#include "broker/transactions/transaction_metrics.h"
#include "broker/zones/zone_metrics.h"

namespace millrace::app {

// Counts of replicas on this broker.
struct PartitionCounts {
  int64_t replicas = 0;
  int64_t offline = 0;  // with failed logs
  int64_t damaged = 0;  // with unreadable records
  int64_t led = 0;
  int64_t under_replicated = 0;  // counts only partitions led here
  int64_t under_min_isr = 0;
  uint64_t bytes = 0;
  uint64_t uncommitted_bytes_max = 0;
  int64_t lag_records_max = 0;

  void add(const replication::PartitionSummary& one);
};

class Page;

// The sources of the values in /metrics. Borrowed.
struct MetricSources {
  const storage::StorageMetrics* storage = nullptr;
  uint64_t reserve_missing_bytes = 0;  // see storage::DiskReserve
  uint64_t stray_bytes = 0;
  bool has_journal_stopped = false;
  int64_t clock_error_ms = 0;
  const coordinator::CoordinatorMetrics* coordinator = nullptr;
  const transactions::TransactionMetrics* transactions = nullptr;
  const server::ServerMetrics* server = nullptr;
  server::Quotas* quotas = nullptr;
  const server::ThrottleMetrics* connection_waits = nullptr;
  std::vector<const server::RequestTimes*> request_times;
  const server::FollowerReadMetrics* follower_reads = nullptr;
  std::span<const server::Handler> handlers;  // provides the labels for ServerMetrics::apis
  const server::Purgatory* purgatory = nullptr;
  const control::ControlMetrics* control = nullptr;
  const replication::ReplicationMetrics* replication = nullptr;
  const raft::NodeMetrics* raft = nullptr;
  raft::NodeStatus quorum;
  metadata::ImagePointer image;
  PartitionCounts partitions;
  int64_t partitions_max = 1, broker_replicas_max = 1;
  metadata::BrokerLoad load;
  std::optional<std::vector<PartitionRow>> rows;  // set with millrace.metrics.strimzi.compatible
  std::vector<TopicRow> topics{};
  coordinator::GroupLags lags;
  queues::ShareMetrics shares{};
  telemetry::ClientTelemetry* telemetry = nullptr;
  size_t tail_bytes = 0;
  bool is_controller = false;
  bool is_isolated = false;
  std::string version;
  std::function<void(Page&)> add_security{};
  const objects::ObjectMetrics* object_store = nullptr;  // null without an object store
  const tiering::TieringMetrics* tiering = nullptr;      // likewise
  const backup::BackupMetrics* backup = nullptr;         // likewise
  metadata::RecoveryReport recovery{};
  std::vector<mirror::MirrorMetrics> mirrors{};
  std::optional<schemas::RegistryMetrics> registry{};
  zones::ZoneMetrics zones{};
};

// Metrics of the broker's role in the cluster: app_metrics_cluster.cc.
void add_raft(Page& page, const MetricSources& sources);
void add_control(Page& page, const MetricSources& sources);
void add_replication(Page& page, const MetricSources& sources);
// Quotas, and the stages of requests: app_metrics_clients.cc.
void add_quotas(Page& page, const MetricSources& sources);
void add_request_stages(Page& page, const MetricSources& sources);
// Lag of consumer groups: app_metrics_groups.cc. The second function uses the names of Kafka Exporter.
void add_group_lag(Page& page, const coordinator::GroupLags& lags);
void add_exporter_groups(Page& page, const coordinator::GroupLags& lags);
// Mirrors: app_metrics_mirrors.cc.
void add_mirrors(Page& page, const std::vector<mirror::MirrorMetrics>& mirrors);
// The schema registry: app_metrics_schemas.cc.
void add_schemas(Page& page, const std::optional<schemas::RegistryMetrics>& registry);
// Traffic within and between zones: app_metrics_zones.cc.
void add_zones(Page& page, const zones::ZoneMetrics& metrics);
// Share groups: app_metrics_queues.cc.
void add_share_groups(Page& page, const queues::ShareMetrics& metrics);

// The metrics that clients have pushed: app_metrics_telemetry.cc.
void add_client_metrics(Page& page, const MetricSources& sources);

// The object store, if there is one: app_metrics_objects.cc.
void add_object_store(Page& page, const MetricSources& sources);
// The same values under the names that dashboards and alerts for Strimzi use: app_metrics_strimzi.cc.
void add_strimzi(Page& page, const MetricSources& sources);

// Returns the metrics in Prometheus' text format. app/ defines the names of all metrics of a broker, each once.
std::string metrics_page(const MetricSources& sources);
std::string hung_disk_page();  // replaces that page while the disk hangs

}  // namespace millrace::app
