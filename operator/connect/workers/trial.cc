#include "operator/connect/workers/trial.h"

#include <algorithm>
#include <set>

#include "operator/kube/time.h"
#include "operator/plan/rollout/rollout_evidence.h"

namespace millrace::kafka_connect {

namespace {

constexpr int64_t kTrialMinuteMs = 60'000;
constexpr int64_t kTaskPatienceMs = kTrialMinuteMs;  // enough for two automatic restarts
constexpr int64_t kTaskStartMs = 10'000;             // A task that is about to fail is RUNNING at first.
constexpr int64_t kTrialRetriesMax = 3;

bool all_have_revision(const WorkersScene& scene, const std::string& hash) {
  return std::all_of(scene.pods.begin(), scene.pods.end(),
                     [&](const WorkerPod& pod) { return pod.revision == hash || pod.is_stranded(scene.now_ms); });
}

bool one_serves_revision(const WorkersScene& scene, const std::string& hash) {
  return std::any_of(scene.pods.begin(), scene.pods.end(),
                     [&](const WorkerPod& pod) { return pod.revision == hash && pod.serves(); });
}

// Readiness that was lost and has returned between two observations shows in its time.
bool is_healthy_for(int64_t time_ms, const WorkersScene& scene, const WorkerTrial& trial) {
  return trial.healthy_ms >= 0 &&
         scene.now_ms >= std::max(trial.healthy_ms, scene.last_ready_ms() + scene.rebalance_delay_ms) + time_ms;
}

bool changes_scheduling(const WorkersRecord& record) {
  const std::string change = record.wanted->change_from(*record.good);
  return change.find("spec.resources") != std::string::npos || change.find("spec.template") != std::string::npos;
}

// As for brokers. 0: the obstacle says nothing about the change.
int64_t minutes_of_patience(const WorkerPod& pod, const WorkersScene& scene, const WorkersRecord& record) {
  if (pod.obstacle == plan::Obstacle::refused) return 2;
  if (pod.obstacle == plan::Obstacle::no_node) return changes_scheduling(record) ? 5 : 0;
  if (pod.obstacle == plan::Obstacle::not_begun) return scene.is_local ? 0 : 10;
  return pod.obstacle == plan::Obstacle::not_ready ? 10 : 0;
}

std::string evidence_of_pod(const WorkerPod& pod, const WorkersScene& scene, const WorkersRecord& record) {
  const Timestamp calm_ms = std::max(scene.available_ms, record.trial->calm_ms);
  if (pod.crash && pod.crash->at_ms / 1000 >= record.trial->started_ms / 1000) {
    // A worker that starts without brokers gives up only after its timeouts.
    const bool follows_outage =
        kube::time_of(pod.created).value_or(0) < calm_ms && pod.crash->at_ms < calm_ms + 2 * kTrialMinuteMs;
    if (!follows_outage && (!pod.crash->is_from_outside || pod.restarts >= 3)) return plan::crash_words(pod);
  }
  const int64_t minutes = minutes_of_patience(pod, scene, record);
  const bool continues = pod.obstacle == plan::Obstacle::not_ready && record.trial->unready_ms >= 0;
  const Timestamp unready_ms = continues ? std::min(pod.since_ms, record.trial->unready_ms) : pod.since_ms;
  const Timestamp since_ms = std::max({unready_ms, calm_ms, record.trial->started_ms});
  if (minutes == 0 || scene.now_ms - since_ms < minutes * kTrialMinuteMs) return "";
  return "pod " + pod.name + " was not ready for " + std::to_string(minutes) + " minutes" +
         (pod.trouble.empty() ? "" : " (" + pod.trouble + ")");
}

void track_since(bool holds, Timestamp now_ms, Timestamp& since_ms) {
  if (!holds) since_ms = -1;
  if (holds && since_ms < 0) since_ms = now_ms;
}

// Hashes with different salts cannot be compared, so the configurations count as unchanged.
void renew_marks(const WorkersScene& scene, WorkerTrial& trial) {
  if (!scene.tasks || scene.tasks->empty() || trial.salt_id == scene.salt_id) return;
  std::set<std::string> renewed;
  for (const TaskSign& task : *scene.tasks) {
    const std::string identity = task.mark.substr(0, task.mark.find(':') + 1);
    const auto old = trial.tasks.lower_bound(identity);
    if (old != trial.tasks.end() && old->starts_with(identity)) renewed.insert(task.mark);
    if (trial.suspect.starts_with(identity)) trial.suspect = task.mark;
  }
  trial.tasks.swap(renewed);
  trial.salt_id = scene.salt_id;
}

// A connector that begins to fail on a worker without the change says nothing about the change.
void note_running_tasks(const std::vector<TaskSign>& tasks, const std::string& good, WorkerTrial& trial) {
  std::set<std::string> broken;
  for (const TaskSign& task : tasks) {
    if (!trial.knows_tasks && task.is_running && trial.tasks.size() < kWatchedTasksMax) trial.tasks.insert(task.mark);
    if (task.has_failed && task.revision == good && trial.tasks.contains(task.mark)) broken.insert(task.connector);
  }
  for (const TaskSign& task : tasks) {
    if (broken.contains(task.connector)) trial.tasks.erase(task.mark);
  }
  trial.knows_tasks = true;
}

// These times outlast the canary's pod, which new credentials replace.
void time_unready_canary(const WorkersScene& scene, const std::string& hash, WorkerTrial& trial) {
  for (const WorkerPod& pod : scene.pods) {
    if (pod.revision != hash || pod.is_stranded(scene.now_ms)) continue;
    track_since(true, scene.now_ms, trial.blocking_ms);
    if (pod.obstacle == plan::Obstacle::not_ready) track_since(true, scene.now_ms, trial.unready_ms);
  }
  if (one_serves_revision(scene, hash) || !scene.outage.empty()) trial.unready_ms = trial.blocking_ms = -1;
  if (!scene.awaits_credentials() || !trial.lost_secret.empty()) trial.blocking_ms = -1;
}

void look_for_failure(const WorkersScene& scene, WorkersRecord& record) {
  WorkerTrial& trial = *record.trial;
  const std::string hash = record.wanted->hash();
  for (const WorkerPod& pod : scene.pods) {
    if (pod.revision == hash && !pod.is_deleting) trial.evidence = evidence_of_pod(pod, scene, record);
    if (trial.has_failed()) return;
  }
  // The others can only restart safely with the revision that worked.
  if (trial.blocking_ms >= 0 && scene.now_ms - trial.blocking_ms >= kUrgentWaitMs) {
    trial.evidence = "no updated worker was ready for " + std::to_string(kUrgentWaitMs / 1000) +
                     " s, while the others waited for new credentials";
    return;
  }
  track_since(!scene.why_no_pod.empty() && !one_serves_revision(scene, hash), scene.now_ms, trial.missing_ms);
  if (trial.missing_ms >= 0 && scene.now_ms - trial.missing_ms >= 2 * kTrialMinuteMs) {
    trial.evidence = "a pod was not created for 2 minutes (" + scene.why_no_pod + ")";
    return;
  }
  if (!scene.tasks) return;
  for (const TaskSign& task : *scene.tasks) {
    if (!task.has_failed || task.is_cut_off || task.revision != hash || !trial.tasks.contains(task.mark)) continue;
    track_since(true, scene.now_ms, trial.failing_ms);
    if (scene.now_ms - trial.failing_ms < kTaskPatienceMs) return;
    trial.evidence = task.words + " ran before, and keeps failing on an updated worker";
    trial.suspect = task.mark;
    return;
  }
}

// The rollback is also an experiment: if the task fails without the change too, the change gets another try.
void review_failure(const WorkersScene& scene, WorkersRecord& record) {
  WorkerTrial& trial = *record.trial;
  if (trial.suspect.empty() || !scene.tasks || !scene.is_complete() || !all_have_revision(scene, record.good->hash()) ||
      scene.now_ms < scene.last_ready_ms() + scene.rebalance_delay_ms + kTaskPatienceMs) {
    return;
  }
  const bool still_fails = std::any_of(scene.tasks->begin(), scene.tasks->end(), [&](const TaskSign& task) {
    return task.mark == trial.suspect && !task.is_running;
  });
  trial.suspect.clear();
  if (still_fails && trial.retries < kTrialRetriesMax)
    trial = {.started_ms = scene.now_ms, .salt_id = trial.salt_id, .retries = trial.retries + 1};
}

}  // namespace

void want_revision(const WorkerRevision& revision, const std::string& restart, Timestamp now_ms,
                   WorkersRecord& record) {
  const bool is_restarted = !restart.empty() && restart != record.restart;
  const bool is_new = !record.wanted || record.wanted->hash() != revision.hash();
  if (is_restarted) record.restart = restart;
  // Users rely on a change once the group is Ready with it, so a failure of the next one must not undo it.
  if (is_new && record.is_trying() && record.good->hash() != revision.hash() && record.trial->has_reached_all &&
      record.trial->healthy_ms >= 0 && record.trial->failing_ms < 0) {
    record.good = record.wanted;
  }
  record.wanted = revision;
  if (!record.good || record.good->hash() == revision.hash()) {
    record.trial.reset();
  } else if (!record.trial) {
    record.trial = WorkerTrial{.started_ms = now_ms};
  } else if (is_new || (is_restarted && record.has_failed())) {
    record.trial = WorkerTrial{.started_ms = now_ms, .tasks = record.trial->tasks, .salt_id = record.trial->salt_id};
  }
}

void judge_trial(const WorkersScene& scene, WorkersRecord& record) {
  const std::string hash = record.wanted->hash();
  if (!record.good && one_serves_revision(scene, hash)) record.good = record.wanted;
  if (record.trial) renew_marks(scene, *record.trial);
  if (record.has_failed()) review_failure(scene, record);
  if (!record.is_trying()) return;
  WorkerTrial& trial = *record.trial;
  if (scene.tasks) note_running_tasks(*scene.tasks, record.good->hash(), trial);
  const bool is_up = scene.is_complete() && one_serves_revision(scene, hash);
  track_since(is_up && scene.outage.empty() && scene.tasks && task_worse_off(scene, record) == nullptr, scene.now_ms,
              trial.healthy_ms);
  if (!scene.outage.empty() || is_healthy_for(3 * kTaskStartMs, scene, trial)) trial.failing_ms = -1;
  track_since(scene.outage.empty(), scene.now_ms, trial.calm_ms);
  trial.has_reached_all = scene.has_all_pods() && all_have_revision(scene, hash);
  time_unready_canary(scene, hash, trial);
  if (scene.outage.empty()) look_for_failure(scene, record);
  if (trial.has_failed()) return;
  const int64_t canary_ms = int64_t{1000} * scene.rollout.canary_seconds;
  const bool has_passed = trial.failing_ms < 0 && is_healthy_for(canary_ms, scene, trial);
  trial.is_proven = trial.is_proven || has_passed;
  // The last worker is watched like the first, because only now must all tasks run with the change. A system that
  // stays down must not keep the trial open for ever.
  const bool is_over =
      (has_passed && (trial.tasks.empty() || is_healthy_for(kTaskStartMs, scene, trial))) ||
      scene.now_ms - std::max(scene.last_ready_ms(), trial.started_ms) > canary_ms + 60 * kTrialMinuteMs;
  const bool has_second_step = std::any_of(scene.pods.begin(), scene.pods.end(), [&](const WorkerPod& pod) {
    return pod.serves() && pod.exactly_once != scene.exactly_once;
  });
  if (is_over && is_up && trial.has_reached_all && !has_second_step) {
    record.good = record.wanted;
    record.trial.reset();
  }
}

const WorkerRevision& revision_to_run(const WorkersRecord& record, const api::Rollout& rollout) {
  if (!record.has_failed() || !record.trial->lost_secret.empty()) return *record.wanted;
  return rollout.on_failure == "Pause" && record.trial->has_reached_all ? *record.wanted : *record.good;
}

const TaskSign* task_worse_off(const WorkersScene& scene, const WorkersRecord& record) {
  if (!scene.tasks || !record.trial) return nullptr;
  const std::string hash = record.wanted->hash();
  for (const TaskSign& task : *scene.tasks) {
    if (!task.is_running && (task.revision.empty() || task.revision == hash) && record.trial->tasks.contains(task.mark))
      return &task;
  }
  return nullptr;
}

bool has_settled(const WorkersScene& scene, const WorkerTrial& trial) {
  return trial.failing_ms < 0 &&
         is_healthy_for(std::min(kTaskStartMs, int64_t{1000} * scene.rollout.canary_seconds), scene, trial);
}

}  // namespace millrace::kafka_connect
