#pragma once

#include <string>

#include "operator/plan/cluster_plan.h"

// Recommends a number of brokers.
namespace millrace::plan {

// Recommends by spec.autoscaling and the brokers' usage. Before ClusterObserved::widest is read, the recommendation may
// be lower than topics need.
Advice advise(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Why the recommended change would not have the desired effect; "": it would, or that is unknown. It uses
// ClusterObserved::forecast.
std::string objection_to(const Advice& advice, const api::KafkaCluster& cluster, const ClusterObserved& observed);

}  // namespace millrace::plan
