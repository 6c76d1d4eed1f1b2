#include "operator/connect/connectors/decide.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "broker/base/backoff.h"
#include "broker/base/strings.h"
#include "operator/connect/connectors/placeholders.h"
#include "operator/connect/kafka/permissions.h"
#include "operator/connect/names.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::kafka_connect {
namespace {

constexpr size_t kListedTasksMax = 1000;
constexpr size_t kListedErrorsMax = 10;
constexpr size_t kListedTopicsMax = 100;

// Kafka Connect keeps the last state that a worker has written, even if that worker is dead. A worker that has come
// back under the same ID gets its tasks only after the rebalance delay.
api::TaskStatus status_of_instance(const Instance& instance, const ObservedGroup& observed) {
  api::TaskStatus status{.id = instance.id, .state = instance.state};
  if (instance.state == "UNASSIGNED") return status;
  const Group& group = observed.group;
  const auto worker = std::ranges::find(group.workers, instance.worker_id, &Worker::id);
  const bool exists = worker != group.workers.end();
  const int64_t delay_ms = group.rebalance_delay.count();
  if (exists) status.worker = worker->pod;
  const bool is_live = exists && worker->is_ready && (delay_ms == 0 || observed.now_ms - worker->ready_ms >= delay_ms);
  if (!is_live && instance.state != "FAILED") status.state = "UNKNOWN";
  return status;
}

void describe_instances(const Connector& live, const ObservedGroup& observed, const Redactor& redactor,
                        api::KafkaConnectorStatus& status) {
  status.state = status_of_instance(live.instance, observed).state;
  if (status.state == "FAILED") status.error = redactor.cause(live.instance.trace);
  size_t errors = 0;
  for (const Instance& task : live.tasks) {
    if (status.tasks.size() == kListedTasksMax) break;
    api::TaskStatus& one = status.tasks.emplace_back(status_of_instance(task, observed));
    if (one.state == "FAILED" && errors++ < kListedErrorsMax) one.error = redactor.cause(task.trace);
    if (!status.error) status.error = one.error;
  }
}

std::string share_of_tasks(const api::KafkaConnectorStatus& status, const std::string& state, const char* separator) {
  return std::to_string(std::ranges::count(status.tasks, state, &api::TaskStatus::state)) + separator +
         std::to_string(status.tasks.size());
}

// Sets the states, the tasks, the errors, the lag and the topics. Without an answer of the workers, the states are
// UNKNOWN.
void describe_connector(const std::string& name, const ObservedGroup& observed, const Redactor& redactor,
                        api::KafkaConnectorStatus& status) {
  const KafkaFacts& kafka = observed.kafka;
  status.error.reset();
  status.lag.reset();
  status.tasks_running.reset();
  if (const auto lag = kafka.lags.find(name); lag != kafka.lags.end()) status.lag = lag->second;
  if (observed.outage) {
    if (status.state) status.state = "UNKNOWN";
    for (api::TaskStatus& task : status.tasks) task = {.id = task.id, .state = "UNKNOWN"};
  } else {
    status.state.reset();
    status.tasks.clear();
  }
  if (const Connector* const live = observed.find(name)) {
    if (live->type != "unknown") status.type = live->type;
    const std::string most = live->config.contains("tasks.max") ? live->config.at("tasks.max") : "1";
    std::from_chars(most.data(), most.data() + most.size(), status.tasks_max);
    status.tasks_max = std::max(status.tasks_max, 0);
    describe_instances(*live, observed, redactor, status);
    if (kafka.has_used_topics) {
      // The workers remember the topics of earlier configurations. Only redaction puts a bracket into a name.
      const bool were_hidden = join(status.topics, "").find('[') != std::string::npos;
      status.topics = kafka.topics.contains(name) ? kafka.topics.at(name) : std::vector<std::string>();
      status.topics.resize(std::min(status.topics.size(), kListedTopicsMax));
      if (were_hidden || may_name_topics_by_secrets(live->config)) {
        for (std::string& topic : status.topics) topic = redactor.line(topic);
      }
    }
  }
  if (status.state) status.tasks_running = share_of_tasks(status, "RUNNING", "/");
}

// The condition Ready of a connector that has the configuration of its spec. `state` is that of the spec.
plan::Condition health_of(const api::KafkaConnectorStatus& status, const std::string& state) {
  const std::string wanted = to_upper(state);
  const std::string own = status.state.value_or("UNKNOWN");
  if (state == "stopped") {
    // A failed connector stays FAILED when it is stopped.
    const bool is_stopped = status.tasks.empty() && (own == wanted || own == "FAILED");
    return is_stopped ? plan::ready("Stopped") : waiting("Updating", "the connector is stopping");
  }
  if (own == "FAILED") return waiting("ConnectorFailed", "the connector has failed: " + status.error.value_or(""));
  if (status.error) {
    return waiting("TasksFailed", share_of_tasks(status, "FAILED", " of ") + " tasks failed: " + *status.error);
  }
  const auto words = [](const std::string& given) {
    return given == "UNKNOWN" ? "on a worker that is down or has not resumed its work" : to_lower(given);
  };
  for (const api::TaskStatus& task : status.tasks) {
    if (task.state != wanted)
      return waiting("TasksNotRunning", "task " + std::to_string(task.id) + " is " + words(task.state));
  }
  if (own != wanted) return waiting("TasksNotRunning", "the connector is " + words(own));
  if (state == "paused") return plan::ready("Paused");
  if (status.tasks.empty()) {
    return waiting(
        "NoTasks",
        "the connector runs, but has created no tasks. It may still be starting, or have found nothing to copy");
  }
  return plan::ready("Running");
}

class ConnectorDecider {
 public:
  ConnectorDecider(const Declared& declared, const ObservedGroup& observed, const Attempts& attempts,
                   const Redactor& redactor)
      : declared_(declared),
        spec_(declared.resource),
        observed_(observed),
        attempts_(attempts),
        redactor_(redactor),
        live_(observed.find(spec_.connector)) {
    status_ = api::connector_status_of(spec_.object);
    if (declared.name_conflict) status_ = {};
    status_.selector = workers_selector(spec_.connect_ref.name);
    // Kubernetes disables all autoscalers that select the same pod. A target of the type AverageValue needs no pods.
    if (observed.has_several_autoscalers) status_.selector += ",millrace.dev/connector=" + spec_.uid;
    if (!declared.name_conflict) describe_connector(spec_.connector, observed, redactor, status_);
  }

  Decision take() {
    forget_old_restarts();
    result_.ready = spec_.is_deleting ? end() : keep();
    if (!spec_.is_deleting) result_.has_finalizer = deletes_connector() && !declared_.is_abandoned;
    if (result_.ready.status == plan::ConditionStatus::no && has_changed_within(kCloseWatchTime))
      check_in(std::chrono::seconds(1));
    return std::move(result_);
  }

 private:
  using Obstacle = std::optional<plan::Condition>;
  static constexpr Backoff kRestartDelays{std::chrono::seconds(10), std::chrono::minutes(10)};
  static constexpr std::chrono::minutes kHealthyTime{10};
  // Workers report a new configuration before they have restarted the tasks.
  static constexpr std::chrono::seconds kSettleTime{2};
  static constexpr std::chrono::seconds kCloseWatchTime{20};

  bool deletes_connector() const { return status_.name && spec_.deletion_policy != "Retain"; }
  void check_in(Duration time) { result_.check_again = std::min(result_.check_again, time); }

  const Attempt* attempt_at(const Change& change) const {
    const auto last = attempts_.find(change.kind);
    return last != attempts_.end() && last->second.goal == change.goal ? &last->second : nullptr;
  }
  bool has_made(const Change& change) const {
    const Attempt* const last = attempt_at(change);
    return last != nullptr && last->has_succeeded();
  }
  bool is_sending(ChangeKind kind) const { return attempts_.contains(kind) && attempts_.at(kind).is_running; }
  bool has_changed_within(Duration time) const {
    return std::ranges::any_of(
        attempts_, [&](const auto& one) { return !one.second.error && observed_.now - one.second.since < time; });
  }

  // Asks for the change if it is due, and says how it stands.
  plan::Condition pursue(Change change, const std::string& activity) {
    const Attempt* const last = attempt_at(change);
    const ChangeKind kind = change.kind;
    if (!is_sending(kind) && last != nullptr && observed_.now < last->next_time()) {
      check_in(last->next_time() - observed_.now);
    } else if (!is_sending(kind) && !result_.change) {
      result_.change = std::move(change);
    }
    if (last == nullptr || !last->error) return waiting("Updating", activity);
    const std::string_view text = last->error->context;
    if (kind == ChangeKind::config && last->error->code == Errc::invalid_argument) {
      return stalled("InvalidConfig", redactor_.line(text.substr(0, text.find("\nYou can also find the above list"))));
    }
    return waiting(last->error->code == Errc::conflict ? "Updating" : "RequestFailed",
                   activity + ": " + redactor_.line(text));
  }

  Obstacle pause() const {
    for (const kube::Object* const object : {&spec_.object, &observed_.group.connect.object}) {
      if (object->annotation(desired::kPaused) != "true") continue;
      return waiting("ReconciliationPaused", "the connector stays as it is while annotation millrace.dev/paused of " +
                                                 object->kind() + " " + object->name() + " is true");
    }
    return std::nullopt;
  }

  plan::Condition end() {
    if (!spec_.object.has_finalizer(kConnectorFinalizer)) return {};
    const bool with_offsets = spec_.deletion_policy == "DeleteWithOffsets" && !declared_.shares_offsets_with;
    const std::optional<Change> step =
        deletes_connector() ? next_deletion_step(spec_.connector, with_offsets, attempts_) : std::nullopt;
    // A request that is under way could hit a successor, or create the connector again.
    const bool is_busy = std::ranges::any_of(attempts_, [](const auto& one) { return one.second.is_running; });
    result_.has_finalizer = step || is_busy;
    if (!result_.has_finalizer && declared_.shares_offsets_with) {
      result_.notes.push_back({true, "Retained",
                               "the offsets are kept, because " + declared_.shares_offsets_with->to_string() +
                                   " uses the same consumer group"});
    }
    if (!step || is_sending(ChangeKind::config))
      return waiting("Deleting", "waiting for a worker to answer the last request");
    Obstacle found = observed_.outage && !observed_.is_too_large ? observed_.outage : pause();
    if (!found) found = pursue(*step, step->goal);
    return waiting("Deleting", found->message + ". To delete only this resource, set spec.deletionPolicy to Retain" +
                                   (with_offsets ? ", or to Delete to keep only the offsets" : ""));
  }

  // What forbids the configuration of the spec.
  Obstacle refusal(const ConnectorUse& use) const {
    if (!declared_.invalid.empty()) return stalled("InvalidSpec", declared_.invalid);
    const api::KafkaConnect& connect = observed_.group.connect;
    if (Obstacle found = check_placeholders(use.config, connect, observed_.secrets)) return found;
    if (observed_.outage) return observed_.outage;
    if (observed_.plugin_of(spec_.class_name) == nullptr) {
      if (observed_.is_rolling)
        return waiting("WaitingForWorkers",
                       "the workers are restarting, and not all of them have class " + spec_.class_name);
      return stalled("UnknownClass", "the workers have no class " + spec_.class_name +
                                         ": add its plugin to spec.plugins of KafkaConnect " + connect.name +
                                         ", or choose a class from its status.plugins");
    }
    if (live_ != nullptr && !status_.name) {
      const auto running = live_->config.find("connector.class");
      if (running == live_->config.end() ||
          observed_.plugin_of(running->second) != observed_.plugin_of(spec_.class_name)) {
        return stalled("NameTaken", "the workers have a connector " + spec_.connector +
                                        " of another class. To take it over, begin with its class");
      }
    }
    // The cluster has the rules for the namespace.
    if (!observed_.group.cluster)
      return waiting("WaitingForWorkers", "KafkaConnect " + connect.name + " cannot use its cluster");
    if (std::string why = why_connector_is_refused(use, observed_.group); !why.empty())
      return stalled("NameNotAllowed", std::move(why));
    return declared_.group_conflict;
  }

  plan::Condition keep() {
    if (declared_.name_conflict) return *declared_.name_conflict;
    if (observed_.outage && observed_.group.connect.name.empty() && declared_.invalid.empty()) return *observed_.outage;
    const ConnectorUse use = declared_.use(observed_);
    const Obstacle refused = refusal(use);
    if (observed_.is_too_large && status_.name && spec_.state == "stopped" && !pause()) {
      if (Change stop = transition_of(spec_.connector, spec_.state); !has_made(stop)) pursue(std::move(stop), "");
    }
    if (refused && (live_ == nullptr || !status_.name)) return *refused;
    if (const Obstacle paused = pause()) return *paused;
    if (!refused) claim(use);
    const api::Config config = observed_.is_local ? with_local_placeholders(use.config) : use.config;
    const bool is_configured = live_ != nullptr && live_->config == config;
    // A connector stops before its configuration changes, and does not resume with an outdated one.
    Obstacle found;
    if (live_ != nullptr && (spec_.state != "running" || (is_configured && !refused))) found = keep_state();
    if (refused) found = refused;
    if (!found && !is_configured) found = configure(config);
    if (live_ == nullptr) return with_acls(*found);
    if (found && !is_configured && found->reason != "Updating")
      found->message += ". The connector keeps its previous configuration";
    if (Obstacle restarting = restart_on_demand(); !found) found = std::move(restarting);
    plan::Condition health = health_of(status_, spec_.state);
    restart_failed(health);
    if (health.reason == "Running" && has_just_restarted())
      health = waiting("Updating", "the tasks have just been restarted after a failure");
    if (!found && !status_.error && (has_changed_within(kSettleTime) || is_sending(ChangeKind::config)))
      found = waiting("Updating", "the workers are applying a change");
    return with_acls(found.value_or(health));
  }

  void claim(const ConnectorUse& use) {
    const std::string demand = spec_.object.annotation(desired::kRestart);
    if (!demand.empty() && (!status_.name || live_ == nullptr)) status_.restarted_for = demand;
    if (!status_.name && live_ != nullptr)
      result_.notes.push_back({false, "Adopted", "took over the existing connector " + spec_.connector});
    status_.name = spec_.connector;
    status_.consumer_group = use.is_sink ? std::optional(consumer_group_of(use)) : std::nullopt;
    std::vector<std::string> traces;
    if (live_ != nullptr) {
      for (const Instance& task : live_->tasks) {
        if (!task.trace.empty()) traces.push_back(task.trace);
      }
    }
    status_.missing_acls = missing_acls_of(use, traces, observed_.group, observed_.kafka);
    if (!may_name_topics_by_secrets(live_ == nullptr ? use.config : live_->config)) return;
    for (std::string& acl : status_.missing_acls) acl = redactor_.line(acl);
  }

  plan::Condition with_acls(plan::Condition ready) const {
    if (status_.missing_acls.empty()) return ready;
    const std::string lacks =
        observed_.group.principal + " lacks these permissions: " + join(status_.missing_acls, "; ");
    ready.message += (ready.message.empty() ? "" : ". ") + lacks;
    const bool may_be_the_cause = ready.reason.starts_with("Tasks") || ready.reason == "ConnectorFailed";
    return may_be_the_cause ? stalled("MissingAcls", ready.message) : ready;
  }

  plan::Condition configure(const api::Config& config) {
    for (const std::string& secret : observed_.awaited_secrets) {
      if (!uses_secret(spec_.config, secret)) continue;
      return waiting("WaitingForWorkers", "the workers have not all restarted with the current Secret " + secret);
    }
    if (live_ == nullptr) return pursue(creation_of(config, spec_.state), "creating the connector");
    return pursue(update_of(config), "updating the configuration");
  }

  // Kafka Connect does not report the state that it aims at. FAILED hides it, so one request has to make sure.
  Obstacle keep_state() {
    const std::string& own = live_->instance.state;
    const Change change = transition_of(spec_.connector, spec_.state);
    const bool has_tasks_left = spec_.state == "stopped" && !live_->tasks.empty();
    const bool is_told = own == "RUNNING" || own == "PAUSED" || own == "STOPPED";
    const bool is_reached =
        is_told ? own == to_upper(spec_.state) : has_made(change) || (spec_.state == "running" && own != "FAILED");
    if (is_reached && !has_tasks_left) return std::nullopt;
    return pursue(change, "changing the state to " + spec_.state);
  }

  Obstacle restart_on_demand() {
    const std::string demand = spec_.object.annotation(desired::kRestart);
    if (demand.empty() || status_.restarted_for == demand) return std::nullopt;
    const Change restart = restart_of(spec_.connector, false, demand);
    status_.auto_restart.reset();
    const bool is_done = has_made(restart) && !has_changed_within(kSettleTime);
    if (!is_done)
      return has_made(restart) ? waiting("Updating", "restarting the connector")
                               : pursue(restart, "restarting the connector");
    status_.restarted_for = demand;
    result_.notes.push_back({false, "Restarted", "restarted the connector and its tasks, as its annotation asks"});
    return std::nullopt;
  }

  // A task that fails on its first record runs for a moment after each restart.
  bool has_just_restarted() const {
    constexpr Timestamp kProbationMs = 8'000;
    return status_.auto_restart &&
           observed_.now_ms - kube::time_of(status_.auto_restart->last_time.value_or("")).value_or(0) < kProbationMs;
  }

  void forget_old_restarts() {
    if (status_.observed_generation != spec_.generation) status_.auto_restart.reset();
    for (const api::Condition& one : status_.conditions) {
      if (one.type != "Ready" || one.status != "True") continue;
      const Timestamp since = kube::time_of(one.last_transition_time).value_or(0);
      if (std::chrono::milliseconds(observed_.now_ms - since) >= kHealthyTime) status_.auto_restart.reset();
    }
  }

  void restart_failed(plan::Condition& health) {
    const int32_t count = status_.auto_restart ? status_.auto_restart->count : 0;
    const Change restart = restart_of(spec_.connector, true, "");
    const bool restarts = status_.error && spec_.state == "running" && spec_.auto_restart.enabled;
    if (const Attempt* const last = attempt_at(restart); restarts && last != nullptr && last->error) {
      health.message += ". The last restart has failed: " + redactor_.line(last->error->context);
      // A restart that a rebalance has prevented is repeated, and counts only once.
      if (last->error->code == Errc::conflict) {
        pursue(restart, "");
        return;
      }
    }
    if (!restarts || count >= spec_.auto_restart.max_restarts.value_or(INT32_MAX)) {
      if (count == 0) status_.auto_restart.reset();
      if (status_.auto_restart) status_.auto_restart->next_time.reset();
      if (!status_.error || spec_.state == "stopped" || has_changed_within(kSettleTime)) return;
      health =
          stalled(health.reason, health.message + ". It does not restart by itself: run `millrace connector restart " +
                                     spec_.name + "`");
      return;
    }
    api::RestartStatus& record = status_.auto_restart ? *status_.auto_restart : status_.auto_restart.emplace();
    std::optional<Timestamp> due = kube::time_of(record.next_time.value_or(""));
    if (due && *due <= observed_.now_ms && !result_.change && !is_sending(ChangeKind::restart)) {
      result_.change = restart;
      result_.notes.push_back({true, "AutoRestart", "restarting after a failure: " + *status_.error});
      record = {.count = count + 1, .last_time = kube::time_text(observed_.now_ms)};
      due.reset();
    }
    if (!due) due = observed_.now_ms + kRestartDelays.after(record.count) / std::chrono::milliseconds(1);
    record.next_time = kube::time_text(*due);
    if (*due > observed_.now_ms) check_in(std::chrono::milliseconds(*due - observed_.now_ms));
  }

  const Declared& declared_;
  const api::KafkaConnector& spec_;
  const ObservedGroup& observed_;
  const Attempts& attempts_;
  const Redactor& redactor_;
  const Connector* const live_;  // null: the workers have none of this name, or have not answered
  Decision result_;
  api::KafkaConnectorStatus& status_ = result_.status;
};

}  // namespace

Decision decide(const Declared& declared, const ObservedGroup& observed, const Attempts& attempts,
                const Redactor& redactor) {
  return ConnectorDecider(declared, observed, attempts, redactor).take();
}

}  // namespace millrace::kafka_connect
