// TieredStorage: the check of the bucket before a move removes replicas. See broker/metadata/image/move_check.h.
#include <algorithm>

#include "broker/metadata/image/move_check.h"
#include "broker/metadata/image/recovery.h"
#include "broker/tiering/tiered_storage.h"

namespace millrace::tiering {

void TieredStorage::plan_move_check(Led& led, const replication::TierState& state) {
  const metadata::ImagePointer image = context_.images->load();
  const metadata::PartitionImage* const partition =
      image->find_partition(led.partition->id().topic, state.remote.id.partition);
  if (led.move_check_at == TimePoint::max()) return;
  if (partition == nullptr || !is_ready_to_remove(*partition) || state.remote.sequence == 0 ||
      led.damaged_to > state.remote.start) {
    led.move_checks = 0;
    led.move_check_at = {};
  } else if (context_.clock->now() >= led.move_check_at) {
    led.move_check_at = TimePoint::max();
    moved_.push_back(state.remote.id);
  }
}

// The controller may be unable to complete the move, for example because too few replicas would be in sync.
Task<Done> TieredStorage::check_moves() {
  constexpr int kDoublingsMax = 4;
  while (!moved_.empty()) {
    const RemoteLogId id = moved_.front();
    moved_.pop_front();
    co_await check_move(id);
    const auto led = led_.find(id);
    if (led == led_.end()) continue;
    led->second.move_check_at = context_.clock->now() + interval_ * (1 << led->second.move_checks);
    led->second.move_checks = std::min(led->second.move_checks + 1, kDoublingsMax);
  }
  co_return {};
}

// An outage is no sign of damage, and brokers must be replaceable during one.
Task<Done> TieredStorage::check_move(RemoteLogId id) {
  const Result<replication::TierState> state =
      led_.contains(id) ? led_[id].partition->tier().cached_state() : Errc::not_leader;
  if (!state || state->remote.id != id) co_return {};
  if (!origins_of(*context_.images->load(), id.tier).empty())
    co_return {};  // a listing would lack the uncopied objects
  Offset lost_to;
  const Status listed = co_await collector_.find_missing(state->remote, lost_to);
  if (!led_.contains(id)) co_return {};
  Led& led = led_[id];
  if (!listed && (is_damage(listed.error()) || listed.error().code == Errc::invalid_config)) {
    note_damage(led, {lost_to, listed.error().context, true});
    led.sweep_at = context_.clock->now();  // Retention or compaction may have replaced the objects meanwhile.
  }
  const bool suspects_damage = led.damaged_to > state->remote.start || led.damaged_steps != 0 || led.suspect_offset;
  if (suspects_damage || !identity_.allows_eviction()) co_return {};
  context_.call_controller(
      metadata::CommitRemoteLog{context_.config.self, context_.broker_epoch(), led.partition->topic_id(),
                                state->leader_epoch, state->remote.sequence, state->remote},
      [](const auto& /*the next image tells*/) {});
  co_return {};
}

}  // namespace millrace::tiering
