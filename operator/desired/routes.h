#pragma once

#include <array>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"

// Ingresses and TLSRoutes, which lead clients from a proxy to the brokers.
namespace millrace::desired {

inline constexpr std::array<std::string_view, 2> kRouteKinds{"Ingress", "TLSRoute"};
// On the bootstrap Service: the kinds of which the cluster may own objects. The operator lists only these.
inline constexpr std::string_view kRoutes = "millrace.dev/routes";

// The kinds that the listeners ask for.
std::set<std::string> route_kinds(const api::KafkaCluster& cluster);
std::vector<kube::Object> routes(const api::KafkaCluster& cluster);

}  // namespace millrace::desired
