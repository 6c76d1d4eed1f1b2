// Observes a KafkaConnect, and asks its workers. workers/workers.h has its plan and its invariants.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/numbers.h"
#include "operator/connect/connectors/decide.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/names.h"
#include "operator/connect/run/kinds.h"
#include "operator/controller/engine/driver.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/kube/guarded.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::kafka_connect {
namespace {

constexpr std::chrono::seconds kPollAgain{1};
constexpr std::chrono::seconds kLagInterval{30};  // A busy sink's lag differs in every poll.
constexpr size_t kListedNamesMax = 100;

Result<Secrets> read_listed_secrets(kube::Client& kube, const api::KafkaConnect& connect) {
  Secrets secrets;
  for (const api::LocalRef& listed : connect.secrets) {
    TRY_ASSIGN(const std::optional<kube::Object> secret,
               controller::find_secret(kube, connect.name_space, listed.name));
    if (!secret) continue;
    desired::SecretData& data = secrets[listed.name] = desired::data_of(*secret);
    for (const auto& [key, value] : secret->at({"data"}).items()) data.try_emplace(key);  // the empty ones
  }
  return secrets;
}

bool have_several_autoscalers(const std::vector<kube::Object>& autoscalers, const kube::ObjectKey& connect,
                              const std::vector<Declared>& declared) {
  std::set<kube::ObjectKey> targets{connect};
  for (const Declared& one : declared) targets.insert(one.resource.object.key());
  return 1 < std::ranges::count_if(autoscalers, [&](const kube::Object& one) {
           return targets.contains({one.text_at({"spec", "scaleTargetRef", "kind"}), connect.name_space,
                                    one.text_at({"spec", "scaleTargetRef", "name"})});
         });
}

void list_connectors(const Poll& poll, const std::vector<Declared>& declared, api::KafkaConnectStatus& status) {
  constexpr size_t kListedNameBytesMax = 1000;
  status.version = poll.version;
  status.plugins = poll.plugins;
  status.plugins.resize(std::min(status.plugins.size(), kListedNamesMax));
  status.connectors = static_cast<int32_t>(poll.connectors->size());
  std::set<std::string> named;
  for (const Declared& one : declared) named.insert(one.resource.connector);
  status.unmanaged_connectors.clear();
  for (const auto& [name, connector] : *poll.connectors) {
    if (named.contains(name) || name.size() > kListedNameBytesMax) continue;
    if (status.unmanaged_connectors.size() < kListedNamesMax) status.unmanaged_connectors.push_back(name);
  }
}

void learn_secrets(const std::vector<Declared>& declared, GroupState& state) {
  ObservedGroup& observed = state.next.observed;
  Redactor& redactor = state.next.redactor;
  if (redactor.is_full() || state.known_secrets.size() > Redactor::kValuesMax) {
    redactor = {};
    state.known_secrets.clear();
  }
  const Group& group = observed.group;
  for (const auto& [name, data] : observed.secrets) {
    const std::string hash = state.workers.hash_of(data);
    if (state.known_secrets.insert(hash).second) {
      for (const auto& [key, value] : data) redactor.add_secret(value);
    }
    for (const Worker& worker : group.workers) {
      const bool has_it = worker.secret_hashes.contains(name) && worker.secret_hashes.at(name) == hash;
      if (worker.is_ready && !has_it) observed.awaited_secrets.insert(name);
    }
  }
  for (const std::string& value : group.credentials) redactor.add_secret(value);
  redactor.add_config(state.valid->config);
  redactor.add_config(group.connect.config);
  for (const Declared& one : declared) redactor.add_config(one.resource.config);
  for (const ConnectorUse& use : state.uses) redactor.add_config(use.config);
  // A Secret may have changed while no operator ran.
  bool knows_all = true;
  for (const Worker& worker : group.workers) {
    for (const auto& [name, hash] : worker.secret_hashes) knows_all = knows_all && state.known_secrets.contains(hash);
  }
  redactor.withhold(!knows_all);
}

// Follows Workers::observe().
Status ask_workers(controller::Pass& pass, const std::vector<Declared>& declared, GroupState& state) {
  ObservedGroup& observed = state.next.observed;
  Poll& poll = state.poll = state.poller.poll(observed.group);
  if (poll.has_new_worker) {
    state.sender.forget_failures();
    state.hurries_until = observed.now + kPollInterval / 2;  // It is about to start its tasks.
  }
  if (poll.connectors) {
    state.uses.clear();
    state.next.consumer_groups.clear();
    for (const auto& [name, live] : *poll.connectors) {
      const ConnectorUse& use =
          state.uses.emplace_back(ConnectorUse{name, live.type == "sink", live.config, false, topics_denied_to(live)});
      if (use.is_sink && why_connector_is_refused(use, observed.group).empty())
        state.next.consumer_groups[name] = consumer_group_of(use);
    }
  }
  // After the responses, which therefore have no newer values.
  TRY_ASSIGN(observed.secrets, read_listed_secrets(pass.services.kube, *state.valid));
  learn_secrets(declared, state);
  if (poll.has_asked && !poll.connectors)
    poll.connectors = Error{poll.connectors.error().code, state.next.redactor.line(poll.connectors.error().context)};
  observed.kafka = state.read_kafka(observed.group, state.uses);
  if (poll.connectors) discard_outdated_states(observed.group, observed.kafka, *poll.connectors);
  if (const auto autoscalers = pass.services.kube.list("HorizontalPodAutoscaler", pass.object.name_space(), {}))
    observed.has_several_autoscalers = have_several_autoscalers(*autoscalers, pass.object.key(), declared);
  return ok();
}

// Begins the next snapshot.
void begin_poll(const controller::Pass& pass, const std::vector<Declared>& declared, GroupState& state) {
  GroupSnapshot& next = state.next;
  next.intents.clear();
  for (const Declared& one : declared) next.intents[one.resource.uid] = controller::intent_of(one.resource.object);
  state.sender.collect(next.intents);
  next.observed = {.has_several_autoscalers = next.observed.has_several_autoscalers,
                   .is_local = pass.services.defaults.is_local,
                   .now = pass.now,
                   .now_ms = pass.now_ms};
  next.updates_lags = pass.now >= state.lags_due;
  if (next.updates_lags) state.lags_due = pass.now + kLagInterval;
  const Result<kube::Object> name_space = pass.services.kube.get({"Namespace", "", pass.object.name_space()});
  next.is_being_deleted = name_space && name_space->is_deleting();
}

// Has the KafkaConnectors reconciled with what the workers have said.
void publish(const controller::Pass& pass, const GroupState& state, const Result<Connectors>& connectors,
             Groups& groups) {
  GroupSnapshot snapshot = state.next;
  ObservedGroup& observed = snapshot.observed;
  if (connectors) {
    observed.connectors = *connectors;
    observed.plugins = state.poll.plugins;
  } else {
    observed.is_too_large = connectors.error().code == Errc::message_too_large;
    observed.outage = waiting("WaitingForWorkers",
                              "KafkaConnect " + pass.object.name() + " is unavailable: " + connectors.error().context);
  }
  snapshot.rest = state.poll.rest;
  groups.publish(pass.object.key(), std::move(snapshot));
  for (const kube::ObjectKey& key : pass.services.cache.keys({pass.object.key(), "KafkaConnector"}))
    pass.services.enqueue(key, {});
}

// Any namespace can create a KafkaTopic with this name, so those that the cluster refuses do not count.
bool has_kafka_topic(const controller::Pass& pass, const api::KafkaCluster& cluster, const std::string& topic) {
  const std::vector<kube::ObjectKey> all = pass.services.cache.keys({pass.cluster->key, "KafkaTopic", topic});
  return std::ranges::any_of(all, [&](const kube::ObjectKey& one) {
    return !controller::tenant_refusal(cluster, one.name_space, "topic", topic);
  });
}

// Workers create their topics with the cluster's default replication factor, which grows with the cluster. A topic that
// users size themselves stays as it is. An error only postpones the change.
Status add_replicas(controller::Pass& pass, const Group& group, plan::Plan& plan) {
  const api::KafkaCluster& cluster = *group.cluster;
  const auto set = cluster.config.find("default.replication.factor");
  const int32_t wanted = set == cluster.config.end() ? desired::replicas_by_default(cluster.replicas)
                                                     : leading_number<int32_t>(set->second).value_or(0);
  if (pass.cluster->is_paused() || group.connect.object.annotation(desired::kPaused) == "true" ||
      plan::ready_count(pass.cluster->pods) != cluster.replicas)
    return ok();
  for (const auto& [kind, topic] : {std::pair("config", group.names.config_topic),
                                    {"offset", group.names.offset_topic},
                                    {"status", group.names.status_topic}}) {
    if (group.connect.config.contains(std::string(kind) + ".storage.replication.factor") ||
        has_kafka_topic(pass, cluster, topic)) {
      continue;
    }
    TRY_ASSIGN(admin::Client* const kafka, pass.connect());
    TRY_ASSIGN(std::optional<admin::TopicDescription> described, kafka->describe_topic(topic));
    if (!described || described->replica_count().value_or(wanted) >= wanted) continue;
    TRY_ASSIGN(const plan::ReplicaPlaces places, controller::places_of(*kafka, cluster.replicas, described));
    if (!described || std::cmp_less(places.brokers.size(), wanted)) continue;
    plan.steps.emplace_back(plan::ChangeReplicas{topic, plan::with_replica_count(places, wanted)});
    plan.notes.push_back({false, "ReplicasChange",
                          "the replication factor of topic " + topic + " changes to " + std::to_string(wanted)});
  }
  return ok();
}

Result<plan::Plan> observe_and_plan_connect(controller::Pass& pass, Groups& groups) {
  const bool is_first_round = pass.tried.empty();
  if (is_first_round) TRY(pass.read_again());
  if (pass.object.is_deleting()) {
    groups.erase(pass.object.key());
    return plan::Plan{.check_again = plan::kResync};
  }
  const std::shared_ptr<GroupState> state = groups.state_of(pass.services, pass.object);
  if (!state) {
    return plan::Plan{
        .conditions = {stalled("TooManyGroups",
                               "one operator runs at most " + std::to_string(Groups::kGroupsMax) + " KafkaConnects")}};
  }
  std::vector<Declared> declared;
  for (const kube::Object& one : pass.services.cache.list({pass.object.key(), "KafkaConnector"}))
    declared.push_back(Declared::from(one));
  if (is_first_round) begin_poll(pass, declared, *state);
  // Kubernetes deletes the pods of a namespace first.
  if (state->next.is_being_deleted) {
    publish(pass, *state, Error{Errc::shutting_down, "the namespace is being deleted"}, groups);
    return plan::Plan{.check_again = kPollInterval};
  }

  const Result<api::KafkaConnect> read = api::KafkaConnect::from(pass.object);
  if (read) state->valid = *read;
  ObservedGroup& observed = state->next.observed;
  const Status outcome = kube::guarded([&]() -> Status {
    if (!state->valid) return read.error();
    state->valid->object = pass.object;
    TRY_ASSIGN(observed.group, state->workers.observe(pass, *state->valid));
    return is_first_round ? ask_workers(pass, declared, *state) : ok();
  });
  if (!outcome) {
    observed.group = {};
    if (!admin::is_unreachable(outcome.error().code))
      publish(pass, *state, Error{outcome.error().code, "see its status"}, groups);
    if (!read) return controller::invalid_spec(read.error());
    if (outcome.error().code != Errc::permission_denied) return outcome.error();
    return plan::Plan{.conditions = {stalled("Forbidden", outcome.error().context)}, .check_again = kPollInterval};
  }
  const Poll& poll = state->poll;
  // A worker that has just been stopped should not change the status of every connector.
  const bool has_failed = poll.has_asked && !poll.connectors;
  if ((is_first_round && !std::exchange(state->has_poll_failed, has_failed) && has_failed) || state->stop.is_set())
    return plan::Plan{.check_again = kPollAgain};

  Result<WorkersReport> report = !read ? WorkersReport{.plan = controller::invalid_spec(read.error())}
                                       : state->workers.plan(pass, observed.group,
                                                             {observed.secrets, poll.connectors, poll.version,
                                                              observed.kafka, state->next.redactor});
  observed.is_rolling = report && report->is_rolling;
  // The connectors go on even if a step fails, so this cannot wait for the last round.
  publish(pass, *state, poll.connectors, groups);
  TRY(report);
  if (read) {
    api::KafkaConnectStatus before = api::connect_status_of(pass.object);
    report->status.version = before.version;
    report->status.plugins = std::move(before.plugins);
    report->status.connectors = before.connectors;
    report->status.unmanaged_connectors = std::move(before.unmanaged_connectors);
    if (poll.connectors) list_connectors(poll, declared, report->status);
    report->plan.status = kube::Object(api::to_json(report->status));
    const bool serves = report->plan.conditions.front().status == plan::ConditionStatus::yes && poll.connectors;
    if (is_first_round && state->next.updates_lags && serves && report->plan.steps.empty())
      static_cast<void>(add_replicas(pass, observed.group, report->plan).has_value());
  }
  const std::chrono::milliseconds poll_in = pass.now < state->hurries_until ? kPollAgain : kPollInterval;
  report->plan.check_again = read ? std::min(report->plan.check_again, poll_in) : poll_in;
  return std::move(report->plan);
}

}  // namespace

controller::Kind connect_kind(const std::shared_ptr<Groups>& groups) {
  return {.name = "KafkaConnect",
          .priority = controller::Priority::connect,
          .plan = [groups](controller::Pass& pass) { return observe_and_plan_connect(pass, *groups); },
          .parent_of = api::cluster_of,
          .refusal =
              [](const api::KafkaCluster& cluster, const kube::Object& connect) {
                return controller::tenant_refusal(cluster, connect.name_space(), "worker");
              },
          .calls_brokers = false,
          .has_objects = true,
          .owner_label = std::string(kConnectLabel),
          .owned_kinds = {"Pod"},
          .on_deleted =
              [groups](const controller::Services& services, const kube::ObjectKey& key) {
                groups->erase(key);
                for (const kube::ObjectKey& one : services.cache.keys({key, "KafkaConnector"}))
                  services.enqueue(one, {});
                return ok();
              },
          .stop = [groups] { groups->stop(); }};
}

}  // namespace millrace::kafka_connect
