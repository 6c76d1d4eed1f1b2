#pragma once

#include <chrono>

#include "broker/base/clock.h"
#include "broker/kafka_client/client.h"
#include "operator/controller/execute/execute.h"
#include "operator/controller/observe/cluster_views.h"
#include "operator/controller/observe/kafka_clients.h"
#include "operator/controller/observe/mirror_views.h"
#include "operator/controller/observe/observe.h"
#include "operator/controller/observe/topic_index.h"
#include "operator/controller/reconcile/cluster_keys.h"
#include "operator/controller/reconcile/cluster_memory.h"
#include "operator/controller/reconcile/health_checks.h"
#include "operator/controller/reconcile/mirror_memory.h"
#include "operator/controller/reconcile/node_networks.h"
#include "operator/controller/reconcile/repeated_steps.h"
#include "operator/controller/reconcile/secret_looks.h"
#include "operator/controller/reconcile/steady_topics.h"
#include "operator/desired/desired.h"
#include "operator/kube/client.h"
#include "operator/plan/plan.h"

namespace millrace::controller {

struct Outcome {
  bool exists = true;      // false: no reconciliation is needed until the object is created again
  bool did_steps = false;  // the object is due again at once
  std::chrono::milliseconds check_again{0};
};

// Reconciles one object: observe → validate → desired → plan (→ ask → plan) → execute → status. A reconciliation
// depends only on the current state, not on the change that caused it. It can be interrupted or repeated at any point.
// Thread-safe for different objects. Errors: the API server or the Kafka cluster is unavailable; the caller tries again
// later.
class Reconciler {
 public:
  struct Connectors {  // must outlive the reconciler
    admin::Connector& kafka;
    admin::ClusterAdminConnector& brokers;
  };
  // `name_spaces` are the watched namespaces; "": all.
  Reconciler(kube::Client& kube, const Connectors& connectors, const Clock& clock, desired::Defaults defaults,
             std::vector<std::string> name_spaces = {""})
      : kube_(kube),
        clients_(connectors.kafka, connectors.brokers,
                 [&kube](const kube::ObjectKey& cluster) { return read_operator_keys(kube, cluster); }),
        clusters_(kube, clock),
        memory_(clock),
        topics_(clock),
        groups_(clock, "KafkaGroup"),
        schemas_(clock, "KafkaSchema"),
        steady_(clock),
        mirrors_(clock, [this](const kube::ObjectKey& cluster) { steady_.forget_all_of(cluster); }),
        health_(kube, clients_, clock),
        clock_(clock),
        defaults_(std::move(defaults)),
        name_spaces_(std::move(name_spaces)) {}

  Result<Outcome> reconcile(const kube::ObjectKey& key);
  // Looks at the brokers of a KafkaCluster without reading the API server. Returns nothing if that is not enough, such
  // as if there is something to do. Use it only if memory() receives all changes.
  std::optional<Outcome> look_at_brokers(const kube::ObjectKey& cluster);
  // The time until a KafkaTopic that needs no reconciliation now is due. Use it only if topics() and steady() receive
  // all changes.
  std::optional<std::chrono::milliseconds> rest(const kube::ObjectKey& topic);
  // Tell it about every created, changed or deleted KafkaTopic. Thread-safe.
  TopicIndex& topics() { return topics_; }
  // The same for KafkaGroups.
  TopicIndex& groups() { return groups_; }
  // The same for KafkaSchemas.
  TopicIndex& schemas() { return schemas_; }
  // The same for KafkaMirrors.
  MirrorViews& mirrors() { return mirrors_; }
  // Tell it about every change that concerns a KafkaCluster.
  ClusterViews& clusters() { return clusters_; }
  // Tell it about every change of a KafkaCluster and of the objects that it owns.
  ClusterMemory& memory() { return memory_; }
  // Tell it when topics must be checked although no KafkaTopic has changed.
  SteadyTopics& steady() { return steady_; }
  // Tell it about every change of a KafkaCluster.
  HealthChecks& health() { return health_; }
  // `listener` learns of each cluster whose Secrets have changed. Set it before the first reconciliation.
  void on_new_keys(std::function<void(const kube::ObjectKey&)> listener) { on_new_keys_ = std::move(listener); }

 private:
  // Lets the pods of a deleted cluster go that wait for their volumes.
  Status let_pods_go(const kube::ObjectKey& cluster);
  Result<KeptKeys> choose_and_keep_keys(const api::KafkaCluster& cluster, plan::ClusterObserved& objects);
  Result<KeptKeys> keep_keys_in_time(const api::KafkaCluster& cluster, const plan::ClusterObserved& objects);
  Result<Outcome> reconcile_cluster(const kube::Object& object, uint64_t read);
  // Returns whether users may be left.
  bool remove_users_in_time(const api::KafkaCluster& cluster, const plan::ClusterObserved& observed);
  // Adds the facts from the brokers to `observed`, makes a plan, and asks the question that it may have.
  plan::Plan plan_for(const api::KafkaCluster& cluster, plan::ClusterObserved& observed);
  // Ends a pass: reconciles the console, adds its condition to `plan`, and writes the status.
  Result<kube::Object> conclude(const api::KafkaCluster& cluster, const plan::ClusterObserved& observed,
                                plan::Plan& plan);
  Result<Outcome> reconcile_topic(kube::Object object);
  Result<LentKafka> kafka_of(const kube::ObjectKey& cluster);
  Result<TopicScope> scope_of(const kube::ObjectKey& cluster);
  Result<Outcome> refuse_spec(const kube::Object& object, const Error& error, const char* reason = "InvalidSpec");
  Result<kube::Object> write(const kube::Object& object, kube::Json fields, const plan::Plan& plan);
  Status carry_out(const plan::Plan& plan, const ExecutionClients& clients, kube::Object& object);

  kube::Client& kube_;
  KafkaClients clients_;
  ClusterViews clusters_;
  SecretLooks secret_looks_;
  ClusterMemory memory_;
  TopicIndex topics_;
  TopicIndex groups_;
  TopicIndex schemas_;
  SteadyTopics steady_;
  MirrorViews mirrors_;
  MirrorMemory mirror_memory_;
  HealthChecks health_;
  SecretLooks user_looks_;     // the same for users from namespaces that are not admitted
  SecretLooks console_looks_;  // and for the objects of a console that is no longer specified
  NodeNetworks node_networks_;
  RepeatedSteps repeated_;
  AppliedObjects applied_;
  std::function<void(const kube::ObjectKey&)> on_new_keys_;
  const Clock& clock_;
  const desired::Defaults defaults_;
  const std::vector<std::string> name_spaces_;
};

}  // namespace millrace::controller
