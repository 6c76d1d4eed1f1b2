#pragma once

#include <string>

#include "operator/connect/workers/blueprint.h"
#include "operator/connect/workers/rest_keys.h"

namespace millrace::kafka_connect {

struct WorkerTemplate {
  kube::Object pod;  // a PodTemplateSpec
  std::string hash;  // of the template and the files
  // The keys that the pod mounts from the workers' Secret. Each begins with `hash`, so that a worker that restarts in
  // an older pod does not get a change that is still on trial.
  desired::SecretData files;
};

// Pure.
WorkerTemplate worker_template(const Blueprint& blueprint, const RestKeys& keys);
// The labels of all objects of a KafkaConnect, and those that select its pods.
kube::Labels worker_labels(const api::KafkaConnect& connect);
inline kube::Labels worker_selector(const api::KafkaConnect& connect) {
  return {{std::string(kConnectLabel), connect.name}};
}

}  // namespace millrace::kafka_connect
