#include "operator/plan/rollout/rollout_failure.h"

#include <algorithm>

#include "operator/desired/names.h"
#include "operator/plan/rollout/rollout_change.h"

namespace millrace::plan {

namespace {

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kWatchMs = 60 * kMinuteMs;
constexpr int64_t kOwnCrashesMin = 2, kCrashesOfOnePodMin = 3;

// Whether the pod has the new template and its broker was healthy without it, or is new while the rollout is under way.
bool is_monitored(const PodFacts& pod, const RolloutRecord& record) {
  return pod.template_hash == record.revision && !pod.is_held &&
         (record.healthy.contains(pod.ordinal) || (record.is_new(pod.ordinal) && record.is_under_way()));
}

bool lacks_quorum(const ClusterObserved& observed) { return !observed.kafka.is_certain() && observed.pods.size() >= 3; }

// No broker is ready while the others have no quorum.
std::string stuck_words(const PodFacts& pod, const RolloutRecord& record, const ClusterObserved& observed,
                        bool is_local) {
  const bool runs = pod.obstacle == Obstacle::not_ready;
  if (pod.since_ms < 0 || (runs && lacks_quorum(observed))) return "";
  return startup_failure(pod, runs ? std::max(pod.since_ms, record.quorum_ms) : pod.since_ms, observed.now_ms,
                         is_local);
}

// Whether the pod would be in this state without the change too, as during a drain or a scale-up without room.
bool is_fault_of_node(const PodFacts& pod, const RolloutRecord& record, const Revision& revision) {
  if (pod.obstacle == Obstacle::not_ready) return false;
  if (record.served.contains(pod.ordinal)) return true;
  if (record.is_new(pod.ordinal)) return pod.obstacle != Obstacle::refused;
  return pod.obstacle == Obstacle::no_node && record.previous && !affects_scheduling(*record.previous, revision);
}

// The first broker without a pod for which the change can be the cause.
std::optional<int32_t> missing_broker(const RolloutRecord& record, const Revision& revision,
                                      const api::KafkaCluster& now, const ClusterObserved& observed) {
  for (int32_t id = 0; record.is_under_way() && id < now.replicas; ++id) {
    if (observed.find_pod(id) != nullptr || record.served.contains(id)) continue;
    if (record.healthy.contains(id)) return id;
    // A new broker may also wait for its address, or exceed a quota by itself.
    if (record.is_new(id) && record.served.empty() && !observed.why_no_pod.empty() && record.previous &&
        affects_scheduling(*record.previous, revision)) {
      return id;
    }
  }
  return std::nullopt;
}

void note_crashes(const ClusterObserved& observed, RolloutRecord& record) {
  std::erase_if(record.crashes, [&](const SeenCrash& crash) {
    return std::ranges::count(observed.pods, crash.pod_uid, &PodFacts::uid) == 0;
  });
  for (const PodFacts& pod : observed.pods) {
    if (!has_crashed_with_change(pod, record)) continue;
    const auto is_of_pod = [&](const SeenCrash& crash) { return crash.pod_uid == pod.uid; };
    const auto is_known = [&](const SeenCrash& crash) { return is_of_pod(crash) && crash.at_ms == pod.crash->at_ms; };
    if (std::none_of(record.crashes.begin(), record.crashes.end(), is_known) &&
        std::count_if(record.crashes.begin(), record.crashes.end(), is_of_pod) < kCrashesOfOnePodMin) {
      record.crashes.push_back({pod.uid, pod.crash->at_ms, !pod.crash->is_from_outside});
    }
  }
}

bool crashes_repeat(const PodFacts& pod, const RolloutRecord& record) {
  return (!pod.crash->is_from_outside && std::ranges::count_if(record.crashes, &SeenCrash::is_own) >= kOwnCrashesMin) ||
         std::ranges::count(record.crashes, pod.uid, &SeenCrash::pod_uid) >= kCrashesOfOnePodMin;
}

}  // namespace

bool has_crashed_with_change(const PodFacts& pod, const RolloutRecord& record) {
  return is_monitored(pod, record) && has_crashed_since(pod, record.started_ms) &&
         !(record.is_new(pod.ordinal) && pod.crash->is_from_outside);
}

// Crashes that begin at the end of the hour need time to repeat.
bool is_watched(const RolloutRecord& record, int64_t now_ms) {
  return record.finished_ms < 0 || now_ms - record.finished_ms <= (record.has_crashed ? 2 : 1) * kWatchMs;
}

void note_faults(const Revision& revision, const api::KafkaCluster& now, const ClusterObserved& observed,
                 RolloutRecord& record) {
  if (!is_watched(record, observed.now_ms)) return;
  note_crashes(observed, record);
  if (!missing_broker(record, revision, now, observed)) {
    record.missing_ms = -1;
  } else if (record.missing_ms < 0) {
    record.missing_ms = observed.now_ms;
  }
  const auto waits = [&](const PodFacts& pod) {
    return is_monitored(pod, record) && pod.obstacle == Obstacle::not_ready;
  };
  if (!lacks_quorum(observed)) {
    if (record.quorum_ms < 0) record.quorum_ms = observed.now_ms;
  } else if (record.is_under_way() && std::any_of(observed.pods.begin(), observed.pods.end(), waits)) {
    record.quorum_ms = -1;
  }
}

std::string find_failure(const RolloutRecord& record, const Revision& revision, const api::KafkaCluster& now,
                         const ClusterObserved& observed, bool is_local) {
  const bool is_under_way = record.is_under_way();
  for (const PodFacts& pod : observed.pods) {
    if (has_crashed_with_change(pod, record)) {
      if (record.phase == RolloutPhase::canary || (is_under_way && !pod.crash->is_from_outside))
        return crash_words(pod);
      if (crashes_repeat(pod, record)) return "updated brokers have crashed repeatedly, and " + crash_words(pod);
    }
    if (!is_under_way || !is_monitored(pod, record) || is_fault_of_node(pod, record, revision)) continue;
    if (std::string stuck = stuck_words(pod, record, observed, is_local); !stuck.empty()) return stuck;
  }
  const std::optional<int32_t> missing = missing_broker(record, revision, now, observed);
  if (!missing || record.missing_ms < 0 || observed.now_ms - record.missing_ms < kPodCreationTimeoutMs) return "";
  return "pod " + desired::pod_name(now.name, *missing) + " was not created for " +
         std::to_string(kPodCreationTimeoutMs / kMinuteMs) + " minutes" +
         (observed.why_no_pod.empty() ? "" : " (" + observed.why_no_pod + ")");
}

}  // namespace millrace::plan
