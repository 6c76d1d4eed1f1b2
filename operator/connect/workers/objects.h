#pragma once

#include <string>
#include <vector>

#include "operator/connect/group.h"

// The objects that a KafkaConnect owns. Pure.
namespace millrace::kafka_connect {

// The key of the ConfigMap that has the WorkersRecord.
inline constexpr const char* kWorkersRecordKey = "rollout.json";

// Those that do not depend on the revision: the Service, and on Kubernetes the ServiceAccount and the policies.
std::vector<kube::Object> companions_of_workers(const api::KafkaConnect& connect, const desired::Defaults& defaults);
kube::Object workers_config_map(const api::KafkaConnect& connect, const std::string& record);
kube::Object workers_secret(const api::KafkaConnect& connect, const desired::SecretData& data);
kube::Object workers_stateful_set(const api::KafkaConnect& connect, const kube::Json& pod, int32_t replicas);

// Whether the operator may change the object. That includes one that has the label of `connect` and no owner, as after
// a restore.
bool belongs_to_workers(const kube::Object& object, const api::KafkaConnect& connect);

}  // namespace millrace::kafka_connect
