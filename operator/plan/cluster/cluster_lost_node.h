#pragma once

#include "operator/plan/cluster_plan.h"

// Gives a broker an empty volume if its volume went with a node.
namespace millrace::plan {

// Replaces the volume if the node is gone for storage.replaceLostAfterSeconds, and if the other brokers have all data
// and can refill the new volume. Otherwise plan.blocked_by says what is missing. Only one volume is replaced at a time.
// Brokers numbered `staying` and higher are leaving and get none. `now` is followed().
void plan_lost_node(const api::KafkaCluster& now, int32_t staying, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
