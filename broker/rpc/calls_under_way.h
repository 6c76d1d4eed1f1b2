#pragma once

#include "broker/base/mutex.h"

namespace millrace::rpc {

// Counts the work that a server has given to its loops: running calls, and slots for the next calls. Thread-safe.
class CallsUnderWay {
 public:
  // Runs `request`, which asks gRPC for the next call, unless close() has been called. gRPC may never complete a
  // request that overlaps the server's shutdown.
  template <class Request>
  void unless_closed(Request request) EXCLUDES(requests_mutex_) {
    MutexLock lock(requests_mutex_);
    if (!is_closed_) request();
  }
  void close() EXCLUDES(requests_mutex_) {
    MutexLock lock(requests_mutex_);
    is_closed_ = true;
  }

  void begin() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    ++count_;
  }
  void end() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (--count_ == 0) none_.notify_all();
  }
  void wait_for_none() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    while (count_ > 0) none_.wait(mutex_);
  }

 private:
  Mutex requests_mutex_;  // taken before mutex_ and the locks of gRPC
  bool is_closed_ GUARDED_BY(requests_mutex_) = false;
  Mutex mutex_;  // a leaf lock: no other lock is taken under it
  Condition none_;
  int count_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::rpc
