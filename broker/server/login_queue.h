#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>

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

}  // namespace millrace::server
