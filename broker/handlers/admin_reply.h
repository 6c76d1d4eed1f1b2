#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "broker/base/result.h"
#include "broker/server/error_map.h"
#include "broker/server/reply.h"
#include "broker/server/request_context.h"

namespace millrace::server::handlers {

// Returns the error code of an admin API for an error of the controller. An invalid argument is the client's fault
// there.
inline protocol::ErrorCode admin_error_code(Errc code) {
  if (code == Errc::invalid_argument) return protocol::ErrorCode::invalid_request;
  if (code == Errc::shutting_down) return protocol::ErrorCode::not_controller;  // clients try another broker
  return to_error_code(code);
}

// Sets error_code and error_message of one item in an admin response.
template <class Item>
void set_outcome(Item& item, const Error& error) {
  item.error_code = static_cast<int16_t>(admin_error_code(error.code));
  item.error_message = error.to_string();
}
template <class Item>
void set_outcome(Item& item, Unit) {
  item.error_code = 0;
  item.error_message.reset();
}
template <class Item>
void set_outcome(Item& item, const Status& outcome) {
  outcome ? set_outcome(item, Unit{}) : set_outcome(item, outcome.error());
}

// A reply that waits for the controller at most as long as the client's timeout. The first of answer and timeout wins.
// Any thread.
template <class Response>
class TimedReply : public std::enable_shared_from_this<TimedReply<Response>> {
 public:
  explicit TimedReply(Reply<Response> reply) : reply_(std::move(reply)) {}

  // Starts the timeout. Call on the connection's loop, before the command is sent.
  void expire_after(RequestContext& context, int32_t timeout_ms, std::function<Response()> timed_out) {
    may_repeat_ = !context.repeat_id.is_zero();
    loop_ = &context.loop();
    timer_ = loop_->run_after(std::chrono::milliseconds(std::max(timeout_ms, 0)),
                              [self = this->shared_from_this(), timed_out = std::move(timed_out)] {
                                if (!self->answered_.exchange(true)) self->reply_.send(timed_out());
                              });
  }
  // Returns the callback for the command's Result; `answer` converts the result to a response. If the controller ended
  // before it did anything, the request goes to the next controller if possible. The same happens with an unknown
  // outcome if the next controller can recognize the request.
  template <class Answer>
  auto with(Answer answer) {
    return [self = this->shared_from_this(), answer = std::move(answer)](const auto& result) {
      if (self->answered_.exchange(true)) return;
      const bool is_lost = !result && (result.error().code == Errc::not_controller ||
                                       (self->may_repeat_ && result.error().code == Errc::outcome_unknown));
      if (!is_lost || !self->reply_.try_elsewhere()) self->reply_.send(answer(result));
      self->cancel_timer();
    };
  }

 private:
  // The timer belongs to the loop's thread. A stopped loop drops the task.
  void cancel_timer() {
    if (loop_ != nullptr) loop_->post([loop = loop_, timer = timer_] { loop->cancel(timer); });
  }

  Reply<Response> reply_;
  std::atomic<bool> answered_{false};
  io::EventLoop* loop_ = nullptr;
  io::TimerId timer_ = 0;
  bool may_repeat_ = false;
};

}  // namespace millrace::server::handlers
