#include "cli/cluster/health.h"

#include <algorithm>

#include "broker/base/host_port.h"
#include "broker/base/numbers.h"
#include "broker/kafka_client/admin/configs.h"
#include "broker/kafka_client/admin/reassignments.h"
#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/describe_cluster.h"
#include "broker/protocol/messages/describe_quorum.h"

namespace millrace::cli {

namespace {

void examine_brokers(kafka_client::Cluster& cluster, ClusterHealth& health) {
  // The metadata lack a broker that is down and has no replicas. Older brokers cannot name it at all.
  const auto registered =
      kafka_client::ask_any(cluster, protocol::DescribeClusterRequest{.include_fenced_brokers = true});
  if (registered) {
    for (const auto& one : registered->brokers) {
      if (one.is_fenced) health.brokers.try_emplace(BrokerId(one.broker_id));
    }
  }
  for (auto& [id, broker] : health.brokers) {
    if (broker.state == "down") {
      health.problems.push_back({"brokerDown", name_of(id) + " is down"});
    } else if (const auto connection = cluster.at(id); !connection) {
      broker.state = "unreachable";
      health.problems.push_back({"brokerUnreachable", connection.error().context});
    }
  }
}

// Without a controller the metadata stop changing, and can look healthy.
void examine_quorum(kafka_client::Cluster& cluster, ClusterHealth& health) {
  const std::string subject = "the metadata quorum";
  protocol::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = "__cluster_metadata";
  request.topics.back().partitions.emplace_back().partition_index = 0;
  const auto response = kafka_client::ask_any(cluster, request);
  if (!response && response.error().code == Errc::unsupported_version) {
    health.unchecked.push_back(subject + ", which these brokers do not describe");
  } else if (response &&
             kafka_client::is_code(response->error_code, protocol::ErrorCode::cluster_authorization_failed)) {
    health.unchecked.push_back(subject + ", which needs the permission Describe on the cluster");
  } else {
    if (response && response->error_code == 0 && !response->topics.empty()) {
      for (const auto& log : response->topics.front().partitions) {
        if (log.error_code == 0 && log.leader_id >= 0) health.controller = log.leader_id;
      }
    }
    if (!health.controller) health.problems.push_back({"noController", "no controller of " + subject + " answers"});
  }
}

// The min.insync.replicas of the topics that lack a replica.
std::map<std::string, size_t> in_sync_minimums(kafka_client::Cluster& cluster, const kafka_client::ClusterView& seen,
                                               ClusterHealth& health) {
  std::vector<admin::ConfigResource> topics;
  const auto lacks_replica = [](const auto& one) { return one.in_sync.size() < one.replicas.size(); };
  for (const auto& topic : seen.topics) {
    if (std::any_of(topic.partitions.begin(), topic.partitions.end(), lacks_replica)) {
      topics.push_back(admin::topic_resource(topic.name));
    }
  }
  const auto configs = kafka_client::read_configs(cluster, topics);
  if (!configs) health.unchecked.push_back("min.insync.replicas: " + configs.error().context);
  std::map<std::string, size_t> minimums;
  for (size_t i = 0; i < topics.size(); ++i) {
    const std::string value = configs ? kafka_client::value_of((*configs)[i], "min.insync.replicas") : "";
    minimums[topics[i].name] = parse_number<size_t>(value).value_or(1);
  }
  return minimums;
}

void examine_partitions(kafka_client::Cluster& cluster, const kafka_client::ClusterView& seen, ClusterHealth& health) {
  const std::map<std::string, size_t> minimums = in_sync_minimums(cluster, seen, health);
  kafka_client::Reassignments moves;
  if (!minimums.empty() && health.controller) moves = kafka_client::list_reassignments(cluster).value_or({});
  HealthProblem offline{"withoutLeader", "without a leader"};
  HealthProblem unwritable{"belowMinInSync", "below min.insync.replicas, where writes with acks=all fail"};
  HealthProblem lagging{"notInSync", "with replicas that are not in sync"};
  for (const auto& topic : seen.topics) {
    health.topics += topic.is_internal ? 0 : 1;
    health.partitions += topic.partitions.size();
    for (const auto& partition : topic.partitions) {
      const kafka_client::TopicPartition key{topic.name, partition.index};
      const size_t coming = moves.contains(key) ? moves.at(key).adding.size() : 0;
      if (partition.leader == kNoBroker) {
        offline.partitions.push_back(key);
      } else if (partition.in_sync.size() + coming < partition.replicas.size()) {
        (partition.in_sync.size() < minimums.at(topic.name) ? unwritable : lagging).partitions.push_back(key);
      }
    }
  }
  for (HealthProblem* const problem : {&offline, &unwritable, &lagging}) {
    const size_t affected = problem->partitions.size();
    problem->message.insert(0, std::to_string(affected) + (affected == 1 ? " partition " : " partitions "));
    if (affected > 0) health.problems.push_back(std::move(*problem));
  }
}

}  // namespace

std::map<BrokerId, BrokerHealth> brokers_in(const kafka_client::ClusterView& seen) {
  std::map<BrokerId, BrokerHealth> brokers;
  for (const auto& one : seen.brokers.brokers) brokers[one.id] = {"up", host_port(one.host, one.port), one.rack};
  for (const auto& topic : seen.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader != kNoBroker) ++brokers[partition.leader].leaders;
      for (const BrokerId id : partition.replicas) ++brokers[id].replicas;
    }
  }
  return brokers;
}

Result<ClusterHealth> examine_cluster(kafka_client::Cluster& cluster) {
  TRY_ASSIGN(const kafka_client::ClusterView seen, cluster.view(std::nullopt));
  ClusterHealth health;
  health.cluster_id = seen.cluster_id;
  health.brokers = brokers_in(seen);
  examine_brokers(cluster, health);
  examine_quorum(cluster, health);
  examine_partitions(cluster, seen, health);
  return health;
}

}  // namespace millrace::cli
