#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_topic.h"

// The types for crds/kafkaschemas.yaml; see kafka_cluster.h.
namespace millrace::api {

struct SchemaReference {
  std::string name;
  std::string subject;
  std::optional<int32_t> version;  // none: the latest
};

struct KafkaSchemaSpec {
  ClusterRef cluster_ref;
  std::string subject;
  std::string type;
  std::string text;  // "schema"
  std::vector<SchemaReference> references;
  std::optional<std::string> compatibility;
  bool normalize = false;
  DeletionPolicy deletion_policy = DeletionPolicy::retain;
};

struct KafkaSchemaStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  std::optional<std::string> subject;  // set while this resource manages the subject
  std::optional<int32_t> id;
  std::optional<int32_t> version;
  std::optional<int32_t> latest_version;
  std::optional<std::string> compatibility;  // recorded before it is set, and until it is removed
};

kube::Json to_json(const KafkaSchemaStatus& status);
KafkaSchemaStatus schema_status_of(const kube::Object& schema);

struct KafkaSchema : KafkaSchemaSpec, Identity {
  kube::ObjectKey cluster;

  // Fills in `subject`. Error: invalid_argument if the object breaks its schema or rules, unless it is being deleted.
  // It retains its subject then. The status is not checked.
  static Result<KafkaSchema> from(const kube::Object& object);
};

}  // namespace millrace::api
