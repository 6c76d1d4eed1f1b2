#pragma once

#include <string>
#include <vector>

#include "operator/connect/workers/revisions.h"
#include "operator/connect/workers/workers_state.h"

// Decides whether a change of the workers has proven itself or has failed. Pure.
namespace millrace::kafka_connect {

// How long a rollout may delay each restart for new credentials. It suffices to find a failing task.
inline constexpr int64_t kUrgentWaitMs = 90'000;

// Takes up the spec. A new value of `restart` gives a failed revision another try.
void want_revision(const WorkerRevision& revision, const std::string& restart, Timestamp now_ms, WorkersRecord& record);

// Follows want_revision(), and updates the record by what has happened since the last call.
void advance_rollout(const WorkersState& observed, WorkersRecord& record);

// The revision that new pods get.
const WorkerRevision& revision_to_run(const WorkersRecord& record, const api::Rollout& spec);

// The first task that ran before the rollout, and now has no worker or does not run on an updated one; null if none.
const TaskStatus* task_worse_off(const WorkersState& observed, const WorkersRecord& record);
// Whether the group has been healthy for long enough to restart another worker after the canary.
bool has_settled(const WorkersState& observed, const WorkerRollout& rollout);

}  // namespace millrace::kafka_connect
