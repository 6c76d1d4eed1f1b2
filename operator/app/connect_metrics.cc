#include "operator/app/connect_metrics.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "operator/api/kafka_connector.h"
#include "operator/app/metric_names.h"
#include "operator/app/status_page.h"

namespace millrace::app {
namespace {

std::vector<kube::Object> reported_resources(const std::vector<kube::Object>& all, std::string_view kind, size_t max) {
  std::vector<kube::Object> chosen;
  for (const bool wants_ready : {false, true}) {
    for (const kube::Object& one : all) {
      if (one.kind() == kind && one.is_ready() == wants_ready && chosen.size() < max) chosen.push_back(one);
    }
  }
  return chosen;
}

double tasks_in_state(const api::KafkaConnectorStatus& status, std::string_view state) {
  return static_cast<double>(std::count_if(status.tasks.begin(), status.tasks.end(),
                                           [&](const api::TaskStatus& task) { return task.state == state; }));
}

std::string workers_metrics(const std::vector<kube::Object>& groups) {
  StatusPage page;
  page.start(kDesiredWorkers);
  for (const kube::Object& one : groups) {
    page.row(static_cast<double>(one.number_at({"spec", "replicas"}, 1)), one.key(), {});
  }
  page.start(kReadyWorkers);
  for (const kube::Object& one : groups) {
    page.row(static_cast<double>(one.number_at({"status", "readyReplicas"})), one.key(), {});
  }
  return page.text();
}

std::string connectors_metrics(const std::vector<kube::Object>& connectors) {
  StatusPage tasks, failures, restarts, lags;
  tasks.start(kConnectorTasks);
  failures.start(kConnectorFailed);
  restarts.start(kConnectorRestarts);
  lags.start(kConnectorLag);
  for (const kube::Object& one : connectors) {
    const kube::ObjectKey key = one.key();
    const StatusPage::Labels::value_type group{"connect", api::connect_of(one).name};
    const api::KafkaConnectorStatus status = api::connector_status_of(one);
    const double running = tasks_in_state(status, "RUNNING"), paused = tasks_in_state(status, "PAUSED"),
                 failed = tasks_in_state(status, "FAILED");
    tasks.row(running, key, {group, {"state", "running"}});
    tasks.row(paused, key, {group, {"state", "paused"}});
    tasks.row(failed, key, {group, {"state", "failed"}});
    tasks.row(static_cast<double>(status.tasks.size()) - running - paused - failed, key, {group, {"state", "waiting"}});
    // Pausing leaves failed tasks as they are.
    const std::string wanted = one.text_at({"spec", "state"});
    const bool should_run = wanted != "paused" && wanted != "stopped";
    failures.row(should_run && (failed > 0 || status.state == "FAILED") ? 1 : 0, key, {group});
    restarts.row(status.auto_restart ? status.auto_restart->count : 0, key, {group});
    if (status.lag) lags.row(static_cast<double>(*status.lag), key, {group});
  }
  return tasks.text() + failures.text() + restarts.text() + lags.text();
}

}  // namespace

std::string connect_metrics_text(const std::vector<kube::Object>& resources, size_t resources_max) {
  return workers_metrics(reported_resources(resources, "KafkaConnect", resources_max)) +
         connectors_metrics(reported_resources(resources, "KafkaConnector", resources_max));
}

}  // namespace millrace::app
