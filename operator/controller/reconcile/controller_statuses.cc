#include "operator/controller/reconcile/controller_statuses.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/plan/cluster_plan.h"

namespace millrace::controller {
namespace {

std::vector<ResourceCondition> conditions_of(const kube::Object& resource) {
  std::vector<ResourceCondition> all{{std::string(plan::kReady), "Unknown", "NotReconciled"}};
  if (!resource.has({"status", "conditions"})) return all;
  for (const kube::Json& json : resource.json()["status"]["conditions"]) {
    if (!json.is_object()) continue;
    const kube::Object one(json);
    ResourceCondition condition{one.text_at({"type"}), one.text_at({"status"}), one.text_at({"reason"})};
    const auto same = std::find_if(all.begin(), all.end(),
                                   [&](const ResourceCondition& other) { return other.type == condition.type; });
    if (same != all.end()) {
      *same = std::move(condition);
    } else if (all.size() < ResourceStatuses::kConditionsMax) {
      all.push_back(std::move(condition));
    }
  }
  return all;
}

}  // namespace

void ResourceStatuses::note(const kube::Object& resource) {
  const kube::ObjectKey key = resource.key();
  std::vector<ResourceCondition> conditions = conditions_of(resource);
  const MutexLock lock(mutex_);
  conditions_.insert_or_assign(key, std::move(conditions));
  if (key.kind == "KafkaCluster") clusters_.insert_or_assign(key, resource);
}

void ResourceStatuses::forget(const kube::ObjectKey& key) {
  const MutexLock lock(mutex_);
  conditions_.erase(key);
  clusters_.erase(key);
}

std::vector<kube::ObjectKey> ResourceStatuses::keys(std::string_view kind, std::string_view name_space) const {
  std::vector<kube::ObjectKey> found;
  const MutexLock lock(mutex_);
  for (const auto& [key, conditions] : conditions_) {
    if (key.kind == kind && (name_space.empty() || key.name_space == name_space)) found.push_back(key);
  }
  return found;
}

StatusSummary ResourceStatuses::summary(size_t resources_max) const {
  StatusSummary result{.counts = {{"KafkaCluster", {}},
                                  {"KafkaTopic", {}},
                                  {"KafkaUser", {}},
                                  {"KafkaGroup", {}},
                                  {"KafkaMirror", {}},
                                  {"KafkaSchema", {}},
                                  {"KafkaConnect", {}},
                                  {"KafkaConnector", {}}}};
  const MutexLock lock(mutex_);
  for (const bool is_ready : {false, true}) {
    for (const auto& [key, conditions] : conditions_) {
      if ((conditions.front().status == "True") != is_ready) continue;
      StatusSummary::Counts& counts = result.counts[key.kind];
      ++(is_ready ? counts.ready : counts.not_ready);
      if (counts.ready + counts.not_ready > resources_max) {
        ++counts.omitted;
        continue;
      }
      result.resources.push_back({key, conditions});
      if (key.kind == "KafkaCluster") result.clusters.push_back(clusters_.at(key));
    }
  }
  return result;
}

}  // namespace millrace::controller
