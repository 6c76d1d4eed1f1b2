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

// What else the operator is doing with the brokers.
struct Activity {
  bool is_at_rest = false;      // nothing, and no replicas move
  bool is_rolling_out = false;  // brokers are due for a restart now
};
// Changes spec.replicas once the recommendation has held for long enough. Brokers that serve are removed only from a
// cluster at rest. None is added during a rollout, because it would start with a pod template that is not proven yet.
void plan_autoscaling(const api::KafkaCluster& cluster, const ClusterObserved& observed, Activity activity, Plan& plan);

// Call it before renewing `status.checkedAt`. If that is old, no operator has watched the usage meanwhile, so the wait
// for a change of the number of brokers begins again.
void forget_unwatched_time(const kube::Object& cluster, Timestamp now_ms, kube::Json& status);

}  // namespace millrace::plan
