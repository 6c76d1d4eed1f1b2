#include "operator/desired/routes.h"

#include <nlohmann/json.hpp>
#include <optional>

#include "operator/desired/external.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"

namespace millrace::desired {
namespace {

struct Route {
  std::string name;
  std::string host;
  std::string service;
  std::optional<int32_t> broker;  // none: the bootstrap address
};

kube::Object ingress(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                     const api::ListenerIngress& given, const Route& route) {
  Json made = owned_object(cluster, "Ingress", route.name, nullptr);
  Json& annotations = made["metadata"]["annotations"];
  annotations["nginx.ingress.kubernetes.io/ssl-passthrough"] = "true";
  annotations["haproxy.org/ssl-passthrough"] = "true";
  for (const auto& [name, text] : given.annotations) {
    if (route.broker || !api::names_broker(text)) annotations[name] = api::for_broker(text, route.broker.value_or(0));
  }
  if (!route.broker && listener.bootstrap) annotations.update(Json(listener.bootstrap->annotations));
  const Json backend{{"service", {{"name", route.service}, {"port", {{"number", listener.port}}}}}};
  const Json path{{"path", "/"}, {"pathType", "Prefix"}, {"backend", backend}};
  const Json rule{{"host", route.host}, {"http", {{"paths", Json::array({path})}}}};
  made["spec"]["rules"] = Json::array({rule});
  if (!given.class_name.empty()) made["spec"]["ingressClassName"] = given.class_name;
  return kube::Object(std::move(made));
}

kube::Object tls_route(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                       const api::ListenerTlsRoute& given, const Route& route) {
  Json parents = Json::array();
  for (const api::GatewayRef& gateway : given.parent_refs) {
    Json parent{{"name", gateway.name}};
    if (!gateway.name_space.empty()) parent["namespace"] = gateway.name_space;
    if (!gateway.section_name.empty()) parent["sectionName"] = gateway.section_name;
    parents.push_back(std::move(parent));
  }
  const Json backend{{"name", route.service}, {"port", listener.port}};
  const Json rule{{"backendRefs", Json::array({backend})}};
  const Json spec{{"parentRefs", parents}, {"hostnames", Json::array({route.host})}, {"rules", Json::array({rule})}};
  return kube::Object(owned_object(cluster, "TLSRoute", route.name, spec));
}

}  // namespace

std::set<std::string> route_kinds(const api::KafkaCluster& cluster) {
  std::set<std::string> kinds;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.ingress) kinds.insert("Ingress");
    if (listener.tls_route) kinds.insert("TLSRoute");
  }
  return kinds;
}

std::vector<kube::Object> routes(const api::KafkaCluster& cluster) {
  std::vector<kube::Object> result;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    const auto add = [&](const Route& route) {
      if (listener.ingress) result.push_back(ingress(cluster, listener, *listener.ingress, route));
      if (listener.tls_route) result.push_back(tls_route(cluster, listener, *listener.tls_route, route));
    };
    if (listener.bootstrap && !listener.bootstrap->host.empty()) {
      add({api::external_bootstrap_name(cluster.name, listener.name), listener.bootstrap->host,
           bootstrap_service_name(cluster.name), std::nullopt});
    }
    for (int32_t id = 0; id < cluster.replicas; ++id) {
      const std::string name = external_service_name(cluster, listener, id);
      add({name, api::for_broker(listener.advertised.host, id), name, id});
    }
  }
  return result;
}

}  // namespace millrace::desired
