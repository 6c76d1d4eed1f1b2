#include "operator/plan/cluster/cluster_advice.h"

#include <algorithm>
#include <cmath>

#include "operator/plan/cluster/cluster_scale.h"
#include "operator/plan/cluster/cluster_usage.h"

namespace millrace::plan {
namespace {

// Between these multiples of the target nothing changes, so that brokers do not come and go.
constexpr double kTooMuch = 1.1;
constexpr double kWellBelow = 0.8;
constexpr double kSaturatedPercent = metadata::kSaturatedPermille / 10.0;
constexpr int32_t kGrowthMax = 2;    // largest factor of one step
constexpr int32_t kKeptBrokers = 3;  // no cluster shrinks below this, so that it can still lose a broker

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

int32_t target_of(const api::Autoscaling& wanted, Resource resource) {
  switch (resource) {
    case Resource::cpu:
      return wanted.target_cpu_percent;
    case Resource::network:
      return wanted.target_network_percent;
    case Resource::disk:
      return wanted.target_disk_percent;
    case Resource::partitions:
      break;
  }
  return wanted.target_partitions;
}

std::string noun_of(Resource resource) {
  return resource == Resource::cpu ? "CPU time" : (resource == Resource::network ? "network capacity" : "disks");
}

std::string words_of(Resource resource, double value, int32_t target) {
  const std::string number = std::to_string(std::lround(value));
  if (resource == Resource::partitions) {
    return "brokers have " + number + " partition replicas each; the target is " + std::to_string(target);
  }
  return "brokers use " + number + " % of their " + noun_of(resource) + "; the target is " + std::to_string(target) +
         " %";
}

// The number of brokers that one resource needs, without regard to the bounds. The demand on saturated brokers cannot
// be measured, so they get the largest step.
Advice need_of(const Usage& usage, int32_t target, int32_t now) {
  Advice advice{.replicas = now, .is_for_load = usage.is_load()};
  if (usage.recent >= kSaturatedPercent) {
    advice.replicas = kGrowthMax * now;
    advice.reason = words_of(usage.resource, usage.recent, target);
    advice.is_saturated = true;
  } else if (usage.mean > kTooMuch * target) {
    advice.replicas = static_cast<int32_t>(std::min<double>(std::ceil(now * usage.mean / target), kGrowthMax * now));
    advice.reason = words_of(usage.resource, usage.mean, target);
  }
  return advice;
}

// One saturated broker among others is a matter for the balancer first.
std::optional<Advice> advice_for_one_broker(const std::vector<Usage>& all, const KafkaFacts& kafka, int32_t now,
                                            Bounds bounds) {
  const auto hot = std::find_if(all.begin(), all.end(),
                                [](const Usage& usage) { return usage.is_load() && usage.peak >= kSaturatedPercent; });
  if (hot == all.end() || !kafka.balancer) return std::nullopt;
  const std::string words = name_of(hot->busiest) + " uses nearly all of its " + noun_of(hot->resource);
  const metadata::BalancerPhase phase = kafka.balancer->phase;
  if (phase == metadata::BalancerPhase::imbalanced || phase == metadata::BalancerPhase::moving) {
    return Advice{.replicas = now, .reason = words + "; balancing can relieve it without more brokers"};
  }
  if (kafka.balancer->words.empty() || now >= bounds.max) return std::nullopt;
  return Advice{.replicas = now + 1, .reason = words, .is_for_load = true};
}

// Reasons for no change contain no numbers, because those would change the status in each pass.
Advice advice_by_usage(const api::KafkaCluster& cluster, const KafkaFacts& kafka, Bounds bounds) {
  const api::Autoscaling& wanted = *cluster.autoscaling;
  const int32_t now = cluster.replicas;
  const std::vector<Usage> all = usage_of(cluster, kafka);
  Advice advice{.replicas = now, .reason = "the brokers' usage is within its targets"};
  bool is_idle = true;
  for (const Usage& usage : all) {
    const int32_t target = target_of(wanted, usage.resource);
    is_idle = is_idle && std::max(usage.mean, usage.recent) * now < kWellBelow * target * (now - 1);
    Advice need = need_of(usage, target, now);
    if (need.replicas == now) continue;
    if (now >= bounds.max) {
      const std::string excess = usage.resource == Resource::partitions
                                     ? "have too many partitions"
                                     : "use too much of their " + noun_of(usage.resource);
      return {.replicas = now, .reason = "brokers " + excess + ", but the number of brokers is at its maximum"};
    }
    need.replicas = std::min(need.replicas, bounds.max);
    need.is_saturated = need.is_saturated || advice.is_saturated;
    if (need.replicas > advice.replicas || (need.replicas == advice.replicas && !need.is_for_load)) advice = need;
  }
  if (advice.replicas > now) return advice;
  if (const std::optional<Advice> for_one = advice_for_one_broker(all, kafka, now, bounds)) return *for_one;
  if (!is_idle) return advice;
  if (now <= bounds.min) {
    return {.replicas = now, .reason = "the brokers are underused, but the number of brokers is at its minimum"};
  }
  return {.replicas = now - 1, .reason = words_of(Resource::cpu, all.front().mean, wanted.target_cpu_percent)};
}

// The load of the busiest broker after the change, as a share of its load now; none without load.
std::optional<double> peak_change(const metadata::BalancePreview& forecast) {
  uint64_t before = 0, after = 0;
  for (const metadata::BrokerForecast& broker : forecast.brokers) {
    if (broker.before) before = std::max(before, broker.before->load);
    if (broker.after) after = std::max(after, broker.after->load);
  }
  if (before == 0) return std::nullopt;
  return static_cast<double>(after) / static_cast<double>(before);
}

// More brokers are worth adding if they give the busiest one half of the relief that evenly spread load would.
std::string objection_to_more(const Advice& advice, int32_t now, const metadata::BalancePreview& forecast) {
  const std::optional<double> change = peak_change(forecast);
  if (!advice.is_for_load || forecast.obstacle.empty() || !change) return "";
  const double ideal = 1 - static_cast<double>(now) / advice.replicas;
  return 1 - *change >= ideal / 2 ? "" : "more brokers would not help, because " + forecast.obstacle;
}

std::string objection_to_fewer(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                               const metadata::BalancePreview& forecast) {
  constexpr double kUnchanged = 1.05;
  if (forecast.stuck > 0) return "the brokers are underused, but the others cannot take all partitions of the last one";
  const double change = peak_change(forecast).value_or(1);
  for (const Usage& usage : usage_of(cluster, observed.kafka)) {
    if (!usage.is_load() || change <= kUnchanged) continue;
    if (usage.peak * change > target_of(*cluster.autoscaling, usage.resource)) {
      return "the brokers are underused on average, but without one of them the busiest would exceed the target";
    }
  }
  return "";
}

}  // namespace

Advice advise(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const Bounds bounds = bounds_of(cluster, observed.widest ? observed.widest->replicas : 0);
  Advice advice{.replicas = std::clamp(cluster.replicas, bounds.min, bounds.max)};
  if (advice.replicas != cluster.replicas) {
    advice.reason =
        "the number of brokers must be between " + std::to_string(bounds.min) + " and " + std::to_string(bounds.max);
    return advice;
  }
  advice.reason = why_usage_is_unknown(observed.kafka);
  return advice.reason.empty() ? advice_by_usage(cluster, observed.kafka, bounds) : advice;
}

std::string objection_to(const Advice& advice, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const bool has_forecast = observed.forecast && observed.forecast->doubt.empty();
  if (advice.replicas > cluster.replicas) {
    if (cluster.autoscaling->mode == "Auto" && cluster.balancing && cluster.balancing->mode != "Auto") {
      return "the brokers are too busy, but new brokers would get no partitions, because spec.balancing.mode is " +
             cluster.balancing->mode;
    }
    return has_forecast ? objection_to_more(advice, cluster.replicas, *observed.forecast) : "";
  }
  if (advice.replicas == cluster.replicas) return "";
  api::KafkaCluster smaller = cluster;
  smaller.replicas = advice.replicas;
  if (!may_shrink_to(smaller, observed)) {
    return "the brokers are underused, but fewer brokers would lack disk space or replicas for their own topics";
  }
  return has_forecast ? objection_to_fewer(cluster, observed, *observed.forecast) : "";
}

}  // namespace millrace::plan
