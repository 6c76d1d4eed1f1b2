#include "broker/app/node/metered_work.h"

#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/partition.h"

namespace millrace::app {

std::vector<control::PartitionMeter::Replica> metered_replicas(replication::PartitionManager& partitions) {
  using Coordinator = control::PartitionMeter::Coordinator;
  std::vector<control::PartitionMeter::Replica> all;
  all.reserve(partitions.open_count());
  for (const auto& partition : partitions.all()) {
    const replication::PartitionSummary now = partition->summary();
    all.push_back(
        {partition->topic_id(), partition->id().partition, now.leads, now.bytes, now.traffic, now.uploaded_bytes});
    control::PartitionMeter::Replica& replica = all.back();
    if (partition->id().topic == metadata::kOffsetsTopic) replica.coordinator = Coordinator::groups;
    if (partition->id().topic == metadata::kTransactionsTopic) replica.coordinator = Coordinator::transactions;
  }
  return all;
}

void add_requests(control::PartitionMeter::Requests& requests, protocol::ApiKey api, uint64_t count) {
  using protocol::ApiKey;
  switch (api) {
    case ApiKey::produce:
      requests.produces += count;
      break;
    case ApiKey::fetch:
    case ApiKey::share_fetch:
    case ApiKey::share_acknowledge:
      requests.fetches += count;
      break;
    case ApiKey::heartbeat:
    case ApiKey::join_group:
    case ApiKey::sync_group:
    case ApiKey::offset_commit:
    case ApiKey::offset_fetch:
    case ApiKey::txn_offset_commit:
    case ApiKey::consumer_group_heartbeat:
    case ApiKey::share_group_heartbeat:
    case ApiKey::streams_group_heartbeat:
      requests.of_groups += count;
      break;
    case ApiKey::add_partitions_to_txn:
    case ApiKey::add_offsets_to_txn:
    case ApiKey::end_txn:
      requests.of_transactions += count;
      break;
    default:
      break;
  }
}

}  // namespace millrace::app
