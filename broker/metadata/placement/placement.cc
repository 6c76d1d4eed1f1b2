#include "broker/metadata/placement/placement.h"

#include <map>
#include <string>

namespace millrace::metadata {
namespace {

using planner::Racks;

Racks racks_of(const ClusterImage& image) {
  std::map<std::string_view, Replicas> by_name;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.takes_replicas()) by_name[broker.rack].push_back(id);
  }
  Racks racks;
  for (auto& [name, rack] : by_name) racks.push_back(std::move(rack));
  return racks;
}

// Returns brokers that cannot take replicas now but are not decommissioned.
Replicas away_from(const ClusterImage& image) {
  Replicas away;
  for (const auto& [id, broker] : image.brokers) {
    if (!broker.takes_replicas() && !broker.decommissioned()) away.push_back(id);
  }
  return away;
}

}  // namespace

Result<std::vector<Replicas>> place_partitions(const ClusterImage& image, const std::vector<PartitionImage>& existing,
                                               int32_t count, int32_t replication_factor, uint64_t seed,
                                               const planner::Pressures& pressures) {
  const size_t brokers = image.placeable_brokers();
  const Replicas away = away_from(image);
  const size_t factor = static_cast<size_t>(replication_factor);
  if (replication_factor <= 0 || brokers == 0 || factor > brokers + away.size()) {
    return Error{Errc::invalid_replication_factor, "replication factor " + std::to_string(replication_factor) +
                                                       " with " + std::to_string(brokers + away.size()) + " brokers, " +
                                                       std::to_string(brokers) + " of them alive"};
  }
  if (factor > brokers) {
    TRY_ASSIGN(std::vector<Replicas> placed,
               place_partitions(image, existing, count, static_cast<int32_t>(brokers), seed, pressures));
    size_t next = seed % away.size();
    for (Replicas& replicas : placed) {
      for (size_t k = 0; k < factor - brokers; ++k) replicas.push_back(away[(next + k) % away.size()]);
      ++next;
    }
    return placed;
  }
  std::vector<Replicas> before;
  before.reserve(existing.size());
  for (const PartitionImage& partition : existing) before.push_back(partition.replicas);
  return planner::place_new_partitions(racks_of(image), pressures, before, static_cast<size_t>(count), factor, seed);
}

PartitionImage new_partition(const ClusterImage& image, Replicas replicas, Timestamp now_ms) {
  const auto in_sync = [&](auto may) {
    Replicas members;
    for (const BrokerId id : replicas) {
      const BrokerImage* broker = image.find_broker(id);
      if (broker != nullptr && may(*broker)) members.push_back(id);
    }
    return members;
  };
  PartitionImage partition;
  partition.isr = in_sync([](const BrokerImage& broker) { return broker.takes_leadership(); });
  if (partition.isr.empty()) partition.isr = in_sync([](const BrokerImage& broker) { return !broker.fenced; });
  ENSURE(!partition.isr.empty());
  partition.leader = partition.isr.front();
  partition.isr_since_ms = now_ms;
  partition.replicas = std::move(replicas);
  return partition;
}

}  // namespace millrace::metadata
