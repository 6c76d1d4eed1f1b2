#pragma once

#include <string>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/api/schema.h"

namespace millrace::api {

// The rules that schemas cannot express, the same as x-kubernetes-validations in crds/: rules between fields, and
// fields that must not change from `before` (null for a new object). `after` must be valid by its schema.
std::vector<Problem> rule_problems(const kube::Object& after, const kube::Object* before);

// Checks apiVersion, metadata.name and metadata.namespace by Kubernetes' rules (RFC 1123). For all kinds.
std::vector<Problem> name_problems(const kube::Object& object);

// What is wrong with the settings for clients outside Kubernetes in spec.listeners. `cluster` is the name of the
// KafkaCluster. Only some of these rules are in crds/ as well: CEL cannot compare the ports of all brokers.
std::vector<Problem> listener_problems(const std::string& cluster, const KafkaClusterSpec& spec);

}  // namespace millrace::api
