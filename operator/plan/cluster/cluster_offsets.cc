// The replication factors of the topics that store committed offsets, transactions and schemas.

#include "operator/plan/cluster/cluster_offsets.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "operator/desired/metadata.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

int32_t own_topic_replicas(const api::KafkaCluster& cluster, std::string_view topic) {
  const int32_t usual = desired::replicas_by_default(cluster.replicas);
  const bool is_like_offsets = topic != kTransactionsTopic;
  const auto set = cluster.config.find(is_like_offsets ? "offsets.topic.replication.factor"
                                                       : "transaction.state.log.replication.factor");
  return set == cluster.config.end() ? usual : leading_number<int32_t>(set->second).value_or(usual);
}

void plan_own_topics(const api::KafkaCluster& cluster, const api::KafkaCluster& now, const ClusterObserved& observed,
                     Plan& plan) {
  if (is_restoring_topics(observed.kafka)) return;
  // The topics keep their replicas unless the cluster may shrink.
  const bool is_refused = std::ranges::count(plan.conditions, kCannotScaleDown, &Condition::reason) > 0;
  const bool may_shrink = observed.widest && !is_refused;
  if (cluster.replicas < now.replicas && !may_shrink) return;
  for (const auto& [name, facts] :
       {std::pair(kOffsetsTopic, &observed.offsets), std::pair(kTransactionsTopic, &observed.transactions),
        std::pair(kSchemasTopic, &observed.schemas)}) {
    if (!*facts || !(*facts)->places) continue;
    const ReplicaPlaces& places = *(*facts)->places;
    const int32_t wanted = own_topic_replicas(cluster, name);
    if ((*facts)->replicas == wanted || wanted < 1 || static_cast<size_t>(wanted) > places.brokers.size()) continue;
    const std::string topic(name);
    plan.steps.emplace_back(ChangeReplicas{topic, with_replica_count(places, wanted)});
    plan.notes.push_back({false, "ReplicasChange",
                          "the replication factor of topic " + topic + " changes to " + std::to_string(wanted)});
  }
}

}  // namespace millrace::plan
