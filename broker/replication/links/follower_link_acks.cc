// FollowerLink: acknowledgements, sent at once or, for throttled replicas, delayed.

#include <algorithm>
#include <utility>

#include "broker/io/short_tasks.h"
#include "broker/replication/links/follower_link.h"

namespace millrace::replication {

void FollowerLink::add_ack(const Slot& slot, Ack::Entry at, Ack& ack) {
  slot->acked_end = at.log_end;
  slot->acked_flushed = at.flushed;
  slot->kept_start = std::max(slot->kept_start, Offset{slot->durable_start.load(std::memory_order_acquire)});
  if (at.log_start > std::max(slot->kept_start, slot->asked_start)) {
    slot->asked_start = at.log_start;
    new_starts_.emplace_back(slot, at.log_start);
  }
  at.log_start = std::min(at.log_start, slot->kept_start);
  at.number = *slot->number;
  constexpr Duration kConsumersRemembered = std::chrono::seconds(30);
  at.has_consumers = slot->read_at.load(std::memory_order_relaxed) + kConsumersRemembered > context_.clock.now();
  ack.entries.push_back(at);
}

// Once all replicas have acknowledged a log start, the leader reports the records before it as deleted, and no restart
// may bring them back. So a log start is acknowledged only once it is on disk. A background task writes it, because
// acknowledgements of records must not wait for the disk.
void FollowerLink::send(Ack ack) {
  if (!new_starts_.empty()) {
    context_.partitions.insist_on_log_starts([starts = std::exchange(new_starts_, {})] {
      for (const auto& [slot, start] : starts) {
        slot->durable_start.store(start.value(), std::memory_order_release);
        if (slot->queue->push(slot)) slot->queue->wake();
      }
    });
  }
  if (!ack.entries.empty()) link_->send(std::move(ack));
}

// Delays the acknowledgements of a throttled replica to its rate, which keeps the leader's window full. Does not delay
// a replica that has all committed records: it may be in sync, and then others wait for it.
bool FollowerLink::hold_ack(const Slot& slot, const Ack::Entry& at, const Data::Entry& entry) {
  slot->is_held = false;
  if (!slot->partition->throttle().as_follower() || entry.high_watermark <= at.log_end) return false;
  const TimePoint now = context_.clock.now();
  context_.follower_throttle.spend(now, batch_bytes(entry));
  if (context_.follower_throttle.pause(now) == Duration()) return false;
  slot->is_held = true;
  held_.push_back(slot);
  release_held_later();
  return true;
}

void FollowerLink::release_held_later() {
  if (held_timer_ != 0) return;
  const Duration pause = std::min(context_.follower_throttle.pause(context_.clock.now()), kHoldMax);
  held_timer_ = loop_.run_after(pause, [this] {
    held_timer_ = 0;
    release_held();
  });
}

void FollowerLink::release_held() {
  if (context_.follower_throttle.pause(context_.clock.now()) > Duration()) return release_held_later();
  Ack ack;
  for (const Slot& slot : std::exchange(held_, {})) {
    if (!std::exchange(slot->is_held, false) || slot->is_closed || !slot->number) continue;
    const Result<Ack::Entry> at = slot->partition->progress(slot->epoch);
    if (at) add_ack(slot, *at, ack);
  }
  if (is_open()) send(std::move(ack));
}

void FollowerLink::take_woken() {
  Ack ack;
  for (const Slot& slot : queue_->take()) {
    if (slot->is_closed) continue;
    if (!slot->number) continue;
    if (slot->partition->damage() != slot->told_damage) {
      forget(slot);
      wanting_.push_back(slot);
      continue;
    }
    if (slot->is_held) continue;
    const Result<Ack::Entry> at = slot->partition->progress(slot->epoch);
    if (!at) {
      if (!failed(slot, at.error())) return;
      continue;
    }
    const bool has_new_start = slot->durable_start.load(std::memory_order_acquire) > slot->kept_start.value();
    if (has_new_start || at->log_end != slot->acked_end || at->flushed != slot->acked_flushed) add_ack(slot, *at, ack);
  }
  if (is_open()) send(std::move(ack));
  if (!wanting_.empty() && io::is_borrowing()) return queue_->wake();  // subscribing may write checkpoints
  if (is_open()) subscribe_wanting();
}

}  // namespace millrace::replication
