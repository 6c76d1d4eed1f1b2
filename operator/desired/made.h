#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "operator/desired/desired.h"

namespace millrace::desired {

// A new release of the operator may create different pods and configurations for the same KafkaCluster. That alone must
// not restart brokers. An annotation of the ConfigMap therefore records the created pod template and configuration,
// together with the specification that they were made from. They stay until that specification changes. New fields of a
// schema change nothing while they have their default values.
//
// `present` is the existing ConfigMap, or null. `set` and `config_map` are the objects that this operator would create;
// the function stores the record in `config_map`, and returns it.
//
// `by_us` is true if the brokers would run this operator's image.
kube::Object keep_what_was_made(const api::KafkaCluster& cluster, const std::string& cluster_id,
                                const kube::Object* present, bool by_us, const kube::Json& set, kube::Json& config_map);

// On a pod: the prefix of the ConfigMap's keys that it sees in place of kConfigFile and kOptionalFile. A change of the
// ConfigMap reaches all pods, and a process that restarts in an old pod must not read the files of a newer revision.
inline constexpr std::string_view kConfigPrefix = "millrace.dev/config-prefix";
inline std::string config_prefix(const std::string& template_hash) { return template_hash + "."; }

// The pod template of a record, with its own configuration files unless spec.template replaces their volume. The record
// and its hash lack that part, so it restarts no broker, and an earlier operator can use the record.
kube::Json pod_template_of(const kube::Object& made, const api::KafkaCluster& cluster, const Defaults& defaults);
// Sets the files of a record in the `data` of the ConfigMap, under keys with this prefix.
void set_config_files(const kube::Object& made, const std::string& prefix, const api::KafkaCluster& cluster,
                      const Defaults& defaults, const Present& present, kube::Json& data);

// The annotation kBrokerTls of the pods that this ConfigMap records.
std::string made_broker_tls(const kube::Object& config_map);

}  // namespace millrace::desired
