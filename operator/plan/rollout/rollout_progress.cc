#include "operator/plan/rollout/rollout_progress.h"

#include <algorithm>

#include "operator/desired/names.h"
#include "operator/plan/cluster/cluster_restart.h"
#include "operator/plan/cluster_plan.h"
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

// Whether crashes still count against the rollout. Those that begin at the end of the hour need time to repeat.
bool is_watched(const RolloutRecord& record, int64_t now_ms) {
  return record.finished_ms < 0 || now_ms - record.finished_ms <= (record.has_crashed ? 2 : 1) * kWatchMs;
}

// Adds to the record what find_failure() needs to know of earlier observations.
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

// What shows that the rollout has failed; "" if nothing does. The longer the change has worked, the more it takes:
// - Until the first broker has proven the change: any crash.
// - Until the last broker has it: an OOM kill, or any other crash that did not come from outside.
// - Afterwards: two such crashes, or three of any kind in one pod.
// Until the last broker has the change, a pod that stays missing or unready for too long counts too, unless its node or
// the quorum is the cause.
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

// Whether brokers serve with this revision. A broker may be down for other reasons, but none keeps crashing.
bool works(const Revision& revision, const ClusterObserved& observed) {
  constexpr int64_t kRecentMs = 600'000;
  const std::string hash = revision.hash();
  const auto crashing = std::count_if(observed.pods.begin(), observed.pods.end(), [&](const PodFacts& pod) {
    return pod.template_hash == hash && pod.restarts > 1 && pod.crash && observed.now_ms - pod.crash->at_ms < kRecentMs;
  });
  return 2 * static_cast<size_t>(crashing) < observed.pods.size() &&
         std::ranges::any_of(observed.pods, [&](const PodFacts& pod) { return pod.serves_with(hash); });
}

// The ordinal after the last broker that has joined the cluster, or may have.
int32_t first_new_broker(const ClusterObserved& observed) {
  int32_t first = 1;
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) first = std::max(first, broker.id.value() + 1);
  for (const PodFacts& pod : observed.pods) {
    if (pod.is_ready || !observed.kafka.is_certain()) first = std::max(first, pod.ordinal + 1);
  }
  return first;
}

void note_levels(const Revision& revision, const ClusterObserved& observed, RolloutRecord& record) {
  if (!observed.feature_level || !record.previous || record.previous->image() == revision.image()) return;
  record.level = *observed.feature_level;
  const std::string hash = record.previous->hash();
  if (std::ranges::any_of(observed.pods, [&](const PodFacts& pod) { return pod.serves_with(hash); })) {
    record.previous_level = std::max(record.previous_level, record.level);
  }
}

void note_progress(const api::KafkaCluster& now, const ClusterObserved& observed, RolloutRecord& record) {
  const auto serves = [&](const PodFacts& pod) {
    return pod.serves_with(record.revision) && !record.is_new(pod.ordinal);
  };
  for (const PodFacts& pod : observed.pods) {
    if (!record.is_under_way() || !pod.is_ready || pod.is_deleting) continue;
    if (pod.template_hash == record.revision) {
      record.served.insert(pod.ordinal);
    } else if (!record.is_new(pod.ordinal)) {
      record.healthy.insert(pod.ordinal);  // It was down when the rollout began.
    }
  }
  record.has_served = record.has_served || std::ranges::any_of(observed.pods, serves);
  if (record.phase == RolloutPhase::canary) {
    // Readiness that was lost and has returned between two observations shows in its time.
    const auto still_serves = [&](const PodFacts& pod) { return serves(pod) && pod.since_ms <= record.serving_ms; };
    if (!std::ranges::any_of(observed.pods, still_serves)) record.serving_ms = -1;
    if (const PodFacts* const canary = record.serving_ms < 0 ? canary_of(record, now, observed) : nullptr) {
      record.serving_ms = std::max(observed.now_ms, canary->since_ms);  // the node's clock may be ahead
    }
    const int64_t needed_ms = int64_t{1000} * now.rollout.canary_seconds;
    if (needed_ms == 0 ? record.has_served
                       : record.serving_ms >= 0 && observed.now_ms - record.serving_ms >= needed_ms) {
      record.pass_canary();
      record.serving_ms = -1;
    }
  }
  // The change may be meant to repair a broker, whose crashes count only once that has worked.
  for (const PodFacts& pod : observed.pods) {
    if (record.phase == RolloutPhase::updating && serves(pod) && !has_crashed_since(pod, record.started_ms))
      record.healthy.insert(pod.ordinal);
  }
  // A broker that has lost its node must not keep the rollout open for ever.
  const auto is_done = [&](int32_t id) {
    constexpr int64_t kAwayMsMax = 3'600'000;
    const PodFacts* const pod = observed.find_pod(id);
    if (pod == nullptr || pod->template_hash != record.revision) return id >= now.replicas;
    return serves(*pod) || (!pod->is_ready && pod->since_ms >= 0 && observed.now_ms - pod->since_ms > kAwayMsMax);
  };
  if (record.phase == RolloutPhase::updating && std::all_of(record.healthy.begin(), record.healthy.end(), is_done)) {
    record.finish(observed.now_ms);
  }
}

// Whether the operator was rolled back to the image that the brokers had before they took the newer operator's.
bool follows_operator_back(const RolloutRecord& record, const Revision& revision, const desired::Defaults& defaults) {
  return record.previous && revision.made.has({"knowsData"}) && revision.image() != defaults.image &&
         record.previous->image() == defaults.image;
}

std::string failure_of(const RolloutRecord& record, const Revision& revision, const api::KafkaCluster& now,
                       const ClusterObserved& observed, const desired::Defaults& defaults) {
  if (follows_operator_back(record, revision, defaults)) {
    for (const PodFacts& pod : observed.pods) {
      if (has_crashed_with_change(pod, record) && !pod.is_ready) return crash_words(pod);
    }
  }
  // Once all brokers have restarted without a change, there is nothing to stop or to undo.
  const bool is_over =
      !record.is_under_way() && (!record.previous || is_same_but_for_restart(*record.previous, revision));
  return is_over || !is_watched(record, observed.now_ms)
             ? ""
             : find_failure(record, revision, now, observed, defaults.is_local);
}

std::string why_paused(const RolloutRecord& record, const Revision& revision, const api::KafkaCluster& now,
                       const ClusterObserved& observed, const desired::Defaults& defaults) {
  if (now.rollout.on_failure == "Pause" && !follows_operator_back(record, revision, defaults)) {
    return std::string(kPauseIsAsked);
  }
  if (now.storage.type == api::StorageType::ephemeral && now.replicas == 1 && record.has_served) {
    return "a restart would empty the ephemeral disk of the only broker";
  }
  return why_no_rollback(record, revision, observed);
}

}  // namespace

bool has_crashed_with_change(const PodFacts& pod, const RolloutRecord& record) {
  return is_monitored(pod, record) && has_crashed_since(pod, record.started_ms) &&
         !(record.is_new(pod.ordinal) && pod.crash->is_from_outside);
}

const PodFacts* canary_of(const RolloutRecord& record, const api::KafkaCluster& now, const ClusterObserved& observed) {
  const PodFacts* canary = nullptr;
  for (const PodFacts& pod : observed.pods) {
    const metadata::BrokerReport* const broker = observed.kafka.find(pod.ordinal);
    if (pod.template_hash != record.revision || record.is_new(pod.ordinal) || broker == nullptr ||
        broker->is_permitted_to(permit_holder(now)) || !not_back(*broker, &pod, observed.kafka).empty()) {
      continue;
    }
    if (canary == nullptr || pod.since_ms < canary->since_ms) canary = &pod;
  }
  return canary;
}

std::optional<RolloutRecord> begin_rollout(const Revision& next, const std::optional<Revision>& present,
                                           const std::optional<RolloutRecord>& last, const ClusterObserved& observed) {
  if (!std::ranges::any_of(observed.pods, [&](const PodFacts& pod) { return pod.template_hash != next.hash(); }))
    return std::nullopt;
  if (present && differ_in(*present, next, {"clusterId", "log", "restore"})) return std::nullopt;
  RolloutRecord record;
  record.started_ms = observed.now_ms;
  record.revision = next.hash();
  record.first_new = first_new_broker(observed);
  // If all brokers serve with the last change, a return to the revision before it would restart them all for nothing.
  const auto serves_last = [&](const PodFacts& pod) { return pod.serves_with(last->revision); };
  const bool is_everywhere = last && last->is_under_way() && !last->has_crashed && observed.pods.size() >= 3 &&
                             std::ranges::all_of(observed.pods, serves_last);
  if (last && last->phase != RolloutPhase::finished && !is_everywhere) {
    record.previous = last->previous;
    record.previous_level = last->previous_level;
    record.level = last->level;
    record.healthy = last->healthy;
    record.first_new = std::min(record.first_new, last->first_new);
  }
  // A rollback has no canary, so it must not spread a revision whose own rollout is unfinished.
  const auto is_left = [&](const PodFacts& pod) { return pod.is_ready && pod.template_hash != last->revision; };
  const bool has_spread = !last || last->phase == RolloutPhase::finished ||
                          (last->is_under_way() && std::ranges::none_of(observed.pods, is_left));
  if (!record.previous && has_spread && present && works(*present, observed)) record.previous = present;
  for (const PodFacts& pod : observed.pods) {
    if (pod.is_ready || pod.is_held) record.healthy.insert(pod.ordinal);
  }
  if (!record.previous) return record;
  const bool is_new =
      differ_in(*record.previous, next, {"spec", "restart", "brokerTls"}) || record.previous->image() != next.image();
  if (!is_new || record.previous->hash() == next.hash()) return std::nullopt;
  return record;
}

void advance_rollout(const Revision& revision, const api::KafkaCluster& now, const ClusterObserved& observed,
                     const desired::Defaults& defaults, RolloutRecord& record) {
  note_levels(revision, observed, record);
  if (!record.has_failed()) note_faults(revision, now, observed, record);
  const std::string failure =
      record.has_failed() ? record.failure : failure_of(record, revision, now, observed, defaults);
  if (!failure.empty()) {
    record.change = record.previous ? change_between(*record.previous, revision) : "the pod template";
    record.fail(failure, why_paused(record, revision, now, observed, defaults));
    return;
  }
  note_progress(now, observed, record);
  const auto has_crashed = [&](const PodFacts& pod) { return has_crashed_with_change(pod, record); };
  if (is_watched(record, observed.now_ms) && std::ranges::any_of(observed.pods, has_crashed)) record.has_crashed = true;
}

}  // namespace millrace::plan
