#include "operator/plan/cluster/rollout_evidence.h"

#include <algorithm>

#include "operator/kube/time.h"
#include "operator/plan/cluster/rollout_change.h"

namespace millrace::plan {

namespace {

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kWatchMs = 60 * kMinuteMs;
constexpr int64_t kOwnCrashesMin = 2, kCrashesOfOnePodMin = 3;

// How long a pod may stay unready for this reason; 0: the reason says nothing about the change.
int64_t patience_ms(Obstacle obstacle, const ClusterObserved& observed, bool is_local) {
  switch (obstacle) {
    case Obstacle::none:
      return 0;
    case Obstacle::refused:  // a registry may fail for a moment
      return 2 * kMinuteMs;
    case Obstacle::no_node:  // a node autoscaler may add one
      return 5 * kMinuteMs;
    case Obstacle::not_begun:  // local pods are in this state while their cluster is stopped
      return is_local ? 0 : 10 * kMinuteMs;
    case Obstacle::not_ready:  // logs take time to recover, and no broker is ready while the others have no quorum
      return observed.kafka.is_certain() || observed.pods.size() < 3 ? 10 * kMinuteMs : 0;
  }
  return 0;
}

std::string stuck_words(const PodFacts& pod, const ClusterObserved& observed, bool is_local) {
  const int64_t patience = patience_ms(pod.obstacle, observed, is_local);
  if (patience == 0 || pod.since_ms < 0 || observed.now_ms - pod.since_ms < patience) return "";
  return "pod " + pod.name + " was not ready for " + std::to_string(patience / kMinuteMs) + " minutes" +
         (pod.trouble.empty() ? "" : " (" + pod.trouble + ")");
}

}  // namespace

bool is_on_trial(const PodFacts& pod, const RolloutRecord& record) {
  return pod.template_hash == record.revision && record.healthy.contains(pod.ordinal);
}

bool has_crashed_on_trial(const PodFacts& pod, const RolloutRecord& record) {
  // Kubernetes reports whole seconds.
  return is_on_trial(pod, record) && pod.crash && pod.crash->at_ms / 1000 >= record.started_ms / 1000;
}

// Crashes that begin at the end of the hour need time to repeat.
bool is_watched(const RolloutRecord& record, int64_t now_ms) {
  return record.finished_ms < 0 || now_ms - record.finished_ms <= (record.has_crashed ? 2 : 1) * kWatchMs;
}

std::string crash_words(const PodFacts& pod) {
  return "pod " + pod.name + " crashed at " + kube::time_text(pod.crash->at_ms) + " (" + pod.crash->cause + ")";
}

std::string evidence_against(const RolloutRecord& record, const Revision& revision, const ClusterObserved& observed,
                             bool is_local) {
  const bool is_under_way = record.finished_ms < 0;
  int64_t own_crashes = 0;
  for (const PodFacts& pod : observed.pods) {
    if (has_crashed_on_trial(pod, record)) {
      const bool is_own = !pod.crash->is_from_outside;
      if (!record.is_proven || (is_under_way && is_own)) return crash_words(pod);
      if (is_own) own_crashes += std::max<int64_t>(pod.restarts, 1);
      if (own_crashes >= kOwnCrashesMin || pod.restarts >= kCrashesOfOnePodMin) {
        return "updated brokers have crashed repeatedly, and " + crash_words(pod);
      }
    }
    if (!is_under_way || !is_on_trial(pod, record)) continue;
    // The same pod would have found no node either, as during a drain.
    if (pod.obstacle == Obstacle::no_node && record.previous && !affects_scheduling(*record.previous, revision))
      continue;
    if (std::string stuck = stuck_words(pod, observed, is_local); !stuck.empty()) return stuck;
  }
  return "";
}

}  // namespace millrace::plan
