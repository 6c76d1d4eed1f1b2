#pragma once

#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

// Makes the cluster Stalled while a broker has been unable to start for longer than a restart takes. The operator keeps
// working, and the condition ends when the broker is ready. Ready must be the first condition of the plan, and the plan
// must have all its blocks. `now` is followed().
void report_stuck_brokers(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
