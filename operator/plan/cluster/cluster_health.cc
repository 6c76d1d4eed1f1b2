#include "operator/plan/cluster/cluster_health.h"

#include <algorithm>

#include "broker/base/strings.h"
#include "broker/base/strong_id.h"
#include "operator/desired/names.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_quorum.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout_state.h"

namespace millrace::plan {
namespace {

// The pod's trouble, with the remedy if its volume was restored without the id of its cluster.
std::string trouble_of(const PodFacts& pod, const api::KafkaCluster& cluster) {
  constexpr std::string_view kBeforeId = " holds data of cluster ";  // in the last words of the broker
  const size_t found = pod.trouble.find(kBeforeId);
  if (found == std::string::npos || !cluster.object.text_at({"status", "clusterId"}).empty()) return pod.trouble;
  const size_t begin = found + kBeforeId.size();
  const std::string id = pod.trouble.substr(begin, pod.trouble.find(',', begin) - begin);
  return "its volume has data of the cluster with id " + id + ". To continue with that data, set annotation " +
         std::string(desired::kClusterIdAnnotation) + " of the KafkaCluster to " + id;
}

std::string pods_in_trouble(const api::KafkaCluster& cluster, const std::vector<PodFacts>& pods) {
  std::string result;
  for (const PodFacts& pod : pods) {
    if (pod.is_ready || pod.trouble.empty()) continue;
    result += "; pod " + pod.name + ": " + trouble_of(pod, cluster);
  }
  return result;
}

// Only the status tells since when a block has been reported.
bool has_blocked_for(const Block& block, std::chrono::minutes limit, const api::KafkaCluster& now,
                     const ClusterObserved& observed) {
  return has_lasted(blocked_since(now, block.rule, block.object).value_or(-1), limit, observed.now_ms);
}

bool keeps_pod_away(const Block& block, const api::KafkaCluster& now, const ClusterObserved& observed) {
  if (block.rule == "ExternalAddress") return has_blocked_for(block, kStartMax, now, observed);
  return (block.rule == "PodMade" || block.rule == "NoRoom") && has_blocked_for(block, kRefusalMax, now, observed);
}

// While all replicas are in sync, waiting does not change the controller's answer.
bool is_refused_for_good(const Block& block, const api::KafkaCluster& now, const ClusterObserved& observed) {
  const auto lags = [](const metadata::BrokerReport& broker) { return broker.out_of_sync() > 0; };
  return (block.rule == "MinInsync" || block.rule == "NoOtherLeader") &&
         std::ranges::none_of(observed.kafka.brokers, lags) && has_blocked_for(block, kStartMax, now, observed);
}

}  // namespace

Condition availability(const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  const std::string type(kAvailable);
  if (ready_count(observed.pods) == 0) return {type, ConditionStatus::no, "NoBrokerReady", ""};
  if (!kafka.is_reachable) return {type, ConditionStatus::unknown, "KafkaUnreachable", kafka.error};
  if (!kafka.is_certain()) return {type, ConditionStatus::unknown, "NoController", kafka.no_controller};
  if (std::optional<Condition> restoring = unavailable_for_restore(kafka)) return std::move(*restoring);
  const std::string of_all = " of " + std::to_string(kafka.partitions) + " partitions ";
  if (kafka.leaderless > 0) {
    return {type, ConditionStatus::no, "PartitionsWithoutLeader",
            std::to_string(kafka.leaderless) + of_all + "have no leader"};
  }
  if (kafka.under_min_isr > 0) {
    return {type, ConditionStatus::no, "TooFewInSync",
            std::to_string(kafka.under_min_isr) + of_all +
                "reject writes with acks=all, because they have fewer in-sync replicas than min.insync.replicas"};
  }
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.fenced || broker.load.unreadable_leaders == 0) continue;
    return {type, ConditionStatus::no, "UnreadablePartitions",
            name_of(broker.id) + " cannot read " + std::to_string(broker.load.unreadable_leaders) +
                " of the partitions that it leads; its log names them and the cause"};
  }
  return {type, ConditionStatus::yes, "AllPartitionsServed", ""};
}

std::optional<Condition> why_not_serving(const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  if (!kafka.is_reachable)
    return waiting("KafkaUnreachable", "the brokers are ready, but none of them answers: " + kafka.error);
  if (!kafka.is_certain()) return waiting("NoController", "the brokers have no controller: " + kafka.no_controller);
  std::string down;
  for (const PodFacts& pod : observed.pods) {
    const metadata::BrokerReport* const broker = kafka.find(pod.ordinal);
    if (broker != nullptr && broker->fenced) down.append(down.empty() ? "" : ", ").append(pod.name);
  }
  if (!down.empty())
    return waiting("BrokersNotReady", "the controller counts the brokers of these pods as down: " + down);
  const Condition available = availability(observed);
  if (available.status == ConditionStatus::yes) return std::nullopt;
  return waiting(available.reason, available.message);
}

bool has_lagging_replicas(const KafkaFacts& kafka) {
  int64_t out_of_sync = 0;
  for (const metadata::BrokerReport& broker : kafka.brokers) out_of_sync += broker.out_of_sync();
  return kafka.is_certain() && out_of_sync > kafka.replicas_being_added;
}

std::string lag_words(const metadata::BrokerReport& broker) {
  return std::to_string(broker.out_of_sync()) + " of the " + std::to_string(broker.counts.replicas) + " replicas on " +
         name_of(broker.id) + " are not in sync";
}

void tell_of_replicas(const KafkaFacts& kafka, Plan& plan, Condition& progressing) {
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.fenced || broker.load.unreadable_replicas == 0) continue;
    warn("UnreadableReplicas",
         name_of(broker.id) + " cannot read " + std::to_string(broker.load.unreadable_replicas) +
             " of its replicas; its log names them and the cause",
         plan);
  }
  if (!has_lagging_replicas(kafka) || progressing.status != ConditionStatus::no) return;
  progressing = {progressing.type, ConditionStatus::yes, std::string(kCatchingUp),
                 "restarts and evictions wait until all replicas are in sync"};
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.out_of_sync() > 0) plan.blocked_by.push_back({"InSync", name_of(broker.id), lag_words(broker)});
  }
  plan.check_again = std::min(plan.check_again, kCheckMoves);
}

Condition ready_condition(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (const std::optional<LostVolumes> lost = lost_volumes(cluster, observed)) {
    return stalled("VolumesLost", lost->words);
  }
  if (std::optional<Condition> missing = missing_voters(cluster, observed)) return std::move(*missing);
  if (std::optional<Condition> missing = missing_brokers(cluster, observed)) return std::move(*missing);
  const int32_t up = ready_count(observed.pods);
  const std::string count = std::to_string(up) + " of " + std::to_string(cluster.replicas) + " brokers are ready";
  if (up < cluster.replicas) return waiting("BrokersNotReady", count + pods_in_trouble(cluster, observed.pods));
  return why_not_serving(observed).value_or(ready("AllBrokersReady", count));
}

// Kubernetes often knows no reason. Brokers that were ready before wait for each other, or their node is lost.
std::string why_not_ready(const PodFacts& pod, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (pod.is_held && pod.is_deleting)
    return "the operator keeps the broker stopped, on request or while its volume changes";
  if (!pod.trouble.empty()) return trouble_of(pod, cluster);
  if (pod.is_deleting) {
    return "the pod is being deleted; if node " + pod.node + " is lost, this ends when the node returns or is removed";
  }
  const bool is_cut_off = !observed.kafka.is_certain() && has_log(cluster, observed);
  return is_cut_off ? "the broker is not ready: " + observed.kafka.trouble() : "the pod is starting";
}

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
    // A restore takes as long as its downloads.
    if (is_stuck(pod, observed.now_ms, unavailable_for_restore(observed.kafka).has_value()))
      report("pod " + pod.name + ": " + why_not_ready(pod, now, observed));
  }
  for (const Block& block : plan.blocked_by) {
    if (keeps_pod_away(block, now, observed)) report(block.message);
  }
}

}  // namespace millrace::plan
