#pragma once

#include "operator/plan/cluster_plan.h"

// Volumes that grow only while no pod uses them. plan_restart() restarts their brokers, like others.
namespace millrace::plan {

// The claim whose volume grows once this pod has ended; null if there is none. A broker restarts once for each size.
const ClaimFacts* claim_to_restart_for(const PodFacts& pod, const ClusterObserved& observed);
// Warns of volumes that cannot grow.
void warn_of_growth(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
