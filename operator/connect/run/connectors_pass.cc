#include "operator/connect/run/connectors_pass.h"

#include <algorithm>
#include <utility>

#include "operator/connect/connectors/placeholders.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/run/record.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"

namespace millrace::kafka_connect {
namespace {

constexpr std::chrono::seconds kDecideAgain{1};

std::string rank_of_claim(const kube::Object& object) {
  return (object.has({"status", "name"}) ? "0" : "1") + object.text_at({"metadata", "creationTimestamp"}) +
         object.name();
}

// Reads the API server, because Kubernetes empties a namespace in any order, and the watches may lag.
Result<bool> is_abandoned(const ConnectorsPass& pass, const kube::Object& connector) {
  const bool has_no_workers = pass.sender == nullptr;
  if (!connector.has_finalizer(kConnectorFinalizer)) return has_no_workers;
  if (!connector.is_deleting() && !has_no_workers) return false;
  TRY_ASSIGN(const bool is_going, controller::is_cluster_going(pass.context.kube, api::connect_of(connector)));
  return is_going ? true : controller::is_kind_going(pass.context.kube, "kafkaconnectors.millrace.dev");
}

// Users who name a consumer group may want to share it.
std::optional<plan::Condition> reserve_consumer_group(const ConnectorsPass& pass, const Declared& declared) {
  const Group& group = pass.situation.group;
  const ConnectorUse use = declared.use(pass.situation);
  if (!use.is_sink || use.config.contains("consumer.override.group.id") || declared.name_conflict ||
      !declared.invalid.empty() || !group.cluster ||
      check_placeholders(use.config, group.connect, pass.situation.secrets) ||
      !why_connector_is_refused(use, group).empty()) {
    return std::nullopt;
  }
  const std::string name = consumer_group_of(use);
  const auto rival = pass.inventory.reserve(declared.resource.object.key(), group.connect.cluster, name);
  if (!rival) return std::nullopt;
  return stalled("ConsumerGroupTaken", rival->to_string() + " already uses consumer group " + name +
                                           ", so each sink would get only a part of the records. Choose another name, "
                                           "or set the property consumer.override.group.id");
}

Result<Duration> reconcile_connector(const ConnectorsPass& pass, Declared& declared) {
  const kube::Object& object = declared.resource.object;
  TRY_ASSIGN(declared.is_abandoned, is_abandoned(pass, object));
  declared.group_conflict = reserve_consumer_group(pass, declared);
  const Attempts attempts = pass.sender == nullptr ? Attempts() : pass.sender->attempts_of(object.uid());
  Decision decision = decide(declared, pass.situation, attempts, pass.redactor);
  if (!pass.updates_lags && decision.status.lag)
    decision.status.lag = object.number_at({"status", "lag"}, *decision.status.lag);
  if (decision.change && (pass.sender == nullptr || !pass.sender->has_room(decision.change->kind))) {
    if (decision.change->kind == ChangeKind::restart) return Duration(kDecideAgain);  // The status would count it.
    decision.change.reset();
    decision.check_again = kDecideAgain;
  }
  TRY(record_decision(pass.context.kube, object, decision, pass.situation.now_ms));
  if (decision.change && pass.sender != nullptr)
    pass.sender->send(object.uid(), *std::move(decision.change), pass.rest);
  return decision.check_again;
}

}  // namespace

std::vector<Declared> declared_in(const std::vector<kube::Object>& objects) {
  std::map<std::string, const kube::Object*> managers;
  for (const kube::Object& object : objects) {
    const kube::Object*& manager = managers[api::name_in_connect(object)];
    if (manager == nullptr || rank_of_claim(object) < rank_of_claim(*manager)) manager = &object;
  }
  std::vector<Declared> all;
  all.reserve(objects.size());
  for (const kube::Object& object : objects) {
    Declared& declared = all.emplace_back(Declared::from(object));
    const kube::Object& manager = *managers.at(api::name_in_connect(object));
    if (&manager == &object) continue;
    const std::string taken =
        "connector " + api::name_in_connect(object) + " belongs to KafkaConnector " + manager.name();
    declared.name_conflict =
        manager.is_deleting() ? waiting("NameTaken", taken + ", which is being deleted") : stalled("NameTaken", taken);
  }
  return all;
}

Duration reconcile_connectors(const ConnectorsPass& pass, std::vector<Declared> all) {
  Duration next = kPollInterval;
  controller::ControllerMetrics& metrics = pass.context.metrics;
  for (Declared& declared : all) {
    if (pass.stop.is_set()) break;
    const Result<Duration> done = reconcile_connector(pass, declared);
    metrics.connector_passes.add();
    if (done || done.error().code == Errc::conflict || done.error().code == Errc::not_found) {
      next = std::min<Duration>(next, done ? *done : kDecideAgain);
      if (!declared.invalid.empty()) metrics.connector_invalid.add();
      continue;
    }
    metrics.connector_failures.add();
    controller::kLog.warn("reconciliation failed", {{"object", declared.resource.object.key().to_string()},
                                                    {"error", done.error().to_string()}});
    if (done.error().code == Errc::connection_refused || done.error().code == Errc::timed_out) break;
  }
  return next;
}

}  // namespace millrace::kafka_connect
