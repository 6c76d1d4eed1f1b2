#include "operator/connect/workers/rollout.h"

#include <algorithm>
#include <set>

#include "broker/base/printable.h"
#include "operator/kube/text_hash.h"
#include "operator/kube/time.h"

namespace millrace::kafka_connect {

namespace {

constexpr int64_t kRolloutMinuteMs = 60'000;
constexpr int64_t kTaskFailureTimeoutMs = kRolloutMinuteMs;  // enough for two automatic restarts
constexpr int64_t kTaskStartMs = 10'000;                     // A task that is about to fail is RUNNING at first.
constexpr int64_t kRolloutRetriesMax = 3;
constexpr int64_t kAssignmentWaitMs = 30'000;
// How long a rollout may delay each restart for new credentials. It suffices to find a failing task.
constexpr int64_t kUrgentWaitMs = 90'000;

bool all_have_revision(const WorkersState& observed, const std::string& hash) {
  return std::ranges::all_of(
      observed.pods, [&](const WorkerPod& pod) { return pod.revision == hash || pod.is_stranded(observed.now_ms); });
}

bool one_serves_revision(const WorkersState& observed, const std::string& hash) {
  return std::ranges::any_of(observed.pods, [&](const WorkerPod& pod) { return pod.revision == hash && pod.serves(); });
}

// Readiness that was lost and has returned between two observations shows in its time.
bool is_healthy_for(int64_t time_ms, const WorkersState& observed, const WorkerRollout& rollout) {
  return rollout.healthy_ms >= 0 &&
         observed.now_ms >=
             std::max(rollout.healthy_ms, observed.last_ready_ms() + observed.rebalance_delay_ms) + time_ms;
}

bool changes_scheduling(const WorkersRecord& record) {
  const std::string change = record.wanted->change_from(*record.good);
  return change.find("spec.resources") != std::string::npos || change.find("spec.template") != std::string::npos;
}

std::string failure_of_pod(const WorkerPod& pod, const WorkersState& observed, const WorkersRecord& record) {
  const Timestamp calm_ms = std::max(observed.available_ms, record.rollout->calm_ms);
  if (plan::has_crashed_since(pod, record.rollout->started_ms)) {
    // A worker that starts without brokers gives up only after its timeouts.
    const bool follows_outage =
        kube::time_of(pod.created).value_or(0) < calm_ms && pod.crash->at_ms < calm_ms + 2 * kRolloutMinuteMs;
    if (!follows_outage && (!pod.crash->is_from_outside || pod.restarts >= 3)) return plan::crash_words(pod);
  }
  if (pod.obstacle == plan::Obstacle::no_node && !changes_scheduling(record)) return "";
  const bool continues = pod.obstacle == plan::Obstacle::not_ready && record.rollout->unready_ms >= 0;
  const Timestamp unready_ms = continues ? std::min(pod.since_ms, record.rollout->unready_ms) : pod.since_ms;
  const Timestamp since_ms = std::max({unready_ms, calm_ms, record.rollout->started_ms});
  return plan::startup_failure(pod, since_ms, observed.now_ms, observed.is_local);
}

void track_since(bool holds, Timestamp now_ms, Timestamp& since_ms) {
  if (!holds) since_ms = -1;
  if (holds && since_ms < 0) since_ms = now_ms;
}

// Hashes with different salts cannot be compared, so the configurations count as unchanged.
void renew_marks(const WorkersState& observed, WorkerRollout& rollout) {
  if (!observed.tasks || observed.tasks->empty() || rollout.salt_id == observed.salt_id) return;
  std::set<std::string> renewed;
  for (const TaskStatus& task : *observed.tasks) {
    const std::string identity = task.mark.substr(0, task.mark.find(':') + 1);
    const auto old = rollout.tasks.lower_bound(identity);
    if (old != rollout.tasks.end() && old->starts_with(identity)) renewed.insert(task.mark);
    if (rollout.suspect.starts_with(identity)) rollout.suspect = task.mark;
  }
  rollout.tasks.swap(renewed);
  rollout.salt_id = observed.salt_id;
}

// A connector that begins to fail on a worker without the change says nothing about the change.
void note_running_tasks(const std::vector<TaskStatus>& tasks, const std::string& good, WorkerRollout& rollout) {
  std::set<std::string> broken;
  for (const TaskStatus& task : tasks) {
    if (!rollout.knows_tasks && task.is_running && rollout.tasks.size() < kWatchedTasksMax)
      rollout.tasks.insert(task.mark);
    if (task.has_failed && task.revision == good && rollout.tasks.contains(task.mark)) broken.insert(task.connector);
  }
  for (const TaskStatus& task : tasks) {
    if (broken.contains(task.connector)) rollout.tasks.erase(task.mark);
  }
  rollout.knows_tasks = true;
}

// These times outlast the canary's pod, which new credentials replace.
void time_unready_canary(const WorkersState& observed, const std::string& hash, WorkerRollout& rollout) {
  for (const WorkerPod& pod : observed.pods) {
    if (pod.revision != hash || pod.is_stranded(observed.now_ms)) continue;
    track_since(true, observed.now_ms, rollout.blocking_ms);
    if (pod.obstacle == plan::Obstacle::not_ready) track_since(true, observed.now_ms, rollout.unready_ms);
  }
  if (one_serves_revision(observed, hash) || !observed.outage.empty()) rollout.unready_ms = rollout.blocking_ms = -1;
  if (!observed.awaits_credentials() || !rollout.lost_secret.empty()) rollout.blocking_ms = -1;
}

// "" if nothing shows that the change has failed.
std::string find_failure(const WorkersState& observed, WorkersRecord& record) {
  WorkerRollout& rollout = *record.rollout;
  const std::string hash = record.wanted->hash();
  for (const WorkerPod& pod : observed.pods) {
    if (pod.revision != hash || pod.is_deleting) continue;
    if (std::string failure = failure_of_pod(pod, observed, record); !failure.empty()) return failure;
  }
  // The others can only restart safely with the revision that worked.
  if (rollout.blocking_ms >= 0 && observed.now_ms - rollout.blocking_ms >= kUrgentWaitMs) {
    return "no updated worker was ready for " + std::to_string(kUrgentWaitMs / 1000) +
           " s, while the others waited for new credentials";
  }
  track_since(!observed.why_no_pod.empty() && !one_serves_revision(observed, hash), observed.now_ms,
              rollout.missing_ms);
  if (rollout.missing_ms >= 0 && observed.now_ms - rollout.missing_ms >= plan::kPodCreationTimeoutMs) {
    return "a pod was not created for 2 minutes (" + observed.why_no_pod + ")";
  }
  if (!observed.tasks) return "";
  for (const TaskStatus& task : *observed.tasks) {
    if (!task.has_failed || task.is_cut_off || task.revision != hash || !rollout.tasks.contains(task.mark)) continue;
    track_since(true, observed.now_ms, rollout.failing_ms);
    if (observed.now_ms - rollout.failing_ms < kTaskFailureTimeoutMs) return "";
    rollout.suspect = task.mark;
    return task.words + " ran before, and keeps failing on an updated worker";
  }
  return "";
}

// A new rollout that watches the same tasks.
WorkerRollout next_try(const WorkerRollout& last, Timestamp now_ms) {
  WorkerRollout next;
  next.started_ms = now_ms;
  next.tasks = last.tasks;
  next.salt_id = last.salt_id;
  return next;
}

// The rollback is also an experiment: if the task fails without the change too, the change gets another try.
void review_failure(const WorkersState& observed, WorkersRecord& record) {
  WorkerRollout& rollout = *record.rollout;
  if (rollout.suspect.empty() || !observed.tasks || !observed.is_complete() ||
      !all_have_revision(observed, record.good->hash()) ||
      observed.now_ms < observed.last_ready_ms() + observed.rebalance_delay_ms + kTaskFailureTimeoutMs) {
    return;
  }
  const bool still_fails = std::ranges::any_of(
      *observed.tasks, [&](const TaskStatus& task) { return task.mark == rollout.suspect && !task.is_running; });
  rollout.suspect.clear();
  if (!still_fails || rollout.retries >= kRolloutRetriesMax) return;
  const int64_t retries = rollout.retries + 1;
  rollout = next_try(rollout, observed.now_ms);
  rollout.tasks.clear();
  rollout.retries = retries;
}

// The first task that ran before the rollout, and now has no worker or does not run on an updated one; null if none.
const TaskStatus* task_worse_off(const WorkersState& observed, const WorkersRecord& record) {
  if (!observed.tasks || !record.rollout) return nullptr;
  const std::string hash = record.wanted->hash();
  for (const TaskStatus& task : *observed.tasks) {
    if (!task.is_running && (task.revision.empty() || task.revision == hash) &&
        record.rollout->tasks.contains(task.mark))
      return &task;
  }
  return nullptr;
}

// Whether the group has been healthy for long enough to restart another worker after the canary.
bool has_settled(const WorkersState& observed, const WorkerRollout& rollout) {
  return rollout.failing_ms < 0 &&
         is_healthy_for(std::min(kTaskStartMs, int64_t{1000} * observed.rollout.canary_seconds), observed, rollout);
}

std::string wait_for_pods(const WorkersState& observed, bool is_urgent) {
  const auto serving = std::ranges::count_if(observed.pods, &WorkerPod::serves);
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
  const auto canary =
      std::ranges::find_if(observed.pods, [&](const WorkerPod& pod) { return pod.revision == hash && pod.serves(); });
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
  const bool are_placed = observed.tasks && std::ranges::all_of(*observed.tasks, is_placed);
  return is_first || are_placed || quiet_ms >= kAssignmentWaitMs ? "" : "all tasks have a worker";
}

// An outage makes all workers unready, and must not give them all a change that no canary has proven.
bool is_spared_from_change(const WorkerPod& pod, const WorkersState& observed, const WorkersRecord& record,
                           bool has_chosen) {
  if (!record.is_trying() || record.rollout->phase != plan::RolloutPhase::canary || pod.revision != record.good->hash())
    return false;
  return has_chosen || !observed.outage.empty() || (!observed.has_all_pods() && observed.why_no_pod.empty()) ||
         std::ranges::any_of(observed.pods, [&](const WorkerPod& other) {
           return !other.serves() && !other.is_stranded(observed.now_ms) &&
                  (other.is_deleting || other.revision != pod.revision);
         });
}

bool tells_of_outage(const std::string& trace) {
  for (const char* const status :
       {"java.net.ConnectException", "java.net.NoRouteToHostException", "java.net.SocketException",
        "java.net.UnknownHostException", "TimeoutException", "RetriableException"}) {
    if (trace.find(status) != std::string::npos) return true;
  }
  return false;
}

TaskStatus task_status_of(const Instance& instance, const std::vector<WorkerPod>& pods) {
  TaskStatus status;
  for (const WorkerPod& pod : pods) {
    if (pod.id != instance.worker_id || !pod.serves()) continue;
    status.revision = pod.revision;
    status.is_running = instance.state == "RUNNING";
    status.has_failed = instance.state == "FAILED";
  }
  status.is_cut_off = status.has_failed && tells_of_outage(instance.trace);
  return status;
}

}  // namespace

void want_revision(const WorkerRevision& revision, const std::string& restart, Timestamp now_ms,
                   WorkersRecord& record) {
  const bool is_restarted = !restart.empty() && restart != record.restart;
  const bool is_new = !record.wanted || record.wanted->hash() != revision.hash();
  if (is_restarted) record.restart = restart;
  // Users rely on a change once the group is Ready with it, so a failure of the next one must not undo it.
  if (is_new && record.is_trying() && record.good->hash() != revision.hash() && record.rollout->has_reached_all &&
      record.rollout->healthy_ms >= 0 && record.rollout->failing_ms < 0) {
    record.good = record.wanted;
  }
  record.wanted = revision;
  if (!record.good || record.good->hash() == revision.hash()) {
    record.rollout.reset();
  } else if (!record.rollout || is_new || (is_restarted && record.has_failed())) {
    record.rollout = next_try(record.rollout.value_or(WorkerRollout()), now_ms);
  }
}

void advance_rollout(const WorkersState& observed, WorkersRecord& record) {
  const std::string hash = record.wanted->hash();
  if (!record.good && one_serves_revision(observed, hash)) record.good = record.wanted;
  if (record.rollout) renew_marks(observed, *record.rollout);
  if (record.has_failed()) review_failure(observed, record);
  if (record.has_failed()) record.rollout->fail(record.rollout->failure, record.why_no_rollback(observed.rollout));
  if (!record.is_trying()) return;
  WorkerRollout& rollout = *record.rollout;
  if (observed.tasks) note_running_tasks(*observed.tasks, record.good->hash(), rollout);
  const bool is_up = observed.is_complete() && one_serves_revision(observed, hash);
  track_since(is_up && observed.outage.empty() && observed.tasks && task_worse_off(observed, record) == nullptr,
              observed.now_ms, rollout.healthy_ms);
  if (!observed.outage.empty() || is_healthy_for(3 * kTaskStartMs, observed, rollout)) rollout.failing_ms = -1;
  track_since(observed.outage.empty(), observed.now_ms, rollout.calm_ms);
  rollout.has_reached_all = observed.has_all_pods() && all_have_revision(observed, hash);
  time_unready_canary(observed, hash, rollout);
  const std::string failure = observed.outage.empty() ? find_failure(observed, record) : "";
  if (!failure.empty()) return rollout.fail(failure, record.why_no_rollback(observed.rollout));
  const int64_t canary_ms = int64_t{1000} * observed.rollout.canary_seconds;
  const bool has_passed = rollout.failing_ms < 0 && is_healthy_for(canary_ms, observed, rollout);
  if (has_passed && rollout.phase == plan::RolloutPhase::canary) rollout.pass_canary();
  // The last worker is watched like the first, because only now must all tasks run with the change. A system that
  // stays down must not keep the rollout open for ever.
  const bool is_over =
      (has_passed && (rollout.tasks.empty() || is_healthy_for(kTaskStartMs, observed, rollout))) ||
      observed.now_ms - std::max(observed.last_ready_ms(), rollout.started_ms) > canary_ms + 60 * kRolloutMinuteMs;
  const bool has_second_step = std::ranges::any_of(
      observed.pods, [&](const WorkerPod& pod) { return pod.serves() && pod.exactly_once != observed.exactly_once; });
  if (is_over && is_up && rollout.has_reached_all && !has_second_step) {
    record.good = record.wanted;
    record.rollout.reset();
  }
}

const WorkerRevision& revision_to_run(const WorkersRecord& record, const api::Rollout& spec) {
  if (!record.has_failed() || !record.rollout->lost_secret.empty()) return *record.wanted;
  return spec.on_failure == "Pause" && record.rollout->has_reached_all ? *record.wanted : *record.good;
}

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

bool WorkersState::has_all_pods() const {
  return std::ranges::count_if(pods, [&](const WorkerPod& pod) { return pod.ordinal < replicas; }) == replicas;
}

bool WorkersState::is_complete() const {
  return has_all_pods() && std::ranges::all_of(pods, [&](const WorkerPod& pod) {
           return (pod.serves() && pod.ordinal < replicas) || pod.is_stranded(now_ms);
         });
}

bool WorkersState::awaits_credentials() const {
  return std::ranges::any_of(pods,
                             [&](const WorkerPod& pod) { return pod.serves() && pod.credentials != credentials; });
}

Timestamp WorkersState::last_ready_ms() const {
  Timestamp last = 0;
  for (const WorkerPod& pod : pods) {
    if (pod.serves()) last = std::max(last, pod.since_ms);
  }
  return last;
}

std::vector<TaskStatus> task_statuses(const Connectors& connectors, const std::vector<WorkerPod>& pods,
                                      const RestKeys& keys, const Redactor& redactor) {
  std::vector<TaskStatus> statuses;
  for (const auto& entry : connectors) {
    const std::string& name = entry.first;
    std::string config = name;
    for (const auto& [key, value] : entry.second.config) config.append("\n").append(key).append("=").append(value);
    const std::string hash = keys.keyed_hash(config);
    const auto add = [&](const Instance& instance, const std::string& id) {
      if (instance.state == "PAUSED" || instance.state == "STOPPED" || statuses.size() >= kWatchedTasksMax) return;
      TaskStatus& status = statuses.emplace_back(task_status_of(instance, pods));
      status.mark = kube::text_hash(name).append(id).append(":").append(hash);
      status.connector = name;
      if (status.is_running) return;
      if (!id.empty()) status.words.append("task ").append(id).append(" of ");
      status.words.append("connector ").append(printable(name.substr(0, Redactor::kLineBytesMax)));
      if (status.has_failed) status.words.append(" (").append(redactor.cause(instance.trace)).append(")");
    };
    add(entry.second.instance, "");
    for (const Instance& task : entry.second.tasks) add(task, std::to_string(task.id));
  }
  return statuses;
}

}  // namespace millrace::kafka_connect
