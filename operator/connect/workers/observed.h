#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/workers/login.h"
#include "operator/connect/workers/revisions.h"

// Reads what the API server knows about a group. Errors: those of kube::Client.
namespace millrace::kafka_connect {

struct WorkersObserved {
  std::optional<plan::Condition> fault;  // Ready, if the objects cannot be computed or must not be applied
  bool must_stop = false;                // because of that fault, no worker may run
  std::vector<kube::Object> owned;
  std::vector<kube::Object> pods;  // in the order of Group::workers
  WorkersRecord record;
  WorkerLogin login;

  // There is at most one of each kind.
  std::optional<kube::Object> find(std::string_view kind) const;
};

// Also sets the cluster, the names and the workers of `group`, which has its KafkaConnect. `last_record` applies if
// there is no ConfigMap.
Result<WorkersObserved> observe_workers(kube::Client& kube, const Settings& settings,
                                        const std::vector<kube::Object>& others, const std::string& last_record,
                                        Group& group);

// The condition Ready if a KafkaMirror copies a topic of the group, or may be about to. The group must have a cluster.
Result<std::optional<plan::Condition>> standby_of_workers(kube::Client& kube, const Group& group);
// The condition Ready if a pod of another KafkaConnect still uses a name of the group, which must have a cluster.
Result<std::optional<plan::Condition>> lingering_rival(kube::Client& kube, const Group& group);

}  // namespace millrace::kafka_connect
