#include "operator/controller/engine/driver.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/printable.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/status.h"
#include "operator/desired/names.h"
#include "operator/kube/guarded.h"
#include "operator/kube/kinds.h"
#include "operator/kube/text_hash.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/standing.h"

namespace millrace::controller {

namespace {

using kube::Json;
using plan::Plan;
using std::chrono::milliseconds;

constexpr int kRoundsMax = 6;
constexpr std::chrono::seconds kAnnounceTimeMax{2};
constexpr milliseconds kCheckCluster{2'000};       // while it does not answer
constexpr std::chrono::minutes kForbiddenWait{1};  // Permissions can be missing for a moment during an upgrade.

// A character that is cut in two becomes escapes, so the text stays UTF-8.
std::string shortened(const std::string& text, size_t bytes) {
  const std::string line = printable(text);
  return line.size() <= bytes ? line : printable(line.substr(0, bytes)) + " ...";
}

// False if the object does not exist, or if the operator may not read it.
Result<bool> is_seen_deleting(kube::Client& kube, const kube::ObjectKey& key) {
  const Result<kube::Object> object = kube.get(key);
  if (object) return object->is_deleting();
  const bool is_known = object.error().code == Errc::not_found || object.error().code == Errc::permission_denied;
  return is_known ? Result<bool>(false) : object.error();
}

class Driver {
 public:
  Driver(const Kind& kind, Pass& pass) : kind_(kind), pass_(pass), services_(pass.services), kube_(services_.kube) {}

  Result<milliseconds> run() {
    // The cluster cleans up without a finalizer.
    if (pass_.object.is_deleting() && !kind_.finalizer.empty()) {
      if (pass_.object.has_finalizer(kind_.finalizer)) TRY(pass_.read_again());
      if (!pass_.object.has_finalizer(kind_.finalizer)) return plan::kResync;
      TRY(look_at_deletions());
    }
    TRY(look_at_cluster());
    look_at_rivals();
    std::string done;
    for (int round = 0; round < kRoundsMax; ++round) {
      TRY_ASSIGN(Plan plan, next_plan());
      if (plan.has_finalizer == true) TRY(set_finalizer(true));
      if (plan.steps.empty()) return conclude(std::move(plan));
      std::string steps;
      for (const plan::Step& step : plan.steps) steps += plan::to_string(step) + "\n";
      if (steps == std::exchange(done, steps)) break;  // The broker that answered does not know the change yet.
      const Status carried_out = carry_out(plan);
      if (carried_out && (plan.is_final || ends_deletion(plan))) return conclude(std::move(plan));
      if (carried_out) continue;
      const Errc code = carried_out.error().code;
      if (code == Errc::conflict || code == Errc::topic_already_exists || code == Errc::shutting_down)
        return Error{Errc::conflict, carried_out.error().to_string()};
      pass_.failure = carried_out.error();
    }
    return Error{Errc::conflict, "the steps have no effect so far"};
  }

 private:
  Status look_at_deletions() {
    const kube::Kind& definition = *kube::find_kind(kind_.name);
    TRY_ASSIGN(
        pass_.is_definition_deleted,
        is_seen_deleting(kube_, {"CustomResourceDefinition", "", std::string(definition.plural) + ".millrace.dev"}));
    Result<bool> is_deleted = is_being_deleted(kube_, kind_.parent_of(pass_.object));
    // The operator's Role is deleted with the cluster's namespace.
    std::optional<TimePoint>& since = pass_.kept.forbidden_since;
    const bool is_forbidden = !is_deleted && is_deleted.error().code == Errc::permission_denied;
    since = is_forbidden ? std::optional(since.value_or(services_.clock.now())) : std::nullopt;
    if (since && services_.clock.now() - *since >= kForbiddenWait) is_deleted = true;
    TRY_ASSIGN(pass_.is_parent_deleted, std::move(is_deleted));
    return ok();
  }

  Status look_at_cluster() {
    if (!kind_.refusal) return ok();
    TRY_ASSIGN(pass_.cluster, services_.clusters.of(kind_.parent_of(pass_.object), pass_.object.is_deleting()));
    if (pass_.cluster->spec) pass_.refusal = kind_.refusal(*pass_.cluster->spec, pass_.object);
    if (!pass_.cluster->exists && pass_.object.is_deleting() && !kind_.finalizer.empty() && !pass_.is_parent_deleted)
      return Error{Errc::conflict, pass_.cluster->trouble};  // The two looks disagree.
    if (!pass_.cluster->exists) pass_.refusal = plan::waiting("ClusterNotFound", pass_.cluster->trouble);
    return ok();
  }

  void look_at_rivals() {
    if (!kind_.target_name) return;
    const kube::Object& own = pass_.object;
    const auto rank = [&](const kube::Object& one) {
      return std::tuple(!one.has({"status", kind_.manager_field}), one.text_at({"metadata", "creationTimestamp"}),
                        one.uid());
    };
    const api::KafkaCluster* const cluster = pass_.cluster && pass_.cluster->spec ? &*pass_.cluster->spec : nullptr;
    for (const kube::ObjectKey& key :
         services_.cache.keys({kind_.parent_of(own), kind_.name, kind_.target_name(own)})) {
      const std::optional<kube::Object> one = key == own.key() ? std::nullopt : services_.cache.get(key);
      if (!one || one->is_deleting() || (cluster != nullptr && kind_.refusal(*cluster, *one))) continue;
      pass_.rivals.push_back(*one);
      if (rank(*one) < rank(own)) ++pass_.rivals_ahead;
    }
    std::ranges::sort(pass_.rivals, {}, rank);
  }

  Result<Plan> next_plan() {
    pass_.now = services_.clock.now();
    pass_.now_ms = services_.clock.wall_ms();
    const ClusterView* const cluster = pass_.cluster.get();
    if (!kind_.has_objects && (pass_.is_parent_deleted || pass_.is_definition_deleted)) {
      return Plan{.notes = {{false, pass_.is_parent_deleted ? "ClusterGone" : "Retained",
                             "the " + kind_.noun + " is kept, because " +
                                 (pass_.is_parent_deleted ? kind_.parent_of(pass_.object).to_string() : "the CRD") +
                                 " is being deleted or no longer exists"}}};
    }
    if (!kind_.has_objects && cluster != nullptr && !cluster->exists) return Plan{.conditions = {*pass_.refusal}};
    Result<Plan> plan = kube::guarded([&] { return kind_.plan(pass_); });
    if (!plan && plan.error().code == Errc::conflict) return plan;
    if (!plan) return failed(plan.error(), "StepFailed");
    if (plan->steps.empty()) return plan;
    if (kind_.calls_brokers && cluster->is_paused() && !pass_.is_parent_deleted) {
      return Plan{
          .conditions = {plan::waiting("ClusterPaused", "the " + kind_.noun + " stays as it is while annotation " +
                                                            std::string(desired::kPaused) + " of KafkaCluster " +
                                                            cluster->key.name + " is true")}};
    }
    for (const plan::Step& step : plan->steps) {
      const auto result = pass_.tried.find(plan::to_string(step));
      if (result == pass_.tried.end() || result->second) continue;
      const Error& error = result->second.error();
      if (!kind_.calls_brokers) return failed(error, "StepFailed");
      return failed(error, is_spec_error(error.code) ? "InvalidSpec" : "KafkaRefused");
    }
    return plan;
  }

  // Keeps the rest of the status. The cluster may come back with its data, which the status then identifies.
  Result<Plan> failed(const Error& error, const std::string& reason) const {
    Plan plan{.error = error};
    const bool is_unreachable = admin::is_unreachable(error.code);
    if (!kind_.calls_brokers) {
      if (is_unreachable || !pass_.cluster) return error;
      plan.conditions = {plan::waiting(reason, error.to_string())};
    } else if (is_unreachable) {
      const std::string why = pass_.cluster->key.name + " does not answer yet: " + error.to_string();
      plan = {.conditions = {plan::waiting(kind_.unreachable_reason, "KafkaCluster " + why)},
              .check_again = pass_.cluster->bootstrap.empty() ? plan::kCheckSoon : kCheckCluster};
    } else {
      plan.conditions = {plan::stalled(reason, error.context)};
    }
    if (const Json* const warning = pass_.object.condition(plan::kWarning)) {
      plan.conditions.push_back({std::string(plan::kWarning), plan::ConditionStatus::yes, warning->value("reason", ""),
                                 warning->value("message", "")});
    }
    return plan;
  }

  bool ends_deletion(const Plan& plan) const {
    return pass_.object.is_deleting() && !kind_.finalizer.empty() && plan.conditions.empty() &&
           plan.has_finalizer != true;
  }

  Status set_finalizer(bool is_wanted) {
    const kube::Object& object = pass_.object;
    if (object.has_finalizer(kind_.finalizer) == is_wanted) return ok();
    TRY_ASSIGN(pass_.object, kube_.update(is_wanted ? object.with_finalizer(kind_.finalizer)
                                                    : object.without_finalizer(kind_.finalizer)));
    return ok();
  }

  Status write_notes(std::vector<plan::Note>& notes, bool before_steps) {
    for (plan::Note& note : notes) {
      if (before_steps && !note.precedes_steps) continue;
      note.message = shortened(note.message, 1000);
      const TimePoint until = services_.clock.now() + kAnnounceTimeMax;
      const Status written = announce(kube_, pass_.object, note, services_.clock.wall_ms());
      if (!before_steps) continue;
      TRY(written);
      if (services_.clock.now() > until)
        return Error{Errc::conflict, "the plan became too old while its event was written"};
    }
    std::erase_if(notes, [&](const plan::Note& note) { return !before_steps || note.precedes_steps; });
    return ok();
  }

  Status carry_out(Plan& plan) {
    // The cluster may have taken a permission away during a slow pass, and nothing would undo these steps.
    if (pass_.cluster && pass_.cluster->spec) {
      const std::optional<kube::Object> now = services_.cache.get(pass_.cluster->key);
      if (now && now->uid() == pass_.cluster->spec->object.uid() && now->generation() > pass_.cluster->spec->generation)
        return Error{Errc::conflict, "the cluster has changed"};
    }
    TRY(write_notes(plan.notes, true));
    TRY(execute(plan, {kube_, pass_.kafka.get(), pass_.brokers.get(), &pass_.kept.applied, &plan, &pass_.tried},
                pass_.object));
    return write_notes(plan.notes, false);
  }

  // Whether the status may go on saying that the resource is ready.
  bool is_in_grace(const plan::Condition& ready) {
    Memory& kept = pass_.kept;
    if (kind_.calls_brokers && ready.reason == kind_.unreachable_reason && kept.ready_for == intent_of(pass_.object)) {
      if (!kept.unreachable_since) kept.unreachable_since = pass_.now;
      if (pass_.now - *kept.unreachable_since < kUnreachableGrace) return true;
    }
    kept.unreachable_since.reset();
    kept.ready_for = ready.status == plan::ConditionStatus::yes ? intent_of(pass_.object) : "";
    return false;
  }

  // A resource that waits for a stalled cluster or group of workers needs the user as well.
  void inherit_stall(plan::Condition& ready) const {
    if (!kind_.parent_of || ready.status == plan::ConditionStatus::yes || ready.needs_user) return;
    const std::optional<kube::Object> parent = services_.cache.get(kind_.parent_of(pass_.object));
    const Json* const stalled = parent ? parent->condition(plan::kStalled) : nullptr;
    if (stalled == nullptr || kube::number_at(*stalled, {"observedGeneration"}) != parent->generation()) return;
    const std::string available = parent->condition_text(plan::kAvailable, "status");
    const bool is_waiting = ready.reason.starts_with("WaitingFor") || ready.reason == kind_.unreachable_reason ||
                            ready.reason == "PartitionsWithoutLeader" || ready.reason == "ClusterRestoring";
    const bool needs_more_brokers =
        ready.reason == "WaitingForBrokers" || (kind_.has_objects && ready.reason == "WaitingForCluster");
    ready.needs_user = parent->number_at({"status", "readyReplicas"}) == 0 || needs_more_brokers ||
                       (is_waiting && !available.empty() && available != "True");
    if (ready.needs_user) ready.message += "; " + parent->key().to_string() + " is stalled, and its status says why";
  }

  Result<milliseconds> conclude(Plan plan) {
    const kube::Object before = pass_.object;
    if (ends_deletion(plan) || plan.has_finalizer == false) TRY(set_finalizer(false));
    if (plan.conditions.empty() && pass_.refusal && !before.is_deleting()) plan.conditions = {*pass_.refusal};
    if (!plan.conditions.empty() && !is_in_grace(plan.conditions.front())) {
      for (plan::Condition& condition : plan.conditions) condition.message = shortened(condition.message, 8000);
      if (kind_.parent_of && plan.conditions.front().needs_user) note_if_new(before, plan.conditions.front(), plan);
      inherit_stall(plan.conditions.front());
      Json fields = plan.status ? plan.status->json() : pass_.object.json().value("status", Json::object());
      if (!plan.status && kind_.initial_status) kind_.initial_status(pass_.object, fields);
      TRY_ASSIGN(pass_.object, write_status(kube_, pass_.object,
                                            composed_status(pass_.object, std::move(fields), plan, pass_.now_ms)));
    }
    TRY(write_notes(plan.notes, false));
    if (plan.error) return *plan.error;
    const bool is_at_rest = !plan.conditions.empty() || ends_deletion(plan);
    return plan.check_again == milliseconds::zero() && is_at_rest ? plan::kResync : plan.check_again;
  }

  const Kind& kind_;
  Pass& pass_;
  const Services& services_;
  kube::Client& kube_;
};

}  // namespace

Result<admin::Client*> Pass::connect(bool during_restore) {
  if (kafka) return kafka.get();
  if (cluster->bootstrap.empty() || (!cluster->trouble.empty() && !during_restore))
    return Error{Errc::connection_refused, cluster->trouble};
  TRY_ASSIGN(kafka, services.clients.of(cluster->key, cluster->bootstrap));
  return kafka.get();
}

Status Pass::read_again() {
  const Result<kube::Object> fresh = services.kube.get(object.key());
  if (!fresh && fresh.error().code != Errc::not_found) return fresh.error();
  if (fresh && fresh->uid() == object.uid()) {
    object = *fresh;
    return ok();
  }
  services.cache.erase(object);
  return Error{Errc::conflict, object.key().to_string() + " has been deleted"};
}

plan::Plan invalid_spec(const Error& error) { return {.conditions = {plan::stalled("InvalidSpec", error.context)}}; }

std::optional<plan::Condition> tenant_refusal(const api::KafkaCluster& cluster, const std::string& name_space,
                                              const std::string& noun, const std::string& name) {
  if (name_space == cluster.name_space) return std::nullopt;
  if (!api::admits(cluster.topic_namespaces.value_or(std::vector<std::string>()), name_space)) {
    return plan::stalled("NamespaceNotAllowed", cluster.object.key().to_string() + " accepts no " + noun +
                                                    "s from namespace " + name_space +
                                                    ": add that namespace to spec.topicNamespaces of the cluster");
  }
  const std::string why = name.empty() ? "" : api::why_name_is_refused(cluster.namespace_prefixes, name_space, name);
  if (why.empty()) return std::nullopt;
  return plan::stalled("NameNotAllowed", "the " + noun + " cannot have the name " + name + ": " + why);
}

void note_if_new(const kube::Object& object, const plan::Condition& condition, Plan& plan) {
  for (const std::string_view type : {std::string_view(condition.type), plan::kRolloutFailed}) {
    const Json* const before = object.condition(type);
    if (before != nullptr && before->value("reason", "") == condition.reason) return;
  }
  if (std::ranges::count(plan.notes, condition.reason, &plan::Note::reason) == 0)
    plan.notes.push_back({true, condition.reason, condition.message});
}

std::string intent_of(const kube::Object& object) {
  Json metadata = object.json().value("metadata", Json::object());
  for (const char* const name : {"resourceVersion", "finalizers", "managedFields"}) metadata.erase(name);
  return kube::text_hash(metadata.dump());  // It includes the generation of the specification.
}

Result<bool> is_being_deleted(kube::Client& kube, const kube::ObjectKey& key) {
  // Kubernetes empties a namespace in any order.
  TRY_ASSIGN(const bool is_terminating, is_seen_deleting(kube, {"Namespace", "", key.name_space}));
  if (is_terminating) return true;
  const Result<kube::Object> object = kube.get(key);
  if (object) return object->is_deleting();
  return object.error().code == Errc::not_found ? Result<bool>(true) : object.error();
}

Result<milliseconds> drive(const Kind& kind, Pass& pass) { return Driver(kind, pass).run(); }

}  // namespace millrace::controller
