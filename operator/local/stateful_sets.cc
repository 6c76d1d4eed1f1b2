#include "operator/local/stateful_sets.h"

#include <map>
#include <nlohmann/json.hpp>
#include <span>

#include "broker/base/bytes.h"
#include "broker/base/crc32c.h"
#include "broker/base/numbers.h"
#include "operator/kube/guarded.h"

namespace millrace::local {

using kube::Json;
using kube::Object;

namespace {

constexpr std::string_view kIndexLabel = "apps.kubernetes.io/pod-index";
constexpr std::string_view kNameLabel = "statefulset.kubernetes.io/pod-name";
constexpr std::string_view kRevisionLabel = "controller-revision-hash";
constexpr int64_t kReplicasMax = 1000;

const Json& member(const Json& object, std::string_view name) {
  static const Json nothing = Json::object();
  const auto found = object.find(name);
  return found == object.end() ? nothing : *found;
}

Json owner_reference(const Object& set) {
  return {{"apiVersion", set.text_at({"apiVersion"})},
          {"kind", set.kind()},
          {"name", set.name()},
          {"uid", set.uid()},
          {"controller", true},
          {"blockOwnerDeletion", true}};
}

int64_t ordinal_of(const Object& set, const Object& pod) {
  const std::string name = pod.name();
  const std::string prefix = set.name() + "-";
  if (!name.starts_with(prefix)) return -1;
  return parse_number<int64_t>(name.substr(prefix.size())).value_or(-1);
}

std::string revision_of(const Object& set) {
  const std::string text = member(member(set.json(), "spec"), "template").dump();
  const uint32_t hash = crc32c(std::as_bytes(std::span(text.data(), text.size())));
  return set.name() + "-" + std::to_string(hash);
}

std::string claim_name(const Json& claim, const Object& set, int64_t ordinal) {
  return member(claim, "metadata").value("name", "") + "-" + set.name() + "-" + std::to_string(ordinal);
}

Object pod_of(const Object& set, int64_t ordinal, const std::string& revision) {
  const Json& spec = member(set.json(), "spec");
  const Json& pattern = member(spec, "template");
  const std::string name = set.name() + "-" + std::to_string(ordinal);
  Json metadata{{"name", name}, {"namespace", set.name_space()}};
  metadata["labels"] = member(member(pattern, "metadata"), "labels");
  metadata["labels"][std::string(kIndexLabel)] = std::to_string(ordinal);
  metadata["labels"][std::string(kNameLabel)] = name;
  metadata["labels"][std::string(kRevisionLabel)] = revision;
  metadata["annotations"] = member(member(pattern, "metadata"), "annotations");
  metadata["ownerReferences"] = Json::array({owner_reference(set)});
  metadata["finalizers"] = Json::array({std::string(kProcessFinalizer)});
  Json pod_spec = member(pattern, "spec");
  pod_spec["hostname"] = name;
  if (spec.contains("serviceName")) pod_spec["subdomain"] = spec["serviceName"];
  for (const Json& claim : member(spec, "volumeClaimTemplates")) {
    pod_spec["volumes"].push_back({{"name", member(claim, "metadata").value("name", "")},
                                   {"persistentVolumeClaim", {{"claimName", claim_name(claim, set, ordinal)}}}});
  }
  return Object(Json{{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"spec", pod_spec}});
}

Object without_owner(const Object& object, const std::string& uid) {
  Json freed = object.json();
  Json& owners = freed["metadata"]["ownerReferences"];
  for (size_t i = owners.size(); i-- > 0;) {
    if (owners[i].value("uid", "") == uid) owners.erase(i);
  }
  if (owners.empty()) freed["metadata"].erase("ownerReferences");
  return Object(std::move(freed));
}

// Returns false while an old claim is being deleted: a pod that used it would lose its data later.
Result<bool> make_claims(kube::Client& client, const Object& set, int64_t ordinal) {
  const Json& spec = member(set.json(), "spec");
  for (const Json& pattern : member(spec, "volumeClaimTemplates")) {
    const std::string name = claim_name(pattern, set, ordinal);
    const Result<Object> present = client.get({"PersistentVolumeClaim", set.name_space(), name});
    if (present && present->is_deleting()) return false;
    const bool goes_with_set =
        member(spec, "persistentVolumeClaimRetentionPolicy").value("whenDeleted", "Retain") == "Delete";
    if (present) {
      if (!goes_with_set && present->is_owned_by(set.uid())) {
        TRY(unless_raced(client.update(without_owner(*present, set.uid()))));
      }
      continue;
    }
    if (present.error().code != Errc::not_found) return present.error();
    Json metadata{{"name", name}, {"namespace", set.name_space()}};
    metadata["labels"] = member(member(pattern, "metadata"), "labels");
    metadata["annotations"] = member(member(pattern, "metadata"), "annotations");
    metadata["finalizers"] = Json::array({std::string(kVolumeFinalizer)});
    if (goes_with_set) metadata["ownerReferences"] = Json::array({owner_reference(set)});
    const Object claim(Json{{"apiVersion", "v1"},
                            {"kind", "PersistentVolumeClaim"},
                            {"metadata", metadata},
                            {"spec", member(pattern, "spec")}});
    TRY(unless_raced(client.create(claim)));
  }
  return true;
}

Status write_set_status(kube::Client& client, const Object& set, const std::vector<Object>& pods,
                        const std::string& revision) {
  int64_t ready = 0;
  int64_t updated = 0;
  for (const Object& pod : pods) {
    if (pod.is_ready() && !pod.is_deleting()) ++ready;
    if (pod.label(kRevisionLabel) == revision) ++updated;
  }
  return unless_raced(client.update_status(set.with_status({{"observedGeneration", set.generation()},
                                                            {"replicas", pods.size()},
                                                            {"readyReplicas", ready},
                                                            {"availableReplicas", ready},
                                                            {"updatedReplicas", updated},
                                                            {"updateRevision", revision}})));
}

Status reconcile_set(kube::Client& client, const Object& set) {
  const int64_t replicas = std::min(set.number_at({"spec", "replicas"}, 1), kReplicasMax);
  const std::string revision = revision_of(set);
  TRY_ASSIGN(const std::vector<Object> all, client.list("Pod", set.name_space(), {}));
  std::map<int64_t, Object> pods;
  for (const Object& pod : all) {
    if (pod.is_owned_by(set.uid()) && ordinal_of(set, pod) >= 0) pods.emplace(ordinal_of(set, pod), pod);
  }
  for (int64_t ordinal = 0; ordinal < replicas; ++ordinal) {
    TRY_ASSIGN(const bool has_claims, make_claims(client, set, ordinal));
    if (has_claims && !pods.contains(ordinal)) TRY(unless_raced(client.create(pod_of(set, ordinal, revision))));
  }
  std::vector<Object> counted;
  for (auto it = pods.rbegin(); it != pods.rend(); ++it) {
    if (it->first >= replicas && !it->second.is_deleting()) {
      TRY(unless_raced(client.remove(it->second.key(), it->second.uid())));
    }
    counted.push_back(it->second);
  }
  return write_set_status(client, set, counted, revision);
}

}  // namespace

Status reconcile_stateful_sets(kube::Client& client) {
  TRY_ASSIGN(const std::vector<Object> sets, client.list("StatefulSet", "", {}));
  Status first = ok();
  for (const Object& set : sets) {
    if (set.is_deleting()) continue;
    Status done = kube::guarded([&] { return reconcile_set(client, set); });
    if (!done && first) first = std::move(done);
  }
  return first;
}

}  // namespace millrace::local
