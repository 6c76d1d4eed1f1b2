// Observes a KafkaCluster, and looks after what its plan does not cover: its Secrets, its console, and the users and
// mirrors of namespaces that it no longer admits. plan/cluster_plan.h has the plan and its invariants.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "operator/controller/engine/driver.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/kinds/cluster_keys.h"
#include "operator/controller/kinds/console_pass.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/kinds/node_networks.h"
#include "operator/controller/kinds/tenant_mirrors.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/keys.h"
#include "operator/desired/names.h"
#include "operator/desired/security.h"
#include "operator/plan/access/cluster_console.h"
#include "operator/plan/access/cluster_security.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/broker_maintenance.h"
#include "operator/plan/cluster/cluster_crashes.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout/before_tls.h"
#include "operator/plan/users/user_plan.h"

namespace millrace::controller {

namespace {

using kube::Json;
using plan::Plan;

constexpr std::chrono::milliseconds kRenewalLook{10'000};  // while new certificate authorities replace the old ones
constexpr std::chrono::milliseconds kIssuerLook{2'000};    // while the answer of an issuer is expected
constexpr std::chrono::milliseconds kRepeatPause{2'000};   // between steps that have no effect
constexpr int kRepeatsMax = 5;                             // A broker may answer with the old state a few times.

struct Planned {
  api::KafkaCluster cluster;
  plan::ClusterObserved observed;
  Plan plan;
};

struct ClusterMemory {
  // While a cluster waits for its brokers, the operator looks at them twice a second, and reuses what the API server
  // has said. No watch reports claims, nodes and Events, so that ends after a pause, which doubles while nothing
  // changes.
  std::optional<plan::ClusterObserved> objects;
  TimePoint read_at;
  Backoff pause{std::chrono::seconds(1), plan::kResync - std::chrono::seconds(1)};

  std::optional<Planned> running;  // whose steps the driver is carrying out
  std::optional<TimePoint> workers_awaited_since;
  std::optional<size_t> keys_hash;
  std::string last_steps;
  int repeats = 0;
  LastLook secrets, users, console;
  std::optional<std::vector<api::AuthorityStatus>> authorities;  // at the last look at the Secrets
  std::optional<NodeNetworks> networks;
  TenantMirrors mirrors;
};

// Lets held pods go, unless the cluster's annotation keeps them stopped. It works without a plan for the cluster.
Status release_held_pods(kube::Client& kube, kube::Object cluster) {
  plan::ClusterObserved observed;
  TRY_ASSIGN(observed.pods, observe_pods(kube, cluster.name_space(), cluster.name()));
  Plan plan;
  plan::release_pods(plan::brokers_named_by(cluster, desired::kStoppedBrokers), observed, plan);
  return execute(plan, {.kube = kube}, cluster);
}

// Removes the finalizers from the pods of a deleted cluster.
Status release_pods(const Services& services, const kube::ObjectKey& cluster) {
  const Result<bool> is_deleted = is_being_deleted(services.kube, cluster);
  if (is_deleted ? !*is_deleted : is_deleted.error().code == Errc::permission_denied) return ok();
  TRY(is_deleted);
  services.clients.forget(cluster);
  const Json metadata{{"namespace", cluster.name_space}, {"name", cluster.name}};
  return release_held_pods(services.kube, kube::Object(Json{{"kind", cluster.kind}, {"metadata", metadata}}));
}

// Reports why the steps of a plan do not bring the cluster further.
void add_block(const plan::Block& block, Plan& plan) {
  plan.blocked_by.push_back(block);
  for (plan::Condition& condition : plan.conditions) {
    if (condition.type == plan::kProgressing && condition.status == plan::ConditionStatus::no) {
      condition = {condition.type, plan::ConditionStatus::yes, block.rule, block.message};
    }
    const bool is_kept_from_it = condition.type == plan::kReady && condition.status == plan::ConditionStatus::no;
    if (is_kept_from_it) condition.message.append("; ").append(block.message);
  }
}

void report_failure(const Error& error, Planned& planned) {
  const kube::Object& object = planned.cluster.object;
  const std::string words = error.to_string();
  Plan& plan = planned.plan;
  add_block({error.code == Errc::overloaded ? "AskedToWait" : "StepFailed", object.key().to_string(), words}, plan);
  // A cluster that does not serve keeps the reason for that.
  plan::Condition& ready = plan.conditions.front();
  if (is_spec_error(error.code) && (ready.status == plan::ConditionStatus::yes || planned.observed.pods.empty()))
    ready = plan::stalled("InvalidSpec", error.context);
  const Json& blocked = object.at({"status", "rollout", "blockedBy"});
  const bool is_told = std::ranges::any_of(blocked, [&](const Json& one) { return one.value("message", "") == words; });
  if (error.code == Errc::permission_denied && !is_told) plan.notes.push_back({true, "StepRefused", words});
  plan.error = error;
}

bool is_transient(const Error& error) { return admin::is_unreachable(error.code) || error.code == Errc::conflict; }

// The condition Ready of a cluster whose brokers cannot get their keys. No other authority takes the place of the one
// that the specification names.
std::optional<plan::Condition> why_no_keys(const Result<KeptKeys>& keys) {
  if (!keys) return plan::stalled("NoSecrets", keys.error().context);
  if (!keys->lacks_authority) return std::nullopt;
  plan::Condition ready = plan::waiting("WaitingForIssuer", "an issuer has not signed the cluster's CA yet");
  for (const api::AuthorityStatus& row : keys->authorities.value_or(std::vector<api::AuthorityStatus>())) {
    if (!row.source && row.reason) ready = plan::stalled(*row.reason, row.message.value_or(""));
  }
  return ready;
}

class ClusterPass {
 public:
  explicit ClusterPass(Pass& pass)
      : pass_(pass), services_(pass.services), kube_(services_.kube), memory_(pass.memory<ClusterMemory>()) {}

  Result<Plan> run() {
    std::optional<Planned> running = std::exchange(memory_.running, std::nullopt);
    if (running && !pass_.tried.empty()) return after_steps(*std::move(running));
    if (pass_.has_news) memory_.pause.reset();
    std::optional<plan::ClusterObserved> kept = std::exchange(memory_.objects, std::nullopt);
    if (kept && pass_.now - memory_.read_at < memory_.pause.last()) {
      TRY_ASSIGN(api::KafkaCluster cluster, api::KafkaCluster::from(pass_.object));
      Planned planned = plan_for(std::move(cluster), *kept);
      if (planned.plan.steps.empty() && planned.plan.notes.empty()) {
        memory_.objects = std::move(kept);
        return with_status(std::move(planned), plan::last_console_condition(pass_.object));
      }
    }
    return read_and_plan();
  }

 private:
  Planned plan_for(api::KafkaCluster cluster, plan::ClusterObserved observed) {
    observe_brokers(services_.clients, cluster, observed);
    observed.applied = pass_.kept.applied;
    observed.now_ms = pass_.now_ms = services_.clock.wall_ms();
    Plan plan = plan::plan_cluster(cluster, observed, services_.defaults);
    if (plan.ask) {
      observed.answer = ask(services_.clients, cluster, observed, *plan.ask);
      plan = plan::plan_cluster(cluster, observed, services_.defaults);
    }
    return {std::move(cluster), std::move(observed), std::move(plan)};
  }

  // Steps are always planned from what the API server says now.
  Result<Plan> read_and_plan() {
    memory_.read_at = pass_.now;
    TRY(pass_.read_again());
    if (pass_.object.is_deleting()) {
      TRY(release_pods(services_, pass_.object.key()));
      return Plan{.check_again = plan::kResync};
    }
    Result<api::KafkaCluster> cluster = api::KafkaCluster::from(pass_.object);
    if (!cluster) {
      TRY(release_held_pods(kube_, pass_.object));
      return invalid_spec(cluster.error());
    }
    TRY_ASSIGN(plan::ClusterObserved objects, observe_objects(kube_, *cluster));
    // Kubernetes deletes the rest of a namespace only after its pods.
    if (std::ranges::any_of(objects.pods, &plan::PodFacts::is_held)) TRY(release_pods(services_, pass_.object.key()));
    Result<KeptKeys> keys = choose_and_keep_keys(*cluster, objects);
    const std::optional<plan::Condition> no_keys = why_no_keys(keys);
    const bool is_lasting = no_keys && (keys || !is_transient(keys.error()));
    if (std::optional<api::KafkaCluster> before = is_lasting ? plan::before_tls(*cluster, objects) : std::nullopt) {
      cluster = *std::move(before);
      objects.awaits_keys = true;
      if (!keys) keys = KeptKeys();
    } else if (no_keys) {
      Plan releases;
      objects.now_ms = pass_.now_ms;
      plan::release_pods(plan::brokers_named_by(pass_.object, desired::kStoppedBrokers), objects, releases);
      TRY(execute(releases, {.kube = kube_}, pass_.object));
      if (!is_lasting) return keys.error();
      return without_keys(*cluster, keys, *no_keys);
    }
    const bool are_others =
        keys->hash != 0 && std::exchange(memory_.keys_hash, keys->hash).value_or(keys->hash) != keys->hash;
    for (const char* const kind : {"KafkaUser", "KafkaConnect"}) {
      if (!keys->have_changed && !are_others) break;
      for (const kube::ObjectKey& key : services_.cache.keys({pass_.object.key(), kind})) services_.enqueue(key, {});
    }
    objects.key_problems = keys->problems;
    objects.has_new_authorities = keys->are_new;
    objects.authorities = keys->authorities.value_or(api::authority_statuses_of(pass_.object));

    Planned planned = plan_for(*cluster, objects);
    const plan::ClusterObserved& observed = planned.observed;
    Plan& plan = planned.plan;
    // Tools that wait for Ready must not take the cluster for protected.
    if (no_keys && !plan.conditions.front().needs_user) plan.conditions.front() = *no_keys;
    wait_for_workers(planned);
    const bool has_users_left = remove_outside_users(*cluster, observed);
    if (keys->are_renewed) plan.check_again = std::min(plan.check_again, kRenewalLook);
    if (keys->awaits_issuer) plan.check_again = std::min(plan.check_again, kIssuerLook);
    if (has_users_left) plan.check_again = std::min(plan.check_again, plan::kCheckMoves);
    if (!plan.steps.empty()) {
      if (observed.kafka.is_reachable) {
        TRY_ASSIGN(pass_.kafka, client_of(services_.clients, *cluster, observed.pods));
        TRY_ASSIGN(pass_.brokers, brokers_of(services_.clients, *cluster, observed));
      }
      memory_.pause.reset();
      return memory_.running.emplace(std::move(planned)).plan;
    }
    memory_.repeats = 0;
    if (!services_.defaults.is_local && observed.kafka.is_certain()) {
      keep_node_networks(kube_, services_.clock, *cluster, memory_.networks,
                         [&] { return client_of(services_.clients, *cluster, observed.pods); });
    }
    if (!no_keys && !keys->are_renewed && !keys->awaits_issuer && !has_users_left) {
      memory_.objects = std::move(objects);
      memory_.pause.next();
    }
    const std::optional<plan::Condition> of_console = console(*cluster, observed.awaits_keys);
    return with_status(std::move(planned), of_console);
  }

  // Connect's workers must stop before brokers with another history serve, or their sources would skip the lost
  // records. They do so when the status announces the restore. Workers on a lost node must not hold up the recovery for
  // long.
  void wait_for_workers(Planned& planned) {
    constexpr std::chrono::minutes kWorkersWaitMax{2};
    const kube::Object& object = pass_.object;
    const auto restore = plan::restore_status(plan::followed(planned.cluster, planned.observed), planned.observed);
    if (!restore || restore->stage != "Pending") return memory_.workers_awaited_since.reset();
    for (const kube::Object& connect : services_.cache.list({object.key(), "KafkaConnect"})) {
      if (connect.number_at({"status", "replicas"}) == 0) continue;
      if (!memory_.workers_awaited_since) memory_.workers_awaited_since = pass_.now;
      if (pass_.now - *memory_.workers_awaited_since >= kWorkersWaitMax) return;
      const std::string words = "the restore begins when the workers of " + connect.key().to_string() + " have stopped";
      Plan& plan = planned.plan;
      if (!plan.steps.empty()) plan.notes.clear();
      if (!plan.steps.empty() && !plan::awaits_restore(planned.cluster))
        plan.notes = {{true, "VolumesLost", "all volumes are empty, and " + words}};
      plan.steps.clear();
      plan.check_again = plan::kCheckSoon;
      return add_block({"WorkersStopped", connect.key().to_string(), words}, plan);
    }
  }

  Result<Plan> after_steps(Planned planned) {
    const std::string steps = join(planned.plan.steps, ", ", [](const auto& step) { return plan::to_string(step); });
    planned.plan.steps.clear();
    planned.plan.notes.clear();
    const std::string versioned = steps + std::to_string(pass_.object.generation());
    if (!pass_.failure)
      memory_.repeats = std::exchange(memory_.last_steps, versioned) == versioned ? memory_.repeats + 1 : 1;
    if (pass_.failure) {
      report_failure(*pass_.failure, planned);
    } else if (memory_.repeats > kRepeatsMax) {
      add_block(
          {"StepRepeats", pass_.object.key().to_string(), "these steps succeed, but have no effect so far: " + steps},
          planned.plan);
      planned.plan.check_again = kRepeatPause;
    } else {
      TRY(record_crashes(planned.observed.pods));
      return Plan();
    }
    const std::optional<plan::Condition> of_console = console(planned.cluster, planned.observed.awaits_keys);
    return with_status(std::move(planned), of_console);
  }

  // A crash makes the health checks write the status too, and the pod may be gone by the next reconciliation.
  Status record_crashes(const std::vector<plan::PodFacts>& pods) {
    constexpr int kAttemptsMax = 3;
    for (int attempt = 1;; ++attempt) {
      std::optional<Json> status = plan::status_with_crashes(pass_.object, pods);
      if (!status) return ok();
      const Result<kube::Object> written = write_status(kube_, pass_.object, *std::move(status));
      if (written) return ok();
      if (written.error().code != Errc::conflict || attempt == kAttemptsMax) return written.error();
      TRY(pass_.read_again());
    }
  }

  // A console can always be removed, even if it `waits`.
  std::optional<plan::Condition> console(const api::KafkaCluster& cluster, bool waits) {
    if (waits && cluster.console) return plan::last_console_condition(cluster.object);
    return reconcile_console({kube_, pass_.kept.applied, memory_.console, services_.clock, services_.defaults},
                             cluster);
  }

  // Ends a reconciliation that has no more steps, so the check of the mirrors cannot delay one.
  Plan with_status(Planned planned, const std::optional<plan::Condition>& of_console) {
    if (memory_.mirrors.check(services_, planned.cluster, planned.observed))
      planned.plan.check_again = std::min<std::chrono::milliseconds>(planned.plan.check_again, TenantMirrors::kRetry);
    plan::add_console_condition(of_console, planned.plan);
    planned.plan.status =
        kube::Object(plan::cluster_status(planned.cluster, planned.observed, planned.plan, services_.defaults));
    return std::move(planned.plan);
  }

  Plan without_keys(const api::KafkaCluster& cluster, const Result<KeptKeys>& keys, const plan::Condition& ready) {
    // The console's certificate must not come from the Secrets of another owner.
    const std::optional<plan::Condition> condition =
        console(cluster, !keys && keys.error().code == Errc::already_exists);
    Plan plan{.conditions = {ready}, .check_again = plan::kResync};
    plan::add_console_condition(condition, plan);
    if (keys && keys->awaits_issuer) plan.check_again = kIssuerLook;
    Json fields = cluster.object.json().value("status", Json::object());
    if (fields.is_object() && (!condition || condition->status != plan::ConditionStatus::yes)) fields.erase("console");
    if (keys && keys->authorities) {
      Json& rows = fields["certificateAuthorities"] = Json::array();
      for (const api::AuthorityStatus& row : *keys->authorities) rows.push_back(api::to_json(row));
    }
    plan.status = kube::Object(std::move(fields));
    return plan;
  }

  // The Secrets of a cluster whose clients have no security matter only to new pods, and once in months. A manifest
  // that asks for no TLS must also work where the operator cannot have the Secrets.
  Result<KeptKeys> choose_and_keep_keys(const api::KafkaCluster& cluster, plan::ClusterObserved& objects) {
    const bool needs_keys = plan::broker_tls_stage(cluster, objects) != desired::BrokerTls::disabled;
    objects.supports_tls = plan::supports_tls(cluster, services_.defaults);
    std::string facts =
        std::to_string(cluster.generation) + " " + desired::to_string(plan::broker_tls_stage(cluster, objects));
    for (const std::string_view name : {desired::kRenewAuthorities, desired::kPaused})
      facts += " " + cluster.object.annotation(name);
    for (const plan::PodFacts& pod : objects.pods) facts += " " + pod.uid;
    if (memory_.secrets.is_recent(facts, pass_.now)) return KeptKeys{.authorities = memory_.authorities};

    Result<KeptKeys> keys = keep_keys(kube_, services_.clients, cluster, objects, services_.defaults, pass_.now_ms);
    const bool has_source = cluster.certificates.brokers_ca || cluster.certificates.clients_ca;
    if (keys && !desired::is_secure(cluster) && !has_source && !keys->are_renewed && keys->problems.empty())
      memory_.secrets = {facts, pass_.now};
    if (keys) memory_.authorities = keys->authorities;
    if (keys || needs_keys ||
        (keys.error().code != Errc::already_exists && keys.error().code != Errc::permission_denied))
      return keys;
    objects.supports_tls = false;
    warn({true, "NoBrokerTls", "The brokers begin without TLS between them: " + keys.error().context});
    return KeptKeys();
  }

  // Retained users have no KafkaUser that would remove them. Returns whether some may be left.
  bool remove_outside_users(const api::KafkaCluster& cluster, const plan::ClusterObserved& observed) {
    const plan::RestoreStage stage = plan::restore_stage(observed.kafka);
    const std::string facts = std::to_string(cluster.generation) + " " + std::to_string(static_cast<int>(stage));
    if (services_.defaults.is_local || !observed.kafka.is_certain() ||
        cluster.object.annotation(desired::kPaused) == "true" ||
        (api::admits(cluster.user_namespaces, "*") && cluster.namespace_prefixes.empty()) ||
        memory_.users.is_recent(facts, pass_.now)) {
      return false;
    }
    const auto remove_some = [&]() -> Result<bool> {
      std::vector<std::string> admitted;  // with all their users
      if (cluster.namespace_prefixes.empty()) admitted = cluster.user_namespaces;
      admitted.push_back(cluster.name_space);
      TRY_ASSIGN(const LentKafka kafka, client_of(services_.clients, cluster, observed.pods));
      TRY_ASSIGN(std::vector<admin::OwnedUser> users, kafka->describe_users_outside(admitted));
      std::erase_if(users, [&](const admin::OwnedUser& user) { return plan::is_admitted(user, cluster); });
      constexpr size_t kRemovalsMax = 100;  // in one reconciliation
      users.resize(std::min(users.size(), kRemovalsMax));
      if (users.empty()) return false;
      if (stage != plan::RestoreStage::none) {  // A restore into another namespace brings such users.
        warn({true, "RestoredUsersNotAdmitted",
              "restored users such as " + users.front().name +
                  " belong to namespaces that spec.userNamespaces does not list, or lie outside their prefixes, and "
                  "will "
                  "be removed when the restore is completed. To keep them, create their KafkaUsers in the cluster's "
                  "namespace, or list their "
                  "namespaces"});
        return false;
      }
      for (const admin::OwnedUser& user : users) {
        TRY(kafka->put_user({.name = user.name, .owner = user.owner, .intent = admin::UserChange::Intent::remove}));
        kLog.info("removed a user whose namespace or name the cluster does not admit",
                  {{"user", user.name}, {"owner", user.owner}});
      }
      warn({true, "UsersRemoved", "removed users that spec.userNamespaces or spec.namespacePrefixes does not admit"});
      return true;
    };
    const Result<bool> has_removed = remove_some();
    if (!has_removed) {  // The next resync tries again.
      kLog.warn("cannot remove the users of namespaces that are not admitted",
                {{"object", cluster.object.key().to_string()}, {"error", has_removed.error().to_string()}});
    } else if (!*has_removed) {
      memory_.users = {facts, pass_.now};
    }
    return has_removed && *has_removed;
  }

  void warn(const plan::Note& note) { write_event(kube_, pass_.object, note, services_.clock.wall_ms()); }

  Pass& pass_;
  const Services& services_;
  kube::Client& kube_;
  ClusterMemory& memory_;
};

}  // namespace

Kind cluster_kind() {
  return {.name = "KafkaCluster",
          .priority = Priority::cluster,
          .is_required = true,
          .plan = [](Pass& pass) { return ClusterPass(pass).run(); },
          .calls_brokers = false,
          .has_objects = true,
          .owner_label = std::string(desired::kClusterLabel),
          .owned_kinds = {"StatefulSet", "Pod", "Service", "PodDisruptionBudget", "ConfigMap"},
          .on_deleted = release_pods,
          .check = check_health};
}

}  // namespace millrace::controller
