#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/plan/rollout_state.h"

// What the operator remembers of a rollout. It is on the ConfigMap, so that it changes in the same write as the pod
// template that it is about. The StatefulSet has a copy of both annotations, and stands in for a deleted ConfigMap.
namespace millrace::plan {

// A pod template and a configuration file, with the specification that they were made from (desired/made.h).
struct Revision {
  kube::Object made;

  // None if the ConfigMap is null or records no revision.
  static std::optional<Revision> of(const kube::Object* config_map);
  std::string hash() const;
  std::string image() const;
  const kube::Json& from() const;
  kube::Json user_template() const;  // spec.template; null if it has none
};

// Whether they were made from different values of one of these members of from().
bool differ_in(const Revision& a, const Revision& b, std::initializer_list<const char*> names);

// Kubernetes keeps only the last crash of a pod, and its restart count includes restarts of the node.
struct SeenCrash {
  std::string pod_uid;
  int64_t at_ms = 0;
  bool is_own = false;
};

struct RolloutRecord : RolloutState {
  std::string revision;                // hash of the pod template that is rolled out
  std::optional<Revision> previous{};  // the last one that worked
  std::set<int32_t> healthy{};         // brokers that were ready or kept stopped before, or have recovered since
  // Brokers from this ordinal on had not joined the cluster before the change, unless they are in `healthy`.
  int32_t first_new = std::numeric_limits<int32_t>::max();
  std::set<int32_t> served{};        // brokers that have been ready with the change
  bool has_served = false;           // an updated broker has been ready
  int64_t serving_ms = -1;           // since when the canary serves without interruption
  bool has_crashed = false;          // an updated broker has crashed, which does not prove a fault yet
  std::vector<SeenCrash> crashes{};  // of updated pods that still exist
  int64_t missing_ms = -1;           // since when a pod is missing that the change may keep from being created
  int64_t quorum_ms = 0;  // when the quorum returned that an unready broker had waited for; -1: it still waits
  // Only if the image changes: the cluster's feature level as it was last seen, and the highest one at which the
  // previous image was seen to serve. -1: unknown.
  int64_t level = -1;
  int64_t previous_level = -1;
  std::string change{};  // after a failure: what has changed

  bool is_new(int32_t broker) const { return broker >= first_new && !healthy.contains(broker); }

  // None if the ConfigMap is null or has no record that belongs to its revision.
  static std::optional<RolloutRecord> of(const kube::Object* config_map);
  std::string to_text() const;
};

}  // namespace millrace::plan
