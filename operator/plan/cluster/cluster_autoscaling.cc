#include "operator/plan/cluster/cluster_autoscaling.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "operator/kube/time.h"
#include "operator/plan/cluster/cluster_withdrawal.h"

namespace millrace::plan {

namespace {

using std::chrono::milliseconds;

constexpr const char* kScaleUpWithdrawn = "ScaleUpWithdrawn";
constexpr milliseconds kCheckUsage{5'000};        // brokers measure as often
constexpr std::chrono::seconds kCheckGapMax{75};  // a running operator renews status.checkedAt every 30 seconds

bool was_unwatched(const kube::Object& cluster, Timestamp now_ms) {
  const std::optional<Timestamp> checked = kube::time_of(cluster.text_at({"status", "checkedAt"}));
  return checked && milliseconds(now_ms - *checked) > kCheckGapMax;
}

int direction(int32_t from, int32_t to) { return (to > from) - (to < from); }

void scale(const api::KafkaCluster& cluster, const Advice& advice, Plan& plan) {
  plan.steps.emplace_back(ScaleCluster{advice.replicas});
  plan.notes.push_back({is_withdrawal(advice), is_withdrawal(advice) ? kScaleUpWithdrawn : "Scaled",
                        "spec.replicas changes from " + std::to_string(cluster.replicas) + " to " +
                            std::to_string(advice.replicas) + ": " + advice.reason});
}

bool sets_replicas(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return cluster.autoscaling && cluster.autoscaling->mode == "Auto" && observed.other_autoscaler.empty();
}

int32_t most_of(const api::Autoscaling& wanted) {
  return std::min(kBrokersMax, wanted.max_replicas.value_or(kBrokersMax));
}

bool differ_only_in_numbers(std::string a, std::string b) {
  for (std::string* text : {&a, &b}) std::erase_if(*text, [](char c) { return c >= '0' && c <= '9'; });
  return a == b;
}

// Why a recommendation cannot be followed yet; "": it can.
std::string missing_facts(const Advice& advice, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (!depends_on_forecast(advice, cluster, observed.kafka)) return "";
  return observed.forecast ? observed.forecast->doubt : "the controller has not forecast the effect";
}

milliseconds patience_for(const Advice& advice, const api::KafkaCluster& cluster) {
  const api::Autoscaling& wanted = *cluster.autoscaling;
  if (is_withdrawal(advice)) return milliseconds::zero();
  if (advice.replicas < cluster.replicas) return std::chrono::seconds(wanted.down_after_seconds);
  return std::chrono::seconds(advice.is_saturated ? std::min(wanted.saturated_after_seconds, wanted.up_after_seconds)
                                                  : wanted.up_after_seconds);
}

// Whether the recommendation has to wait for what else goes on.
bool is_untimely(const Advice& advice, const api::KafkaCluster& cluster, const ClusterObserved& observed,
                 Activity activity) {
  const KafkaFacts& kafka = observed.kafka;
  if (is_about_new_brokers(advice)) return false;
  if (!kafka.is_certain()) return true;
  if (advice.replicas < cluster.replicas) return !activity.is_at_rest || kafka.replicas_being_added > 0;
  return activity.is_rolling_out && !has_leaving_broker(cluster, kafka);
}

// Whether `advice` continues the one in the status, so that its time counts.
bool goes_on(const Advice& before, const Advice& advice, const api::KafkaCluster& cluster, Timestamp now_ms) {
  const int32_t now = cluster.replicas;
  if (before.since_ms < 0 || before.since_ms > now_ms) return false;  // the clock may have been set
  if (direction(now, before.replicas) != direction(now, advice.replicas)) return false;
  if (advice.replicas == now) return before.reason == advice.reason;
  if (is_withdrawal(before) || is_withdrawal(advice)) return is_withdrawal(before) && is_withdrawal(advice);
  return !was_unwatched(cluster.object, now_ms);
}

// A cluster whose second broker was withdrawn also has spec.replicas at its default.
bool was_reset(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  const auto is_first_or_gone = [](const metadata::BrokerReport& one) {
    return one.id.value() == 0 || (one.fenced && one.counts.replicas == 0);
  };
  const bool is_alone = kafka.is_certain() && std::ranges::all_of(kafka.brokers, is_first_or_gone);
  return cluster.replicas == api::KafkaClusterSpec().replicas && !is_alone;
}

}  // namespace

bool keep_in_bounds(const api::KafkaCluster& cluster, int32_t running, const ClusterObserved& observed, Plan& plan) {
  if (!sets_replicas(cluster, observed)) return true;
  const int32_t most = most_of(*cluster.autoscaling);
  const int32_t least = std::min(most, cluster.autoscaling->min_replicas.value_or(1));
  const bool is_too_low = was_reset(cluster, observed.kafka) || cluster.replicas < least;
  const int32_t replicas = std::clamp(is_too_low ? running : cluster.replicas, least, most);
  if (replicas == cluster.replicas) return true;
  const char* reason = "spec.autoscaling allows no more brokers";
  if (replicas > cluster.replicas) {
    reason = replicas > least ? "in mode Auto, brokers leave only when their usage is low"
                              : "spec.autoscaling allows no fewer brokers";
  }
  scale(cluster, {.replicas = replicas, .reason = reason}, plan);
  return false;
}

void give_up_refused_scale_down(const api::KafkaCluster& cluster, int32_t running, const ClusterObserved& observed,
                                Plan& plan) {
  if (!sets_replicas(cluster, observed) || running > most_of(*cluster.autoscaling)) return;
  for (const Condition& condition : plan.conditions) {
    if (condition.reason == kCannotScaleDown) scale(cluster, {.replicas = running, .reason = condition.message}, plan);
  }
}

void plan_autoscaling(const api::KafkaCluster& cluster, const ClusterObserved& observed, Activity activity,
                      Plan& plan) {
  if (!cluster.autoscaling) return;
  plan.check_again = std::min(plan.check_again, kCheckUsage);
  if (!observed.other_autoscaler.empty()) {
    warn("TwoAutoscalers",
         "HorizontalPodAutoscaler " + observed.other_autoscaler +
             " also sets spec.replicas, so the operator only recommends a number of brokers. Delete it, or set "
             "spec.autoscaling.mode to Advise",
         plan);
  }
  const Advice before = advice_before(cluster);
  const int32_t now = cluster.replicas;
  Advice advice = advise(cluster, observed);
  if (is_untimely(advice, cluster, observed, activity)) {
    advice = {.replicas = now, .reason = std::string(kClusterIsChanging)};
  }
  if (const std::string objection = objection_to(advice, cluster, observed); !objection.empty()) {
    advice = {.replicas = now, .reason = objection};
  }
  const std::string missing = missing_facts(advice, cluster, observed);
  if (!missing.empty()) advice.reason += "; waiting, because " + missing;
  const bool continues = goes_on(before, advice, cluster, observed.now_ms);
  advice.since_ms = continues ? before.since_ms : observed.now_ms;
  const bool is_recorded = continues && before.replicas == advice.replicas;
  // Keeps the last reason, because new numbers would change the status in each pass.
  if (is_recorded && differ_only_in_numbers(before.reason, advice.reason)) {
    advice.reason = before.reason;
  }
  plan.advice = advice;
  if (is_withdrawal(advice)) warn(kScaleUpWithdrawn, advice.reason, plan);
  if (advice.replicas == now || !missing.empty() || !sets_replicas(cluster, observed)) return;
  if (advice.replicas < now && !observed.widest) return;  // a topic may need all brokers
  const milliseconds left = patience_for(advice, cluster) - milliseconds(observed.now_ms - advice.since_ms);
  // A pass with steps writes no status, and later passes need to know why the number has changed.
  if (left > milliseconds::zero() || !is_recorded) {
    plan.check_again = std::min(plan.check_again, std::max(left, kCheckSoon));
    return;
  }
  scale(cluster, advice, plan);
}

void forget_unwatched_time(const kube::Object& cluster, Timestamp now_ms, kube::Json& status) {
  const int64_t now = cluster.number_at({"spec", "replicas"}, api::KafkaClusterSpec().replicas);
  const bool is_waiting = cluster.number_at({"status", "autoscaling", "replicas"}, now) != now;
  if (is_waiting && was_unwatched(cluster, now_ms)) status["autoscaling"]["since"] = kube::time_text(now_ms);
}

}  // namespace millrace::plan
