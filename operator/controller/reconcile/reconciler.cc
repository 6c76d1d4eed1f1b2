#include "operator/controller/reconcile/reconciler.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/api/kafka_topic.h"
#include "operator/api/kafka_user.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/spec_errors.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"
#include "operator/controller/reconcile/console_pass.h"
#include "operator/controller/reconcile/group_pass.h"
#include "operator/controller/reconcile/mirror_pass.h"
#include "operator/controller/reconcile/schema_pass.h"
#include "operator/controller/reconcile/user_pass.h"
#include "operator/desired/keys.h"
#include "operator/desired/names.h"
#include "operator/desired/security.h"
#include "operator/plan/access/cluster_console.h"
#include "operator/plan/access/cluster_security.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_crashes.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/topics/topic_plan.h"
#include "operator/plan/volumes/cluster_offline_growth.h"

namespace millrace::controller {

using kube::Json;

namespace {

constexpr std::chrono::seconds kAnnounceTimeMax{2};
constexpr std::chrono::milliseconds kRenewalLook{10'000};  // while new certificate authorities replace the old ones
constexpr std::chrono::milliseconds kRepeatPause{2'000};   // between steps that have no effect
constexpr int kRoundsMax = 4;                              // rounds of steps in one pass over a topic
constexpr std::chrono::milliseconds kNewsTime{100};        // until all brokers know a change of the controller

// A crash makes the health checks write the status too, and the pod may be gone by the next pass.
Status record_crashes(kube::Client& kube, kube::Object cluster, const std::vector<plan::PodFacts>& pods) {
  constexpr int kAttemptsMax = 3;
  for (int attempt = 1;; ++attempt) {
    std::optional<Json> status = plan::status_with_crashes(cluster, pods);
    if (!status) return ok();
    const Result<kube::Object> written = write_status(kube, cluster, *std::move(status));
    if (written) return ok();
    if (written.error().code != Errc::conflict || attempt == kAttemptsMax) return written.error();
    TRY_ASSIGN(kube::Object fresh, kube.get(cluster.key()));
    if (fresh.uid() != cluster.uid()) return ok();
    cluster = std::move(fresh);
  }
}

// The topic is ready, and no step or answer is pending.
bool is_steady(const plan::Plan& plan) {
  // Only a whole pass notices that the cause of a warning is gone.
  const auto is_warning = [](const plan::Condition& one) { return one.type == plan::kWarning; };
  return plan.check_again == plan::kResync && std::ranges::none_of(plan.conditions, is_warning) &&
         std::any_of(plan.conditions.begin(), plan.conditions.end(), [](const plan::Condition& one) {
           return one.type == plan::kReady && one.status == plan::ConditionStatus::yes;
         });
}

// Reports why the steps of a plan do not bring the cluster further.
void add_block(const plan::Block& block, plan::Plan& plan) {
  plan.blocked_by.push_back(block);
  for (plan::Condition& condition : plan.conditions) {
    if (condition.type == plan::kProgressing && condition.status == plan::ConditionStatus::no) {
      condition = {condition.type, plan::ConditionStatus::yes, block.rule, block.message};
    }
    const bool is_kept_from_it = condition.type == plan::kReady && condition.status == plan::ConditionStatus::no;
    if (is_kept_from_it) condition.message.append("; ").append(block.message);
  }
}

// Whether the status of the cluster has this reason already.
bool is_told(const kube::Object& cluster, const std::string& message) {
  const Json blocked = cluster.json().value("/status/rollout/blockedBy"_json_pointer, Json::array());
  return std::any_of(blocked.begin(), blocked.end(),
                     [&](const Json& one) { return one.value("message", "") == message; });
}

// A restore into another namespace brings users whose owners the cluster does not admit.
plan::Note kept_users_note(const admin::OwnedUser& first) {
  return {true, "RestoredUsersNotAdmitted",
          "restored users such as " + first.name +
              " belong to namespaces that spec.userNamespaces does not list, and will be removed when the restore is "
              "completed. To keep them, create their KafkaUsers in the cluster's namespace, or list their namespaces"};
}

plan::Plan refusal_plan(const Error& error, const char* reason) {
  plan::Plan plan{.check_again = plan::kResync};
  plan.conditions.push_back({std::string(plan::kReady), plan::ConditionStatus::no, reason, error.context, true});
  return plan;
}

}  // namespace

Result<Outcome> Reconciler::reconcile(const kube::ObjectKey& key) {
  if (key.kind == "KafkaTopic") {
    if (std::optional<kube::Object> known = topics_.take_known(key.name_space, key.name)) {
      return reconcile_topic(*std::move(known));
    }
  }
  const uint64_t read = key.kind == "KafkaCluster" ? memory_.begin_read(key) : 0;
  Result<kube::Object> object = kube_.get(key);
  if (!object) {
    if (object.error().code != Errc::not_found) return object.error();
    if (key.kind == "KafkaCluster") {
      TRY(let_pods_go(key));
      memory_.drop(key);
      node_networks_.forget(key);
      health_.forget(key);
      repeated_.note(key, "");
      clients_.forget(key);
      applied_.forget(key);
    }
    if (key.kind == "KafkaTopic") topics_.forget(key.name_space, key.name, "");
    if (key.kind == "KafkaGroup") groups_.forget(key.name_space, key.name, "");
    if (key.kind == "KafkaSchema") schemas_.forget(key.name_space, key.name, "");
    if (key.kind == "KafkaMirror") {
      mirrors_.forget(key);
      mirror_memory_.forget(key);
    }
    steady_.forget(key);
    return Outcome{.exists = false};
  }
  if (key.kind == "KafkaGroup") {
    const Result<api::KafkaGroup> group = api::KafkaGroup::from(*object);
    if (!group) return refuse_spec(*object, group.error());
    TRY_ASSIGN(const TopicScope scope, scope_of(group->cluster));
    TRY_ASSIGN(const auto next, reconcile_group({kube_, clients_, groups_, scope, clock_.wall_ms()}, *group));
    return Outcome{.check_again = next};
  }
  if (key.kind == "KafkaSchema") {
    const Result<api::KafkaSchema> schema = api::KafkaSchema::from(*object);
    if (!schema) return refuse_spec(*object, schema.error());
    TRY_ASSIGN(const TopicScope scope, scope_of(schema->cluster));
    const SchemaPassContext context{kube_, clients_, schemas_, mirrors_, scope, clock_.wall_ms()};
    TRY_ASSIGN(const auto next, reconcile_schema(context, *schema));
    return Outcome{.check_again = next};
  }
  if (key.kind == "KafkaMirror") {
    mirrors_.put(*object);
    const Result<api::KafkaMirror> mirror = api::KafkaMirror::from(*object);
    if (!mirror) return refuse_spec(*object, mirror.error());
    Result<ClusterView> view = clusters_.of(mirror->cluster);
    // A deletion ends after a while even if the cluster cannot be read.
    if (!view && mirror->is_deleting)
      view =
          ClusterView{.state = plan::ClusterState::unreachable, .trouble = view.error().to_string(), .bootstrap = ""};
    TRY_ASSIGN(const ClusterView cluster, std::move(view));
    TRY_ASSIGN(const auto next,
               reconcile_mirror({kube_, clients_, mirrors_, mirror_memory_, cluster, clock_}, *mirror));
    return Outcome{.check_again = next};
  }
  if (key.kind == "KafkaUser") {
    if (const auto user = api::KafkaUser::from(*object); !user) return refuse_spec(*object, user.error());
    TRY_ASSIGN(const auto next, reconcile_user({kube_, clients_, clusters_, name_spaces_, clock_.wall_ms()}, *object));
    return Outcome{.check_again = next};
  }
  return key.kind == "KafkaCluster" ? reconcile_cluster(*object, read) : reconcile_topic(*std::move(object));
}

plan::Plan Reconciler::plan_for(const api::KafkaCluster& cluster, plan::ClusterObserved& observed) {
  observe_brokers(clients_, cluster, observed);
  observed.applied = applied_.of(cluster.object.key());
  observed.now_ms = clock_.wall_ms();
  plan::Plan plan = plan::plan_cluster(cluster, observed, defaults_);
  if (!plan.ask) return plan;
  observed.answer = ask(clients_, cluster, observed, *plan.ask);
  return plan::plan_cluster(cluster, observed, defaults_);
}

std::optional<Outcome> Reconciler::look_at_brokers(const kube::ObjectKey& key) {
  std::optional<ClusterMemory::Seen> seen = memory_.recall(key);
  if (!seen) return std::nullopt;
  const Result<api::KafkaCluster> cluster = api::KafkaCluster::from(seen->cluster);
  if (!cluster) return std::nullopt;
  plan::Plan plan = plan_for(*cluster, seen->objects);
  if (!plan.steps.empty() || !plan.notes.empty()) return std::nullopt;
  plan::add_console_condition(plan::last_console_condition(seen->cluster), plan);
  const Result<kube::Object> written =
      write(seen->cluster, plan::cluster_status(*cluster, seen->objects, plan, defaults_), plan);
  if (!written) return std::nullopt;
  memory_.update(*written);
  return Outcome{.check_again = plan.check_again};
}

Status Reconciler::let_pods_go(const kube::ObjectKey& cluster) {
  plan::ClusterObserved observed;
  TRY_ASSIGN(observed.pods, observe_pods(kube_, cluster.name_space, cluster.name));
  plan::Plan plan;
  plan::let_pods_go(observed, plan);
  kube::Object gone(
      Json{{"kind", cluster.kind}, {"metadata", {{"namespace", cluster.name_space}, {"name", cluster.name}}}});
  return execute(plan, {.kube = kube_}, gone);
}

// The Secrets of a cluster whose clients have no security matter only to new pods, and once in months.
Result<KeptKeys> Reconciler::keep_keys_in_time(const api::KafkaCluster& cluster, const plan::ClusterObserved& objects) {
  std::string facts = cluster.uid + " " + std::to_string(cluster.generation) + " " +
                      desired::to_string(plan::broker_tls_stage(cluster, objects));
  for (const std::string_view name : {desired::kRenewAuthorities, desired::kPaused})
    facts += " " + cluster.object.annotation(name);
  for (const plan::PodFacts& pod : objects.pods) facts += " " + pod.uid;
  if (secret_looks_.is_recent(cluster.object.key(), facts, clock_.now())) return KeptKeys();
  TRY_ASSIGN(KeptKeys keys, keep_keys(kube_, clients_, cluster, objects, defaults_, clock_.wall_ms()));
  if (!desired::is_secure(cluster) && !keys.are_renewed && keys.problems.empty()) {
    secret_looks_.note(cluster.object.key(), std::move(facts), clock_.now());
  }
  return keys;
}

// A manifest that asks for no TLS must also work where the operator cannot have the Secrets.
Result<KeptKeys> Reconciler::choose_and_keep_keys(const api::KafkaCluster& cluster, plan::ClusterObserved& objects) {
  const bool needs_keys = plan::broker_tls_stage(cluster, objects) != desired::BrokerTls::disabled;
  objects.supports_tls = plan::supports_tls(cluster, defaults_);
  Result<KeptKeys> keys = keep_keys_in_time(cluster, objects);
  if (keys || needs_keys) return keys;
  const Errc code = keys.error().code;
  if (code != Errc::already_exists && code != Errc::permission_denied) return keys;
  objects.supports_tls = false;
  const std::string words = "The brokers begin without TLS between them: " + keys.error().context;
  write_event(kube_, cluster.object, {true, "NoBrokerTls", words}, clock_.wall_ms());
  return KeptKeys();
}

bool Reconciler::remove_users_in_time(const api::KafkaCluster& cluster, const plan::ClusterObserved& observed) {
  std::string facts = cluster.uid + " " + std::to_string(cluster.generation) + " " +
                      std::to_string(static_cast<int>(plan::restore_stage(observed.kafka)));
  if (defaults_.is_local || !observed.kafka.is_certain() || cluster.object.annotation(desired::kPaused) == "true" ||
      user_looks_.is_recent(cluster.object.key(), facts, clock_.now())) {
    return false;
  }
  const Result<LentKafka> kafka = client_of(clients_, cluster, observed.pods);
  if (kafka && plan::restore_stage(observed.kafka) != plan::RestoreStage::none) {
    const Result<std::vector<admin::OwnedUser>> kept = find_outside_users(**kafka, cluster);
    if (kept && !kept->empty()) write_event(kube_, cluster.object, kept_users_note(kept->front()), clock_.wall_ms());
    if (kept) user_looks_.note(cluster.object.key(), std::move(facts), clock_.now());
    return false;
  }
  const Result<bool> has_found = kafka ? remove_outside_users(**kafka, cluster) : kafka.error();
  if (!has_found) {
    kLog.warn("cannot remove the users of namespaces that are not admitted",
              {{"object", cluster.object.key().to_string()}, {"error", has_found.error().to_string()}});
    return false;  // the next resync tries again
  }
  if (*has_found) {
    write_event(kube_, cluster.object,
                {true, "UsersRemoved", "removed users of namespaces that spec.userNamespaces does not list"},
                clock_.wall_ms());
  }
  if (!*has_found) user_looks_.note(cluster.object.key(), std::move(facts), clock_.now());
  return *has_found;
}

Result<Outcome> Reconciler::reconcile_cluster(const kube::Object& object, uint64_t read) {
  if (object.is_deleting()) {
    TRY(let_pods_go(object.key()));
    return Outcome{.check_again = plan::kResync};
  }
  const Result<api::KafkaCluster> cluster = api::KafkaCluster::from(object);
  if (!cluster) return refuse_spec(object, cluster.error());
  TRY_ASSIGN(plan::ClusterObserved objects, observe_objects(kube_, *cluster));
  health_.note(object, objects.pods);
  const Result<KeptKeys> keys = choose_and_keep_keys(*cluster, objects);
  if (!keys && (admin::is_unreachable(keys.error().code) || keys.error().code == Errc::conflict)) return keys.error();
  if (!keys) {
    // A console can always be removed, but its certificate must not come from the Secrets of another owner.
    const bool must_wait = cluster->console && keys.error().code == Errc::already_exists;
    const std::optional<plan::Condition> console =
        must_wait ? plan::last_console_condition(object)
                  : reconcile_console({kube_, applied_, console_looks_, clock_, defaults_}, *cluster);
    plan::Plan refusal = refusal_plan(keys.error(), "NoSecrets");
    plan::add_console_condition(console, refusal);
    Json fields = object.json().value("status", Json::object());
    if (fields.is_object() && (!console || console->status != plan::ConditionStatus::yes)) fields.erase("console");
    TRY(write(object, std::move(fields), refusal));
    return Outcome{.check_again = refusal.check_again};
  }
  if (keys->have_changed && on_new_keys_) on_new_keys_(object.key());
  objects.key_problems = keys->problems;
  objects.has_new_authorities = keys->are_new;
  plan::ClusterObserved observed = objects;
  plan::Plan plan = plan_for(*cluster, observed);
  if (keys->are_renewed) plan.check_again = std::min(plan.check_again, kRenewalLook);
  const bool has_users_left = remove_users_in_time(*cluster, observed);
  if (has_users_left) plan.check_again = std::min(plan.check_again, plan::kCheckMoves);
  if (!plan.steps.empty()) memory_.forget(object.key());
  LentKafka kafka;
  LentBrokers brokers;
  if (!plan.steps.empty() && observed.kafka.is_reachable) {
    TRY_ASSIGN(kafka, client_of(clients_, *cluster, observed.pods));
    TRY_ASSIGN(brokers, brokers_of(clients_, *cluster, observed.pods, plan::cluster_id_of(*cluster, observed)));
  }
  kube::Object changed = object;
  if (const Status done = carry_out(plan, {kube_, kafka.get(), brokers.get(), &applied_}, changed); !done) {
    if (done.error().code == Errc::conflict) return done.error();  // the next pass makes a new plan
    const char* const rule = done.error().code == Errc::overloaded ? "AskedToWait" : "StepFailed";
    const std::string words = done.error().to_string();
    add_block({rule, object.key().to_string(), words}, plan);
    for (plan::Condition& condition : plan.conditions) {
      // A cluster that does not serve keeps the reason for that.
      const bool is_replaced =
          condition.type == plan::kReady && (condition.status == plan::ConditionStatus::yes || observed.pods.empty());
      if (is_replaced && is_spec_error(done.error().code)) {
        condition = {condition.type, plan::ConditionStatus::no, "InvalidSpec", done.error().context, true};
      }
    }
    if (done.error().code == Errc::permission_denied && !is_told(object, words)) {
      write_event(kube_, object, {true, "StepRefused", words}, clock_.wall_ms());
    }
    TRY(conclude(*cluster, observed, plan));
    return done.error();
  }
  std::string steps;
  for (const plan::Step& step : plan.steps) steps.append(steps.empty() ? "" : ", ").append(plan::to_string(step));
  if (repeated_.note(object.key(), steps.empty() ? steps : steps + std::to_string(object.generation()))) {
    add_block({"StepRepeats", object.key().to_string(), "these steps succeed, but have no effect so far: " + steps},
              plan);
    TRY(conclude(*cluster, observed, plan));
    return Outcome{.check_again = kRepeatPause};
  }
  if (!plan.steps.empty()) {
    TRY(record_crashes(kube_, changed, observed.pods));
    return Outcome{.did_steps = true};
  }
  TRY_ASSIGN(const kube::Object written, conclude(*cluster, observed, plan));
  if (!defaults_.is_local && observed.kafka.is_certain()) {
    node_networks_.keep(kube_, clock_, *cluster, [&] { return client_of(clients_, *cluster, observed.pods); });
  }
  if (!keys->are_renewed && !has_users_left) memory_.keep({written, objects}, read);
  return Outcome{.check_again = plan.check_again};
}

Result<kube::Object> Reconciler::conclude(const api::KafkaCluster& cluster, const plan::ClusterObserved& observed,
                                          plan::Plan& plan) {
  plan::add_console_condition(reconcile_console({kube_, applied_, console_looks_, clock_, defaults_}, cluster), plan);
  return write(cluster.object, plan::cluster_status(cluster, observed, plan, defaults_), plan);
}

std::optional<std::chrono::milliseconds> Reconciler::rest(const kube::ObjectKey& topic) {
  if (topics_.has_news(topic.name_space, topic.name)) return std::nullopt;
  return steady_.rest(topic, [this](const kube::ObjectKey& cluster) { return kafka_of(cluster); });
}

Result<LentKafka> Reconciler::kafka_of(const kube::ObjectKey& cluster) {
  TRY_ASSIGN(const ClusterView view, clusters_.of(cluster));
  if (view.bootstrap.empty()) return Error{Errc::connection_refused, "no broker is ready yet"};
  return clients_.of(cluster, view.bootstrap);
}

Result<TopicScope> Reconciler::scope_of(const kube::ObjectKey& cluster) {
  TRY_ASSIGN(ClusterView view, clusters_.of(cluster));
  if (view.topic_namespaces.empty()) return TopicScope{std::move(view), {cluster.name_space}};
  return TopicScope{std::move(view), name_spaces_};
}

// Observes the topic again after its steps. A new topic so gets a single update of its status.
Result<Outcome> Reconciler::reconcile_topic(kube::Object object) {
  const uint64_t pass = steady_.begin_pass(object.key());
  for (int round = 0; round < kRoundsMax; ++round) {
    const Result<api::KafkaTopic> topic = api::KafkaTopic::from(object);
    if (!topic) return refuse_spec(object, topic.error());
    TRY_ASSIGN(const TopicScope scope, scope_of(topic->cluster));
    LentKafka kafka;
    if (!scope.cluster.bootstrap.empty()) {
      TRY_ASSIGN(kafka, clients_.of(topic->cluster, scope.cluster.bootstrap));
    }
    TRY_ASSIGN(plan::TopicObserved observed, observe_topic(kube_, topics_, scope, kafka.get(), *topic));
    if (observed.cluster == plan::ClusterState::reachable) mirrors_.observe(*kafka, scope.cluster, *topic, observed);
    plan::Plan plan = plan::plan_topic(*topic, observed);
    if (const Status done = carry_out(plan, {.kube = kube_, .kafka = kafka.get()}, object); !done) {
      const Errc code = done.error().code;
      // The broker that answered may not know the new topic yet.
      if (code == Errc::topic_already_exists) return Outcome{.check_again = kNewsTime};
      // The next pass makes a new plan, or repeats a request that did not arrive.
      if (admin::is_unreachable(code) || code == Errc::conflict) return done.error();
      const char* const reason = is_spec_error(code) ? "InvalidSpec" : "KafkaRefused";
      std::erase_if(plan.conditions, [](const plan::Condition& one) { return one.type != plan::kWarning; });
      plan.conditions.insert(plan.conditions.begin(), {std::string(plan::kReady), plan::ConditionStatus::no, reason,
                                                       done.error().context, true});
      write_event(kube_, object, {true, reason, done.error().context}, clock_.wall_ms());
      TRY(write(object, plan::topic_status(*topic, observed), plan));
      return done.error();
    }
    if (plan.steps.empty()) {
      TRY_ASSIGN(object, write(object, plan::topic_status(*topic, observed), plan));
      topics_.note_seen(object);
      if (is_steady(plan)) {
        steady_.note(*topic, *observed.topic, pass);
      } else {
        topics_.keep(object);
      }
      return Outcome{.check_again = plan.check_again};
    }
    if (topic->is_deleting) break;
    topics_.note_seen(object);
  }
  return Outcome{.did_steps = true};
}

// The operator takes no step. With the default reason, the API server has accepted the object under another version of
// the schema.
Result<Outcome> Reconciler::refuse_spec(const kube::Object& object, const Error& error, const char* reason) {
  const plan::Plan plan = refusal_plan(error, reason);
  TRY(write(object, object.has({"status"}) ? object.json()["status"] : Json::object(), plan));
  return Outcome{.check_again = plan.check_again};
}

Result<kube::Object> Reconciler::write(const kube::Object& object, Json fields, const plan::Plan& plan) {
  return write_status(kube_, object, composed_status(object, std::move(fields), plan, clock_.wall_ms()));
}

Status Reconciler::carry_out(const plan::Plan& plan, const ExecutionClients& clients, kube::Object& object) {
  for (const plan::Note& note : plan.notes) {
    if (!note.precedes_steps) continue;
    const TimePoint until = clock_.now() + kAnnounceTimeMax;
    TRY(announce(kube_, object, note, clock_.wall_ms()));
    if (clock_.now() > until) return Error{Errc::conflict, "the plan became too old while its event was written"};
  }
  TRY(execute(plan, clients, object));
  for (const plan::Note& note : plan.notes) {
    if (!note.precedes_steps) write_event(kube_, object, note, clock_.wall_ms());
  }
  return ok();
}

}  // namespace millrace::controller
