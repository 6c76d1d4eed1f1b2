// Finds fields of a KafkaCluster that have no effect on the local backend.

#include <array>
#include <nlohmann/json.hpp>

#include "operator/desired/names.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

using kube::Json;

// The parts of spec.template.pod that operator/local uses, as docs/internals/local-backend.md describes. "[]" stands
// for every item of a list. All other parts have no effect there.
const Json& parts_used_locally() {
  static const Json parts = Json::parse(R"({
    "metadata": {"labels": true, "annotations": true},
    "spec": {
      "terminationGracePeriodSeconds": true,
      "containers": {"[]": {
        "name": true, "command": true, "args": true,
        "env": {"[]": {"name": true, "value": true, "valueFrom": {"fieldRef": {"fieldPath": true, "apiVersion": true}}}},
        "ports": {"[]": {"name": true, "containerPort": true}},
        "volumeMounts": {"[]": {"name": true, "mountPath": true}},
        "readinessProbe": {"httpGet": {"path": true, "port": true}, "periodSeconds": true, "failureThreshold": true}
      }},
      "volumes": {"[]": {"name": true, "configMap": {"name": true}, "persistentVolumeClaim": {"claimName": true},
                         "secret": {"secretName": true, "optional": true, "items": {"[]": {"key": true, "path": true}}},
                         "emptyDir": {}}}
    }})");
  return parts;
}

bool has_local_form(const std::string& name, const Json& value) {
  if (name == "fieldPath" && value.is_string()) {
    const auto path = value.get<std::string>();
    return path == "metadata.name" || path == "metadata.namespace" || path.starts_with("metadata.labels['");
  }
  // Pods get other port numbers than they ask for. A number may therefore belong to another process.
  return name != "port" || value.is_string();
}

// Adds the parts of `given`, which has the path `at`, that are not among the `used` ones.
void add_unused_parts(const Json& given, const Json& used, const std::string& at, std::vector<std::string>& found) {
  if (used.is_boolean()) return;
  for (size_t i = 0; given.is_array() && i < given.size(); ++i) {
    const bool is_named = given[i].contains("name") && given[i]["name"].is_string();
    const std::string name = is_named ? given[i]["name"].get<std::string>() : "";
    const std::string below = at + "[" + (name.empty() ? std::to_string(i) : name) + "]";
    if (at.ends_with(".containers") && name != desired::kContainer) {  // a pod has one process
      found.push_back(below);
    } else {
      add_unused_parts(given[i], used["[]"], below, found);
    }
  }
  if (!given.is_object()) return;
  for (const auto& [name, value] : given.items()) {
    const std::string below = std::string(at).append(".").append(name);
    if (used.contains(name) && has_local_form(name, value)) {
      add_unused_parts(value, used[name], below, found);
    } else {
      found.push_back(below);
    }
  }
}

void add_storage(const api::KafkaCluster& cluster, std::vector<std::string>& found) {
  const bool has_claims = cluster.storage.type == api::StorageType::persistent_claim;
  if (!cluster.storage.size.empty()) found.emplace_back("spec.storage.size");
  if (cluster.storage.auto_grow) found.emplace_back("spec.storage.autoGrow");
  if (!cluster.storage.storage_class.empty()) found.emplace_back("spec.storage.class");
  if (cluster.storage.delete_claim && !has_claims) found.emplace_back("spec.storage.deleteClaim");
  if (cluster.storage.replace_lost_after_seconds) found.emplace_back("spec.storage.replaceLostAfterSeconds");
}

// Brokers on this machine need no Services.
void add_external(const Json& listeners, const std::string& name, std::vector<std::string>& found) {
  for (const Json& listener : listeners) {
    if (listener["name"] != name) continue;
    for (const char* field : {"type", "service", "advertised", "bootstrap", "ingress", "tlsRoute"}) {
      if (listener.contains(field)) found.push_back("spec.listeners[" + name + "]." + field);
    }
  }
}

}  // namespace

std::vector<std::string> ignored_locally(const api::KafkaCluster& cluster) {
  std::vector<std::string> found;
  if (!cluster.image.empty()) found.emplace_back("spec.image");
  add_storage(cluster, found);
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.type != "internal") add_external(cluster.object.json()["spec"]["listeners"], listener.name, found);
    if (listener.network_policy_peers) found.push_back("spec.listeners[" + listener.name + "].networkPolicyPeers");
  }
  // Autoscaling takes a CPU limit as the capacity of a broker, although nothing enforces it.
  const bool is_capacity = cluster.autoscaling && cluster.resources && cluster.resources->requests.empty() &&
                           cluster.resources->limits.size() == 1 && cluster.resources->limits.contains("cpu");
  if (cluster.resources && !is_capacity) found.emplace_back("spec.resources");
  if (!cluster.user_namespaces.empty()) found.emplace_back("spec.userNamespaces");
  if (cluster.object.has({"spec", "certificates"})) found.emplace_back("spec.certificates");
  if (cluster.rack) found.emplace_back("spec.rack");
  if (!cluster.maintenance_windows.empty()) found.emplace_back("spec.maintenanceWindows");
  for (const char* companion : {"podMonitor", "podDisruptionBudget", "networkPolicy", "console"}) {
    if (cluster.object.has({"spec", companion})) found.push_back(std::string("spec.") + companion);
  }
  const api::Template& given = cluster.merged_over;
  if (given.pod) add_unused_parts(given.pod->json(), parts_used_locally(), "spec.template.pod", found);
  if (given.service && !given.service->json().empty()) found.emplace_back("spec.template.service");
  return found;
}

}  // namespace millrace::plan
