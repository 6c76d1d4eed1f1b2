#include "broker/server/login_queue.h"

#include <algorithm>
#include <utility>

namespace millrace::server {

void LoginQueue::add(bool is_first, std::function<void()> step) {
  (is_first ? first_steps_ : later_steps_).push_back(std::move(step));
  if (!std::exchange(has_turn_, true)) post_turn();
}

void LoginQueue::post_turn() {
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

void LoginQueue::run_step() {
  const bool is_first = !first_steps_.empty() && (later_steps_.empty() || later_in_a_row_ == kLaterStepsInARowMax);
  later_in_a_row_ = is_first || first_steps_.empty() ? 0 : later_in_a_row_ + 1;
  auto& steps = is_first ? first_steps_ : later_steps_;
  const std::function<void()> step = std::move(steps.front());
  steps.pop_front();
  step();
}

}  // namespace millrace::server
