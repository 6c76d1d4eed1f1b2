#include "operator/desired/external.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "broker/base/host_port.h"
#include "operator/api/yaml_json.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"

namespace millrace::desired {

namespace {

constexpr std::string_view kNodePort = "nodeport";
constexpr std::string_view kLoadBalancer = "loadbalancer";

// External DNS has read the second one since its release 0.22.
constexpr std::array<const char*, 2> kHostnamesForDns{"external-dns.alpha.kubernetes.io/hostname",
                                                      "external-dns.kubernetes.io/hostname"};

using Texts = std::map<std::string, std::string>;

// What differs between the Services of a listener.
struct Settings {
  Texts annotations;
  Texts labels;
  std::string node_port;  // "": any
  std::string host;       // for external DNS
};

Settings of_broker(const api::ListenerSpec& listener, int32_t ordinal) {
  const api::ListenerService& given = listener.service;
  Settings result{.annotations = given.annotations,
                  .labels = given.labels,
                  .node_port = api::for_broker(given.node_port.text, ordinal),
                  .host = api::for_broker(listener.advertised.host, ordinal)};
  for (Texts* const texts : {&result.annotations, &result.labels}) {
    for (auto& [name, text] : *texts) text = api::for_broker(text, ordinal);
  }
  return result;
}

Settings of_bootstrap(const api::ListenerSpec& listener) {
  const api::ListenerBootstrap& given = *listener.bootstrap;
  Settings result{.annotations = given.annotations,
                  .labels = listener.service.labels,
                  .node_port = given.node_port ? std::to_string(*given.node_port) : "",
                  .host = given.host};
  result.annotations.insert(listener.service.annotations.begin(), listener.service.annotations.end());
  for (Texts* const texts : {&result.annotations, &result.labels}) {
    std::erase_if(*texts, [](const auto& one) { return api::names_broker(one.second); });
  }
  return result;
}

// The listener's settings as a part of a Service, to be merged over it.
Json part_of_service(const api::ListenerSpec& listener, Settings settings) {
  const api::ListenerService& given = listener.service;
  if (given.external_dns && !settings.host.empty()) {
    for (const char* name : kHostnamesForDns) settings.annotations.emplace(name, settings.host);
  }
  Json spec = Json::object();
  if (!given.load_balancer_class.empty()) spec["loadBalancerClass"] = given.load_balancer_class;
  if (!given.load_balancer_source_ranges.empty()) spec["loadBalancerSourceRanges"] = given.load_balancer_source_ranges;
  if (!given.external_traffic_policy.empty()) spec["externalTrafficPolicy"] = given.external_traffic_policy;
  if (given.allocate_load_balancer_node_ports) {
    spec["allocateLoadBalancerNodePorts"] = *given.allocate_load_balancer_node_ports;
  }
  if (!settings.node_port.empty()) {
    spec["ports"] = Json::array({{{"name", "tcp-" + listener.name}, {"nodePort", std::stoi(settings.node_port)}}});
  }
  return {{"metadata", {{"annotations", settings.annotations}, {"labels", settings.labels}}},
          {"spec", std::move(spec)}};
}

kube::Object service(const api::KafkaCluster& cluster, const api::ListenerSpec& listener, const std::string& name,
                     Json spec, Settings settings, const AssignedByName& assigned) {
  spec["type"] = listener.type == kNodePort       ? "NodePort"
                 : listener.type == kLoadBalancer ? "LoadBalancer"
                                                  : "ClusterIP";
  spec["ports"] = Json::array({service_port("tcp-" + listener.name, listener.port, listener.name)});
  Json made = with_service_template(cluster, owned_object(cluster, "Service", name, std::move(spec)),
                                    part_of_service(listener, std::move(settings)));
  const auto found = assigned.find(name);
  if (found == assigned.end()) return kube::Object(std::move(made));
  Json& wanted = made["spec"];
  Json& port = wanted["ports"][0];
  if (wanted["type"] == "NodePort" && found->second.node_port != 0 && !port.contains("nodePort")) {
    port["nodePort"] = found->second.node_port;
  }
  if (wanted["type"] == "LoadBalancer" && found->second.balancer_class) {
    wanted.erase("loadBalancerClass");
    if (!found->second.balancer_class->empty()) wanted["loadBalancerClass"] = *found->second.balancer_class;
  }
  return kube::Object(std::move(made));
}

// The Service of one broker. It also routes to a broker that is not ready, because no other broker can replace it.
kube::Object broker_service(const api::KafkaCluster& cluster, const api::ListenerSpec& listener, int32_t ordinal,
                            const AssignedByName& assigned) {
  Json labels = selector(cluster.name);
  labels["statefulset.kubernetes.io/pod-name"] = pod_name(cluster.name, ordinal);
  Json spec{{"selector", std::move(labels)}, {"publishNotReadyAddresses", true}};
  if (listener.type == kNodePort) spec["externalTrafficPolicy"] = "Local";  // clients connect to the node of the broker
  return service(cluster, listener, external_service_name(cluster, listener, ordinal), std::move(spec),
                 of_broker(listener, ordinal), assigned);
}

}  // namespace

bool is_external(const api::ListenerSpec& listener, const Defaults& defaults) {
  return !defaults.is_local && listener.type != "internal";
}

bool has_external(const api::KafkaCluster& cluster, const Defaults& defaults) {
  return std::any_of(cluster.listeners.begin(), cluster.listeners.end(),
                     [&](const api::ListenerSpec& listener) { return is_external(listener, defaults); });
}

std::string external_service_name(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                                  int32_t ordinal) {
  return stateful_set_name(cluster.name) + "-" + listener.name + "-" + std::to_string(ordinal);
}

std::vector<kube::Object> external_services(const api::KafkaCluster& cluster, const Defaults& defaults,
                                            const AssignedByName& assigned) {
  std::vector<kube::Object> result;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    for (int32_t i = 0; is_external(listener, defaults) && i < cluster.replicas; ++i) {
      result.push_back(broker_service(cluster, listener, i, assigned));
    }
  }
  return result;
}

std::vector<kube::Object> external_bootstrap_services(const api::KafkaCluster& cluster, const Defaults& defaults,
                                                      const AssignedByName& assigned) {
  std::vector<kube::Object> result;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    // bootstrap_service() has the ports of all listeners. Proxies in the cluster connect to it.
    if (!is_external(listener, defaults) || !listener.bootstrap || listener.type == "clusterip") continue;
    result.push_back(service(cluster, listener, api::external_bootstrap_name(cluster.name, listener.name),
                             {{"selector", selector(cluster.name)}}, of_bootstrap(listener), assigned));
  }
  return result;
}

Assigned assigned_to(const kube::Object& service) {
  const std::string type = service.text_at({"spec", "type"});
  Assigned result;
  if (type == "NodePort") result.node_port = service.json().value("/spec/ports/0/nodePort"_json_pointer, uint16_t{0});
  if (type == "LoadBalancer") result.balancer_class = service.text_at({"spec", "loadBalancerClass"});
  return result;
}

std::optional<Address> address_of(const kube::Object& service) {
  const Json& spec = service.json().value("spec", Json::object());
  if (!spec.contains("ports") || !spec["ports"].is_array() || spec["ports"].empty()) return std::nullopt;
  const Json& port = spec["ports"][0];
  if (spec.value("type", "") == "NodePort") {
    const auto number = port.value("nodePort", uint16_t{0});
    return number == 0 ? std::nullopt : std::optional(Address{"", number});
  }
  if (spec.value("type", "") == "ClusterIP") {
    return Address{service.name() + "." + service.name_space() + ".svc", port.value("port", uint16_t{0})};
  }
  const Json ingress = service.json().value("/status/loadBalancer/ingress"_json_pointer, Json::array());
  if (ingress.empty()) return std::nullopt;
  const std::string host = ingress[0].value("hostname", ingress[0].value("ip", ""));
  return host.empty() ? std::nullopt : std::optional(Address{host, port.value("port", uint16_t{0})});
}

std::optional<Address> address_for_clients(const api::ListenerSpec& listener, int32_t ordinal,
                                           const kube::Object* service) {
  const api::AdvertisedAddress& told = listener.advertised;
  const std::optional<Address> assigned = service == nullptr ? std::nullopt : address_of(*service);
  if (!assigned && told.host.empty()) return std::nullopt;
  Address result = assigned.value_or(Address{});
  if (!told.host.empty()) {
    result.host = api::for_broker(told.host, ordinal);
    if (listener.type != kNodePort) result.port = listener.usual_port();
  }
  if (!told.port.text.empty()) {
    result.port = static_cast<uint16_t>(std::stoi(api::for_broker(told.port.text, ordinal)));
  }
  return result.port == 0 ? std::nullopt : std::optional(result);
}

std::string advertised_file(const std::string& ordinal) { return "advertised-" + ordinal + ".yaml"; }

std::optional<std::string> advertised_before(const api::KafkaCluster& cluster, const kube::Object* config_map,
                                             int32_t ordinal) {
  if (config_map == nullptr) return std::nullopt;
  std::string file = config_map->text_at({"data", advertised_file(std::to_string(ordinal))});
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (file.find(variable_part(listener.name) + "://") == std::string::npos) return std::nullopt;
  }
  return file;
}

std::string advertised_yaml(const api::KafkaCluster& cluster, const Addresses& addresses, int32_t ordinal) {
  std::string listeners;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    const std::string name = variable_part(listener.name);
    listeners.append(listeners.empty() ? "" : ",").append(name).append("://");
    const auto found = addresses.find(external_service_name(cluster, listener, ordinal));
    if (found == addresses.end()) {
      listeners.append("${env:ADVERTISED_HOST}:${env:PORT_").append(name).append("}");
    } else {
      const Address& address = found->second;
      // The variable has no brackets around an IPv6 address, and brokers need none.
      listeners.append(address.host.empty() ? "${env:HOST_IP}:" + std::to_string(address.port)
                                            : host_port(address.host, address.port));
    }
  }
  return api::to_yaml(Json{{"advertised.listeners", listeners}});
}

}  // namespace millrace::desired
