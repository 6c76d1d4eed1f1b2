#pragma once

#include <string>

#include "operator/plan/cluster_plan.h"

// Lets volumes grow before they are full (spec.storage.autoGrow). spec.storage.size stays what the user wrote. The
// claims and the claim template of the StatefulSet have the size that has been reached.
namespace millrace::plan {

// Whether the volume has less than its claim asks for.
bool is_growing(const ClaimFacts& claim);
// Adds a warning, and an event when it is new.
void warn_and_tell(const api::KafkaCluster& cluster, const std::string& reason, const std::string& message, Plan& plan);
// The size that all volumes of the cluster should have now: spec.storage.size, or more after volumes have grown. All
// have one size, so a claim that is larger than the others means that the others are to follow.
std::string volume_size(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Like volume_size(), or the next size if the disk of a broker is too full. Warns if the volumes would have to grow but
// may not.
std::string next_volume_size(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);
// The claim whose volume grows once this pod has ended; null if there is none. plan_restart() restarts its
// broker once for each size.
const ClaimFacts* claim_to_restart_for(const PodFacts& pod, const ClusterObserved& observed);
// Warns of volumes that cannot grow.
void warn_of_growth(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
