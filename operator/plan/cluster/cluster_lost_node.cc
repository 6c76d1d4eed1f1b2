#include "operator/plan/cluster/cluster_lost_node.h"

#include <algorithm>

#include "broker/base/strong_id.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster/cluster_restart.h"

namespace millrace::plan {

namespace {

constexpr const char* kNodeLost = "NodeLost";

// When the operator first saw that the node was gone. The status keeps this time for the next operator. A pod that was
// created later had a predecessor that may have run, so the time begins again with the pod.
int64_t lost_since(const api::KafkaCluster& cluster, const PodFacts& pod, int64_t now_ms) {
  const std::optional<int64_t> since = blocked_since(cluster, kNodeLost, "pod " + pod.name);
  return since && *since <= now_ms ? std::max(*since, kube::time_of(pod.created).value_or(*since)) : now_ms;
}

void warn_of_rights(const PodFacts& pod, Plan& plan) {
  warn("NodesNotReadable",
       "spec.storage.replaceLostAfterSeconds has no effect on pod " + pod.name +
           ", because the operator may not see whether the node with its volume is gone: " + pod.node_error +
           ". Let it get and list nodes and get persistentvolumes, as rbac.readCluster of its chart does",
       plan);
}

// Returns whether the volume is to be replaced now. plan.blocked_by says since when the node is gone, also if it is:
// the replacement may fail.
bool may_replace(const api::KafkaCluster& now, const PodFacts& pod, const ClusterObserved& observed, Plan& plan) {
  const int64_t seconds = *now.storage.replace_lost_after_seconds;
  const int64_t since_ms = lost_since(now, pod, observed.now_ms);
  const bool is_over = observed.now_ms - since_ms >= seconds * 1'000;
  const std::string why = is_over ? why_volume_is_needed(pod.ordinal, now.replicas, observed) : "";
  std::string words = "the volume of pod " + pod.name + " is on node " + pod.lost_node + ", which is gone. ";
  if (!is_over) {
    words += "If the node does not return within " + std::to_string(seconds) + " s, the broker gets an empty volume";
  } else if (!why.empty()) {
    words += "The broker gets an empty volume once the other brokers have all data: " + why;
  } else {
    words += "The broker gets an empty volume now";
  }
  plan.blocked_by.push_back({kNodeLost, "pod " + pod.name, words, since_ms});
  return is_over && why.empty();
}

void replace(const PodFacts& pod, const ClaimFacts& claim, Plan& plan) {
  plan.steps.emplace_back(ReplaceVolume{claim.name, claim.uid, pod.name, pod.uid});
  plan.notes.push_back({true, "VolumeReplaced",
                        "pod " + pod.name + " gets an empty volume, because node " + pod.lost_node +
                            " is gone with the volume of claim " + claim.name +
                            ". The other brokers have all data and refill it",
                        /*precedes_steps=*/true});
}

// The StatefulSet creates a missing claim together with its pod.
void remake_pod(const api::KafkaCluster& now, const PodFacts& pod, Plan& plan) {
  plan.steps.emplace_back(RestartPod{.name = pod.name, .uid = pod.uid, .permit = {pod.ordinal, permit_holder(now)}});
}

}  // namespace

std::string why_others_cannot_refill(int32_t lost, int32_t brokers, const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  if (!kafka.is_certain()) return "it is unknown which data they have: " + kafka.trouble();
  for (int32_t id = 0; id < brokers; ++id) {
    const PodFacts* const pod = observed.find_pod(id);
    const bool is_there = pod != nullptr && pod->is_ready && !pod->is_deleting;
    if (id != lost && !is_there) return name_of(BrokerId{id}) + " is not ready yet";
  }
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.id.value() == lost) continue;
    if (broker.shutting_down || broker.permit) return name_of(broker.id) + " is about to stop";
    if (broker.load.unreadable_replicas > 0 || broker.load.has_hung_disk)
      return name_of(broker.id) + " cannot read all of its replicas";
    if (std::string why = not_back(broker, observed.find_pod(broker.id.value()), kafka); !why.empty()) return why;
  }
  for (const int32_t id : kafka.silent_voters) {
    if (id != lost) return name_of(BrokerId{id}) + " does not follow the metadata log";
  }
  return "";
}

std::string why_volume_is_needed(int32_t lost, int32_t brokers, const ClusterObserved& observed) {
  if (std::string why = why_others_cannot_refill(lost, brokers, observed); !why.empty()) return why;
  const metadata::BrokerReport* const broker = observed.kafka.find(lost);
  if (broker == nullptr) return "";
  if (!broker->fenced) return name_of(broker->id) + " still counts as running";
  if (broker->counts.in_sync == 0) return "";
  return "the volume has the last copy of " + std::to_string(broker->counts.in_sync) + " of its " +
         std::to_string(broker->counts.replicas) +
         " partitions. Bring the broker back, or give these partitions up: delete the topics, or run an unclean leader "
         "election";
}

void plan_lost_node(const api::KafkaCluster& now, int32_t staying, const ClusterObserved& observed, Plan& plan) {
  const bool is_asked_for =
      now.storage.type == api::StorageType::persistent_claim && now.storage.replace_lost_after_seconds;
  const bool is_busy = plan.ask || std::any_of(plan.steps.begin(), plan.steps.end(), is_disruptive);
  if (!is_asked_for || is_busy) return;
  for (const PodFacts& pod : observed.pods) {
    if (!pod.waits_for_node() || pod.ordinal >= staying || observed.going_claims.contains(pod.ordinal)) continue;
    const ClaimFacts* const claim = observed.find_claim(pod.ordinal);
    if (!pod.node_error.empty()) warn_of_rights(pod, plan);
    if (claim == nullptr) return remake_pod(now, pod, plan);
    if (!pod.lost_node.empty() && may_replace(now, pod, observed, plan)) return replace(pod, *claim, plan);
  }
}

}  // namespace millrace::plan
