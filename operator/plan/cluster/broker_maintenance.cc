#include "operator/plan/cluster/broker_maintenance.h"

#include <algorithm>

#include "broker/base/config_table.h"
#include "operator/api/quantity.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster/cluster_lost_node.h"
#include "operator/plan/cluster/cluster_restart.h"

namespace millrace::plan {

namespace {

// Counted from when the pod has to end at the latest. The storage driver's resizer tries again every five minutes.
constexpr std::chrono::milliseconds kHeldMax = std::chrono::minutes(6);
constexpr double kFullMax = 0.8;  // of a smaller volume after the replacement
constexpr size_t kAttemptsMax = 3;
constexpr const char* kReplacementFailed = "ReplacementFailed";

bool is_stopped(const PodFacts& pod) { return pod.is_held && pod.is_deleting; }

std::string attempt_of(const api::KafkaCluster& now, const PodFacts& pod) {
  return pod.uid + "/" + now.storage.size + "/" + now.storage.storage_class;
}

// Whether this pod was stopped after the checks of begin_replacement().
bool is_being_replaced(const PodFacts& pod, const ClaimFacts* claim) {
  return is_stopped(pod) && claim != nullptr && claim->is_to_be_replaced &&
         claim->replace_attempts.find(pod.uid + "/") != std::string::npos;
}

// The pod ends, and its finalizer keeps the StatefulSet from creating the next one.
void stop(const api::KafkaCluster& now, const PodFacts& pod, const std::string& what_for, Plan& plan) {
  plan.steps.emplace_back(HoldPod{pod.name, pod.uid});
  plan.steps.emplace_back(
      RestartPod{pod.name, pod.uid, pod.is_ready, {pod.ordinal, permit_holder(now)}, /*passes_own_budget=*/true});
  plan.notes.push_back({false, "StoppingPod", "pod " + pod.name + " stops for its " + what_for});
}

void begin_stop(const api::KafkaCluster& now, const PodFacts& pod, const ClusterObserved& observed, Plan& plan) {
  // Such a broker can still get new partitions, which the permit for this one would not take into account.
  const auto is_stopping = [&](const metadata::BrokerReport& broker) {
    return broker.id.value() != pod.ordinal && !broker.fenced && !broker.decommission &&
           broker.is_permitted_to(permit_holder(now));
  };
  if (pod.is_ready && std::ranges::any_of(observed.kafka.brokers, is_stopping)) return;
  if (now.replicas < 3) {
    plan.blocked_by.push_back({"TooFewBrokers", "pod " + pod.name,
                               "pod " + pod.name + " keeps running, because the cluster has fewer than three brokers"});
  } else if (!pod.is_deleting && !observed.going_claims.contains(pod.ordinal) &&
             may_stop(now, pod, "maintenance", observed, plan)) {
    stop(now, pod, "maintenance", plan);
  }
}

std::string why_too_small(const api::KafkaCluster& now, const ClaimFacts& claim, const ClusterObserved& observed) {
  const double size = api::bytes_of(now.storage.size).value_or(0);
  if (size >= api::bytes_of(claim.size).value_or(0)) return "";
  const metadata::BrokerReport* const broker = observed.kafka.find(claim.ordinal);
  const bool fits =
      broker != nullptr && broker->load.log_bytes && static_cast<double>(*broker->load.log_bytes) <= kFullMax * size;
  return fits ? ""
              : "the broker has not reported that its data fits into 80 % of spec.storage.size, which is " +
                    now.storage.size;
}

void begin_replacement(const api::KafkaCluster& now, const PodFacts& pod, const ClaimFacts& claim, bool is_up_to_date,
                       const ClusterObserved& observed, Plan& plan) {
  const bool is_noted = claim.replace_attempts.ends_with(attempt_of(now, pod));
  if (!is_noted && split_list(claim.replace_attempts).size() >= kAttemptsMax) {
    plan.blocked_by.push_back({kReplacementFailed, "claim " + claim.name,
                               "the replacement of claim " + claim.name + " has failed " +
                                   std::to_string(kAttemptsMax) +
                                   " times; Events have the causes. To try again, remove its annotation " +
                                   std::string(desired::kReplaceAttempts)});
    return;
  }
  // A new pod would get a change that is paused or postponed. A broker that is down may be what the change waits for.
  std::string why = is_up_to_date || !pod.is_ready ? why_others_cannot_refill(pod.ordinal, now.replicas, observed)
                                                   : "a rolling restart or a scale-down is unfinished";
  if (why.empty())
    why = pod.is_ready ? why_no_refill(now, observed) : why_volume_is_needed(pod.ordinal, now.replicas, observed);
  if (why.empty()) why = why_too_small(now, claim, observed);
  if (!why.empty()) {
    plan.blocked_by.push_back(
        {"VolumeNeeded", "claim " + claim.name, "pod " + pod.name + " waits for its new volume: " + why});
  } else if (!pod.is_deleting && ask_to_stop(pod, "new volume", observed, plan, /*replaces_volume=*/true)) {
    const std::string attempts =
        claim.replace_attempts + (claim.replace_attempts.empty() ? "" : ",") + attempt_of(now, pod);
    if (!is_noted) plan.steps.emplace_back(NoteRestart{claim.name, claim.uid, desired::kReplaceAttempts, attempts});
    stop(now, pod, "new volume", plan);
  }
}

void finish_replacement(const api::KafkaCluster& now, const PodFacts& pod, const ClaimFacts& claim,
                        const ClusterObserved& observed, Plan& plan) {
  const metadata::BrokerReport* const broker = observed.kafka.find(pod.ordinal);
  const bool is_stopping = !observed.kafka.is_certain() || (broker != nullptr && !broker->fenced);
  if (is_stopping && ready_count(observed.pods) >= now.replicas - 1) return;
  // A mark changes the version that DeleteClaim requires, so the broker would start again with its old volume.
  const auto marks_it = [&](const Step& step) {
    const auto* const mark = std::get_if<MarkClaim>(&step);
    return mark != nullptr && mark->claim.name() == claim.name;
  };
  if (std::ranges::any_of(plan.steps, marks_it)) return;
  const std::string why = claim.replace_attempts.ends_with(attempt_of(now, pod))
                              ? why_volume_is_needed(pod.ordinal, now.replicas, observed)
                              : "spec.storage has changed";
  if (why.empty()) {
    plan.steps.emplace_back(DeleteClaim{claim.name, claim.uid, claim.version});
    plan.notes.push_back({false, "VolumeReplaced",
                          "pod " + pod.name + " gets an empty volume. The other brokers have all data and refill it"});
  } else {
    plan.notes.push_back({true, "VolumeKept", "pod " + pod.name + " starts again with its old volume: " + why});
  }
  plan.steps.emplace_back(ReleasePod{pod.name, pod.uid});
}

}  // namespace

std::set<int32_t> brokers_named_by(const kube::Object& cluster, std::string_view annotation) {
  const std::vector<std::string> named = split_list(cluster.annotation(annotation));
  const int64_t brokers = std::min<int64_t>(cluster.number_at({"spec", "replicas"}), kBrokersMax);
  std::set<int32_t> ids;
  for (int32_t id = 0; id < brokers && !named.empty(); ++id) {
    if (std::ranges::find(named, std::to_string(id)) != named.end()) ids.insert(id);
  }
  return ids;
}

void release_pods(const std::set<int32_t>& stopped, const ClusterObserved& observed, Plan& plan) {
  for (const PodFacts& pod : observed.pods) {
    if (!pod.is_held || (pod.is_deleting && stopped.contains(pod.ordinal))) continue;
    const ClaimFacts* const claim = observed.find_claim(pod.ordinal);
    const bool waits = is_being_replaced(pod, claim) || (claim != nullptr && claim->waits == Waits::for_detach);
    const bool is_late = pod.is_deleting && observed.now_ms - pod.ends_ms > kHeldMax.count();
    if (!waits || is_late) plan.steps.emplace_back(ReleasePod{pod.name, pod.uid});
  }
}

std::optional<Condition> plan_broker_maintenance(const api::KafkaCluster& now, bool is_up_to_date,
                                                 const std::optional<Block>& canary, const ClusterObserved& observed,
                                                 Plan& plan) {
  const std::set<int32_t> stopped = brokers_named_by(now.object, desired::kStoppedBrokers);
  const bool is_busy = plan.ask || !std::ranges::all_of(plan.steps, is_independent);
  const PodFacts *to_stop = nullptr, *next = nullptr;
  const auto rank = [](const PodFacts& pod) { return std::pair(!is_stopped(pod), pod.is_ready); };
  for (const PodFacts& pod : observed.pods) {
    const ClaimFacts* const claim = observed.find_claim(pod.ordinal);
    if (stopped.contains(pod.ordinal)) {
      if (to_stop == nullptr && !is_stopped(pod)) to_stop = &pod;
    } else if (claim != nullptr && claim->is_to_be_replaced && (next == nullptr || rank(pod) < rank(*next))) {
      next = &pod;
    }
  }
  const ClaimFacts* const claim = next == nullptr ? nullptr : observed.find_claim(next->ordinal);
  const auto may_begin = [&](const PodFacts& pod) {
    if (canary && pod.is_ready && std::ranges::count(plan.blocked_by, *canary) == 0) plan.blocked_by.push_back(*canary);
    return !is_busy && !(canary && pod.is_ready);
  };
  if (next != nullptr && is_being_replaced(*next, claim)) {
    if (!is_busy) finish_replacement(now, *next, *claim, observed, plan);
  } else if (to_stop != nullptr) {
    if (may_begin(*to_stop)) begin_stop(now, *to_stop, observed, plan);
    return Condition{std::string(kProgressing), ConditionStatus::yes, "StoppingBroker",
                     "pod " + to_stop->name + " is to stop"};
  } else if (next == nullptr) {
    return std::nullopt;
  } else if (may_begin(*next)) {
    begin_replacement(now, *next, *claim, is_up_to_date, observed, plan);
  }
  return Condition{std::string(kProgressing), ConditionStatus::yes, "ReplacingVolumes",
                   "brokers get empty volumes one at a time; the next one is that of claim " + claim->name};
}

void report_broker_maintenance(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan) {
  Condition& ready = plan.conditions.front();
  for (const Block& block : plan.blocked_by) {
    if (block.rule == kReplacementFailed && ready.status == ConditionStatus::yes)
      ready = stalled(block.rule, block.message);
  }
  for (const std::string_view name : {desired::kDemotedBrokers, desired::kStoppedBrokers}) {
    const std::string annotation = "annotation " + std::string(name);
    const std::set<int32_t> ids = brokers_named_by(now.object, name);
    if (ids.size() < split_list(now.object.annotation(name)).size()) {
      warn(
          "UnknownBroker",
          annotation + " must list different broker IDs below spec.replicas, such as 0,2. Other entries have no effect",
          plan);
    }
    const std::string demoted = " leads only partitions that no other broker can lead, because of " + annotation;
    const std::string stopped = " stays stopped while " + annotation + " lists it";
    for (const int32_t id : ids) {
      const PodFacts* const pod = observed.find_pod(id);
      if (name == desired::kDemotedBrokers) {
        warn("BrokerDemoted", name_of(BrokerId{id}) + demoted, plan);
      } else if (pod != nullptr && is_stopped(*pod) &&
                 (ready.reason == "BrokersNotReady" || ready.reason == "BrokerStopped")) {
        ready = stalled("BrokerStopped", ready.message.append("; ").append(name_of(BrokerId{id})).append(stopped));
      }
    }
  }
}

}  // namespace millrace::plan
