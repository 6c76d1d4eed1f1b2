#pragma once

#include <functional>
#include <memory>

#include "broker/base/clock.h"
#include "broker/control/control_metrics.h"
#include "broker/io/event_loop.h"

namespace millrace::control {

// Pause between attempts to reach a controller. It doubles from the minimum to the maximum.
inline constexpr std::chrono::milliseconds kRetryMin{1};  // a broker that starts alone is the controller after a few ms
inline constexpr std::chrono::milliseconds kRetryMax{200};

// All pointers are borrowed and outlive the client and its calls.
struct ControllerClientOptions {
  BrokerId self;
  io::EventLoop* loop = nullptr;  // makes the attempts and receives the answers
  Clock* clock = nullptr;
  ControllerChannel* channel = nullptr;  // to controllers on other brokers
  ControllerServer* local = nullptr;     // the controller on this broker
  std::function<BrokerId()> leader;      // returns the quorum's leader, kNoBroker if unknown; any thread
  ControlMetrics* metrics = nullptr;     // may be null
};

// Sends calls to the controller, even if it moves to another broker. While the quorum has no leader, or the called
// broker does not lead, the client repeats the call until its timeout. It also repeats a call with an unknown outcome
// if a second execution does no harm. Thread-safe.
class ControllerClient {
 public:
  explicit ControllerClient(ControllerClientOptions options);

  // Calls `done` once, on the loop, unless the loop has stopped. Errors: timed_out if no controller was found or it did
  // not answer in time (the message tells which), otherwise the controller's error.
  void call(ControllerCall call, Duration timeout, ControllerDone done);

 private:
  struct Attempt;
  void attempt(std::shared_ptr<Attempt> attempt);
  void attempt_here(const std::shared_ptr<Attempt>& attempt, Duration left);
  void settle(const std::shared_ptr<Attempt>& attempt, Result<ControllerAnswer> answer);

  const ControllerClientOptions options_;
};

}  // namespace millrace::control
