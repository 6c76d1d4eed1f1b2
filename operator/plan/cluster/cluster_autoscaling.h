#pragma once

#include "operator/plan/cluster/cluster_advice.h"
#include "operator/plan/cluster_plan.h"

// Sets the number of brokers in mode Auto. Nothing here changes spec.replicas while a HorizontalPodAutoscaler does.
namespace millrace::plan {

// Brings spec.replicas back within its bounds, and undoes a reset by a manifest without that field. Returns false if it
// had to: that change comes before any broker is added or removed. `running` is the present number of brokers.
bool keep_in_bounds(const api::KafkaCluster& cluster, int32_t running, const ClusterObserved& observed, Plan& plan);
// Sets spec.replicas back to `running` if the plan refuses to scale down, so that autoscaling can go on.
void give_up_refused_scale_down(const api::KafkaCluster& cluster, int32_t running, const ClusterObserved& observed,
                                Plan& plan);
// Changes spec.replicas once the recommendation has held for long enough. The recommendation does not count while the
// cluster is not settled, because the usage of changing brokers is not representative.
void plan_autoscaling(const api::KafkaCluster& cluster, const ClusterObserved& observed, bool is_settled, Plan& plan);

}  // namespace millrace::plan
