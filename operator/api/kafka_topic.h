#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "operator/api/condition.h"
#include "operator/api/kafka_cluster.h"
#include "operator/kube/object.h"

// The types for crds/kafkatopics.yaml; see kafka_cluster.h.
namespace millrace::api {

enum class DeletionPolicy : uint8_t { remove, retain };

struct ClusterRef {
  std::string name;
  std::optional<std::string> name_space;
};

struct KafkaTopicSpec {
  ClusterRef cluster_ref;
  std::optional<std::string> topic_name;
  int32_t partitions = 1;
  std::optional<int32_t> replicas;  // none: the cluster's default, which the operator does not enforce later
  Config config;
  DeletionPolicy deletion_policy = DeletionPolicy::remove;
};

struct KafkaTopicStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  std::optional<std::string> topic_id;
  std::optional<int32_t> partitions;
  std::optional<int32_t> replicas;
  std::optional<std::vector<std::string>> config_keys;  // set from spec.config and not removed since
};

kube::Json to_json(const KafkaTopicStatus& status);

struct KafkaTopic : KafkaTopicSpec, Identity {
  std::string created;  // RFC 3339; decides, with uid, which of two KafkaTopics owns a topic
  kube::ObjectKey cluster;
  std::string topic;  // name in Kafka

  // Error: invalid_argument if the object breaks its schema or rules, unless it is being deleted. The status is not
  // checked.
  static Result<KafkaTopic> from(const kube::Object& object);
};

// The KafkaCluster that a KafkaTopic or KafkaUser belongs to. The object may be invalid.
kube::ObjectKey cluster_of(const kube::Object& topic);

}  // namespace millrace::api
