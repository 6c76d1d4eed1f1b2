#include <nlohmann/json.hpp>

#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"

namespace millrace::desired {

// Allows one broker at a time to be away, and none while replicas lag: Kubernetes counts a broker that still catches
// up as available. A drain may always evict pods that are not ready: they serve nobody.
kube::Object pod_disruption_budget(const api::KafkaCluster& cluster, bool has_lagging_replicas) {
  const Json spec{{"maxUnavailable", has_lagging_replicas ? 0 : 1},
                  {"unhealthyPodEvictionPolicy", "AlwaysAllow"},
                  {"selector", {{"matchLabels", selector(cluster.name)}}}};
  return kube::Object(owned_object(cluster, "PodDisruptionBudget", stateful_set_name(cluster.name), spec,
                                   cluster.pod_disruption_budget.labels));
}

}  // namespace millrace::desired
