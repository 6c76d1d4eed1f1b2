#include "operator/api/kafka_group.h"

#include <nlohmann/json.hpp>

#include "operator/api/typed.h"

namespace millrace::api {

Result<KafkaGroup> KafkaGroup::from(const kube::Object& given) {
  // A deletion needs only the names, so an invalid specification does not block it.
  TRY_ASSIGN(KafkaGroup result, given.is_deleting() ? Result<KafkaGroup>(read_identity<KafkaGroup>(given))
                                                    : read_resource<KafkaGroup>(given));
  result.cluster = cluster_of(given);
  result.group = name_in_kafka(given);
  return result;
}

std::string name_in_kafka(const kube::Object& object) {
  const std::string kind = object.kind();
  const char* const field = kind == "KafkaGroup" ? "groupName" : kind == "KafkaSchema" ? "subject" : "topicName";
  const std::string given = object.text_at({"spec", field});
  return given.empty() ? object.name() : given;
}

}  // namespace millrace::api
