#pragma once

#include "operator/plan/cluster_plan.h"

// Keeps the replicas of the brokers' own topics.
namespace millrace::plan {

// Changes the replicas of these topics to own_topic_replicas(), before the cluster shrinks below that number. `now` is
// followed().
void plan_own_topics(const api::KafkaCluster& cluster, const api::KafkaCluster& now, const ClusterObserved& observed,
                     Plan& plan);

}  // namespace millrace::plan
