#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "operator/api/kafka_cluster.h"

namespace millrace::desired {

// A new release of the operator may create different pods and configurations for the same KafkaCluster. That alone must
// not restart brokers. An annotation of the ConfigMap therefore records the created pod template and configuration,
// together with the specification that they were made from. They stay until that specification changes. New fields of a
// schema change nothing while they have their default values.
//
// `present` is the existing ConfigMap, or null. `set` and `config_map` are the objects that this operator would create;
// the function replaces their contents with those to apply.
//
// `by_us` is true if the brokers would run this operator's image. Returns whether the brokers understand the settings
// in data_yaml(); brokers of an older release do not.
bool keep_what_was_made(const api::KafkaCluster& cluster, const std::string& cluster_id, const kube::Object* present,
                        bool by_us, kube::Json& set, kube::Json& config_map);

// The annotation kBrokerTls of the pods that this ConfigMap records.
std::string made_broker_tls(const kube::Object& config_map);

}  // namespace millrace::desired
