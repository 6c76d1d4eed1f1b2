#include <utility>

#include "operator/controller/observe/observe.h"

namespace millrace::controller {

namespace {

std::vector<int32_t> numbers(const std::vector<BrokerId>& ids) {
  std::vector<int32_t> result;
  for (const BrokerId id : ids) result.push_back(id.value());
  return result;
}

}  // namespace

Result<plan::ReplicaPlaces> places_of(admin::Client& kafka, int32_t brokers,
                                      std::optional<admin::TopicDescription>& topic) {
  plan::ReplicaPlaces places;
  TRY_ASSIGN(const admin::BrokersDescription up, kafka.describe_brokers());
  for (const admin::BrokerDescription& broker : up.brokers) {
    if (broker.id.value() < brokers) places.brokers[broker.id.value()].rack = broker.rack;
  }
  TRY_ASSIGN(std::vector<admin::TopicDescription> all, kafka.describe_topics());
  const std::string name = topic->name;
  topic.reset();
  for (admin::TopicDescription& each : all) {
    for (const admin::PartitionDescription& partition : each.partitions) {
      for (const BrokerId id : partition.replicas) {
        if (const auto at = places.brokers.find(id.value()); at != places.brokers.end()) ++at->second.replicas;
      }
      if (each.name != name) continue;
      places.partitions.push_back({.replicas = numbers(partition.replicas), .in_sync = numbers(partition.in_sync)});
    }
    if (each.name == name) topic = std::move(each);
  }
  return places;
}

plan::TopicFacts topic_facts(const admin::TopicDescription& topic, admin::Config config) {
  const auto count = [&](auto is_so) { return static_cast<int32_t>(std::ranges::count_if(topic.partitions, is_so)); };
  return {.id = topic.id.to_string(),
          .partitions = topic.partition_count(),
          .replicas = topic.replica_count(),
          .changing = count([](const auto& partition) { return partition.changes_replica_count(); }),
          .leaderless = count([](const auto& partition) { return partition.leader == kNoBroker; }),
          .config = std::move(config)};
}

Result<std::string> owner_of_topic(admin::Client& kafka, const std::string& topic) {
  const Result<std::optional<std::string>> recorded = kafka.describe_owner(topic);
  if (recorded) return recorded->value_or("");
  const Errc code = recorded.error().code;
  if (code == Errc::unknown_topic_or_partition || code == Errc::invalid_topic) return std::string();
  return recorded.error();
}

}  // namespace millrace::controller
