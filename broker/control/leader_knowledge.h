#pragma once

#include <algorithm>
#include <optional>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"

namespace millrace::control {

// Time from the beginning of isolation until partitions that others may lead refuse their clients
// (replication::IsolationGuard).
inline constexpr std::chrono::seconds kIsolationSettles{1};

// Whether this broker's image is reliable about leaders. It is for a session after a heartbeat reached the controller,
// once the image has all that the controller had decided by then. After a pause of the process, the answer is no from
// the first instruction on, before any timer has run. Thread-safe.
class LeaderKnowledge {
 public:
  // A controller that had decided everything up to `decided` guarantees this broker's leaderships until `until`.
  void renew(TimePoint until, Offset decided) {
    MutexLock lock(mutex_);
    next_ = {until, decided};
  }
  // Set after a session without an answer from a controller. The partitions then decide themselves whether others may
  // lead.
  void set_isolated(std::optional<TimePoint> since) {
    MutexLock lock(mutex_);
    isolated_since_ = since;
  }
  bool is_sure(TimePoint now, Offset image) {
    MutexLock lock(mutex_);
    if (image >= next_.decided) sure_until_ = std::max(sure_until_, next_.until);
    return now < sure_until_ || (isolated_since_ && now >= *isolated_since_ + kIsolationSettles);
  }

  // The image has all that the controller had decided one session before this time.
  TimePoint sure_until(Offset image) {
    MutexLock lock(mutex_);
    return image >= next_.decided ? std::max(sure_until_, next_.until) : sure_until_;
  }

 private:
  struct Promise {
    TimePoint until = TimePoint::min();
    Offset decided{-1};
  };
  Mutex mutex_;
  Promise next_ GUARDED_BY(mutex_);
  TimePoint sure_until_ GUARDED_BY(mutex_) = TimePoint::min();
  std::optional<TimePoint> isolated_since_ GUARDED_BY(mutex_);
};

}  // namespace millrace::control
