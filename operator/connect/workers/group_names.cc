#include "operator/connect/workers/group_names.h"

#include <algorithm>
#include <array>

#include "broker/base/strings.h"
#include "operator/connect/names.h"

namespace millrace::kafka_connect {

namespace {

constexpr size_t kStorageTopicBytesMax = 249;

GroupNames names_in(const kube::Object& connect, std::string_view part) {
  return {connect.text_at({part, "groupId"}), connect.text_at({part, "configStorageTopic"}),
          connect.text_at({part, "offsetStorageTopic"}), connect.text_at({part, "statusStorageTopic"})};
}

std::string why_outside_prefixes(const std::string& name, const kube::Object& connect,
                                 const api::KafkaCluster& cluster) {
  if (connect.name_space() == cluster.name_space) return "";
  return api::why_name_is_refused(cluster.namespace_prefixes, connect.name_space(), name);
}

// Neither a namespace nor the name of a KafkaConnect can contain a dot.
std::string default_group_id(const kube::Object& connect, const api::KafkaCluster& cluster) {
  std::string id = connect.name_space() + "." + connect.name() + ".connect";
  if (why_outside_prefixes(id, connect, cluster).empty()) return id;
  const std::vector<std::string> prefixes = api::prefixes_of(cluster.namespace_prefixes, connect.name_space());
  return prefixes.empty() ? id : prefixes.front() + id;
}

std::string shared_name(const GroupNames& a, const GroupNames& b) {
  if (a.id == b.id) return "group " + a.id;
  for (const std::string& topic : a.topics()) {
    if (b.has_topic(topic)) return "topic " + topic;
  }
  return "";
}

// Without ACLs, workers go on using the names of a prefix that their namespace has lost.
GroupNames names_kept_by(const kube::Object& connect, const api::KafkaCluster& cluster) {
  GroupNames names = group_names_of(connect, cluster);
  if (!cluster.authorization.enabled) return names;
  for (std::string* const name : {&names.id, &names.config_topic, &names.offset_topic, &names.status_topic}) {
    if (!why_outside_prefixes(*name, connect, cluster).empty()) name->clear();
  }
  return names;
}

// The lowest rank keeps a name.
std::string rank_for_names(const kube::Object& connect) {
  return (recorded_names(connect).id.empty() ? "1" : "0") + connect.text_at({"metadata", "creationTimestamp"}) +
         connect.key().to_string();
}

}  // namespace

GroupNames recorded_names(const kube::Object& connect) { return names_in(connect, "status"); }

void record_names(const GroupNames& names, api::KafkaConnectStatus& status) {
  if (names.id.empty()) return;
  status.group_id = names.id;
  status.config_topic = names.config_topic;
  status.offset_topic = names.offset_topic;
  status.status_topic = names.status_topic;
}

GroupNames group_names_of(const kube::Object& connect, const api::KafkaCluster& cluster) {
  GroupNames names = recorded_names(connect);
  if (names.id.empty()) names = names_in(connect, "spec");
  if (names.id.empty()) names.id = default_group_id(connect, cluster);
  if (names.config_topic.empty()) names.config_topic = names.id + "-configs";
  if (names.offset_topic.empty()) names.offset_topic = names.id + "-offsets";
  if (names.status_topic.empty()) names.status_topic = names.id + "-status";
  return names;
}

std::string group_annotation(const Group& group) {
  return group.cluster->uid + "," + group.names.id + "," + join(group.names.topics(), ",");
}

std::string name_held_by(const kube::Object& pod, const Group& group) {
  const std::string text = pod.annotation(kWorkerGroup);
  const std::vector<std::string_view> parts = split(text, ',');
  const bool is_own = pod.name_space() == group.connect.name_space && pod.label(kConnectLabel) == group.connect.name;
  if (is_own || parts.size() != 5 || parts[0] != group.cluster->uid) return "";
  // A tenant must not be able to hold names that it may not use.
  if (!admits_workers(*group.cluster, pod.name_space())) return "";
  const auto held = [&](size_t i) {
    const std::string name(parts[i]);
    return why_outside_prefixes(name, pod, *group.cluster).empty() ? name : std::string();
  };
  return shared_name(group.names, {held(1), held(2), held(3), held(4)});
}

bool admits_workers(const api::KafkaCluster& cluster, const std::string& name_space) {
  return name_space == cluster.name_space ||
         (cluster.topic_namespaces && api::admits(*cluster.topic_namespaces, name_space));
}

std::optional<plan::Condition> fault_of_names(const kube::Object& connect, const api::KafkaCluster& cluster) {
  const GroupNames names = group_names_of(connect, cluster);
  const std::array topics = names.topics();
  for (const std::string& topic : topics) {
    if (std::count(topics.begin(), topics.end(), topic) > 1) {
      return stalled("InvalidSpec", "the workers need three different topics, but the spec repeats " + topic);
    }
    if (topic.size() > kStorageTopicBytesMax) {
      return stalled("InvalidSpec",
                     "choose a shorter spec.groupId, because this topic has over 249 characters: " + topic);
    }
  }
  for (const std::string& name : {names.id, topics[0], topics[1], topics[2]}) {
    std::string why = why_outside_prefixes(name, connect, cluster);
    if (!why.empty()) return stalled("NameNotAllowed", why.append(", so the workers cannot use ").append(name));
  }
  return std::nullopt;
}

std::optional<plan::Condition> rival_for_names(const kube::Object& connect, const std::vector<kube::Object>& others,
                                               const api::KafkaCluster& cluster) {
  const GroupNames names = group_names_of(connect, cluster);
  for (const kube::Object& other : others) {
    if (other.key() == connect.key() || rank_for_names(other) > rank_for_names(connect)) continue;
    const std::string shared = shared_name(names, names_kept_by(other, cluster));
    if (shared.empty()) continue;
    const bool may_take =
        !other.is_deleting() && admits_workers(cluster, other.name_space()) && !fault_of_names(other, cluster);
    if (!may_take && recorded_names(other).id.empty()) continue;
    const std::string cause = other.key().to_string().append(" already uses ").append(shared);
    return stalled("NameTaken", cause +
                                    ". Two groups of workers that share it would corrupt each other. Delete one of "
                                    "them, or create this one again with its own groupId and topics");
  }
  return std::nullopt;
}

}  // namespace millrace::kafka_connect
