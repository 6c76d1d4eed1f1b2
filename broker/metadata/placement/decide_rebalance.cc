#include "broker/metadata/placement/moves.h"
#include "broker/metadata/placement/reassignment.h"
#include "broker/metadata/state/decisions.h"
#include "broker/metadata/state/partition_changes.h"
#include "broker/metadata/state/upkeep.h"

namespace millrace::metadata {

void note_moves(ControllerState& state, TimePoint now) {
  std::optional<MovePace>& pace = state.move_pace;
  if (state.index.moving().empty()) {
    if (pace && now - pace->moved > kMovePauseMax) pace.reset();
    return;
  }
  if (!pace) pace = MovePace{.since = now, .ended = state.index.moves_ended()};
  pace->moved = now;
}

std::optional<std::chrono::milliseconds> remaining_of(const ControllerState& state, const MovePlan& plan,
                                                      TimePoint now) {
  const int64_t left = static_cast<int64_t>(plan.moves.size()) + plan.moving + plan.left;
  if (left == 0) return std::chrono::milliseconds{0};
  if (!state.move_pace || state.move_pace->ended == state.index.moves_ended()) return std::nullopt;
  const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(now - state.move_pace->since);
  return passed * left / static_cast<int64_t>(state.index.moves_ended() - state.move_pace->ended);
}

Decision<Result<MovePlan>> decide(const ControllerState& state, const Rebalance& command,
                                  const DecisionContext& context) {
  Decision<Result<MovePlan>> decision{.records = {}, .reply = MovePlan{}, .also = {}};
  if (command.moves_max < 1 || command.moves_max > kPlannedMovesMax) {
    decision.reply = Error{Errc::invalid_argument, std::to_string(command.moves_max) +
                                                       " partitions at a time: the number must be between 1 and " +
                                                       std::to_string(kPlannedMovesMax)};
    return decision;
  }
  const int32_t moving = static_cast<int32_t>(list_reassignments(state.image(), std::nullopt).size());
  MovePlan plan = plan_rebalance(state.image(), std::max(0, command.moves_max - moving));
  PartitionChanges changes(state, context);
  for (const PlannedMove& move : plan.moves) {
    const TopicImage& topic = *state.image().find_topic(move.partition.topic);
    const PartitionImage& now = *state.image().find_partition(move.partition.topic, move.partition.partition);
    Result<PartitionImage> wanted = retargeted(now, move.after);
    ENSURE(wanted.has_value());  // the plan replaces one replica, and the leader stays in sync
    changes.settle(topic, move.partition.partition, std::move(*wanted));
  }
  decision.records = changes.take_records();
  plan.remaining = remaining_of(state, plan, context.now.monotonic);
  decision.reply = std::move(plan);
  return decision;
}

}  // namespace millrace::metadata
