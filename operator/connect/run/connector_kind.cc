// Observes a KafkaConnector. connectors/decide.h has its plan and its invariants.

#include <nlohmann/json.hpp>
#include <tuple>

#include "operator/connect/connectors/decide.h"
#include "operator/connect/connectors/placeholders.h"
#include "operator/connect/kafka/connector_names.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/run/kinds.h"
#include "operator/controller/engine/driver.h"
#include "operator/controller/execute/status.h"

namespace millrace::kafka_connect {

namespace {

using controller::Pass;

constexpr std::chrono::seconds kDecideAgain{1};

// A connector that is being deleted still has its name, so the driver's rivals are not enough.
std::optional<plan::Condition> name_conflict(const Pass& pass) {
  const auto rank = [](const kube::Object& one) {
    return std::tuple(!one.has({"status", "name"}), one.text_at({"metadata", "creationTimestamp"}), one.name());
  };
  const std::string name = api::name_in_connect(pass.object);
  kube::Object manager = pass.object;
  for (const kube::Object& one : pass.services.cache.list({api::connect_of(pass.object), "KafkaConnector", name})) {
    if (one.name() != pass.object.name() && rank(one) < rank(manager)) manager = one;
  }
  if (manager.name() == pass.object.name()) return std::nullopt;
  const std::string taken = "connector " + name + " belongs to KafkaConnector " + manager.name();
  return manager.is_deleting() ? waiting("NameTaken", taken + ", which is being deleted") : stalled("NameTaken", taken);
}

// Two groups of workers know nothing of each other, and sinks with the same name would each get a part of the records.
// Users who name a consumer group may want to share it.
std::optional<plan::Condition> consumer_group_conflict(const Pass& pass, Groups& groups, const ObservedGroup& observed,
                                                       const Declared& declared) {
  const Group& group = observed.group;
  const ConnectorUse use = declared.use(observed);
  const std::string name = consumer_group_of(use);
  if (!use.is_sink || use.config.contains(kSinkGroupProperty) || declared.name_conflict || !declared.invalid.empty() ||
      !group.cluster || pass.object.text_at({"status", "consumerGroup"}) == name ||
      check_placeholders(use.config, group.connect, observed.secrets) ||
      !why_connector_is_refused(use, group).empty()) {
    return std::nullopt;
  }
  const auto rival = groups.other_user(pass.services, declared.resource, group.connect.cluster, name);
  if (!rival) return std::nullopt;
  return stalled("ConsumerGroupTaken", rival->to_string() + " already uses consumer group " + name +
                                           ", so each sink would get only a part of the records. Choose another name, "
                                           "or set the property consumer.override.group.id");
}

Result<plan::Plan> observe_and_plan_connector(Pass& pass, Groups& groups) {
  const kube::Object& object = pass.object;
  const kube::ObjectKey parent = api::connect_of(object);
  const std::optional<kube::Object> connect = pass.services.cache.get(parent);
  const bool exists = connect && !connect->is_deleting();
  const bool has_workers = exists && connect->condition_text("Ready", "reason") != "TooManyGroups";
  auto [state, snapshot] = has_workers ? groups.find(parent) : Groups::Entry();
  if (!has_workers) {
    snapshot = std::make_shared<GroupSnapshot>(GroupSnapshot{
        {.outage = exists
                       ? waiting("WaitingForWorkers", "KafkaConnect " + parent.name + " is unavailable: see its status")
                       : waiting("ConnectNotFound", parent.to_string() + " does not exist"),
         .now = pass.now,
         .now_ms = pass.now_ms}});
  } else if (!snapshot || state->uid != connect->uid() || !snapshot->intents.contains(object.uid()) ||
             snapshot->intents.at(object.uid()) != controller::intent_of(object)) {
    pass.services.enqueue(parent, kCombineTime);
    return plan::Plan{.check_again = kPollInterval,
                      .has_finalizer = object.is_deleting() ? std::optional(true) : std::nullopt};
  }

  const ObservedGroup& observed = snapshot->observed;
  Declared declared = Declared::from(object);
  declared.name_conflict = name_conflict(pass);
  declared.group_conflict = consumer_group_conflict(pass, groups, observed, declared);
  if (object.is_deleting() && declared.resource.deletion_policy == "DeleteWithOffsets") {
    // The workers delete the group of the configuration that they run.
    const auto running = snapshot->consumer_groups.find(declared.resource.connector);
    const std::string group =
        running == snapshot->consumer_groups.end() ? object.text_at({"status", "consumerGroup"}) : running->second;
    if (!group.empty() && connect)
      declared.shares_offsets_with =
          groups.other_user(pass.services, declared.resource, api::cluster_of(*connect), group);
  }
  // The finalizer must be gone before the operator's Role goes with the namespace.
  declared.is_abandoned = !object.is_deleting() && (!has_workers || snapshot->is_being_deleted);
  if (declared.is_abandoned && object.has_finalizer(kConnectorFinalizer)) {
    TRY_ASSIGN(declared.is_abandoned, controller::is_being_deleted(pass.services.kube, parent));
  }

  Decision decision =
      decide(declared, observed, state ? state->sender.attempts_of(object.uid()) : Attempts(), snapshot->redactor);
  if (!snapshot->updates_lags && decision.status.lag)
    decision.status.lag = object.number_at({"status", "lag"}, *decision.status.lag);
  const bool must_wait = decision.change && (!state || !state->sender.has_room(decision.change->kind));
  const Duration next = must_wait ? kDecideAgain : decision.check_again;
  if (has_workers && next < kPollInterval) pass.services.enqueue(parent, std::max<Duration>(next, kCombineTime));
  plan::Plan plan{.notes = std::move(decision.notes), .check_again = has_workers ? plan::kResync : kPollInterval};
  // The status would count the restart.
  if (must_wait && decision.change->kind == ChangeKind::restart) return plan::Plan{.check_again = plan.check_again};
  plan.has_finalizer = decision.has_finalizer;
  if (object.is_deleting() && !decision.has_finalizer) return plan;
  plan.conditions = {decision.ready};
  if (decision.ready.reason.ends_with("Failed")) controller::note_if_new(object, decision.ready, plan);
  plan.status = kube::Object(api::to_json(decision.status));
  plan.is_final = true;
  if (!decision.change || must_wait) return plan;
  plan.steps = {
      controller::record_status(plan.status->json()),
      plan::Call{"send the change", [sending = state, rest = snapshot->rest, change = *std::move(decision.change)](
                                        const plan::Clients&, kube::Object& resource) {
                   sending->sender.send(resource.uid(), change, rest);
                   return ok();
                 }}};
  return plan;
}

}  // namespace

controller::Kind connector_kind(const std::shared_ptr<Groups>& groups) {
  return {.name = "KafkaConnector",
          .noun = "connector",
          .finalizer = std::string(kConnectorFinalizer),
          .plan = [groups](Pass& pass) { return observe_and_plan_connector(pass, *groups); },
          .parent_of = api::connect_of,
          .calls_brokers = false,
          .target_name = api::name_in_connect,
          .manager_field = "name"};
}

}  // namespace millrace::kafka_connect
