#include "operator/api/kafka_user.h"

#include "operator/api/typed.h"

namespace millrace::api {

Result<KafkaUser> KafkaUser::from(const kube::Object& given) {
  TRY_ASSIGN(KafkaUser result, read_resource<KafkaUser>(given));
  result.cluster = cluster_of(given);
  if (result.username.empty()) result.username = result.name;
  if (result.secret_name.empty()) result.secret_name = result.name + "-kafka";
  return result;
}

}  // namespace millrace::api
