#pragma once

#include <atomic>
#include <future>

#include "broker/io/event_loop.h"

namespace millrace::app {

// Blocks a loop until it is opened. Meanwhile the kernel holds new connections.
class Gate {
 public:
  explicit Gate(io::EventLoop& loop) {
    loop.post([opened = opened_.get_future().share()] { opened.wait(); });
  }
  ~Gate() { open(); }
  bool open() {  // false if it was open already
    if (is_open_.exchange(true)) return false;
    opened_.set_value();
    return true;
  }

 private:
  std::promise<void> opened_;
  std::atomic<bool> is_open_{false};
};

}  // namespace millrace::app
