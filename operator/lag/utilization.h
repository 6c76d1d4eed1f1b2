#pragma once

#include <chrono>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "operator/kube/object.h"

namespace millrace::lag {

// The name both in the operator's /metrics and in the external metrics API.
inline constexpr std::string_view kUtilizationMetric = "millrace_cluster_utilization_ratio";
// The operator renews the status every 30 seconds.
inline constexpr std::chrono::seconds kUtilizationAgeMax{90};

// The average usage of the busiest resource of a KafkaCluster's brokers, from its status; 1 is their full capacity.
// Error: io if the usage is unknown or stale, so that no autoscaler acts on it.
Result<double> utilization_of(const kube::Object& cluster, Timestamp now);

}  // namespace millrace::lag
