#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "broker/base/result.h"
#include "operator/kube/object.h"
#include "operator/plan/replicas.h"

// What the operator can do for an object. controller/execute.h carries these steps out.
namespace millrace::plan {

struct ApplyObject {
  kube::Object object;
};
struct DeleteObject {  // an owned object that is no longer wanted
  kube::ObjectKey key;
  std::string uid;
};
struct ReleasePermit {
  int32_t broker = 0;
  std::string holder;
};
struct RestartPod {  // disruptive: at most one in a plan
  std::string name;
  std::string uid;
  bool is_ready = false;  // if true, the pod is evicted, so that disruption budgets apply
  ReleasePermit permit;   // released if a disruption budget prevents the eviction
  // The cluster's own budget would not allow it: others are away for their restarts, or replicas lag.
  bool passes_own_budget = false;
};
struct DecommissionBroker {
  int32_t broker = 0;
};
struct CancelDecommission {
  int32_t broker = 0;
};
struct AlterBrokerConfig {
  std::optional<int32_t> broker{};                            // none: all brokers
  std::map<std::string, std::optional<std::string>> changes;  // none: the property is removed
};
struct ReturnLeaderships {  // of the partitions that prefer this broker
  int32_t broker = 0;
};
struct AddVoter {
  int32_t broker = 0;
  std::string directory;
  std::string host;
  uint16_t port = 0;
};
struct RemoveVoter {
  int32_t broker = 0;
  std::string directory;
};
struct RemoveBroker {  // disruptive: applies the StatefulSet without its last pod
  kube::Object set;
  int32_t broker = 0;
};
struct UnregisterBroker {
  int32_t broker = 0;
};
struct GrowClaim {
  std::string name;
  std::string size;
  int64_t now_ms = 0;  // kept on the claim, because providers allow few changes of a volume
};
struct NoteRestart {  // marks the claim of a broker that restarts for its volume, so that this does not go on for ever
  std::string claim;
  std::string uid;
  std::string_view annotation;
  std::string value;
};
struct HoldPod {  // after its end, the pod keeps the StatefulSet from creating the next one
  std::string name;
  std::string uid;
};
struct ReleasePod {
  std::string name;
  std::string uid;
};
struct ReplaceSet {  // recreates the StatefulSet and keeps its pods
  kube::Object set;
  std::string uid;  // of the old StatefulSet
};
// Writes the claim's annotations and owner. Invariant: nothing is deleted or reused because a mark has failed. Later
// steps therefore wait for a change of annotation kEmptyHanded, which permits the deletion of the claim. They rely on
// no other mark.
struct MarkClaim {
  kube::Object claim;
  bool changes_empty_handed = false;
};
struct DeleteClaim {
  std::string name;
  std::string uid;
  std::string version;  // a claim that has changed since is kept, because its broker may use it again
};
struct ReplaceVolume {  // disruptive: deletes the claim of a pod, unless a node runs the pod by now
  std::string claim;
  std::string claim_uid;
  std::string pod;
  std::string pod_uid;
};
struct ScaleCluster {  // changes spec.replicas through the subresource `scale`
  int32_t replicas = 0;
};
inline constexpr int32_t kReplicasOfCluster = -1;  // the cluster's default.replication.factor, as in Kafka's protocol
struct CreateTopic {
  std::string name;
  int32_t partitions = 0;
  int32_t replicas = 0;
  std::map<std::string, std::string> config;
};
struct GrowTopic {
  std::string name;
  int32_t partitions = 0;
};
struct ChangeReplicas {
  std::string name;
  Replicas replicas;
};
struct AlterTopicConfig {
  std::string name;
  std::map<std::string, std::optional<std::string>> changes;  // none: the property is removed
};
struct SetTopicOwner {
  std::string name;
  std::string name_space;
};
struct DeleteTopic {
  std::string name;
  std::string id;  // a new topic with the same name has another id and is kept
};
struct Clients;
// A step that only one kind has. `resource` is the reconciled one; a step that writes it must update it.
struct Call {
  std::string what;  // tells the steps of one reconciliation apart
  std::function<Status(const Clients&, kube::Object& resource)> make;
};

using Step =
    std::variant<ApplyObject, DeleteObject, RestartPod, ReleasePermit, DecommissionBroker, CancelDecommission, AddVoter,
                 RemoveVoter, RemoveBroker, UnregisterBroker, MarkClaim, DeleteClaim, ReplaceVolume, GrowClaim,
                 NoteRestart, HoldPod, ReleasePod, ReplaceSet, AlterBrokerConfig, ScaleCluster, Call, CreateTopic,
                 GrowTopic, ChangeReplicas, AlterTopicConfig, SetTopicOwner, DeleteTopic, ReturnLeaderships>;

// A short description for logs and events, such as "apply StatefulSet shop/orders-kafka".
std::string to_string(const Step& step);
bool is_disruptive(const Step& step);
// Whether all other steps are right without this one, which Kubernetes may refuse for good: a Service, a route, a
// PodMonitor, a PodDisruptionBudget, the growth or deletion of a claim, most marks of a claim, an election, a demotion.
// A broker must not start before its configuration and its NetworkPolicy are there.
bool is_independent(const Step& step);

}  // namespace millrace::plan
