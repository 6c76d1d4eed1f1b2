#include "operator/plan/cluster/cluster_object_storage.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/objects/objects_config.h"
#include "operator/desired/object_storage.h"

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
  if (failing.size() > 1) problem += "; the check fails on brokers " + join(failing, ", ");
  if (!failing.empty()) return {type, ConditionStatus::no, "CheckFailed", problem};
  if (outdated > 0) {
    return {type, ConditionStatus::unknown, "RestartPending", "not all brokers have restarted with the current spec"};
  }
  if (passed == 0 || unchecked > 0) {
    return {type, ConditionStatus::unknown, "NotChecked", "not all brokers have checked the bucket yet"};
  }
  return {type, ConditionStatus::yes, "CheckPassed", "all running brokers can write, read, list and delete objects"};
}

bool is_in_status(const Condition& condition, const kube::Object& cluster) {
  const kube::Json* const written = cluster.condition(condition.type);
  return written != nullptr && written->value("message", "") == condition.message;
}

}  // namespace

void add_object_storage_faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults,
                               std::vector<SpecFault>& faults) {
  for (const auto& [name, value] : cluster.config) {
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
                      "the local backend has no Secrets or service accounts: in spec.objectStorage, set "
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

bool has_object_storage_news(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (!cluster.object_storage) return false;
  const std::string hash = cluster.object.text_at({"status", "rollout", "revision"});
  return !is_in_status(object_storage_condition(hash, observed), cluster.object);
}

}  // namespace millrace::plan
