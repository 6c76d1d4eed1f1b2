#pragma once

#include <set>
#include <string>

#include "operator/plan/cluster_plan.h"

// Changes properties of brokers while they run.
namespace millrace::plan {

// The properties that the operator has set on running brokers, or is about to set.
std::set<std::string> live_keys(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Whether the plan needs ClusterObserved::live.
bool needs_live_config(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Changes the properties on running brokers that differ from the specification.
void plan_live_config(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);
// Tells the controller each broker's rack. The rack is a label of the node, which the broker cannot read.
void plan_racks(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
