#include "operator/plan/bucket/cluster_object_storage.h"

#include <algorithm>

#include "broker/base/strings.h"
#include "broker/objects/objects_config.h"
#include "operator/desired/object_storage.h"
#include "operator/desired/recovery.h"

namespace millrace::plan {
namespace {

// A broker in an outdated pod may have checked another bucket. Its failure still counts, but its success does not.
Condition object_storage_condition(const std::string& hash, const ClusterObserved& observed) {
  const std::string type(kObjectStorageReady);
  const KafkaFacts& kafka = observed.kafka;
  if (!kafka.is_certain()) return {type, ConditionStatus::unknown, "NoReport", "the brokers' reports are unavailable"};
  std::string problem;
  std::vector<std::string> failing;
  size_t passed = 0, unchecked = 0, outdated = 0;
  for (const PodFacts& pod : observed.pods) {
    const metadata::BrokerReport* const broker = kafka.find(pod.ordinal);
    if (broker == nullptr || broker->fenced) continue;
    const std::optional<std::string>& result = broker->load.object_store_problem;
    if (result && !result->empty()) {
      if (failing.empty()) problem = name_of(broker->id) + " " + *result;
      failing.push_back(std::to_string(pod.ordinal));
    } else if (pod.is_outdated(hash)) {
      ++outdated;
    } else {
      ++(result ? passed : unchecked);
    }
  }
  if (failing.size() > 1) problem += "; brokers " + join(failing, ", ") + " report problems";
  if (!failing.empty()) return {type, ConditionStatus::no, "CheckFailed", problem};
  if (outdated > 0) {
    return {type, ConditionStatus::unknown, "RestartPending", "not all brokers have restarted with the current spec"};
  }
  if (passed == 0 || unchecked > 0) {
    return {type, ConditionStatus::unknown, "NotChecked", "not all brokers have checked the bucket yet"};
  }
  return {type, ConditionStatus::yes, "CheckPassed", "all running brokers can write, read, list and delete objects"};
}

// "" without a bucket. The endpoint is not a part of it, because a store can change its address and keep its objects.
std::string wanted_location(const api::KafkaCluster& cluster) {
  if (!cluster.object_storage) return "";
  const std::string prefix(trim(cluster.object_storage->prefix, "/"));
  return "s3://" + cluster.object_storage->bucket + (prefix.empty() ? "" : "/" + prefix);
}

// Because of the generation, an annotation that is left in place does not apply to a later use of the same location.
std::string confirmation_for(const api::ObjectStorageStatus& used) {
  return used.location + "@" + std::to_string(used.since_generation);
}

// The location in the status, unless the user has changed it and confirmed that.
std::optional<api::ObjectStorageStatus> protected_location(const api::KafkaCluster& cluster) {
  api::ObjectStorageStatus used{cluster.object.text_at({"status", "objectStorage", "location"}),
                                cluster.object.number_at({"status", "objectStorage", "sinceGeneration"})};
  const bool is_confirmed = cluster.object.annotation(kLeaveObjectStorage) == confirmation_for(used);
  if (used.location.empty() || (is_confirmed && used.location != wanted_location(cluster))) return std::nullopt;
  return used;
}

void add_location_fault(const api::KafkaCluster& cluster, std::vector<SpecFault>& faults) {
  const std::optional<api::ObjectStorageStatus> used = protected_location(cluster);
  const std::string wanted = wanted_location(cluster);
  if (!used || used->location == wanted) return;
  faults.push_back(
      {"ObjectStorageInUse",
       "spec.objectStorage " + (wanted.empty() ? "was removed" : "names " + wanted) + ", but the brokers have used " +
           used->location +
           ", and the records of tiered topics there would become unreadable. Restore the previous spec.objectStorage. "
           "If no topic needs those objects, confirm the change instead: set annotation " +
           std::string(kLeaveObjectStorage) + " of the KafkaCluster to " + confirmation_for(*used)});
}

}  // namespace

void add_object_storage_faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults,
                               std::vector<SpecFault>& faults) {
  add_location_fault(cluster, faults);
  for (const auto& [name, value] : cluster.config) {
    if (const std::string field = desired::recovery_field_of(name); !field.empty()) {
      faults.push_back(
          {"NotSupported", ("spec.config sets " + name).append(": use ").append(field).append(" instead")});
    }
    // Manifests that were written for Apache Kafka may turn tiered storage off.
    const bool is_off =
        !cluster.object_storage && name == objects::kEnable.name && !equal_ignoring_case(trim(value), "true");
    if (!desired::is_object_storage_property(name) || is_off) continue;
    faults.push_back({"NotSupported", "spec.config sets " + name + ": use spec.objectStorage instead"});
  }
  if (!cluster.object_storage) return;
  const api::ObjectStorage& storage = *cluster.object_storage;
  if (std::string fault = desired::object_storage_fault(storage); !fault.empty()) {
    faults.push_back({"InvalidSpec", std::move(fault)});
  }
  if (defaults.is_local && (storage.credentials.type != "environment" || storage.ca_secret_ref)) {
    faults.push_back({"NotSupported",
                      "local brokers get no Secrets or service accounts: in spec.objectStorage, set "
                      "credentials.type to environment, and remove caSecretRef"});
  }
}

void tell_of_object_storage(const api::KafkaCluster& cluster, const std::string& hash, const ClusterObserved& observed,
                            Plan& plan) {
  if (!cluster.object_storage) return;
  const Condition condition = object_storage_condition(hash, observed);
  if (condition.status == ConditionStatus::no) warn("ObjectStorageUnusable", condition.message, plan);
  plan.conditions.push_back(condition);
}

std::optional<api::ObjectStorageStatus> object_storage_status(const api::KafkaCluster& cluster, const std::string& hash,
                                                              const ClusterObserved& observed) {
  if (auto used = protected_location(cluster)) return used;
  if (!cluster.object_storage || !observed.kafka.is_certain()) return std::nullopt;
  // One broker is enough, because it uploads whether or not the others can. Until a pod is ready, the report may be
  // that of its predecessor.
  const bool is_used = std::any_of(observed.pods.begin(), observed.pods.end(), [&](const PodFacts& pod) {
    const metadata::BrokerReport* const broker = observed.kafka.find(pod.ordinal);
    return pod.is_ready && pod.template_hash == hash && broker != nullptr && !broker->fenced &&
           broker->load.object_store_problem == "";
  });
  if (!is_used) return std::nullopt;
  return api::ObjectStorageStatus{wanted_location(cluster), cluster.object.generation()};
}

bool has_object_storage_news(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (!cluster.object_storage) return false;
  const std::string hash = cluster.object.text_at({"status", "rollout", "revision"});
  return cluster.object.condition_text(kObjectStorageReady, "message") !=
         object_storage_condition(hash, observed).message;
}

}  // namespace millrace::plan
