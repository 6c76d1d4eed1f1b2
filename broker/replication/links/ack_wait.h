#pragma once

#include <algorithm>
#include <optional>

#include "broker/base/clock.h"

namespace millrace::replication {

// Decides whether new records wait for a link's next acknowledgement, so that they share one message. They do if that
// has recently taken less than kWaitMax. On a link with a long round trip, this is so only once several messages are in
// flight.
class AckWait {
 public:
  static constexpr Duration kWaitMax = std::chrono::milliseconds(1);

  // Call when records arrive while an acknowledgement is due.
  bool should_wait(TimePoint now) {
    if (!since_) since_ = now;
    return usual_ < kWaitMax && now - *since_ < kWaitMax;
  }
  // A long wait weighs more, because it affects more records.
  void acknowledged(TimePoint now) {
    if (!since_) return;
    const Duration wait = std::min(now - *since_, 4 * kWaitMax);
    since_.reset();
    usual_ += (wait - usual_) * wait.count() / kMemory.count();
  }

 private:
  static constexpr Duration kMemory = std::chrono::milliseconds(32);
  Duration usual_ = kWaitMax;
  std::optional<TimePoint> since_;
};

}  // namespace millrace::replication
