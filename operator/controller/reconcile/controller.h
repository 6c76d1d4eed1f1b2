#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/kafka_client/client.h"
#include "operator/admin/cluster_admin.h"
#include "operator/controller/reconcile/controller_metrics.h"
#include "operator/controller/reconcile/controller_statuses.h"
#include "operator/controller/reconcile/queue.h"
#include "operator/controller/reconcile/reconciler.h"
#include "operator/kube/client.h"

namespace millrace::controller {

struct ControllerOptions {
  kube::Client* kube = nullptr;
  admin::Connector* kafka = nullptr;
  admin::ClusterAdminConnector* brokers = nullptr;
  const Clock* clock = nullptr;
  desired::Defaults defaults;
  std::vector<std::string> name_spaces;  // empty: all namespaces
  int workers = 8;                       // parallel reconciliations; they mostly wait for responses
};

// Watches the custom resources and the objects that clusters own, and reconciles them on its own
// threads. When a watch is lost, the controller starts a new one and reconciles every cluster and topic, because the
// new watch does not report deletions that it missed. Both backends use this class.
class Controller {
 public:
  // Errors: see kube::Client::watch.
  static Result<std::unique_ptr<Controller>> start(ControllerOptions options);
  ~Controller();  // stops
  // Waits for running reconciliations to end. Further calls do nothing.
  void stop();
  const ControllerMetrics& metrics() const { return metrics_; }
  // Age of the oldest running reconciliation; zero if none is running.
  Duration longest_pass() const { return queue_.longest_work(); }
  // The certificate of a KafkaUser that expires first. Thread-safe.
  std::optional<UserCertificate> first_to_expire() const;
  // The conditions of the resources, and the statuses of the clusters. Thread-safe.
  StatusSummary statuses() const { return statuses_.summary(); }
  // For the kinds that operator/connect reconciles.
  ControllerMetrics& shared_metrics() { return metrics_; }
  ResourceStatuses& shared_statuses() { return statuses_; }
  // Empty if all watches work and the queue makes progress; otherwise the problem. Thread-safe.
  std::string why_not_ready() const;

 protected:
  explicit Controller(ControllerOptions options);
  Status watch_all();
  void run();
  // Reconciles `key` once and schedules its next reconciliation.
  void work_on(const kube::ObjectKey& key);
  void check_health(const kube::ObjectKey& cluster);
  Queue& queue() { return queue_; }
  Queue& mirrors() { return mirrors_; }
  Queue& checks() { return checks_; }

 private:
  struct Watched {
    std::string kind;
    std::string name_space;  // "": all namespaces
    std::unique_ptr<kube::Watch> watch{};
  };
  static kube::ObjectKey lost_key(const Watched& watched);
  Queue& queue_of(const kube::ObjectKey& key) { return key.kind == "KafkaMirror" ? mirrors_ : queue_; }
  Status watch(Watched& watched);
  void on_event(const Watched& watched, const kube::WatchEvent& event);
  void on_topic(const kube::WatchEvent& event);
  void on_cluster(const kube::WatchEvent& event);
  void on_indexed(TopicIndex& index, const kube::WatchEvent& event);
  void on_mirror(const kube::WatchEvent& event);
  void on_dependent(const kube::WatchEvent& event);
  void add_dependents_of(const kube::ObjectKey& cluster);
  Status watch_again(const kube::ObjectKey& key);
  Status look_at_all(const std::string& name_space);
  void add(const kube::ObjectKey& key, Duration delay = Duration::zero());
  void add_all(const std::vector<kube::ObjectKey>& keys);

  const ControllerOptions options_;
  const std::vector<std::string> name_spaces_;  // watched namespaces; "": all
  ControllerMetrics metrics_;
  ResourceStatuses statuses_;
  Queue queue_;
  Queue checks_;   // clusters for HealthChecks; they have their own threads, because all workers may hang
  Queue mirrors_;  // KafkaMirrors have their own threads too, because a call waits long for a source that is down
  Reconciler reconciler_;
  // Fixed after the start. Only the worker that holds a watch's lost_key() uses its `watch`.
  std::vector<Watched> watches_;
  mutable Mutex mutex_;  // lock it before the queue's mutex
  // The cluster as the last event showed it.
  struct SeenCluster {
    std::string asked_for;  // everything except the status
    std::string to_topics;  // the part that topics depend on
  };
  std::map<kube::ObjectKey, SeenCluster> seen_clusters_ GUARDED_BY(mutex_);
  // A KafkaUser, KafkaGroup, KafkaMirror or KafkaSchema.
  struct SeenDependent {
    kube::ObjectKey cluster;
    std::string asked_for;
    std::optional<Timestamp> expires_ms;  // a user's certificate
  };
  std::map<kube::ObjectKey, SeenDependent> seen_dependents_ GUARDED_BY(mutex_);
  std::vector<std::thread> workers_;
};

}  // namespace millrace::controller
