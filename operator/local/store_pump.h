#pragma once

#include <atomic>
#include <chrono>
#include <thread>

#include "operator/local/store.h"

namespace millrace::local {

// The thread that calls Store::pump(): at once after changes of this process, and every kPollInterval for changes of
// other processes. The destructor stops it.
class StorePump {
 public:
  static constexpr std::chrono::milliseconds kPollInterval{50};

  explicit StorePump(Store& store);
  ~StorePump();

 private:
  void run();

  Store& store_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace millrace::local
