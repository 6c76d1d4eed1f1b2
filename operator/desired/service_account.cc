#include <nlohmann/json.hpp>

#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"

namespace millrace::desired {

// Has no rights, and pods get no token, because brokers never call the API server.
kube::Object service_account(const api::KafkaCluster& cluster) {
  Json account = owned_object(cluster, "ServiceAccount", stateful_set_name(cluster.name), nullptr);
  account["automountServiceAccountToken"] = false;
  return kube::Object(account);
}

}  // namespace millrace::desired
