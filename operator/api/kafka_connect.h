#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_topic.h"

// The types for crds/kafkaconnects.yaml; see kafka_cluster.h.
namespace millrace::api {

struct LocalRef {
  std::string name;
};

struct ConnectPlugin {
  std::string name;
  std::string image;
  std::string path;
  std::string pull_policy;
};

struct ConnectLogging {
  std::string level = "INFO";
  Config loggers;
};

struct ConnectTemplate {
  std::optional<kube::Object> pod;
};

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
  std::string config_topic;  // "configStorageTopic"
  std::string offset_topic;  // "offsetStorageTopic"
  std::string status_topic;  // "statusStorageTopic"
  Resources resources;
  std::vector<std::string> jvm_options;
  ConnectLogging logging;
  Rollout rollout;
  ConnectTemplate merged_over;  // "template"
};

struct ConnectorPlugin {
  std::string class_name;  // "class"
  std::string type;
  std::string version;
};

struct KafkaConnectStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  int32_t replicas = 0;
  int32_t ready_replicas = 0;
  std::string workers_ready;
  std::string selector;
  std::optional<std::string> group_id;
  std::optional<std::string> config_topic;  // "configStorageTopic"
  std::optional<std::string> offset_topic;  // "offsetStorageTopic"
  std::optional<std::string> status_topic;  // "statusStorageTopic"
  std::optional<std::string> version;
  std::vector<ConnectorPlugin> plugins;
  std::optional<int32_t> connectors;
  std::vector<std::string> unmanaged_connectors;
  std::vector<std::string> missing_acls;
};

kube::Json to_json(const KafkaConnectStatus& status);
KafkaConnectStatus connect_status_of(const kube::Object& connect);

struct KafkaConnect : KafkaConnectSpec, Identity {
  kube::ObjectKey cluster;

  // Error: invalid_argument if the object breaks its schema or rules. The status is not checked.
  static Result<KafkaConnect> from(const kube::Object& object);
};

}  // namespace millrace::api
