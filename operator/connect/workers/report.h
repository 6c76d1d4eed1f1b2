#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/workers/rollout.h"
#include "operator/connect/workers/workers.h"

// The status and the conditions of a KafkaConnect. Pure.
namespace millrace::kafka_connect {

// What a reconciliation has found and done.
struct WorkersOutcome {
  std::optional<plan::Condition> fault;  // Ready, if the operator does not follow the spec
  WorkersRecord record;
  WorkerRestarts restarts;
  std::vector<std::string> missing_acls;
  bool is_paused = false;
  std::vector<plan::Note> notes;
};

plan::Condition workers_lack_acls(const Group& group, const std::vector<std::string>& missing);

WorkersReport report_on_workers(const Group& group, const Responses& responses, const WorkersObserved& seen,
                                const WorkersState& observed, const WorkersOutcome& outcome);

}  // namespace millrace::kafka_connect
