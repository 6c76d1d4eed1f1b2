#include "operator/plan/cluster/cluster_stall.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "operator/kube/time.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_health.h"

namespace millrace::plan {
namespace {

using std::chrono::minutes;

constexpr minutes kCrashLoopMax{2};
constexpr minutes kRefusalMax{5};  // a node autoscaler may add a node, and a registry may come back
constexpr minutes kStartMax{10};   // logs take time to recover, and volumes to attach

bool has_lasted(int64_t since_ms, minutes limit, const ClusterObserved& observed) {
  return since_ms >= 0 && std::chrono::milliseconds(observed.now_ms - since_ms) >= limit;
}

// Whether a process has ended after the pod stopped being ready. The first crash may be what made it unready.
bool keeps_crashing(const PodFacts& pod, const ClusterObserved& observed) {
  constexpr int64_t kReportDelayMs = 10'000;
  return pod.crash && !has_lasted(pod.crash->at_ms, kStartMax, observed) &&
         (pod.has_ended || pod.crash->at_ms > pod.unready_ms + kReportDelayMs);
}

bool is_stuck(const PodFacts& pod, const ClusterObserved& observed) {
  if (pod.is_deleting) return !pod.is_held && has_lasted(pod.ends_ms, kStartMax, observed);
  if (pod.is_ready) return false;
  if (pod.obstacle == Obstacle::no_node || pod.obstacle == Obstacle::refused) {
    return has_lasted(pod.since_ms, kRefusalMax, observed);
  }
  if (keeps_crashing(pod, observed)) {
    return has_lasted(pod.unready_ms, pod.crash->is_from_outside ? kStartMax : kCrashLoopMax, observed);
  }
  // A restore takes as long as its downloads. Until it starts a pod again, the local backend reports its last stop.
  const bool is_expected = pod.obstacle == Obstacle::not_ready ? unavailable_for_restore(observed.kafka).has_value()
                                                               : pod.trouble.ends_with("the local cluster is stopped");
  return !is_expected && has_lasted(pod.since_ms, kStartMax, observed);
}

// Only the status tells since when a block has been reported.
bool has_lasted(const Block& block, minutes limit, const api::KafkaCluster& now, const ClusterObserved& observed) {
  const kube::Json before = now.object.json().value("/status/rollout/blockedBy"_json_pointer, kube::Json::array());
  return std::any_of(before.begin(), before.end(), [&](const kube::Json& one) {
    return one.value("rule", "") == block.rule && one.value("object", "") == block.object &&
           has_lasted(kube::time_of(one.value("since", "")).value_or(-1), limit, observed);
  });
}

bool keeps_pod_away(const Block& block, const api::KafkaCluster& now, const ClusterObserved& observed) {
  if (block.rule == "ExternalAddress") return has_lasted(block, kStartMax, now, observed);
  return (block.rule == "PodMade" || block.rule == "NoRoom") && has_lasted(block, kRefusalMax, now, observed);
}

// While all replicas are in sync, waiting does not change the controller's answer.
bool is_refused_for_good(const Block& block, const api::KafkaCluster& now, const ClusterObserved& observed) {
  const auto lags = [](const metadata::BrokerReport& broker) { return broker.out_of_sync() > 0; };
  return (block.rule == "MinInsync" || block.rule == "NoOtherLeader") &&
         std::ranges::none_of(observed.kafka.brokers, lags) && has_lasted(block, kStartMax, now, observed);
}

}  // namespace

void report_stuck_brokers(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan) {
  Condition& ready = plan.conditions.front();
  for (const Block& block : plan.blocked_by) {
    if (ready.status == ConditionStatus::yes && is_refused_for_good(block, now, observed))
      ready = stalled("BrokerCannotStop",
                      block.message + ". Give the topic more replicas, or lower its min.insync.replicas");
  }
  if (ready.status == ConditionStatus::yes || ready.needs_user) return;
  const auto report = [&](const std::string& cause) {
    ready.needs_user = true;
    if (ready.message.find(cause) == std::string::npos) ready.message += "; " + cause;
  };
  for (const PodFacts& pod : observed.pods) {
    if (is_stuck(pod, observed)) report("pod " + pod.name + ": " + why_not_ready(pod, now, observed));
  }
  for (const Block& block : plan.blocked_by) {
    if (keeps_pod_away(block, now, observed)) report(block.message);
  }
}

}  // namespace millrace::plan
