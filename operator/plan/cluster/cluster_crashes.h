#pragma once

#include <optional>

#include "operator/api/kafka_cluster_status.h"
#include "operator/plan/cluster_plan.h"

// Keeps the crashes of brokers visible after the brokers are back.
namespace millrace::plan {

// The broker's last crash. The status keeps it when the pod is replaced.
std::optional<api::CrashStatus> last_crash(const api::KafkaCluster& cluster, const PodFacts& pod);

// Adds an event for each crash that the status does not have yet, and a warning about those of the last hour.
void tell_of_crashes(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan);

}  // namespace millrace::plan
