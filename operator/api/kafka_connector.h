#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_connect.h"

// The types for crds/kafkaconnectors.yaml. They have the same fields as the schema, like the types in kafka_cluster.h.
namespace millrace::api {

struct AutoRestart {
  bool enabled = true;
  std::optional<int32_t> max_restarts;
};
template <class Visitor, SameBut<AutoRestart> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [enabled, max_restarts] = value;
  visit("enabled", enabled), visit("maxRestarts", max_restarts);
}

struct KafkaConnectorSpec {
  LocalRef connect_ref;
  std::string connector;
  std::string class_name;
  std::string version;
  int32_t tasks_max = 1;
  std::string state;
  Config config;
  AutoRestart auto_restart;
  std::string deletion_policy;
};
template <class Visitor, SameBut<KafkaConnectorSpec> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [connect_ref, connector, class_name, version, tasks_max, state, config, auto_restart, deletion_policy] = value;
  visit("connectRef", connect_ref), visit("name", connector), visit("class", class_name), visit("version", version);
  visit("tasksMax", tasks_max), visit("state", state), visit("config", config), visit("autoRestart", auto_restart);
  visit("deletionPolicy", deletion_policy);
}

struct TaskStatus {
  int32_t id = 0;
  std::string state;
  std::optional<std::string> worker;
  std::optional<std::string> error;
};
template <class Visitor, SameBut<TaskStatus> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [id, state, worker, error] = value;
  visit("id", id), visit("state", state), visit("worker", worker), visit("error", error);
}

struct RestartStatus {
  int32_t count = 0;
  std::optional<std::string> last_time;
  std::optional<std::string> next_time;
};
template <class Visitor, SameBut<RestartStatus> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [count, last_time, next_time] = value;
  visit("count", count), visit("lastTime", last_time), visit("nextTime", next_time);
}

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
template <class Visitor, SameBut<KafkaConnectorStatus> S>
void visit_fields(Visitor& visit, S& value) {
  auto& [observed_generation, conditions, name, type, state, error, tasks_max, selector, tasks_running, tasks,
         consumer_group, lag, topics, missing_acls, auto_restart, restarted_for] = value;
  visit("observedGeneration", observed_generation), visit("conditions", conditions), visit("name", name);
  visit("type", type), visit("state", state), visit("error", error), visit("tasksMax", tasks_max);
  visit("selector", selector), visit("tasksRunning", tasks_running), visit("tasks", tasks);
  visit("consumerGroup", consumer_group), visit("lag", lag), visit("topics", topics);
  visit("missingAcls", missing_acls), visit("autoRestart", auto_restart), visit("restartedFor", restarted_for);
}

kube::Json to_json(const KafkaConnectorStatus& status);
KafkaConnectorStatus connector_status_of(const kube::Object& connector);

struct KafkaConnector : KafkaConnectorSpec {
  kube::Object object;
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;

  // Fills in `connector`. Error: invalid_argument if the object breaks its schema or rules. The status is not checked.
  static Result<KafkaConnector> from(const kube::Object& object);
  // The configuration as Kafka Connect stores it: `config`, and the properties that have fields of their own.
  Config whole_config() const;
};

// These read a KafkaConnector that may be invalid.
kube::ObjectKey connect_of(const kube::Object& connector);
std::string name_in_connect(const kube::Object& connector);

}  // namespace millrace::api
