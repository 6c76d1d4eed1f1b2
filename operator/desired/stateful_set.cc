#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "operator/desired/desired.h"
#include "operator/desired/external.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/object_storage.h"
#include "operator/desired/pod_parts.h"
#include "operator/desired/quorum.h"
#include "operator/desired/schema_registry.h"
#include "operator/desired/security.h"
#include "operator/kube/text_hash.h"

namespace millrace::desired {

namespace {

constexpr std::string_view kConfigPath = "/etc/millrace";
constexpr std::string_view kDataPath = "/var/lib/millrace";

Json from_field(std::string_view name, std::string_view path) {
  return {{"name", std::string(name)}, {"valueFrom", {{"fieldRef", {{"fieldPath", std::string(path)}}}}}};
}

Json value(const std::string& name, const std::string& text) { return {{"name", name}, {"value", text}}; }

Json environment(const api::KafkaCluster& cluster, const Defaults& defaults) {
  Json env = Json::array();
  env.push_back(from_field("POD_NAME", "metadata.name"));
  env.push_back(from_field("POD_NAMESPACE", "metadata.namespace"));
  env.push_back(from_field("NODE_ID", "metadata.labels['apps.kubernetes.io/pod-index']"));
  // All addresses, those of IPv6 as well: brokers recognize this variable (broker/app/main.cc).
  env.push_back(value("LISTEN_HOST", "0.0.0.0"));
  env.push_back(
      value("ADVERTISED_HOST", "$(POD_NAME)." + headless_service_name(cluster.name) + ".$(POD_NAMESPACE).svc"));
  for (const api::ListenerSpec& listener : cluster.listeners) {
    env.push_back(value("PORT_" + variable_part(listener.name), std::to_string(listener.port)));
  }
  env.push_back(value("PORT_" + variable_part(std::string(kRpcPortName)), std::to_string(kRpcPort)));
  env.push_back(value("PORT_" + variable_part(std::string(kHttpPortName)), std::to_string(kHttpPort)));
  if (has_external(cluster, defaults)) env.push_back(from_field("HOST_IP", "status.hostIP"));
  return env;
}

Json arguments(const api::KafkaCluster& cluster, const Defaults& defaults) {
  const auto listeners_at = [&](const std::string& host) {
    return join(cluster.listeners, ",", [&](const api::ListenerSpec& listener) {
      return variable_part(listener.name) + "://" + host + ":$(PORT_" + variable_part(listener.name) + ")";
    });
  };
  const std::string rpc = ":$(PORT_" + variable_part(std::string(kRpcPortName)) + ")";
  const std::string http = "$(LISTEN_HOST):$(PORT_" + variable_part(std::string(kHttpPortName)) + ")";
  const std::string directory = std::string(kConfigPath) + "/";
  Json result{"--config",   directory + std::string(kConfigFile),
              "--data-dir", std::string(kDataPath),
              "--set",      "node.id=$(NODE_ID)",
              "--set",      "listeners=" + listeners_at("$(LISTEN_HOST)"),
              "--set",      "millrace.rpc.listener=$(LISTEN_HOST)" + rpc,
              "--set",      "millrace.rpc.advertised.listener=$(ADVERTISED_HOST)" + rpc,
              "--set",      "millrace.http.listener=" + http};
  if (has_external(cluster, defaults)) {  // each broker has its own addresses
    result.insert(result.end(), {"--config", directory + advertised_file("$(NODE_ID)")});
  } else {
    result.insert(result.end(), {"--set", "advertised.listeners=" + listeners_at("$(ADVERTISED_HOST)")});
  }
  if (const std::string from = cluster.object.annotation(kLogFrom); log_source(from)) {
    result.insert(result.end(), {"--config", directory + recovery_file(from)});
  }
  return result;
}

Json ports(const api::KafkaCluster& cluster) {
  Json result = Json::array();
  for (const api::ListenerSpec& one : cluster.listeners) result.push_back(container_port(one.name, one.port));
  result.insert(result.end(), {container_port(kRpcPortName, kRpcPort), container_port(kHttpPortName, kHttpPort)});
  return result;
}

Json container(const api::KafkaCluster& cluster, const Defaults& defaults) {
  Json made{
      {"name", std::string(kContainer)},
      {"image", cluster.image.empty() ? defaults.image : cluster.image},
      {"command", Json::array({"millrace-broker"})},
      {"args", arguments(cluster, defaults)},
      {"env", environment(cluster, defaults)},
      {"ports", ports(cluster)},
      {"readinessProbe", http_probe("/readyz", kHttpPortName, 2, 2)},
      {"livenessProbe", http_probe("/healthz", kHttpPortName, 10, 6)},
      // The broker may recover its logs for minutes before it serves.
      {"startupProbe", http_probe("/healthz", kHttpPortName, 2, 300)},
      // The last lines of the log tell why a broker does not start. The operator shows them.
      {"terminationMessagePolicy", "FallbackToLogsOnError"},
      {"volumeMounts", Json::array({{{"name", std::string(kConfigVolume)}, {"mountPath", std::string(kConfigPath)}},
                                    {{"name", std::string(kDataVolume)}, {"mountPath", std::string(kDataPath)}}})},
      {"securityContext",
       {{"allowPrivilegeEscalation", false},
        {"readOnlyRootFilesystem", true},
        {"capabilities", {{"drop", Json::array({"ALL"})}}}}}};
  const Json& spec = cluster.object.json()["spec"];
  if (spec.contains("resources")) made["resources"] = spec["resources"];
  return made;
}

// Spreads pods over racks and nodes as far as possible.
Json spread(const api::KafkaCluster& cluster) {
  const std::string kNode = "kubernetes.io/hostname";
  Json result = Json::array();
  const auto over = [&](const std::string& key) {
    result.push_back({{"maxSkew", 1},
                      {"topologyKey", key},
                      {"whenUnsatisfiable", "ScheduleAnyway"},
                      {"labelSelector", {{"matchLabels", selector(cluster.name)}}}});
  };
  if (cluster.rack) over(cluster.rack->topology_key);
  if (!cluster.rack || cluster.rack->topology_key != kNode) over(kNode);
  return result;
}

Json security_context(const Defaults& defaults) {
  // OnRootMismatch: kubelet does not look at every file of a large volume before the broker starts.
  Json result{{"runAsNonRoot", true},
              {"seccompProfile", {{"type", "RuntimeDefault"}}},
              {"fsGroupChangePolicy", "OnRootMismatch"}};
  if (!defaults.assigns_ids) result.update({{"runAsUser", 10001}, {"runAsGroup", 10001}, {"fsGroup", 10001}});
  return result;
}

// Without requests, a broker gets almost no CPU time on a busy node, and misses the heartbeats of its quorum.
// Kubernetes takes a limit as the request if there is none.
void add_default_requests(Json& pod) {
  for (Json& each : pod["spec"]["containers"]) {
    if (each.value("name", "") != kContainer) continue;
    for (const auto& [resource, amount] : {std::pair("cpu", "100m"), std::pair("memory", "128Mi")}) {
      const kube::Object given(each);
      if (given.has({"resources", "requests", resource}) || given.has({"resources", "limits", resource})) continue;
      each["resources"]["requests"][resource] = amount;
    }
  }
}

Json pod_template(const api::KafkaCluster& cluster, const Defaults& defaults, const std::string& cluster_id) {
  Json labels = broker_labels(cluster);
  if (cluster.metrics.strimzi_compatible) {  // Strimzi's dashboards select by these
    labels["strimzi_io_cluster"] = cluster.name;
    labels["strimzi_io_name"] = stateful_set_name(cluster.name);
    labels["strimzi_io_kind"] = "Kafka";
    labels["strimzi_io_pool_name"] = "kafka";
    labels["strimzi_io_broker_role"] = "true";
  }
  Json volumes =
      Json::array({{{"name", std::string(kConfigVolume)}, {"configMap", {{"name", config_map_name(cluster.name)}}}}});
  if (cluster.storage.type == api::StorageType::ephemeral) {
    volumes.push_back({{"name", std::string(kDataVolume)}, {"emptyDir", Json::object()}});
  }
  Json made{{"metadata", {{"labels", std::move(labels)}, {"annotations", Json::object()}}},
            {"spec",
             {{"containers", Json::array({container(cluster, defaults)})},
              {"volumes", std::move(volumes)},
              {"terminationGracePeriodSeconds", kGraceSeconds},
              {"automountServiceAccountToken", false},
              {"enableServiceLinks", false},
              {"securityContext", security_context(defaults)}}}};
  for (const std::string& name : defaults.image_pull_secrets) {
    made["spec"]["imagePullSecrets"].push_back({{"name", name}});
  }
  if (!defaults.is_local) {
    made["spec"]["serviceAccountName"] = stateful_set_name(cluster.name);
    made["spec"]["topologySpreadConstraints"] = spread(cluster);
  }
  add_security(cluster, made);
  add_object_storage(cluster, made);
  add_schema_registry(cluster, made);
  if (cluster.merged_over.pod) made = merged(std::move(made), cluster.merged_over.pod->json());
  if (!defaults.is_local && !cluster.object.annotation(kDefaults).empty()) add_default_requests(made);
  copy_restart_annotations(cluster, made);
  made["metadata"]["annotations"][std::string(kTemplateHash)] =
      kube::text_hash(made.dump() + broker_yaml(cluster, cluster_id));
  // Not in the hash, so that it restarts no broker by itself.
  made["metadata"]["annotations"][std::string(kDefaultReplicas)] =
      std::to_string(replicas_by_default(cluster.replicas));
  return made;
}

Json claim_template(const api::KafkaCluster& cluster, const std::string& cluster_id) {
  Json claim{{"metadata",
              {{"name", std::string(kDataVolume)},
               {"labels", selector(cluster.name)},
               {"annotations", {{std::string(kClusterIdAnnotation), cluster_id}}}}},
             {"spec",
              {{"accessModes", Json::array({"ReadWriteOnce"})},
               {"resources", {{"requests", {{"storage", cluster.storage.size}}}}}}}};
  if (!cluster.storage.storage_class.empty()) claim["spec"]["storageClassName"] = cluster.storage.storage_class;
  return claim;
}

}  // namespace

kube::Object stateful_set(const api::KafkaCluster& cluster, const Defaults& defaults, const std::string& cluster_id) {
  Json spec{{"replicas", cluster.replicas},
            {"serviceName", headless_service_name(cluster.name)},
            {"selector", {{"matchLabels", selector(cluster.name)}}},
            {"podManagementPolicy", "Parallel"},
            {"updateStrategy", {{"type", "OnDelete"}}},
            {"template", pod_template(cluster, defaults, cluster_id)}};
  if (cluster.storage.type == api::StorageType::persistent_claim) {
    spec["volumeClaimTemplates"] = Json::array({claim_template(cluster, cluster_id)});
    // Keeps the claims when the set is deleted, because users may delete it to have it made again. Claims that should
    // go belong to the KafkaCluster.
    spec["persistentVolumeClaimRetentionPolicy"] = {{"whenDeleted", "Retain"}, {"whenScaled", "Retain"}};
  }
  return kube::Object(owned_object(cluster, "StatefulSet", stateful_set_name(cluster.name), std::move(spec)));
}

std::string template_hash_of(const kube::Object& stateful_set) {
  return stateful_set.text_at({"spec", "template", "metadata", "annotations", kTemplateHash});
}

}  // namespace millrace::desired
