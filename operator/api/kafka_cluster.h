#pragma once

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "broker/base/result.h"
#include "operator/api/condition.h"
#include "operator/api/listener.h"
#include "operator/api/namespace_prefixes.h"
#include "operator/api/object_storage.h"
#include "operator/kube/object.h"

// The types for crds/kafkaclusters.yaml. visit_fields() lists the members of each struct for readers and writers. Its
// structured binding does not compile if a member is missing. A test compares the members with the schema in both
// directions.
namespace millrace::api {

using Config = std::map<std::string, std::string>;
using Quantities = std::map<std::string, std::string>;

enum class StorageType : uint8_t { ephemeral, persistent_claim };

struct AutoGrow {
  std::string max_size;
  int32_t at_percent = 80;
};
template <class Visitor, SameBut<AutoGrow> S>
void visit_fields(Visitor& visit, S& growth) {
  auto& [max_size, at_percent] = growth;
  visit("maxSize", max_size), visit("atPercent", at_percent);
}

struct Storage {
  StorageType type = StorageType::ephemeral;
  std::string size;
  std::optional<AutoGrow> auto_grow;
  std::string storage_class;
  bool delete_claim = false;
  std::optional<int32_t> replace_lost_after_seconds;
};
template <class Visitor, SameBut<Storage> S>
void visit_fields(Visitor& visit, S& storage) {
  auto& [type, size, auto_grow, storage_class, delete_claim, replace_lost_after] = storage;
  visit("type", type), visit("size", size), visit("autoGrow", auto_grow);
  visit("class", storage_class), visit("deleteClaim", delete_claim);
  visit("replaceLostAfterSeconds", replace_lost_after);
}

struct Resources {
  Quantities requests;
  Quantities limits;
};
template <class Visitor, SameBut<Resources> S>
void visit_fields(Visitor& visit, S& resources) {
  auto& [requests, limits] = resources;
  visit("requests", requests), visit("limits", limits);
}

struct Rack {
  std::string topology_key;
};
template <class Visitor, SameBut<Rack> S>
void visit_fields(Visitor& visit, S& rack) {
  auto& [topology_key] = rack;
  visit("topologyKey", topology_key);
}

struct Autoscaling {
  std::string mode;
  std::optional<int32_t> min_replicas;
  std::optional<int32_t> max_replicas;
  int32_t target_cpu_percent = 60;
  std::string network_capacity;  // a quantity of bytes per second; "": unknown
  int32_t target_network_percent = 60;
  int32_t target_disk_percent = 70;
  int32_t target_partitions = 20'000;
  int32_t up_after_seconds = 180;
  int32_t saturated_after_seconds = 20;
  int32_t down_after_seconds = 1800;
};
template <class Visitor, SameBut<Autoscaling> S>
void visit_fields(Visitor& visit, S& autoscaling) {
  auto& [mode, min_replicas, max_replicas, cpu, capacity, network, disk, partitions, up_after, saturated_after,
         down_after] = autoscaling;
  visit("mode", mode), visit("minReplicas", min_replicas), visit("maxReplicas", max_replicas);
  visit("targetCPUPercent", cpu), visit("targetDiskPercent", disk);
  visit("networkCapacity", capacity), visit("targetNetworkPercent", network);
  visit("targetPartitionsPerBroker", partitions), visit("saturatedAfterSeconds", saturated_after);
  visit("upAfterSeconds", up_after), visit("downAfterSeconds", down_after);
}

struct Balancing {
  std::string mode = "Auto";
  int32_t after_seconds = 300;
};
template <class Visitor, SameBut<Balancing> S>
void visit_fields(Visitor& visit, S& balancing) {
  auto& [mode, after_seconds] = balancing;
  visit("mode", mode), visit("afterSeconds", after_seconds);
}

struct Metrics {
  bool strimzi_compatible = false;
};
template <class Visitor, SameBut<Metrics> S>
void visit_fields(Visitor& visit, S& metrics) {
  auto& [strimzi_compatible] = metrics;
  visit("strimziCompatible", strimzi_compatible);
}

struct MaintenanceWindow {
  std::optional<std::vector<std::string>> days;  // none: every day
  std::string start;                             // "02:00", in UTC
  int32_t hours = 0;
};
template <class Visitor, SameBut<MaintenanceWindow> S>
void visit_fields(Visitor& visit, S& window) {
  auto& [days, start, hours] = window;
  visit("days", days), visit("start", start), visit("hours", hours);
}

struct Rollout {
  int32_t canary_seconds = 60;
  std::string on_failure = "Rollback";
};
template <class Visitor, SameBut<Rollout> S>
void visit_fields(Visitor& visit, S& rollout) {
  auto& [canary_seconds, on_failure] = rollout;
  visit("canarySeconds", canary_seconds), visit("onFailure", on_failure);
}

// An object that the operator creates for the cluster unless the specification says otherwise.
struct Companion {
  bool enabled = true;
  kube::Labels labels;
};
template <class Visitor, SameBut<Companion> S>
void visit_fields(Visitor& visit, S& companion) {
  auto& [enabled, labels] = companion;
  visit("enabled", enabled), visit("labels", labels);
}

struct Template {
  std::optional<kube::Object> pod;  // a PodTemplateSpec
  std::optional<kube::Object> service;
};
template <class Visitor, SameBut<Template> S>
void visit_fields(Visitor& visit, S& given) {
  auto& [pod, service] = given;
  visit("pod", pod), visit("service", service);
}

struct ConsoleCertificate {
  SecretRef secret_ref;
};
template <class Visitor, SameBut<ConsoleCertificate> S>
void visit_fields(Visitor& visit, S& certificate) {
  auto& [secret_ref] = certificate;
  visit("secretRef", secret_ref);
}

struct ConsoleRegistry {
  std::string url;
  std::optional<SecretRef> secret_ref;
};
template <class Visitor, SameBut<ConsoleRegistry> S>
void visit_fields(Visitor& visit, S& registry) {
  auto& [url, secret_ref] = registry;
  visit("url", url), visit("secretRef", secret_ref);
}

struct ConsoleSpec {
  std::string listener;  // "": the operator chooses
  bool read_only = false;
  std::vector<std::string> hosts;
  std::optional<ConsoleCertificate> certificate;  // none: from the operator's own authority
  std::optional<ConsoleRegistry> schema_registry;
  std::optional<Resources> resources;
  Template merged_over;
};
template <class Visitor, SameBut<ConsoleSpec> S>
void visit_fields(Visitor& visit, S& console) {
  auto& [listener, read_only, hosts, certificate, schema_registry, resources, merged_over] = console;
  visit("listener", listener), visit("readOnly", read_only), visit("hosts", hosts), visit("certificate", certificate);
  visit("schemaRegistry", schema_registry), visit("resources", resources), visit("template", merged_over);
}

struct SchemaRegistrySpec {
  std::string listener;  // whose TLS and logins apply; "": the operator chooses
  uint16_t port = 0;
};
template <class Visitor, SameBut<SchemaRegistrySpec> S>
void visit_fields(Visitor& visit, S& registry) {
  auto& [listener, port] = registry;
  visit("listener", listener), visit("port", port);
}

struct KafkaClusterSpec {
  int32_t replicas = 1;
  std::string version;
  std::string image;
  Storage storage;
  std::optional<ObjectStorage> object_storage;
  std::optional<RestoreFrom> restore_from;
  std::vector<ListenerSpec> listeners;
  Config config;
  std::optional<std::string> durability;
  std::optional<Resources> resources;
  std::optional<Rack> rack;
  std::optional<Autoscaling> autoscaling;
  std::optional<Balancing> balancing;
  Metrics metrics;
  Companion pod_monitor;
  Companion pod_disruption_budget;
  Companion network_policy;
  std::vector<MaintenanceWindow> maintenance_windows;
  Rollout rollout;
  std::optional<std::vector<std::string>> topic_namespaces;
  std::vector<std::string> user_namespaces;
  std::vector<std::string> mirror_namespaces;
  std::vector<NamespacePrefixes> namespace_prefixes;
  Authorization authorization;
  Certificates certificates;
  std::optional<bool> broker_tls;
  std::optional<ConsoleSpec> console;
  std::optional<SchemaRegistrySpec> schema_registry;
  Template merged_over;  // merged into the objects that the operator creates
};
template <class Visitor, SameBut<KafkaClusterSpec> S>
void visit_fields(Visitor& visit, S& spec) {
  auto& [replicas, version, image, storage, object_storage, restore_from, listeners, config, durability, resources,
         rack, autoscaling, balancing, metrics, pod_monitor, pod_disruption_budget, network_policy, maintenance_windows,
         rollout, topic_namespaces, user_namespaces, mirror_namespaces, namespace_prefixes, authorization, certificates,
         broker_tls, console, schema_registry, merged_over] = spec;
  visit("replicas", replicas), visit("version", version), visit("image", image), visit("storage", storage);
  visit("listeners", listeners), visit("config", config), visit("resources", resources), visit("rack", rack);
  visit("autoscaling", autoscaling), visit("metrics", metrics), visit("topicNamespaces", topic_namespaces);
  visit("podMonitor", pod_monitor), visit("podDisruptionBudget", pod_disruption_budget);
  visit("networkPolicy", network_policy), visit("maintenanceWindows", maintenance_windows);
  visit("userNamespaces", user_namespaces), visit("namespacePrefixes", namespace_prefixes);
  visit("authorization", authorization), visit("balancing", balancing), visit("objectStorage", object_storage);
  visit("certificates", certificates), visit("brokerTls", broker_tls), visit("template", merged_over);
  visit("restoreFrom", restore_from), visit("console", console), visit("durability", durability);
  visit("rollout", rollout), visit("mirrorNamespaces", mirror_namespaces), visit("schemaRegistry", schema_registry);
}

struct KafkaCluster : KafkaClusterSpec {
  kube::Object object;
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;

  // Error: invalid_argument if the object breaks its schema or rules. The status is not checked.
  static Result<KafkaCluster> from(const kube::Object& object);
};

}  // namespace millrace::api
