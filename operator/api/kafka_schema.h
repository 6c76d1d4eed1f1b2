#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_topic.h"

// The types for crds/kafkaschemas.yaml. They have the same fields as the schema, like the types in kafka_cluster.h.
namespace millrace::api {

struct SchemaReference {
  std::string name;
  std::string subject;
  std::optional<int32_t> version;  // none: the latest
};
template <class Visitor, SameBut<SchemaReference> S>
void visit_fields(Visitor& visit, S& reference) {
  auto& [name, subject, version] = reference;
  visit("name", name), visit("subject", subject), visit("version", version);
}

struct KafkaSchemaSpec {
  ClusterRef cluster_ref;
  std::string subject;
  std::string type;
  std::string text;
  std::vector<SchemaReference> references;
  std::optional<std::string> compatibility;
  bool normalize = false;
  DeletionPolicy deletion_policy = DeletionPolicy::retain;
};
template <class Visitor, SameBut<KafkaSchemaSpec> S>
void visit_fields(Visitor& visit, S& spec) {
  auto& [cluster_ref, subject, type, text, references, compatibility, normalize, deletion_policy] = spec;
  visit("clusterRef", cluster_ref), visit("subject", subject), visit("type", type), visit("schema", text);
  visit("references", references), visit("compatibility", compatibility), visit("normalize", normalize);
  visit("deletionPolicy", deletion_policy);
}

struct KafkaSchemaStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  std::optional<std::string> subject;  // set while this resource manages the subject
  std::optional<int32_t> id;
  std::optional<int32_t> version;
  std::optional<int32_t> latest_version;
  std::optional<std::string> compatibility;  // recorded before it is set, and until it is removed
};
template <class Visitor, SameBut<KafkaSchemaStatus> S>
void visit_fields(Visitor& visit, S& status) {
  auto& [generation, conditions, subject, id, version, latest_version, compatibility] = status;
  visit("observedGeneration", generation), visit("conditions", conditions), visit("subject", subject);
  visit("id", id), visit("version", version), visit("latestVersion", latest_version);
  visit("compatibility", compatibility);
}
kube::Json to_json(const KafkaSchemaStatus& status);
KafkaSchemaStatus schema_status_of(const kube::Object& schema);

struct KafkaSchema : KafkaSchemaSpec {
  kube::Object object;
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;
  kube::ObjectKey cluster;

  // Fills in `subject`. Error: invalid_argument if the object breaks its schema or rules, unless it is being deleted.
  // It retains its subject then. The status is not checked.
  static Result<KafkaSchema> from(const kube::Object& object);
};

}  // namespace millrace::api
