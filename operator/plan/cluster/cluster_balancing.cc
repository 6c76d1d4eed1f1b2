#include "operator/plan/cluster/cluster_balancing.h"

#include <algorithm>
#include <array>

#include "operator/desired/names.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {
namespace {

using metadata::BalancerPhase;
using metadata::BalancerReport;
using metadata::BalancingMode;

// In the order of the enumerations.
constexpr std::array kModeNames{"Off", "Advise", "Leaders", "Auto"};
constexpr std::array kStateNames{"Off", "Suspended", "Balanced", "Imbalanced", "Moving"};

BalancingMode mode_of(const api::KafkaCluster& now) {
  if (!now.balancing) {
    return now.object.annotation(desired::kDefaults).empty() ? BalancingMode::leaders : BalancingMode::automatic;
  }
  if (now.balancing->mode == "Auto") return BalancingMode::automatic;
  return now.balancing->mode == "Advise" ? BalancingMode::advise : BalancingMode::off;
}

bool must_stop(const api::KafkaCluster& now, const BalancerReport& balancer) {
  const auto moves = [](BalancingMode mode) { return metadata::BalancingSettings{.mode = mode}.moves(); };
  return moves(balancer.mode) && !moves(mode_of(now));
}

void configure(const api::KafkaCluster& now, const BalancerReport& balancer, Plan& plan) {
  const int32_t after = now.balancing.value_or(api::Balancing()).after_seconds;
  AlterBrokerConfig step;
  if (balancer.mode != mode_of(now)) {
    step.changes[std::string(metadata::kBalancingMode.name)] = std::string(to_string(mode_of(now)));
  }
  if (balancer.after.count() != after) {
    step.changes[std::string(metadata::kBalancingAfterSeconds.name)] = std::to_string(after);
  }
  if (!step.changes.empty()) plan.steps.emplace_back(std::move(step));
}

std::string moves_of(const BalancerReport& balancer) {
  constexpr uint64_t kMiB = uint64_t{1} << 20;
  return std::to_string(balancer.moves_left) + " partition moves that copy " +
         std::to_string((balancer.bytes_left + kMiB - 1) / kMiB) + " MiB";
}

std::string message_of(const BalancerReport& balancer) {
  switch (balancer.phase) {
    case BalancerPhase::off:
      return "no partitions move for the sake of balance";
    case BalancerPhase::suspended:
      return "no partitions move, because " + balancer.words;
    case BalancerPhase::balanced:
      return balancer.words.empty() ? "the brokers are balanced"
                                    : "no move would improve the balance: " + balancer.words;
    case BalancerPhase::imbalanced:
      return moves_of(balancer) + (balancer.mode == BalancingMode::advise
                                       ? " would balance the brokers; `millrace plan` shows them"
                                       : " will balance the brokers if the imbalance lasts");
    case BalancerPhase::moving:
      break;
  }
  return moves_of(balancer) + " are left" + (balancer.remaining ? ", which take " + about(*balancer.remaining) : "");
}

// A broker that has just joined is waiting for its share.
bool has_empty_broker(const KafkaFacts& kafka) {
  const auto is_empty = [](const metadata::BrokerReport& broker) { return broker.counts.replicas == 0; };
  const auto is_crowded = [](const metadata::BrokerReport& broker) { return broker.counts.replicas >= 4; };
  return std::ranges::any_of(kafka.brokers, is_empty) && std::ranges::any_of(kafka.brokers, is_crowded);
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

// Moves replicas to brokers that have far fewer than others, which are mostly new brokers.
std::optional<Condition> plan_rebalance(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  if (!observed.kafka.is_certain()) return std::nullopt;
  // A rebalance continues until all is even, also under another operator. So the status reports it before the first
  // move.
  const bool has_begun = cluster.object.condition_text(kProgressing, "reason") == kRebalancing;
  const auto rebalancing = [&](const std::string& words) {
    plan.check_again = std::min(plan.check_again, has_begun ? kCheckMoves : kCheckSoon);
    return Condition{std::string(kProgressing), ConditionStatus::yes, std::string(kRebalancing),
                     "replicas are moving to brokers that have fewer: " + words};
  };
  if (!has_begun && !is_lopsided(observed)) return std::nullopt;
  // Racks may allow no move although the numbers of replicas differ.
  const Question question{has_begun ? Question::Kind::rebalance : Question::Kind::count_moves, 0};
  if (!observed.answer || observed.answer->question != question) {
    plan.ask = question;
    return std::nullopt;
  }
  const ControllerReply& answer = *observed.answer;
  if (answer.error.empty() && answer.moves == 0 && answer.moves_left == 0) return std::nullopt;
  if (!has_begun) return rebalancing("starting");
  if (!answer.error.empty()) return rebalancing(answer.error);
  return rebalancing(std::to_string(answer.moves) + " moves in progress, " + std::to_string(answer.moves_left) +
                     " to follow" + (answer.moves_remaining ? "; " + about(*answer.moves_remaining) + " left" : ""));
}

}  // namespace

std::optional<Condition> plan_balancing(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan) {
  const BalancingMode mode = mode_of(now);
  const std::optional<BalancerReport>& balancer = observed.kafka.balancer;
  if (balancer && !must_stop(now, *balancer)) configure(now, *balancer, plan);
  if (mode == BalancingMode::leaders || (mode == BalancingMode::automatic && !balancer)) {
    return plan_rebalance(now, observed, plan);
  }
  if (!balancer) return std::nullopt;
  const bool is_about_to_move = mode == BalancingMode::automatic && balancer->phase != BalancerPhase::balanced &&
                                has_empty_broker(observed.kafka);
  if (balancer->phase != BalancerPhase::moving && !is_about_to_move) return std::nullopt;
  plan.check_again = std::min(plan.check_again, kCheckMoves);
  return Condition{std::string(kProgressing), ConditionStatus::yes, std::string(kRebalancing), message_of(*balancer)};
}

void plan_balancer_stop(const api::KafkaCluster& now, const KafkaFacts& kafka, Plan& plan) {
  if (!kafka.is_certain() || !kafka.balancer || !must_stop(now, *kafka.balancer)) return;
  configure(now, *kafka.balancer, plan);
  std::rotate(plan.steps.begin(), plan.steps.end() - 1, plan.steps.end());
}

void note_balancing(const api::KafkaCluster& cluster, const KafkaFacts& kafka, Plan& plan) {
  const std::optional<api::BalancingStatus> now = balancing_status(kafka);
  if (!now || !plan.steps.empty()) return;  // the status is written only in a pass without steps
  const bool was_moving = cluster.object.text_at({"status", "balancing", "state"}) == "Moving";
  const int64_t completed = cluster.object.number_at({"status", "balancing", "completedMoves"}, now->completed_moves);
  if (kafka.balancer->phase == BalancerPhase::moving) {
    if (!was_moving) plan.notes.push_back({false, std::string(kRebalancing), now->message});
  } else if (was_moving || now->completed_moves > completed) {
    plan.notes.push_back(
        {false, "Rebalanced", "the balancer has moved leaders or replicas, and no move is in progress"});
  }
}

std::optional<api::BalancingStatus> balancing_status(const KafkaFacts& kafka) {
  if (!kafka.balancer) return std::nullopt;
  const BalancerReport& balancer = *kafka.balancer;
  return api::BalancingStatus{.mode = kModeNames.at(static_cast<size_t>(balancer.mode)),
                              .state = kStateNames.at(static_cast<size_t>(balancer.phase)),
                              .message = message_of(balancer),
                              .moves_left = balancer.moves_left,
                              .bytes_left = static_cast<int64_t>(balancer.bytes_left),
                              .completed_moves = static_cast<int64_t>(balancer.leader_moves + balancer.replica_moves)};
}

bool has_balancing_news(const kube::Object& cluster, const KafkaFacts& kafka) {
  const std::optional<api::BalancingStatus> now = balancing_status(kafka);
  return now && (cluster.text_at({"status", "balancing", "state"}) != now->state ||
                 cluster.number_at({"status", "balancing", "completedMoves"}) != now->completed_moves);
}

}  // namespace millrace::plan
