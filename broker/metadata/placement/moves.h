#pragma once

#include "broker/metadata/commands/broker_commands.h"
#include "broker/metadata/state/controller_state.h"

namespace millrace::metadata {

// Plans for moves of replicas, computed from the state without side effects. A plan lists at most `moves_max` moves.
inline constexpr int32_t kPlannedMovesMax = 1'000;

// Plans to distribute replicas over the brokers that accept them: alive, not shutting down, not being decommissioned.
// In the end no broker has two replicas more than another, unless a partition would then be in fewer racks. Each move
// goes from the fullest broker to the emptiest. It prefers topics with more replicas on the fullest broker than on
// the emptiest, and a preferred leader's replica if the fullest broker has more of those. Partitions that are already
// moving count as moved and stay untouched, as do partitions without a leader. With moves_max 0 it only counts.
MovePlan plan_rebalance(const ClusterImage& image, int32_t moves_max);

// Estimates how long `plan` and the current moves will take at the pace so far. Returns nothing if no move has
// completed yet.
std::optional<std::chrono::milliseconds> remaining_of(const ControllerState& state, const MovePlan& plan,
                                                      TimePoint now);

// Lists the moves of a decommission of `node`, started or not.
MovePlan plan_decommission(const ControllerState& state, BrokerId node, int32_t moves_max);

}  // namespace millrace::metadata
