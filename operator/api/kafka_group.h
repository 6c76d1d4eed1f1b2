#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_topic.h"

// The types for crds/kafkagroups.yaml. They have the same fields as the schema, like the types in kafka_cluster.h.
namespace millrace::api {

struct KafkaGroupSpec {
  ClusterRef cluster_ref;
  std::optional<std::string> group_name;
  Config config;
};
template <class Visitor, SameBut<KafkaGroupSpec> S>
void visit_fields(Visitor& visit, S& spec) {
  auto& [cluster_ref, group_name, config] = spec;
  visit("clusterRef", cluster_ref), visit("groupName", group_name), visit("config", config);
}

struct KafkaGroupStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  std::optional<std::string> group_name;                // set while this resource manages the group
  std::optional<std::vector<std::string>> config_keys;  // recorded before they are set, and until they are removed
};
template <class Visitor, SameBut<KafkaGroupStatus> S>
void visit_fields(Visitor& visit, S& status) {
  auto& [generation, conditions, group_name, config_keys] = status;
  visit("observedGeneration", generation), visit("conditions", conditions), visit("groupName", group_name);
  visit("configKeys", config_keys);
}
kube::Json to_json(const KafkaGroupStatus& status);

struct KafkaGroup : KafkaGroupSpec {
  kube::Object object;
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;
  kube::ObjectKey cluster;
  std::string group;  // ID in Kafka

  // Error: invalid_argument if the object breaks its schema or rules, unless it is being deleted. The status is not
  // checked.
  static Result<KafkaGroup> from(const kube::Object& object);
};

// The name of the topic, group or subject that a resource describes. The object may be invalid.
std::string name_in_kafka(const kube::Object& object);

}  // namespace millrace::api
