#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_cluster_status.h"
#include "operator/plan/observed.h"

// How much of their resources the brokers use.
namespace millrace::plan {

enum class Resource : uint8_t { cpu, network, disk, partitions };

// In percent of the capacity; for partitions, the number of replicas.
struct Usage {
  Resource resource = Resource::cpu;
  double mean = 0;    // of the brokers that are up, over the last minute
  double recent = 0;  // the same over the last seconds; 0 if brokers do not report that
  double peak = 0;    // of the busiest broker, over the last minute
  BrokerId busiest = kNoBroker;

  bool is_load() const { return resource == Resource::cpu || resource == Resource::network; }
};

// Why the usage of the brokers that are up is unknown; "": it is known.
std::string why_usage_is_unknown(const KafkaFacts& kafka);
// CPU comes first. The network is missing unless the specification states its capacity.
std::vector<Usage> usage_of(const api::KafkaCluster& cluster, const KafkaFacts& kafka);
// The usage if the brokers with ids below `brokers` shared all work evenly, without the cost of the replicas that are
// being copied. `rack` limits it to the brokers of one rack. The peak is that of the present brokers.
std::vector<Usage> demand_of(const api::KafkaCluster& cluster, const KafkaFacts& kafka, int32_t brokers,
                             std::string_view rack = "");
// Whether replicas are being copied and their share of the measured load is unknown. The demand then leaves out the
// load.
bool is_load_obscured(const KafkaFacts& kafka);
// For status.load; none if the usage is unknown.
std::optional<api::LoadStatus> load_status(const api::KafkaCluster& cluster, const KafkaFacts& kafka);

}  // namespace millrace::plan
