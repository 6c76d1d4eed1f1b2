#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/observed.h"
#include "operator/plan/plan.h"

// What the pods and the brokers' report mean for the conditions of a KafkaCluster. Pure.
namespace millrace::plan {

inline constexpr std::string_view kCatchingUp = "ReplicasCatchingUp";  // a reason of Progressing

Condition ready_condition(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Why a pod is not ready, for people.
std::string why_not_ready(const PodFacts& pod, const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Whether clients can use the cluster. Ready is stricter: clients do not notice a broker that restarts.
Condition availability(const ClusterObserved& observed);

// Why a cluster whose pods are all ready is not Ready; nothing if it is.
std::optional<Condition> why_not_serving(const ClusterObserved& observed);

// Whether replicas are out of sync, apart from those that reassignments add. False without a controller.
bool has_lagging_replicas(const KafkaFacts& kafka);

// "3 of the 12 replicas on broker 2 are not in sync".
std::string lag_words(const metadata::BrokerReport& broker);

// Reports replicas that lag or cannot be read. Changes `progressing` if it has nothing else to say.
void tell_of_replicas(const KafkaFacts& kafka, Plan& plan, Condition& progressing);

// Makes the cluster Stalled while a broker has been unable to start for longer than a restart takes. The operator keeps
// working, and the condition ends when the broker is ready. Ready must be the first condition of the plan, and the plan
// must have all its blocks. `now` is followed().
void report_stuck_brokers(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
