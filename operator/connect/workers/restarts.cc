#include "operator/connect/workers/restarts.h"

#include <algorithm>

#include "operator/connect/workers/rollout.h"

namespace millrace::kafka_connect {

namespace {

constexpr int64_t kAssignmentWaitMs = 30'000;

std::string wait_for_pods(const WorkersState& observed, bool is_urgent) {
  const auto serving =
      std::count_if(observed.pods.begin(), observed.pods.end(), [](const WorkerPod& pod) { return pod.serves(); });
  // A scale-up without room must not keep new credentials from the others. But the last worker might not come back.
  const bool ignores_room = is_urgent && serving > 1;
  if (!observed.has_all_pods() && (!ignores_room || observed.why_no_pod.empty())) return "all pods exist";
  for (const WorkerPod& pod : observed.pods) {
    const bool lacks_room = pod.obstacle == plan::Obstacle::no_node && observed.now_ms - pod.since_ms >= kUrgentWaitMs;
    if (pod.is_stranded(observed.now_ms) || (ignores_room && lacks_room)) continue;
    if (pod.ordinal >= observed.replicas) return std::string("pod ").append(pod.name).append(" has stopped");
    if (!pod.serves()) return std::string("pod ").append(pod.name).append(" is ready");
  }
  return serving == 1 && observed.replicas > 1 && !is_urgent ? "a second worker is ready" : "";
}

std::string wait_for_rollout(const WorkersState& observed, const WorkersRecord& record) {
  const WorkerRollout& rollout = *record.rollout;
  const std::string hash = record.wanted->hash();
  const auto canary = std::find_if(observed.pods.begin(), observed.pods.end(),
                                   [&](const WorkerPod& pod) { return pod.revision == hash && pod.serves(); });
  // The change may be the cure for workers that do not answer.
  if (canary == observed.pods.end() &&
      (rollout.knows_tasks || observed.now_ms - rollout.started_ms >= kAssignmentWaitMs))
    return "";
  if (canary == observed.pods.end() || !observed.tasks) return "a worker reports the state of the tasks";
  if (const TaskStatus* const task = task_worse_off(observed, record))
    return task->words + " runs again, or the connector is stopped";
  if (rollout.phase == plan::RolloutPhase::canary) {
    return "pod " + canary->name + " has served with the change for " +
           std::to_string(observed.rollout.canary_seconds) + " s (spec.rollout.canarySeconds)";
  }
  return has_settled(observed, rollout) ? "" : "the tasks have settled on their workers";
}

// Completes "the next restart waits until"; "" if a ready worker may restart.
std::string wait_for_restart(const WorkersState& observed, const WorkersRecord& record, bool is_urgent, bool is_first) {
  if (std::string wait = wait_for_pods(observed, is_urgent); !wait.empty()) return wait;
  if (!observed.outage.empty() && !is_urgent) return "this is resolved: " + observed.outage;
  const int64_t quiet_ms = observed.now_ms - observed.last_ready_ms() - observed.rebalance_delay_ms;
  if (!is_first && observed.rebalance_delay_ms > 0 && quiet_ms < 0)
    return "scheduled.rebalance.max.delay.ms has passed";
  if (record.is_trying()) return is_urgent && quiet_ms >= kUrgentWaitMs ? "" : wait_for_rollout(observed, record);
  const auto is_placed = [](const TaskStatus& task) { return task.is_running || task.has_failed; };
  const bool are_placed = observed.tasks && std::all_of(observed.tasks->begin(), observed.tasks->end(), is_placed);
  return is_first || are_placed || quiet_ms >= kAssignmentWaitMs ? "" : "all tasks have a worker";
}

// An outage makes all workers unready, and must not give them all a change that no canary has proven.
bool is_spared_from_change(const WorkerPod& pod, const WorkersState& observed, const WorkersRecord& record,
                           bool has_chosen) {
  if (!record.is_trying() || record.rollout->phase != plan::RolloutPhase::canary || pod.revision != record.good->hash())
    return false;
  return has_chosen || !observed.outage.empty() || (!observed.has_all_pods() && observed.why_no_pod.empty()) ||
         std::any_of(observed.pods.begin(), observed.pods.end(), [&](const WorkerPod& other) {
           return !other.serves() && !other.is_stranded(observed.now_ms) &&
                  (other.is_deleting || other.revision != pod.revision);
         });
}

}  // namespace

std::string exactly_once_step(const std::string& wanted, const WorkersState& observed) {
  for (const WorkerPod& pod : observed.pods) {
    const bool is_alone = observed.replicas == 1 && observed.pods.size() == 1 && pod.ordinal == 0;
    if (!is_alone && pod.exactly_once != wanted && pod.exactly_once != "preparing") return "preparing";
  }
  return wanted;
}

WorkerRestarts next_worker_restarts(const WorkersState& observed, const WorkersRecord& record, const std::string& hash,
                                    const std::string& credentials) {
  WorkerRestarts restarts;
  const bool is_paused = record.is_paused(observed.rollout);
  // Workers with old credentials come first, and then those that have an abandoned revision.
  const auto rank = [&](const WorkerPod& pod) {
    const bool is_abandoned = record.good && pod.revision != record.good->hash();
    return (pod.credentials != credentials ? 2 : 0) + (is_abandoned ? 1 : 0);
  };
  const WorkerPod* next = nullptr;
  bool is_first = true;
  for (const WorkerPod& pod : observed.pods) {
    const bool is_stale = pod.credentials != credentials;
    const bool is_in_the_way = !pod.is_ready && observed.awaits_credentials();
    if (pod.template_hash == hash) is_first = false;
    if (pod.template_hash == hash || pod.ordinal >= observed.replicas || (is_paused && !is_stale && !is_in_the_way))
      continue;
    if (pod.is_deleting && pod.is_stranded(observed.now_ms)) continue;
    ++restarts.outdated;
    if (pod.is_deleting) continue;
    if (pod.is_ready) {
      if (next == nullptr || rank(pod) >= rank(*next)) next = &pod;
    } else if (is_stale || !is_spared_from_change(pod, observed, record, !restarts.now.empty())) {
      restarts.now.push_back(&pod);
    }
  }
  if (!restarts.now.empty() || next == nullptr) return restarts;
  restarts.wait = wait_for_restart(observed, record, next->credentials != credentials || record.has_failed(), is_first);
  if (restarts.wait.empty()) restarts.now.push_back(next);
  return restarts;
}

}  // namespace millrace::kafka_connect
