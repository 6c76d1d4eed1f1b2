#include "operator/app/status_metrics.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "operator/app/metric_names.h"
#include "operator/app/status_page.h"
#include "operator/kube/time.h"
#include "operator/lag/utilization.h"

namespace millrace::app {
namespace {

void add_conditions(StatusPage& page, const controller::StatusSummary& statuses) {
  page.start(kResources);
  for (const auto& [kind, counts] : statuses.counts) {
    page.row(static_cast<double>(counts.ready), {{"kind", kind}, {"ready", "true"}});
    page.row(static_cast<double>(counts.not_ready), {{"kind", kind}, {"ready", "false"}});
  }
  page.start(kOmittedResources);
  for (const auto& [kind, counts] : statuses.counts) page.row(static_cast<double>(counts.omitted), {{"kind", kind}});
  page.start(kResourceCondition);
  for (const auto& [key, conditions] : statuses.resources) {
    for (const controller::ResourceCondition& one : conditions) {
      page.row(1, key, {{"kind", key.kind}, {"condition", one.type}, {"status", one.status}, {"reason", one.reason}});
    }
  }
}

double last_crash_seconds(const kube::Object& cluster) {
  Timestamp last = 0;
  if (!cluster.has({"status", "brokers"})) return 0;
  for (const kube::Json& broker : cluster.json()["status"]["brokers"]) {
    last = std::max(last, kube::time_of(kube::Object(broker).text_at({"lastCrash", "time"})).value_or(0));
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

}  // namespace

std::string metrics_text(const controller::StatusSummary& statuses, Timestamp now) {
  StatusPage page;
  add_conditions(page, statuses);
  add_clusters(page, statuses.clusters, now);
  return page.text();
}

}  // namespace millrace::app
