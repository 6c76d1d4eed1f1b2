#pragma once

#include <string_view>
#include <vector>

#include "operator/plan/cluster_plan.h"

// Validates spec.objectStorage, and reports the results of the brokers' checks of the bucket.
namespace millrace::plan {

inline constexpr std::string_view kObjectStorageReady = "ObjectStorageReady";

void add_object_storage_faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults,
                               std::vector<SpecFault>& faults);

// Adds the condition, and a warning if it is false. `hash` is that of the wanted pod template.
void tell_of_object_storage(const api::KafkaCluster& cluster, const std::string& hash, const ClusterObserved& observed,
                            Plan& plan);

// Whether the condition would differ from the one in the status.
bool has_object_storage_news(const api::KafkaCluster& cluster, const ClusterObserved& observed);

}  // namespace millrace::plan
