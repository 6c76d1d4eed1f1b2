// Finds what a specification asks for in vain.

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/properties/properties.h"
#include "operator/api/quantity.h"
#include "operator/desired/desired.h"
#include "operator/desired/names.h"
#include "operator/desired/schema_registry.h"
#include "operator/desired/security.h"
#include "operator/plan/access/cluster_security.h"
#include "operator/plan/bucket/cluster_object_storage.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

constexpr std::string_view kNotSupported = "NotSupported";
constexpr std::string_view kInvalidSpec = "InvalidSpec";

// False if only the brokers can check the value. Another image may know other properties, and only brokers see values
// from their environment.
bool is_for_our_brokers(const api::KafkaCluster& cluster, const desired::Defaults& defaults, const std::string& value) {
  const bool is_our_image = defaults.is_local || cluster.image.empty() || cluster.image == defaults.image;
  return is_our_image && value.find("${") == std::string::npos;
}

// The value of a property that is a size, or its default.
int64_t size_of(const api::KafkaCluster& cluster, const char* name) {
  const auto set = cluster.config.find(name);
  const std::string_view text = set == cluster.config.end()
                                    ? std::string_view(find_config_key(properties::all_keys(), name)->fallback)
                                    : set->second;
  return std::max<int64_t>(leading_number<int64_t>(text).value_or(0), 0);
}

// The properties in spec.config that need more brokers than the cluster has, such as "min.insync.replicas = 2".
std::string more_than_brokers(const api::KafkaCluster& cluster) {
  std::vector<std::string> found;
  for (const char* name : {"default.replication.factor", "min.insync.replicas", "offsets.topic.replication.factor",
                           "transaction.state.log.min.isr", "transaction.state.log.replication.factor"}) {
    const auto set = cluster.config.find(name);
    if (set == cluster.config.end()) continue;
    const std::string digits = set->second.substr(set->second.starts_with('+') ? 1 : 0);
    if (leading_number<int32_t>(digits).value_or(0) > cluster.replicas) found.push_back(name + (" = " + set->second));
  }
  return join(found, ", ");
}

// The properties in spec.config that Kafka has and Millrace accepts without any effect.
std::string properties_without_meaning(const api::KafkaCluster& cluster, const desired::Defaults& defaults) {
  std::vector<std::string> found;
  for (const auto& [name, value] : cluster.config) {
    if (!is_for_our_brokers(cluster, defaults, value)) continue;
    const Result<properties::Checked> checked = properties::check(name, value);
    if (checked && checked->key == nullptr) found.push_back(name);
  }
  return join(found, ", ");
}

// This is a lower bound. It leaves out buffers that only heavy load fills, such as that of queued.max.request.bytes.
void add_memory_fault(const api::KafkaCluster& cluster, std::vector<SpecFault>& result) {
  constexpr int64_t kMiB = 1 << 20, kIdleMiB = 20;
  if (!cluster.object.has({"spec", "resources", "limits", "memory"})) return;
  const kube::Json& given = cluster.object.json()["spec"]["resources"]["limits"]["memory"];
  const std::string limit = given.is_string() ? given.get<std::string>() : given.dump();
  int64_t needed_mib = kIdleMiB;
  std::string parts = std::to_string(kIdleMiB) + "Mi when idle";
  const auto add = [&](const char* name, int64_t bytes_max = INT64_MAX) {
    const int64_t mib = std::min(size_of(cluster, name), bytes_max) / kMiB;
    needed_mib += mib;
    parts += ", " + std::to_string(mib) + "Mi for " + name;
  };
  add("message.max.bytes", size_of(cluster, "socket.request.max.bytes"));
  if (cluster.durability == "flushed") add("millrace.journal.bytes");
  if (cluster.object_storage) add("millrace.tiering.cache.bytes");
  const double limit_mib = api::bytes_of(limit).value_or(0) / kMiB;
  if (limit_mib <= 0 || limit_mib >= static_cast<double>(needed_mib)) return;  // Kubernetes takes 0 for no limit
  result.push_back({kInvalidSpec, "spec.resources.limits.memory is " + limit + ", but a broker needs at least " +
                                      std::to_string(needed_mib) + "Mi (" + parts +
                                      "), and more under load: raise the limit"});
}

void add_registry_faults(const api::KafkaCluster& cluster, std::vector<SpecFault>& faults) {
  const api::ListenerSpec* const chosen = desired::registry_listener(cluster);
  if (chosen == nullptr) return;
  const auto& [named, port] = *cluster.schema_registry;
  if (!named.empty() && chosen->name != named) {
    faults.push_back({kInvalidSpec, "spec.schemaRegistry.listener is " + named + ", but no listener has that name"});
  }
  bool is_taken = port == desired::kRpcPort || port == desired::kHttpPort || port == desired::kOperatorPort;
  for (const api::ListenerSpec& listener : cluster.listeners) is_taken = is_taken || listener.port == port;
  if (!is_taken) return;
  faults.push_back({kInvalidSpec, "port " + std::to_string(port) +
                                      " is used by a listener or reserved for the brokers: set "
                                      "spec.schemaRegistry.port to another one"});
}

}  // namespace

std::vector<SpecFault> faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults) {
  std::vector<SpecFault> result;
  if (cluster.replicas > kBrokersMax) {
    result.push_back({kNotSupported, "spec.replicas is " + std::to_string(cluster.replicas) +
                                         ", but a cluster can have at most " + std::to_string(kBrokersMax) +
                                         " brokers"});
  }
  if (!cluster.version.empty() && cluster.version != defaults.version) {
    result.push_back({kNotSupported, "spec.version is " + cluster.version + ", but this operator can only run " +
                                         defaults.version + ": leave spec.version empty"});
  }
  add_memory_fault(cluster, result);
  add_security_faults(cluster, defaults, result);
  add_registry_faults(cluster, result);
  add_object_storage_faults(cluster, defaults, result);
  for (const auto& [name, value] : cluster.config) {
    if (desired::is_reserved_property(name)) {
      result.push_back({kNotSupported, "spec.config sets " + name + ", which only the operator may set: remove it"});
    } else if (is_for_our_brokers(cluster, defaults, value)) {
      const Result<properties::Checked> checked = properties::check(name, value);
      if (!checked) result.push_back({kInvalidSpec, "spec.config: " + checked.error().context});
    }
  }
  return result;
}

void warn_of_ignored(const api::KafkaCluster& cluster, const desired::Defaults& defaults, Plan& plan) {
  if (const std::string more = more_than_brokers(cluster); !more.empty()) {
    warn("TooFewBrokers",
         "these properties in spec.config need more brokers than spec.replicas, which is " +
             std::to_string(cluster.replicas) + ": " + more +
             ". Brokers reject topics or records because of them. Remove them, and the operator sets suitable values",
         plan);
  }
  const std::string given = cluster.object.annotation(desired::kClusterIdAnnotation);
  const std::string id = cluster.object.text_at({"status", "clusterId"});
  if (!given.empty() && !id.empty() && given != id) {
    warn("ClusterIdIgnored",
         "annotation " + std::string(desired::kClusterIdAnnotation) + " is " + given + ", but the cluster's id is " +
             id + ". The id of a cluster cannot change after its brokers have started. Remove the annotation",
         plan);
  }
  const std::string fields = defaults.is_local ? join(ignored_locally(cluster), ", ") : "";
  if (!fields.empty()) warn("IgnoredLocally", "these fields have no effect on the local backend: " + fields, plan);
  const std::string names = properties_without_meaning(cluster, defaults);
  if (!names.empty()) warn("IgnoredProperties", "Millrace ignores these properties in spec.config: " + names, plan);
}

}  // namespace millrace::plan
