#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "broker/base/clock.h"
#include "broker/io/event_loop.h"

namespace millrace::server {

// Runs the steps of TLS handshakes and logins between the turns of a loop. A step can take a millisecond, and thousands
// of clients may connect at once, so the other connections must not wait for all of them. On a busy loop, the steps get
// as much time as the other work, up to kTurnMax in each turn.
//
// Logins that have begun go first, so that each one ends soon after its start. Used only on the loop's thread.
class LoginQueue : public std::enable_shared_from_this<LoginQueue> {
 public:
  static constexpr std::chrono::milliseconds kTurnMax{2};
  static constexpr int kLaterStepsInARowMax = 8;  // more than a login with TLS and SCRAM has

  // Both outlive the queue.
  LoginQueue(io::EventLoop& loop, const Clock& clock) : loop_(loop), clock_(clock) {}

  // Each connection may have one step waiting.
  void add(bool is_first, std::function<void()> step);

 private:
  void post_turn();
  void run_step();
  bool is_empty() const { return first_steps_.empty() && later_steps_.empty(); }

  io::EventLoop& loop_;
  const Clock& clock_;
  std::deque<std::function<void()>> first_steps_, later_steps_;
  int later_in_a_row_ = 0;
  bool has_turn_ = false;  // one is posted or running
};

inline void LoginQueue::add(bool is_first, std::function<void()> step) {
  (is_first ? first_steps_ : later_steps_).push_back(std::move(step));
  if (!std::exchange(has_turn_, true)) post_turn();
}

inline void LoginQueue::post_turn() {
  loop_.post([weak = weak_from_this(), posted_at = clock_.now()] {
    const std::shared_ptr<LoginQueue> self = weak.lock();
    if (self == nullptr) return;
    const TimePoint now = self->clock_.now();
    const TimePoint until = now + std::min<Duration>(now - posted_at, kTurnMax);
    do {
      self->run_step();
    } while (!self->is_empty() && self->clock_.now() < until);
    self->has_turn_ = !self->is_empty();
    if (self->has_turn_) self->post_turn();
  });
}

inline void LoginQueue::run_step() {
  const bool is_first = !first_steps_.empty() && (later_steps_.empty() || later_in_a_row_ == kLaterStepsInARowMax);
  later_in_a_row_ = is_first || first_steps_.empty() ? 0 : later_in_a_row_ + 1;
  auto& steps = is_first ? first_steps_ : later_steps_;
  const std::function<void()> step = std::move(steps.front());
  steps.pop_front();
  step();
}

}  // namespace millrace::server
