#include "operator/controller/execute/execute.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/strings.h"
#include "broker/base/uuid.h"
#include "operator/controller/execute/budgets.h"
#include "operator/controller/logger.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::controller {

namespace {

constexpr std::string_view kHolder = "millrace-operator-holds";  // field manager of the finalizer of pods

// Treats the error `so_already` as success, because the wanted state exists.
Status unless_so(Status status, Errc so_already) {
  return !status && status.error().code == so_already ? ok() : std::move(status);
}

std::vector<admin::ConfigChange> config_changes(const auto& by_key) {
  std::vector<admin::ConfigChange> changes;
  for (const auto& [key, value] : by_key) changes.push_back({key, value});
  return changes;
}

class Executor {
 public:
  Executor(const plan::Clients& clients, kube::Object& object) : clients_(clients), object_(object) {}

  Status operator()(const plan::ApplyObject& step) {
    ENSURE(clients_.applied != nullptr);
    const Result<kube::Object> stored = clients_.kube.apply(step.object, kube::kFieldManager);
    if (!stored && stored.error().context.find("not declared in schema") != std::string::npos) {
      return Error{stored.error().code, stored.error().context + "; correct the field in spec.template"};
    }
    TRY(stored);
    clients_.applied->insert_or_assign(step.object.key(), plan::applied_as(step.object, *stored));
    return ok();
  }
  Status operator()(const plan::DeleteObject& step) {
    return kube::unless_gone(clients_.kube.remove(step.key, step.uid));
  }
  Status operator()(const plan::RestartPod& step) {
    TRY(check_claim(step));
    const kube::ObjectKey pod{"Pod", object_.name_space(), step.name};
    const bool is_bound = step.is_ready && !(step.passes_own_budget && has_only_own_budget(pod));
    if (!is_bound) return kube::unless_gone(clients_.kube.remove(pod, step.uid));
    Status evicted = kube::unless_gone(clients_.kube.evict(pod, step.uid));
    // The API server refuses with `overloaded` for one disruption budget, and with `io` for several.
    const bool is_refused = !evicted && (evicted.error().code == Errc::overloaded || evicted.error().code == Errc::io);
    if (!is_refused) return evicted;
    // The broker stays. Another one may need the permit, for example the pod that is not ready and made a disruption
    // budget refuse this eviction.
    TRY((*this)(step.permit));
    if (is_held(pod)) TRY((*this)(plan::ReleasePod{step.name, step.uid}));
    const Result<std::vector<kube::Object>> budgets = budgets_of(clients_.kube, pod);
    if (!budgets || budgets->size() < 2) return evicted;
    const std::string names = join(*budgets, ", ", [](const kube::Object& budget) { return budget.name(); });
    return Error{Errc::overloaded, "pod " + step.name + " is selected by several PodDisruptionBudgets, so Kubernetes " +
                                       "refuses to evict it, also when its node is drained: " + names +
                                       ". Delete those that the operator did not create"};
  }
  Status operator()(const plan::ReleasePermit& step) {
    TRY(brokers().release_permit(BrokerId(step.broker), step.holder));
    return ok();
  }
  Status operator()(const plan::DecommissionBroker& step) {
    return brokers().decommission(BrokerId(step.broker), /*moves_max=*/0);
  }
  Status operator()(const plan::CancelDecommission& step) {
    TRY(brokers().cancel_decommission(BrokerId(step.broker)));
    return ok();
  }
  Status operator()(const plan::AlterBrokerConfig& step) {
    return kafka().alter_config({admin::ConfigResource::Type::broker, step.broker ? std::to_string(*step.broker) : ""},
                                config_changes(step.changes));
  }
  Status operator()(const plan::ReturnLeaderships& step) {
    return unless_so(kafka().elect_preferred(BrokerId(step.broker)), Errc::unsupported_version);
  }
  Status operator()(const plan::AddVoter& step) {
    TRY_ASSIGN(const Uuid directory, Uuid::parse(step.directory));
    return unless_so(
        kafka().add_voter({.id = BrokerId(step.broker), .directory = directory, .host = step.host, .port = step.port}),
        Errc::duplicate_voter);
  }
  Status operator()(const plan::RemoveVoter& step) {
    TRY_ASSIGN(const Uuid directory, Uuid::parse(step.directory));
    return unless_so(kafka().remove_voter(BrokerId(step.broker), directory), Errc::voter_not_found);
  }
  Status operator()(const plan::RemoveBroker& step) { return apply(step.set, kube::kFieldManager); }
  Status operator()(const plan::UnregisterBroker& step) {
    return unless_so(brokers().unregister(BrokerId(step.broker)), Errc::broker_not_registered);
  }
  Status operator()(const plan::GrowClaim& step) {
    const kube::Json claim{{"apiVersion", "v1"},
                           {"kind", "PersistentVolumeClaim"},
                           {"metadata",
                            {{"name", step.name},
                             {"namespace", object_.name_space()},
                             {"annotations", {{std::string(desired::kGrownAt), kube::time_text(step.now_ms)}}}}},
                           {"spec", {{"resources", {{"requests", {{"storage", step.size}}}}}}}};
    const Result<kube::Object> grown = clients_.kube.apply(kube::Object(claim), kube::kFieldManager);
    if (grown) return ok();
    return Error{grown.error().code,
                 "claim " + step.name + " cannot grow to " + step.size + ": " + grown.error().context};
  }
  Status operator()(const plan::NoteRestart& step) {
    kube::Json metadata = metadata_of(step.claim, step.uid);
    metadata["annotations"] = {{std::string(step.annotation), step.value}};
    return apply(object_with("PersistentVolumeClaim", std::move(metadata)), "millrace-operator-restarts");
  }
  Status operator()(const plan::HoldPod& step) {
    kube::Json metadata = metadata_of(step.name, step.uid);
    metadata["finalizers"] = kube::Json::array({std::string(desired::kHeld)});
    return apply(object_with("Pod", std::move(metadata)), kHolder);
  }
  Status operator()(const plan::ReleasePod& step) {
    return apply(object_with("Pod", metadata_of(step.name, step.uid)), kHolder);
  }
  Status operator()(const plan::ReplaceSet& step) {
    TRY(kube::unless_gone(clients_.kube.remove_with(step.set.key(), {.uid = step.uid, .keeps_owned = true})));
    if (clients_.kube.get(step.set.key())) {
      return Error{Errc::conflict, step.set.key().to_string() + " has not released its pods yet"};
    }
    return apply(step.set, kube::kFieldManager);
  }
  // Uses a field manager of its own. Otherwise it would remove the fields that GrowClaim applied.
  Status operator()(const plan::MarkClaim& step) { return apply(step.claim, "millrace-operator-claims"); }
  Status operator()(const plan::DeleteClaim& step) {
    const kube::ObjectKey claim{"PersistentVolumeClaim", object_.name_space(), step.name};
    return kube::unless_gone(clients_.kube.remove_with(claim, {.uid = step.uid, .version = step.version}));
  }
  Status operator()(const plan::ReplaceVolume& step) {
    TRY_ASSIGN(const kube::Object pod, clients_.kube.get({"Pod", object_.name_space(), step.pod}));
    const bool is_waiting = pod.uid() == step.pod_uid && pod.text_at({"spec", "nodeName"}).empty();
    if (!is_waiting) return Error{Errc::conflict, "pod " + step.pod + " has found a node"};
    const kube::ObjectKey claim{"PersistentVolumeClaim", object_.name_space(), step.claim};
    TRY(kube::unless_gone(clients_.kube.remove(claim, step.claim_uid)));
    // The node may have returned in between. The kubelet starts no pod whose claim is being deleted.
    const Result<kube::Object> now = clients_.kube.get(pod.key());
    if (!now || now->uid() != step.pod_uid || now->text_at({"spec", "nodeName"}).empty()) return ok();
    return kube::unless_gone(clients_.kube.remove(pod.key(), step.pod_uid));
  }
  Status operator()(const plan::ScaleCluster& step) { return clients_.kube.scale(object_, step.replicas); }
  Status operator()(const plan::Call& step) { return step.make(clients_, object_); }
  Status operator()(const plan::CreateTopic& step) {
    return kafka().create_topic(
        {.name = step.name, .partitions = step.partitions, .replicas = step.replicas, .config = step.config});
  }
  Status operator()(const plan::GrowTopic& step) { return kafka().grow_topic(step.name, step.partitions); }
  Status operator()(const plan::ChangeReplicas& step) {
    admin::Placement placement;
    for (const auto& [index, replicas] : step.replicas) {
      auto& to = placement[PartitionIndex(index)];
      for (const int32_t id : replicas) to.emplace_back(id);
    }
    return kafka().reassign(step.name, placement);
  }
  Status operator()(const plan::AlterTopicConfig& step) {
    return kafka().alter_config(admin::topic_resource(step.name), config_changes(step.changes));
  }
  Status operator()(const plan::SetTopicOwner& step) { return kafka().set_owner(step.name, step.name_space); }
  Status operator()(const plan::DeleteTopic& step) {
    TRY_ASSIGN(const Uuid id, Uuid::parse(step.id));
    return unless_so(kafka().delete_topic(step.name, id), Errc::unknown_topic_id);
  }

  // The controller would count the brokers of these restarts as gone.
  void give_permits_back(std::span<const plan::Step> not_reached) {
    for (const plan::Step& step : not_reached) {
      const auto* const restart = std::get_if<plan::RestartPod>(&step);
      if (restart != nullptr && clients_.brokers != nullptr) static_cast<void>((*this)(restart->permit));
    }
  }

 private:
  Status apply(const kube::Object& object, std::string_view manager) {
    TRY(clients_.kube.apply(object, manager));
    return ok();
  }
  // The uid excludes a later object of this name.
  kube::Json metadata_of(const std::string& name, const std::string& uid) const {
    return {{"name", name}, {"namespace", object_.name_space()}, {"uid", uid}};
  }
  static kube::Object object_with(const char* kind, kube::Json metadata) {
    return kube::Object(kube::Json{{"apiVersion", "v1"}, {"kind", kind}, {"metadata", std::move(metadata)}});
  }
  // The restart of a pod also ends a claim that is being deleted, and its volume. Somebody may have deleted the claim
  // after the plan was made.
  Status check_claim(const plan::RestartPod& step) {
    const std::string name = desired::claim_name(object_.name(), step.permit.broker);
    // The operator has the right to list claims, but not to get one.
    TRY_ASSIGN(const std::vector<kube::Object> claims,
               clients_.kube.list("PersistentVolumeClaim", object_.name_space(), {}));
    const auto claim = std::ranges::find(claims, name, &kube::Object::name);
    if (claim == claims.end() || !claim->is_deleting()) return ok();
    return Error{Errc::conflict, "claim " + name + " is being deleted"};
  }
  // The cluster's own budget lets drains take one broker at a time. The controller allows the restarts of a group.
  bool has_only_own_budget(const kube::ObjectKey& pod) {
    const Result<std::vector<kube::Object>> budgets = budgets_of(clients_.kube, pod);
    return budgets && std::ranges::all_of(*budgets, [&](const auto& one) { return one.is_owned_by(object_.uid()); });
  }
  // A pod that stays must not be held: any later end of it would wait for the operator.
  bool is_held(const kube::ObjectKey& pod) {
    const Result<kube::Object> now = clients_.kube.get(pod);
    return now && now->has_finalizer(desired::kHeld);
  }
  admin::Client& kafka() {
    ENSURE(clients_.kafka != nullptr);
    return *clients_.kafka;
  }
  admin::ClusterAdmin& brokers() {
    ENSURE(clients_.brokers != nullptr);
    return *clients_.brokers;
  }
  const plan::Clients& clients_;
  kube::Object& object_;
};

}  // namespace

Status execute(const plan::Plan& plan, const plan::Clients& clients, kube::Object& object) {
  const std::string about = object.key().to_string();
  Executor executor(clients, object);
  Status refused = ok();
  for (size_t i = 0; i < plan.steps.size(); ++i) {
    const plan::Step& step = plan.steps[i];
    const std::string words = plan::to_string(step);
    Status done = std::visit(executor, step);
    if (clients.results != nullptr) clients.results->insert_or_assign(words, done);
    if (!done && plan::is_independent(step) && !admin::is_unreachable(done.error().code)) {
      if (refused) refused = std::move(done);
      continue;
    }
    if (!done) {
      executor.give_permits_back(std::span(plan.steps).subspan(i + 1));
      return done;
    }
    // A Call may only confirm what is so already. Its Event reports a change.
    if (!std::holds_alternative<plan::Call>(step)) kLog.info("step done", {{"object", about}, {"step", words}});
  }
  return refused;
}

}  // namespace millrace::controller
