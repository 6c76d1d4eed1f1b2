#include <nlohmann/json.hpp>

#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"

namespace millrace::desired {

// Has an effect only where the Prometheus Operator is installed.
kube::Object pod_monitor(const api::KafkaCluster& cluster) {
  const Json endpoint{{"port", std::string(kHttpPortName)}, {"path", "/metrics"}};
  const Json spec{{"selector", {{"matchLabels", selector(cluster.name)}}},
                  {"podTargetLabels", Json::array({kClusterLabel})},  // deploy/monitoring selects clusters by it
                  {"podMetricsEndpoints", Json::array({endpoint})}};
  return kube::Object(
      owned_object(cluster, "PodMonitor", stateful_set_name(cluster.name), spec, cluster.pod_monitor.labels));
}

}  // namespace millrace::desired
