#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"
#include "operator/desired/console.h"
#include "operator/desired/console_files.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/pod_parts.h"

namespace millrace::desired {
namespace {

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
