#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/kube/object.h"

// The names that users, dashboards and scripts rely on.
namespace millrace::desired {

inline constexpr std::string_view kClusterLabel = "millrace.dev/cluster";
inline constexpr std::string_view kComponentLabel = "millrace.dev/component";
inline constexpr std::string_view kBroker = "broker";
inline constexpr std::string_view kPodIndexLabel = "apps.kubernetes.io/pod-index";
// On a pod: the hash of the template and configuration that it was created from. A pod is outdated if its hash differs
// from the hash of its StatefulSet.
inline constexpr std::string_view kTemplateHash = "millrace.dev/template-hash";
// On the ConfigMap and on claims, which may outlive the KafkaCluster: the id of the cluster that the data belongs to.
// Users set it on a KafkaCluster whose volumes were restored by hand.
inline constexpr std::string_view kClusterIdAnnotation = "millrace.dev/cluster-id";
// On the ConfigMap: the configuration and pod template that were created, and the specification that they were made
// from.
inline constexpr std::string_view kMadeAs = "millrace.dev/made-as";
// On the ConfigMap: the state of the last rollout, and the configuration that worked before it.
inline constexpr std::string_view kRollout = "millrace.dev/rollout";
// On the ConfigMap: the number of pods that the StatefulSet keeps while new brokers, for which no node has room, wait.
inline constexpr std::string_view kHeldAt = "millrace.dev/held-at-replicas";
// On each owned object: the hash of all fields that the operator has applied. It shows that a field has left the
// specification: a field that the operator no longer wants is otherwise a field of others.
inline constexpr std::string_view kAppliedHash = "millrace.dev/applied-hash";
// On Services for clients and on the console's objects: the hash of their settings.
inline constexpr std::string_view kSettings = "millrace.dev/settings-hash";
// On the ConfigMap, the StatefulSet and claims: the cluster has had a metadata log, so its brokers must not create a
// new one.
inline constexpr std::string_view kHasLog = "millrace.dev/metadata-log";
// On the ConfigMap and on pods: the metadata log that the brokers continue with after a loss, as ID@NAME:LOST,...
// or new@NAME.
inline constexpr std::string_view kLogFrom = "millrace.dev/metadata-log-from";
// On pods: the default number of replicas of a topic, as the broker was told when its pod was made.
inline constexpr std::string_view kDefaultReplicas = "millrace.dev/default-replicas";
inline constexpr std::string_view kNewLog = "new@";
// On a claim: its broker has left the cluster, and no other broker needs its data.
inline constexpr std::string_view kEmptyHanded = "millrace.dev/left-empty-handed";
// On a claim: when the operator last let it grow, in RFC 3339.
inline constexpr std::string_view kGrownAt = "millrace.dev/grown-at";
// On a claim: the size for which its broker has restarted, because the volume grows only without a pod.
inline constexpr std::string_view kRestartedFor = "millrace.dev/restarted-for-size";
// Set by users on a claim: "true" gives its broker an empty volume.
inline constexpr std::string_view kReplace = "millrace.dev/replace";
// On a claim: one entry for each time that its broker was stopped for the replacement, as POD_UID/SIZE/CLASS.
inline constexpr std::string_view kReplaceAttempts = "millrace.dev/replace-attempts";
// A finalizer of a pod that has ended. Kubernetes creates no next pod while the volume grows or is being replaced, or
// while the broker is to stay stopped.
inline constexpr std::string_view kHeld = "millrace.dev/volume-grows";
// Set by users on a KafkaCluster: accepts the loss of volumes. The condition that names the lost volumes also has the
// value.
inline constexpr std::string_view kAcceptLoss = "millrace.dev/accept-loss";
// Set by users on a KafkaCluster: allows a scale-down to this number of brokers, although the failure of a zone would
// then do more harm.
inline constexpr std::string_view kAcceptZoneRisk = "millrace.dev/accept-zone-risk";
// Set by users on a KafkaCluster. kRestart: a new value restarts its brokers. kPaused: "true" stops the operator from
// changing anything.
inline constexpr std::string_view kRestart = "millrace.dev/restart";
inline constexpr std::string_view kPaused = "millrace.dev/paused";
// Set by users on a KafkaCluster: lists of the IDs of brokers that give up their leaderships, or stay stopped.
inline constexpr std::string_view kDemotedBrokers = "millrace.dev/demoted-brokers";
inline constexpr std::string_view kStoppedBrokers = "millrace.dev/stopped-brokers";
inline constexpr const char* kDemotedProperty = "millrace.balancing.demoted.brokers";
// Set by users on a KafkaTopic: "true" keeps a topic that has records when its KafkaTopic is deleted.
inline constexpr std::string_view kProtect = "millrace.dev/protect";
// On the ConfigMap: the properties that the operator has set on running brokers.
inline constexpr std::string_view kLiveKeys = "millrace.dev/live-config";
// On the ConfigMap and the StatefulSet of a cluster that was created with the balancer and resource requests as
// defaults. Clusters without it keep the defaults that they began with.
inline constexpr std::string_view kDefaults = "millrace.dev/defaults";
inline constexpr std::string_view kCurrentDefaults = "2";
inline constexpr std::string_view kContainer = "kafka";
inline constexpr std::string_view kDataVolume = "data";
inline constexpr std::string_view kConfigVolume = "config";
inline constexpr std::string_view kConfigFile = "broker.yaml";
// A second configuration file of the brokers. A release ignores the properties that it does not know in this file, and
// the oldest releases ignore the whole file.
inline constexpr std::string_view kOptionalFile = "broker.yaml.optional";
inline constexpr std::string_view kHttpPortName = "tcp-prometheus";
inline constexpr uint16_t kHttpPort = 9404;
inline constexpr std::string_view kRpcPortName = "rpc";  // for other brokers and the operator
inline constexpr uint16_t kRpcPort = 9091;

inline std::string stateful_set_name(std::string_view cluster) { return std::string(cluster) + "-kafka"; }
inline std::string bootstrap_service_name(std::string_view cluster) {
  return std::string(cluster) + "-kafka-bootstrap";
}
inline std::string headless_service_name(std::string_view cluster) { return std::string(cluster) + "-kafka-brokers"; }
inline std::string config_map_name(std::string_view cluster) { return std::string(cluster) + "-kafka-config"; }
inline std::string pod_name(std::string_view cluster, int32_t ordinal) {
  return stateful_set_name(cluster) + "-" + std::to_string(ordinal);
}
inline std::string claim_name(std::string_view cluster, int32_t ordinal) {
  return std::string(kDataVolume) + "-" + pod_name(cluster, ordinal);
}

// The ordinal of the broker that uses the claim; none if the name does not match exactly, as for a restored copy.
std::optional<int32_t> ordinal_of_claim(std::string_view cluster, std::string_view name);

// The host name of a broker's pod for other pods.
inline std::string pod_host(const api::KafkaCluster& cluster, int32_t ordinal) {
  return pod_name(cluster.name, ordinal) + "." + headless_service_name(cluster.name) + "." + cluster.name_space +
         ".svc";
}

inline std::string bootstrap_host(const api::KafkaCluster& cluster) {
  return bootstrap_service_name(cluster.name) + "." + cluster.name_space + ".svc";
}

// The labels that select the cluster's brokers.
inline kube::Labels selector(std::string_view cluster) {
  return {{std::string(kClusterLabel), std::string(cluster)}, {std::string(kComponentLabel), std::string(kBroker)}};
}

}  // namespace millrace::desired
