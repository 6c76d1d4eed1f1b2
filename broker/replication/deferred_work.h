#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/replication/feed.h"
#include "broker/replication/follower_slot.h"

namespace millrace::replication {

// Work that a partition's caller does after it has released the partition's mutex.
struct DeferredWork {
  bool flush_now = false;
  bool through_journal = false;
  std::optional<TimePoint> flush_by{};
  std::vector<std::shared_ptr<WakeQueue<Feed>>> feeds{};  // to wake
  std::shared_ptr<WakeQueue<FollowerSlot>> slot{};        // to wake
  bool watch = false;
  bool look_soon = false;
  bool is_short = false;  // the links will only send small messages; see io::ShortTasks
};

}  // namespace millrace::replication
