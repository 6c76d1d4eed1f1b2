#pragma once

#include <optional>

#include "operator/plan/cluster_plan.h"

// Adds and removes brokers.
namespace millrace::plan {

// The final number of brokers. It is the specified number, or the current number if topics or zones need that many; a
// condition then says so. Returns nothing if the number cannot be determined now; blocked_by then has the reason. `now`
// is followed().
std::optional<int32_t> brokers_wanted(const api::KafkaCluster& cluster, const api::KafkaCluster& now,
                                      const ClusterObserved& observed, Plan& plan);
// Whether that number of brokers has room for all data, and for the replicas of the brokers' own topics.
bool may_shrink_to(int32_t brokers, const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Brokers numbered `wanted` and higher hand off their replicas. The highest-numbered one leaves when it has none left.
// Brokers below `wanted` that were leaving stay.
void plan_scale(int32_t wanted, const api::KafkaCluster& now, const ClusterObserved& observed,
                const desired::Defaults& defaults, Plan& plan);

// Lets the brokers' own topics follow the number of brokers: changes their replicas to own_topic_replicas(), before the
// cluster shrinks below that number. `now` is followed().
void plan_own_topics(const api::KafkaCluster& cluster, const api::KafkaCluster& now, const ClusterObserved& observed,
                     Plan& plan);

}  // namespace millrace::plan
