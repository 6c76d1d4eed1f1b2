#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/plan.h"

// Restarts that wait for a maintenance window (spec.maintenanceWindows).
namespace millrace::plan {

// When the next window begins. None if there are no windows, or if one is open.
std::optional<int64_t> next_window(const std::vector<api::MaintenanceWindow>& windows, int64_t now_ms);

class PostponedRestarts {
 public:
  // `wanted_hash`: of the pod template that the specification produces. Postponed are restarts of brokers that serve,
  // with three exceptions: the user asked for the restart by annotation, it belongs to the recovery of lost volumes, or
  // new topics get another number of replicas, because the number of brokers has changed.
  PostponedRestarts(const api::KafkaCluster& cluster, std::string_view wanted_hash, const ClusterObserved& observed);

  // The observed state in which pods with a postponed restart are marked, so that all other work goes on.
  const ClusterObserved& seen_as() const { return seen_as_ ? *seen_as_ : observed_; }
  // Adds what the restarts wait for. Changes `progressing` if the cluster is at rest otherwise.
  void tell(Plan& plan, Condition& progressing) const;

 private:
  const ClusterObserved& observed_;
  std::optional<ClusterObserved> seen_as_;  // none: no restart is postponed
  std::string object_;
  std::string words_;
};

}  // namespace millrace::plan
