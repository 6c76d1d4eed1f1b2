#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/network_peer.h"
#include "operator/api/security.h"

// The types for spec.listeners of a KafkaCluster; see kafka_cluster.h.
namespace millrace::api {

// A number or a text in manifests.
struct IntOrString {
  std::string text;  // "": absent
};

// The Services through which clients outside Kubernetes reach the brokers. The fields with the names of Kubernetes'
// ServiceSpec have the meaning that they have there.
struct ListenerService {
  std::map<std::string, std::string> annotations;  // for_broker() reads the values, also those of labels and node_port
  std::map<std::string, std::string> labels;
  std::string load_balancer_class;
  std::vector<std::string> load_balancer_source_ranges;
  std::string external_traffic_policy;
  std::optional<bool> allocate_load_balancer_node_ports;
  IntOrString node_port;
  bool external_dns = false;  // "externalDNS"; external DNS makes records for the advertised hosts
};

// The address of each broker that clients are told. What is absent comes from the broker's Service.
struct AdvertisedAddress {
  std::string host;  // for_broker() reads `host` and `port`
  IntOrString port;
  std::string node_address;  // the type of address in a Node's status
};

// One address for the first connection of clients, which then learn the addresses of the brokers.
struct ListenerBootstrap {
  std::string host;
  std::optional<int32_t> port;
  std::optional<int32_t> node_port;
  std::map<std::string, std::string> annotations;
};

struct ListenerIngress {
  std::string class_name;
  std::map<std::string, std::string> annotations;
};

struct GatewayRef {
  std::string name;
  std::string name_space;
  std::string section_name;
};

struct ListenerTlsRoute {
  std::vector<GatewayRef> parent_refs;
};

struct ListenerSpec {
  std::string name;
  uint16_t port = 0;
  std::string type;
  bool tls = false;
  ListenerService service;
  AdvertisedAddress advertised;
  std::optional<ListenerBootstrap> bootstrap;
  ListenerCertificate certificate;
  std::vector<ListenerAuthentication> authentication;  // empty: all clients are User:ANONYMOUS
  std::optional<ListenerIngress> ingress{};
  std::optional<ListenerTlsRoute> tls_route{};
  std::optional<std::vector<NetworkPeer>> network_policy_peers{};  // none: everybody may connect

  // The port that clients are told if neither the specification nor Kubernetes assigns one.
  uint16_t usual_port() const { return ingress || tls_route ? 443 : port; }
};

// The Service of a listener's bootstrap address. It is there for types nodeport and loadbalancer.
inline std::string external_bootstrap_name(std::string_view cluster, std::string_view listener) {
  return std::string(cluster).append("-kafka-").append(listener).append("-bootstrap");
}

// A text of these settings for one broker: {id} stands for the broker's id, and {id+9100} for the sum. Other braces
// stay as they are, because annotations can have JSON.
std::string for_broker(std::string_view text, int32_t id);
// Whether the text differs between brokers.
bool names_broker(std::string_view text);

}  // namespace millrace::api
