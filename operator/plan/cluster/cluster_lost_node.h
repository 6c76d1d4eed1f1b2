#pragma once

#include "operator/plan/cluster_plan.h"

// Gives a broker an empty volume if its volume went with a node.
namespace millrace::plan {

// Why the brokers other than `lost` are not all up and in sync; "" if they are.
std::string why_others_cannot_refill(int32_t lost, int32_t brokers, const ClusterObserved& observed);
// Why the data on the volume of broker `lost` may be needed. "" if it is down, and the other brokers have all of it.
std::string why_volume_is_needed(int32_t lost, int32_t brokers, const ClusterObserved& observed);

// Replaces the volume if the node is gone for storage.replaceLostAfterSeconds, and if the other brokers have all data
// and can refill the new volume. Otherwise plan.blocked_by says what is missing. Only one volume is replaced at a time.
// Brokers numbered `staying` and higher are leaving and get none. `now` is followed().
void plan_lost_node(const api::KafkaCluster& now, int32_t staying, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
