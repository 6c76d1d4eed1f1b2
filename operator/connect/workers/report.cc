#include "operator/connect/workers/report.h"

#include "broker/base/strings.h"
#include "operator/connect/workers/config_files.h"
#include "operator/connect/workers/group_names.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout_state.h"

namespace millrace::kafka_connect {

namespace {

using plan::ConditionStatus;

constexpr const char* kReplicaFailure = "ReplicaFailure";  // as in the status of a Deployment

// None if all specified workers are ready, and there are no others.
std::optional<plan::Condition> unready_workers(const Group& group, const WorkersState& observed,
                                               const WorkerLogin& login) {
  if (!observed.has_all_pods() && observed.why_no_pod.empty())
    return waiting("WaitingForWorkers", "the workers' pods are being created");
  if (!observed.has_all_pods()) {
    const auto since = kube::time_of(group.connect.object.condition_text(kReplicaFailure, "lastTransitionTime"));
    const bool lasts = plan::has_lasted(since.value_or(-1), plan::kRefusalMax, observed.now_ms);
    return (lasts ? stalled : waiting)("WaitingForWorkers", "a pod cannot be created: " + observed.why_no_pod);
  }
  // Workers need the brokers to start, and Kubernetes delays the next start of one that has given up.
  const bool has_had_brokers =
      observed.outage.empty() && plan::has_lasted(observed.available_ms, plan::kStartMax, observed.now_ms);
  const auto is_stuck = [&](const WorkerPod& pod) {
    const bool is_refused = pod.obstacle == plan::Obstacle::no_node || pod.obstacle == plan::Obstacle::refused;
    return (has_had_brokers || is_refused) && !pod.is_deleting &&
           plan::is_stuck(pod, observed.now_ms, /*may_wait=*/false);
  };
  const auto rank = [&](const WorkerPod& pod) { return std::pair(is_stuck(pod), pod.crash.has_value()); };
  const WorkerPod* worst = nullptr;
  for (const WorkerPod& pod : observed.pods) {
    if (!pod.serves() && pod.ordinal < observed.replicas && (worst == nullptr || rank(pod) > rank(*worst)))
      worst = &pod;
  }
  if (worst == nullptr) {
    return observed.pods.size() == static_cast<size_t>(observed.replicas)
               ? std::nullopt
               : std::optional(waiting("ScalingDown", "surplus workers hand off their tasks and stop"));
  }
  std::string words = "pod " + worst->name + (worst->is_deleting ? " is stopping" : " is not ready");
  if (!worst->is_deleting && !worst->trouble.empty()) words += ": " + worst->trouble;
  for (const WorkerPod& pod : observed.pods) {
    if (!pod.is_stranded(observed.now_ms) || observed.exactly_once == "preparing") continue;
    if (pod.exactly_once == observed.exactly_once || pod.exactly_once == "preparing") continue;
    words.append("; exactly.once.source.support stays at preparing until pod ").append(pod.name).append(" is gone");
    break;
  }
  if (!observed.outage.empty()) {
    words += "; " + observed.outage;
  } else if (!login.guarded_listener.empty() && !observed.is_local) {
    words += ". Check that networkPolicyPeers of listener " + login.guarded_listener + " admits pods with the label " +
             workers_selector(group.connect.name);
  }
  return (is_stuck(*worst) ? stalled : waiting)("WaitingForWorkers", words);
}

plan::Condition failed_rollout(const WorkersRecord& record) {
  return record.rollout->condition(record.wanted->change_from(*record.good), "The workers are");
}

plan::Condition readiness_of_workers(const Group& group, const Responses& responses, const WorkerLogin& login,
                                     const WorkersState& observed, const WorkersOutcome& outcome) {
  if (outcome.fault) return *outcome.fault;
  if (observed.replicas > 0 && !responses.kafka.topic_problem.empty())
    return stalled("InvalidTopic", responses.kafka.topic_problem);
  if (observed.replicas > 0 && !outcome.missing_acls.empty()) return workers_lack_acls(group, outcome.missing_acls);
  const std::optional<plan::Condition> unready = unready_workers(group, observed, login);
  const WorkerRestarts& restarts = outcome.restarts;
  if (outcome.record.has_failed() &&
      (outcome.record.is_paused(observed.rollout) || (!unready && restarts.outdated == 0))) {
    const plan::Condition failure = failed_rollout(outcome.record);
    return stalled(failure.reason, failure.message);
  }
  if (restarts.outdated > 0 && !(unready && unready->needs_user)) {
    const std::string wait = restarts.wait.empty() ? "" : "; the next restart waits until " + restarts.wait;
    return waiting("RollingOut", std::to_string(observed.replicas - restarts.outdated) + " of " +
                                     std::to_string(observed.replicas) + " workers are updated" +
                                     (unready ? "; " + unready->message : wait));
  }
  if (unready) return *unready;
  if (observed.replicas == 0) return plan::ready("ScaledToZero", "spec.replicas is 0, so no connector runs");
  if (!responses.connectors)
    return waiting("WorkersUnreachable",
                   "the workers' REST API does not answer: " + responses.connectors.error().context);
  return plan::ready("Ready");
}

plan::Condition progress_of_workers(const plan::Condition& ready, const WorkersOutcome& outcome) {
  const std::string type(plan::kProgressing);
  if (outcome.is_paused) {
    return {type, ConditionStatus::no, std::string(plan::kPaused),
            "the operator changes nothing while annotation " + std::string(desired::kPaused) + " is true"};
  }
  if (outcome.restarts.outdated > 0)
    return {type, ConditionStatus::yes, "RollingOut", "workers are being restarted with a new pod template"};
  if (ready.status == ConditionStatus::yes) return {type, ConditionStatus::no, "UpToDate", ""};
  return {type, ready.needs_user ? ConditionStatus::no : ConditionStatus::yes, ready.reason, ""};
}

// Adds an Event unless the condition of this type already has the message.
void tell_once(const kube::Object& connect, std::string_view type, const plan::Note& note, plan::Plan& plan) {
  if (connect.condition_text(type, "message").find(note.message) == std::string::npos) plan.notes.push_back(note);
}

void warn_of_pods(const kube::Object& connect, const WorkersState& observed, plan::Plan& plan) {
  constexpr int64_t kRecentMs = 3'600'000;
  const WorkerPod *crashed = nullptr, *stranded = nullptr;
  for (const WorkerPod& pod : observed.pods) {
    if (pod.is_stranded(observed.now_ms)) stranded = &pod;
    if (pod.crash && pod.crash->at_ms > (crashed == nullptr ? observed.now_ms - kRecentMs : crashed->crash->at_ms))
      crashed = &pod;
  }
  const auto warn = [&](const char* reason, const std::string& message) {
    plan::warn(reason, message, plan);
    tell_once(connect, plan::kWarning, {true, reason, message}, plan);
  };
  if (stranded != nullptr && !observed.is_local) {
    warn("NodeLost", "pod " + stranded->name + " is stuck on node " + stranded->node +
                         ". If the node is off, delete it, or run `kubectl delete pod --force -n " +
                         connect.name_space() + " " + stranded->name + "`");
  }
  if (crashed != nullptr) warn("WorkerCrashed", plan::crash_words(*crashed));
}

void warn_of_local_fields(const api::KafkaConnect& connect, plan::Plan& plan) {
  std::vector<std::string> ignored;
  if (!connect.plugins.empty()) ignored.emplace_back("spec.plugins");
  if (!connect.image.starts_with("apache/kafka:")) ignored.emplace_back("spec.image");
  if (connect.user_ref) ignored.emplace_back("spec.userRef");
  if (connect.object.has({"spec", "resources"})) ignored.emplace_back("spec.resources");
  if (ignored.empty()) return;
  plan::warn("IgnoredLocally",
             "these fields have no effect on the local backend: " + join(ignored, ", ") +
                 ". Workers load their plugins from the directory plugins in --kafka-home",
             plan);
}

}  // namespace

plan::Condition workers_lack_acls(const Group& group, const std::vector<std::string>& missing) {
  // Not stalled, because a KafkaUser that was applied together with the KafkaConnect may be about to grant them.
  return waiting("MissingAcls",
                 group.principal + " lacks these permissions, which the workers need: " + join(missing, "; "));
}

WorkersReport report_on_workers(const Group& group, const Responses& responses, const WorkersObserved& seen,
                                const WorkersState& observed, const WorkersOutcome& outcome) {
  const api::KafkaConnect& connect = group.connect;
  WorkersReport report;
  api::KafkaConnectStatus& status = report.status;
  status.replicas = static_cast<int32_t>(observed.pods.size());
  for (const WorkerPod& pod : observed.pods) status.ready_replicas += pod.serves() ? 1 : 0;
  status.workers_ready = std::to_string(status.ready_replicas) + "/" + std::to_string(connect.replicas);
  status.selector = workers_selector(connect.name);
  status.missing_acls = outcome.missing_acls;
  if (!seen.fault || seen.fault->reason != "NameTaken") record_names(recorded_names(connect.object), status);

  plan::Plan& plan = report.plan;
  plan.notes = outcome.notes;
  const plan::Condition ready = readiness_of_workers(group, responses, seen.login, observed, outcome);
  plan.conditions = {ready, progress_of_workers(ready, outcome)};
  if (!observed.has_all_pods() && !observed.why_no_pod.empty())
    plan.conditions.push_back({kReplicaFailure, ConditionStatus::yes, "FailedCreate", observed.why_no_pod});
  if (outcome.record.has_failed()) {
    const plan::Condition failure = failed_rollout(outcome.record);
    plan.conditions.push_back(failure);
    tell_once(connect.object, failure.type, {true, failure.reason, failure.message}, plan);
  }
  if (const std::string& why = outcome.record.why_no_image_volumes;
      !why.empty() && !connect.plugins.empty() && connect.plugin_delivery == "Auto") {
    const std::string words = "init containers copy the plugins, because " + why;
    plan.conditions.push_back({"PluginsCopied", ConditionStatus::yes, "NoImageVolumes", words});
    tell_once(connect.object, "PluginsCopied", {false, "NoImageVolumes", words}, plan);
  }
  if (is_too_old_for_workers(responses.version)) {
    plan::warn("UnsupportedVersion",
               "the workers run a version of Apache Kafka before 4.2, which cannot limit the client properties of "
               "connectors to an allowlist",
               plan);
  }
  warn_of_pods(connect.object, observed, plan);
  if (observed.is_local) warn_of_local_fields(connect, plan);
  if (plan.warning) plan.conditions.push_back(*plan.warning);

  report.is_rolling = outcome.restarts.outdated > 0;
  // No watch reports the cluster, the user or the tasks.
  const bool is_waiting = ready.status != ConditionStatus::yes && !ready.needs_user && !outcome.is_paused;
  plan.check_again = is_waiting || report.is_rolling ? std::chrono::milliseconds(2'000) : plan::kResync;
  return report;
}

}  // namespace millrace::kafka_connect
