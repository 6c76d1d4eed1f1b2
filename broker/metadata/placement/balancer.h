#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/metadata/placement/survey.h"
#include "broker/metadata/state/partition_changes.h"
#include "broker/metadata/state/throttled_moves.h"

// The balancer works in three steps. The controller surveys the cluster. Another thread assesses the survey, because a
// plan for a large cluster takes longer than heartbeats may wait. The controller then takes the assessment, and its
// ticks start the moves. All steps are pure. See docs/internals/balancer.md.
namespace millrace::metadata {

struct BalancerSurvey {
  Survey survey;
  BalancingSettings settings;
  std::vector<BrokerId> active;
  std::string unsettled;  // see why_unsettled()
  bool is_moving = false;
  std::optional<double> bytes_per_second;  // the pace of earlier moves
  // Only for a preview:
  ThrottledMoves throttles{};
  bool elects_preferred_leaders = false;
};
// A preview ignores the cooldown of the balancer's own moves, as the balancer does after the brokers have changed.
enum class SurveyFor : uint8_t { balancer, preview };
BalancerSurvey survey_balance(const ControllerState& state, SurveyFor purpose, const DecisionContext& context);

struct Assessment {
  BalancingMode mode = BalancingMode::off;
  std::vector<BrokerId> active;
  BalancerPhase phase = BalancerPhase::off;
  std::string words;
  bool is_unsettled = false;
  std::vector<PartitionMove> moves;
  bool fills_broker = false;  // the moves at least double the replicas of a broker
  std::map<BrokerId, uint64_t> loads;
  planner::Pressures pressures;
};
Assessment assess(BalancerSurvey survey);
// Queues the moves if the imbalance has lasted long enough. The reply describes a plan that begins; "": none does.
Decision<std::string> decide(const ControllerState& state, const Assessment& assessment,
                             const DecisionContext& context);

// Errors: invalid_argument for a number of brokers below 1 or above kPreviewBrokersMax.
Result<BalancePreview> preview(BalancerSurvey survey, const PreviewBalance& request);
inline constexpr int32_t kPreviewBrokersMax = 1'000;

// The part of a tick that starts queued moves, and completes started ones with the election of their new leader.
struct BalancerStep {
  size_t taken = 0;  // from the queue
  std::vector<PartitionMove> started;
  std::vector<ReplicaIndex::Partition> completed;
  std::vector<ReplicaIndex::Partition> dropped;
};
BalancerStep advance_balancer(PartitionChanges& changes, const ControllerState& state, const DecisionContext& context);
void note_step(BalancerState& balancer, const BalancerStep& step, TimePoint now);

// Starts the move unless its partition has changed since it was planned. Returns whether it did.
bool start_move(PartitionChanges& changes, const ClusterImage& image, const PartitionMove& move, Mover mover);

}  // namespace millrace::metadata
