#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "operator/controller/engine/cache.h"
#include "operator/controller/engine/queue.h"
#include "operator/controller/execute/execute.h"
#include "operator/controller/observe/cluster_views.h"
#include "operator/controller/observe/kafka_clients.h"
#include "operator/controller/observe/mirror_views.h"
#include "operator/desired/desired.h"
#include "operator/plan/plan.h"

// What a kind of resource supplies to the engine, and what it gets from it. driver.h describes a reconciliation.
namespace millrace::controller {

// What all reconciliations share. The members are thread-safe or constant.
struct Services {
  kube::Client& kube;
  const Clock& clock;
  const desired::Defaults& defaults;
  Cache& cache;
  KafkaClients& clients;
  ClusterViews& clusters;
  MirrorViews& mirrors;
  // Asks for a reconciliation with Pass::has_news.
  std::function<void(const kube::ObjectKey&, Duration delay)> enqueue;
};

// What the driver knows about a resource. A plan depends only on this, the resource, and the observed state.
struct Context {
  std::shared_ptr<const ClusterView> cluster;  // null unless the kind refers to a KafkaCluster
  // The condition Ready if the cluster does not admit the resource. The plan may then only take access away.
  std::optional<plan::Condition> refusal;
  // For a resource that is being deleted: whether its cluster or its CRD is being deleted too. Then what it describes
  // must stay, because the last restore point or the next installation needs it.
  bool is_parent_deleted = false;
  bool is_definition_deleted = false;
  // The other resources with the same target, in the order of their precedence: first those that manage it, and then
  // the oldest. It omits those that are being deleted or are not admitted.
  std::vector<kube::Object> rivals;
  size_t rivals_ahead = 0;  // how many of them take precedence over this resource
  // The results of the steps so far in this reconciliation, by their descriptions, and the last error.
  std::map<std::string, Status> tried;
  std::optional<Error> failure;
  TimePoint now;
  Timestamp now_ms = 0;

  bool has_done(const std::string& step) const { return tried.contains(step) && tried.at(step).has_value(); }
};

// What the engine keeps between the reconciliations of a resource. A new operator begins without it.
struct Memory {
  std::string uid;
  std::shared_ptr<void> of_kind;
  AppliedObjects applied;
  std::string ready_for;                       // the specification with which this operator last found it ready
  std::optional<TimePoint> unreachable_since;  // its cluster
  std::optional<TimePoint> forbidden_since;    // the same, during a deletion
};

// One reconciliation of one resource.
struct Pass : Context {
  const Services& services;
  Memory& kept;
  kube::Object object;  // from the cache, and with the writes of this reconciliation
  // False if it is only due to a timer: neither the resource, its cluster, a rival nor an owned object has changed.
  bool has_news = true;
  // For the steps.
  LentKafka kafka{};
  LentBrokers brokers{};

  // Sets `kafka`. Error: connection_refused if no broker is ready, or if the cluster is being restored.
  Result<admin::Client*> connect(bool during_restore = false);
  // Reads `object` from the API server. Error: conflict if it is gone.
  Status read_again();

  template <class T>
  T& memory() {
    if (!kept.of_kind) kept.of_kind = std::make_shared<T>();
    return *static_cast<T*>(kept.of_kind.get());
  }
};

struct Kind {
  std::string name;
  Priority priority = Priority::dependent;
  std::string noun{};  // for messages, such as "topic"
  std::string finalizer{};
  bool is_required = false;  // Other kinds are ignored if their CRD or the permissions for them are missing.

  // Observes and plans. Use observe_and_plan().
  std::function<Result<plan::Plan>(Pass&)> plan{};

  // ---- Kinds that refer to a KafkaCluster or a KafkaConnect. These functions get objects that may be invalid.
  std::function<kube::ObjectKey(const kube::Object&)> parent_of{};
  std::function<std::optional<plan::Condition>(const api::KafkaCluster&, const kube::Object&)> refusal{};
  // Whether its steps are requests to the brokers of that KafkaCluster. They then wait while the cluster is paused.
  bool calls_brokers = true;
  std::string unreachable_reason = "WaitingForCluster";
  // If set, only one resource may manage the thing with this name. It is the one that has status.<manager_field>.
  std::function<std::string(const kube::Object&)> target_name{};
  std::string manager_field{};
  // Whether a reconciliation without news compares the resource with the brokers. There may be thousands of such
  // resources, so a change of their cluster's readiness is no news to them, and only makes them due.
  bool has_short_cut = false;

  // ---- Kinds that own objects in Kubernetes.
  // The kind must look after them whatever happens to its cluster. So it also plans while the cluster is missing or
  // being deleted.
  bool has_objects = false;
  // A change of an object of these kinds reconciles the resource that the label names.
  std::string owner_label{};
  std::vector<std::string> owned_kinds{};

  // ---- Optional.
  // Adds what the very first status must record, even if the driver writes it without a plan of the kind.
  std::function<void(const kube::Object&, kube::Json& status)> initial_status{};
  // Runs after the resource is gone.
  std::function<Status(const Services&, const kube::ObjectKey&)> on_deleted{};
  // Runs every kCheckInterval with the highest priority, beside the reconciliations.
  std::function<void(const Services&, const kube::Object&)> check{};
  // Cancels the requests that are under way.
  std::function<void()> stop{};
};

inline constexpr std::chrono::seconds kCheckInterval{2};

// The plan for a resource that breaks its schema or rules. The API server has accepted it under another schema.
plan::Plan invalid_spec(const Error& error);
// Errors of `observe` and `make_plan`: those of the clients. The driver reports them in the status.
template <class Resource, class Observed>
auto observe_and_plan(Result<Observed> (*observe)(Pass&, const Resource&),
                      Result<plan::Plan> (*make_plan)(const Context&, const Resource&, const Observed&)) {
  return [=](Pass& pass) -> Result<plan::Plan> {
    const Result<Resource> resource = Resource::from(pass.object);
    if (!resource) return invalid_spec(resource.error());
    TRY_ASSIGN(const Observed observed, observe(pass, *resource));
    return make_plan(pass, *resource, observed);
  };
}

// For Kind::refusal: spec.topicNamespaces, and with a `name` also spec.namespacePrefixes.
std::optional<plan::Condition> tenant_refusal(const api::KafkaCluster& cluster, const std::string& name_space,
                                              const std::string& noun, const std::string& name = {});

// Adds an Event about the condition, unless the resource has it with this reason already.
void note_if_new(const kube::Object& object, const plan::Condition& condition, plan::Plan& plan);

}  // namespace millrace::controller
