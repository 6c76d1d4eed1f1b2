#include "operator/plan/rollout_state.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

// 0: the obstacle says nothing about the change.
int64_t startup_timeout_minutes(Obstacle obstacle, bool is_local) {
  switch (obstacle) {
    case Obstacle::none:
      return 0;
    case Obstacle::refused:  // a registry may fail for a moment
      return 2;
    case Obstacle::no_node:  // a node autoscaler may add one
      return 5;
    case Obstacle::not_begun:  // local pods are in this state while their cluster is stopped
      return is_local ? 0 : 10;
    case Obstacle::not_ready:  // logs take time to recover
      return 10;
  }
  return 0;
}

// `field` is the name of the member that has `value`, or its list. The operator leaves a user's template untyped.
void add_dependencies(std::string_view field, const kube::Json& value, std::set<PodDependency>& all) {
  if (!value.is_structured()) return;
  for (const auto& item : value.items())
    add_dependencies(value.is_object() ? std::string_view(item.key()) : field, item.value(), all);
  const bool is_secret = field.starts_with("secret") || field == "imagePullSecrets";
  if (!value.is_object() || !(is_secret || field.starts_with("configMap"))) return;
  const kube::Object source(value);
  const std::string kind = is_secret ? "Secret" : "ConfigMap",
                    name = source.text_at({"name"}) + source.text_at({"secretName"});
  if (name.empty() || value.value("optional", kube::Json()) == true) return;
  all.insert({kind, name, source.text_at({"key"})});
  for (const kube::Json& item : value.value("items", kube::Json::array())) {
    if (item.is_object()) all.insert({kind, name, kube::Object(item).text_at({"key"})});
  }
}

}  // namespace

void RolloutState::pass_canary() {
  ENSURE(phase == RolloutPhase::canary);
  phase = RolloutPhase::updating;
}

void RolloutState::finish(int64_t now_ms) {
  ENSURE(phase == RolloutPhase::updating);
  phase = RolloutPhase::finished;
  finished_ms = now_ms;
}

void RolloutState::fail(std::string cause, std::string why_no_rollback) {
  ENSURE(!cause.empty());
  phase = why_no_rollback.empty() ? RolloutPhase::rolled_back : RolloutPhase::paused;
  failure = std::move(cause);
  why_paused = std::move(why_no_rollback);
}

void RolloutState::postpone() {
  fail(failure.empty() ? "a recovery has interrupted its rollout" : failure, "");
  phase = RolloutPhase::postponed;
}

Condition RolloutState::condition(const std::string& change, std::string_view pods_are) const {
  const std::string outcome = is_paused()
                                  ? "The rollout is paused and not rolled back, because " + why_paused
                                  : std::string(pods_are) + " rolled back to the last configuration that worked";
  return {std::string(kRolloutFailed), ConditionStatus::yes, is_paused() ? "RolloutPaused" : "RolledBack",
          "the change of " + change + " has failed: " + failure + ". " + outcome +
              ". Correct the spec, or set annotation " + std::string(desired::kRestart) +
              " to a new value to try again"};
}

void RolloutState::read(const kube::Object& stored) {
  const auto is_set = [&](const char* name) { return stored.has({name}) && stored.json()[name] == true; };
  started_ms = stored.number_at({"startedMs"}, stored.number_at({"started"}));
  finished_ms = stored.number_at({"finishedMs"}, -1);
  phase = finished_ms >= 0 ? RolloutPhase::finished : is_set("proven") ? RolloutPhase::updating : RolloutPhase::canary;
  if (stored.text_at({"evidence"}).empty()) return;
  fail(stored.text_at({"evidence"}), stored.text_at({"whyPaused"}));
  if (is_set("postponed")) postpone();
}

void RolloutState::write(kube::Json& stored) const {
  stored["startedMs"] = started_ms;
  if (phase == RolloutPhase::updating || finished_ms >= 0) stored["proven"] = true;
  if (finished_ms >= 0) stored["finishedMs"] = finished_ms;
  if (phase == RolloutPhase::postponed) stored["postponed"] = true;
  if (has_failed()) stored.update({{"evidence", failure}, {"whyPaused", why_paused}});
}

bool is_stuck(const PodFacts& pod, int64_t now_ms, bool may_wait) {
  constexpr std::chrono::minutes kCrashLoopMax{2};
  constexpr int64_t kReportDelayMs = 10'000, kRestartsMin = 5;
  if (pod.is_deleting) return !pod.is_held && has_lasted(pod.ends_ms, kStartMax, now_ms);
  if (pod.is_ready) return false;
  if (pod.obstacle == Obstacle::no_node || pod.obstacle == Obstacle::refused)
    return has_lasted(pod.since_ms, kRefusalMax, now_ms);
  // The first crash may be what made the pod unready.
  if (pod.crash && !has_lasted(pod.crash->at_ms, kStartMax, now_ms) &&
      (pod.has_ended || pod.crash->at_ms > pod.unready_ms + kReportDelayMs)) {
    if (pod.crash->is_from_outside) return has_lasted(pod.unready_ms, kStartMax, now_ms);
    // It may also become ready between its crashes. The kubelet, too, ends its back-off only after such a run.
    constexpr int64_t kShortRunMs = 600'000;
    const bool flaps = pod.restarts >= kRestartsMin && pod.crash->ran_ms >= 0 && pod.crash->ran_ms < kShortRunMs;
    return flaps || has_lasted(pod.unready_ms, kCrashLoopMax, now_ms);
  }
  // Until it starts a pod again, the local backend reports its last stop.
  const bool is_expected =
      pod.obstacle == Obstacle::not_ready ? may_wait : pod.trouble.ends_with("the local cluster is stopped");
  return !is_expected && has_lasted(pod.since_ms, kStartMax, now_ms);
}

bool has_crashed_since(const PodFacts& pod, int64_t since_ms) {
  return pod.crash && pod.crash->at_ms / 1000 >= since_ms / 1000;  // Kubernetes reports whole seconds
}

std::string crash_words(const PodFacts& pod) {
  return "pod " + pod.name + " crashed at " + kube::time_text(pod.crash->at_ms) + " (" + pod.crash->cause + ")";
}

std::string startup_failure(const PodFacts& pod, int64_t since_ms, int64_t now_ms, bool is_local) {
  const int64_t minutes = startup_timeout_minutes(pod.obstacle, is_local);
  if (minutes == 0 || since_ms < 0 || now_ms - since_ms < minutes * 60'000) return "";
  return "pod " + pod.name + " was not ready for " + std::to_string(minutes) + " minutes" +
         (pod.trouble.empty() ? "" : " (" + pod.trouble + ")");
}

std::set<PodDependency> dropped_dependencies(const kube::Json& previous, const kube::Json& wanted) {
  std::set<PodDependency> dropped, kept;
  add_dependencies("", previous, dropped);
  add_dependencies("", wanted, kept);
  for (const PodDependency& one : kept) dropped.erase(one);
  return dropped;
}

std::string missing_dependency(const kube::Json& previous, const ClusterObserved& observed) {
  for (const PodDependency& one : dropped_dependencies(previous, {})) {
    if (!observed.missing_dependencies.contains(one)) continue;
    return "the previous pod template needs " + (one.key.empty() ? "" : "key " + one.key + " of ") + one.kind + " " +
           one.name + ", which no longer exists";
  }
  return "";
}

}  // namespace millrace::plan
