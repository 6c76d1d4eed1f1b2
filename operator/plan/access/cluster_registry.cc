#include "operator/plan/access/cluster_registry.h"

#include "broker/base/host_port.h"
#include "operator/desired/names.h"
#include "operator/desired/schema_registry.h"
#include "operator/desired/security.h"

namespace millrace::plan {

void add_registry_faults(const api::KafkaCluster& cluster, std::vector<SpecFault>& faults) {
  const api::ListenerSpec* const chosen = desired::registry_listener(cluster);
  if (chosen == nullptr) return;
  const auto& [named, port] = *cluster.schema_registry;
  if (!named.empty() && chosen->name != named) {
    faults.push_back({"InvalidSpec", "spec.schemaRegistry.listener is " + named + ", but no listener has that name"});
  }
  bool is_taken = port == desired::kRpcPort || port == desired::kHttpPort || port == desired::kOperatorPort;
  for (const api::ListenerSpec& listener : cluster.listeners) is_taken = is_taken || listener.port == port;
  if (!is_taken) return;
  faults.push_back({"InvalidSpec", "port " + std::to_string(port) +
                                       " is used by a listener or reserved for the brokers: set "
                                       "spec.schemaRegistry.port to another one"});
}

std::optional<api::SchemaRegistryStatus> registry_status(const api::KafkaCluster& cluster,
                                                         const std::vector<PodFacts>& pods) {
  const api::ListenerSpec* const listener = desired::registry_listener(cluster);
  if (listener == nullptr) return std::nullopt;
  std::string address;
  for (const PodFacts& pod : pods) {
    const auto local = pod.local_ports.find(std::string(desired::kRegistryPortName));
    if (local != pod.local_ports.end()) {
      address = "127.0.0.1:" + std::to_string(local->second);
      break;
    }
    if (pod.has_schema_registry) address = host_port(desired::registry_host(cluster), cluster.schema_registry->port);
  }
  if (address.empty()) return std::nullopt;
  return api::SchemaRegistryStatus{(listener->tls ? "https://" : "http://") + address, listener->name};
}

}  // namespace millrace::plan
