#include "operator/api/kafka_mirror.h"

#include <nlohmann/json.hpp>

#include "operator/api/typed.h"

namespace millrace::api {

Result<KafkaMirror> KafkaMirror::from(const kube::Object& given) {
  // A deletion needs only the names, so an invalid specification does not block it.
  TRY_ASSIGN(KafkaMirror result, given.is_deleting() ? Result<KafkaMirror>(read_identity<KafkaMirror>(given))
                                                     : read_resource<KafkaMirror>(given));
  result.cluster = cluster_of(given);
  // Names in Kubernetes have no underscore.
  result.mirror = result.is_tenant() ? result.name_space + "_" + result.name : result.name;
  return result;
}

}  // namespace millrace::api
