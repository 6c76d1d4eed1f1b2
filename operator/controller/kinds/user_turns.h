#pragma once

#include <chrono>
#include <map>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/kube/object.h"

namespace millrace::controller {

// Says when the Secret of an unchanged KafkaUser is read again. No watch reports Secrets, so each look costs the API
// server a request. A few users get a turn in each kPeriod, and many get one after the other. Thread-safe.
class UserTurns {
 public:
  static constexpr std::chrono::milliseconds kPeriod{120'000};
  static constexpr std::chrono::milliseconds kGap{400};  // between the turns of many users
  // The shortest certificates are valid for a day, and are renewed in the last third of it.
  static constexpr std::chrono::hours kWaitMax{4};

  // Call it after a look. A user keeps a turn that is still ahead, so changes do not use up the turns of others.
  TimePoint next(const kube::ObjectKey& user, TimePoint now);
  void forget(const kube::ObjectKey& user);

 private:
  Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, TimePoint> turns_ GUARDED_BY(mutex_);
  TimePoint last_ GUARDED_BY(mutex_){};  // the end of the line
};

}  // namespace millrace::controller
