#include <algorithm>
#include <optional>
#include <utility>

#include "operator/controller/observe/observe.h"
#include "operator/plan/topics/topic_plan.h"
#include "operator/plan/topics/topic_predecessor.h"

namespace millrace::controller {

namespace {

std::string name_of(const kube::ObjectKey& rival, const api::KafkaTopic& topic) {
  return rival.name_space == topic.name_space ? rival.name : rival.name_space + "/" + rival.name;
}

// Whether KafkaTopics of this namespace may describe the topic.
bool counts(const std::string& name_space, const TopicScope& scope, const api::KafkaTopic& topic,
            const std::string& owner) {
  return scope.cluster.admits(topic.cluster, name_space) &&
         scope.cluster.why_refused(topic.cluster, name_space, topic.topic).empty() &&
         plan::may_manage(name_space, owner, topic.cluster);
}

// An invalid object that has never had the topic does not take it from one that has it.
bool has_lost_its_turn(const kube::Object& older, const api::KafkaTopic& topic) {
  return topic.object.has({"status", "topicId"}) && !older.has({"status", "topicId"}) && !api::KafkaTopic::from(older);
}

// Finds an older object that describes the same topic, even an invalid one. Ignores objects that are being deleted, and
// objects in namespaces that may not describe it. The index names candidates and the API server confirms them, which
// costs one request instead of a list of all objects.
Result<std::string> older_rival(kube::Client& kube, TopicIndex& index, const TopicScope& scope,
                                const api::KafkaTopic& topic, const std::string& owner) {
  TRY(list_where_needed(kube, index, scope, Duration::max()));
  index.put(topic.object);
  size_t rank = 0;
  while (const std::optional<kube::ObjectKey> key = index.older_than(topic, rank)) {
    const Result<kube::Object> object = kube.get(*key);
    if (!object && object.error().code != Errc::not_found) return object.error();
    if (!object) {
      index.forget(key->name_space, key->name, "");
      continue;
    }
    index.put(*object);  // a new object with this name may describe another topic
    const std::optional<kube::ObjectKey> now = index.older_than(topic, rank);
    if (now != key) continue;
    if (!object->is_deleting() && counts(key->name_space, scope, topic, owner) && !has_lost_its_turn(*object, topic)) {
      return name_of(*key, topic);
    }
    ++rank;
  }
  return std::string();
}

// The namespace of a KafkaTopic that manages the topic with this id; "" if none does. Under older releases, and with
// older brokers, topics record no owner.
Result<std::string> presumed_owner(kube::Client& kube, TopicIndex& index, const TopicScope& scope,
                                   const api::KafkaTopic& topic, const std::string& id) {
  if (topic.object.text_at({"status", "topicId"}) == id) return topic.name_space;
  TRY(list_where_needed(kube, index, scope, Duration::max()));
  for (const kube::ObjectKey& key : index.claims_like(topic.object)) {
    if (key.name_space == topic.name_space) continue;
    const Result<kube::Object> object = kube.get(key);
    if (!object && object.error().code != Errc::not_found) return object.error();
    if (object && object->text_at({"status", "topicId"}) == id) return key.name_space;
  }
  return std::string();
}

// Another object that describes the same topic and is not being deleted, even one that may not manage it: somebody may
// be moving the KafkaTopic to that namespace. Without one the topic is deleted.
Result<std::string> heir_of(kube::Client& kube, TopicIndex& index, const TopicScope& scope,
                            const api::KafkaTopic& topic) {
  TRY(list_where_needed(kube, index, scope, kListKeptForHeirs));
  for (const kube::ObjectKey& key : index.claims_like(topic.object)) {
    if (key == topic.object.key() || !counts(key.name_space, scope, topic, "")) continue;
    const Result<kube::Object> object = kube.get(key);
    if (!object && object.error().code != Errc::not_found) return object.error();
    if (object && !object->is_deleting()) return name_of(key, topic);
  }
  return std::string();
}

// Any broker describes topics, and its metadata may lag. Only the controller answers a change, even an empty one.
Status confirm_absence(admin::Client& kafka, const std::string& topic) {
  const Status changed = kafka.alter_config(admin::topic_resource(topic), {});
  if (changed) return Error{Errc::not_leader, "a broker does not know topic " + topic + " yet"};
  const Errc code = changed.error().code;
  return code == Errc::unknown_topic_or_partition || code == Errc::invalid_topic ? ok() : changed;
}

// False if the object does not exist, or if the operator may not read it.
Result<bool> is_seen_deleting(kube::Client& kube, const kube::ObjectKey& key) {
  const Result<kube::Object> object = kube.get(key);
  if (object) return object->is_deleting();
  const bool is_known = object.error().code == Errc::not_found || object.error().code == Errc::permission_denied;
  return is_known ? Result<bool>(false) : object.error();
}

}  // namespace

Result<bool> is_kind_going(kube::Client& kube, const std::string& name) {
  return is_seen_deleting(kube, {"CustomResourceDefinition", "", name});
}

Result<bool> is_cluster_going(kube::Client& kube, const kube::ObjectKey& cluster) {
  TRY_ASSIGN(const bool is_name_space_going, is_seen_deleting(kube, {"Namespace", "", cluster.name_space}));
  if (is_name_space_going) return true;
  // The cached view may be outdated. This also fails if the operator's Role has already gone with the namespace.
  const Result<kube::Object> object = kube.get(cluster);
  if (object) return object->is_deleting();
  return object.error().code == Errc::not_found ? Result<bool>(true) : object.error();
}

plan::TopicFacts topic_facts(const admin::TopicDescription& topic, admin::Config config) {
  const auto count = [&](auto is_so) {
    return static_cast<int32_t>(std::count_if(topic.partitions.begin(), topic.partitions.end(), is_so));
  };
  const int32_t leaderless = count([](const auto& partition) { return partition.leader == kNoBroker; });
  const int32_t changing = count([](const auto& partition) { return partition.changes_replica_count(); });
  return {.id = topic.id.to_string(),
          .partitions = topic.partition_count(),
          .replicas = topic.replica_count(),
          .changing = changing,
          .leaderless = leaderless,
          .config = std::move(config)};
}

Result<std::vector<kube::Object>> list_topics(kube::Client& kube, TopicIndex& index, const std::string& name_space) {
  const TopicIndex::List list = index.begin_list();
  TRY_ASSIGN(std::vector<kube::Object> objects, kube.list(index.kind(), name_space, {}));
  for (const kube::Object& object : objects) index.put(object);
  index.end_list(name_space, list);
  return objects;
}

Status list_where_needed(kube::Client& kube, TopicIndex& index, const TopicScope& scope, Duration ago) {
  for (const std::string& name_space : scope.name_spaces) {
    if (!index.is_listed(name_space, ago)) TRY(list_topics(kube, index, name_space));
  }
  return ok();
}

Result<plan::TopicObserved> observe_topic(kube::Client& kube, TopicIndex& index, const TopicScope& scope,
                                          admin::Client* kafka, const api::KafkaTopic& topic) {
  const ClusterView& cluster = scope.cluster;
  plan::TopicObserved result{.cluster = cluster.state,
                             .cluster_trouble = cluster.trouble,
                             .brokers = cluster.brokers,
                             .ready_brokers = cluster.ready_brokers,
                             .is_paused = cluster.is_paused,
                             .has_schema_registry = cluster.has_schema_registry};
  if (cluster.is_invalid) return result;
  if (cluster.state != plan::ClusterState::absent && !cluster.admits(topic.cluster, topic.name_space)) {
    result.cluster = plan::ClusterState::closed;
    result.cluster_trouble.clear();
    return result;
  }
  if (std::string why = cluster.why_refused(topic.cluster, topic.name_space, topic.topic); !why.empty()) {
    result.cluster = plan::ClusterState::closed;
    result.cluster_trouble = std::move(why);
    return result;
  }
  // While the owner is unknown, the topic may well belong to this namespace.
  const auto without_brokers = [&]() -> Result<plan::TopicObserved> {
    TRY_ASSIGN(result.rival, older_rival(kube, index, scope, topic, topic.name_space));
    return result;
  };
  if (kafka == nullptr || cluster.state == plan::ClusterState::unreachable) return without_brokers();
  const auto unreachable = [&](const Error& error) {
    result.cluster = plan::ClusterState::unreachable;
    result.cluster_trouble = error.to_string();
    return without_brokers();
  };
  Result<std::optional<admin::TopicDescription>> described = kafka->describe_topic(topic.topic);
  if (!described) return unreachable(described.error());
  if (!*described && topic.is_deleting && topic.deletion_policy == api::DeletionPolicy::remove) {
    if (const Status gone = confirm_absence(*kafka, topic.topic); !gone) return unreachable(gone.error());
  }
  if (*described) {
    Result<std::optional<std::string>> recorded = kafka->describe_owner(topic.topic);
    if (!recorded) return unreachable(recorded.error());
    result.owner = *std::move(recorded);
  }
  if (*described && result.known_owner().empty()) {
    TRY_ASSIGN(result.presumed_owner, presumed_owner(kube, index, scope, topic, (*described)->id.to_string()));
  }
  TRY_ASSIGN(result.rival, older_rival(kube, index, scope, topic, result.known_owner()));
  if (*described && topic.replicas && (*described)->replica_count() != topic.replicas && !topic.is_deleting) {
    Result<plan::ReplicaPlaces> places = places_of(*kafka, cluster.brokers, *described);
    if (!places) return unreachable(places.error());
    result.places = *std::move(places);
  }
  admin::Config config;
  if (*described) {
    Result<admin::Config> read = kafka->describe_config(admin::topic_resource(topic.topic));
    if (!read) return unreachable(read.error());
    config = std::move(*read);
  }
  if (*described && topic.is_deleting && topic.deletion_policy == api::DeletionPolicy::remove && result.rival.empty()) {
    TRY_ASSIGN(result.rival, heir_of(kube, index, scope, topic));
  }
  if (*described && topic.is_deleting && topic.deletion_policy == api::DeletionPolicy::remove) {
    TRY_ASSIGN(result.is_kind_going, is_kind_going(kube, "kafkatopics.millrace.dev"));
    TRY_ASSIGN(const bool is_going, is_cluster_going(kube, topic.cluster));
    if (is_going) result.cluster = plan::ClusterState::deleting;
  }
  if (*described && plan::needs_predecessor(topic, (*described)->id.to_string())) {
    const Result<std::optional<admin::DeletedTopic>> deleted = kafka->describe_deleted(topic.topic);
    if (!deleted && admin::is_unreachable(deleted.error().code)) return unreachable(deleted.error());
    if (deleted) result.predecessor = *deleted;
  }
  if (*described) result.topic = topic_facts(**described, std::move(config));
  if (*described && topic.is_deleting && plan::is_protected(topic)) {
    result.topic->has_records = kafka->has_records(**described).value_or(true);  // if unknown, keeps the topic
  }
  return result;
}

}  // namespace millrace::controller
