#include <nlohmann/json.hpp>

#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/service_template.h"

namespace millrace::desired {

namespace {

Json listener_ports(const api::KafkaCluster& cluster) {
  Json ports = Json::array();
  for (const api::ListenerSpec& listener : cluster.listeners) {
    ports.push_back(service_port("tcp-" + listener.name, listener.port, listener.name));
  }
  return ports;
}

}  // namespace

// Gives each broker a DNS name, also before it is ready, because brokers find each other by these names.
kube::Object headless_service(const api::KafkaCluster& cluster) {
  Json ports = listener_ports(cluster);
  ports.push_back(service_port("tcp-" + std::string(kRpcPortName), kRpcPort, kRpcPortName));
  ports.push_back(service_port(std::string(kHttpPortName), kHttpPort, kHttpPortName));
  const Json spec{{"selector", selector(cluster.name)},
                  {"ports", ports},
                  {"clusterIP", "None"},
                  {"publishNotReadyAddresses", true}};
  return kube::Object(owned_object(cluster, "Service", headless_service_name(cluster.name), spec));
}

kube::Object bootstrap_service(const api::KafkaCluster& cluster) {
  const Json spec{{"selector", selector(cluster.name)}, {"ports", listener_ports(cluster)}, {"type", "ClusterIP"}};
  Json made = owned_object(cluster, "Service", bootstrap_service_name(cluster.name), spec);
  return kube::Object(with_service_template(cluster, std::move(made)));
}

}  // namespace millrace::desired
