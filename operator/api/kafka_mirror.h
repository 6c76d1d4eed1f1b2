#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_topic.h"

// The types for crds/kafkamirrors.yaml; see kafka_cluster.h.
namespace millrace::api {

struct MirrorSecretRef {
  std::string name;
  std::string key;
};

struct MirroredRegistry {
  std::string url;
  std::string into_context;
};

struct MirrorSource {
  std::string bootstrap_servers;
  std::optional<MirrorSecretRef> secret_ref;
  std::optional<MirrorSecretRef> ca_secret_ref;
  Config config;
  std::optional<MirroredRegistry> schema_registry;
};

struct NameSelection {
  std::vector<std::string> names;
  std::string pattern;
  std::string exclude;
};

struct PrincipalMapping {
  std::string from;
  std::string to;
};

struct PromotedTopics {
  std::vector<std::string> names;
  std::string pattern;
};

struct Promotion {
  int64_t id = 0;
  std::optional<PromotedTopics> topics;  // none: all
  bool force = false;
  bool keep_source = false;
};

struct KafkaMirrorSpec {
  ClusterRef cluster_ref;
  MirrorSource source;
  NameSelection topics;
  NameSelection groups;
  std::optional<int64_t> bytes_per_second;
  std::optional<int32_t> replication_factor;
  Config topic_config;
  bool acls = false;
  bool quotas = false;
  std::vector<PrincipalMapping> principals;
  bool paused = false;
  std::optional<Promotion> promotion;
};

struct PromotionStatus {
  int64_t id = 0;
  std::string phase;
  std::optional<std::string> message{};
  std::optional<std::string> completion_time{};
};

struct KafkaMirrorStatus {
  std::optional<int64_t> observed_generation;
  std::vector<Condition> conditions;
  std::optional<std::string> mirror_name;  // absent until the operator has seen a valid specification
  std::optional<std::string> state;
  std::optional<std::string> source_cluster_id;
  std::optional<int32_t> topics;
  std::optional<int32_t> promoted_topics;
  std::optional<int64_t> lag_seconds;
  std::optional<bool> paused;
  std::optional<PromotionStatus> promotion;
};

kube::Json to_json(const KafkaMirrorStatus& status);
std::optional<PromotionStatus> promotion_status_of(const kube::Object& mirror);

struct KafkaMirror : KafkaMirrorSpec, Identity {
  kube::ObjectKey cluster;
  std::string mirror;  // name in Kafka; no two KafkaMirrors of a cluster have the same

  bool is_tenant() const { return name_space != cluster.name_space; }
  std::string owner() const { return name_space + "/" + name; }

  // Error: invalid_argument if the object breaks its schema or rules, unless it is being deleted. The status is not
  // checked.
  static Result<KafkaMirror> from(const kube::Object& object);
};

}  // namespace millrace::api
