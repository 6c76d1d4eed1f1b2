#pragma once

#include <optional>

#include "operator/api/kafka_cluster_status.h"
#include "operator/plan/cluster_plan.h"

// Configures the balancer in the brokers' controller, and reports what it does.
namespace millrace::plan {

// For a cluster that has nothing else to do; `now` is followed(). Returns the condition Progressing while replicas
// move. Where the balancer does not fill new brokers, the operator moves replicas to them.
std::optional<Condition> plan_balancing(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan);
// Stops a balancer that should no longer move partitions, before any other step and whatever state the cluster is in.
void plan_balancer_stop(const api::KafkaCluster& now, const KafkaFacts& kafka, Plan& plan);
// Adds Events for what the balancer has done since the status was written.
void note_balancing(const api::KafkaCluster& cluster, const KafkaFacts& kafka, Plan& plan);

std::optional<api::BalancingStatus> balancing_status(const KafkaFacts& kafka);
// Whether the balancer has changed its state or completed moves since the status was written.
bool has_balancing_news(const kube::Object& cluster, const KafkaFacts& kafka);

}  // namespace millrace::plan
