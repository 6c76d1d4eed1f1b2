#pragma once

#include <string>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/observed.h"
#include "operator/plan/rollout/rollout_record.h"

// Tells the faults that a change has caused from those that would have happened anyway.
namespace millrace::plan {

// Whether an updated pod of a healthy or new broker has crashed since the rollout began. Of a new broker, only its own
// crashes count.
bool has_crashed_with_change(const PodFacts& pod, const RolloutRecord& record);
// Whether crashes still count against the rollout.
bool is_watched(const RolloutRecord& record, int64_t now_ms);

// Adds to the record what find_failure() needs to know of earlier observations.
void note_faults(const Revision& revision, const api::KafkaCluster& now, const ClusterObserved& observed,
                 RolloutRecord& record);

// What shows that the rollout has failed; "" if nothing does. The longer the change has worked, the more it takes:
// - Until the first broker has proven the change: any crash.
// - Until the last broker has it: an OOM kill, or any other crash that did not come from outside.
// - Afterwards: two such crashes, or three of any kind in one pod.
// Until the last broker has the change, a pod that stays missing or unready for too long counts too, unless its node or
// the quorum is the cause.
std::string find_failure(const RolloutRecord& record, const Revision& revision, const api::KafkaCluster& now,
                         const ClusterObserved& observed, bool is_local);

}  // namespace millrace::plan
