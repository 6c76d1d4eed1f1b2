#include "tests/sim/record_ages.h"

#include "tests/sim/cluster.h"

namespace millrace::sim {
namespace {

// For deletions before the leader's clock was corrected. The leader may have restarted since.
constexpr std::chrono::seconds kOnItsWay{2};
constexpr int64_t kDriftMs = 1000;  // of monotonic clocks, since the last heartbeat

}  // namespace

void RecordAges::look() {
  for (const SimTopic& topic : cluster_.topics()) {
    for (int32_t p = 0; p < topic.partitions && topic.retention_ms >= 0; ++p) look({topic.name, p}, topic.retention_ms);
  }
}

void RecordAges::look(const Place& place, int64_t retention_ms) {
  World& world = cluster_.world();
  Known& known = known_[place];
  for (const auto& node : cluster_.nodes()) {
    const auto partition = node->find(place.first, place.second);
    const bool leads = partition != nullptr && partition->leader() == node->id();
    if (node->clock().wall_off() != 0) wrong_clocks_.insert(node->id());
    if (leads && wrong_clocks_.size() > 1 && node->run()->clock().earliest_ms() > world.clock.wall_ms())
      known.ahead_until = world.clock.now() + kOnItsWay;
  }
  for (const auto& node : cluster_.nodes()) {
    const auto partition = node->find(place.first, place.second);
    const auto at = partition ? partition->offsets_of_log() : Errc::not_found;
    if (!at || at->log_start.value() <= known.start) continue;
    const int64_t start = at->log_start.value();
    const Timestamp newest = cluster_.truth().newest_between(place, known.start, start);
    known.start = start;
    const bool is_early = newest != kNoTimestamp && world.clock.wall_ms() - newest < retention_ms - kDriftMs;
    world.trace.count(is_early ? "times that records were deleted early" : "times that old records were deleted");
    if (!is_early || world.clock.now() <= known.ahead_until) continue;
    world.trace.violation("records stay for retention.ms", node->name() + " has " + to_string(place) + " from offset " +
                                                               std::to_string(start) + "; before it was a record of " +
                                                               std::to_string(world.clock.wall_ms() - newest) + " ms");
  }
}

}  // namespace millrace::sim
