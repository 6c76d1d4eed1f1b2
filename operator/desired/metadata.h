#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"

namespace millrace::desired {

using kube::Json;

// The file that tells brokers about a recovery, from the value of annotation kLogFrom. Each recovery has its own file,
// which only pods made for that recovery read. A broker that restarts in an older pod keeps its metadata log.
std::string recovery_file(std::string_view log_from);

// The metadata.ownerReferences of an object that a custom resource controls.
Json owner_references(std::string_view kind, const api::Identity& owner);

// The metadata of an object that `cluster` owns: name, namespace, labels, and an owner reference. Kubernetes deletes
// the object together with the cluster. `more_labels` do not replace those of broker_labels().
Json owned_metadata(const api::KafkaCluster& cluster, const std::string& name, const kube::Labels& more_labels = {});
// An object that `cluster` owns, with this metadata. A null `spec` is left out.
Json owned_object(const api::KafkaCluster& cluster, std::string_view kind, const std::string& name, Json spec,
                  const kube::Labels& more_labels = {});
// Copies the annotations of the cluster whose change restarts its brokers, as far as they are set.
void copy_restart_annotations(const api::KafkaCluster& cluster, Json& object);
// A port of a Service. `target` names the port of the pods.
Json service_port(const std::string& name, uint16_t port, std::string_view target);

// Merges spec.template.service over a Service, and then `over`, which has the settings of one listener. Leaves out the
// fields that this type of Service does not have, because the API server would refuse the whole Service.
Json with_service_template(const api::KafkaCluster& cluster, Json service, const Json& over);
// The labels of all objects that belong to a cluster's brokers.
Json broker_labels(const api::KafkaCluster& cluster);

// kStopSeconds is the time that a broker needs to stop, which flushes all logs. kGraceSeconds is the default time
// between SIGTERM and SIGKILL; it is longer, so that the broker can keep serving while other brokers need it.
inline constexpr int64_t kStopSeconds = 60;
inline constexpr int64_t kGraceSeconds = 120 + kStopSeconds;

// The default number of replicas of a topic.
int32_t replicas_by_default(int32_t brokers);

// Merges `over` into `base`. Objects are merged by member and lists of named items by name. Other values are replaced,
// and null removes a value.
Json merged(Json base, const Json& over);

// Converts a name for use in an environment variable: "tcp-prometheus" -> "TCP_PROMETHEUS".
std::string variable_part(const std::string& name);

}  // namespace millrace::desired
