#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/condition.h"
#include "operator/kube/object.h"

// The types for the status of a KafkaCluster. They have the same fields as the schema, like the types in
// kafka_cluster.h. Optional members are omitted from the JSON while they are unknown.
namespace millrace::api {

struct ListenerStatus {
  std::string name;
  std::string bootstrap_servers;  // "host:port,…"
};
template <class Visitor, SameBut<ListenerStatus> S>
void visit_fields(Visitor& visit, S& listener) {
  auto& [name, bootstrap_servers] = listener;
  visit("name", name), visit("bootstrapServers", bootstrap_servers);
}

struct CrashStatus {
  std::string time;
  std::string cause;
};
template <class Visitor, SameBut<CrashStatus> S>
void visit_fields(Visitor& visit, S& crash) {
  auto& [time, cause] = crash;
  visit("time", time), visit("cause", cause);
}

struct BrokerStatus {
  int32_t id = 0;
  std::string pod;
  bool ready = false;
  std::optional<int32_t> leaders;     // partitions that the broker leads
  std::optional<int32_t> partitions;  // replicas on the broker
  std::optional<std::string> rack;
  std::optional<CrashStatus> last_crash{};
};
template <class Visitor, SameBut<BrokerStatus> S>
void visit_fields(Visitor& visit, S& broker) {
  auto& [id, pod, ready, leaders, partitions, rack, last_crash] = broker;
  visit("id", id), visit("pod", pod), visit("ready", ready);
  visit("leaders", leaders), visit("partitions", partitions), visit("rack", rack), visit("lastCrash", last_crash);
}

struct BlockStatus {
  std::string rule;
  std::string object;
  std::string message;
  std::optional<std::string> since;
};
template <class Visitor, SameBut<BlockStatus> S>
void visit_fields(Visitor& visit, S& block) {
  auto& [rule, object, message, since] = block;
  visit("rule", rule), visit("object", object), visit("message", message), visit("since", since);
}

struct RolloutStatus {
  std::string revision;
  int32_t done = 0;
  int32_t total = 0;
  std::string progress;                // `done` and `total` for people: "2/3"
  std::optional<std::string> current;  // the pod that is being restarted
  std::vector<BlockStatus> blocked_by;
};
template <class Visitor, SameBut<RolloutStatus> S>
void visit_fields(Visitor& visit, S& rollout) {
  auto& [revision, done, total, progress, current, blocked_by] = rollout;
  visit("revision", revision), visit("done", done), visit("total", total), visit("progress", progress);
  visit("current", current);
  visit("blockedBy", blocked_by);
}

struct AutoscalingStatus {
  int32_t replicas = 0;
  std::string reason;
  std::string since;
};
template <class Visitor, SameBut<AutoscalingStatus> S>
void visit_fields(Visitor& visit, S& autoscaling) {
  auto& [replicas, reason, since] = autoscaling;
  visit("replicas", replicas), visit("reason", reason), visit("since", since);
}

struct BalancingStatus {
  std::string mode;
  std::string state;
  std::string message;
  int32_t moves_left = 0;
  int64_t bytes_left = 0;
  int64_t completed_moves = 0;
};
template <class Visitor, SameBut<BalancingStatus> S>
void visit_fields(Visitor& visit, S& balancing) {
  auto& [mode, state, message, moves_left, bytes_left, completed_moves] = balancing;
  visit("mode", mode), visit("state", state), visit("message", message);
  visit("movesLeft", moves_left), visit("bytesLeft", bytes_left), visit("completedMoves", completed_moves);
}

struct BrokerLoadStatus {
  int32_t id = 0;
  int32_t cpu_percent = 0;
  std::optional<int64_t> received_bytes;  // per second
  std::optional<int64_t> sent_bytes;
  std::optional<int64_t> log_bytes;
};
template <class Visitor, SameBut<BrokerLoadStatus> S>
void visit_fields(Visitor& visit, S& broker) {
  auto& [id, cpu_percent, received, sent, log_bytes] = broker;
  visit("id", id), visit("cpuPercent", cpu_percent), visit("logBytes", log_bytes);
  visit("receivedBytesPerSecond", received), visit("sentBytesPerSecond", sent);
}

struct LoadStatus {
  int32_t utilization_percent = 0;
  std::string resource;
  std::vector<BrokerLoadStatus> brokers;
};
template <class Visitor, SameBut<LoadStatus> S>
void visit_fields(Visitor& visit, S& load) {
  auto& [utilization, resource, brokers] = load;
  visit("utilizationPercent", utilization), visit("resource", resource), visit("brokers", brokers);
}

struct ObjectStorageStatus {
  std::string location;  // "s3://bucket/prefix"
  int64_t since_generation = 0;
};
template <class Visitor, SameBut<ObjectStorageStatus> S>
void visit_fields(Visitor& visit, S& storage) {
  auto& [location, since_generation] = storage;
  visit("location", location), visit("sinceGeneration", since_generation);
}

struct BackupStatus {
  std::string id;
  std::optional<std::string> first_time;
  std::optional<std::string> last_time;
};
template <class Visitor, SameBut<BackupStatus> S>
void visit_fields(Visitor& visit, S& backup) {
  auto& [id, first_time, last_time] = backup;
  visit("id", id), visit("firstRecoverableTime", first_time), visit("lastRecoverableTime", last_time);
}

struct RestoreStatus {
  std::string stage;
  std::optional<std::string> backup_id;
  std::optional<std::string> point_time;
  std::optional<int32_t> percent;
  std::optional<std::string> problem;
};
template <class Visitor, SameBut<RestoreStatus> S>
void visit_fields(Visitor& visit, S& restore) {
  auto& [stage, backup_id, point_time, percent, problem] = restore;
  visit("stage", stage), visit("backupId", backup_id), visit("pointTime", point_time);
  visit("percent", percent), visit("problem", problem);
}

struct ConsoleStatus {
  std::string url;
};
template <class Visitor, SameBut<ConsoleStatus> S>
void visit_fields(Visitor& visit, S& console) {
  auto& [url] = console;
  visit("url", url);
}

struct SchemaRegistryStatus {
  std::string url;
  std::string listener;
};
template <class Visitor, SameBut<SchemaRegistryStatus> S>
void visit_fields(Visitor& visit, S& registry) {
  auto& [url, listener] = registry;
  visit("url", url), visit("listener", listener);
}

struct KafkaClusterStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  int32_t replicas = 0;
  int32_t ready_replicas = 0;
  std::string brokers_ready;  // ready brokers and spec.replicas, for people: "2/3"
  std::string selector;
  std::optional<std::string> cluster_id;
  std::string version;
  std::vector<ListenerStatus> listeners;
  std::vector<BrokerStatus> brokers;
  RolloutStatus rollout;
  std::optional<AutoscalingStatus> autoscaling;
  std::optional<BalancingStatus> balancing;
  std::optional<LoadStatus> load;
  std::optional<std::string> checked_at;
  std::optional<ObjectStorageStatus> object_storage;
  std::optional<BackupStatus> backup;
  std::optional<RestoreStatus> restore;
  std::optional<ConsoleStatus> console;
  std::optional<SchemaRegistryStatus> schema_registry;
};
template <class Visitor, SameBut<KafkaClusterStatus> S>
void visit_fields(Visitor& visit, S& status) {
  auto& [generation, conditions, replicas, ready, brokers_ready, selector, cluster_id, version, listeners, brokers,
         rollout, autoscaling, balancing, load, checked_at, object_storage, backup, restore, console, registry] =
      status;
  visit("observedGeneration", generation), visit("conditions", conditions), visit("replicas", replicas);
  visit("readyReplicas", ready), visit("brokersReady", brokers_ready), visit("selector", selector);
  visit("clusterId", cluster_id);
  visit("version", version), visit("listeners", listeners), visit("brokers", brokers), visit("rollout", rollout);
  visit("autoscaling", autoscaling), visit("balancing", balancing), visit("load", load), visit("checkedAt", checked_at);
  visit("objectStorage", object_storage), visit("backup", backup), visit("restore", restore);
  visit("console", console), visit("schemaRegistry", registry);
}

kube::Json to_json(const KafkaClusterStatus& status);
kube::Json to_json(const LoadStatus& load);
kube::Json to_json(const Condition& condition);
kube::Json to_json(const BackupStatus& backup);
kube::Json to_json(const RestoreStatus& restore);

// These parts of the status of a KafkaCluster, if it has them.
std::optional<BackupStatus> backup_status_of(const kube::Object& cluster);
std::optional<RestoreStatus> restore_status_of(const kube::Object& cluster);

}  // namespace millrace::api
