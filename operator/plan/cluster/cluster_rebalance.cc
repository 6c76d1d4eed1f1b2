// Moves replicas to brokers that have far fewer than others, which are mostly new brokers.

#include "operator/plan/cluster/cluster_rebalance.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

// A rebalance continues until all is even, also under another operator. So the status reports it before the first move.
bool has_begun(const api::KafkaCluster& cluster) {
  const kube::Json* const progress = cluster.object.condition(kProgressing);
  return progress != nullptr && progress->value("reason", "") == kRebalancing;
}

// True if a broker has less than half of the average number of replicas.
bool is_lopsided(const ClusterObserved& observed) {
  int64_t total = 0;
  int64_t least = INT64_MAX;
  const auto count = static_cast<int64_t>(observed.kafka.brokers.size());
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) {
    if (broker.fenced) return false;
    total += broker.counts.replicas;
    least = std::min<int64_t>(least, broker.counts.replicas);
  }
  return count > 1 && 2 * least * count < total && total - least * count >= 2 * count;
}

}  // namespace

std::optional<Condition> plan_rebalance(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  if (!observed.kafka.is_certain()) return std::nullopt;
  const auto rebalancing = [&](std::string words) {
    plan.check_again = std::min(plan.check_again, has_begun(cluster) ? kCheckMoves : kCheckSoon);
    return Condition{std::string(kProgressing), ConditionStatus::yes, std::string(kRebalancing), std::move(words)};
  };
  const std::string aim = "replicas are moving to brokers that have fewer: ";
  if (!has_begun(cluster) && !is_lopsided(observed)) return std::nullopt;
  // Racks may allow no move although the numbers of replicas differ.
  const Question question{has_begun(cluster) ? Question::Kind::rebalance : Question::Kind::count_moves, 0};
  if (!observed.answer || observed.answer->question != question) {
    plan.ask = question;
    return std::nullopt;
  }
  const ControllerReply& answer = *observed.answer;
  if (answer.error.empty() && answer.moves == 0 && answer.moves_left == 0) return std::nullopt;
  if (!has_begun(cluster)) return rebalancing(aim + "starting");
  if (!answer.error.empty()) return rebalancing(aim + answer.error);
  return rebalancing(aim + std::to_string(answer.moves) + " moves in progress, " + std::to_string(answer.moves_left) +
                     " to follow" + (answer.moves_remaining ? "; " + about(*answer.moves_remaining) + " left" : ""));
}

}  // namespace millrace::plan
