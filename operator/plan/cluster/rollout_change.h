#pragma once

#include <string>

#include "operator/plan/cluster/rollout_record.h"

// Compares two revisions: what has changed, and whether that can be undone.
namespace millrace::plan {

// Such as "spec.resources.limits.memory (1Gi to 6Mi)". It has no values of properties or of the pod template, which
// may be secret.
std::string change_between(const Revision& before, const Revision& after);

// Whether the brokers run the same image with the same settings in both, so that only a restart lies between them.
bool is_same_but_for_restart(const Revision& before, const Revision& after);

// Whether the change can make a difference to the scheduler.
bool affects_scheduling(const Revision& before, const Revision& after);

// Why the brokers must not return from `failed` to record.previous; "" if they may.
std::string why_no_rollback(const RolloutRecord& record, const Revision& failed);

}  // namespace millrace::plan
