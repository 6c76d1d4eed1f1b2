#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"

namespace millrace::coordinator::streams {

// The attempts to create the internal topics of one group. The handlers of all its heartbeats share this object, so
// that the controller gets one request at a time, and every member learns why the last one failed. Thread-safe.
class TopicCreation {
 public:
  static constexpr std::chrono::seconds kIntervalMin{1};  // between the starts of two attempts

  // Returns whether the caller must make an attempt, and then call end().
  bool begin(TimePoint now) {
    MutexLock lock(mutex_);
    if (is_running_ || now < next_) return false;
    is_running_ = true;
    next_ = now + kIntervalMin;
    return true;
  }
  void end(std::string failure) {
    MutexLock lock(mutex_);
    is_running_ = false;
    failure_ = std::move(failure);
  }
  // Returns a sentence for the members, or "" if the last attempt did not fail.
  std::string last_failure() {
    MutexLock lock(mutex_);
    return failure_;
  }

 private:
  Mutex mutex_;  // no function is called while it is held
  bool is_running_ GUARDED_BY(mutex_) = false;
  TimePoint next_ GUARDED_BY(mutex_) = TimePoint::min();
  std::string failure_ GUARDED_BY(mutex_);
};

}  // namespace millrace::coordinator::streams
