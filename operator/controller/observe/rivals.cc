#include "operator/controller/observe/rivals.h"

#include <tuple>

#include "operator/api/kafka_group.h"

namespace millrace::controller {

bool is_manager(const kube::Object& object) {
  return object.has({"status", object.kind() == "KafkaGroup" ? "groupName" : "subject"});
}

bool has_precedence(const kube::Object& object, const kube::Object& over) {
  const auto rank = [](const kube::Object& one) {
    return std::tuple(!is_manager(one), one.text_at({"metadata", "creationTimestamp"}), one.uid());
  };
  return rank(object) < rank(over);
}

Result<std::optional<kube::Object>> find_rival(kube::Client& kube, TopicIndex& index, const kube::Object& object,
                                               const std::function<bool(const std::string&)>& may_describe) {
  index.put(object);
  std::optional<kube::Object> first;
  for (const kube::ObjectKey& key : index.claims_like(object)) {
    if (key == object.key() || !may_describe(key.name_space)) continue;
    const Result<kube::Object> found = kube.get(key);
    if (!found && found.error().code != Errc::not_found) return found.error();
    if (!found || found->is_deleting()) continue;
    if (api::cluster_of(*found) != api::cluster_of(object)) continue;
    if (api::name_in_kafka(*found) != api::name_in_kafka(object)) continue;
    if (!first || is_manager(*found)) first = *found;
    if (is_manager(*found)) break;
  }
  return first;
}

Result<std::string> owner_of_topic(admin::Client& kafka, const std::string& topic) {
  const Result<std::optional<std::string>> recorded = kafka.describe_owner(topic);
  if (recorded) return recorded->value_or("");
  const Errc code = recorded.error().code;
  if (code == Errc::unknown_topic_or_partition || code == Errc::invalid_topic) return std::string();
  return recorded.error();
}

}  // namespace millrace::controller
