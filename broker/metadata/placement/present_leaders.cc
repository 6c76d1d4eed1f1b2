#include "broker/metadata/placement/present_leaders.h"

#include <algorithm>
#include <set>

namespace millrace::metadata {
namespace {

void hand_leadership_to(std::optional<planner::Slot> leader, planner::Index at, const planner::Cluster& cluster,
                        std::vector<planner::Totals>& totals) {
  const double load = cluster.partitions[at].leader_load - cluster.partitions[at].follower_load;
  planner::Totals& preferred = totals[cluster.replicas_of(at).front()];
  --preferred.leaders;
  preferred.load = std::max(0.0, preferred.load - load);
  if (!leader) return;
  ++totals[*leader].leaders;
  totals[*leader].load += load;
}

}  // namespace

std::vector<planner::Totals> with_present_leaders(const Survey& survey, std::vector<planner::Totals> totals) {
  for (const auto& [at, leader] : survey.led_elsewhere) hand_leadership_to(leader, at, survey.cluster, totals);
  return totals;
}

void begin_with_present_leaders(planner::Plan& plan, const Survey& survey, bool are_elected) {
  if (survey.led_elsewhere.empty()) return;
  const planner::Cluster& cluster = survey.cluster;
  plan.before = with_present_leaders(survey, std::move(plan.before));
  std::set<planner::Index> planned;
  for (const planner::Move& move : plan.moves) planned.insert(move.partition);
  std::vector<planner::Move> elections;
  for (const auto& [at, leader] : survey.led_elsewhere) {
    // A reassignment in progress counts as complete.
    if (planned.contains(at) || (leader && cluster.partitions[at].mobility == planner::Mobility::frozen)) continue;
    const std::span<const planner::Slot> replicas = cluster.replicas_of(at);
    if (leader && are_elected && !cluster.brokers[replicas.front()].is_down) {
      elections.push_back({.partition = at, .replicas = {replicas.begin(), replicas.end()}});
    } else {
      hand_leadership_to(leader, at, cluster, plan.after);
    }
  }
  plan.moves.insert(plan.moves.begin(), elections.begin(), elections.end());
}

PlannedMove named_from_present(const Survey& survey, const planner::Move& move) {
  PlannedMove named = survey.named(move);
  const auto found = survey.led_elsewhere.find(move.partition);
  const std::optional<planner::Slot> slot = found == survey.led_elsewhere.end() ? std::nullopt : found->second;
  if (!slot) return named;
  const BrokerId leader = survey.brokers[*slot];
  std::stable_partition(named.before.begin(), named.before.end(), [&](BrokerId id) { return id == leader; });
  return named;
}

}  // namespace millrace::metadata
