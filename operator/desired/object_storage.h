#pragma once

#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"

// What spec.objectStorage means for the brokers' pods.
namespace millrace::desired {

// Why brokers would refuse these settings, with the names of the fields; "" if they would not.
std::string object_storage_fault(const api::ObjectStorage& storage);

// Whether a property is set by spec.objectStorage, and therefore not in spec.config.
bool is_object_storage_property(std::string_view name);

// Adds arguments, variables and volumes to a pod template, if the cluster has a bucket.
void add_object_storage(const api::KafkaCluster& cluster, kube::Json& pod);

}  // namespace millrace::desired
