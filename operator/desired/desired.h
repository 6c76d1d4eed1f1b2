#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/kube/object.h"

namespace millrace::desired {

// Settings of the operator that apply to every cluster.
struct Defaults {
  std::string image = "millrace:dev";
  std::string version;
  std::string name_space;                       // of the operator
  std::vector<std::string> image_pull_secrets;  // names of Secrets in the clusters' namespaces
  // Local backend: pods are processes of this machine, and parts of the specification have no effect.
  bool is_local = false;
  // The platform assigns users and groups to pods, and refuses pods that name others: OpenShift.
  bool assigns_ids = false;
  bool is_image_foreign = false;  // `image` may be of an older release than the operator
};

// The address that clients are told for a broker.
struct Address {
  std::string host;  // "": the address of the pod's node
  uint16_t port = 0;
};
using Addresses = std::map<std::string, Address>;  // by name of the Service

// What Kubernetes has assigned to a Service of a listener.
struct Assigned {
  uint16_t node_port = 0;                     // of a Service of type NodePort. Clients may use it, so it stays
  std::optional<std::string> balancer_class;  // of a Service of type LoadBalancer, which cannot change; "": none
};
using AssignedByName = std::map<std::string, Assigned>;

// Existing state that the wanted objects depend on.
struct Present {
  const kube::Object* config_map = nullptr;  // null: does not exist yet
  const kube::Object* set = nullptr;         // null: does not exist yet, or is being recreated
  Addresses addresses;                       // addresses for clients, by name of the broker's Service
  AssignedByName assigned;                   // by name of the Service
  std::set<std::string> live_keys;           // properties that are set on running brokers
  std::set<std::string> recoveries;          // values of kLogFrom for which pods were made
  std::string has_log;                       // value of kHasLog; "" while the cluster may have no metadata log yet
  bool has_served = true;                    // whether a broker of the cluster has ever been ready
  bool has_lagging_replicas = false;         // no broker may be evicted then
  std::set<std::string> route_kinds{};       // of which the cluster owns objects
};

// All objects that a KafkaCluster should own, in the order in which they are applied. The StatefulSet is the last one.
// Pure. names.h has the names, labels and ports. `cluster_id` is the id of the Kafka cluster, which never changes.
std::vector<kube::Object> objects_of(const api::KafkaCluster& cluster, const Defaults& defaults,
                                     const std::string& cluster_id, const Present& present = {});

kube::Object config_map(const api::KafkaCluster& cluster, const std::string& cluster_id, const Present& present = {});
kube::Object headless_service(const api::KafkaCluster& cluster);
kube::Object bootstrap_service(const api::KafkaCluster& cluster);
kube::Object network_policy(const api::KafkaCluster& cluster, const Defaults& defaults);
kube::Object pod_monitor(const api::KafkaCluster& cluster);
kube::Object service_account(const api::KafkaCluster& cluster);
kube::Object pod_disruption_budget(const api::KafkaCluster& cluster, bool has_lagging_replicas = false);
kube::Object stateful_set(const api::KafkaCluster& cluster, const Defaults& defaults, const std::string& cluster_id);

// The configuration file of all brokers. It has one property per line, sorted by Kafka's names. In a cluster with
// several brokers, topics have several replicas unless the specification says otherwise.
std::string broker_yaml(const api::KafkaCluster& cluster, const std::string& cluster_id);
// Settings about the cluster's data that brokers read at their next start. A change of these settings restarts no
// broker.
std::string data_yaml(const api::KafkaCluster& cluster, const Present& present);
// Whether only the operator may set a property. The operator rejects a user's value for it.
bool is_reserved_property(std::string_view name);
// The hash of the pod template in a StatefulSet; "" if it has none. A pod has the hash of its template in
// kTemplateHash.
std::string template_hash_of(const kube::Object& stateful_set);

}  // namespace millrace::desired
