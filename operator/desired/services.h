#pragma once

#include <nlohmann/json.hpp>

#include "operator/api/kafka_cluster.h"

namespace millrace::desired {

using kube::Json;

// Merges spec.template.service over a Service, and then `over`, which has the settings of one listener. Leaves out the
// fields that this type of Service does not have, because the API server would refuse the whole Service.
Json with_service_template(const api::KafkaCluster& cluster, Json service, const Json& over = Json());

}  // namespace millrace::desired
