#pragma once

#include <chrono>
#include <optional>

#include "operator/plan/cluster_plan.h"

// Takes back a scale-up whose brokers do not start. The wording of status.autoscaling.reason is the record of how far
// that has come, so a restarted operator continues.
namespace millrace::plan {

inline constexpr std::chrono::minutes kStartTimeMax{10};  // long enough for a node autoscaler to add a node
inline constexpr std::chrono::minutes kPauseAfterWithdrawal{30};

// status.autoscaling. Without it, since_ms is -1.
Advice advice_before(const api::KafkaCluster& cluster);

// The recommendation while a broker has not started, and during the pause after a withdrawal; none at other times.
// Unless the autoscaler added the broker itself, it recommends at least `least` brokers. `is_needed` is true if the
// running brokers are too busy, in which case the new broker is withdrawn only when its time to start has run out.
std::optional<Advice> advice_on_new_brokers(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                                            int32_t least, bool is_needed);

// Whether it is a result of advice_on_new_brokers().
bool is_about_new_brokers(const Advice& advice);
// Whether it is the recommendation to withdraw brokers that did not start in time, or the pause that follows.
bool is_withdrawal(const Advice& advice);

// Whether a broker below spec.replicas has never registered, or is down and among the last ones without any replica.
bool awaits_brokers(const api::KafkaCluster& cluster, const KafkaFacts& kafka);

}  // namespace millrace::plan
