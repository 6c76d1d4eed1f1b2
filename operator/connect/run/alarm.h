#pragma once

#include "broker/base/clock.h"
#include "broker/base/mutex.h"

namespace millrace::kafka_connect {

// Wakes one thread. A ring while that thread works ends its next wait at once. Thread-safe.
class Alarm {
 public:
  void ring() {
    const MutexLock lock(mutex_);
    has_rung_ = true;
    rung_.notify_one();
  }
  // May return early.
  void wait(Duration time) {
    const MutexLock lock(mutex_);
    if (!has_rung_) rung_.wait_for(mutex_, time);
    has_rung_ = false;
  }

 private:
  Mutex mutex_;  // a leaf
  Condition rung_;
  bool has_rung_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::kafka_connect
