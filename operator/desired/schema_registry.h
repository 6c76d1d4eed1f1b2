#pragma once

#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/kube/object.h"

// What spec.schemaRegistry adds to a cluster.
namespace millrace::desired {

inline constexpr std::string_view kRegistryPortName = "schema-registry";  // no listener of users has a hyphen

// It is not CLUSTER-schema-registry, because a registry that users ran before often has that name.
inline std::string registry_service_name(std::string_view cluster) { return std::string(cluster) + "-kafka-schemas"; }
inline std::string registry_host(const api::KafkaCluster& cluster) {
  return registry_service_name(cluster.name) + "." + cluster.name_space + ".svc";
}

// The listener whose TLS, logins and peers apply to the registry: the one that the specification names if it exists,
// or else the best-protected one. Null if the registry is off.
const api::ListenerSpec* registry_listener(const api::KafkaCluster& cluster);

// Adds the port and the arguments to a pod template, unless the registry is off.
void add_schema_registry(const api::KafkaCluster& cluster, kube::Json& pod);
bool has_schema_registry(const kube::Object& pod);

// Only for a cluster whose registry is on.
kube::Object registry_service(const api::KafkaCluster& cluster);

}  // namespace millrace::desired
