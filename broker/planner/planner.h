#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/planner/cluster.h"

// Decides where replicas and leaders should be. The functions are pure and deterministic.
//
// Hard rules: leaving brokers are emptied, no disk is filled, and no partition's replicas are spread less evenly over
// the racks. The goals, in the order of their priority: even load, even numbers of replicas and leaders for each topic
// and in total, and even disk usage. A move for one goal never takes a broker out of the tolerance of an earlier goal.
namespace millrace::planner {

struct Goals {
  // A broker is out of balance if it exceeds the mean by this share; for disk usage, by twice this share. A plan aims
  // at half of that, so that small changes afterwards start no new plan. With 0, numbers differ by at most one.
  double threshold = 0.1;
  bool weighs_load = true;  // false: only the numbers of replicas and leaders count, and racks are not repaired
  bool copies = true;       // false: only leadership moves
};
// Below these means the threshold is a share of these values instead, because moves would not be worth their cost.
inline constexpr double kLoadFloor = 1e6;
inline constexpr double kBytesFloor = 5.0 * (1 << 30);
// No move fills a disk beyond the first share, except to empty a leaving broker. Replicas leave a disk that is fuller
// than the second share.
inline constexpr double kFillMax = 0.8;
inline constexpr double kFull = 0.9;

struct Totals {
  double load = 0;
  double bytes = 0;
  int32_t replicas = 0;
  int32_t leaders = 0;
  double peak_load = 0;  // the sum of its replicas' peaks
};

struct Move {
  Index partition = 0;
  std::vector<Slot> replicas;  // afterwards, the preferred leader first
  uint32_t copies = 0;         // new replicas; 0: only leadership moves
};

// The reason why the busiest broker stays out of balance.
struct Obstacle {
  enum class Kind : uint8_t {
    hot_partition,       // one partition alone is more than a broker's share
    pinned_partitions,   // most of the broker's load may not move
    racks,               // the brokers of its rack are too few
    quiet_time,          // it is much busier at other times, and replicas stay where they are needed then
    too_few_partitions,  // its partitions are too large to even out the difference
  };
  Kind kind = Kind::too_few_partitions;
  Slot broker = 0;
  Index partition = 0;  // the broker's busiest one
};

struct Plan {
  std::vector<Move> moves;            // in the order to start them: leadership first, then by load for each copied byte
  std::vector<Index> stuck;           // partitions that keep a replica on a leaving broker
  std::vector<Totals> before, after;  // by broker
  double copied_bytes = 0;
  std::optional<Obstacle> obstacle;
};

std::vector<Totals> totals_of(const Cluster& cluster);
// Whether the cluster is out of balance, and moves would improve that clearly. It is false for the result of a plan.
bool needs_moves(const Cluster& cluster, const Goals& goals);
Plan plan_balance(const Cluster& cluster, const Goals& goals);
// Plans only the moves away from leaving brokers, with the same goals for their destinations.
Plan plan_evacuation(const Cluster& cluster);

}  // namespace millrace::planner
