#include "operator/api/kafka_group.h"

#include <nlohmann/json.hpp>

#include "operator/api/typed.h"

namespace millrace::api {

Result<KafkaGroup> KafkaGroup::from(const kube::Object& given) {
  // The API server accepts any value in spec.config. An invalid one must not block a deletion, which does not use it.
  kube::Json checked = given.json();
  if (given.is_deleting() && given.has({"spec", "config"})) checked["spec"].erase("config");
  TRY_ASSIGN(KafkaGroup result, read_resource<KafkaGroup>(kube::Object(std::move(checked))));
  if (given.is_deleting()) result.object = given;
  result.cluster = cluster_of(given);
  result.group = name_in_kafka(given);
  return result;
}

std::string name_in_kafka(const kube::Object& object) {
  const std::string given = object.text_at({"spec", object.kind() == "KafkaGroup" ? "groupName" : "topicName"});
  return given.empty() ? object.name() : given;
}

}  // namespace millrace::api
