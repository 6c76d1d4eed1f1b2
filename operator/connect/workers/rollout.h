#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/connect/rest/client.h"
#include "operator/connect/workers/rest_keys.h"
#include "operator/connect/workers/revisions.h"
#include "operator/connect/workers/worker_pod.h"

// Decides whether a change of the workers has proven itself or has failed, and which workers restart next. Pure.
namespace millrace::kafka_connect {

// A task, or a connector itself, that is not paused or stopped.
struct TaskStatus {
  std::string mark;  // IDENTITY:HASH of its configuration, so that a changed connector counts as a new one
  std::string connector;
  std::string words;     // names it, and the cause if it has failed; redacted
  std::string revision;  // of its worker; "" if it is on no ready worker
  bool is_running = false;
  bool has_failed = false;
  bool is_cut_off = false;  // it has failed because another system does not answer
};

// The state of a group by which a rollout is judged.
struct WorkersState {
  Timestamp now_ms = 0;
  int32_t replicas = 0;
  api::Rollout rollout;
  int64_t rebalance_delay_ms = 0;
  std::string exactly_once;  // of the revision that new pods get
  std::string credentials;   // of new pods
  std::string salt_id;       // identifies the key of the hashes in TaskStatus::mark
  bool is_local = false;
  std::vector<WorkerPod> pods;                   // ascending by ordinal
  std::string why_no_pod;                        // why Kubernetes refuses a missing one; "" if it does not
  std::optional<std::vector<TaskStatus>> tasks;  // none: no worker has answered
  // Why workers could fail with any revision, such as an outage of the brokers; "" if there is no such cause.
  std::string outage;
  Timestamp available_ms = 0;  // since when the brokers serve

  // Whether each of the specified workers has a pod.
  bool has_all_pods() const;
  // Whether they are also ready, except for stranded ones, and no pod is leaving.
  bool is_complete() const;
  // Whether a ready worker has old credentials.
  bool awaits_credentials() const;
  // When the last worker became ready.
  Timestamp last_ready_ms() const;
};

inline constexpr size_t kWatchedTasksMax = 10'000;

std::vector<TaskStatus> task_statuses(const Connectors& connectors, const std::vector<WorkerPod>& pods,
                                      const RestKeys& keys, const Redactor& redactor);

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
