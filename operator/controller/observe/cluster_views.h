#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/api/namespace_prefixes.h"
#include "operator/kube/client.h"
#include "operator/plan/topics/observed_topic.h"

namespace millrace::controller {

// What topics need to know about their cluster.
struct ClusterView {
  plan::ClusterState state = plan::ClusterState::absent;  // reachable: a broker is ready, and no restore is due
  std::string trouble;                                    // why the cluster is unreachable
  int32_t brokers = 0;                                    // spec.replicas
  int32_t ready_brokers = 0;
  std::string bootstrap;                        // addresses of ready brokers; "" if none is ready
  std::vector<std::string> topic_namespaces{};  // spec.topicNamespaces
  std::vector<api::NamespacePrefixes> prefixes{};
  std::vector<std::string> mirror_namespaces{};  // spec.mirrorNamespaces
  bool is_paused = false;
  bool is_invalid = false;  // The cluster is unreachable, and the view does not tell which namespaces it admits.
  bool has_schema_registry = false;  // spec.schemaRegistry
  bool admits(const kube::ObjectKey& cluster, const std::string& name_space) const;
  // Why KafkaTopics of an admitted namespace may not have this topic; "" if they may.
  std::string why_refused(const kube::ObjectKey& cluster, const std::string& name_space,
                          const std::string& topic) const;
};

// Reads each cluster once for all its topics, and caches the result. Thread-safe.
class ClusterViews {
 public:
  static constexpr std::chrono::seconds kKept{30};  // watches report changes earlier

  ClusterViews(kube::Client& kube, const Clock& clock) : kube_(kube), clock_(clock) {}
  // Errors: see kube::Client.
  Result<ClusterView> of(const kube::ObjectKey& cluster);
  // Call it when something about the cluster has changed.
  void forget(const kube::ObjectKey& cluster);
  void forget_all();

 private:
  struct Known {
    ClusterView view;
    TimePoint read_at;
  };
  Result<ClusterView> read(const kube::ObjectKey& cluster);

  kube::Client& kube_;
  const Clock& clock_;
  Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, Known> known_ GUARDED_BY(mutex_);
  uint64_t changes_ GUARDED_BY(mutex_) = 0;  // detects a change during a read, whose result may then be outdated
};

}  // namespace millrace::controller
