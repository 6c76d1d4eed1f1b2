#pragma once

#include <atomic>
#include <memory>

#include "broker/base/clock.h"
#include "broker/control/controller_calls.h"
#include "broker/io/event_loop.h"
#include "broker/metadata/controller/controller.h"

namespace millrace::control {

// Runs the planner for the controller on this broker, on a loop where it delays no heartbeat. Thread-safe. Outlives the
// loop's tasks and the controllers.
class BalancerRunner {
 public:
  // Assessments are at least kPauseMin apart, and take at most one part in kPauseFactor of the loop's time.
  static constexpr std::chrono::seconds kPauseMin{1}, kPauseMax{60};
  static constexpr int kPauseFactor = 100;
  static constexpr int kPreviewsMax = 4;  // at a time; more fail with overloaded

  BalancerRunner(io::EventLoop& loop, const Clock& clock) : loop_(loop), clock_(clock) {}

  void run(std::weak_ptr<metadata::LocalController> controller);  // until the controller is destroyed
  void preview(metadata::LocalController& controller, metadata::PreviewBalance request, ControllerDone done);

 private:
  void assess(const std::weak_ptr<metadata::LocalController>& controller);

  io::EventLoop& loop_;
  const Clock& clock_;
  std::atomic<int> previews_{0};
};

}  // namespace millrace::control
