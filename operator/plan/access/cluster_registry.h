#pragma once

#include <optional>
#include <vector>

#include "operator/api/kafka_cluster_status.h"
#include "operator/plan/cluster_plan.h"

// The checks and the status of spec.schemaRegistry.
namespace millrace::plan {

void add_registry_faults(const api::KafkaCluster& cluster, std::vector<SpecFault>& faults);
std::optional<api::SchemaRegistryStatus> registry_status(const api::KafkaCluster& cluster,
                                                         const std::vector<PodFacts>& pods);

}  // namespace millrace::plan
