// Advises how many brokers a cluster should have, from their use of CPU and disks.

#include "operator/plan/cluster/cluster_autoscaling.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <nlohmann/json.hpp>

#include "broker/base/strong_id.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

using std::chrono::milliseconds;

// Between these multiples of the target nothing changes, so that brokers do not come and go.
constexpr double kTooMuch = 1.1;
constexpr double kWellBelow = 0.8;
constexpr int32_t kGrowthMax = 2;    // largest factor of one step
constexpr int32_t kKeptBrokers = 3;  // no cluster shrinks below this, so that it can still lose a broker

// The average use of one resource by all brokers, and its target.
struct Use {
  const char* of;
  double percent = 0;
  int32_t target = 0;

  int32_t needs(int32_t brokers) const { return static_cast<int32_t>(std::ceil(brokers * percent / target)); }
  bool is_too_much() const { return percent > kTooMuch * target; }
  bool would_be_little(int32_t brokers, int32_t fewer) const { return percent * brokers < kWellBelow * target * fewer; }
  std::string words() const {
    return "brokers use " + std::to_string(std::lround(percent)) + " % of " + of + "; the target is " +
           std::to_string(target) + " %";
  }
};

struct Bounds {
  int32_t min = 1;
  int32_t max = 1;
};

Bounds bounds_of(const api::KafkaCluster& cluster, int32_t needed) {
  const api::Autoscaling& wanted = *cluster.autoscaling;
  const bool is_auto = wanted.mode == "Auto";  // changes then need a limit in the specification
  const int32_t max = std::min(kBrokersMax, wanted.max_replicas.value_or(is_auto ? cluster.replicas : kBrokersMax));
  const int32_t min = wanted.min_replicas.value_or(is_auto ? std::min(cluster.replicas, max) : 1);
  const int32_t least = std::max({min, std::min(cluster.replicas, kKeptBrokers), needed});
  return {.min = least, .max = std::max(max, least)};
}

// The first broker that does not report its use of CPU. Empty if all do.
std::string silent_one(const std::vector<metadata::BrokerReport>& brokers) {
  for (const metadata::BrokerReport& broker : brokers) {
    if (broker.load.cpu_permille < 0) return name_of(broker.id);
  }
  return brokers.empty() ? "the cluster" : "";
}

std::vector<Use> uses_of(const api::Autoscaling& wanted, const std::vector<metadata::BrokerReport>& brokers) {
  Use cpu{"their CPU time", 0, wanted.target_cpu_percent};
  Use disk{"their disks", 0, wanted.target_disk_percent};
  for (const metadata::BrokerReport& broker : brokers) {
    cpu.percent += broker.load.cpu_permille / 10.0;
    const auto used = static_cast<double>(broker.load.disk_used_bytes);
    const double all = used + static_cast<double>(broker.load.disk_free_bytes);
    if (all > 0) disk.percent += 100 * used / all;
  }
  const auto count = static_cast<double>(std::max<size_t>(1, brokers.size()));
  cpu.percent /= count;
  disk.percent /= count;
  return {cpu, disk};
}

// Reasons for no change contain no numbers, because those would change the status in each pass.
Advice advice_by_use(const api::KafkaCluster& cluster, const std::vector<Use>& uses, Bounds bounds) {
  const int32_t now = cluster.replicas;
  Advice advice{.replicas = now, .reason = "the brokers' CPU and disk usage is within its targets"};
  for (const Use& use : uses) {
    if (!use.is_too_much()) continue;
    const int32_t needs = std::min({use.needs(now), kGrowthMax * now, bounds.max});
    if (needs > advice.replicas) advice = {.replicas = needs, .reason = use.words()};
    if (now >= bounds.max)
      advice.reason =
          std::string("brokers use too much of ") + use.of + ", but the number of brokers is at its maximum";
  }
  const bool is_idle =
      std::all_of(uses.begin(), uses.end(), [&](const Use& use) { return use.would_be_little(now, now - 1); });
  if (!is_idle) return advice;
  if (now <= bounds.min)
    return {.replicas = now, .reason = "the brokers are underused, but the number of brokers is at its minimum"};
  return {.replicas = now - 1, .reason = uses.front().words()};
}

// Reads the last advice from the status.
Advice advice_before(const api::KafkaCluster& cluster) {
  Advice before{.replicas = cluster.replicas};
  if (!cluster.object.has({"status", "autoscaling"})) return before;
  const kube::Object said(cluster.object.json()["status"]["autoscaling"]);
  before.replicas = static_cast<int32_t>(said.number_at({"replicas"}, cluster.replicas));
  before.reason = said.text_at({"reason"});
  before.since_ms = kube::time_of(said.text_at({"since"})).value_or(-1);
  return before;
}

int direction(int32_t from, int32_t to) { return (to > from) - (to < from); }

void scale(const api::KafkaCluster& cluster, const Advice& advice, Plan& plan) {
  plan.steps.emplace_back(ScaleCluster{advice.replicas});
  plan.notes.push_back({false, "Scaled",
                        "spec.replicas changes from " + std::to_string(cluster.replicas) + " to " +
                            std::to_string(advice.replicas) + ": " + advice.reason});
}

}  // namespace

Advice advise(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const std::vector<metadata::BrokerReport>& brokers = observed.kafka.brokers;
  const Bounds bounds = bounds_of(cluster, observed.widest ? observed.widest->replicas : 0);
  Advice advice{.replicas = std::clamp(cluster.replicas, bounds.min, bounds.max)};
  if (advice.replicas != cluster.replicas) {
    advice.reason =
        "the number of brokers must be between " + std::to_string(bounds.min) + " and " + std::to_string(bounds.max);
    return advice;
  }
  if (const std::string silent = silent_one(brokers); !silent.empty()) {
    advice.reason = "the CPU usage of " + silent + " is unknown";
    return advice;
  }
  return advice_by_use(cluster, uses_of(*cluster.autoscaling, brokers), bounds);
}

bool keep_in_bounds(const api::KafkaCluster& cluster, Plan& plan) {
  if (!cluster.autoscaling || cluster.autoscaling->mode != "Auto") return true;
  const int32_t most = std::min(kBrokersMax, cluster.autoscaling->max_replicas.value_or(kBrokersMax));
  const int32_t least = std::min(most, cluster.autoscaling->min_replicas.value_or(1));
  const int32_t replicas = std::clamp(cluster.replicas, least, most);
  if (replicas == cluster.replicas) return true;
  const char* const bound = replicas > cluster.replicas ? "spec.autoscaling allows no fewer brokers"
                                                        : "spec.autoscaling allows no more brokers";
  scale(cluster, {.replicas = replicas, .reason = bound}, plan);
  return false;
}

void plan_autoscaling(const api::KafkaCluster& cluster, const ClusterObserved& observed, bool is_settled, Plan& plan) {
  if (!cluster.autoscaling) return;
  const Advice before = advice_before(cluster);
  const int32_t now = cluster.replicas;
  if (!is_settled) {
    plan.advice = Advice{.replicas = now, .reason = "the cluster is changing", .since_ms = observed.now_ms};
    if (before.reason == plan.advice->reason) plan.advice->since_ms = before.since_ms;
    return;
  }
  Advice advice = advise(cluster, observed);
  const bool is_known = before.since_ms >= 0 && before.since_ms <= observed.now_ms;  // the clock may have been set
  const bool goes_on = is_known && direction(now, before.replicas) == direction(now, advice.replicas) &&
                       (advice.replicas != now || before.reason == advice.reason);
  advice.since_ms = goes_on ? before.since_ms : observed.now_ms;
  // Keeps the last reason, because new numbers would change the status in each pass.
  if (goes_on && before.replicas == advice.replicas) advice.reason = before.reason;
  plan.advice = advice;
  if (advice.replicas == now || cluster.autoscaling->mode != "Auto") return;
  if (advice.replicas < now && !observed.widest) return;  // a topic may need all brokers
  const std::chrono::seconds patience(advice.replicas > now ? cluster.autoscaling->up_after_seconds
                                                            : cluster.autoscaling->down_after_seconds);
  const milliseconds left = patience - milliseconds(observed.now_ms - advice.since_ms);
  if (left > milliseconds::zero()) {
    plan.check_again = std::min(plan.check_again, std::max(left, kCheckSoon));
    return;
  }
  scale(cluster, advice, plan);
}

}  // namespace millrace::plan
