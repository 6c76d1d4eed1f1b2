#pragma once

#include <string>
#include <vector>

#include "operator/plan/cluster_plan.h"

// What a specification asks for in vain.
namespace millrace::plan {

// The properties in spec.config that need more brokers than the cluster has, such as "min.insync.replicas = 2". "" if
// there are none.
std::string more_than_brokers(const api::KafkaCluster& cluster);
// The properties in spec.config that Kafka has and Millrace accepts without any effect.
std::vector<std::string> properties_without_meaning(const api::KafkaCluster& cluster,
                                                    const desired::Defaults& defaults);

}  // namespace millrace::plan
