#pragma once

#include <vector>

#include "operator/plan/cluster_plan.h"

// Keeps new brokers for which no node has room from getting in the way of the brokers that have the data.
namespace millrace::plan {

// The pod of such a broker would take the node of any broker that restarts. While a broker is about to restart or is on
// its way to a node, this removes these pods from `now` and from `wanted`, its wanted_objects(), and returns true.
bool hold_back_pending(api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                       std::vector<kube::Object>& wanted);
// Ready must be the first condition of the plan.
void tell_of_held_back(const api::KafkaCluster& now, Plan& plan);

// `budget`, unless it is closed, with room for the pods of such brokers. Kubernetes counts them as unavailable, and
// would allow no eviction.
kube::Object with_room_for_pending(const kube::Object& budget, const ClusterObserved& observed);

}  // namespace millrace::plan
