#include "operator/desired/schema_registry.h"

#include <array>
#include <nlohmann/json.hpp>

#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/pod_parts.h"
#include "operator/desired/security.h"

namespace millrace::desired {

const api::ListenerSpec* registry_listener(const api::KafkaCluster& cluster) {
  if (!cluster.schema_registry) return nullptr;
  const auto rank = [&](const api::ListenerSpec& one) {
    return std::array{one.name == cluster.schema_registry->listener, !one.authentication.empty(), one.tls,
                      one.type == "internal", one.network_policy_peers.has_value()};
  };
  const api::ListenerSpec* best = nullptr;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.name != kOperatorListener && (best == nullptr || rank(*best) < rank(listener))) best = &listener;
  }
  return best;
}

// These settings are arguments, so that they always match the listeners of the same pod.
void add_schema_registry(const api::KafkaCluster& cluster, Json& pod) {
  const api::ListenerSpec* const listener = registry_listener(cluster);
  if (listener == nullptr) return;
  const std::string name(kRegistryPortName), variable = "PORT_" + variable_part(name);
  const uint16_t port = cluster.schema_registry->port;
  Json& broker = pod["spec"]["containers"][0];
  broker["env"].push_back({{"name", variable}, {"value", std::to_string(port)}});
  broker["ports"].push_back(container_port(name, port));
  set_property("millrace.schemas.listener", "$(LISTEN_HOST):$(" + variable + ")", pod);
  set_property("millrace.schemas.security.listener", variable_part(listener->name), pod);
}

bool has_schema_registry(const kube::Object& pod) { return has_port(pod, kRegistryPortName); }

// The target port is a name, so the Service skips the brokers that a rolling restart has not reached yet.
kube::Object registry_service(const api::KafkaCluster& cluster) {
  const Json port =
      service_port("tcp-" + std::string(kRegistryPortName), cluster.schema_registry->port, kRegistryPortName);
  const Json spec{{"type", "ClusterIP"}, {"selector", selector(cluster.name)}, {"ports", Json::array({port})}};
  return kube::Object(owned_object(cluster, "Service", registry_service_name(cluster.name), spec));
}

}  // namespace millrace::desired
