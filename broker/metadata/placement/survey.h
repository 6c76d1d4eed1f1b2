#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/metadata/state/controller_state.h"
#include "broker/planner/planner.h"

namespace millrace::metadata {

// A request costs a broker about as much as this number of bytes.
inline constexpr double kRequestBytes = 4096;

// The planner's model of the cluster, with the names of its parts. Reassignments in progress count as complete, and
// preferred leaders as leaders. It refers to nothing, so another thread can plan with it.
struct Survey {
  struct Topic {
    Uuid id;
    std::string name;
  };
  planner::Cluster cluster;
  std::vector<BrokerId> brokers;  // by slot, ascending
  std::vector<Topic> topics;
  std::vector<planner::Index> unmeasured;  // partitions without a fresh report
  // The partitions that their preferred leader does not lead now, each with its leader if it has one.
  std::map<planner::Index, std::optional<planner::Slot>> led_elsewhere;
  std::string doubt;  // why the load is not to be trusted; "": it is

  std::optional<planner::Slot> slot_of(BrokerId id) const;
  PartitionName name_of(planner::Index partition) const;
  PartitionMove move_of(const planner::Move& move) const;
  PlannedMove named(const planner::Move& move) const;
  std::string words_of(const planner::Obstacle& obstacle) const;
  void pin(const Uuid& topic, PartitionIndex index, const ClusterImage& image);
};

// Its cost grows with the number of replicas.
Survey survey_of(const ControllerState& state, TimePoint now);

// Whether the CPU of an active broker is saturated.
bool is_any_saturated(const ControllerState& state);

// Why no partition should move for the sake of balance now, whatever the load is; "": they may.
std::string why_unsettled(const ControllerState& state, Timestamp now_ms);

}  // namespace millrace::metadata
