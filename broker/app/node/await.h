#pragma once

#include <functional>
#include <future>
#include <memory>

#include "broker/io/event_loop.h"

namespace millrace::app {

// Starts a step that reports its end through a function, and blocks until it has ended.
inline void await(const std::function<void(std::function<void()>)>& step) {
  const auto ended = std::make_shared<std::promise<void>>();
  const std::future<void> end = ended->get_future();
  step([ended] { ended->set_value(); });
  end.wait();
}

// Runs `task` on a loop that has not stopped, and blocks until it has run.
inline void run_on(io::EventLoop& loop, const std::function<void()>& task) {
  await([&](std::function<void()> done) {
    loop.post([&task, done = std::move(done)] {
      task();
      done();
    });
  });
}

}  // namespace millrace::app
