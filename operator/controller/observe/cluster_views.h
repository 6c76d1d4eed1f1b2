#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/api/kafka_cluster.h"
#include "operator/kube/client.h"
#include "operator/plan/observed.h"

namespace millrace::controller {

// What the resources that refer to a KafkaCluster need to know about it.
struct ClusterView {
  kube::ObjectKey key;
  bool exists = false;                      // and is not being deleted
  std::optional<api::KafkaCluster> spec{};  // none: it is missing or invalid
  std::vector<plan::PodFacts> pods{};
  std::string bootstrap{};  // addresses of ready brokers; "" if none is ready
  std::string trouble{};    // why its brokers cannot be asked; "" if they can

  bool is_paused() const;
};

// Reads each cluster once for all its resources, and caches the result. Thread-safe.
class ClusterViews {
 public:
  static constexpr std::chrono::seconds kKept{60};  // watches report changes earlier

  ClusterViews(kube::Client& kube, const Clock& clock) : kube_(kube), clock_(clock) {}

  // With `is_confirmed`, it reads the KafkaCluster in any case. Errors: those of kube::Client.
  Result<std::shared_ptr<const ClusterView>> of(const kube::ObjectKey& cluster, bool is_confirmed = false);
  // Call it when something about the cluster has changed.
  void forget(const kube::ObjectKey& cluster);

 private:
  struct Known {
    std::shared_ptr<const ClusterView> view;
    TimePoint read_at;
  };

  kube::Client& kube_;
  const Clock& clock_;
  Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, Known> known_ GUARDED_BY(mutex_);
  uint64_t changes_ GUARDED_BY(mutex_) = 0;  // detects a change during a read, whose result may then be outdated
};

}  // namespace millrace::controller
