#include "operator/desired/console.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/security.h"
#include "operator/kube/kinds.h"
#include "operator/kube/text_hash.h"

namespace millrace::desired {
namespace {

// `made` may have labels and annotations of the user.
kube::Object console_object(const api::KafkaCluster& cluster, const char* kind, Json made) {
  Json metadata = owned_metadata(cluster, console_name(cluster));
  metadata["labels"][std::string(kComponentLabel)] = std::string(kConsole);
  metadata["labels"]["app.kubernetes.io/component"] = std::string(kConsole);
  metadata["annotations"][std::string(kSettings)] = kube::text_hash(made.dump());
  made["metadata"] = merged(made["metadata"], metadata);
  made["apiVersion"] = std::string(kube::find_kind(kind)->api_version);
  made["kind"] = kind;
  return kube::Object(std::move(made));
}

Json console_service(const api::KafkaCluster& cluster) {
  Json made{{"spec", {{"type", "ClusterIP"}, {"ports", Json::array({service_port("https", kConsolePort, "https")})}}}};
  if (const auto& given = cluster.console->merged_over.service) made = merged(std::move(made), given->json());
  return merged(std::move(made), {{"spec", {{"selector", console_selector(cluster)}}}});
}

// Kubernetes lets the operator grant only rights that it has itself.
Json console_role(const std::set<std::string>& denied_kinds) {
  Json role = Json::parse(R"({"rules": [
    {"apiGroups": ["millrace.dev"], "resources": ["kafkaclusters", "kafkatopics", "kafkausers"], "verbs": ["get", "list"]},
    {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]},
    {"apiGroups": ["events.k8s.io"], "resources": ["events"], "verbs": ["get", "list"]}]})");
  for (const char* const kind : kConsoleOptionalKinds) {
    if (!denied_kinds.contains(kind))
      role["rules"][0]["resources"].push_back(std::string(kube::find_kind(kind)->plural));
  }
  return role;
}

Json console_binding(const api::KafkaCluster& cluster) {
  const Json account{{"kind", "ServiceAccount"}, {"name", console_name(cluster)}, {"namespace", cluster.name_space}};
  return {{"roleRef", {{"apiGroup", "rbac.authorization.k8s.io"}, {"kind", "Role"}, {"name", console_name(cluster)}}},
          {"subjects", Json::array({account})}};
}

// Logins are in the memory of one pod. With Recreate, a restriction such as readOnly holds even if no new pod starts.
Json console_deployment(const api::KafkaCluster& cluster, const Defaults& defaults, const SecretData& files) {
  return {{"spec",
           {{"replicas", 1},
            {"revisionHistoryLimit", 1},
            {"strategy", {{"type", "Recreate"}}},
            {"selector", {{"matchLabels", console_selector(cluster)}}},
            {"template", console_pod(cluster, defaults, files)}}}};
}

}  // namespace

std::string console_url(const api::KafkaCluster& cluster) {
  return "https://" + console_name(cluster) + "." + cluster.name_space + ".svc:" + std::to_string(kConsolePort);
}

Result<api::ListenerSpec> console_listener(const api::KafkaCluster& cluster) {
  const std::string& named = cluster.console->listener;
  const auto rank = [](const api::ListenerSpec& one) {
    return std::pair(api::find_type(one.authentication, api::kByPassword) != nullptr, one.tls);
  };
  const api::ListenerSpec* best = nullptr;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (!named.empty() && listener.name != named) continue;
    if (listener.type != "internal" || !security_protocol(listener).starts_with("SASL_")) continue;
    if (best == nullptr || rank(listener) > rank(*best)) best = &listener;
  }
  if (best != nullptr) return *best;
  return Error{Errc::invalid_config,
               "the console checks logins through a listener of type internal with the authentication scram-sha-512, "
               "oauth or service-account; " +
                   (named.empty() ? "add one to spec.listeners"
                                  : "spec.console.listener names " + named + ", which is no such listener")};
}

std::vector<std::string> console_hosts(const api::KafkaCluster& cluster) {
  const std::string service = console_name(cluster) + "." + cluster.name_space;
  std::vector<std::string> hosts{console_name(cluster), service, service + ".svc", service + ".svc.cluster.local"};
  hosts.insert(hosts.end(), cluster.console->hosts.begin(), cluster.console->hosts.end());
  return hosts;
}

std::vector<kube::Object> console_objects(const api::KafkaCluster& cluster, const Defaults& defaults,
                                          const SecretData& files, const std::set<std::string>& denied_kinds) {
  return {console_object(cluster, "Service", console_service(cluster)),
          console_object(cluster, "Secret", secret(Json::object(), files).json()),
          console_object(cluster, "ServiceAccount", Json::object()),
          console_object(cluster, "Role", console_role(denied_kinds)),
          console_object(cluster, "RoleBinding", console_binding(cluster)),
          console_object(cluster, "Deployment", console_deployment(cluster, defaults, files))};
}

}  // namespace millrace::desired
