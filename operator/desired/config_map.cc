#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "operator/api/yaml_json.h"
#include "operator/desired/desired.h"
#include "operator/desired/external.h"
#include "operator/desired/live_properties.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"
#include "operator/desired/recovery.h"
#include "operator/desired/security.h"

namespace millrace::desired {

namespace {

// Users cannot set these. They differ between brokers, or follow from other fields of the specification.
constexpr std::array<std::string_view, 12> kReserved{"node.id",
                                                     "broker.id",
                                                     "process.roles",
                                                     "listeners",
                                                     "broker.rack",
                                                     "advertised.listeners",
                                                     "log.dir",
                                                     "log.dirs",
                                                     "listener.security.protocol.map",
                                                     "controller.quorum.voters",
                                                     "inter.broker.listener.name",
                                                     "metadata.log.dir"};
constexpr std::array<std::string_view, 12> kReservedOurs{
    "millrace.rpc.listener",        "millrace.rpc.advertised.listener",
    "millrace.http.listener",       "millrace.cluster.id",
    "millrace.metadata.log.create", "millrace.metadata.log.recovery",
    "millrace.metadata.log.lost",   "millrace.cluster.home",
    "millrace.balancing.mode",      "millrace.balancing.after.seconds",
    "millrace.schemas.listener",    "millrace.schemas.security.listener"};

constexpr int32_t kReplicasByDefault = 3;
constexpr int32_t kInSyncByDefault = 2;  // of three replicas: writes continue while one is away

// Sets properties that the specification leaves open.
void add_defaults(int32_t brokers, Json& properties) {
  const auto leave_or_set = [&](const char* name, int32_t value) {
    if (!properties.contains(name)) properties[name] = std::to_string(value);
  };
  const int32_t replicas = replicas_by_default(brokers);
  leave_or_set("default.replication.factor", replicas);
  leave_or_set("offsets.topic.replication.factor", replicas);
  leave_or_set("min.insync.replicas", replicas < kReplicasByDefault ? 1 : kInSyncByDefault);
}

constexpr std::string_view kRecoveryFilePrefix = "recovery";

// Pods of earlier recoveries still name their files, and start only if these exist. The files tell them nothing.
void keep_earlier_recovery_files(const Present& present, Json& data) {
  for (const std::string& from : present.recoveries) data[recovery_file(from)] = "";
  if (present.config_map == nullptr) return;
  for (const auto& [name, text] : present.config_map->at({"data"}).items()) {
    if (name.starts_with(kRecoveryFilePrefix)) data[name] = "";
  }
}

// How long a stopping broker may wait until the others can do without it. This is a part of its pod's grace period.
int64_t patience_ms(const api::KafkaCluster& cluster) {
  const auto& pod = cluster.merged_over.pod;
  const int64_t grace = pod ? pod->number_at({"spec", "terminationGracePeriodSeconds"}, kGraceSeconds) : kGraceSeconds;
  return 1'000 * std::max<int64_t>(grace - kStopSeconds, 0);
}

// Brokers of older releases do not know the second property and ignore it.
std::string recovery_yaml(const std::string& log_from) {
  const size_t colon = std::min(log_from.find(':'), log_from.size());
  Json properties{{"millrace.metadata.log.recovery", log_from.substr(0, colon)}};
  if (colon != log_from.size()) properties["millrace.metadata.log.lost"] = log_from.substr(colon + 1);
  return api::to_yaml(properties);
}

}  // namespace

int32_t replicas_by_default(int32_t brokers) { return std::min(brokers, kReplicasByDefault); }

bool is_reserved_property(std::string_view name) {
  return std::ranges::find(kReserved, name) != kReserved.end() ||
         std::ranges::find(kReservedOurs, name) != kReservedOurs.end() || is_reserved_for_security(name);
}

std::string recovery_file(std::string_view log_from) {
  const std::string_view name = log_from.substr(log_from.find('@') + 1);
  return std::string(kRecoveryFilePrefix) + "-" + std::string(name.substr(0, name.find(':'))) + ".yaml";
}

std::string broker_yaml(const api::KafkaCluster& cluster, const std::string& cluster_id) {
  Json properties = Json::object();
  for (const auto& [name, value] : cluster.config) {
    if (!is_live_property(name)) properties[name] = value;
  }
  // The arguments of a secure pod replace it.
  properties["listener.security.protocol.map"] =
      join(cluster.listeners, ",", [](const auto& one) { return variable_part(one.name) + ":PLAINTEXT"; });
  properties["controller.quorum.voters"] = quorum_voters(cluster);
  properties["millrace.cluster.id"] = cluster_id;
  if (cluster.metrics.strimzi_compatible) properties["millrace.metrics.strimzi.compatible"] = true;
  const char* const patience = "millrace.controlled.shutdown.permit.timeout.ms";
  if (!properties.contains(patience)) properties[patience] = std::to_string(patience_ms(cluster));
  add_defaults(cluster.replicas, properties);
  return api::to_yaml(properties);
}

std::string data_yaml(const api::KafkaCluster& cluster, const Present& present) {
  Json properties{{"millrace.cluster.home", cluster.name_space + "/" + cluster.name}};
  if (!present.has_log.empty()) properties["millrace.metadata.log.create"] = "false";
  // A new cluster takes writes before it has its live properties.
  if (cluster.durability == "flushed") properties["log.flush.interval.messages"] = "1";
  for (const auto& [name, value] : restore_properties(cluster)) properties[name] = value;
  return api::to_yaml(properties);
}

kube::Object config_map(const api::KafkaCluster& cluster, const std::string& cluster_id, const Present& present) {
  Json map = owned_object(cluster, "ConfigMap", config_map_name(cluster.name), nullptr);
  copy_restart_annotations(cluster, map);
  Json& annotations = map["metadata"]["annotations"];
  annotations[std::string(kClusterIdAnnotation)] = cluster_id;
  if (!present.has_log.empty()) annotations[std::string(kHasLog)] = present.has_log;
  if (!present.live_keys.empty()) annotations[std::string(kLiveKeys)] = join(present.live_keys, ",");
  Json data{{std::string(kConfigFile), broker_yaml(cluster, cluster_id)}};
  keep_earlier_recovery_files(present, data);
  if (const std::string from = cluster.object.annotation(kLogFrom); log_source(from)) {
    const bool is_done = present.has_log == from;
    const std::string file = recovery_file(from);
    data[file] = "";  // brokers read the optional file only if this file exists, too
    data[file + ".optional"] = is_done ? "" : recovery_yaml(from);
  }
  for (int32_t i = 0; i < cluster.replicas; ++i) {
    const bool has_all = std::ranges::all_of(cluster.listeners, [&](const auto& listener) {
      return listener.type == "internal" || present.addresses.contains(external_service_name(cluster, listener, i));
    });
    const auto before = has_all ? std::nullopt : advertised_before(cluster, present.config_map, i);
    if (!before && present.addresses.empty()) continue;
    data[advertised_file(std::to_string(i))] = before ? *before : advertised_yaml(cluster, present.addresses, i);
  }
  map["data"] = std::move(data);
  return kube::Object(std::move(map));
}

}  // namespace millrace::desired
