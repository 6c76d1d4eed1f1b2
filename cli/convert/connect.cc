#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"
#include "operator/api/worker_properties.h"

namespace millrace::convert {

namespace {

constexpr std::string_view kNoWorkerMetrics =
    "the operator exports the states of connectors and tasks. For the workers' own metrics, add a Java agent with "
    "spec.jvmOptions and spec.template";

constexpr std::array kConnectRules{
    Rule{"apiVersion", Fate::elsewhere},
    Rule{"kind", Fate::elsewhere},
    Rule{"metadata", Fate::elsewhere},
    Rule{"status", Fate::elsewhere},
    Rule{"spec.replicas", Fate::carried, "replicas"},
    Rule{"spec.resources.requests", Fate::carried, "resources.requests"},
    Rule{"spec.resources.limits", Fate::carried, "resources.limits"},
    Rule{"spec.resources.claims", Fate::lost, "merge claims into spec.template.pod.spec"},
    Rule{"spec.groupId", Fate::elsewhere},
    Rule{"spec.configStorageTopic", Fate::elsewhere},
    Rule{"spec.offsetStorageTopic", Fate::elsewhere},
    Rule{"spec.statusStorageTopic", Fate::elsewhere},
    Rule{"spec.bootstrapServers", Fate::elsewhere},
    Rule{"spec.authentication", Fate::elsewhere},
    Rule{"spec.config", Fate::elsewhere},
    Rule{"spec.plugins", Fate::elsewhere},
    Rule{"spec.build", Fate::elsewhere},
    Rule{"spec.template", Fate::elsewhere},
    Rule{"spec.externalConfiguration.env", Fate::elsewhere},
    Rule{"spec.externalConfiguration.volumes", Fate::elsewhere},
    Rule{"spec.jvmOptions.-Xms", Fate::elsewhere},
    Rule{"spec.jvmOptions.-Xmx", Fate::elsewhere},
    Rule{"spec.jvmOptions.-XX", Fate::elsewhere},
    Rule{"spec.jvmOptions.gcLoggingEnabled", Fate::elsewhere},
    Rule{"spec.jvmOptions.javaSystemProperties", Fate::elsewhere},
    Rule{"spec.logging.type", Fate::elsewhere},
    Rule{"spec.logging.loggers", Fate::elsewhere},
    Rule{"spec.logging.valueFrom", Fate::lost, "copy the levels from the ConfigMap to spec.logging"},
    Rule{"spec.image", Fate::lost,
         "the workers run Apache Kafka's image. List each plugin of your image in spec.plugins, with the path "
         "/opt/kafka/plugins/NAME"},
    Rule{"spec.version", Fate::lost,
         "spec.image sets the version, which must be 4.2 or later. Check that your plugins support it"},
    Rule{"spec.rack", Fate::lost, "workers do not know their rack, so sinks read from the partitions' leaders"},
    Rule{"spec.metricsConfig", Fate::lost, kNoWorkerMetrics},
    Rule{"spec.jmxOptions", Fate::lost, kNoWorkerMetrics},
    Rule{"spec.tracing", Fate::lost, "add a Java agent for tracing with spec.jvmOptions and spec.template"},
    Rule{"spec.tls", Fate::unneeded},
    Rule{"spec.livenessProbe", Fate::unneeded},
    Rule{"spec.readinessProbe", Fate::unneeded},
    Rule{"spec.clientRackInitImage", Fate::unneeded},
};

// Strimzi takes the field, or else the property, or else its default. Millrace's defaults are other names.
struct GroupName {
  const char* field;
  const char* property;
  const char* usual;
};
constexpr std::array kGroupNames{
    GroupName{"groupId", "group.id", "connect-cluster"},
    GroupName{"configStorageTopic", "config.storage.topic", "connect-cluster-configs"},
    GroupName{"offsetStorageTopic", "offset.storage.topic", "connect-cluster-offsets"},
    GroupName{"statusStorageTopic", "status.storage.topic", "connect-cluster-status"},
};
constexpr int kStrimziWorkers = 3;

// Such a property would begin to have an effect.
bool is_ignored_by_strimzi(std::string_view property) {
  return property.starts_with("rest.") || property.starts_with("security.") ||
         property.starts_with("prometheus.metrics.reporter.") || property == "consumer.interceptor.classes" ||
         property == "producer.interceptor.classes";
}

// Both operators default to the JSON converter, so the format of the records stays the same.
Status add_worker_properties(const Json& given, Placeholders& placeholders, Json& spec, Notes& notes) {
  TRY_ASSIGN(Json config, connect_properties(value_at(given, "config"), notes));
  for (const GroupName& name : kGroupNames) {
    const Json& field = value_at(given, name.field);
    const bool has_property = config.contains(name.property);
    const std::string former = has_property ? std::string(trim(text_of(config[name.property]))) : name.usual;
    spec[name.field] = field.is_null() ? Json(former) : field;
    if (has_property && spec[name.field] != former)
      notes.lost(std::string("spec.config.") + name.property, std::string("spec.") + name.field + " takes precedence");
    config.erase(name.property);
  }
  for (const auto& [name, value] : config.items()) {
    if (name.starts_with("config.providers")) {
      notes.unneeded("spec.config.config.providers");
    } else if (api::is_reserved_worker_property(name)) {
      notes.lost("spec.config." + name, "the operator manages this property");
    } else if (is_ignored_by_strimzi(name)) {
      notes.lost("spec.config." + name, "Strimzi ignores this property");
    } else {
      placeholders.rewrite(name, value, notes);
      spec["config"][name] = value;
    }
  }
  return ok();
}

void add_user_ref(const Source& connect, const Users& users, Json& spec, Notes& notes) {
  constexpr std::string_view kAt = "spec.authentication";
  const Json& login = value_at(connect.object.json(), kAt);
  if (login.is_null()) return;
  const std::string type = string_at(login, "type");
  const bool has_password = type == "plain" || type.starts_with("scram-sha-");
  const std::string name = string_at(login, has_password ? "username" : "certificateAndKey.secretName");
  if (!is_object_name(name))
    return notes.lost(kAt, "workers log in as a KafkaUser. Create one, and name it in spec.userRef");
  for (const auto& [user, cluster] : users) {
    if (!are_together(user->object, connect.object) || spec["clusterRef"]["name"] != user->object.label(kClusterLabel))
      continue;
    if ((has_password ? user->object.name() : string_at(secret_of(*user, cluster), "name")) != name) continue;
    spec["userRef"]["name"] = user->object.name();
    return;
  }
  spec["userRef"]["name"] = name;
  notes.lost(kAt, "the KafkaUser that spec.userRef names must exist in the new KafkaConnect's namespace");
}

}  // namespace

std::string_view kafka_of_service(std::string_view service) {
  const size_t end = service.rfind("-kafka-");
  const bool is_service = service.ends_with("-bootstrap") || service.ends_with("-kafka-brokers");
  return is_service && end != std::string_view::npos ? service.substr(0, end) : "";
}

Status check_connect_lists(const Json& connect) {
  for (const char* const path :
       {"spec.plugins", "spec.build.plugins", "spec.jvmOptions.javaSystemProperties", "spec.externalConfiguration.env",
        "spec.externalConfiguration.volumes", "spec.template.pod.volumes", "spec.template.connectContainer.env",
        "spec.template.connectContainer.volumeMounts"}) {
    constexpr size_t kItemsMax = 1000;
    const Json& list = value_at(connect, path);
    const bool are_named =
        std::none_of(list.begin(), list.end(), [](const Json& one) { return string_at(one, "name").empty(); });
    if (list.is_null() || (list.is_array() && are_named && list.size() <= kItemsMax)) continue;
    return Error{Errc::invalid_argument,
                 "needs a list of at most " + std::to_string(kItemsMax) + " items with names at " + path};
  }
  return ok();
}

Json cluster_ref_of(const Source& connect, Notes& notes) {
  constexpr std::string_view kAt = "spec.bootstrapServers";
  const std::string addresses = string_at(connect.object.json(), kAt);
  std::string_view host = trim(split(addresses, ',').front());
  if (const size_t scheme = host.find("://"); scheme != std::string_view::npos) host.remove_prefix(scheme + 3);
  // [POD.]SERVICE[.NAMESPACE[.svc[.DOMAIN]]]
  const std::vector<std::string_view> labels = split(host.substr(0, host.find(':')), '.');
  const size_t service = labels.size() > 1 && labels[1].ends_with("-kafka-brokers") ? 1 : 0;
  const std::string name(kafka_of_service(labels[service]));
  if (name.empty() || (labels.size() > service + 2 && labels[service + 2] != "svc")) {
    notes.lost(kAt,
               "it names no Service of a Kafka, so the workers are left out. To move them to the KafkaCluster NAME, "
               "write NAME-kafka-bootstrap:9092 in the input");
    return nullptr;
  }
  Json reference;
  reference["name"] = name;
  if (labels.size() == service + 1 || labels[service + 1] == written_namespace(connect)) return reference;
  // The caller has moved all objects to one namespace.
  if (connect.former_namespace) {
    notes.lost(kAt, "set spec.clusterRef.namespace if the KafkaCluster is not in the new KafkaConnect's namespace");
  } else {
    reference["namespace"] = std::string(labels[service + 1]);
    notes.lost(kAt, "a KafkaCluster in another namespace must allow the KafkaConnect's in spec.topicNamespaces");
  }
  return reference;
}

Result<Json> workers_of(const Source& connect, Json cluster_ref, const Users& users, Placeholders& placeholders,
                        Notes& notes) {
  const Json& given = value_at(connect.object.json(), "spec");
  Json spec{{"clusterRef", std::move(cluster_ref)}, {"replicas", kStrimziWorkers}};
  notes.lost("",
             "the new workers continue from the old group's topics. Stop the old connectors and workers before you "
             "apply it, as docs/start/strimzi.md describes");
  apply_rules(kConnectRules, connect.object.json(), "", spec, notes);
  TRY(add_worker_properties(given, placeholders, spec, notes));
  add_user_ref(connect, users, spec, notes);
  add_plugins(given, spec, notes);
  add_jvm_options(value_at(given, "jvmOptions"), spec, notes);
  add_log_levels(value_at(given, "logging.loggers"), spec, notes);
  std::set<std::string> secrets = placeholders.secrets();
  add_worker_template(connect.object.json(), spec, secrets, notes);
  for (const std::string& name : secrets) spec["secrets"].push_back(Json{{"name", name}});
  if (!secrets.empty())
    notes.lost("", "these Secrets must exist in the new KafkaConnect's namespace: " + millrace::join(secrets, ", "));
  return Json{{"apiVersion", "millrace.dev/v1alpha1"},
              {"kind", "KafkaConnect"},
              {"metadata", connect_metadata(connect.object, notes)},
              {"spec", std::move(spec)}};
}

}  // namespace millrace::convert
