#include "operator/connect/workers/workers.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>

#include "operator/connect/kafka/permissions.h"
#include "operator/connect/workers/config_files.h"
#include "operator/connect/workers/credentials.h"
#include "operator/connect/workers/group_names.h"
#include "operator/connect/workers/objects.h"
#include "operator/connect/workers/plugins.h"
#include "operator/connect/workers/report.h"
#include "operator/connect/workers/rollout.h"
#include "operator/controller/execute/secrets.h"
#include "operator/desired/names.h"
#include "operator/kube/text_hash.h"
#include "operator/kube/time.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::kafka_connect {

namespace {

// When the cluster began to serve clients; none if it does not.
std::optional<Timestamp> available_since(const Group& group) {
  if (!group.cluster || group.cluster->object.condition_text(plan::kAvailable, "status") != "True") return std::nullopt;
  return kube::time_of(group.cluster->object.condition_text(plan::kAvailable, "lastTransitionTime")).value_or(0);
}

void take_up_spec(const api::KafkaConnect& connect, Timestamp now_ms, WorkersRecord& record) {
  const WorkerRevision wanted =
      record.wanted && fault_of_config(connect) ? *record.wanted : WorkerRevision::of(connect);
  want_revision(wanted, connect.object.annotation(desired::kRestart), now_ms, record);
}

}  // namespace

class Workers::Planner {
 public:
  Planner(const Workers& workers, const controller::Context& context, Group& group, const Responses& responses)
      : workers_(workers),
        context_(context),
        seen_(workers.seen_),
        group_(group),
        connect_(workers.specified_),
        responses_(responses) {}

  Result<WorkersReport> run() {
    outcome_.record = seen_.record;
    outcome_.is_paused = connect_.object.annotation(desired::kPaused) == "true";
    if (group_.cluster && !group_.names.id.empty())
      outcome_.missing_acls = missing_acls_of_workers(group_, responses_.kafka);
    look_at_pods();
    look_at_group();
    outcome_.fault = seen_.fault ? seen_.fault : fault_of_listed_secrets(connect_);
    const std::optional<plan::Condition> missing =
        outcome_.fault ? std::nullopt : missing_listed_secret(connect_, responses_.secrets);
    if (missing && !outcome_.record.wanted) outcome_.fault = missing;
    if (!outcome_.is_paused && !connect_.is_deleting) TRY(change());
    if (missing) outcome_.fault = missing;
    WorkersReport report = report_on_workers(group_, responses_, seen_, observed_, outcome_);
    if (is_taking_names_) record_names(group_.names, report.status);
    // The other notes are about the status, which a later round writes.
    if (!steps_.empty() && !is_final_) report.plan.notes = outcome_.notes;
    report.plan.steps = std::move(steps_);
    report.plan.is_final = is_final_;
    return report;
  }

 private:
  void look_at_pods() {
    observed_.now_ms = context_.now_ms;
    observed_.replicas = connect_.replicas;
    observed_.is_local = workers_.settings_.defaults.is_local;
    for (size_t i = 0; i < seen_.pods.size(); ++i) {
      const std::string mount_failure = i == seen_.unmounted_pod ? seen_.mount_failure : "";
      observed_.pods.push_back(worker_pod_of(seen_.pods[i], group_.workers[i], mount_failure, responses_.redactor));
    }
    observed_.why_no_pod = seen_.why_no_pod;
  }

  void look_at_group() {
    observed_.salt_id = workers_.keys_.keyed_hash("salt");
    observed_.rollout = connect_.rollout;
    observed_.exactly_once = exactly_once_of(group_.connect);
    observed_.rebalance_delay_ms = group_.rebalance_delay.count();
    if (responses_.connectors)
      observed_.tasks = task_statuses(*responses_.connectors, observed_.pods, workers_.keys_, responses_.redactor);
    const std::optional<Timestamp> available = available_since(group_);
    observed_.available_ms = available.value_or(0);
    observed_.outage = available ? responses_.kafka.topic_problem : connect_.cluster.to_string() + " is not available";
    if (observed_.outage.empty() && !outcome_.missing_acls.empty()) observed_.outage = "the workers lack permissions";
  }

  Status change() {
    WorkersRecord& record = outcome_.record;
    const std::optional<plan::Condition> rejected = fault_of_config(connect_);
    if (rejected && !record.wanted && !seen_.must_stop) outcome_.fault = rejected;
    if (!outcome_.fault) take_names();
    if (!outcome_.fault) check_start();
    if (outcome_.fault) {
      only_scale_down();
      return ok();
    }
    // The last accepted revision stays, and still gets new credentials.
    outcome_.fault = rejected;
    take_up_spec(connect_, observed_.now_ms, record);
    record.bootstrap = seen_.login.bootstrap;
    compare_credentials();
    if (record.rollout) record.rollout->lost_secret = secret_lost_for_rollback(record, responses_.secrets);
    const bool had_failed = record.has_failed();
    if (!notice_lack_of_image_volumes()) advance_rollout(observed_, record);
    if (had_failed && record.is_trying()) {
      outcome_.notes.push_back(
          {false, "RolloutResumed", "the task also fails without the change, so the rollout begins again"});
    }
    for (const kube::Object& object : companions_of_workers(connect_, workers_.settings_.defaults)) apply(object);
    return roll_out();
  }

  // Pods start in a later pass, which sees a rival that has recorded the same names at the same time.
  void take_names() {
    if (!recorded_names(connect_.object).id.empty()) return;
    is_taking_names_ = true;
    outcome_.fault = waiting("WaitingForWorkers", "the workers' pods are being created");
  }

  // The first worker creates the topics, with as many replicas as the cluster gives them at that time.
  void check_start() {
    const bool is_up = available_since(group_) && group_.cluster->object.number_at({"status", "readyReplicas"}) >=
                                                      std::min(group_.cluster->replicas, 3);
    if (seen_.login.bootstrap.empty() || (seen_.is_starting && !is_up && !outcome_.record.good)) {
      outcome_.fault = waiting("WaitingForCluster",
                               "the workers start when the brokers of " + connect_.cluster.to_string() + " are ready");
    }
    if (!outcome_.fault) outcome_.fault = seen_.start_obstacle;
    if (outcome_.fault || !seen_.is_starting) return;
    if (!outcome_.missing_acls.empty()) outcome_.fault = workers_lack_acls(group_, outcome_.missing_acls);
    if (!responses_.kafka.topic_problem.empty())
      outcome_.fault = stalled("InvalidTopic", responses_.kafka.topic_problem);
  }

  // Users can stop workers whatever else is wrong.
  void only_scale_down() {
    const std::optional<kube::Object> set = seen_.find("StatefulSet");
    const int32_t replicas = seen_.must_stop ? 0 : connect_.replicas;
    if (set && set->number_at({"spec", "replicas"}) > replicas)
      apply(workers_stateful_set(connect_, set->json()["spec"]["template"], replicas));
    if (!steps_.empty() || !group_.cluster || !plan::awaits_restore(*group_.cluster)) return;
    // Without brokers, a worker needs minutes to stop, and would then store its offsets in the restored cluster.
    for (const kube::Object& pod : seen_.pods) {
      if (pod.number_at({"metadata", "deletionGracePeriodSeconds"}) == 1) continue;
      steps_.emplace_back(plan::Call{"kill pod " + pod.name(), [pod](const plan::Clients& clients, kube::Object&) {
                                       return kube::unless_gone(
                                           clients.kube.remove_with(pod.key(), {.uid = pod.uid(), .is_urgent = true}));
                                     }});
      is_final_ = true;
    }
  }

  // Returns whether this is news, and the plugins can be copied instead.
  bool give_up_image_volumes(const std::string& why) {
    if (connect_.plugin_delivery != "Auto" || !outcome_.record.why_no_image_volumes.empty()) return false;
    outcome_.record.why_no_image_volumes = why;
    return true;
  }

  bool notice_lack_of_image_volumes() {
    for (const WorkerPod& pod : observed_.pods) {
      if (pod.lacks_image_volumes) return give_up_image_volumes("image volumes do not work on node " + pod.node);
    }
    return !connect_.plugins.empty() && blames_image_volumes(observed_.why_no_pod) &&
           give_up_image_volumes("Kubernetes refuses pods with image volumes");
  }

  // Restarts are urgent for the pods whose credentials still differ afterwards.
  void compare_credentials() {
    observed_.credentials = credentials_annotation(group_, seen_.login, workers_.keys_, responses_.secrets);
    for (WorkerPod& pod : observed_.pods) {
      if (are_still_valid(pod.credentials, observed_.credentials)) pod.credentials = observed_.credentials;
    }
  }

  // Before version 2.2, containerd ignores the subPath of an image volume without an error. Workers that have their
  // volumes already keep them until their next change.
  bool copies_plugins(const api::KafkaConnect& spec, const WorkerRevision& revision) const {
    if (spec.plugin_delivery != "Auto") return spec.plugin_delivery == "InitContainer";
    const kube::Object set = seen_.find("StatefulSet").value_or(kube::Object());
    const bool has_volumes =
        set.text_at({"spec", "template", "metadata", "annotations", kWorkerRevision}) == revision.hash() &&
        has_plugin_volumes(set.json()["spec"]["template"]);
    const auto has_path = [](const api::ConnectPlugin& plugin) {
      return plugin.path.find_first_not_of('/') != std::string::npos;
    };
    return !outcome_.record.why_no_image_volumes.empty() ||
           (!has_volumes && std::ranges::any_of(spec.plugins, has_path));
  }

  Result<WorkerTemplate> present_template() const {
    const WorkersRecord& record = outcome_.record;
    const WorkerRevision& revision = revision_to_run(record, connect_.rollout);
    TRY_ASSIGN(const api::KafkaConnect spec, revision.applied_to(connect_));
    Blueprint blueprint{.connect = spec,
                        .settings = workers_.settings_,
                        .names = group_.names,
                        .login = seen_.login,
                        .exactly_once = exactly_once_step(exactly_once_of(spec), observed_),
                        .copies_plugins = copies_plugins(spec, revision),
                        .annotations = {{kWorkerRevision, revision.hash()},
                                        {kWorkerGroup, group_annotation(group_)},
                                        {kWorkerCredentials, observed_.credentials}}};
    if (!record.restart.empty()) blueprint.annotations[std::string(desired::kRestart)] = record.restart;
    return worker_template(blueprint, workers_.keys_);
  }

  // No pod is added before the API server has shown that it keeps image volumes.
  int32_t replicas_for(const WorkerTemplate& made) const {
    const std::optional<kube::Object> set = seen_.find("StatefulSet");
    if (!has_plugin_volumes(made.pod.json()) || (set && has_plugin_volumes(set->json()["spec"]["template"])))
      return connect_.replicas;
    return set ? std::min(connect_.replicas, static_cast<int32_t>(set->number_at({"spec", "replicas"}))) : 0;
  }

  // After a refusal it tries again, at most once with init containers and once with the revision that worked.
  Status roll_out() {
    TRY_ASSIGN(const WorkerTemplate made, present_template());
    const int32_t replicas = replicas_for(made);
    const kube::Object wanted = workers_stateful_set(connect_, made.pod.json(), replicas);
    const std::string what = "apply " + wanted.key().to_string() + " as " + kube::text_hash(wanted.to_text());
    const Status applied = context_.tried.contains(what) ? context_.tried.at(what) : ok();
    const bool is_refused = !applied && applied.error().code == Errc::invalid_argument;
    const std::optional<kube::Object> set = is_there(wanted) ? seen_.find("StatefulSet") : std::nullopt;
    const bool lacks_volumes = has_plugin_volumes(made.pod.json()) &&
                               (is_refused ? blames_image_volumes(applied.error().context)
                                           : set && !has_plugin_volumes(set->json()["spec"]["template"]));
    if (!is_refused && !lacks_volumes) {
      apply(workers_config_map(connect_, outcome_.record.to_text()));
      write_files(made);
      if (set && steps_.empty()) restart_pods(made, *set);
      if (set) return ok();
      steps_.emplace_back(plan::Call{what, [wanted](const plan::Clients& clients, kube::Object& resource) {
                                       return controller::execute(
                                           {.steps = {plan::ApplyObject{plan::with_applied_hash(wanted)}}},
                                           {.kube = clients.kube, .applied = clients.applied}, resource);
                                     }});
      return ok();
    }
    if (lacks_volumes && give_up_image_volumes("the API server does not support image volumes")) return roll_out();
    const std::string why =
        lacks_volumes
            ? "the API server does not support image volumes, so spec.pluginDelivery must be Auto or InitContainer"
            : "Kubernetes refuses the StatefulSet: " + applied.error().context;
    if (outcome_.record.is_trying()) {
      outcome_.record.rollout->fail(why, outcome_.record.why_no_rollback(connect_.rollout));
      return roll_out();
    }
    outcome_.fault = stalled(lacks_volumes ? "NoImageVolumes" : "InvalidSpec", why);
    return ok();
  }

  // Keeps the files of the templates that are still in use, as far as a Secret has room for them.
  void write_files(const WorkerTemplate& made) {
    constexpr size_t kOlderBytesMax = 524'288;
    const std::optional<kube::Object> stored = seen_.find("Secret");
    const std::string of_set = desired::template_hash_of(seen_.find("StatefulSet").value_or(kube::Object()));
    desired::SecretData data = workers_.keys_.data();
    data.insert(made.files.begin(), made.files.end());
    size_t bytes = 0;
    for (const auto& [key, content] : stored ? desired::data_of(*stored) : desired::SecretData()) {
      const std::string hash = key.substr(0, key.find('.'));
      if (hash != of_set && std::ranges::count(observed_.pods, hash, &WorkerPod::template_hash) == 0) continue;
      bytes += content.size();
      if (bytes <= kOlderBytesMax) data.emplace(key, content);
    }
    const kube::Object wanted = workers_secret(connect_, data);
    if (stored && controller::is_secret_current(wanted, *stored)) return;
    steps_.emplace_back(plan::Call{"write the files of " + made.hash,
                                   [wanted, stored](const plan::Clients& clients, kube::Object&) -> Status {
                                     TRY(controller::write_secret(clients.kube, wanted, stored));
                                     return ok();
                                   }});
  }

  // While a Secret is missing, a pod counts as updated unless it has another reason to restart and could start again.
  void spare_pods(const WorkerTemplate& made) {
    const std::set<std::string> used = revision_to_run(outcome_.record, connect_.rollout).used_secrets();
    const bool can_start =
        std::ranges::all_of(used, [&](const std::string& name) { return responses_.secrets.contains(name); });
    for (size_t i = 0; i < observed_.pods.size(); ++i) {
      WorkerPod& pod = observed_.pods[i];
      const auto keeps = [&](std::string_view name) {
        return seen_.pods[i].annotation(name) == made.pod.annotation(name);
      };
      const bool is_current = pod.credentials == observed_.credentials && keeps(kWorkerRevision) &&
                              keeps(kWorkerExactlyOnce) && keeps(desired::kRestart);
      if (is_current || (pod.is_ready && !can_start)) pod.template_hash = made.hash;
    }
  }

  void restart_pods(const WorkerTemplate& made, const kube::Object& set) {
    if (missing_listed_secret(connect_, responses_.secrets)) spare_pods(made);
    const std::string credentials = made.pod.annotation(kWorkerCredentials);
    outcome_.restarts = next_worker_restarts(observed_, outcome_.record, made.hash, credentials);
    // Kubernetes would create the pod from the previous template.
    if (!observed_.is_local && set.number_at({"status", "observedGeneration"}) < set.generation()) return;
    // An eviction keeps a restart from coinciding with a drain. While a worker is down, the budget would refuse it.
    const bool evicts = observed_.has_all_pods() && std::ranges::all_of(observed_.pods, &WorkerPod::serves);
    for (const WorkerPod* const pod : outcome_.restarts.now) {
      if (pod->is_ready && !responses_.kafka.topic_problem.empty()) continue;  // It would not start again.
      const kube::ObjectKey key{"Pod", connect_.name_space, pod->name};
      const std::string what = "restart pod " + pod->name;
      if (const auto tried = context_.tried.find(what);
          tried != context_.tried.end() && !tried->second && tried->second.error().code == Errc::overloaded) {
        outcome_.restarts.wait = "a disruption budget allows it: " + tried->second.error().context;
        continue;
      }
      steps_.emplace_back(plan::Call{what, [key, evicts, uid = pod->uid](const plan::Clients& clients, kube::Object&) {
                                       return kube::unless_gone(evicts ? clients.kube.evict(key, uid)
                                                                       : clients.kube.remove(key, uid));
                                     }});
      const char* const why = pod->credentials == credentials
                                  ? " restarts with a new pod template"
                                  : " restarts because its Secrets, credentials or brokers have changed";
      outcome_.notes.push_back({false, "RestartingPod", std::string("pod ").append(pod->name).append(why)});
      for (Worker& worker : group_.workers) worker.is_ready = worker.is_ready && worker.uid != pod->uid;
      is_final_ = true;
    }
  }

  bool is_there(const kube::Object& wanted) const {
    plan::ClusterObserved known;
    known.owned = seen_.owned;
    known.applied = workers_.applied_;
    return plan::is_there(wanted, known);
  }

  void apply(const kube::Object& wanted) {
    if (!is_there(wanted)) steps_.emplace_back(plan::ApplyObject{plan::with_applied_hash(wanted)});
  }

  const Workers& workers_;
  const controller::Context& context_;
  const WorkersObserved& seen_;
  Group& group_;
  const api::KafkaConnect& connect_;
  const Responses& responses_;
  WorkersState observed_;
  WorkersOutcome outcome_;
  std::vector<plan::Step> steps_;
  bool is_taking_names_ = false;
  bool is_final_ = false;
};

// New keys stay in memory until a plan stores them. Deleting the Secret replaces them.
Status Workers::read_keys(const api::KafkaConnect& connect, Timestamp now_ms) {
  const std::optional<kube::Object> secret = seen_.find("Secret");
  RestKeys keys = secret ? RestKeys::from(desired::data_of(*secret)) : are_keys_stored_ ? RestKeys() : keys_;
  are_keys_stored_ = secret.has_value();
  if (keys.data() != keys_.data() && !keys.context()) keys.certificate.clear();
  TRY_ASSIGN(keys, renewed_keys(keys, settings_.defaults.is_local ? "" : workers_domain(connect), now_ms));
  if (keys.data() == keys_.data()) return ok();
  TRY_ASSIGN(tls_, keys.context());
  keys_ = std::move(keys);
  return ok();
}

Result<Group> Workers::observe(const controller::Pass& pass, const api::KafkaConnect& connect) {
  applied_ = pass.kept.applied;
  Group group;
  group.connect = specified_ = connect;
  if (const auto map = seen_.find("ConfigMap")) last_record_ = map->text_at({"data", kWorkersRecordKey});
  TRY_ASSIGN(seen_, read_objects(pass, group));
  TRY(read_keys(connect, pass.now_ms));
  group.tls = tls_;
  group.principal = seen_.login.principal;
  group.credentials = seen_.login.credentials;
  if (!keys_.key.empty()) group.credentials.push_back(keys_.key);
  WorkersRecord record = seen_.record;
  take_up_spec(connect, pass.now_ms, record);
  TRY_ASSIGN(const api::KafkaConnect running, revision_to_run(record, connect.rollout).applied_to(connect));
  group.connect.config = running.config;
  group.is_exactly_once = exactly_once_of(running) == "enabled";
  group.rebalance_delay = rebalance_delay_of(running);
  return group;
}

Result<WorkersReport> Workers::plan(const controller::Context& context, Group& group,
                                    const Responses& responses) const {
  return Planner(*this, context, group, responses).run();
}

}  // namespace millrace::kafka_connect
