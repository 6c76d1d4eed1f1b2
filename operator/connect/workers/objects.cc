#include "operator/connect/workers/objects.h"

#include <nlohmann/json.hpp>

#include "operator/kube/kinds.h"

namespace millrace::kafka_connect {

using kube::Json;

namespace {

Json metadata_for_workers(const api::KafkaConnect& connect, const std::string& name) {
  const Json owner{{"apiVersion", "millrace.dev/v1alpha1"},
                   {"kind", "KafkaConnect"},
                   {"name", connect.name},
                   {"uid", connect.uid},
                   {"controller", true},
                   {"blockOwnerDeletion", true}};
  return {{"name", name},
          {"namespace", connect.name_space},
          {"labels", worker_labels(connect)},
          {"ownerReferences", Json::array({owner})}};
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

}  // namespace millrace::kafka_connect
