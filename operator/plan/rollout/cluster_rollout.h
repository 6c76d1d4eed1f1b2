#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout/rollout_record.h"

// Tries a new pod template on one broker first, watches the result, and takes back what has failed (spec.rollout).
// Invariants, besides those of RolloutState:
// - Unless canarySeconds is 0, no ready broker stops for a change before the updated ones have outlasted the last stop.
// - New brokers start with a revision that has worked, as far as a rollback to it would be safe.
// - A rollback takes back only what rollout_change.h allows, and never returns to pods that cannot start.
// - A pod reads the configuration files of its own revision.
namespace millrace::plan {

// desired::objects_of(), with the next state of the rollout on the ConfigMap and the StatefulSet. After a failure that
// can be undone, the objects have the pod template and the configuration that worked before.
std::vector<kube::Object> objects_with_rollout(const api::KafkaCluster& now, const ClusterObserved& observed,
                                               const desired::Defaults& defaults, const desired::Present& present);

// The candidates for ClusterObserved::missing_dependencies.
std::set<PodDependency> rollback_dependencies(const api::KafkaCluster& cluster, const ClusterObserved& observed);
// Whether ClusterObserved::feature_level should be read: a rollout may begin, or the last one has changed the image.
bool needs_feature_level(const api::KafkaCluster& cluster, const ClusterObserved& observed);

// What the state of the rollout means for a plan. `now` and `observed` must outlive the object.
class Rollout {
 public:
  // `wanted`: the result of wanted_objects().
  Rollout(const api::KafkaCluster& now, const std::vector<kube::Object>& wanted, const ClusterObserved& observed);

  bool has_failed() const { return record_ && record_->has_failed(); }
  bool is_paused() const { return record_ && record_->is_paused(); }
  // Whether the StatefulSet has the pod template of the specification.
  bool follows_spec() const { return !adds_brokers_ && !(record_ && record_->is_rolled_back()); }
  // Marks the pods that keep their template for now in a copy of the observed state, so that other work goes on.
  void hold_back(ClusterObserved& seen) const;
  // What the restart of the next ready broker waits for.
  std::optional<Block> wait() const;
  // Adds the steps and the events of a change of the state. If the rollout has failed, it adds the condition for that,
  // and changes Ready, which must be the first condition of the plan.
  void tell(Plan& plan) const;

 private:
  std::optional<Block> wait_for_load() const;

  const api::KafkaCluster& now_;
  const ClusterObserved& observed_;
  std::optional<RolloutRecord> stored_;
  std::optional<RolloutRecord> record_;
  bool adds_brokers_ = false;  // the StatefulSet has the previous template until the pods of new brokers exist
  bool is_plain_restart_ = false;
};

}  // namespace millrace::plan
