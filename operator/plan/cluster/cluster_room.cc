#include "operator/plan/cluster/cluster_room.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/numbers.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_objects.h"

namespace millrace::plan {

namespace {

using kube::Json;

constexpr int32_t kKeptMin = 3;              // fewer brokers have another pod template
constexpr int64_t kRoomKeptMsMax = 300'000;  // a broker whose node is lost must not keep new brokers away

// A broker that has never joined the cluster has no data.
bool is_empty_and_pending(const PodFacts* pod, const KafkaFacts& kafka) {
  return pod != nullptr && pod->obstacle == Obstacle::no_node && kafka.is_certain() &&
         kafka.find(pod->ordinal) == nullptr;
}

bool needs_room(const PodFacts* pod, const std::string& wanted_hash, int64_t now_ms) {
  if (pod == nullptr) return true;
  if (pod->is_deleting) return pod->ends_ms < 0 || now_ms < pod->ends_ms;
  if (pod->waits_for_node()) return pod->since_ms < 0 || now_ms - pod->since_ms < kRoomKeptMsMax;
  return pod->is_outdated(wanted_hash);
}

// The ConfigMap remembers the result, because the pods that have led to it are then gone.
std::optional<int32_t> replicas_while_room_is_needed(const api::KafkaCluster& now, const std::string& wanted_hash,
                                                     const ClusterObserved& observed) {
  const kube::Object* const map = find_config_map(now, observed);
  const std::string held = map == nullptr ? "" : map->annotation(desired::kHeldAt);
  int32_t kept = leading_number<int32_t>(held).value_or(now.replicas);
  if (held.empty()) {
    // The StatefulSet may still lack the last pods.
    const auto is_spare = [&](int32_t id) {
      const PodFacts* const pod = observed.find_pod(id);
      return pod == nullptr ? observed.kafka.find(id) == nullptr : is_empty_and_pending(pod, observed.kafka);
    };
    while (kept > kKeptMin && is_spare(kept - 1)) --kept;
    if (observed.pods.empty() || observed.pods.back().ordinal < kept) return std::nullopt;
  }
  // One of them may have found a node before the StatefulSet shrank.
  for (const PodFacts& pod : observed.pods) {
    if (pod.ordinal >= kept && !pod.is_deleting && !pod.node.empty()) return std::nullopt;
  }
  if (kept < kKeptMin || kept >= now.replicas) return std::nullopt;
  for (int32_t id = 0; id < kept; ++id) {
    if (needs_room(observed.find_pod(id), wanted_hash, observed.now_ms)) return kept;
  }
  return std::nullopt;
}

std::string second_budget_name(const api::KafkaCluster& cluster) {
  return desired::stateful_set_name(cluster.name) + "-new";
}

// Only an integer minAvailable counts the selected pods alone, and not all replicas of the StatefulSet.
Json narrowed(const kube::Object& budget, const char* test, const Json& pods, int64_t available) {
  Json result = budget.json();
  Json& spec = result["spec"];
  spec.erase("maxUnavailable");
  spec["minAvailable"] = available;
  spec["selector"]["matchExpressions"].push_back(
      {{"key", "statefulset.kubernetes.io/pod-name"}, {"operator", test}, {"values", pods}});
  return result;
}

}  // namespace

bool hold_back_pending(api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                       std::vector<kube::Object>& wanted) {
  const std::string hash = desired::template_hash_of(stateful_set_of(wanted));
  const std::optional<int32_t> kept = replicas_while_room_is_needed(now, hash, observed);
  if (!kept) return false;
  now.replicas = *kept;
  wanted = wanted_objects(now, observed, defaults);
  for (kube::Object& object : wanted) {
    if (object.kind() == "ConfigMap") object = annotated(object, desired::kHeldAt, std::to_string(now.replicas));
  }
  return true;
}

void tell_of_held_back(const api::KafkaCluster& now, Plan& plan) {
  const std::string pod = "pod " + desired::pod_name(now.name, now.replicas);
  const std::string words = "no node has room for " + pod +
                            ". New brokers wait until the others have restarted, so that they do not take their nodes";
  plan.blocked_by.push_back({"NoRoom", pod, words});
  if (Condition& ready = plan.conditions.front(); ready.status == ConditionStatus::yes) {
    ready = waiting("BrokersNotReady", words);
  }
}

std::vector<kube::Object> with_room_for_pending(const kube::Object& budget, const api::KafkaCluster& cluster,
                                                const ClusterObserved& observed) {
  const int64_t allowed = budget.number_at({"spec", "maxUnavailable"});
  Json pending = Json::array();
  for (const PodFacts& pod : observed.pods) {
    if (is_empty_and_pending(&pod, observed.kafka)) pending.push_back(pod.name);
  }
  if (allowed == 0 || pending.empty()) return {budget};
  const auto count = static_cast<int64_t>(pending.size());
  const int64_t others = std::max(cluster.replicas, observed.pods.back().ordinal + 1) - count;
  Json second = narrowed(budget, "In", pending, count);
  second["metadata"]["name"] = second_budget_name(cluster);
  return {kube::Object(std::move(second)),
          kube::Object(narrowed(budget, "NotIn", pending, std::max<int64_t>(others - allowed, 0)))};
}

const kube::Object* budget_for_pending(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return find_owned(observed, {"PodDisruptionBudget", cluster.name_space, second_budget_name(cluster)});
}

}  // namespace millrace::plan
