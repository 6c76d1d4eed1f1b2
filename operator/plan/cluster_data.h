#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/observed.h"
#include "operator/plan/plan.h"

// Rules for the data on a cluster's volumes: which cluster it belongs to, and what to do when volumes are lost.
namespace millrace::plan {

// The value of an annotation on the ConfigMap. If the ConfigMap was deleted, the value comes from the StatefulSet or
// its pod template.
std::string remembered(const api::KafkaCluster& cluster, const ClusterObserved& observed, std::string_view name);

// What is known about the cluster's metadata log. Once a cluster has had a log, a broker without one waits for the
// brokers that have it, so that no empty cluster replaces the old one. Clusters with ephemeral storage have no such
// rule: a cluster of one broker starts empty with each new pod.
enum class MetadataLog : uint8_t {
  may_be_missing,  // the cluster is new, or starts anew after an accepted loss; brokers may create a log
  exists,          // also while a recovery from a broker's log is under way
  recovered,       // the recovery that annotation kLogFrom names has ended, and must not be repeated
};
MetadataLog metadata_log(const api::KafkaCluster& cluster, const ClusterObserved& observed);
inline bool has_log(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return metadata_log(cluster, observed) != MetadataLog::may_be_missing;
}
// The value for annotation kHasLog, which stores metadata_log(): "", "exists", or the value of kLogFrom.
std::string metadata_log_annotation(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// The cluster id on the claims of the cluster's brokers, "" if there is none. With it, a KafkaCluster that is created
// again finds its data. Claims of brokers beyond spec.replicas are ignored, because they may belong to another cluster.
std::string claimed_id(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Claims that hold another cluster's data and have the names that this cluster's next brokers would use. The cluster
// does not grow into these claims.
struct LeftClaims {
  int32_t brokers = 0;  // the largest number of brokers without these claims
  std::string words;    // message for users, with what to do
};
std::optional<LeftClaims> left_claims(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Removes the KafkaCluster's ownership of claims that must survive it. This comes before all other steps, even while
// the cluster is paused or its specification is rejected, because the KafkaCluster may be deleted next.
void free_claims(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);
// Records on each claim the cluster id and the state of its data, and sets whether the KafkaCluster owns the claim.
// `now` is followed().
void plan_claims(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan);
// Marks the claim of a leaving broker whose data no other broker needs. Returns nothing if there is no claim, or if the
// claim is kept anyway.
std::optional<MarkClaim> mark_empty_handed(const api::KafkaCluster& cluster, int32_t broker,
                                           const ClusterObserved& observed);
// Deletes the claims that mark_empty_handed() marked, if storage.deleteClaim is true.
void delete_left_claims(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan);

// Returns Ready=False with the reason when some partitions are only on brokers that the KafkaCluster had before it was
// created again with fewer brokers. `now` is followed().
std::optional<Condition> missing_brokers(const api::KafkaCluster& now, const ClusterObserved& observed);

// "a, b and c"
std::string listed(const std::vector<std::string>& items);

// Returned when too many voters have lost their volumes for the others to elect a controller.
struct LostVolumes {
  std::vector<int32_t> brokers;   // brokers whose volumes are empty
  std::optional<int32_t> newest;  // the remaining broker with the newest metadata log; none: no log is left
  std::string name;               // identifies this loss; "": not all brokers have answered yet
  std::string words;              // message for users, with what to do
};
std::optional<LostVolumes> lost_volumes(const api::KafkaCluster& now, const ClusterObserved& observed);

// The value for annotation kLogFrom: the log that the cluster continues with after its owner accepted a loss, or when
// it restores itself from its backup. "" if nothing was lost.
std::string log_from(const api::KafkaCluster& now, const ClusterObserved& observed);

// After an accepted loss: the broker whose metadata log the cluster continues with, until that broker is the
// controller. The other brokers set their logs aside when they start. They restart later, so that they still have a
// quorum if this broker turns out to have no log and the lost volumes come back.
std::optional<int32_t> awaited_source(const api::KafkaCluster& now, const ClusterObserved& observed);

}  // namespace millrace::plan
