#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/kafka_client/cluster.h"

// Examines any Kafka cluster through its public APIs. This file prints nothing.
namespace millrace::cli {

struct BrokerHealth {
  std::string state = "down";  // "up"; or "unreachable" if the metadata list it, but it does not answer
  std::string address{}, rack{};
  int leaders = 0, replicas = 0;
};
struct HealthProblem {
  std::string kind;
  std::string message;
  std::vector<kafka_client::TopicPartition> partitions{};
};
struct ClusterHealth {
  std::string cluster_id;
  std::optional<int32_t> controller;
  std::map<BrokerId, BrokerHealth> brokers;
  size_t topics = 0, partitions = 0;
  std::vector<HealthProblem> problems;
  std::vector<std::string> unchecked;  // what the user may not read, or the brokers do not report
};

// The brokers that are up or have replicas, according to the metadata alone.
std::map<BrokerId, BrokerHealth> brokers_in(const kafka_client::ClusterView& seen);
// Fails only if no broker provides metadata.
Result<ClusterHealth> examine_cluster(kafka_client::Cluster& cluster);

}  // namespace millrace::cli
