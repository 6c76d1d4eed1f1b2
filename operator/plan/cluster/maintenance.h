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

// Marks the pods whose restart waits for a window, so that all other work goes on, and returns what they wait for.
// `wanted_hash`: of the pod template that the specification produces. Postponed are restarts of brokers that serve,
// with three exceptions: the user asked for the restart by annotation, it belongs to the recovery of lost volumes, or
// new topics get another number of replicas, because the number of brokers has changed.
std::optional<Block> postpone_restarts(const api::KafkaCluster& cluster, std::string_view wanted_hash,
                                       ClusterObserved& observed);

}  // namespace millrace::plan
