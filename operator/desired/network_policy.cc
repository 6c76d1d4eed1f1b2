#include <nlohmann/json.hpp>

#include "operator/api/typed.h"
#include "operator/desired/console.h"
#include "operator/desired/desired.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/schema_registry.h"
#include "operator/desired/security.h"

namespace millrace::desired {

// Prometheus may connect from anywhere, and so may clients unless their listener has peers. Only brokers and the
// operator may reach the RPC port, which gives full control over the cluster.
kube::Object network_policy(const api::KafkaCluster& cluster, const Defaults& defaults) {
  const auto port = [](const auto& number_or_name) { return Json{{"port", number_or_name}, {"protocol", "TCP"}}; };
  const Json brokers{{"podSelector", {{"matchLabels", selector(cluster.name)}}}};
  // Kubernetes gives each namespace a label with its name. Only the operator's own namespace counts: users of others
  // could label their pods like it.
  const Json operators{{"namespaceSelector", {{"matchLabels", {{"kubernetes.io/metadata.name", defaults.name_space}}}}},
                       {"podSelector", {{"matchLabels", {{"app.kubernetes.io/name", "millrace-operator"}}}}}};
  const Json own = Json::array({brokers, operators});
  Json rules = Json::array({{{"ports", Json::array({port(std::string(kHttpPortName))})}},
                            {{"from", own}, {"ports", Json::array({port(std::string(kRpcPortName))})}}});
  for (const api::ListenerSpec& listener : cluster.listeners) {
    Json opened = Json::array({port(listener.name)});
    if (&listener == registry_listener(cluster)) opened.push_back(port(std::string(kRegistryPortName)));
    if (!listener.network_policy_peers) {
      for (const Json& one : opened) rules[listener.name == kOperatorListener ? 1 : 0]["ports"].push_back(one);
      continue;
    }
    Json from = own;
    if (cluster.console) from.push_back({{"podSelector", {{"matchLabels", console_selector(cluster)}}}});
    for (const api::NetworkPeer& peer : *listener.network_policy_peers) from.push_back(api::to_json(peer));
    rules.push_back({{"from", std::move(from)}, {"ports", std::move(opened)}});
  }
  Json spec = brokers;
  spec.update({{"policyTypes", Json::array({"Ingress"})}, {"ingress", std::move(rules)}});
  return kube::Object(
      owned_object(cluster, "NetworkPolicy", stateful_set_name(cluster.name), spec, cluster.network_policy.labels));
}

}  // namespace millrace::desired
