#pragma once

#include <string>
#include <vector>

#include "operator/connect/workers/revisions.h"
#include "operator/connect/workers/workers_state.h"

// Decides which workers restart next. Pure.
namespace millrace::kafka_connect {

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
