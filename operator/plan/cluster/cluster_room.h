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

// The budgets to apply for `budget`, in this order. Kubernetes counts the pods of such brokers as unavailable, and
// would allow no eviction. So unless `budget` is closed, it leaves them out, and a second one allows no eviction of
// them once they run. A wider budget would let several brokers go at once if they started while the operator is away.
std::vector<kube::Object> with_room_for_pending(const kube::Object& budget, const api::KafkaCluster& cluster,
                                                const ClusterObserved& observed);
// That second budget; null if it does not exist.
const kube::Object* budget_for_pending(const api::KafkaCluster& cluster, const ClusterObserved& observed);

}  // namespace millrace::plan
