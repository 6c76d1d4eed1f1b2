#pragma once

#include "operator/plan/cluster_plan.h"

// Volumes that grow only while no pod uses them. plan_restart() restarts their brokers, like others.
namespace millrace::plan {

// The claim whose volume grows once this pod has ended; null if there is none. A broker restarts once for each size.
const ClaimFacts* claim_to_restart_for(const PodFacts& pod, const ClusterObserved& observed);
// Lets the StatefulSet create the next pods of brokers whose volumes have grown, or do not grow in time. This comes
// even while the cluster is paused or its specification is rejected.
void let_pods_go(const ClusterObserved& observed, Plan& plan);
// Warns of volumes that cannot grow.
void warn_of_growth(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
