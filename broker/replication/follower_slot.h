#pragma once

#include <atomic>
#include <memory>
#include <optional>

#include "broker/base/backoff.h"
#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/replication/peer_messages.h"
#include "broker/replication/wake_queue.h"

namespace millrace::replication {

class Partition;

// Waits before a partition that failed or was refused subscribes again. They double from kRetryMin to one of the
// limits.
inline constexpr Duration kRetryMin = std::chrono::milliseconds(50);
// Limit after a refusal: the leader may only have an older image.
inline constexpr Duration kRefusedRetryMax = std::chrono::milliseconds(1000);
// Limit after a failure: a disk error, or a truncation that would drop committed records.
inline constexpr Duration kFailedRetryMax = std::chrono::seconds(10);

// A follower's state for one partition that it replicates. It connects the partition to the link to its leader. The
// partition pushes the slot into the link's queue when the leader must hear of an event that the link did not cause: a
// flush has ended, or damage was found.
struct FollowerSlot final : Queueable<FollowerSlot> {
  FollowerSlot(std::shared_ptr<Partition> of, LeaderEpoch in, std::shared_ptr<WakeQueue<FollowerSlot>> by)
      : partition(std::move(of)), epoch(in), queue(std::move(by)) {}

  const std::shared_ptr<Partition> partition;
  const LeaderEpoch epoch;  // of the leader that this slot follows
  const std::shared_ptr<WakeQueue<FollowerSlot>> queue;

  // Used only by the link.
  std::optional<SubscriptionNumber> number;   // set while subscribed
  Backoff retry{kRetryMin, kFailedRetryMax};  // grows until records arrive again
  bool is_closed = false;                     // closed by the link
  std::optional<Offset> told_damage{};        // Partition::damage() at the time of the subscription
  Offset acked_end = kNoOffset;
  Offset acked_flushed = kNoOffset;
  Offset kept_start = kNoOffset;   // last acknowledged log start that also holds after a restart
  Offset asked_start = kNoOffset;  // the newest one that is being written to the checkpoint

  std::atomic<TimePoint> read_at{TimePoint::min()};  // when a consumer last fetched from this replica

  // Log start in the checkpoint on disk. Any thread may access it; the partition pushes the slot when it changes.
  std::atomic<int64_t> durable_start{kNoOffset.value()};

  // Used only by the link.
  bool is_held = false;  // acknowledgements are delayed to throttle this replica
  // Corrections in a row without records between them; many mean that truncation does not converge.
  uint32_t answers = 0;
};

}  // namespace millrace::replication
