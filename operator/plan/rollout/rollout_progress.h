#pragma once

#include <optional>

#include "operator/desired/desired.h"
#include "operator/plan/observed.h"
#include "operator/plan/rollout/rollout_record.h"

// Moves a rollout through its phases. It tells the faults that a change has caused from those that would have happened
// anyway.
namespace millrace::plan {

// Whether an updated pod of a healthy or new broker has crashed since the rollout began. Of a new broker, only its own
// crashes count.
bool has_crashed_with_change(const PodFacts& pod, const RolloutRecord& record);
// The updated pod that has been ready for the longest time among those that can lead partitions again; null: none.
// A new broker has no data and no clients, so it proves nothing.
const PodFacts* canary_of(const RolloutRecord& record, const api::KafkaCluster& now, const ClusterObserved& observed);

// The record for a new revision. None if there is nothing to try: the brokers return to what worked, only their number
// has changed, or they recover from a loss, which must neither wait nor be undone.
std::optional<RolloutRecord> begin_rollout(const Revision& next, const std::optional<Revision>& present,
                                           const std::optional<RolloutRecord>& last, const ClusterObserved& observed);
// Makes the transitions that the observed state calls for.
void advance_rollout(const Revision& revision, const api::KafkaCluster& now, const ClusterObserved& observed,
                     const desired::Defaults& defaults, RolloutRecord& record);

}  // namespace millrace::plan
