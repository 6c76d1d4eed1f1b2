#pragma once

#include <chrono>

#include "broker/base/clock.h"

namespace millrace::io::posix {

// Decides when a loop that never runs out of work lets the other threads of its core run. Without that, such a thread
// may wait for the kernel's next tick, which is 4 ms at 250 Hz. Another loop soon gives the core back. A thread that
// keeps the core would gain from each such turn, so the loop then stops giving way for a while.
class CoreSharing {
 public:
  static constexpr std::chrono::microseconds kSleepMin{20};  // a shorter wait for events has found them ready
  static constexpr std::chrono::microseconds kTurn{300}, kOtherTurnMax{2000};
  static constexpr std::chrono::milliseconds kPause{200};

  // Call after each wait for events.
  bool should_yield(TimePoint wait_began, TimePoint now) {
    if (now - wait_began >= kSleepMin) turn_began_ = now;
    return now - turn_began_ >= kTurn && now >= paused_until_;
  }
  void has_yielded(TimePoint began, TimePoint now) {
    turn_began_ = now;
    if (now - began > kOtherTurnMax) paused_until_ = now + kPause;
  }

 private:
  TimePoint turn_began_{}, paused_until_{};
};

// Asks for short time slices for the calling thread, which Linux grants since 6.12. The thread's share of the CPU stays
// the same, but when it wakes up, it need not wait for the end of another thread's slice. Ignores failures.
void ask_for_short_slices();

}  // namespace millrace::io::posix
