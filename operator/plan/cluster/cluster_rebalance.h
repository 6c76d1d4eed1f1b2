#pragma once

#include <optional>

#include "operator/plan/cluster_plan.h"

// Evens out the replicas of brokers.
namespace millrace::plan {

// If the cluster has nothing else to do, moves replicas to brokers that have far fewer than the others.
std::optional<Condition> plan_rebalance(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
