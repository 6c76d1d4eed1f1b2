#include "operator/connect/workers/objects.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "broker/base/numbers.h"
#include "operator/api/quantity.h"
#include "operator/connect/workers/config_files.h"
#include "operator/connect/workers/plugins.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/pod_parts.h"
#include "operator/desired/user_secret.h"
#include "operator/kube/kinds.h"

namespace millrace::kafka_connect {

using kube::Json;

namespace {

Json metadata_for_workers(const api::KafkaConnect& connect, const std::string& name) {
  return {{"name", name},
          {"namespace", connect.name_space},
          {"labels", worker_labels(connect)},
          {"ownerReferences", desired::owner_references("KafkaConnect", connect)}};
}

kube::Object object_for_workers(const api::KafkaConnect& connect, const char* kind, const char* field,
                                const Json& value) {
  return kube::Object(Json{{"apiVersion", std::string(kube::find_kind(kind)->api_version)},
                           {"kind", kind},
                           {"metadata", metadata_for_workers(connect, workers_name(connect.name))},
                           {field, value}});
}

Json rest_policy(const Json& workers, const desired::Defaults& defaults) {
  Json rule;
  rule["ports"][0] = {{"port", kRestPort}, {"protocol", "TCP"}};
  rule["from"][0]["podSelector"] = workers;
  rule["from"][1]["namespaceSelector"]["matchLabels"]["kubernetes.io/metadata.name"] = defaults.name_space;
  rule["from"][1]["podSelector"]["matchLabels"]["app.kubernetes.io/name"] = "millrace-operator";
  return {{"podSelector", workers}, {"policyTypes", Json::array({"Ingress"})}, {"ingress", Json::array({rule})}};
}

constexpr const char *kDefaultWorkerCpu = "250m", *kDefaultWorkerMemory = "768Mi";
constexpr int kHeapPercent = 60;

// Like Kafka's own script, this leaves out the file connectors, which could read the worker's credentials. Unlike that
// script, it opens no JMX port, needs no log directory, and keeps each option as one argument.
constexpr const char* kStartWorker = R"sh(for jar in /opt/kafka/libs/*.jar; do
  case $jar in */connect-file-*) ;; *) CLASSPATH=${CLASSPATH:+$CLASSPATH:}$jar ;; esac
done
export CLASSPATH
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" "$@")sh";

Json worker_resources(const api::Resources& given) {
  api::Quantities requests = given.requests;
  if (!given.limits.contains("cpu")) requests.emplace("cpu", kDefaultWorkerCpu);
  if (!given.limits.contains("memory")) requests.emplace("memory", kDefaultWorkerMemory);
  Json made = Json::object();
  if (!requests.empty()) made["requests"] = requests;
  if (!given.limits.empty()) made["limits"] = given.limits;
  return made;
}

// Without a limit, Java would size the heap by the memory of the node.
std::string heap_option(const Blueprint& blueprint) {
  const api::Resources& given = blueprint.connect.resources;
  if (blueprint.is_local()) return "-Xmx512m";
  if (given.limits.contains("memory")) return "-XX:MaxRAMPercentage=" + std::to_string(kHeapPercent);
  const std::string request = given.requests.contains("memory") ? given.requests.at("memory") : kDefaultWorkerMemory;
  const double mebibytes = api::bytes_of(request).value_or(0) / (1 << 20) * kHeapPercent / 100;
  return "-Xmx" + std::to_string(static_cast<int64_t>(std::clamp(mebibytes, 256.0, 1e6))) + "m";
}

Json java_arguments(const Blueprint& blueprint) {
  const std::string directory = kWorkerConfigDirectory;
  const std::vector<std::string>& given = blueprint.connect.jvm_options;
  Json all{
      "-XX:+ExitOnOutOfMemoryError", "-Djava.awt.headless=true",
      "-Dsun.net.inetaddr.ttl=5",  // A restarted pod has a new address.
      "-Dlog4j2.configurationFile=" + directory + "/log4j2.xml",
      std::string("-Dorg.apache.kafka.automatic.config.providers=") + kDirectoryProvider + "," + kVariableProvider};
  if (!blueprint.login.service_account.empty()) {
    all.push_back(std::string("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://") + desired::kClientTokenFile);
  }
  const auto sizes_heap = [](const std::string& one) {
    return one.starts_with("-Xmx") || one.starts_with("-Xms") || one.starts_with("-XX:MaxRAM");
  };
  if (std::none_of(given.begin(), given.end(), sizes_heap)) all.push_back(heap_option(blueprint));
  // The optimizing compiler takes almost half of the CPU time of a start, which matters more on a laptop than
  // throughput.
  if (blueprint.is_local()) all.push_back("-XX:TieredStopAtLevel=1");
  for (const std::string& option : given) all.push_back(desired::literal(option));
  if (blueprint.is_local()) all.insert(all.end(), {"-cp", desired::literal(blueprint.settings.kafka_home) + "/libs/*"});
  all.push_back("org.apache.kafka.connect.cli.ConnectDistributed");
  all.push_back(directory + "/worker.properties");
  return all;
}

// The kubelet has no client certificate, and the image need not have an HTTP client.
Json loopback_probe(bool asks_for_health, int period_seconds, int failures) {
  std::string script = "exec 3<>/dev/tcp/127.0.0.1/" + std::to_string(kLoopbackPort);
  if (asks_for_health) {
    script +=
        R"sh(; printf 'GET /health HTTP/1.0\r\n\r\n' >&3; read -r _ code _ <&3; echo "/health: $code"; [ "$code" = 200 ])sh";
  }
  return {{"exec", {{"command", {"bash", "-ec", script}}}},
          {"periodSeconds", period_seconds},
          {"timeoutSeconds", 12},
          {"failureThreshold", failures}};  // /health answers within 10 s
}

void add_container_settings(const Blueprint& blueprint, Json& container) {
  container.update(Json::parse(R"({
    "env": [{"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
            {"name": "HOME", "value": "/tmp"}],
    "workingDir": "/tmp",
    "terminationMessagePolicy": "FallbackToLogsOnError",
    "securityContext": {"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                        "capabilities": {"drop": ["ALL"]}}})"));
  container["command"] = {"bash", "-ec", kStartWorker, "connect"};
  container["env"].push_back(
      {{"name", "ADVERTISED_HOST"}, {"value", "$(POD_NAME)." + workers_domain(blueprint.connect)}});
  container["resources"] = worker_resources(blueprint.connect.resources);
  container["startupProbe"] = loopback_probe(true, 2, 450);
  container["readinessProbe"] = loopback_probe(true, 5, 3);
  container["livenessProbe"] = loopback_probe(false, 20, 3);  // An outage of the brokers must restart no worker.
  // Compression libraries unpack their native code there.
  container["volumeMounts"].push_back({{"name", "tmp"}, {"mountPath", "/tmp"}});
}

void add_kubernetes_settings(const Blueprint& blueprint, Json& pod) {
  const desired::Defaults& defaults = blueprint.settings.defaults;
  Json& spec = pod["spec"];
  add_container_settings(blueprint, spec["containers"][0]);
  spec["volumes"].push_back({{"name", "tmp"}, {"emptyDir", Json::object()}});
  if (blueprint.connect.secrets.empty()) {  // The config provider fails without its directory.
    desired::mount({{"name", "no-secrets"}, {"emptyDir", Json::object()}}, std::string(kSecretsDirectory).c_str(), pod);
  }
  spec["securityContext"] = {{"runAsNonRoot", true}, {"seccompProfile", {{"type", "RuntimeDefault"}}}};
  // The user of Apache's image. Some plugins fail if their user has no name.
  if (!defaults.assigns_ids)
    spec["securityContext"].update({{"runAsUser", 1000}, {"runAsGroup", 1000}, {"fsGroup", 1000}});
  for (const std::string& name : defaults.image_pull_secrets) spec["imagePullSecrets"].push_back({{"name", name}});
  // Unlike a spread constraint, this also works on nodes without a zone.
  for (const char* const key : {"kubernetes.io/hostname", "topology.kubernetes.io/zone"}) {
    const Json term{{"topologyKey", key}, {"labelSelector", {{"matchLabels", worker_selector(blueprint.connect)}}}};
    spec["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"].push_back(
        {{"weight", 50}, {"podAffinityTerm", term}});
  }
  spec["serviceAccountName"] = workers_name(blueprint.connect.name);
  if (!blueprint.login.service_account.empty()) {
    spec["serviceAccountName"] = blueprint.login.service_account;
    const std::string file = desired::kClientTokenFile;
    const size_t slash = file.rfind('/');
    Json volume{{"name", "kafka-token"}};
    volume["projected"]["sources"][0]["serviceAccountToken"] = {{"audience", blueprint.login.audience},
                                                                {"path", file.substr(slash + 1)}};
    desired::mount(std::move(volume), file.substr(0, slash).c_str(), pod);
  }
  add_plugins(blueprint, pod);
}

int64_t worker_grace_seconds(const api::KafkaConnect& connect) {
  const auto given = connect.config.find("task.shutdown.graceful.timeout.ms");
  return 60 + (given == connect.config.end() ? 0 : leading_number<uint32_t>(given->second).value_or(0) / 1000);
}

Json pod_for(const Blueprint& blueprint, const desired::SecretData& files, const std::string& hash) {
  const api::KafkaConnect& connect = blueprint.connect;
  Json container{
      {"name", std::string(kWorkerContainer)}, {"image", connect.image}, {"args", java_arguments(blueprint)}};
  container["ports"].push_back(
      {{"name", std::string(kRestPortName)}, {"containerPort", kRestPort}, {"protocol", "TCP"}});
  if (blueprint.is_local()) {
    container["command"].push_back("java");
    container["readinessProbe"] = {{"httpGet", {{"path", "/health"}, {"port", std::string(kRestPortName)}}},
                                   {"periodSeconds", 2},
                                   {"failureThreshold", 8}};
  }
  Json pod{{"metadata", {{"labels", worker_labels(connect)}}},
           {"spec",
            {{"containers", Json::array({container})},
             {"terminationGracePeriodSeconds", worker_grace_seconds(connect)},
             {"automountServiceAccountToken", false},
             {"enableServiceLinks", false}}}};
  Json own{{"secretName", workers_secret_name(connect)}};
  const std::string prefix = hash + ".";
  for (const auto& [name, content] : files) own["items"].push_back({{"key", prefix + name}, {"path", name}});
  desired::mount({{"name", "config"}, {"secret", own}}, kWorkerConfigDirectory, pod);
  for (size_t i = 0; i < connect.secrets.size(); ++i) {
    const std::string& name = connect.secrets[i].name;
    // It is optional so that a deleted Secret stops only the connectors that use it.
    desired::mount({{"name", "secret-" + std::to_string(i)}, {"secret", {{"secretName", name}, {"optional", true}}}},
                   std::string(kSecretsDirectory).append("/").append(name).c_str(), pod);
  }
  if (!blueprint.is_local()) add_kubernetes_settings(blueprint, pod);
  if (connect.merged_over.pod) pod = desired::merged(std::move(pod), connect.merged_over.pod->json());
  kube::Labels annotations = blueprint.annotations;
  annotations[kWorkerExactlyOnce] = blueprint.exactly_once;
  annotations[std::string(desired::kTemplateHash)] = hash;
  annotations["kubectl.kubernetes.io/default-container"] = kWorkerContainer;
  return desired::merged(std::move(pod),
                         {{"metadata", {{"labels", worker_selector(connect)}, {"annotations", annotations}}}});
}

}  // namespace

std::vector<kube::Object> companions_of_workers(const api::KafkaConnect& connect, const desired::Defaults& defaults) {
  // Workers forward requests to their leader before it is ready.
  Json service{{"clusterIP", "None"}, {"publishNotReadyAddresses", true}, {"selector", worker_selector(connect)}};
  service["ports"][0] = {{"name", std::string(kRestPortName)}, {"port", kRestPort}, {"protocol", "TCP"}};
  std::vector<kube::Object> all{object_for_workers(connect, "Service", "spec", service)};
  if (defaults.is_local) return all;
  const Json workers{{"matchLabels", worker_selector(connect)}};
  all.push_back(object_for_workers(connect, "ServiceAccount", "automountServiceAccountToken", false));
  all.push_back(object_for_workers(connect, "NetworkPolicy", "spec", rest_policy(workers, defaults)));
  all.push_back(object_for_workers(
      connect, "PodDisruptionBudget", "spec",
      {{"selector", workers}, {"maxUnavailable", 1}, {"unhealthyPodEvictionPolicy", "AlwaysAllow"}}));
  return all;
}

kube::Object workers_config_map(const api::KafkaConnect& connect, const std::string& record) {
  return object_for_workers(connect, "ConfigMap", "data", {{kWorkersRecordKey, record}});
}

kube::Object workers_secret(const api::KafkaConnect& connect, const desired::SecretData& data) {
  return desired::secret(metadata_for_workers(connect, workers_secret_name(connect)), data);
}

kube::Object workers_stateful_set(const api::KafkaConnect& connect, const Json& pod, int32_t replicas) {
  return object_for_workers(connect, "StatefulSet", "spec",
                            {{"replicas", replicas},
                             {"serviceName", workers_name(connect.name)},
                             {"selector", {{"matchLabels", worker_selector(connect)}}},
                             {"podManagementPolicy", "Parallel"},
                             {"updateStrategy", {{"type", "OnDelete"}}},
                             {"template", pod}});
}

bool belongs_to_workers(const kube::Object& object, const api::KafkaConnect& connect) {
  if (object.at({"metadata", "ownerReferences"}).empty()) return object.label(kConnectLabel) == connect.name;
  return object.is_owned_by(connect.uid);
}

kube::Labels worker_labels(const api::KafkaConnect& connect) {
  return {{std::string(kConnectLabel), connect.name},
          {"app.kubernetes.io/name", "kafka-connect"},
          {"app.kubernetes.io/instance", connect.name},
          {"app.kubernetes.io/component", "worker"},
          {"app.kubernetes.io/managed-by", "millrace-operator"}};
}

WorkerTemplate worker_template(const Blueprint& blueprint, const RestKeys& keys) {
  desired::SecretData files{{"worker.properties", worker_properties(blueprint)},
                            {"log4j2.xml", worker_log4j2(blueprint)}};
  if (!keys.store.empty()) files["rest.p12"] = keys.store;
  std::string all = pod_for(blueprint, files, "").dump();
  for (const auto& [name, content] : files) all += content;
  WorkerTemplate made;
  made.hash = keys.keyed_hash(all);
  made.pod = kube::Object(pod_for(blueprint, files, made.hash));
  const std::string prefix = made.hash + ".";
  for (const auto& [name, content] : files) made.files[prefix + name] = content;
  return made;
}

}  // namespace millrace::kafka_connect
