#pragma once

#include "operator/plan/cluster_plan.h"

// Keeps the volumes as large as specified.
namespace millrace::plan {

// The size of the volumes that a StatefulSet creates; "" if it creates none.
std::string size_in(const kube::Object& set);
// Compares the specification with the volumes that the StatefulSet `present` creates.
enum class Storage : uint8_t { as_wanted, grows, would_shrink };
Storage compare_storage(const api::KafkaCluster& cluster, const kube::Object& present);
// Grows the existing claims, then replaces the StatefulSet so that new claims have the new size. `set` is the wanted
// StatefulSet.
void plan_storage(const api::KafkaCluster& cluster, const kube::Object& set, const ClusterObserved& observed,
                  Plan& plan);

}  // namespace millrace::plan
