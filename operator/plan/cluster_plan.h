#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/desired/desired.h"
#include "operator/plan/observed.h"
#include "operator/plan/plan.h"

namespace millrace::plan {

inline constexpr std::string_view kReady = "Ready";
inline constexpr std::string_view kAvailable = "Available";  // clients are served, even during a restart
inline constexpr std::string_view kProgressing = "Progressing";
inline constexpr std::string_view kPaused = "Paused", kRebalancing = "Rebalancing";  // reasons of Progressing
inline constexpr std::string_view kCannotScaleDown = "CannotScaleDown";              // a reason of Ready
// Present and true while the brokers run as another release of the operator created them.
inline constexpr std::string_view kUpdateAvailable = "UpdateAvailable";
// Present and true from the failure of a rollout until the specification changes.
inline constexpr std::string_view kRolloutFailed = "RolloutFailed";
// True while part of the specification is not followed. It never blocks anything.
inline constexpr std::string_view kWarning = "Warning";

// Plans the next steps for a KafkaCluster. Pure.
//
// If the specification has faults(), the operator takes no step: the brokers keep running as they are, and Ready is
// false with the corrections to make. Otherwise:
// - Objects that differ from the specification are applied.
// - Pods with an outdated template are restarted, pods that are not ready first. A ready pod is restarted with a permit
//   from the brokers' controller, while all others are ready or in its group (restart_group.h). The permit is released
//   once the broker is in sync again.
// - Surplus brokers leave one at a time, the highest-numbered first, once they hold no data. The cluster keeps as many
//   brokers as its topics need.
Plan plan_cluster(const api::KafkaCluster& cluster, const ClusterObserved& observed, const desired::Defaults& defaults);

// A reason why the operator does not follow a specification: this version does not support it, or brokers would not
// start with it.
struct SpecFault {
  std::string_view reason;  // reason of the condition Ready
  std::string words;        // message for the author of the specification
};
std::vector<SpecFault> faults(const api::KafkaCluster& cluster, const desired::Defaults& defaults);

// The fields that are set but have no effect on the local backend, such as "spec.image". Together, faults() and
// warn_of_ignored() report everything that the operator ignores.
std::vector<std::string> ignored_locally(const api::KafkaCluster& cluster);

// Warns of what the specification asks for in vain.
void warn_of_ignored(const api::KafkaCluster& cluster, const desired::Defaults& defaults, Plan& plan);

// The Kafka cluster's id, which never changes. The first source that has one counts: the ConfigMap, the brokers, the
// claims that an earlier KafkaCluster of this name left behind. If none has an id, the result is a new one.
std::string cluster_id_of(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// `cluster` with the part of its specification that the operator follows now. If the specification asks for fewer
// brokers than exist, the result has the existing number.
api::KafkaCluster followed(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// Each broker has a connection to every other broker, and a row in the status.
inline constexpr int32_t kBrokersMax = 100;

// Adds a warning to plan.warning.
void warn(std::string reason, const std::string& message, Plan& plan);

// Since when the status has reported this block; none if it does not.
std::optional<int64_t> blocked_since(const api::KafkaCluster& cluster, const std::string& rule,
                                     const std::string& object);

// The holder name in permits to stop brokers of this cluster. It does not change when the operator restarts.
std::string permit_holder(const api::KafkaCluster& cluster);

int32_t ready_count(const std::vector<PodFacts>& pods);

// The additional facts that a plan needs. They are expensive to read, so they are read only on request.
struct NeededFacts {
  bool topics = false;              // ClusterObserved::widest
  bool quorum = false;              // ClusterObserved::quorum
  bool live = false;                // ClusterObserved::live
  bool offsets = false;             // ClusterObserved::offsets, transactions and schemas
  bool sizes = false;               // KafkaFacts::log_bytes
  std::optional<int32_t> forecast;  // ClusterObserved::forecast, for this number of brokers
};
NeededFacts needed_facts(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// The number of replicas for one of the brokers' own topics. It depends on the current size of the cluster, not on
// the size that the cluster started with.
int32_t own_topic_replicas(const api::KafkaCluster& cluster, std::string_view topic);

// Whether the cluster owns an object that has all fields of `wanted`, and none that the operator has applied before and
// no longer wants. The fields of others may have any value.
bool is_there(const kube::Object& wanted, const ClusterObserved& observed);
// The object to apply for `wanted`. Its annotation kAppliedHash tells is_there() which fields the operator has applied.
kube::Object with_applied_hash(const kube::Object& wanted);
// Applies `wanted` unless it is_there().
void plan_apply(const kube::Object& wanted, const ClusterObserved& observed, Plan& plan);
// The record of an applied object, given the object that the API server has stored.
Applied applied_as(const kube::Object& wanted, const kube::Object& stored);

// Bootstrap addresses of one listener, as "host:port,…"; "" while there are none.
std::string bootstrap_of(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                         const std::vector<PodFacts>& pods);

// The status of the KafkaCluster without its conditions, which the status writer adds.
kube::Json cluster_status(const api::KafkaCluster& cluster, const ClusterObserved& observed, const Plan& plan,
                          const desired::Defaults& defaults);

}  // namespace millrace::plan
