// Decides which cluster the data of a claim belongs to, and when a claim may be deleted.

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/strong_id.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

using kube::Json;

// The step that gives a claim the cluster id, the annotations and the owner that `claim` has, except for kEmptyHanded.
MarkClaim marked(const api::KafkaCluster& cluster, const ClaimFacts& claim, bool is_empty_handed) {
  Json metadata{{"name", claim.name},
                {"namespace", cluster.name_space},
                {"uid", claim.uid},  // excludes a later claim of this name
                {"annotations", {{std::string(desired::kClusterIdAnnotation), claim.cluster_id}}}};
  Json& annotations = metadata["annotations"];
  if (claim.has_log) annotations[std::string(desired::kHasLog)] = "exists";
  if (is_empty_handed) annotations[std::string(desired::kEmptyHanded)] = "true";
  if (claim.is_owned) {
    metadata["ownerReferences"] = Json::array({{{"apiVersion", "millrace.dev/v1alpha1"},
                                                {"kind", "KafkaCluster"},
                                                {"name", cluster.name},
                                                {"uid", cluster.uid}}});
  }
  return {
      kube::Object(Json{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}, {"metadata", std::move(metadata)}}),
      is_empty_handed != claim.is_empty_handed};
}

// True if the broker of the claim serves in the cluster with this id. It has compared the id with that of its data.
bool is_proved_by_broker(const ClaimFacts& claim, const std::string& id, const ClusterObserved& observed) {
  const PodFacts* const pod = observed.find_pod(claim.ordinal);
  const metadata::BrokerReport* const broker = observed.kafka.find(claim.ordinal);
  return observed.kafka.is_certain() && observed.kafka.cluster_id == id && pod != nullptr && pod->is_ready &&
         !pod->is_deleting && broker != nullptr && !broker->fenced;
}

void warn_of_other_id(const ClaimFacts& claim, const std::string& id, const ClusterObserved& observed, Plan& plan) {
  const PodFacts* const pod = observed.find_pod(claim.ordinal);
  if (pod == nullptr || pod->is_ready || pod->trouble.empty()) return;
  warn("OtherClusterId",
       "claim " + claim.name + " is marked with cluster id " + claim.cluster_id + ", but the cluster's id is " + id +
           ", and pod " + pod->name +
           " does not run. If the pod reports data of another cluster and you do not need that data, delete the claim "
           "and the pod. The broker then gets an empty volume",
       plan);
}

}  // namespace

std::string claimed_id(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  for (const ClaimFacts& claim : observed.claims) {
    if (claim.ordinal < cluster.replicas && !claim.cluster_id.empty()) return claim.cluster_id;
  }
  return "";
}

std::optional<LeftClaims> left_claims(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (cluster.storage.type != api::StorageType::persistent_claim) return std::nullopt;
  const kube::Object* const set = find_stateful_set(cluster, observed);
  const int32_t present = set == nullptr ? 1 : static_cast<int32_t>(set->number_at({"spec", "replicas"}, 1));
  const std::string id = cluster_id_of(cluster, observed);
  // The claim of broker 0 is always in use. Claims with the same id belong to the cluster, even if it is wrong.
  const bool has_first = !observed.claims.empty() && observed.claims.front().ordinal == 0;
  const std::string first = has_first ? observed.claims.front().cluster_id : "";
  std::vector<std::string> names;
  LeftClaims left;
  for (const ClaimFacts& claim : observed.claims) {
    const bool is_foreign = !claim.cluster_id.empty() && claim.cluster_id != id && claim.cluster_id != first;
    if (!is_foreign || observed.find_pod(claim.ordinal) != nullptr || claim.ordinal < present ||
        claim.ordinal >= cluster.replicas)
      continue;
    if (names.empty()) left.brokers = claim.ordinal;
    names.push_back(claim.name);
  }
  if (names.empty()) return std::nullopt;
  const std::string brokers = std::to_string(left.brokers);
  left.words = "spec.replicas is " + std::to_string(cluster.replicas) + ", but the claims " + listed(names) +
               " contain data of an earlier cluster with this name. The cluster stays at " + brokers +
               (left.brokers == 1 ? " broker" : " brokers") +
               ". To let it grow, delete these claims, which deletes their data; to keep them, set spec.replicas to " +
               brokers + ".";
  return left;
}

void free_claims(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  for (ClaimFacts claim : observed.claims) {
    if (!claim.is_owned || cluster.storage.delete_claim) continue;
    claim.is_owned = false;
    plan.steps.emplace_back(marked(cluster, claim, claim.is_empty_handed));
  }
}

void plan_claims(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan) {
  if (now.storage.type != api::StorageType::persistent_claim) return;
  const std::string id = cluster_id_of(now, observed);
  const bool is_known = has_log(now, observed);
  for (const ClaimFacts& claim : observed.claims) {
    if (claim.is_owned && !now.storage.delete_claim) continue;  // free_claims() handles it
    if (claim.ordinal >= now.replicas) continue;
    const bool says_other = !claim.cluster_id.empty() && claim.cluster_id != id;
    if (says_other && !is_proved_by_broker(claim, id, observed)) {
      warn_of_other_id(claim, id, observed, plan);
      continue;
    }
    const bool is_owned = now.storage.delete_claim;
    if (claim.cluster_id == id && claim.has_log == is_known && !claim.is_empty_handed && claim.is_owned == is_owned)
      continue;
    if (says_other) {
      plan.notes.push_back({false, "ClaimMarked",
                            "claim " + claim.name + " is marked with cluster id " + id + " instead of " +
                                claim.cluster_id + ": its broker runs on data of that cluster"});
    }
    ClaimFacts ours = claim;
    ours.cluster_id = id;
    ours.has_log = is_known;
    ours.is_owned = is_owned;
    plan.steps.emplace_back(marked(now, ours, /*is_empty_handed=*/false));
  }
}

std::optional<MarkClaim> mark_empty_handed(const api::KafkaCluster& cluster, int32_t broker,
                                           const ClusterObserved& observed) {
  for (const ClaimFacts& claim : observed.claims) {
    if (claim.ordinal != broker || claim.is_empty_handed || !cluster.storage.delete_claim) continue;
    return marked(cluster, claim, /*is_empty_handed=*/true);
  }
  return std::nullopt;
}

void delete_left_claims(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan) {
  if (!now.storage.delete_claim) return;
  for (const ClaimFacts& claim : observed.claims) {
    if (claim.ordinal < now.replicas || !claim.is_empty_handed) continue;
    if (observed.kafka.find(claim.ordinal) != nullptr || observed.find_pod(claim.ordinal) != nullptr) continue;
    plan.steps.push_back(DeleteClaim{claim.name, claim.uid, claim.version});
  }
}

std::optional<Condition> missing_brokers(const api::KafkaCluster& now, const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  if (!kafka.is_certain()) return std::nullopt;
  std::vector<std::string> names;
  int32_t highest = 0;
  // The controller counts a lost broker as alive, and as a leader, until its session ends.
  bool is_alive = false;
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.id.value() < now.replicas || broker.counts.replicas == 0 ||
        observed.find_pod(broker.id.value()) != nullptr)
      continue;
    names.push_back(name_of(broker.id));
    highest = std::max(highest, broker.id.value());
    is_alive = is_alive || !broker.fenced;
  }
  if (names.empty() || (kafka.leaderless == 0 && !is_alive)) return std::nullopt;
  return stalled("MissingBrokers",
                 std::to_string(kafka.leaderless) + " of " + std::to_string(kafka.partitions) +
                     " partitions have no leader. The cluster had more brokers before: data is on " + listed(names) +
                     ". Set spec.replicas to " + std::to_string(highest + 1) +
                     ". When the cluster is ready, you can lower it; data then moves before a broker leaves.");
}

}  // namespace millrace::plan
