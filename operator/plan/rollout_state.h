#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "operator/kube/object.h"
#include "operator/plan/observed.h"
#include "operator/plan/plan.h"

// What the rollouts of brokers, Connect workers and the console have in common: the phases, and the rules by which a
// pod fails a change or is stuck. Pure.
namespace millrace::plan {

//   canary --pass_canary()--> updating --finish()--> finished
//
//   any phase --fail()--> paused or rolled_back
//   any phase --postpone()--> postponed
enum class RolloutPhase : uint8_t {
  canary,       // at most one pod that has served before is restarted with the change
  updating,     // the canary has served for spec.rollout.canarySeconds, and the other pods follow
  finished,     // all pods have the change, which repeated crashes can still fail
  paused,       // the change has failed, and no pod restarts for it
  rolled_back,  // the change has failed, and the pods return to the last revision that worked
  postponed,    // as rolled_back, but the change gets another rollout when the cluster has recovered from a loss
};

// Invariants:
// - No transition leads from the last three phases to the first three. Another try is a new rollout.
// - `failure` is set in exactly the last three phases, and `why_paused` in exactly the phase `paused`.
struct RolloutState {
  RolloutPhase phase = RolloutPhase::canary;
  int64_t started_ms = 0;
  int64_t finished_ms = -1;  // -1 before finish()
  std::string failure{};     // such as "pod orders-kafka-1 crashed at ..."
  std::string why_paused{};  // why a rollback is unwanted or unsafe

  void pass_canary();
  void finish(int64_t now_ms);
  // Rolls back if `why_no_rollback` is empty. It may be called again when that reason changes.
  void fail(std::string cause, std::string why_no_rollback);
  void postpone();

  bool is_under_way() const { return phase == RolloutPhase::canary || phase == RolloutPhase::updating; }
  bool has_failed() const { return is_paused() || is_rolled_back(); }
  bool is_paused() const { return phase == RolloutPhase::paused; }
  bool is_rolled_back() const { return phase == RolloutPhase::rolled_back || phase == RolloutPhase::postponed; }

  // The condition RolloutFailed, after a failure. `pods_are` is a subject with its verb, such as "The brokers are".
  Condition condition(const std::string& change, std::string_view pods_are) const;

  // These use members of a JSON object, under the names that earlier releases read and write.
  void read(const kube::Object& stored);
  void write(kube::Json& stored) const;
};

inline constexpr std::string_view kPauseIsAsked = "spec.rollout.onFailure is Pause";
// How long Kubernetes may refuse to create a pod.
inline constexpr int64_t kPodCreationTimeoutMs = 120'000;

inline constexpr std::chrono::minutes kRefusalMax{5};  // a node autoscaler may add a node, and a registry may come back
inline constexpr std::chrono::minutes kStartMax{10};   // logs take time to recover, and volumes to attach

// False if `since_ms` is unknown.
inline bool has_lasted(int64_t since_ms, std::chrono::minutes limit, int64_t now_ms) {
  return since_ms >= 0 && std::chrono::milliseconds(now_ms - since_ms) >= limit;
}
// Whether the pod needs its user. With `may_wait`, a process that runs is expected to be unready for any time.
bool is_stuck(const PodFacts& pod, int64_t now_ms, bool may_wait);

bool has_crashed_since(const PodFacts& pod, int64_t since_ms);
// "pod orders-kafka-1 crashed at 2026-01-31T10:00:00Z (OOMKilled)". The pod must have crashed.
std::string crash_words(const PodFacts& pod);
// The failure of a pod that has been unready since `since_ms`; "" if it still has time, which depends on its obstacle.
std::string startup_failure(const PodFacts& pod, int64_t since_ms, int64_t now_ms, bool is_local);

// What the pod template `previous` needs and `wanted` does not, so that the user may have deleted it.
std::set<PodDependency> dropped_dependencies(const kube::Json& previous, const kube::Json& wanted);
// Why no pod with this template would start; "" if it needs none of observed.missing_dependencies.
std::string missing_dependency(const kube::Json& previous, const ClusterObserved& observed);

}  // namespace millrace::plan
