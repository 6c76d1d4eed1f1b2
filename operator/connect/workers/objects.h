#pragma once

#include <string>
#include <vector>

#include "operator/connect/workers/blueprint.h"
#include "operator/connect/workers/rest_keys.h"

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

struct WorkerTemplate {
  kube::Object pod;  // a PodTemplateSpec
  std::string hash;  // of the template and the files
  // The keys that the pod mounts from the workers' Secret. Each begins with `hash`, so that a worker that restarts in
  // an older pod does not get a change that is still on trial.
  desired::SecretData files;
};

WorkerTemplate worker_template(const Blueprint& blueprint, const RestKeys& keys);
// The labels of all objects of a KafkaConnect, and those that select its pods.
kube::Labels worker_labels(const api::KafkaConnect& connect);
inline kube::Labels worker_selector(const api::KafkaConnect& connect) {
  return {{std::string(kConnectLabel), connect.name}};
}

}  // namespace millrace::kafka_connect
