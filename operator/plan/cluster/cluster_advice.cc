#include "operator/plan/cluster/cluster_advice.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_layout.h"
#include "operator/plan/cluster/cluster_scale.h"
#include "operator/plan/cluster/cluster_usage.h"
#include "operator/plan/cluster/cluster_withdrawal.h"

namespace millrace::plan {
namespace {

// Between these multiples of the target nothing changes, so that brokers do not come and go.
constexpr double kTooMuch = 1.1;
constexpr double kWellBelow = 0.8;
constexpr double kSaturatedPercent = metadata::kSaturatedPermille / 10.0;
constexpr int32_t kGrowthMax = 2;    // largest factor of one step
constexpr int32_t kKeptBrokers = 3;  // no cluster shrinks below this, so that it can still lose a broker
constexpr size_t kZonesMax = 3;      // more racks than this are judged one by one only if partitions fill them all
constexpr std::chrono::minutes kRestartTime{1};  // a broker that is down for less may just be restarting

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

// The greater need. At the same size, one that needs no forecast comes first.
Advice greater(const Advice& a, const Advice& b) {
  Advice result = b.replicas > a.replicas || (b.replicas == a.replicas && !b.is_for_load) ? b : a;
  result.is_saturated = a.is_saturated || b.is_saturated;
  return result;
}

bool is_balancing(const KafkaFacts& kafka) {
  using metadata::BalancerPhase;
  return kafka.balancer &&
         (kafka.balancer->phase == BalancerPhase::imbalanced || kafka.balancer->phase == BalancerPhase::moving);
}

std::vector<const metadata::BrokerReport*> brokers_down(const KafkaFacts& kafka) {
  std::vector<const metadata::BrokerReport*> down;
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.fenced) down.push_back(&broker);
  }
  return down;
}

bool is_idle(const api::KafkaCluster& cluster, const KafkaFacts& kafka, int32_t brokers, std::string_view rack = "") {
  const std::vector<Usage> all = demand_of(cluster, kafka, brokers, rack);
  return std::all_of(all.begin(), all.end(), [&](const Usage& usage) {
    return std::max(usage.mean, usage.recent) < kWellBelow * target_of(*cluster.autoscaling, usage.resource);
  });
}

// Judges the usage of the brokers. Reasons for no change contain no numbers, because those would change the status in
// each pass.
class Sizing {
 public:
  Sizing(const api::KafkaCluster& cluster, const ClusterObserved& observed, Bounds bounds)
      : cluster_(cluster),
        observed_(observed),
        kafka_(observed.kafka),
        now_(cluster.replicas),
        bounds_(bounds),
        demand_(demand_of(cluster, kafka_, now_)),
        racks_(rack_sizes(kafka_, now_)),
        fills_every_rack_(fills_every_rack(kafka_, racks_)) {}

  Advice advice() const {
    if (has_leaving_broker(cluster_, kafka_)) return while_leaving();
    if (!brokers_down(kafka_).empty()) return while_down();
    if (std::optional<Advice> more = for_more()) return *std::move(more);
    if (std::optional<Advice> for_one = for_one_broker()) return *std::move(for_one);
    if (is_load_obscured(kafka_)) return stay("the load is unknown while replicas are being copied");
    return for_fewer();
  }

 private:
  Advice stay(std::string_view reason) const { return {.replicas = now_, .reason = std::string(reason)}; }
  int32_t target(const Usage& usage) const { return target_of(*cluster_.autoscaling, usage.resource); }

  // By the averages, and without regard to the bounds.
  Advice greatest_need() const {
    Advice advice{.replicas = now_};
    for (const Usage& usage : demand_) advice = greater(advice, need_of(usage, target(usage), now_));
    return advice;
  }

  const Usage* saturated_broker() const {
    for (const Usage& usage : demand_) {
      if (usage.is_load() && usage.peak >= kSaturatedPercent) return &usage;
    }
    return nullptr;
  }

  static std::string peak_words(const Usage& usage) {
    return name_of(usage.busiest) + " uses nearly all of its " +
           (usage.resource == Resource::disk ? "disk" : noun_of(usage.resource));
  }

  // Keeps leaving brokers that the others could not do without. More can be added once these have stayed.
  Advice while_leaving() const {
    int32_t most = now_;
    while (most < bounds_.max && kafka_.find(most) != nullptr && !kafka_.find(most)->fenced) ++most;
    Advice advice = greatest_need();
    if (fills_every_rack_) {
      for (const auto& [rack, size] : racks_) {
        for (const Usage& usage : demand_of(cluster_, kafka_, now_, rack)) {
          advice = greater(advice, need_of(usage, target(usage), now_));
        }
      }
    }
    advice.replicas = std::min(advice.replicas, most);
    if (advice.replicas == now_) return stay(kClusterIsChanging);
    advice.reason = "without the brokers that are leaving, " + advice.reason;
    return advice;
  }

  // Makes up for the brokers that are down. Nothing can forecast the effect, so the next step waits until the last one
  // has had some.
  Advice while_down() const {
    const std::vector<const metadata::BrokerReport*> down = brokers_down(kafka_);
    for (const metadata::BrokerReport* const broker : down) {
      const std::chrono::milliseconds time{kafka_.now_ms - broker->state_since_ms};
      if (time < kRestartTime) return stay(kClusterIsChanging);
    }
    const std::string outage = name_of(down.front()->id) + " is down";
    Advice advice = greatest_need();
    if (advice.replicas == now_) {
      const Usage* const hot = saturated_broker();
      if (hot == nullptr) return stay(outage);
      advice = {.reason = peak_words(*hot), .is_for_load = true, .is_saturated = true};
    }
    const std::string busy = outage + " and the others are too busy, but ";
    if (now_ >= bounds_.max) return stay(busy + "the number of brokers is at its maximum");
    const metadata::BrokerReport& last = kafka_.brokers.back();
    if (!last.fenced && 2 * last.counts.replicas < demand_.back().mean) {
      return stay(busy + name_of(last.id) + " has not received its share of the partitions yet");
    }
    advice.replicas = std::min(now_ + static_cast<int32_t>(down.size()), bounds_.max);
    advice.reason = outage + ", and " + advice.reason;
    return advice;
  }

  // Whether only new brokers of its own can relieve a rack of this resource. Leadership carries load to other racks.
  bool is_bound_to_racks(const Usage& overall) const {
    const bool needs_more = need_of(overall, target(overall), now_).replicas > now_;
    if (fills_every_rack_) return !overall.is_load() || !is_balancing(kafka_) || needs_more;
    const bool is_balanced = kafka_.balancer && kafka_.balancer->phase == metadata::BalancerPhase::balanced;
    return racks_.size() > 1 && racks_.size() <= kZonesMax && is_balanced && !needs_more;
  }

  // The size that gives a rack of `size` brokers up to `wanted`; the present size if the bounds allow it none more.
  int32_t grown_for_rack(int32_t size, int32_t wanted) const {
    for (int32_t each = wanted; each > size; --each) {
      const int32_t brokers = brokers_for(racks_, each);
      if (brokers <= bounds_.max && (brokers <= kGrowthMax * now_ || each == size + 1)) return brokers;
    }
    return now_;
  }

  Advice blocked(Resource resource) const {
    const std::string excess =
        resource == Resource::partitions ? "have too many partitions" : "use too much of their " + noun_of(resource);
    return stay("brokers " + excess + ", but " +
                (now_ >= bounds_.max ? "the number of brokers is at its maximum"
                                     : "another broker in each rack would exceed the maximum number of brokers"));
  }

  std::optional<Advice> for_more() const {
    Advice advice{.replicas = now_};
    std::optional<Resource> lacking;
    const auto note = [&](const Usage& usage, Advice need, int32_t replicas) {
      if (!lacking) lacking = usage.resource;
      need.replicas = replicas;
      if (replicas > now_) advice = greater(advice, need);
    };
    for (const Usage& usage : demand_) {
      const Advice need = need_of(usage, target(usage), now_);
      if (need.replicas > now_ && !is_bound_to_racks(usage)) note(usage, need, std::min(need.replicas, bounds_.max));
    }
    for (const auto& [rack, size] : racks_) {
      const std::vector<Usage> in_rack = demand_of(cluster_, kafka_, now_, rack);
      for (size_t i = 0; i < in_rack.size(); ++i) {
        Advice need = need_of(in_rack[i], target(in_rack[i]), size);
        if (need.replicas == size || !is_bound_to_racks(demand_[i])) continue;
        need.reason = "in rack " + rack + ", " + need.reason;
        note(in_rack[i], need, grown_for_rack(size, need.replicas));
      }
    }
    // A large rebalance costs more than its traffic shows, and may itself bring the relief.
    if (kafka_.replicas_being_added > now_) advice.is_saturated = false;
    if (advice.replicas > now_) return advice;
    return lacking ? std::optional(blocked(*lacking)) : std::nullopt;
  }

  // One saturated broker among others is a matter for the balancer first.
  std::optional<Advice> for_one_broker() const {
    const Usage* const hot = saturated_broker();
    if (hot == nullptr || !kafka_.balancer) return std::nullopt;
    const std::string words = peak_words(*hot);
    if (is_balancing(kafka_)) return stay(words + "; balancing can relieve it without more brokers");
    if (kafka_.balancer->words.empty()) return std::nullopt;
    int32_t replicas = std::min(now_ + 1, bounds_.max);
    if (fills_every_rack_) {
      const int32_t size = racks_.at(kafka_.find(hot->busiest.value())->rack);
      replicas = grown_for_rack(size, size + 1);
    }
    if (replicas == now_) return stay(words + ", but the maximum number of brokers allows none that would relieve it");
    return Advice{.replicas = replicas, .reason = words, .is_for_load = true};
  }

  Advice for_fewer() const {
    for (const Usage& usage : demand_) {
      if (usage.resource != Resource::partitions && usage.peak >= kSaturatedPercent) {
        return stay(peak_words(usage) + ", although the average is within its target");
      }
    }
    if (now_ == 1 || !is_idle(cluster_, kafka_, now_ - 1)) return stay("the brokers' usage is within its targets");
    if (now_ <= bounds_.min) return stay("the brokers are underused, but the number of brokers is at its minimum");
    const std::string without = "the brokers are underused, but without " + name_of(BrokerId{now_ - 1}) + ", ";
    if (const std::string why = why_less_safe(observed_, now_, now_ - 1); !why.empty()) return stay(without + why);
    if (fills_every_rack_ && !is_idle(cluster_, kafka_, now_ - 1, kafka_.brokers.back().rack)) {
      return stay(without + "the rest of its rack would be too busy");
    }
    return {.replicas = now_ - 1, .reason = words_of(Resource::cpu, demand_.front().mean, target(demand_.front()))};
  }

  const api::KafkaCluster& cluster_;
  const ClusterObserved& observed_;
  const KafkaFacts& kafka_;
  const int32_t now_;
  const Bounds bounds_;
  const std::vector<Usage> demand_;
  const RackSizes racks_;
  const bool fills_every_rack_;
};

double amount_of(const metadata::BrokerShare& share, Resource resource) {
  if (resource == Resource::partitions) return share.replicas;
  return static_cast<double>(resource == Resource::disk ? share.bytes : share.load);
}

// The usage of the busiest broker after the change, as a share of its usage now; none without usage.
std::optional<double> peak_change(const metadata::BalancePreview& forecast, Resource resource) {
  double before = 0, after = 0;
  for (const metadata::BrokerForecast& broker : forecast.brokers) {
    if (broker.before) before = std::max(before, amount_of(*broker.before, resource));
    if (broker.after) after = std::max(after, amount_of(*broker.after, resource));
  }
  if (before <= 0) return std::nullopt;
  return after / before;
}

// More brokers are worth adding if they give the busiest one half of the relief that evenly spread load would.
std::string objection_to_more(const Advice& advice, int32_t now, const metadata::BalancePreview& forecast) {
  const std::optional<double> change = peak_change(forecast, Resource::cpu);
  if (!advice.is_for_load || forecast.obstacle.empty() || !change) return "";
  const double ideal = 1 - static_cast<double>(now) / advice.replicas;
  return 1 - *change >= ideal / 2 ? "" : "more brokers would not help, because " + forecast.obstacle;
}

std::string objection_to_fewer(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                               const metadata::BalancePreview& forecast) {
  constexpr double kUnchanged = 1.05;
  if (forecast.stuck > 0) return "the brokers are underused, but the others cannot take all partitions of the last one";
  for (const Usage& usage : usage_of(cluster, observed.kafka)) {
    const double change = peak_change(forecast, usage.resource).value_or(1);
    if (change <= kUnchanged) continue;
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
  const KafkaFacts& kafka = observed.kafka;
  advice.reason = why_usage_is_unknown(kafka);
  const bool is_needed =
      !advice.reason.empty() || is_load_obscured(kafka) || !is_idle(cluster, kafka, cluster.replicas);
  if (std::optional<Advice> on_new = advice_on_new_brokers(cluster, observed, bounds.min, is_needed)) {
    return *std::move(on_new);
  }
  if (is_restoring_topics(kafka) || unavailable_for_restore(kafka)) advice.reason = kClusterIsChanging;
  return advice.reason.empty() ? Sizing(cluster, observed, bounds).advice() : advice;
}

bool has_leaving_broker(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  return !kafka.brokers.empty() && kafka.brokers.back().id.value() >= cluster.replicas;
}

bool depends_on_forecast(const Advice& advice, const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  if (advice.replicas == cluster.replicas || !kafka.balancer) return false;
  if (advice.replicas > cluster.replicas && !advice.is_for_load) return false;
  return !awaits_brokers(cluster, kafka) && !has_leaving_broker(cluster, kafka) && brokers_down(kafka).empty();
}

std::string objection_to(const Advice& advice, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (awaits_brokers(cluster, observed.kafka) || has_leaving_broker(cluster, observed.kafka)) return "";
  const bool has_forecast = observed.forecast && observed.forecast->doubt.empty();
  if (advice.replicas > cluster.replicas) {
    if (cluster.autoscaling->mode == "Auto" && cluster.balancing && cluster.balancing->mode != "Auto") {
      return "the brokers are too busy, but new brokers would get no partitions, because spec.balancing.mode is " +
             cluster.balancing->mode;
    }
    return has_forecast ? objection_to_more(advice, cluster.replicas, *observed.forecast) : "";
  }
  if (advice.replicas == cluster.replicas) return "";
  if (!may_shrink_to(advice.replicas, cluster, observed)) {
    return "the brokers are underused, but fewer brokers would lack disk space or replicas for their own topics";
  }
  return has_forecast ? objection_to_fewer(cluster, observed, *observed.forecast) : "";
}

}  // namespace millrace::plan
