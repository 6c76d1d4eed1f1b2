#pragma once

#include <vector>

#include "operator/plan/cluster_plan.h"

// Keeps the objects that a cluster owns equal to its specification.
namespace millrace::plan {

// The objects that the cluster should own: desired::objects_of() with the arguments that the observed state determines.
// `now` is followed().
std::vector<kube::Object> wanted_objects(const api::KafkaCluster& now, const ClusterObserved& observed,
                                         const desired::Defaults& defaults);
// The owned object with this key; null if there is none.
const kube::Object* find_owned(const ClusterObserved& observed, const kube::ObjectKey& key);
// The brokers' ConfigMap and StatefulSet; null if they do not exist.
const kube::Object* find_config_map(const api::KafkaCluster& cluster, const ClusterObserved& observed);
const kube::Object* find_stateful_set(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// A copy of the object with this annotation.
kube::Object annotated(const kube::Object& object, std::string_view name, const std::string& value);
// Applies the wanted objects that differ, and deletes owned objects that are no longer wanted.
void plan_objects(const api::KafkaCluster& cluster, const std::vector<kube::Object>& wanted,
                  const ClusterObserved& observed, Plan& plan);
// Returns whether the address for clients is known for each broker. If not, the plan has the steps that obtain the
// addresses, or says what it waits for. In a running cluster only new brokers wait: the function removes them from
// `now`.
bool plan_addresses(api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                    Plan& plan);
// Brokers read the addresses of their load balancers when they start. This function tells the controller the addresses
// that have changed since.
void plan_advertised(const api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                     Plan& plan);

// The StatefulSet among the wanted objects of a cluster.
const kube::Object& stateful_set_of(const std::vector<kube::Object>& wanted);

// Whether the cluster's own PodDisruptionBudget refuses all evictions now.
bool allows_no_eviction(const ClusterObserved& observed);
// Lets an existing budget follow the replicas. For plans that leave the other objects alone.
void plan_budget(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
