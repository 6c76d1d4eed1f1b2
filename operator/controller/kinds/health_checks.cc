
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/controller/execute/status.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"
#include "operator/kube/time.h"
#include "operator/plan/bucket/cluster_backup.h"
#include "operator/plan/bucket/cluster_object_storage.h"
#include "operator/plan/cluster/cluster_autoscaling.h"
#include "operator/plan/cluster/cluster_balancing.h"
#include "operator/plan/cluster/cluster_health.h"
#include "operator/plan/cluster/cluster_usage.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::controller {
namespace {

using kube::Json;

// The conditions that are better than the truth.
std::vector<plan::Condition> corrections(const kube::Object& cluster, const plan::ClusterObserved& observed) {
  std::vector<plan::Condition> result;
  const std::optional<plan::Condition> not_ready = plan::why_not_serving(observed);
  if (not_ready && cluster.is_ready()) result.push_back(*not_ready);
  const plan::Condition available = plan::availability(observed);
  if (available.status != plan::ConditionStatus::yes && cluster.condition_text(plan::kAvailable, "status") == "True") {
    result.push_back(available);
  }
  return result;
}

bool differs_much(const kube::Object& cluster, const std::optional<api::LoadStatus>& load) {
  constexpr int64_t kPercentagePoints = 10;
  if (cluster.has({"status", "load"}) != load.has_value()) return true;
  return load && std::abs(cluster.number_at({"status", "load", "utilizationPercent"}) - load->utilization_percent) >=
                     kPercentagePoints;
}

}  // namespace

void check_health(const Services& services, const kube::Object& object) {
  constexpr Timestamp kRenewalMs = 30'000;  // of status.checkedAt
  if (!object.has({"status", "conditions"})) return;
  const Result<api::KafkaCluster> cluster = api::KafkaCluster::from(object);
  std::optional<plan::ClusterObserved> observed;
  if (cluster && !cluster->is_deleting) {
    const Result<std::shared_ptr<const ClusterView>> view = services.clusters.of(object.key());
    if (!view || !(*view)->spec) return;
    observed = {.pods = (*view)->pods};
    observed->kafka = kafka_facts(services.clients, *cluster, *observed);
  }
  // Users and reconciliations may have written while the brokers were asked.
  const kube::Object newest = services.cache.get(object.key()).value_or(object);
  if (newest.uid() != object.uid()) return;
  const std::vector<plan::Condition> corrected =
      observed ? corrections(newest, *observed) : std::vector<plan::Condition>();
  const bool is_at_rest = newest.condition_text(plan::kProgressing, "reason") == "UpToDate";
  const bool has_news =
      !corrected.empty() ||
      (observed && is_at_rest &&
       (plan::has_lagging_replicas(observed->kafka) || plan::has_balancing_news(newest, observed->kafka) ||
        plan::has_backup_news(*cluster, observed->kafka) || plan::has_earlier_backup_news(*cluster, observed->kafka) ||
        plan::has_object_storage_news(*cluster, *observed)));

  const std::optional<api::LoadStatus> load = observed ? plan::load_status(*cluster, observed->kafka) : std::nullopt;
  const Timestamp now = services.clock.wall_ms();
  const Timestamp checked = kube::time_of(newest.text_at({"status", "checkedAt"})).value_or(now - kRenewalMs);
  if (!corrected.empty() || differs_much(newest, load) || std::abs(now - checked) >= kRenewalMs) {
    const auto write = [&](const kube::Object& version) -> Result<kube::Object> {
      if (!version.has({"status", "conditions"})) return version;
      Json status = with_conditions(version.json()["status"], corrected, now);
      plan::forget_unwatched_time(version, now, status);
      status["checkedAt"] = kube::time_text(now);
      status.erase("load");
      if (load) status["load"] = api::to_json(*load);
      return write_status(services.kube, version, std::move(status));
    };
    Result<kube::Object> written = write(newest);
    if (!written && written.error().code == Errc::conflict && !corrected.empty()) {  // the watch lags, or is lost
      const Result<kube::Object> read = services.kube.get(object.key());
      if (read && read->uid() == object.uid()) written = write(*read);
    }
    if (written) services.cache.update(*written);
    if (!written) kLog.debug("health check not written", {{"error", written.error().to_string()}});
  }
  if (has_news) services.enqueue(object.key(), {});
}

}  // namespace millrace::controller
