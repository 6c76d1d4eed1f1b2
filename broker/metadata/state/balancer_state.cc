#include "broker/metadata/state/balancer_state.h"

namespace millrace::metadata {

std::vector<BrokerId> active_brokers(const ClusterImage& image) {
  std::vector<BrokerId> active;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.takes_replicas()) active.push_back(id);
  }
  return active;
}

BalancerReport report_of(const BalancerState& state, const ClusterImage& image, const BalancingSettings& settings) {
  BalancerReport report{.mode = settings.mode,
                        .after = settings.after,
                        .leader_moves = state.leader_moves,
                        .replica_moves = state.replica_moves};
  const bool is_outdated = state.mode != settings.mode ||
                           (state.phase != BalancerPhase::suspended && state.brokers != active_brokers(image));
  if (state.is_moving()) {
    report.phase = BalancerPhase::moving;
    report.moves_left = static_cast<int32_t>(state.queue.size() + state.started.size());
    for (const PartitionMove& move : state.queue) report.bytes_left += move.bytes;
    for (const auto& [partition, started] : state.started) report.bytes_left += started.move.bytes;
    if (state.bytes_per_second) {
      const double seconds = static_cast<double>(report.bytes_left) / *state.bytes_per_second;
      report.remaining = std::chrono::milliseconds(static_cast<int64_t>(1000 * seconds));
    }
  } else if (settings.mode == BalancingMode::off) {
    report.phase = BalancerPhase::off;
  } else if (is_outdated || state.phase == BalancerPhase::moving) {
    report.phase = BalancerPhase::suspended;
    report.words = "the controller has not assessed the balance since the last change";
  } else {
    report.phase = state.phase;
    report.words = state.words;
    report.moves_left = state.planned_moves;
    report.bytes_left = state.planned_bytes;
  }
  return report;
}

}  // namespace millrace::metadata
