#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_connect.h"

// The types for crds/kafkaconnectors.yaml; see kafka_cluster.h.
namespace millrace::api {

struct AutoRestart {
  bool enabled = true;
  std::optional<int32_t> max_restarts;
};

struct KafkaConnectorSpec {
  LocalRef connect_ref;
  std::string connector;   // "name"
  std::string class_name;  // "class"
  std::string version;
  int32_t tasks_max = 1;
  std::string state;
  Config config;
  AutoRestart auto_restart;
  std::string deletion_policy;
};

struct TaskStatus {
  int32_t id = 0;
  std::string state;
  std::optional<std::string> worker;
  std::optional<std::string> error;
};

struct RestartStatus {
  int32_t count = 0;
  std::optional<std::string> last_time;
  std::optional<std::string> next_time;
};

struct KafkaConnectorStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  std::optional<std::string> name;
  std::optional<std::string> type;
  std::optional<std::string> state;
  std::optional<std::string> error;
  int32_t tasks_max = 0;
  std::string selector;
  std::optional<std::string> tasks_running;
  std::vector<TaskStatus> tasks;
  std::optional<std::string> consumer_group;
  std::optional<int64_t> lag;
  std::vector<std::string> topics;
  std::vector<std::string> missing_acls;
  std::optional<RestartStatus> auto_restart;
  std::optional<std::string> restarted_for;
};

kube::Json to_json(const KafkaConnectorStatus& status);
KafkaConnectorStatus connector_status_of(const kube::Object& connector);

struct KafkaConnector : KafkaConnectorSpec, Identity {
  // Fills in `connector`. Error: invalid_argument if the object breaks its schema or rules. The status is not checked.
  static Result<KafkaConnector> from(const kube::Object& object);
  // The configuration as Kafka Connect stores it: `config`, and the properties that have fields of their own.
  Config whole_config() const;
};

// These read a KafkaConnector that may be invalid.
kube::ObjectKey connect_of(const kube::Object& connector);
std::string name_in_connect(const kube::Object& connector);

}  // namespace millrace::api
