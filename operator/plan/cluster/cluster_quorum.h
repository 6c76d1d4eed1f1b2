#pragma once

#include <optional>

#include "operator/plan/cluster_plan.h"

// Keeps the votes on metadata with the brokers that stay.
namespace millrace::plan {

// Adds or removes one voter of the metadata quorum, or says what that change waits for.
void plan_quorum(int32_t wanted, const ClusterObserved& observed, Plan& plan);
// Returns Ready=False with the reason when the volumes belong to a larger cluster that was deleted: its metadata quorum
// needs more brokers than there are now. `now` is followed().
std::optional<Condition> missing_voters(const api::KafkaCluster& now, const ClusterObserved& observed);

}  // namespace millrace::plan
