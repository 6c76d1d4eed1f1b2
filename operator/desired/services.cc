
#include <nlohmann/json.hpp>

#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/kube/text_hash.h"

namespace millrace::desired {

namespace {

Json listener_ports(const api::KafkaCluster& cluster) {
  Json ports = Json::array();
  for (const api::ListenerSpec& listener : cluster.listeners) {
    ports.push_back(service_port("tcp-" + listener.name, listener.port, listener.name));
  }
  return ports;
}

// The rules of Kubernetes' ValidateService().
void leave_out_fields_of_other_types(Json& spec) {
  const std::string type = spec.value("type", "ClusterIP");
  const bool is_balanced = type == "LoadBalancer";
  const bool has_node_ports = is_balanced || type == "NodePort";
  if (!is_balanced) {
    for (const char* field : {"loadBalancerClass", "loadBalancerSourceRanges", "allocateLoadBalancerNodePorts"}) {
      spec.erase(field);
    }
  }
  if (!is_balanced || spec.value("externalTrafficPolicy", "") != "Local") spec.erase("healthCheckNodePort");
  if (has_node_ports) return;
  if (!spec.contains("externalIPs")) spec.erase("externalTrafficPolicy");
  for (Json& port : spec["ports"]) port.erase("nodePort");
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
  return kube::Object(with_service_template(cluster, std::move(made), nullptr));
}

Json with_service_template(const api::KafkaCluster& cluster, Json service, const Json& over) {
  if (cluster.merged_over.service) service = merged(std::move(service), cluster.merged_over.service->json());
  if (over.is_object()) service = merged(std::move(service), over);
  leave_out_fields_of_other_types(service["spec"]);
  service["metadata"]["annotations"][std::string(kSettings)] = kube::text_hash(service.dump());
  return service;
}

}  // namespace millrace::desired
