#pragma once

#include "operator/plan/cluster_plan.h"

// What users request for single brokers: to demote one, to keep one stopped, or to replace its volume.
//
// Invariants:
// - A broker that serves stops only with the controller's permit.
// - A claim is deleted only while its broker is down, and all other brokers are up, in sync and have all of its data.
//   If that does not hold once the broker has stopped, the broker starts again with its old volume. The operator tries
//   three times.
namespace millrace::plan {

// The broker IDs in an annotation of the KafkaCluster. It omits brokers that spec.replicas does not include.
std::set<int32_t> brokers_named_by(const kube::Object& cluster, std::string_view annotation);

// Lets the StatefulSet create the next pods of brokers that no longer have a reason to stay away. This happens even
// while the cluster is paused or its specification is rejected.
void release_pods(const std::set<int32_t>& stopped, const ClusterObserved& observed, Plan& plan);

// Stops the next broker or replaces the next volume, unless the plan already changes the cluster. Like a restart, a
// stop waits for the `canary`. Replacements wait until the cluster `is_up_to_date`, too. Returns the condition
// Progressing while a request is unfinished.
std::optional<Condition> plan_broker_maintenance(const api::KafkaCluster& now, bool is_up_to_date,
                                                 const std::optional<Block>& canary, const ClusterObserved& observed,
                                                 Plan& plan);

// Reports stopped brokers in Ready, which is the first condition, and warns of demoted brokers and invalid annotations.
void report_broker_maintenance(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
