#include "cli/session/owners.h"

#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "broker/schemas/client/references.h"
#include "operator/api/kafka_group.h"
#include "operator/api/kafka_topic.h"
#include "operator/api/namespace_prefixes.h"
#include "operator/kube/client.h"

namespace millrace::cli {
namespace {

// The rest of the spec may be invalid.
std::vector<api::NamespacePrefixes> prefixes_in_spec(const kube::Object& cluster) {
  std::vector<api::NamespacePrefixes> all;
  for (const kube::Json& one : cluster.at({"spec", "namespacePrefixes"}))
    all.push_back({kube::text_at(one, {"namespace"}), one.value("prefixes", std::vector<std::string>())});
  return all;
}

// The part of a name in Kafka to which the prefixes apply.
std::string_view prefixed_part(const std::string& kind, std::string_view name) {
  constexpr std::string_view kOfGroup = "Group:";
  if (kind == "KafkaUser" && name.starts_with(kOfGroup)) return name.substr(kOfGroup.size());
  if (kind != "KafkaSchema") return name;
  name = schema_client::parts_of(name).name;
  return name.ends_with("-key") || name.ends_with("-value") ? name.substr(0, name.rfind('-')) : name;
}

}  // namespace

Result<Owners> list_owners(const Target& target, const std::string& kind) {
  const kube::ObjectKey key{"KafkaCluster", target.name_space, target.cluster_name};
  const char* owner_field = "topicId";
  if (kind == "KafkaUser") owner_field = "username";
  if (kind == "KafkaGroup") owner_field = "groupName";
  if (kind == "KafkaSchema") owner_field = "subject";
  TRY_ASSIGN(const kube::Object cluster, target.objects->get(key));
  auto name_spaces = cluster.json().at("spec").value(kind == "KafkaUser" ? "userNamespaces" : "topicNamespaces",
                                                     std::set<std::string>());
  name_spaces.insert(key.name_space);
  if (name_spaces.contains("*")) name_spaces = {""};
  const std::vector<api::NamespacePrefixes> prefixes = prefixes_in_spec(cluster);
  Owners found;
  const auto add = [&](const kube::Object& object) {
    if (api::cluster_of(object) != key) return;
    const std::string name = api::name_in_kafka(object);
    if (object.name_space() != key.name_space &&
        !api::why_name_is_refused(prefixes, object.name_space(), prefixed_part(kind, name)).empty())
      return;
    std::string& place = found[name];
    // Of several objects for one name, only the owner has this status.
    if (!place.empty() && !object.has({"status", owner_field})) return;
    kube::Json kept = object.json();
    for (const char* field : {"annotations", "managedFields"}) kept["metadata"].erase(field);
    place = kept.dump();
    place.shrink_to_fit();
  };
  for (const std::string& name_space : name_spaces) TRY(target.objects->for_each(kind, name_space, add));
  return found;
}

}  // namespace millrace::cli
