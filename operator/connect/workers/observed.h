#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/workers/login.h"
#include "operator/connect/workers/revisions.h"
#include "operator/controller/engine/kind.h"

// Reads what the API server knows about a group. Errors: those of kube::Client.
namespace millrace::kafka_connect {

struct WorkersObserved {
  std::optional<plan::Condition> fault;  // Ready, if the objects cannot be computed or must not be applied
  bool must_stop = false;                // because of that fault, no worker may run
  std::vector<kube::Object> owned;
  std::vector<kube::Object> pods;  // in the order of Group::workers
  WorkersRecord record;
  WorkerLogin login;
  bool is_starting = false;                       // The group asks for workers, and has none.
  std::optional<plan::Condition> start_obstacle;  // read if it is starting
  // From Events. Each pod would cost a request, so only the first one without its volumes is explained.
  std::string why_no_pod;
  size_t unmounted_pod = 0;
  std::string mount_failure;

  // There is at most one of each kind.
  std::optional<kube::Object> find(std::string_view kind) const;
};

// Also sets the cluster, the names and the workers of `group`, which has its KafkaConnect. `last_record` applies if
// there is no ConfigMap.
Result<WorkersObserved> observe_workers(const controller::Pass& pass, const Settings& settings,
                                        const std::string& last_record, Group& group);

}  // namespace millrace::kafka_connect
