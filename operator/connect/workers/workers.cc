#include "operator/connect/workers/workers.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>

#include "broker/base/strings.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/workers/config_files.h"
#include "operator/connect/workers/credentials.h"
#include "operator/connect/workers/group_names.h"
#include "operator/connect/workers/objects.h"
#include "operator/connect/workers/plugins.h"
#include "operator/connect/workers/pod_template.h"
#include "operator/connect/workers/report.h"
#include "operator/connect/workers/trial.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::kafka_connect {

namespace {

// When the cluster began to serve clients; none if it does not.
std::optional<Timestamp> available_since(const Group& group) {
  const kube::Json* const available = group.cluster ? group.cluster->object.condition(plan::kAvailable) : nullptr;
  if (available == nullptr || available->value("status", "") != "True") return std::nullopt;
  return kube::time_of(available->value("lastTransitionTime", "")).value_or(0);
}

void take_up_spec(const api::KafkaConnect& connect, Timestamp now_ms, WorkersRecord& record) {
  const WorkerRevision wanted =
      record.wanted && fault_of_config(connect) ? *record.wanted : WorkerRevision::of(connect);
  want_revision(wanted, connect.object.annotation(desired::kRestart), now_ms, record);
}

}  // namespace

// One call of reconcile(). It writes the names, the record, the files and the StatefulSet in this order, and deletes
// pods last, so that the operator can stop after any write.
class Workers::Reconciliation {
 public:
  Reconciliation(Workers& workers, Group& group, const Evidence& evidence)
      : workers_(workers),
        kube_(workers.kube_),
        seen_(workers.seen_),
        group_(group),
        connect_(workers.specified_),
        evidence_(evidence) {}

  Result<WorkersReport> run() {
    outcome_.record = seen_.record;
    outcome_.is_paused = connect_.object.annotation(desired::kPaused) == "true";
    if (group_.cluster && !group_.names.id.empty())
      outcome_.missing_acls = missing_acls_of_workers(group_, evidence_.kafka);
    look_at_pods();
    look_at_group();
    outcome_.fault = seen_.fault ? seen_.fault : fault_of_listed_secrets(connect_);
    const std::optional<plan::Condition> missing =
        outcome_.fault ? std::nullopt : missing_listed_secret(connect_, evidence_.secrets);
    if (missing && !outcome_.record.wanted) outcome_.fault = missing;
    if (!outcome_.is_paused && !connect_.is_deleting) TRY(change());
    if (missing) outcome_.fault = missing;
    return report_on_workers(group_, evidence_, seen_, scene_, outcome_);
  }

 private:
  void look_at_pods() {
    scene_.now_ms = workers_.clock_.wall_ms();
    scene_.replicas = connect_.replicas;
    scene_.is_local = workers_.settings_.defaults.is_local;
    bool may_ask = !scene_.is_local;  // Each pod would cost a request, so only the first one is explained.
    for (size_t i = 0; i < seen_.pods.size(); ++i) {
      const kube::Object& object = seen_.pods[i];
      WorkerPod pod = worker_pod_of(object, group_.workers[i], "", evidence_.redactor);
      if (pod.obstacle == plan::Obstacle::not_begun && std::exchange(may_ask, false)) {
        pod =
            worker_pod_of(object, group_.workers[i],
                          controller::last_event(kube_, "FailedMount", object.key(), pod.created), evidence_.redactor);
      }
      scene_.pods.push_back(std::move(pod));
    }
    const std::optional<kube::Object> set = seen_.find("StatefulSet");
    if (!set || scene_.has_all_pods()) return;
    std::string since = set->text_at({"metadata", "creationTimestamp"});
    for (const WorkerPod& pod : scene_.pods) since = std::max(since, pod.created);
    scene_.why_no_pod = controller::last_event(kube_, "FailedCreate", set->key(), since);
  }

  void look_at_group() {
    scene_.salt_id = workers_.keys_.keyed_hash("salt");
    scene_.rollout = connect_.rollout;
    scene_.exactly_once = exactly_once_of(group_.connect);
    scene_.rebalance_delay_ms = group_.rebalance_delay.count();
    if (evidence_.connectors)
      scene_.tasks = task_signs(*evidence_.connectors, scene_.pods, workers_.keys_, evidence_.redactor);
    const std::optional<Timestamp> available = available_since(group_);
    scene_.available_ms = available.value_or(0);
    scene_.outage = available ? evidence_.kafka.topic_problem : connect_.cluster.to_string() + " is not available";
    if (scene_.outage.empty() && !outcome_.missing_acls.empty()) scene_.outage = "the workers lack permissions";
  }

  Status change() {
    WorkersRecord& record = outcome_.record;
    const std::optional<plan::Condition> rejected = fault_of_config(connect_);
    if (rejected && !record.wanted && !seen_.must_stop) outcome_.fault = rejected;
    if (!outcome_.fault) TRY(take_names());
    if (!outcome_.fault) TRY(check_start());
    if (outcome_.fault) return only_scale_down();
    // The last accepted revision stays, and still gets new credentials.
    outcome_.fault = rejected;
    take_up_spec(connect_, scene_.now_ms, record);
    record.bootstrap = seen_.login.bootstrap;
    compare_credentials();
    if (record.rollout) record.rollout->lost_secret = secret_lost_for_rollback(record, evidence_.secrets);
    const bool had_failed = record.has_failed();
    if (!notice_lack_of_image_volumes()) advance_rollout(scene_, record);
    if (had_failed && record.is_trying()) {
      outcome_.notes.push_back(
          {false, "RolloutResumed", "the task also fails without the change, so the rollout begins again"});
    }
    for (const kube::Object& object : companions_of_workers(connect_, workers_.settings_.defaults)) TRY(apply(object));
    return roll_out();
  }

  // Pods start in a later pass, which sees a rival that has recorded the same names at the same time.
  Status take_names() {
    if (!recorded_names(connect_.object).id.empty()) return ok();
    api::KafkaConnectStatus status = api::connect_status_of(connect_.object);
    record_names(group_.names, status);
    TRY_ASSIGN(group_.connect.object, kube_.update_status(connect_.object.with_status(api::to_json(status))));
    outcome_.fault = waiting("WaitingForWorkers", "the workers' pods are being created");
    return ok();
  }

  // The first worker creates the topics, with as many replicas as the cluster gives them at that time.
  Status check_start() {
    const std::optional<kube::Object> set = seen_.find("StatefulSet");
    const bool begins =
        connect_.replicas > 0 && scene_.pods.empty() && (!set || set->number_at({"spec", "replicas"}) == 0);
    const bool is_up = available_since(group_) && group_.cluster->object.number_at({"status", "readyReplicas"}) >=
                                                      std::min(group_.cluster->replicas, 3);
    if (seen_.login.bootstrap.empty() || (begins && !is_up && !outcome_.record.good)) {
      outcome_.fault = waiting("WaitingForCluster",
                               "the workers start when the brokers of " + connect_.cluster.to_string() + " are ready");
    }
    if (outcome_.fault || !begins) return ok();
    TRY_ASSIGN(outcome_.fault, lingering_rival(kube_, group_));
    if (outcome_.fault) return ok();
    TRY_ASSIGN(outcome_.fault, standby_of_workers(kube_, group_));
    if (outcome_.fault) return ok();
    if (!outcome_.missing_acls.empty()) outcome_.fault = workers_lack_acls(group_, outcome_.missing_acls);
    if (!evidence_.kafka.topic_problem.empty()) outcome_.fault = stalled("InvalidTopic", evidence_.kafka.topic_problem);
    return ok();
  }

  // Users can stop workers whatever else is wrong.
  Status only_scale_down() {
    const std::optional<kube::Object> set = seen_.find("StatefulSet");
    const int32_t replicas = seen_.must_stop ? 0 : connect_.replicas;
    if (set && set->number_at({"spec", "replicas"}) > replicas)
      TRY(apply(workers_stateful_set(connect_, set->json()["spec"]["template"], replicas)));
    return ok();
  }

  // Returns whether this is news, and the plugins can be copied instead.
  bool give_up_image_volumes(const std::string& why) {
    if (connect_.plugin_delivery != "Auto" || !outcome_.record.why_no_image_volumes.empty()) return false;
    outcome_.record.why_no_image_volumes = why;
    return true;
  }

  bool notice_lack_of_image_volumes() {
    for (const WorkerPod& pod : scene_.pods) {
      if (pod.lacks_image_volumes) return give_up_image_volumes("image volumes do not work on node " + pod.node);
    }
    return !connect_.plugins.empty() && blames_image_volumes(scene_.why_no_pod) &&
           give_up_image_volumes("Kubernetes refuses pods with image volumes");
  }

  // Restarts are urgent for the pods whose credentials still differ afterwards.
  void compare_credentials() {
    scene_.credentials = credentials_annotation(group_, seen_.login, workers_.keys_, evidence_.secrets);
    for (WorkerPod& pod : scene_.pods) {
      if (are_still_valid(pod.credentials, scene_.credentials)) pod.credentials = scene_.credentials;
    }
  }

  Result<WorkerTemplate> present_template() const {
    const WorkersRecord& record = outcome_.record;
    const WorkerRevision& revision = revision_to_run(record, connect_.rollout);
    TRY_ASSIGN(const api::KafkaConnect spec, revision.applied_to(connect_));
    Blueprint blueprint{.connect = spec,
                        .settings = workers_.settings_,
                        .names = group_.names,
                        .login = seen_.login,
                        .exactly_once = exactly_once_step(exactly_once_of(spec), scene_),
                        .copies_plugins = spec.plugin_delivery == "InitContainer" ||
                                          (spec.plugin_delivery == "Auto" && !record.why_no_image_volumes.empty()),
                        .annotations = {{kWorkerRevision, revision.hash()},
                                        {kWorkerGroup, group_annotation(group_)},
                                        {kWorkerCredentials, scene_.credentials}}};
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
    TRY(apply(workers_config_map(connect_, outcome_.record.to_text())));
    TRY(write_files(made));
    const int32_t replicas = replicas_for(made);
    const Result<kube::Object> set = apply(workers_stateful_set(connect_, made.pod.json(), replicas));
    if (!set && set.error().code != Errc::invalid_argument) return set.error();
    const bool lacks_volumes =
        has_plugin_volumes(made.pod.json()) &&
        (set ? !has_plugin_volumes(set->json()["spec"]["template"]) : blames_image_volumes(set.error().context));
    if (set && !lacks_volumes) return replicas == connect_.replicas ? restart_pods(made, *set) : roll_out();
    if (lacks_volumes && give_up_image_volumes("the API server does not support image volumes")) return roll_out();
    const std::string why =
        lacks_volumes
            ? "the API server does not support image volumes, so spec.pluginDelivery must be Auto or InitContainer"
            : "Kubernetes refuses the StatefulSet: " + set.error().context;
    if (outcome_.record.is_trying()) {
      outcome_.record.rollout->fail(why, outcome_.record.why_no_rollback(connect_.rollout));
      return roll_out();
    }
    outcome_.fault = stalled(lacks_volumes ? "NoImageVolumes" : "InvalidSpec", why);
    return ok();
  }

  // Keeps the files of the templates that are still in use, as far as a Secret has room for them.
  Status write_files(const WorkerTemplate& made) {
    constexpr size_t kOlderBytesMax = 524'288;
    const std::optional<kube::Object> stored = seen_.find("Secret");
    const std::string of_set = desired::template_hash_of(seen_.find("StatefulSet").value_or(kube::Object()));
    desired::SecretData data = workers_.keys_.data();
    data.insert(made.files.begin(), made.files.end());
    size_t bytes = 0;
    for (const auto& [key, content] : stored ? desired::data_of(*stored) : desired::SecretData()) {
      const std::string hash = key.substr(0, key.find('.'));
      const auto mounts = [&](const WorkerPod& pod) { return pod.template_hash == hash; };
      if (hash != of_set && std::none_of(scene_.pods.begin(), scene_.pods.end(), mounts)) continue;
      bytes += content.size();
      if (bytes <= kOlderBytesMax) data.emplace(key, content);
    }
    TRY_ASSIGN(const kube::Object written, controller::write_secret(kube_, workers_secret(connect_, data), stored));
    remember(written);
    workers_.are_keys_stored_ = true;
    return ok();
  }

  // While a Secret is missing, a pod counts as updated unless it has another reason to restart and could start again.
  void spare_pods(const WorkerTemplate& made) {
    const std::set<std::string> used = revision_to_run(outcome_.record, connect_.rollout).used_secrets();
    const bool can_start =
        std::ranges::all_of(used, [&](const std::string& name) { return evidence_.secrets.contains(name); });
    for (size_t i = 0; i < scene_.pods.size(); ++i) {
      WorkerPod& pod = scene_.pods[i];
      const auto keeps = [&](std::string_view name) {
        return seen_.pods[i].annotation(name) == made.pod.annotation(name);
      };
      const bool is_current = pod.credentials == scene_.credentials && keeps(kWorkerRevision) &&
                              keeps(kWorkerExactlyOnce) && keeps(desired::kRestart);
      if (is_current || (pod.is_ready && !can_start)) pod.template_hash = made.hash;
    }
  }

  Status restart_pods(const WorkerTemplate& made, const kube::Object& set) {
    if (missing_listed_secret(connect_, evidence_.secrets)) spare_pods(made);
    const std::string credentials = made.pod.annotation(kWorkerCredentials);
    outcome_.restarts = next_worker_restarts(scene_, outcome_.record, made.hash, credentials);
    // Kubernetes would create the pod from the previous template.
    if (!scene_.is_local && set.number_at({"status", "observedGeneration"}) < set.generation()) return ok();
    // An eviction keeps a restart from coinciding with a drain. While a worker is down, the budget would refuse it.
    const bool evicts = scene_.has_all_pods() && std::all_of(scene_.pods.begin(), scene_.pods.end(),
                                                             [](const WorkerPod& pod) { return pod.serves(); });
    for (const WorkerPod* const pod : outcome_.restarts.now) {
      if (pod->is_ready && !evidence_.kafka.topic_problem.empty()) continue;  // It would not start again.
      const kube::ObjectKey key{"Pod", connect_.name_space, pod->name};
      const Status ended = evicts ? kube_.evict(key, pod->uid) : kube_.remove(key, pod->uid);
      if (ended) {
        const char* const why = pod->credentials == credentials
                                    ? " restarts with a new pod template"
                                    : " restarts because its Secrets, credentials or brokers have changed";
        outcome_.notes.push_back({false, "RestartingPod", std::string("pod ").append(pod->name).append(why)});
        for (Worker& worker : group_.workers) worker.is_ready = worker.is_ready && worker.uid != pod->uid;
      } else if (ended.error().code == Errc::overloaded) {
        outcome_.restarts.wait = "a disruption budget allows it: " + ended.error().context;
      } else if (ended.error().code != Errc::not_found && ended.error().code != Errc::conflict) {
        return ended.error();
      }
    }
    return ok();
  }

  // Returns the stored object, and makes no request if that already matches.
  Result<kube::Object> apply(const kube::Object& wanted) {
    plan::ClusterObserved known;
    known.owned = seen_.owned;
    known.applied = workers_.applied_;
    if (plan::is_there(wanted, known)) return *seen_.find(wanted.kind());
    TRY_ASSIGN(kube::Object stored, kube_.apply(plan::with_applied_hash(wanted), kube::kFieldManager));
    workers_.applied_.insert_or_assign(wanted.key(), plan::applied_as(wanted, stored));
    remember(stored);
    return stored;
  }

  void remember(const kube::Object& stored) {
    std::erase_if(seen_.owned, [&](const kube::Object& one) { return one.kind() == stored.kind(); });
    seen_.owned.push_back(stored);
  }

  Workers& workers_;
  kube::Client& kube_;
  WorkersObserved& seen_;
  Group& group_;
  const api::KafkaConnect& connect_;
  const Evidence& evidence_;
  WorkersScene scene_;
  WorkersOutcome outcome_;
};

Workers::Workers(kube::Client& kube, const Clock& clock, const Settings& settings)
    : kube_(kube), clock_(clock), settings_(settings) {}

// New keys stay in memory until reconcile() stores them. Deleting the Secret replaces them.
Status Workers::read_keys(const api::KafkaConnect& connect) {
  const std::optional<kube::Object> secret = seen_.find("Secret");
  RestKeys keys = secret ? RestKeys::from(desired::data_of(*secret)) : are_keys_stored_ ? RestKeys() : keys_;
  are_keys_stored_ = secret.has_value();
  if (keys.data() != keys_.data() && !keys.context()) keys.certificate.clear();
  TRY_ASSIGN(keys, renewed_keys(keys, settings_.defaults.is_local ? "" : workers_domain(connect), clock_.wall_ms()));
  if (keys.data() == keys_.data()) return ok();
  TRY_ASSIGN(tls_, keys.context());
  keys_ = std::move(keys);
  return ok();
}

Result<Group> Workers::observe(const api::KafkaConnect& connect, const std::vector<kube::Object>& others) {
  Group group;
  group.connect = specified_ = connect;
  if (const auto map = seen_.find("ConfigMap")) last_record_ = map->text_at({"data", kWorkersRecordKey});
  TRY_ASSIGN(seen_, observe_workers(kube_, settings_, others, last_record_, group));
  TRY(read_keys(connect));
  group.tls = tls_;
  group.principal = seen_.login.principal;
  group.credentials = seen_.login.credentials;
  if (!keys_.key.empty()) group.credentials.push_back(keys_.key);
  WorkersRecord record = seen_.record;
  take_up_spec(connect, clock_.wall_ms(), record);
  TRY_ASSIGN(const api::KafkaConnect running, revision_to_run(record, connect.rollout).applied_to(connect));
  group.connect.config = running.config;
  group.is_exactly_once = exactly_once_of(running) == "enabled";
  group.rebalance_delay = rebalance_delay_of(running);
  return group;
}

Result<WorkersReport> Workers::reconcile(Group& group, const Evidence& evidence) {
  return Reconciliation(*this, group, evidence).run();
}

std::string Workers::hash_of(const desired::SecretData& secret) const { return hash_of_secret(keys_, secret); }

}  // namespace millrace::kafka_connect
