#pragma once

#include <optional>
#include <string>

#include "operator/plan/cluster_plan.h"

// Restarts brokers with permits: one at a time, or in groups (restart_group.h).
namespace millrace::plan {

// Returns whether the controller allows the broker of `pod` to stop now. If not, plan.blocked_by has the reasons, or
// plan.ask has the question to ask first.
bool ask_to_stop(const PodFacts& pod, const std::string& what_for, const ClusterObserved& observed, Plan& plan,
                 bool replaces_volume = false);
// The same for a pod that may not be ready, or whose disk is ephemeral.
bool may_stop(const api::KafkaCluster& cluster, const PodFacts& pod, const std::string& what_for,
              const ClusterObserved& observed, Plan& plan);
// Why the broker has not recovered from its restart yet. "" if it has. A ready broker may still lack records that were
// written while it was away.
std::string not_back(const metadata::BrokerReport& broker, const PodFacts* pod, const KafkaFacts& kafka);
// Releases permits that are no longer needed. Then adds one of these, if a pod is outdated: the restart of the next
// pod, what that restart waits for, or the question whether the broker may stop. Brokers numbered `staying` and higher
// are leaving; plan_scale() uses the permits to stop them. Ready pods also wait for `canary`, if it is set.
void plan_restart(const api::KafkaCluster& cluster, int32_t staying, const std::string& wanted_hash,
                  const ClusterObserved& observed, Plan& plan, const std::optional<Block>& canary = std::nullopt);

// Whether a broker of the cluster has ever been ready.
bool has_served(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Whether a restart empties a broker's disk, so that the other brokers must have all of its data.
bool restarts_need_refill(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Why the other brokers may be unable to refill the disk of a ready broker; "" if they can. The controller checks each
// partition when it is asked for the permit.
std::string why_no_refill(const api::KafkaCluster& cluster, const ClusterObserved& observed);

}  // namespace millrace::plan
