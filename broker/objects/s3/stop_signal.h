#pragma once

#include <atomic>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"

namespace millrace::objects {

inline Error stopped_error() { return {Errc::shutting_down, "the broker is stopping"}; }

// Tells threads that block to end their work. Thread-safe.
class StopSignal {
 public:
  bool is_set() const { return is_set_; }
  void set() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    is_set_ = true;
    changed_.notify_all();
  }
  // Waits for at most that time. Returns is_set().
  bool wait(Duration time) const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    while (!is_set_ && changed_.wait_for(mutex_, time)) {
    }
    return is_set_;
  }

 private:
  mutable Mutex mutex_;  // No other lock is held with it.
  mutable Condition changed_;
  std::atomic<bool> is_set_{false};
};

}  // namespace millrace::objects
