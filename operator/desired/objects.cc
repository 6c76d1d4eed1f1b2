#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "operator/desired/desired.h"
#include "operator/desired/external.h"
#include "operator/desired/made.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/routes.h"
#include "operator/desired/schema_registry.h"

namespace millrace::desired {

// Allows one broker at a time to be away, and none while replicas lag: Kubernetes counts a broker that still catches
// up as available. A drain may always evict pods that are not ready, because no client uses them.
kube::Object pod_disruption_budget(const api::KafkaCluster& cluster, bool has_lagging_replicas) {
  const Json spec{{"maxUnavailable", has_lagging_replicas ? 0 : 1},
                  {"unhealthyPodEvictionPolicy", "AlwaysAllow"},
                  {"selector", {{"matchLabels", selector(cluster.name)}}}};
  return kube::Object(owned_object(cluster, "PodDisruptionBudget", stateful_set_name(cluster.name), spec,
                                   cluster.pod_disruption_budget.labels));
}

// Has an effect only where the Prometheus Operator is installed.
kube::Object pod_monitor(const api::KafkaCluster& cluster) {
  const Json endpoint{{"port", std::string(kHttpPortName)}, {"path", "/metrics"}};
  const Json spec{{"selector", {{"matchLabels", selector(cluster.name)}}},
                  {"podTargetLabels", Json::array({kClusterLabel})},  // deploy/monitoring selects clusters by it
                  {"podMetricsEndpoints", Json::array({endpoint})}};
  return kube::Object(
      owned_object(cluster, "PodMonitor", stateful_set_name(cluster.name), spec, cluster.pod_monitor.labels));
}

// Has no rights, and pods get no token, because brokers never call the API server.
kube::Object service_account(const api::KafkaCluster& cluster) {
  Json account = owned_object(cluster, "ServiceAccount", stateful_set_name(cluster.name), nullptr);
  account["automountServiceAccountToken"] = false;
  return kube::Object(account);
}

std::vector<kube::Object> objects_of(const api::KafkaCluster& cluster, const Defaults& defaults,
                                     const std::string& cluster_id, const Present& present) {
  kube::Json map = config_map(cluster, cluster_id, present).json();
  kube::Json set = stateful_set(cluster, defaults, cluster_id).json();
  const std::string image = set["spec"]["template"]["spec"]["containers"][0].value("image", "");
  // Pods that have never run may need what this release changes.
  const kube::Object* const before = present.has_served ? present.config_map : nullptr;
  const kube::Object made = keep_what_was_made(cluster, cluster_id, before, image == defaults.image, set, map);
  set["spec"]["template"] = pod_template_of(made, cluster, defaults);
  const std::string hash = made.text_at({"template", "metadata", "annotations", kTemplateHash});
  for (const std::string& prefix : {std::string(), config_prefix(hash)}) {
    set_config_files(made, prefix, cluster, defaults, present, map["data"]);
  }
  // A copy in case somebody deletes the ConfigMap. An annotation of the pod template would restart the brokers.
  if (!present.has_log.empty()) set["metadata"]["annotations"][std::string(kHasLog)] = present.has_log;
  if (const std::string version = cluster.object.annotation(kDefaults); !version.empty()) {
    for (kube::Json* object : {&map, &set}) (*object)["metadata"]["annotations"][std::string(kDefaults)] = version;
  }
  // The API server rejects changes of volumeClaimTemplates.
  if (present.set != nullptr && present.set->has({"spec", "volumeClaimTemplates"})) {
    set["spec"]["volumeClaimTemplates"] = present.set->json()["spec"]["volumeClaimTemplates"];
  }
  std::vector<kube::Object> result = external_services(cluster, defaults, present.assigned);
  result.emplace_back(std::move(map));
  result.push_back(headless_service(cluster));
  kube::Json bootstrap = bootstrap_service(cluster).json();
  std::set<std::string> kinds = defaults.is_local ? std::set<std::string>() : route_kinds(cluster);
  kinds.insert(present.route_kinds.begin(), present.route_kinds.end());
  if (!kinds.empty()) bootstrap["metadata"]["annotations"][std::string(kRoutes)] = join(kinds, ",");
  result.emplace_back(std::move(bootstrap));
  std::ranges::copy(external_bootstrap_services(cluster, defaults, present.assigned), std::back_inserter(result));
  if (cluster.schema_registry) result.push_back(registry_service(cluster));
  // A budget for a single broker protects nothing.
  if (cluster.replicas > 1 && cluster.pod_disruption_budget.enabled) {
    result.push_back(pod_disruption_budget(cluster, present.has_lagging_replicas));
  }
  if (!defaults.is_local) {
    for (kube::Object& route : routes(cluster)) result.push_back(std::move(route));
    result.push_back(service_account(cluster));
    if (cluster.network_policy.enabled) result.push_back(network_policy(cluster, defaults));
    if (cluster.pod_monitor.enabled) result.push_back(pod_monitor(cluster));
  }
  result.emplace_back(std::move(set));
  return result;
}

}  // namespace millrace::desired
