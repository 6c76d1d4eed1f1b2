#include "operator/plan/access/cluster_security.h"

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "broker/base/host_port.h"
#include "operator/desired/external.h"
#include "operator/desired/made.h"
#include "operator/desired/names.h"
#include "operator/desired/routes.h"
#include "operator/plan/access/cluster_addresses.h"
#include "operator/plan/cluster_objects.h"

namespace millrace::plan {
namespace {

using desired::BrokerTls;

// The stage of TLS between brokers that the cluster has reached; nothing for a new cluster.
std::optional<BrokerTls> present_broker_tls(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (const auto* set = find_stateful_set(cluster, observed)) {
    return desired::broker_tls_of(set->text_at({"spec", "template", "metadata", "annotations", desired::kBrokerTls}));
  }
  // A pod that is being deleted may belong to an earlier cluster of this name.
  for (const PodFacts& pod : observed.pods) {
    if (!pod.is_deleting) return desired::broker_tls_of(pod.broker_tls);
  }
  const auto* map = find_config_map(cluster, observed);
  return map == nullptr ? std::nullopt : std::optional(desired::broker_tls_of(desired::made_broker_tls(*map)));
}

}  // namespace

BrokerTls broker_tls_stage(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const std::optional<BrokerTls> known = present_broker_tls(cluster, observed);
  const bool by_default = known ? known != BrokerTls::disabled : observed.supports_tls;
  const BrokerTls goal =
      desired::is_secure(cluster) || cluster.broker_tls.value_or(by_default) ? BrokerTls::require : BrokerTls::disabled;
  if (!known) return goal;
  const BrokerTls present = *known;
  const int next = static_cast<int>(present) + (goal > present) - (goal < present);
  const bool is_near_all = std::all_of(observed.pods.begin(), observed.pods.end(), [&](const PodFacts& pod) {
    return std::abs(static_cast<int>(desired::broker_tls_of(pod.broker_tls)) - next) <= 1;
  });
  return is_near_all ? static_cast<BrokerTls>(next) : present;
}

bool supports_tls(const api::KafkaCluster& cluster, const desired::Defaults& defaults) {
  std::string image = cluster.image.empty() ? defaults.image : cluster.image;
  if (const auto& pod = cluster.merged_over.pod) {
    for (const kube::Json& container : pod->json().value("/spec/containers"_json_pointer, kube::Json::array())) {
      const kube::Object named(container);
      if (named.text_at({"name"}) == desired::kContainer && named.has({"image"})) image = named.text_at({"image"});
    }
  }
  return !defaults.is_local && !defaults.is_image_foreign && image == defaults.image;
}

bool waits_for_keys(const kube::ObjectKey& key, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (!observed.awaits_keys) return false;
  if (key.kind != "Service")
    return key.kind == "NetworkPolicy" || std::ranges::count(desired::kRouteKinds, key.kind) > 0;
  const bool is_internal = key.name == desired::headless_service_name(cluster.name) ||
                           key.name == desired::bootstrap_service_name(cluster.name);
  return !is_internal || find_owned(observed, key) != nullptr;
}

void follow_security(const ClusterObserved& observed, api::KafkaCluster& followed) {
  const BrokerTls stage = broker_tls_stage(followed, observed);
  if (followed.object.annotation(desired::kBrokerTls) != desired::to_string(stage)) {
    followed.object = annotated(followed.object, desired::kBrokerTls, desired::to_string(stage));
  }
  if (stage == BrokerTls::disabled || !desired::is_secure(followed)) return;
  followed.listeners.push_back({.name = std::string(desired::kOperatorListener),
                                .port = desired::kOperatorPort,
                                .type = "internal",
                                .tls = true});
}

void add_security_faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults,
                         std::vector<SpecFault>& faults) {
  const auto refuse = [&](std::string words) { faults.push_back({"NotSupported", std::move(words)}); };
  const auto authorizer = cluster.config.find("authorizer.class.name");
  if (authorizer != cluster.config.end() && !authorizer->second.empty()) {
    refuse("spec.config sets authorizer.class.name: set spec.authorization instead");
  }
  if (defaults.is_local && cluster.broker_tls == true) refuse("the local backend has no TLS: remove spec.brokerTls");
  if (const std::string dropped = desired::dropped_security_setting(cluster); !dropped.empty()) {
    refuse("command or args in spec.template.pod drop the brokers' settings for security, such as " + dropped +
           ": remove them, and use spec.config or env instead");
  }
  if (!desired::is_secure(cluster)) return;
  if (cluster.broker_tls == false) {
    refuse("TLS, authentication and authorization need TLS between brokers: remove spec.brokerTls");
  }
  if (defaults.is_local) refuse("the local backend has no TLS, authentication or authorization: remove them");
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.port != desired::kOperatorPort) continue;
    refuse("listener " + listener.name + " has port " + std::to_string(listener.port) +
           ", which a secure cluster reserves for the operator: choose another port");
  }
}

std::map<std::string, std::set<std::string>> external_hosts(const api::KafkaCluster& followed,
                                                            const ClusterObserved& observed,
                                                            const desired::Defaults& defaults) {
  std::map<std::string, std::set<std::string>> by_listener;
  const desired::Addresses addresses = client_addresses(followed, observed, defaults);
  for (const api::ListenerSpec& listener : followed.listeners) {
    if (!listener.tls || !desired::is_external(listener, defaults)) continue;
    std::set<std::string>& hosts = by_listener[listener.name];
    const std::string bootstrap = external_bootstrap(followed, listener, observed);
    if (const auto first = parse_host_port(bootstrap.substr(0, bootstrap.find(',')))) hosts.insert(first->host);
    for (int32_t i = 0; i < followed.replicas; ++i) {
      const auto address = addresses.find(desired::external_service_name(followed, listener, i));
      const PodFacts* const pod = observed.find_pod(i);
      if (address == addresses.end()) continue;
      hosts.insert(address->second.host.empty() && pod != nullptr ? pod->host_ip : address->second.host);
    }
    hosts.erase("");
  }
  return by_listener;
}

}  // namespace millrace::plan
