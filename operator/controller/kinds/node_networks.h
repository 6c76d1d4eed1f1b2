#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "operator/api/kafka_cluster.h"
#include "operator/controller/observe/kafka_clients.h"
#include "operator/kube/client.h"

namespace millrace::controller {

// The last look at the nodes for one cluster.
struct NodeNetworks {
  static constexpr std::string_view kAnnotation = "millrace.dev/node-networks";
  static constexpr std::chrono::minutes kPause{1};  // no watch reports nodes

  std::string topology_key;  // empty: the property is not wanted
  TimePoint at{};
  std::string problem{};
};

// Keeps the brokers' property millrace.rack.node.networks equal to the pod networks and racks of all nodes. A cluster
// must ask for that with an annotation, because a list of all nodes can take much of the operator's memory. Only
// metrics depend on the property, so a failure becomes an Event and holds up nothing else.
void keep_node_networks(kube::Client& kube, const Clock& clock, const api::KafkaCluster& cluster,
                        std::optional<NodeNetworks>& last, const std::function<Result<LentKafka>()>& connect);

}  // namespace millrace::controller
