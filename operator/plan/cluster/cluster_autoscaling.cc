#include "operator/plan/cluster/cluster_autoscaling.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "operator/kube/time.h"

namespace millrace::plan {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds kCheckUsage{5'000};  // brokers measure as often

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
  if (advice.replicas == cluster.replicas || !observed.kafka.balancer) return "";
  if (advice.replicas > cluster.replicas && !advice.is_for_load) return "";
  return observed.forecast ? observed.forecast->doubt : "the controller has not forecast the effect";
}

milliseconds patience_for(const Advice& advice, const api::KafkaCluster& cluster) {
  const api::Autoscaling& wanted = *cluster.autoscaling;
  if (advice.replicas < cluster.replicas) return std::chrono::seconds(wanted.down_after_seconds);
  return std::chrono::seconds(advice.is_saturated ? std::min(wanted.saturated_after_seconds, wanted.up_after_seconds)
                                                  : wanted.up_after_seconds);
}

}  // namespace

bool keep_in_bounds(const api::KafkaCluster& cluster, int32_t running, const ClusterObserved& observed, Plan& plan) {
  if (!sets_replicas(cluster, observed)) return true;
  const int32_t most = most_of(*cluster.autoscaling);
  const int32_t least = std::min(most, cluster.autoscaling->min_replicas.value_or(1));
  const bool was_reset = cluster.replicas == api::KafkaClusterSpec().replicas || cluster.replicas < least;
  const int32_t replicas = std::clamp(was_reset ? running : cluster.replicas, least, most);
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

void plan_autoscaling(const api::KafkaCluster& cluster, const ClusterObserved& observed, bool is_settled, Plan& plan) {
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
  Advice advice = is_settled ? advise(cluster, observed) : Advice{.replicas = now, .reason = "the cluster is changing"};
  if (const std::string objection = objection_to(advice, cluster, observed); !objection.empty()) {
    advice = {.replicas = now, .reason = objection};
  }
  const std::string missing = missing_facts(advice, cluster, observed);
  if (!missing.empty()) advice.reason += "; waiting, because " + missing;
  const bool is_known = before.since_ms >= 0 && before.since_ms <= observed.now_ms;  // the clock may have been set
  const bool goes_on = is_known && direction(now, before.replicas) == direction(now, advice.replicas) &&
                       (advice.replicas != now || before.reason == advice.reason);
  advice.since_ms = goes_on ? before.since_ms : observed.now_ms;
  // Keeps the last reason, because new numbers would change the status in each pass.
  if (goes_on && before.replicas == advice.replicas && differ_only_in_numbers(before.reason, advice.reason)) {
    advice.reason = before.reason;
  }
  plan.advice = advice;
  if (advice.replicas == now || !missing.empty() || !sets_replicas(cluster, observed)) return;
  if (advice.replicas < now && !observed.widest) return;  // a topic may need all brokers
  const milliseconds left = patience_for(advice, cluster) - milliseconds(observed.now_ms - advice.since_ms);
  if (left > milliseconds::zero()) {
    plan.check_again = std::min(plan.check_again, std::max(left, kCheckSoon));
    return;
  }
  scale(cluster, advice, plan);
}

}  // namespace millrace::plan
