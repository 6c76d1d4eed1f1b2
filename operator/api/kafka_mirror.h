#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_topic.h"

// The types for crds/kafkamirrors.yaml. They have the same fields as the schema, like the types in kafka_cluster.h.
namespace millrace::api {

struct MirrorSecretRef {
  std::string name;
  std::string key;
};
template <class Visitor, SameBut<MirrorSecretRef> S>
void visit_fields(Visitor& visit, S& reference) {
  auto& [name, key] = reference;
  visit("name", name), visit("key", key);
}

struct MirroredRegistry {
  std::string url;
  std::string into_context;
};
template <class Visitor, SameBut<MirroredRegistry> S>
void visit_fields(Visitor& visit, S& registry) {
  auto& [url, into_context] = registry;
  visit("url", url), visit("intoContext", into_context);
}

struct MirrorSource {
  std::string bootstrap_servers;
  std::optional<MirrorSecretRef> secret_ref;
  std::optional<MirrorSecretRef> ca_secret_ref;
  Config config;
  std::optional<MirroredRegistry> schema_registry;
};
template <class Visitor, SameBut<MirrorSource> S>
void visit_fields(Visitor& visit, S& source) {
  auto& [bootstrap_servers, secret_ref, ca_secret_ref, config, schema_registry] = source;
  visit("bootstrapServers", bootstrap_servers), visit("secretRef", secret_ref), visit("caSecretRef", ca_secret_ref);
  visit("config", config), visit("schemaRegistry", schema_registry);
}

struct NameSelection {
  std::vector<std::string> names;
  std::string pattern;
  std::string exclude;
};
template <class Visitor, SameBut<NameSelection> S>
void visit_fields(Visitor& visit, S& selection) {
  auto& [names, pattern, exclude] = selection;
  visit("names", names), visit("pattern", pattern), visit("exclude", exclude);
}

struct PrincipalMapping {
  std::string from;
  std::string to;
};
template <class Visitor, SameBut<PrincipalMapping> S>
void visit_fields(Visitor& visit, S& mapping) {
  auto& [from, to] = mapping;
  visit("from", from), visit("to", to);
}

struct PromotedTopics {
  std::vector<std::string> names;
  std::string pattern;
};
template <class Visitor, SameBut<PromotedTopics> S>
void visit_fields(Visitor& visit, S& topics) {
  auto& [names, pattern] = topics;
  visit("names", names), visit("pattern", pattern);
}

struct Promotion {
  int64_t id = 0;
  std::optional<PromotedTopics> topics;  // none: all
  bool force = false;
  bool keep_source = false;
};
template <class Visitor, SameBut<Promotion> S>
void visit_fields(Visitor& visit, S& promotion) {
  auto& [id, topics, force, keep_source] = promotion;
  visit("id", id), visit("topics", topics), visit("force", force), visit("keepSource", keep_source);
}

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
template <class Visitor, SameBut<KafkaMirrorSpec> S>
void visit_fields(Visitor& visit, S& spec) {
  auto& [cluster_ref, source, topics, groups, bytes_per_second, replication_factor, topic_config, acls, quotas,
         principals, paused, promotion] = spec;
  visit("clusterRef", cluster_ref), visit("source", source), visit("topics", topics), visit("groups", groups);
  visit("bytesPerSecond", bytes_per_second), visit("replicationFactor", replication_factor);
  visit("topicConfig", topic_config), visit("acls", acls), visit("quotas", quotas), visit("principals", principals);
  visit("paused", paused), visit("promotion", promotion);
}

struct PromotionStatus {
  int64_t id = 0;
  std::string phase;
  std::optional<std::string> message{};
  std::optional<std::string> completion_time{};
};
template <class Visitor, SameBut<PromotionStatus> S>
void visit_fields(Visitor& visit, S& status) {
  auto& [id, phase, message, completion_time] = status;
  visit("id", id), visit("phase", phase), visit("message", message), visit("completionTime", completion_time);
}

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
template <class Visitor, SameBut<KafkaMirrorStatus> S>
void visit_fields(Visitor& visit, S& status) {
  auto& [generation, conditions, mirror_name, state, source_cluster_id, topics, promoted_topics, lag_seconds, paused,
         promotion] = status;
  visit("observedGeneration", generation), visit("conditions", conditions), visit("mirrorName", mirror_name);
  visit("state", state), visit("sourceClusterId", source_cluster_id), visit("topics", topics);
  visit("promotedTopics", promoted_topics), visit("lagSeconds", lag_seconds), visit("paused", paused);
  visit("promotion", promotion);
}
kube::Json to_json(const KafkaMirrorStatus& status);
std::optional<PromotionStatus> promotion_status_of(const kube::Object& mirror);

struct KafkaMirror : KafkaMirrorSpec {
  kube::Object object;
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;
  kube::ObjectKey cluster;
  std::string mirror;  // name in Kafka; no two KafkaMirrors of a cluster have the same

  bool is_tenant() const { return name_space != cluster.name_space; }
  std::string owner() const { return name_space + "/" + name; }

  // Error: invalid_argument if the object breaks its schema or rules, unless it is being deleted. The status is not
  // checked.
  static Result<KafkaMirror> from(const kube::Object& object);
};

}  // namespace millrace::api
