// Exports the broker's counters a second time, under the names that dashboards and alerts for Strimzi's clusters use.
// The names come from the JMX rules of Strimzi 1.2 and from Kafka Exporter. Metrics without an equivalent here, such as
// those of the Java virtual machine, are omitted. The leader of a partition exports the exporter's metrics for it.

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"
#include "broker/protocol/api_key.h"

namespace millrace::app {
namespace {

using prometheus::MetricType;
using Labels = Page::Labels;

double number(size_t value) { return static_cast<double>(value); }

Labels labels_of(const replication::TopicPartition& id) {
  return {{"topic", id.topic}, {"partition", std::to_string(id.partition.value())}};
}

void add_broker(Page& page, const MetricSources& sources) {
  const PartitionCounts& partitions = sources.partitions;
  const auto gauge = [&page](const char* name, const char* help, auto value) {
    page.gauge(name, help, static_cast<double>(value));
  };
  gauge("kafka_server_kafkaserver_brokerstate", "State of the broker. The value is always 3, which means running.", 3);
  gauge("kafka_server_replicamanager_leadercount", "Partitions that this broker leads.", partitions.led);
  gauge("kafka_server_replicamanager_partitioncount", "Partition replicas on this broker.", partitions.replicas);
  gauge("kafka_server_replicamanager_offlinereplicacount",
        "Partition replicas on this broker that are offline because their log failed.", partitions.offline);
  gauge("kafka_server_replicamanager_underreplicatedpartitions",
        "Partitions led by this broker that have replicas that are not in sync.", partitions.under_replicated);
  gauge("kafka_server_replicamanager_underminisrpartitioncount",
        "Partitions led by this broker that have fewer in-sync replicas than min.insync.replicas.",
        partitions.under_min_isr);
  page.counter("kafka_server_replicamanager_isrshrinks_total",
               "Removals of replicas from the in-sync replica sets of partitions led by this broker.",
               sources.replication->isr_shrinks);
  page.counter("kafka_server_replicamanager_isrexpands_total",
               "Additions of replicas to the in-sync replica sets of partitions led by this broker.",
               sources.replication->isr_expands);
  gauge("kafka_controller_kafkacontroller_activecontrollercount", "1 if this broker is the controller, otherwise 0.",
        sources.is_controller);
  gauge("kafka_log_logmanager_offlinelogdirectorycount",
        "Offline data directories. The value is always 0, because a broker stops when its only data directory fails.",
        0);
  gauge("kafka_server_socket_server_metrics_connection_count", "Open client connections.",
        sources.server->connections.value());
}

void add_quorum(Page& page, const raft::NodeStatus& quorum) {
  static constexpr std::array<const char*, 4> kStates{"follower", "prospective", "candidate",
                                                      "leader"};  // raft::Role's order
  page.start("kafka_server_raftmetrics_current_state",
             "State of this broker in the metadata quorum, as a label. The value is always 1.", MetricType::Gauge);
  page.row(1, {{"current_state", kStates[static_cast<size_t>(quorum.state.role)]}});
  page.gauge("kafka_server_raftmetrics_current_leader",
             "Id of the broker that is the controller, or -1 if it is unknown.",
             quorum.state.leader ? static_cast<double>(quorum.state.leader->node.value()) : -1);
  page.gauge("kafka_server_raftmetrics_current_epoch", "Term (leader epoch) of the metadata quorum.",
             static_cast<double>(quorum.state.term.value()));
  page.gauge("kafka_server_raftmetrics_high_watermark", "High watermark of the metadata log.",
             static_cast<double>(quorum.commit.value()));
  page.gauge("kafka_server_raftmetrics_log_end_offset", "Index of the last entry in this broker's metadata log.",
             static_cast<double>(quorum.last.value()));
}

// Returns the upper bound of the bucket that contains the quantile.
double quantile_ms(const DurationHistogram& durations, uint64_t total, double share) {
  const auto rank = static_cast<uint64_t>(share * static_cast<double>(total));
  uint64_t passed = 0;
  for (size_t i = 0; i + 1 < DurationHistogram::kBucketCount; ++i) {
    passed += durations.bucket(i);
    if (passed > rank) return DurationHistogram::bound_seconds(i) * 1000;
  }
  return DurationHistogram::bound_seconds(DurationHistogram::kBucketCount - 1) * 1000;
}

void add_requests(Page& page, const MetricSources& sources) {
  const auto each = [&sources](auto show) {
    for (size_t i = 0; i < sources.handlers.size(); ++i) {
      const server::ApiMetrics& api = sources.server->apis[i];
      if (api.requests.value() != 0) show(std::string(protocol::name(sources.handlers[i].api)), api);
    }
  };
  page.start("kafka_network_requestmetrics_requests_total", "Answered client requests, by API.", MetricType::Counter);
  each([&](const std::string& name, const server::ApiMetrics& api) {
    page.count(api.requests.value(), {{"request", name}});
  });
  page.start("kafka_network_requestmetrics_totaltimems",
             "Quantiles of the time from the receipt of a request to its response, in milliseconds, by API. Each value "
             "is rounded up to a power of two of microseconds.",
             MetricType::Gauge);
  each([&](const std::string& name, const server::ApiMetrics& api) {
    uint64_t total = 0;
    for (size_t i = 0; i < DurationHistogram::kBucketCount; ++i) total += api.duration.bucket(i);
    for (const char* share : {"0.50", "0.75", "0.95", "0.98", "0.99", "0.999"}) {
      page.row(quantile_ms(api.duration, total, std::stod(share)), {{"request", name}, {"quantile", share}});
    }
  });
  page.start("kafka_network_requestmetrics_totaltimems_count",
             "Number of requests in kafka_network_requestmetrics_totaltimems, by API.", MetricType::Counter);
  each([&](const std::string& name, const server::ApiMetrics& api) {
    page.count(api.requests.value(), {{"request", name}});
  });
}

void add_topics(Page& page, const std::vector<PartitionRow>& rows) {
  std::map<std::string, replication::ClientTraffic> topics;
  for (const PartitionRow& row : rows) {
    replication::ClientTraffic& sum = topics[row.id.topic];
    sum.written_bytes += row.summary.traffic.written_bytes;
    sum.written_records += row.summary.traffic.written_records;
    sum.read_bytes += row.summary.traffic.read_bytes;
  }
  const auto show = [&](const char* name, const char* help, uint64_t replication::ClientTraffic::*what) {
    page.start(name, help, MetricType::Counter);
    for (const auto& [topic, sum] : topics) page.count(sum.*what, {{"topic", topic}});
  };
  show("kafka_server_brokertopicmetrics_bytesin_total",
       "Size of the records received from producers, in bytes, by topic.", &replication::ClientTraffic::written_bytes);
  show("kafka_server_brokertopicmetrics_messagesin_total", "Records received from producers, by topic.",
       &replication::ClientTraffic::written_records);
  show("kafka_server_brokertopicmetrics_bytesout_total", "Size of the records sent to consumers, in bytes, by topic.",
       &replication::ClientTraffic::read_bytes);
}

// Exports what the metadata image says about each partition that this broker leads.
void add_partitions(Page& page, const MetricSources& sources) {
  struct Led {
    const PartitionRow* row;
    const metadata::PartitionImage* state;
  };
  std::vector<Led> led;
  for (const PartitionRow& row : *sources.rows) {
    const metadata::PartitionImage* state = sources.image->find_partition(row.id.topic, row.id.partition);
    if (row.summary.leads && state != nullptr) led.push_back({&row, state});
  }
  const auto show = [&](const char* name, const char* help, auto value) {
    page.start(name, help, MetricType::Gauge);
    for (const Led& one : led) page.row(static_cast<double>(value(one)), labels_of(one.row->id));
  };
  show("kafka_cluster_partition_replicascount", "Replicas of the partition.",
       [](const Led& one) { return one.state->replicas.size(); });
  show("kafka_cluster_partition_underminisr",
       "1 if the partition has fewer in-sync replicas than min.insync.replicas, otherwise 0.",
       [](const Led& one) { return one.row->summary.is_under_min_isr; });
  show("kafka_topic_partition_current_offset", "End of the partition: the offset of its next record.",
       [](const Led& one) { return one.row->summary.high_watermark.value(); });
  show("kafka_topic_partition_oldest_offset", "Offset of the partition's first record.",
       [](const Led& one) { return one.row->summary.log_start.value(); });
  show("kafka_topic_partition_leader", "Id of the broker that leads the partition.",
       [](const Led& one) { return one.state->leader.value(); });
  show("kafka_topic_partition_leader_is_preferred", "1 if the preferred leader leads the partition, otherwise 0.",
       [](const Led& one) { return one.state->leader == one.state->replicas.front(); });
  show("kafka_topic_partition_replicas", "Replicas of the partition.",
       [](const Led& one) { return one.state->replicas.size(); });
  show("kafka_topic_partition_in_sync_replica", "In-sync replicas of the partition.",
       [](const Led& one) { return one.state->isr.size(); });
  show("kafka_topic_partition_under_replicated_partition",
       "1 if the partition has replicas that are not in sync, otherwise 0.",
       [](const Led& one) { return one.row->summary.is_under_replicated; });
  page.start("kafka_topic_partitions", "Partitions of the topic. The leader of partition 0 reports it.",
             MetricType::Gauge);
  for (const Led& one : led) {
    const metadata::TopicImage* topic = sources.image->find_topic(one.row->id.topic);
    if (one.row->id.partition == PartitionIndex{0} && topic != nullptr) {
      page.row(number(topic->partitions.size()), {{"topic", one.row->id.topic}});
    }
  }
  page.start("kafka_log_log_size", "Size of the partition's log on this broker, in bytes.", MetricType::Gauge);
  for (const PartitionRow& row : *sources.rows) {
    page.row(static_cast<double>(row.summary.bytes), labels_of(row.id));
  }
}

}  // namespace

void add_strimzi(Page& page, const MetricSources& sources) {
  add_broker(page, sources);
  add_quorum(page, sources.quorum);
  add_requests(page, sources);
  add_topics(page, *sources.rows);
  add_partitions(page, sources);
  add_exporter_groups(page, sources.lags);
}

}  // namespace millrace::app
