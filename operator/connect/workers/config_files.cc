#include "operator/connect/workers/config_files.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/base/url.h"
#include "operator/api/worker_properties.h"
#include "operator/connect/workers/rest_keys.h"

namespace millrace::kafka_connect {

namespace {

constexpr const char* kExactlyOnceProperty = "exactly.once.source.support";
constexpr const char* kRebalanceDelayProperty = "scheduled.rebalance.max.delay.ms";
constexpr size_t kWorkerSpecBytesMax = 65'536;  // Several revisions must fit into one Secret.
constexpr const char* kLocalWorkerRoot = "/proc/self/cwd";

// None of these loads a class, reads a file, or names a host or a user.
constexpr const char* kTuningProperties =
    "acks,auto.offset.reset,batch.size,buffer.memory,client.id,client.rack,compression.gzip.level,"
    "compression.lz4.level,compression.type,compression.zstd.level,connections.max.idle.ms,default.api.timeout.ms,"
    "delivery.timeout.ms,enable.idempotence,fetch.max.bytes,fetch.max.wait.ms,fetch.min.bytes,group.id,"
    "heartbeat.interval.ms,isolation.level,linger.ms,max.block.ms,max.in.flight.requests.per.connection,"
    "max.partition.fetch.bytes,max.poll.interval.ms,max.poll.records,max.request.size,metadata.max.age.ms,"
    "partitioner.ignore.keys,receive.buffer.bytes,reconnect.backoff.max.ms,reconnect.backoff.ms,request.timeout.ms,"
    "retries,retry.backoff.max.ms,retry.backoff.ms,send.buffer.bytes,session.timeout.ms,transaction.timeout.ms";

std::string given_property(const api::KafkaConnect& connect, const char* name, const char* otherwise) {
  const auto found = connect.config.find(name);
  return found == connect.config.end() ? otherwise : to_lower(trim(found->second));
}

bool is_java_name(std::string_view name) { return !name.empty() && is_alphanumeric(name, "._-$"); }

// Java reads properties as Latin-1, and understands the escapes of JSON.
std::string java_escaped(const std::string& value) {
  const std::string quoted = kube::Json(value).dump(-1, ' ', true, kube::Json::error_handler_t::replace);
  return quoted.substr(1, quoted.size() - 2);
}

api::Config default_properties(const api::KafkaConnect& connect) {
  api::Config all{{"key.converter", "org.apache.kafka.connect.json.JsonConverter"},
                  {"value.converter", "org.apache.kafka.connect.json.JsonConverter"},
                  {"config.storage.replication.factor", "-1"},
                  {"offset.storage.replication.factor", "-1"},
                  {"status.storage.replication.factor", "-1"},
                  {kRebalanceDelayProperty, "0"},
                  {"offset.flush.interval.ms", "10000"},
                  {"worker.unsync.backoff.ms", "5000"},
                  {"connector.client.config.override.policy", "Allowlist"},
                  {"connector.client.config.override.allowlist", kTuningProperties}};
  // A task whose stack trace does not fit into the status topic stays RUNNING after it has failed.
  for (const std::string topic : {"config", "offset", "status"}) all[topic + ".storage.max.message.bytes"] = "1048588";
  // The partitions of a killed sink move only after its session. Consumers with the newer protocol reject the property,
  // and so do those whose heartbeats are rarer.
  if (given_property(connect, "consumer.group.protocol", "classic") == "classic" &&
      !connect.config.contains("consumer.heartbeat.interval.ms")) {
    all["consumer.session.timeout.ms"] = "10000";
  }
  return all;
}

void set_rest_properties(bool is_local, api::Config& all) {
  all["rest.advertised.host.name"] = "${env:ADVERTISED_HOST}";
  if (is_local) {
    all["listeners"] = "http://127.0.0.1:${env:PORT_REST}";
    return;
  }
  all["listeners"] = "https://:" + std::to_string(kRestPort) + ",http://127.0.0.1:" + std::to_string(kLoopbackPort);
  all["rest.advertised.listener"] = "https";
  all["rest.advertised.port"] = std::to_string(kRestPort);
  all["listeners.https.ssl.client.auth"] = "required";
  all["listeners.https.ssl.cipher.suites"] = "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384";
  for (const std::string store : {"listeners.https.ssl.keystore.", "listeners.https.ssl.truststore."}) {
    all[store + "type"] = "PKCS12";
    all[store + "location"] = std::string(kWorkerConfigDirectory) + "/rest.p12";
    all[store + "password"] = kRestStorePassword;
  }
}

void set_provider_properties(bool is_local, api::Config& all) {
  const std::string begin = "${dir:", placeholder = begin + std::string(kSecretsDirectory);
  const std::string root = is_local ? kLocalWorkerRoot : "";
  for (auto& [name, value] : all) {
    for (size_t at = value.find(placeholder); at != std::string::npos; at = value.find(placeholder, at + 1)) {
      value.insert(at + begin.size(), root);
    }
  }
  all["config.providers"] = "dir,env";
  all["config.providers.dir.class"] = kDirectoryProvider;
  all["config.providers.dir.param.allowed.paths"] = root + std::string(kSecretsDirectory);
  all["config.providers.env.class"] = kVariableProvider;
  all["config.providers.env.param.allowlist.pattern"] = "ADVERTISED_HOST|PORT_REST";
}

std::string why_names_are_rejected(const api::KafkaConnect& connect) {
  const auto misspelled = [](const char* field, const std::string& name) {
    return std::string(field) + " has the name '" + java_escaped(name.substr(0, 100)) +
           "', but names consist of letters, digits and ._-$";
  };
  std::vector<std::string> reserved;
  for (const auto& [name, value] : connect.config) {
    if (!is_java_name(name)) return misspelled("spec.config", name);
    if (api::is_reserved_worker_property(name) && reserved.size() < 10) reserved.push_back(name.substr(0, 100));
  }
  for (const auto& [name, level] : connect.logging.loggers) {
    if (!is_java_name(name)) return misspelled("spec.logging.loggers", name);
  }
  return reserved.empty()
             ? ""
             : "remove these properties from spec.config, because the operator derives them: " + join(reserved, ", ");
}

// `shape` has an example of each field to check; "*" stands for any name. A null removes a field.
std::string why_mistyped(const kube::Json& value, const kube::Json& shape, const std::string& path) {
  if (std::string_view(value.type_name()) != shape.type_name())
    return path + (shape.is_structured() ? " must be an " : " must be a ") + shape.type_name();
  if (!shape.is_structured()) return "";
  for (const auto& item : value.items()) {
    const std::string name = item.key().substr(0, 100), field = shape.contains("*") ? "*" : name;
    std::string why;
    if (shape.is_array()) {
      why = why_mistyped(item.value(), shape[0], std::string(path).append("[").append(name).append("]"));
    } else if (shape.contains(field) && (!item.value().is_null() || field == "name" || field == "secretName")) {
      why = why_mistyped(item.value(), shape[field], std::string(path).append(".").append(java_escaped(name)));
    }
    if (!why.empty()) return why;
  }
  return "";
}

// Checks the fields that the operator and the local backend read. Kubernetes checks the others.
std::string why_template_is_mistyped(const api::KafkaConnect& connect) {
  if (!connect.merged_over.pod) return "";
  kube::Json shape = kube::Json::parse(R"({
    "metadata": {"labels": {"*": ""}, "annotations": {"*": ""}},
    "spec": {"volumes": [{"name": "", "secret": {"secretName": ""}}],
             "containers": [{"name": "", "image": "", "command": [""], "args": [""],
                             "env": [{"name": "", "value": ""}], "ports": [{"name": "", "containerPort": 0}],
                             "volumeMounts": [{"name": "", "mountPath": ""}]}]}})");
  shape["spec"]["initContainers"] = shape["spec"]["containers"];
  return why_mistyped(connect.merged_over.pod->json(), shape, "spec.template.pod");
}

}  // namespace

bool is_too_old_for_workers(std::string_view version) {
  const std::vector<std::string_view> parts = split(version, '.');
  if (parts.size() < 2) return false;
  const std::optional<int32_t> first = leading_number<int32_t>(parts[0]), second = leading_number<int32_t>(parts[1]);
  return first && second && (*first < 4 || (*first == 4 && *second < 2));
}

std::optional<plan::Condition> fault_of_config(const api::KafkaConnect& connect) {
  if (connect.object.json()["spec"].dump().size() > kWorkerSpecBytesMax)
    return stalled("InvalidSpec", "the spec is larger than 64 KiB");
  if (std::string why = why_template_is_mistyped(connect); !why.empty()) return stalled("InvalidSpec", std::move(why));
  if (std::string why = why_names_are_rejected(connect); !why.empty()) return stalled("InvalidConfig", std::move(why));
  if (const std::string mode = exactly_once_of(connect);
      mode != "disabled" && mode != "preparing" && mode != "enabled") {
    return stalled("InvalidConfig", std::string(kExactlyOnceProperty) + " must be enabled, preparing or disabled");
  }
  constexpr std::string_view kOfApache = "apache/kafka:";
  const size_t at = connect.image.find(kOfApache);
  if (at != std::string::npos && is_too_old_for_workers(connect.image.substr(at + kOfApache.size()))) {
    return stalled("UnsupportedVersion",
                   "spec.image must have Apache Kafka 4.2 or later, because older workers cannot "
                   "limit the client properties of connectors to an allowlist");
  }
  return std::nullopt;
}

std::string exactly_once_of(const api::KafkaConnect& connect) {
  return given_property(connect, kExactlyOnceProperty, "disabled");
}

std::chrono::milliseconds rebalance_delay_of(const api::KafkaConnect& connect) {
  return std::chrono::milliseconds(
      std::max(0, leading_number<int32_t>(given_property(connect, kRebalanceDelayProperty, "0")).value_or(0)));
}

std::string worker_properties(const Blueprint& blueprint) {
  api::Config all = default_properties(blueprint.connect);
  for (const auto& [name, value] : blueprint.connect.config) all[name] = value;
  all["group.id"] = blueprint.names.id;
  all["config.storage.topic"] = blueprint.names.config_topic;
  all["offset.storage.topic"] = blueprint.names.offset_topic;
  all["status.storage.topic"] = blueprint.names.status_topic;
  all[kExactlyOnceProperty] = blueprint.exactly_once;
  all["plugin.path"] = blueprint.is_local() ? blueprint.settings.kafka_home + "/plugins" : kPluginsDirectory;
  set_rest_properties(blueprint.is_local(), all);
  set_provider_properties(blueprint.is_local(), all);
  // The clients of tasks do not inherit the worker's settings.
  for (const std::string client : {"", "producer.", "consumer.", "admin."}) {
    all[client + "bootstrap.servers"] = blueprint.login.bootstrap;
    for (const auto& [name, value] : blueprint.login.properties) all[client + name] = value;
  }
  std::string file;
  for (const auto& [name, value] : all) file.append(name).append("=").append(java_escaped(value)).append("\n");
  return file;
}

std::string worker_log4j2(const Blueprint& blueprint) {
  const api::ConnectLogging& logging = blueprint.connect.logging;
  std::string file = R"(<Configuration shutdownHook="disable"><Appenders>
<Console name="out"><PatternLayout pattern="[%d] %p %X{connector.context}%m (%c)%n"/></Console>
)";
  // Kubernetes keeps only the end of a log, where the messages of the shutdown have displaced its cause.
  if (!blueprint.is_local()) {
    file += R"(<File name="end" fileName="/dev/termination-log" createOnDemand="true">
<RegexFilter regex="Stopping due to error|Uncaught exception in herder work thread.*"/>
<PatternLayout pattern="%m%n%ex{filters(org,java,jdk,sun,com,io)}"/></File>
)";
  }
  file += "</Appenders><Loggers>\n";
  api::Config loggers = logging.loggers;
  if (logging.level == "INFO")
    loggers.emplace("org.apache.kafka.connect.runtime.rest.RestServer", "WARN");  // logs each probe
  for (const auto& [name, level] : loggers) {
    file.append("<Logger name=\"").append(name).append("\" level=\"").append(level).append("\"/>\n");
  }
  file += "<Root level=\"" + logging.level + R"("><AppenderRef ref="out"/>)";
  if (!blueprint.is_local()) file += R"(<AppenderRef ref="end" level="ERROR"/>)";
  return file + "</Root>\n</Loggers></Configuration>\n";
}

}  // namespace millrace::kafka_connect
