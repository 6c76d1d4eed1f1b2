#include "operator/api/kafka_schema.h"

#include "operator/api/typed.h"

namespace millrace::api {

Result<KafkaSchema> KafkaSchema::from(const kube::Object& given) {
  Result<KafkaSchema> result = read_resource<KafkaSchema>(given);
  if (!result && given.is_deleting()) result = read_identity<KafkaSchema>(given);
  if (!result) return result;
  result->cluster = cluster_of(given);
  result->subject = name_in_kafka(given);
  return result;
}

}  // namespace millrace::api
