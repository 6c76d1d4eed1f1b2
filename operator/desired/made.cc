#include "operator/desired/made.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/api/schema.h"
#include "operator/api/yaml_json.h"
#include "operator/desired/live_properties.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"
#include "operator/desired/recovery.h"
#include "operator/desired/security.h"

namespace millrace::desired {

using kube::Json;

namespace {

const std::string kFrom = "from", kTemplate = "template", kFile = std::string(kConfigFile);
const std::string kKnowsData = "knowsData";

// The part of a specification that determines pods and configuration files. It leaves out the number of brokers, the
// size of volumes, other objects than pods, and properties that running brokers take over.
Json relevant(const kube::Object& cluster) {
  Json spec = api::with_defaults(kube::Object({{"kind", cluster.kind()}, {"spec", cluster.at({"spec"})}})).at({"spec"});
  for (const char* member :
       {"replicas", "autoscaling", "balancing", "topicNamespaces", "podMonitor", "podDisruptionBudget", "networkPolicy",
        "maintenanceWindows", "userNamespaces", "namespacePrefixes", "certificates", "brokerTls", "restoreFrom",
        "console", "durability", "rollout", "mirrorNamespaces"})
    spec.erase(member);
  spec["storage"] = spec["storage"]["type"];
  if (spec.contains("template")) spec["template"].erase("service");
  for (Json& listener : spec["listeners"]) {
    for (const char* member :
         {"service", "advertised", "bootstrap", "certificate", "ingress", "tlsRoute", "networkPolicyPeers"})
      listener.erase(member);
  }
  if (spec.contains("template") && spec["template"].empty()) spec.erase("template");
  Json& config = spec["config"];  // null when there is none
  for (auto at = config.begin(); at != config.end();)
    at = is_live_property(at.key()) ? config.erase(at) : std::next(at);
  if (config.empty()) spec.erase("config");
  return spec;
}

Json whole_from(const Json& relevant_spec) {
  Json spec = relevant_spec;
  spec["storage"] = {{"type", relevant_spec["storage"]}, {"size", "1"}};
  return {
      {"apiVersion", "millrace.dev/v1alpha1"}, {"kind", "KafkaCluster"}, {"metadata", {{"name", "c"}}}, {"spec", spec}};
}

// `before` with the defaults that newer releases have added.
Json updated(Json before) {
  if (before.is_object() && before.contains("spec") && before["spec"].is_object() &&
      before["spec"].contains("storage")) {
    before["spec"] = relevant(kube::Object(whole_from(before["spec"])));
  }
  return before;
}

}  // namespace

kube::Object keep_what_was_made(const api::KafkaCluster& cluster, const std::string& cluster_id,
                                const kube::Object* present, bool by_us, const Json& set, Json& config_map) {
  Json from{{"spec", relevant(cluster.object)},
            {"clusterId", cluster_id},
            {"voters", quorum_voters(cluster)},
            {"replicas", replicas_by_default(cluster.replicas)},
            {"restart", cluster.object.annotation(kRestart)}};
  for (const auto& [member, name] :
       {std::pair("log", kLogFrom), {"brokerTls", kBrokerTls}, {"restore", kRestoreRevision}}) {
    if (const std::string value = cluster.object.annotation(name); !value.empty()) from[member] = value;
  }
  Json made{{kFrom, from}, {kTemplate, set["spec"]["template"]}, {kFile, config_map["data"][kFile]}};
  if (by_us) made[kKnowsData] = true;
  const Json before = present == nullptr ? Json() : Json::parse(present->annotation(kMadeAs), nullptr, false);
  const bool is_whole =
      before.is_object() && before.contains(kFrom) && before.contains(kTemplate) && before.contains(kFile);
  if (is_whole && (before[kFrom] == from || updated(before[kFrom]) == from)) made = before;
  config_map["metadata"]["annotations"][std::string(kMadeAs)] = made.dump();
  return kube::Object(std::move(made));
}

Json pod_template_of(const kube::Object& made, const api::KafkaCluster& cluster, const Defaults& defaults) {
  Json pod = made.json()[kTemplate];
  if (!made.has({kTemplate, "spec", "volumes"})) return pod;
  const std::string prefix = config_prefix(made.text_at({kTemplate, "metadata", "annotations", kTemplateHash}));
  const Json all{{"name", config_map_name(cluster.name)}};
  for (Json& volume : pod["spec"]["volumes"]) {
    if (volume != Json{{"name", kConfigVolume}, {"configMap", all}}) continue;
    pod["metadata"]["annotations"][std::string(kConfigPrefix)] = prefix;
    if (defaults.is_local) break;  // The local backend follows the annotation.
    // The files of a later source replace those of an earlier one. Without these keys, the pod sees the shared files.
    Json own = all;
    own["optional"] = true;
    for (const std::string_view file : {kConfigFile, kOptionalFile}) {
      own["items"].push_back({{"key", prefix + std::string(file)}, {"path", file}});
    }
    volume.erase("configMap");
    for (const Json& source : {all, own}) volume["projected"]["sources"].push_back(Json{{"configMap", source}});
  }
  return pod;
}

void set_config_files(const kube::Object& made, const std::string& prefix, const api::KafkaCluster& cluster,
                      const Defaults& defaults, const Present& present, Json& data) {
  std::string file = made.text_at({kFile}), optional;
  // Brokers of another image may not know these properties. Unknown ones in the main file prevent their start.
  (defaults.is_local || made.has({kKnowsData}) ? file : optional) += data_yaml(cluster, present);
  if (const api::Config newer = optional_restore_properties(cluster); !newer.empty()) optional += api::to_yaml(newer);
  data[prefix + kFile] = file;
  data[prefix + std::string(kOptionalFile)] = optional;
  if (prefix.empty() && optional.empty()) data.erase(std::string(kOptionalFile));
}

std::string made_broker_tls(const kube::Object& config_map) {
  const Json made = Json::parse(config_map.annotation(kMadeAs), nullptr, false);
  return made.is_object() ? kube::Object(made).text_at({kFrom, "brokerTls"}) : "";
}

}  // namespace millrace::desired
