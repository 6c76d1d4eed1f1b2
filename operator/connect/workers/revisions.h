#pragma once

#include <optional>
#include <set>
#include <string>

#include "operator/connect/group.h"
#include "operator/plan/rollout_state.h"

// What the operator remembers about a group, in its ConfigMap. It has no credentials. Pure.
namespace millrace::kafka_connect {

// The fields of a spec that are tried on one worker first, and that a rollback takes back.
struct WorkerRevision {
  kube::Object fields;

  static WorkerRevision of(const api::KafkaConnect& connect);
  std::string hash() const;
  // The Secrets that placeholders in its properties refer to.
  std::set<std::string> used_secrets() const;
  // Error: invalid_argument if the fields are no longer valid.
  Result<api::KafkaConnect> applied_to(const api::KafkaConnect& connect) const;
  // Such as "spec.image, spec.config". It has no values, because they may be secret.
  std::string change_from(const WorkerRevision& before) const;
};

// The rollout of a revision that has not proven itself yet. Times are -1 while their state does not hold.
struct WorkerRollout : plan::RolloutState {
  bool knows_tasks = false;
  std::set<std::string> tasks{};  // TaskStatus::mark of those that ran before
  std::string salt_id{};          // WorkersState::salt_id of these marks
  Timestamp healthy_ms = -1;      // since when all workers are ready and no task is worse off
  Timestamp failing_ms = -1;      // since when tasks keep failing on updated workers
  Timestamp missing_ms = -1;      // since when Kubernetes refuses to create a pod
  Timestamp unready_ms = -1;      // since when the canary runs without being ready, in any of its pods
  Timestamp blocking_ms = -1;     // since when an unready canary keeps new credentials from other workers
  Timestamp calm_ms = 0;          // since when there is no WorkersState::outage
  bool has_reached_all = false;   // all pods have the revision, or had it when it failed
  int64_t retries = 0;
  std::string lost_secret{};  // prevents a rollback: only the previous revision uses it, and pods cannot mount it
  std::string suspect{};      // the mark of the task that failed, until it has been seen with the previous revision
};

struct WorkersRecord {
  std::optional<WorkerRevision> wanted;  // the last one that the operator has accepted
  std::optional<WorkerRevision> good;    // the last one that worked
  std::optional<WorkerRollout> rollout;  // present if there are both, and they differ
  std::string restart;                   // the last value of the annotation desired::kRestart
  std::string bootstrap;
  std::string why_no_image_volumes;  // "" unless they have failed

  bool has_failed() const { return rollout && rollout->has_failed(); }
  bool is_trying() const { return rollout && !rollout->has_failed(); }
  bool is_paused(const api::Rollout& spec) const { return has_failed() && !why_no_rollback(spec).empty(); }
  // "" if a failure is rolled back. There must be a rollout.
  std::string why_no_rollback(const api::Rollout& spec) const;

  // What is damaged counts as absent.
  static WorkersRecord from(const std::string& text);
  std::string to_text() const;
};

}  // namespace millrace::kafka_connect
