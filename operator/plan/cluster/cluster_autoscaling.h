#pragma once

#include "operator/plan/cluster_plan.h"

// Recommends and sets the number of brokers.
namespace millrace::plan {

// Recommends a number of brokers, based on spec.autoscaling and the brokers' usage. Before ClusterObserved::widest is
// read, the recommendation may be lower than topics need.
Advice advise(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// In mode Auto, brings spec.replicas back within its bounds. Returns false if it had to: that change comes before any
// broker is added or removed.
bool keep_in_bounds(const api::KafkaCluster& cluster, Plan& plan);
// In mode Auto, changes spec.replicas once the recommendation has held for long enough. The recommendation does not
// count while the cluster is not settled, because the usage of changing brokers is not representative.
void plan_autoscaling(const api::KafkaCluster& cluster, const ClusterObserved& observed, bool is_settled, Plan& plan);

}  // namespace millrace::plan
