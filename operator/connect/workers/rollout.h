#pragma once

#include <string>
#include <vector>

#include "operator/connect/workers/revisions.h"
#include "operator/connect/workers/workers_state.h"

// Decides whether a change of the workers has proven itself or has failed, and which workers restart next. Pure.
namespace millrace::kafka_connect {

// Takes up the spec. A new value of `restart` gives a failed revision another try.
void want_revision(const WorkerRevision& revision, const std::string& restart, Timestamp now_ms, WorkersRecord& record);

// Follows want_revision(), and updates the record by what has happened since the last call.
void advance_rollout(const WorkersState& observed, WorkersRecord& record);

// The revision that new pods get.
const WorkerRevision& revision_to_run(const WorkersRecord& record, const api::Rollout& spec);

// The value of exactly.once.source.support for new pods. Workers with `enabled` and `disabled` must never meet.
std::string exactly_once_step(const std::string& wanted, const WorkersState& observed);

struct WorkerRestarts {
  int32_t outdated = 0;
  std::vector<const WorkerPod*> now;  // into the observed state: unready workers, or one that is ready
  std::string wait;                   // what the next restart waits for, if none is due
};

// `hash` and `credentials` are the annotations of the present pod template.
WorkerRestarts next_worker_restarts(const WorkersState& observed, const WorkersRecord& record, const std::string& hash,
                                    const std::string& credentials);

}  // namespace millrace::kafka_connect
