#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/output/recovery.h"
#include "cli/output/scaling.h"
#include "operator/kube/client.h"

// Objects as commands show them. This file prints nothing.
namespace millrace::cli {

struct ConditionView {
  std::string type;
  std::string status;
  std::string reason;
  std::string message;
  std::string since;
};

// The resources that a broker uses. Rates are averages over a minute. A member is empty if it is unknown.
struct LoadView {
  std::optional<double> cpu_percent;
  std::optional<uint64_t> received_bytes;  // per second
  std::optional<uint64_t> sent_bytes;      // per second
  std::optional<uint64_t> log_bytes;
};

struct BrokerView {
  std::string cluster;
  int64_t id = 0;
  std::string pod;
  bool is_process = false;  // a process of this machine, running or not; otherwise only its pod is visible
  int64_t pid = 0;          // 0: none
  std::string kafka;        // "127.0.0.1:9092" of the first listener; "" if there is none
  std::string rpc;
  std::string http;
  bool is_ready = false;
  int64_t restarts = 0;
  // As the operator last saw them:
  std::optional<int64_t> leaders;
  std::optional<int64_t> partitions;
  std::string rack;
  LoadView load;  // empty while the local cluster is stopped
};

struct TopicView {
  std::string name_space;
  std::string name;   // name of the object
  std::string topic;  // name in Kafka
  kube::ObjectKey cluster;
  bool is_ready = false;
  std::string reason;
  std::string message;
  std::optional<int64_t> partitions;
  std::optional<int64_t> replicas;
};

struct ClusterView {
  std::string name_space;
  std::string name;
  bool is_ready = false;
  std::string reason;
  std::string message;
  int64_t wanted = 0;
  int64_t ready = 0;
  std::string bootstrap;
  std::vector<BrokerView> brokers;
  std::vector<TopicView> topics;
  ScalingView scaling;  // empty while the local cluster is stopped
  RecoveryView recovery;
  std::string schema_registry{};  // its URL; "" if it is off

  // For people: without the namespace if it is the default one.
  std::string title() const;
};

std::vector<ConditionView> conditions_of(const kube::Object& object);
// The condition Ready, if it is about the latest specification.
std::optional<ConditionView> ready_of(const kube::Object& object);

// The KafkaTopics of all namespaces, or of this one if the user has no permission for all.
Result<std::vector<kube::Object>> visible_topics(kube::Client& kube, const std::string& name_space);

// `name_space` "" means all namespaces. `is_running` is false if the processes of the local cluster are stopped; the
// status of the objects is then outdated.
Result<std::vector<ClusterView>> view_clusters(kube::Client& kube, const std::string& name_space, bool is_running);
Result<std::vector<TopicView>> view_topics(kube::Client& kube, const std::string& name_space, bool is_running);

// {"clusters":[…]}. Scripts rely on this format.
kube::Json status_json(const std::vector<ClusterView>& clusters);

}  // namespace millrace::cli
