#pragma once

#include <string>
#include <string_view>

#include "operator/plan/cluster_plan.h"

// Recommends a number of brokers.
namespace millrace::plan {

inline constexpr std::string_view kClusterIsChanging = "the cluster is changing";

// Recommends by spec.autoscaling and the brokers' usage. Before ClusterObserved::widest is read, the recommendation may
// be lower than topics need.
Advice advise(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Why the recommended change would not have the desired effect; "": it would, or that is unknown. It uses
// ClusterObserved::forecast.
std::string objection_to(const Advice& advice, const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Whether the change must wait for a forecast. The controller can give none while brokers are missing or leaving.
bool depends_on_forecast(const Advice& advice, const api::KafkaCluster& cluster, const KafkaFacts& kafka);

// Whether a broker with an id of spec.replicas or higher is still registered.
bool has_leaving_broker(const api::KafkaCluster& cluster, const KafkaFacts& kafka);

}  // namespace millrace::plan
