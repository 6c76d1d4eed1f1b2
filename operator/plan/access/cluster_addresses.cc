#include "operator/plan/access/cluster_addresses.h"

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>

#include "broker/base/host_port.h"
#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "operator/desired/external.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_objects.h"

namespace millrace::plan {

namespace {

constexpr size_t kBootstrapBrokersMax = 3;  // a client that reaches one of them learns the addresses of all

const kube::Object* find_service(const api::KafkaCluster& cluster, const std::string& name,
                                 const ClusterObserved& observed) {
  return find_owned(observed, {"Service", cluster.name_space, name});
}

// The address of the pod's node that the listener asks for; "" if there is none.
std::string node_address(const api::ListenerSpec& listener, const PodFacts& pod) {
  const auto found = pod.node_addresses.find(listener.advertised.node_address);
  return found == pod.node_addresses.end() ? "" : found->second;
}

// Without a host, the pod takes the address of its node from its environment.
std::optional<desired::Address> address_of_broker(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                                                  int32_t ordinal, const ClusterObserved& observed) {
  const kube::Object* const service =
      find_service(cluster, desired::external_service_name(cluster, listener, ordinal), observed);
  std::optional<desired::Address> address = desired::address_for_clients(listener, ordinal, service);
  const PodFacts* const pod = observed.find_pod(ordinal);
  if (address && address->host.empty() && pod != nullptr) address->host = node_address(listener, *pod);
  return address;
}

void add(const std::string& host, uint16_t port, std::string& list) {
  if (!host.empty()) list += (list.empty() ? "" : ",") + host_port(host, port);
}

std::span<const PodFacts> bootstrap_pods(const ClusterObserved& observed) {
  return std::span(observed.pods).first(std::min(kBootstrapBrokersMax, observed.pods.size()));
}

std::string bootstrap_of_brokers(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                                 const ClusterObserved& observed) {
  std::string result;
  for (const PodFacts& pod : bootstrap_pods(observed)) {
    const auto address = address_of_broker(cluster, listener, pod.ordinal, observed);
    if (address) add(address->host.empty() ? pod.host_ip : address->host, address->port, result);
  }
  return result;
}

// The address of the Service for the listener's bootstrap address.
std::optional<desired::Address> bootstrap_address(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                                                  const ClusterObserved& observed) {
  if (listener.type == "clusterip") return desired::Address{desired::bootstrap_host(cluster), listener.port};
  const std::string name = api::external_bootstrap_name(cluster.name, listener.name);
  const kube::Object* const service = find_service(cluster, name, observed);
  return service == nullptr ? std::nullopt : desired::address_of(*service);
}

// The port of the first address in a list; 0 if there is none.
uint16_t first_port(std::string_view list) {
  list = list.substr(0, list.find(','));
  list.remove_prefix(list.rfind(':') + 1);
  return leading_number<uint16_t>(list).value_or(0);
}

// Whether Kubernetes has refused the node port of this Service, for example because another Service has taken it.
bool is_port_refused(const api::KafkaCluster& cluster, const std::string& service) {
  const std::string told = cluster.object.json().value("/status/rollout/blockedBy"_json_pointer, kube::Json()).dump();
  return told.find(service) != std::string::npos && told.find("nodePort") != std::string::npos;
}

// Gives deleted Services the node ports that clients know. With new ports, clients would never find the cluster again.
void recall_node_ports(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                       const ClusterObserved& observed, desired::AssignedByName& assigned) {
  const auto recall = [&](const std::string& service, std::string_view addresses) {
    if (!assigned.contains(service) && !is_port_refused(cluster, service))
      assigned[service].node_port = first_port(addresses);
  };
  const kube::Object* const map = find_config_map(cluster, observed);
  for (int32_t i = 0; listener.advertised.port.text.empty() && i < cluster.replicas; ++i) {
    std::string file = desired::advertised_before(cluster, map, i).value_or("");
    std::replace_if(
        file.begin(), file.end(), [](char c) { return c == ' ' || c == '"' || c == '\''; }, ',');
    const size_t at = file.find("," + desired::variable_part(listener.name) + "://");
    if (at != std::string::npos) recall(desired::external_service_name(cluster, listener, i), file.substr(at + 1));
  }
  if (!listener.bootstrap || listener.bootstrap->port) return;
  for (const kube::Json& told : cluster.object.json().value("/status/listeners"_json_pointer, kube::Json::array())) {
    const std::string addresses = told.value("bootstrapServers", "");
    // Before a listener has a bootstrap Service, the status shows the ports of its brokers.
    const auto has_it = [&](const auto& one) { return one.second.node_port == first_port(addresses); };
    if (told.value("name", "") != listener.name || std::any_of(assigned.begin(), assigned.end(), has_it)) continue;
    recall(api::external_bootstrap_name(cluster.name, listener.name), addresses);
  }
}

// The Services of the external listeners as they would be if Kubernetes had assigned nothing.
std::vector<kube::Object> listener_services(const api::KafkaCluster& cluster, const desired::Defaults& defaults) {
  std::vector<kube::Object> all = desired::external_services(cluster, defaults, {});
  std::ranges::copy(desired::external_bootstrap_services(cluster, defaults, {}), std::back_inserter(all));
  return all;
}

void warn_of_classes(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                     const desired::Defaults& defaults, Plan& plan) {
  std::vector<std::string> kept;
  for (const kube::Object& service : listener_services(cluster, defaults)) {
    const kube::Object* const there = find_service(cluster, service.name(), observed);
    if (there == nullptr || service.text_at({"spec", "type"}) != "LoadBalancer") continue;
    const std::optional<std::string> has = desired::assigned_to(*there).balancer_class;
    if (has && *has != service.text_at({"spec", "loadBalancerClass"})) kept.push_back(service.name());
  }
  if (kept.empty()) return;
  warn("CannotChangeLoadBalancerClass",
       "these Services keep their load balancers, because Kubernetes cannot change the class of an existing Service: " +
           join(kept, ", ") + ". Delete them one at a time, and the operator creates each with the new class",
       plan);
}

void warn_of_nodes(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.advertised.node_address.empty()) continue;
    std::vector<std::string> without;
    for (const PodFacts& pod : observed.pods) {
      const bool is_told = std::find(without.begin(), without.end(), pod.node) != without.end();
      if (!pod.node.empty() && !is_told && node_address(listener, pod).empty()) without.push_back(pod.node);
    }
    if (without.empty()) continue;
    warn("NoNodeAddress",
         "listener " + listener.name + " tells clients another address of these nodes, because the operator finds no " +
             listener.advertised.node_address + " in their status: " + join(without, ", "),
         plan);
  }
}

}  // namespace

desired::Addresses client_addresses(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                                    const desired::Defaults& defaults) {
  desired::Addresses result;
  if (observed.awaits_keys) return result;  // the brokers keep those that they have
  for (const api::ListenerSpec& listener : cluster.listeners) {
    for (int32_t i = 0; desired::is_external(listener, defaults) && i < cluster.replicas; ++i) {
      const auto address = address_of_broker(cluster, listener, i, observed);
      if (address) result.emplace(desired::external_service_name(cluster, listener, i), *address);
    }
  }
  return result;
}

desired::AssignedByName assigned_services(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                                          const desired::Defaults& defaults) {
  desired::AssignedByName result;
  for (const kube::Object& service : listener_services(cluster, defaults)) {
    const kube::Object* const there = find_service(cluster, service.name(), observed);
    if (there != nullptr) result.emplace(service.name(), desired::assigned_to(*there));
  }
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.type == "nodeport") recall_node_ports(cluster, listener, observed, result);
  }
  return result;
}

std::string external_bootstrap(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                               const ClusterObserved& observed) {
  if (!listener.bootstrap) return bootstrap_of_brokers(cluster, listener, observed);
  const api::ListenerBootstrap& given = *listener.bootstrap;
  const auto assigned = bootstrap_address(cluster, listener, observed);
  const bool is_on_nodes = listener.type == "nodeport";
  // The port of a load balancer or proxy is known before its address.
  const bool is_routed = listener.ingress || listener.tls_route;
  const uint16_t own_port = assigned && !is_routed ? assigned->port : is_on_nodes ? uint16_t{0} : listener.usual_port();
  const auto port = static_cast<uint16_t>(given.port.value_or(own_port));
  if (port == 0) return "";
  std::string result;
  if (!given.host.empty() || !is_on_nodes) {
    add(given.host.empty() && assigned ? assigned->host : given.host, port, result);
    return result;
  }
  for (const PodFacts& pod : bootstrap_pods(observed)) {
    const std::string host = node_address(listener, pod);
    add(host.empty() ? pod.host_ip : host, port, result);
  }
  return result;
}

void warn_of_addresses(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                       const desired::Defaults& defaults, Plan& plan) {
  if (defaults.is_local) return;
  warn_of_classes(cluster, observed, defaults, plan);
  warn_of_nodes(cluster, observed, plan);
}

}  // namespace millrace::plan
