#pragma once

#include <memory>
#include <utility>

#include "broker/base/mutex.h"

namespace millrace::security {

// The newest version of an immutable value. Readers keep the version that they got. Thread-safe.
template <class Value>
class Latest {
 public:
  std::shared_ptr<const Value> get() const {  // null before the first set()
    MutexLock lock(mutex_);
    return value_;
  }
  void set(Value value) {
    auto other = std::make_shared<const Value>(std::move(value));  // the old one ends without the lock
    MutexLock lock(mutex_);
    value_.swap(other);
  }

 private:
  mutable Mutex mutex_;  // a leaf
  std::shared_ptr<const Value> value_ GUARDED_BY(mutex_);
};

}  // namespace millrace::security
