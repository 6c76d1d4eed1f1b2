// Lets volumes grow, and replaces claims that cannot get a volume. The API server refuses to change the claim template
// of a StatefulSet. So once all claims have grown, the operator replaces the set and keeps its pods.

#include "operator/plan/volumes/cluster_storage.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "operator/api/quantity.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/volumes/cluster_growth.h"

namespace millrace::plan {

namespace {

constexpr const char* kHowToReplace = ". To replace a volume, set annotation millrace.dev/replace of its claim to true";

kube::Object claim_in(const kube::Object& set) {
  const kube::Json claims = set.json()["spec"].value("volumeClaimTemplates", kube::Json::array());
  return claims.empty() ? kube::Object() : kube::Object(claims[0]);
}
std::string class_in(const kube::Object& set) { return claim_in(set).text_at({"spec", "storageClassName"}); }

bool is_same_size(const std::string& a, const std::string& b) {
  const Result<double> first = api::bytes_of(a), second = api::bytes_of(b);
  return first && second && *first == *second;
}

// Gives the set a new claim template. A new set adopts no pod that is being deleted, and after it has failed to create
// that pod, it would create no other missing pod either.
void replace_set(const api::KafkaCluster& cluster, const kube::Object& set, const kube::Object& present,
                 const ClusterObserved& observed, Plan& plan) {
  if (std::ranges::any_of(observed.pods, &PodFacts::is_deleting) || std::ranges::any_of(plan.steps, is_disruptive))
    return;
  kube::Json anew = set.json();
  kube::Json& claim = anew["spec"]["volumeClaimTemplates"][0];
  claim["metadata"]["annotations"][std::string(desired::kClusterIdAnnotation)] = cluster_id_of(cluster, observed);
  kube::Json& spec = claim["spec"];
  spec["resources"]["requests"]["storage"] = cluster.storage.size;
  spec.erase("storageClassName");
  if (!cluster.storage.storage_class.empty()) spec["storageClassName"] = cluster.storage.storage_class;
  plan.steps.emplace_back(ReplaceSet{with_applied_hash(kube::Object(std::move(anew))), present.uid()});
}

// Replaces pending claims that differ from the specification. They cannot be changed, and contain no data. Before any
// claim is replaced, the set gets the wanted claim template. Returns false if there is nothing to do.
bool replace_pending(const api::KafkaCluster& cluster, const kube::Object& set, const kube::Object& present,
                     const ClusterObserved& observed, Plan& plan) {
  const std::string& wanted = cluster.storage.storage_class;
  const bool is_set_so = is_same_size(size_in(present), cluster.storage.size) && class_in(present) == wanted;
  std::vector<const ClaimFacts*> outdated;
  for (const ClaimFacts& claim : observed.claims) {
    const bool is_so =
        is_same_size(claim.size, cluster.storage.size) && (wanted.empty() ? is_set_so : claim.storage_class == wanted);
    if (claim.is_pending && !is_so) outdated.push_back(&claim);
  }
  if (!is_set_so && (!outdated.empty() || std::ranges::any_of(observed.claims, &ClaimFacts::is_to_be_replaced))) {
    replace_set(cluster, set, present, observed, plan);
    return true;
  }
  for (const ClaimFacts* claim : outdated) {
    plan.steps.emplace_back(DeleteClaim{claim->name, claim->uid, claim->version});
    plan.notes.push_back(
        {false, "ClaimReplaced", "claim " + claim->name + " had no volume yet, so it is created again as specified"});
  }
  return !outdated.empty();
}

void warn_of_class(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  std::vector<std::string> names;
  for (const ClaimFacts& claim : observed.claims) {
    const bool differs = claim.storage_class != cluster.storage.storage_class && !claim.storage_class.empty();
    if (claim.ordinal < cluster.replicas && differs) names.push_back(claim.name);
  }
  if (names.empty() || cluster.storage.storage_class.empty()) return;
  warn("CannotChangeStorageClass",
       "spec.storage.class is " + cluster.storage.storage_class +
           ", but the class of a volume cannot change. Claims with another class: " + listed(names) + kHowToReplace,
       plan);
}

}  // namespace

std::string size_in(const kube::Object& set) {
  return claim_in(set).text_at({"spec", "resources", "requests", "storage"});
}

Storage compare_storage(const api::KafkaCluster& cluster, const kube::Object& present) {
  const Result<double> has = api::bytes_of(size_in(present));
  const Result<double> wants = api::bytes_of(cluster.storage.size);
  if (!has || !wants || *has == *wants) return Storage::as_wanted;
  return *wants > *has ? Storage::grows : Storage::would_shrink;
}

void plan_storage(const api::KafkaCluster& given, const kube::Object& set, const ClusterObserved& observed,
                  Plan& plan) {
  const kube::Object* const present = find_owned(observed, set.key());
  if (present == nullptr || given.storage.type != api::StorageType::persistent_claim) return;
  api::KafkaCluster cluster = given;
  warn_of_class(cluster, observed, plan);
  // A step of growth begins with the claims that have volumes. They record its time, which delays the next step.
  cluster.storage.size = volume_size(given, observed);
  if (replace_pending(cluster, set, *present, observed, plan)) return;
  cluster.storage.size = next_volume_size(given, observed, plan);
  const Storage storage = compare_storage(cluster, *present);
  if (storage == Storage::would_shrink) {
    warn("CannotShrinkStorage",
         "spec.storage.size is " + cluster.storage.size + ", but volumes cannot shrink. They keep their size of " +
             size_in(*present) + kHowToReplace,
         plan);
  }
  const Result<double> wants = api::bytes_of(cluster.storage.size);
  bool all_have_grown = true;
  const std::string id = cluster_id_of(cluster, observed);
  for (const ClaimFacts& claim : observed.claims) {
    const bool has_left = claim.ordinal >= set.number_at({"spec", "replicas"});
    // Unused claims of this cluster also grow, because their brokers may come back. Those of earlier clusters do not.
    if (has_left && claim.cluster_id != id) continue;
    const Result<double> has = api::bytes_of(claim.size);
    if (!wants || !has || *has >= *wants) continue;
    all_have_grown = false;
    if (!claim.is_pending) plan.steps.emplace_back(GrowClaim{claim.name, cluster.storage.size, observed.now_ms});
  }
  // If the cluster id was corrected, the template would mark claims of new brokers with the old id.
  const std::string marked = claim_in(*present).annotation(desired::kClusterIdAnnotation);
  const bool has_other_id = !marked.empty() && marked != id && storage != Storage::would_shrink;
  if (all_have_grown && (storage == Storage::grows || has_other_id))
    replace_set(cluster, set, *present, observed, plan);
}

}  // namespace millrace::plan
