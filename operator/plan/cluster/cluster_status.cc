#include <nlohmann/json.hpp>

#include "broker/base/host_port.h"
#include "broker/base/strings.h"
#include "operator/api/kafka_cluster_status.h"
#include "operator/desired/console.h"
#include "operator/desired/external.h"
#include "operator/desired/names.h"
#include "operator/desired/schema_registry.h"
#include "operator/kube/time.h"
#include "operator/plan/access/cluster_addresses.h"
#include "operator/plan/access/cluster_console.h"
#include "operator/plan/bucket/cluster_backup.h"
#include "operator/plan/bucket/cluster_object_storage.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_balancing.h"
#include "operator/plan/cluster/cluster_crashes.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

using kube::Json;

std::vector<api::BrokerStatus> brokers(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  std::vector<api::BrokerStatus> result;
  for (const PodFacts& pod : observed.pods) {
    api::BrokerStatus row{.id = pod.ordinal, .pod = pod.name, .ready = pod.is_ready};
    if (const metadata::BrokerReport* const known = observed.kafka.find(pod.ordinal)) {
      row.leaders = known->counts.leaders;
      row.partitions = known->counts.replicas;
      if (!known->rack.empty()) row.rack = known->rack;
    }
    row.last_crash = last_crash(cluster, pod);
    result.push_back(std::move(row));
  }
  keep_crashes_without_pod(cluster, result);
  return result;
}

api::RolloutStatus rollout(const ClusterObserved& observed, const Plan& plan, const std::string& hash) {
  api::RolloutStatus result{.revision = hash, .total = static_cast<int32_t>(observed.pods.size())};
  for (const PodFacts& pod : observed.pods) {
    if (pod.template_hash == hash && pod.is_ready) ++result.done;
    if (pod.is_deleting) result.current = pod.name;
  }
  result.progress = std::to_string(result.done) + "/" + std::to_string(result.total);
  for (const Block& block : plan.blocked_by) {
    result.blocked_by.push_back({.rule = block.rule, .object = block.object, .message = block.message});
  }
  return result;
}

std::optional<api::SchemaRegistryStatus> registry_status(const api::KafkaCluster& cluster,
                                                         const std::vector<PodFacts>& pods) {
  const api::ListenerSpec* const listener = desired::registry_listener(cluster);
  if (listener == nullptr) return std::nullopt;
  std::string address;
  for (const PodFacts& pod : pods) {
    const auto local = pod.local_ports.find(std::string(desired::kRegistryPortName));
    if (local != pod.local_ports.end()) {
      address = "127.0.0.1:" + std::to_string(local->second);
      break;
    }
    if (pod.has_schema_registry) address = host_port(desired::registry_host(cluster), cluster.schema_registry->port);
  }
  if (address.empty()) return std::nullopt;
  return api::SchemaRegistryStatus{(listener->tls ? "https://" : "http://") + address, listener->name};
}

}  // namespace

std::string bootstrap_of(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                         const std::vector<PodFacts>& pods) {
  std::string local;
  for (const PodFacts& pod : pods) {
    const auto port = pod.local_ports.find(listener.name);
    if (port != pod.local_ports.end())
      local += (local.empty() ? "" : ",") + ("127.0.0.1:" + std::to_string(port->second));
  }
  if (!local.empty() || pods.empty()) return local;
  return desired::bootstrap_host(cluster) + ":" + std::to_string(listener.port);
}

Json cluster_status(const api::KafkaCluster& cluster, const ClusterObserved& observed, const Plan& plan,
                    const desired::Defaults& defaults) {
  api::KafkaClusterStatus status{.replicas = static_cast<int32_t>(observed.pods.size()), .version = defaults.version};
  status.ready_replicas = ready_count(observed.pods);
  status.brokers_ready = std::to_string(status.ready_replicas) + "/" + std::to_string(cluster.replicas);
  status.selector =
      join(desired::selector(cluster.name), ",", [](const auto& label) { return label.first + "=" + label.second; });
  const std::string id =
      observed.kafka.cluster_id.empty() ? cluster.object.text_at({"status", "clusterId"}) : observed.kafka.cluster_id;
  if (!id.empty()) status.cluster_id = id;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    std::string address = desired::is_external(listener, defaults) ? external_bootstrap(cluster, listener, observed)
                                                                   : bootstrap_of(cluster, listener, observed.pods);
    if (!address.empty()) status.listeners.push_back({listener.name, std::move(address)});
  }
  if (cluster.object.has({"status", "checkedAt"})) status.checked_at = cluster.object.text_at({"status", "checkedAt"});
  status.brokers = brokers(cluster, observed);
  const api::KafkaCluster now = followed(cluster, observed);
  std::string hash = plan.revision;
  if (hash.empty()) hash = desired::template_hash_of(stateful_set_of(wanted_objects(now, observed, defaults)));
  status.rollout = rollout(observed, plan, hash);
  status.object_storage = object_storage_status(cluster, status.rollout.revision, observed);
  status.backup = backup_status(cluster.object, observed.kafka);
  status.restore = restore_status(now, observed);
  if (plan.advice) {
    status.autoscaling = {.replicas = plan.advice->replicas,
                          .reason = plan.advice->reason,
                          .since = kube::time_text(plan.advice->since_ms)};
  }
  status.schema_registry = registry_status(cluster, observed.pods);
  if (!observed.authorities.empty()) status.certificate_authorities = observed.authorities;
  status.balancing = balancing_status(observed.kafka);
  for (const Condition& condition : plan.conditions) {
    if (condition.type != kConsoleReady || condition.status != ConditionStatus::yes) continue;
    status.console = api::ConsoleStatus{desired::console_url(cluster)};
  }
  Json result = api::to_json(status);
  if (observed.awaits_keys && cluster.object.has({"status", "listeners"}))
    result["listeners"] = cluster.object.at({"status", "listeners"});
  // The health checks write it.
  if (cluster.object.has({"status", "load"})) result["load"] = cluster.object.json()["status"]["load"];
  return result;
}

}  // namespace millrace::plan
