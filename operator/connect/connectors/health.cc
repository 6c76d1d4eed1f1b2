#include "operator/connect/connectors/health.h"

#include <algorithm>
#include <charconv>

#include "broker/base/strings.h"
#include "operator/connect/connectors/placeholders.h"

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

}  // namespace

void discard_outdated_states(const Group& group, const KafkaFacts& kafka, Connectors& connectors) {
  for (auto& [name, connector] : connectors) {
    for (Instance& task : connector.tasks) {
      const auto worker = std::ranges::find(group.workers, task.worker_id, &Worker::id);
      const auto written = kafka.task_times.find(name + "-" + std::to_string(task.id));
      if (worker == group.workers.end() || written == kafka.task_times.end() || task.state == "UNASSIGNED") continue;
      if (written->second < worker->started_ms) task = {task.id, "UNKNOWN", task.worker_id};
    }
  }
}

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

}  // namespace millrace::kafka_connect
