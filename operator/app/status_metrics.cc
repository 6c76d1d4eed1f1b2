#include "operator/app/status_metrics.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "operator/api/kafka_connector.h"
#include "operator/app/metric_names.h"
#include "operator/app/status_page.h"
#include "operator/kube/time.h"
#include "operator/lag/utilization.h"

namespace millrace::app {
namespace {

// Ready is Unknown until the operator has set it.
void add_conditions(StatusPage& page, const kube::Object& resource) {
  constexpr size_t kConditionsMax = 10;
  const auto add = [&](const std::string& type, const std::string& status, const std::string& reason) {
    page.row(1, resource.key(),
             {{"kind", resource.kind()}, {"condition", type}, {"status", status}, {"reason", reason}});
  };
  if (resource.condition("Ready") == nullptr) add("Ready", "Unknown", "NotReconciled");
  std::set<std::string> types{"Ready"};
  for (const kube::Json& json : resource.at({"status", "conditions"})) {
    if (!json.is_object()) continue;
    const kube::Object one(json);
    const std::string type = one.text_at({"type"});
    if (&json == resource.condition("Ready") || (types.size() < kConditionsMax && types.insert(type).second))
      add(type, one.text_at({"status"}), one.text_at({"reason"}));
  }
}

double last_crash_seconds(const kube::Object& cluster) {
  Timestamp last = 0;
  for (const kube::Json& broker : cluster.at({"status", "brokers"})) {
    last = std::max(last, kube::time_of(kube::text_at(broker, {"lastCrash", "time"})).value_or(0));
  }
  return static_cast<double>(last) / 1000;
}

void add_clusters(StatusPage& page, const std::vector<kube::Object>& clusters, Timestamp now) {
  const auto field = [&](const MetricName& name, std::initializer_list<std::string_view> path,
                         prometheus::MetricType type = prometheus::MetricType::Gauge) {
    page.start(name, type);
    for (const kube::Object& cluster : clusters) {
      if (cluster.has(path)) page.row(static_cast<double>(cluster.number_at(path)), cluster.key(), {});
    }
  };
  field(kDesiredBrokers, {"spec", "replicas"});
  field(kReadyBrokers, {"status", "readyReplicas"});
  field(kRecommendedBrokers, {"status", "autoscaling", "replicas"});
  field(kMaxBrokers, {"spec", "autoscaling", "maxReplicas"});
  page.start(kLastCrash);
  for (const kube::Object& cluster : clusters) page.row(last_crash_seconds(cluster), cluster.key(), {});
  page.start(kUtilization);
  for (const kube::Object& cluster : clusters) {
    if (const Result<double> ratio = lag::utilization_of(cluster, now)) page.row(*ratio, cluster.key(), {});
  }
  page.start(kBalancerState);
  for (const kube::Object& cluster : clusters) {
    const std::string current = cluster.text_at({"status", "balancing", "state"});
    if (current.empty()) continue;
    for (const char* const state : {"Off", "Suspended", "Balanced", "Imbalanced", "Moving"}) {
      page.row(current == state ? 1 : 0, cluster.key(), {{"state", state}});
    }
  }
  field(kBalancerMovesLeft, {"status", "balancing", "movesLeft"});
  field(kBalancerBytesLeft, {"status", "balancing", "bytesLeft"});
  field(kBalancerMoves, {"status", "balancing", "completedMoves"}, prometheus::MetricType::Counter);
}

std::vector<kube::Object> reported_resources(const std::vector<kube::Object>& all, std::string_view kind, size_t max) {
  std::vector<kube::Object> chosen;
  for (const bool wants_ready : {false, true}) {
    for (const kube::Object& one : all) {
      if (one.kind() == kind && one.is_ready() == wants_ready && chosen.size() < max) chosen.push_back(one);
    }
  }
  return chosen;
}

double tasks_in_state(const api::KafkaConnectorStatus& status, const std::string& state) {
  return static_cast<double>(std::ranges::count(status.tasks, state, &api::TaskStatus::state));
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

std::string metrics_text(const controller::Cache& cache, Timestamp now, size_t resources_max) {
  StatusPage page;
  std::map<std::string, std::vector<kube::ObjectKey>> by_kind;
  page.start(kResources);
  for (const char* const kind : kResourceKinds) {
    for (const bool is_ready : {false, true}) {
      const std::vector<kube::ObjectKey> keys = cache.keys(kind, is_ready);
      page.row(static_cast<double>(keys.size()), {{"kind", kind}, {"ready", is_ready ? "true" : "false"}});
      by_kind[kind].insert(by_kind[kind].end(), keys.begin(), keys.end());
    }
  }
  page.start(kOmittedResources);
  std::set<kube::ObjectKey> shown;  // A resource can become ready between the two lists.
  for (const auto& [kind, keys] : by_kind) {
    const size_t count = std::min(keys.size(), resources_max);
    page.row(static_cast<double>(keys.size() - count), {{"kind", kind}});
    shown.insert(keys.begin(), keys.begin() + static_cast<std::ptrdiff_t>(count));
  }
  page.start(kResourceCondition);
  std::vector<kube::Object> clusters;
  for (const kube::ObjectKey& key : shown) {
    const std::optional<kube::Object> resource = cache.get(key);
    if (resource) add_conditions(page, *resource);
    if (resource && key.kind == "KafkaCluster") clusters.push_back(*resource);
  }
  add_clusters(page, clusters, now);
  return page.text();
}

std::string connect_metrics_text(const std::vector<kube::Object>& resources, size_t resources_max) {
  return workers_metrics(reported_resources(resources, "KafkaConnect", resources_max)) +
         connectors_metrics(reported_resources(resources, "KafkaConnector", resources_max));
}

}  // namespace millrace::app
