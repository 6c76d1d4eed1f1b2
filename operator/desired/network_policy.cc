#include <nlohmann/json.hpp>

#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/security.h"

namespace millrace::desired {

// Clients and Prometheus may connect from anywhere. Only brokers and the operator may reach the RPC port, which gives
// full control over the cluster.
kube::Object network_policy(const api::KafkaCluster& cluster, const Defaults& defaults) {
  const auto port = [](const auto& number_or_name) { return Json{{"port", number_or_name}, {"protocol", "TCP"}}; };
  Json open = Json::array({port(std::string(kHttpPortName))});
  Json closed = Json::array({port(std::string(kRpcPortName))});
  for (const api::ListenerSpec& listener : cluster.listeners) {
    (listener.name == kOperatorListener ? closed : open).push_back(port(listener.name));
  }
  const Json brokers{{"podSelector", {{"matchLabels", selector(cluster.name)}}}};
  // Kubernetes gives each namespace a label with its name. Only the operator's own namespace counts: users of others
  // could label their pods like it.
  const Json operators{{"namespaceSelector", {{"matchLabels", {{"kubernetes.io/metadata.name", defaults.name_space}}}}},
                       {"podSelector", {{"matchLabels", {{"app.kubernetes.io/name", "millrace-operator"}}}}}};
  return kube::Object(Json{
      {"apiVersion", "networking.k8s.io/v1"},
      {"kind", "NetworkPolicy"},
      {"metadata", owned_metadata(cluster, stateful_set_name(cluster.name), cluster.network_policy.labels)},
      {"spec",
       {{"podSelector", {{"matchLabels", selector(cluster.name)}}},
        {"policyTypes", Json::array({"Ingress"})},
        {"ingress", Json::array({{{"ports", std::move(open)}},
                                 {{"from", Json::array({brokers, operators})}, {"ports", std::move(closed)}}})}}}});
}

}  // namespace millrace::desired
