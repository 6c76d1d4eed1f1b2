#include "operator/desired/console.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"
#include "operator/api/typed.h"
#include "operator/desired/console_files.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/pod_parts.h"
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

Json console_network_policy(const api::KafkaCluster& cluster) {
  Json from = Json::array(), rules = Json::array();
  for (const api::NetworkPeer& peer : *cluster.console->network_policy_peers) from.push_back(api::to_json(peer));
  const Json port{{"port", kConsolePort}, {"protocol", "TCP"}};
  // A rule without peers would admit everybody.
  if (!from.empty()) rules.push_back({{"from", std::move(from)}, {"ports", Json::array({port})}});
  return {{"spec",
           {{"podSelector", {{"matchLabels", console_selector(cluster)}}},
            {"policyTypes", Json::array({"Ingress"})},
            {"ingress", std::move(rules)}}}};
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

std::vector<std::string> console_arguments(const api::KafkaCluster& cluster, const SecretData& files) {
  std::vector<std::string> words{"console", "--login"};
  const auto add = [&](const char* option, const std::string& text) { words.insert(words.end(), {option, text}); };
  add("--listen", "0.0.0.0:" + std::to_string(kConsolePort));
  add("--tls-certificate", console_path(kConsoleChain));
  add("--tls-key", console_path(kConsoleKey));
  add("--command-config", console_path(kConsoleClient));
  add("--in-cluster", cluster.name_space + "/" + cluster.name);
  for (const std::string& host : console_hosts(cluster)) add("--allow-host", host);
  if (cluster.console->read_only) words.emplace_back("--read-only");
  if (cluster.console->schema_registry) add("--schema-registry", cluster.console->schema_registry->url);
  if (files.contains(kConsoleRegistry)) add("--schema-registry-config", console_path(kConsoleRegistry));
  return words;
}

// The console refuses the pod's address as a host.
Json console_probe(int period_seconds, int failures) {
  const Json host{{"name", "Host"}, {"value", "localhost"}};
  Json probe = http_probe("/healthz", "https", period_seconds, failures);
  probe["httpGet"].update({{"scheme", "HTTPS"}, {"httpHeaders", Json::array({host})}});
  return probe;
}

Json console_container(const api::KafkaCluster& cluster, const Defaults& defaults, const SecretData& files) {
  Json made = Json::parse(R"({
    "command": ["millrace"],
    "resources": {"requests": {"cpu": "50m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}},
    "terminationMessagePolicy": "FallbackToLogsOnError",
    "securityContext": {"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]}}})");
  made["name"] = std::string(kConsole);
  made["image"] = cluster.image.empty() ? defaults.image : cluster.image;
  made["args"] = console_arguments(cluster, files);
  made["ports"].push_back(container_port("https", kConsolePort));
  made["readinessProbe"] = console_probe(5, 6);
  made["livenessProbe"] = console_probe(20, 6);
  if (cluster.console->resources) made["resources"] = cluster.object.json()["spec"]["console"]["resources"];
  return made;
}

// Takes what a pod needs to find a node and its image. The rest of the brokers' template may have their credentials.
void place_like_brokers(const kube::Object& brokers, Json& spec) {
  if (!brokers.has({"spec"})) return;
  const Json& given = brokers.json()["spec"];
  for (const char* field : {"imagePullSecrets", "nodeSelector", "tolerations"}) {
    if (given.contains(field)) spec = merged(spec, {{field, given[field]}});
  }
  if (brokers.has({"spec", "affinity", "nodeAffinity"}))
    spec["affinity"]["nodeAffinity"] = given["affinity"]["nodeAffinity"];
  if (!given.contains("containers")) return;
  for (const Json& each : given["containers"]) {
    if (each.value("name", "") != kContainer) continue;
    for (const char* field : {"image", "imagePullPolicy"}) {
      if (each.contains(field)) spec["containers"][0][field] = each[field];
    }
  }
}

}  // namespace

std::string console_url(const api::KafkaCluster& cluster) {
  return "https://" + console_host(cluster) + ":" + std::to_string(kConsolePort);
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
  std::vector<kube::Object> made{console_object(cluster, "Service", console_service(cluster)),
                                 console_object(cluster, "Secret", secret(Json::object(), files).json()),
                                 console_object(cluster, "ServiceAccount", Json::object()),
                                 console_object(cluster, "Role", console_role(denied_kinds)),
                                 console_object(cluster, "RoleBinding", console_binding(cluster)),
                                 console_object(cluster, "Deployment", console_deployment(cluster, defaults, files))};
  if (cluster.console->network_policy_peers)
    made.insert(made.begin() + 1, console_object(cluster, "NetworkPolicy", console_network_policy(cluster)));
  return made;
}

Json console_pod(const api::KafkaCluster& cluster, const Defaults& defaults, const SecretData& files) {
  Json pod = Json::parse(R"({
    "metadata": {"labels": {"app.kubernetes.io/name": "millrace-console", "app.kubernetes.io/component": "console"}},
    "spec": {"enableServiceLinks": false, "terminationGracePeriodSeconds": 10,
             "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}}}})");
  Json& spec = pod["spec"];
  spec["serviceAccountName"] = console_name(cluster);
  spec["containers"].push_back(console_container(cluster, defaults, files));
  if (!defaults.assigns_ids) spec["securityContext"].update({{"runAsUser", 10001}, {"runAsGroup", 10001}});
  for (const std::string& name : defaults.image_pull_secrets) spec["imagePullSecrets"].push_back({{"name", name}});
  if (cluster.merged_over.pod) place_like_brokers(*cluster.merged_over.pod, spec);
  mount({{"name", "millrace-console"}, {"secret", {{"secretName", console_name(cluster)}}}}, kConsoleDirectory, pod);
  if (const auto& given = cluster.console->merged_over.pod) pod = merged(std::move(pod), given->json());

  // No template can make the pod pass for a broker, or hide it from its Deployment.
  Json labels = console_selector(cluster);
  labels[std::string(kComponentLabel)] = std::string(kConsole);
  // The console reads its files only when it starts.
  const std::string all = pod.dump() + secret(Json::object(), files).to_text();
  const Json annotations{{std::string(kTemplateHash), to_hex(tls::digest(tls::Hash::sha256, all)).substr(0, 16)}};
  return merged(std::move(pod), {{"metadata", {{"labels", labels}, {"annotations", annotations}}}});
}

}  // namespace millrace::desired
