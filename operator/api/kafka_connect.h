#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_topic.h"

// The types for crds/kafkaconnects.yaml. They have the same fields as the schema, like the types in kafka_cluster.h.
namespace millrace::api {

struct LocalRef {
  std::string name;
};
template <class Visitor, SameBut<LocalRef> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [name] = value;
  visit("name", name);
}

struct ConnectPlugin {
  std::string name;
  std::string image;
  std::string path;
  std::string pull_policy;
};
template <class Visitor, SameBut<ConnectPlugin> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [name, image, path, pull_policy] = value;
  visit("name", name), visit("image", image), visit("path", path), visit("pullPolicy", pull_policy);
}

struct ConnectLogging {
  std::string level = "INFO";
  Config loggers;
};
template <class Visitor, SameBut<ConnectLogging> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [level, loggers] = value;
  visit("level", level), visit("loggers", loggers);
}

struct ConnectTemplate {
  std::optional<kube::Object> pod;
};
template <class Visitor, SameBut<ConnectTemplate> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [pod] = value;
  visit("pod", pod);
}

struct KafkaConnectSpec {
  ClusterRef cluster_ref;
  std::optional<LocalRef> user_ref;
  int32_t replicas = 1;
  std::string image;
  std::vector<ConnectPlugin> plugins;
  std::string plugin_delivery;
  std::vector<LocalRef> secrets;
  Config config;
  std::string group_id;
  std::string config_topic;
  std::string offset_topic;
  std::string status_topic;
  Resources resources;
  std::vector<std::string> jvm_options;
  ConnectLogging logging;
  Rollout rollout;
  ConnectTemplate merged_over;
};
template <class Visitor, SameBut<KafkaConnectSpec> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [cluster_ref, user_ref, replicas, image, plugins, plugin_delivery, secrets, config, group_id, config_topic,
         offset_topic, status_topic, resources, jvm_options, logging, rollout, merged_over] = value;
  visit("clusterRef", cluster_ref), visit("userRef", user_ref), visit("replicas", replicas), visit("image", image);
  visit("plugins", plugins), visit("pluginDelivery", plugin_delivery), visit("secrets", secrets);
  visit("config", config), visit("groupId", group_id), visit("configStorageTopic", config_topic);
  visit("offsetStorageTopic", offset_topic), visit("statusStorageTopic", status_topic), visit("resources", resources);
  visit("jvmOptions", jvm_options), visit("logging", logging), visit("rollout", rollout);
  visit("template", merged_over);
}

struct ConnectorPlugin {
  std::string class_name;
  std::string type;
  std::string version;
};
template <class Visitor, SameBut<ConnectorPlugin> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [class_name, type, version] = value;
  visit("class", class_name), visit("type", type), visit("version", version);
}

struct KafkaConnectStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  int32_t replicas = 0;
  int32_t ready_replicas = 0;
  std::string workers_ready;
  std::string selector;
  std::optional<std::string> group_id;
  std::optional<std::string> config_topic;
  std::optional<std::string> offset_topic;
  std::optional<std::string> status_topic;
  std::optional<std::string> version;
  std::vector<ConnectorPlugin> plugins;
  std::optional<int32_t> connectors;
  std::vector<std::string> unmanaged_connectors;
  std::vector<std::string> missing_acls;
};
template <class Visitor, SameBut<KafkaConnectStatus> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [observed_generation, conditions, replicas, ready_replicas, workers_ready, selector, group_id, config_topic,
         offset_topic, status_topic, version, plugins, connectors, unmanaged_connectors, missing_acls] = value;
  visit("observedGeneration", observed_generation), visit("conditions", conditions), visit("replicas", replicas);
  visit("readyReplicas", ready_replicas), visit("workersReady", workers_ready), visit("selector", selector);
  visit("groupId", group_id), visit("configStorageTopic", config_topic), visit("offsetStorageTopic", offset_topic);
  visit("statusStorageTopic", status_topic), visit("version", version), visit("plugins", plugins);
  visit("connectors", connectors), visit("unmanagedConnectors", unmanaged_connectors);
  visit("missingAcls", missing_acls);
}

kube::Json to_json(const KafkaConnectStatus& status);
KafkaConnectStatus connect_status_of(const kube::Object& connect);

struct KafkaConnect : KafkaConnectSpec {
  kube::Object object;
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;
  kube::ObjectKey cluster;

  // Error: invalid_argument if the object breaks its schema or rules. The status is not checked.
  static Result<KafkaConnect> from(const kube::Object& object);
};

}  // namespace millrace::api
