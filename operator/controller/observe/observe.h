#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_topic.h"
#include "operator/controller/observe/kafka_clients.h"
#include "operator/kube/client.h"
#include "operator/plan/observed.h"
#include "operator/plan/topics/observed_topic.h"

namespace millrace::controller {

// Reads the facts that the API server has about a cluster. Errors are those of kube::Client.
Result<plan::ClusterObserved> observe_objects(kube::Client& kube, const api::KafkaCluster& cluster);
// Adds the facts that the brokers have. Problems with the Kafka cluster are facts, not errors.
void observe_brokers(KafkaClients& clients, const api::KafkaCluster& cluster, plan::ClusterObserved& observed);

// Adds those of `all` that do not exist to observed.missing_dependencies. What the operator may not read exists.
Status find_missing_dependencies(kube::Client& kube, const std::string& name_space,
                                 const std::set<plan::PodDependency>& all, plan::ClusterObserved& observed);

// The claim of a pod's volume among those of its cluster; null if there is none.
const kube::Object* claim_of(const std::vector<kube::Object>& claims, const plan::PodFacts& pod);

// Reads the facts that only Events have: why the StatefulSet lacks pods, and why a pod has no volume.
void explain_by_events(kube::Client& kube, const std::vector<kube::Object>& claims, const api::KafkaCluster& cluster,
                       plan::ClusterObserved& observed);

// Fills `waits`, `waits_since_ms` and `trouble` from the status of a PersistentVolumeClaim. The storage driver's
// resizer and the kubelet write it: conditions, and allocatedResourceStatuses since Kubernetes 1.32. The other facts
// must be there already.
void look_at_growth(const kube::Object& claim, plan::ClaimFacts& facts);
// The resizers of older drivers write only events about their failures. Reads them for volumes that grow, if the status
// gives no reason why they take long.
void explain_growth(kube::Client& kube, const std::string& name_space, std::vector<plan::ClaimFacts>& claims);

// Finds the pods that wait for a node that is gone with their volumes. Reads nothing while all pods have nodes, or if
// the specification does not ask to replace lost volumes.
Status find_lost_nodes(kube::Client& kube, const std::vector<kube::Object>& claims, const api::KafkaCluster& cluster,
                       plan::ClusterObserved& observed);

// The message of the newest event with this reason about an object. Empty if there is none since `since`, in RFC 3339.
std::string last_event(kube::Client& kube, std::string_view reason, const kube::ObjectKey& about, std::string since);

// Lifetime of a permit that is not released. It is longer than a restart, and short enough if the operator has crashed.
// If a permit expires early, nothing is lost: the controller grants the next one only when all replicas are in sync.
inline constexpr std::chrono::minutes kPermitTime{10};
// The state of the Kafka cluster, as its brokers report it.
plan::KafkaFacts kafka_facts(KafkaClients& clients, const api::KafkaCluster& cluster,
                             const plan::ClusterObserved& observed);
// Asks the brokers' controller. If the question fails, the answer says so.
plan::ControllerReply ask(KafkaClients& clients, const api::KafkaCluster& cluster,
                          const plan::ClusterObserved& observed, const plan::Question& question);
// The client for the ready brokers of the cluster. Error: connection_refused if no broker is ready.
Result<LentBrokers> brokers_of(KafkaClients& clients, const api::KafkaCluster& cluster,
                               const plan::ClusterObserved& observed);
// The namespace that owns a topic; "" if none does, or if there is no such topic.
Result<std::string> owner_of_topic(admin::Client& kafka, const std::string& topic);

plan::TopicFacts topic_facts(const admin::TopicDescription& topic, admin::Config config);
// The current replicas of `topic`, and the brokers that can take replicas: those with ids below `brokers`, because the
// others are leaving. Also updates `topic`; it has no value afterwards if the topic no longer exists.
Result<plan::ReplicaPlaces> places_of(admin::Client& kafka, int32_t brokers,
                                      std::optional<admin::TopicDescription>& topic);
// The broker pods of a cluster, ascending by ordinal.
Result<std::vector<plan::PodFacts>> observe_pods(kube::Client& kube, const std::string& name_space,
                                                 const std::string& cluster);
plan::PodFacts facts_of_pod(const kube::Object& pod);
// Client addresses of the ready brokers; "" if none is ready.
std::string bootstrap_of(const api::KafkaCluster& cluster, const std::vector<plan::PodFacts>& pods);
// Error: connection_refused if no broker is ready.
Result<LentKafka> client_of(KafkaClients& clients, const api::KafkaCluster& cluster,
                            const std::vector<plan::PodFacts>& pods);

}  // namespace millrace::controller
