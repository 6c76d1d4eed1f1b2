#pragma once

#include <atomic>
#include <chrono>
#include <thread>

#include "broker/base/mutex.h"
#include "operator/local/pods.h"

namespace millrace::local {

// The thread of a local cluster, which reconciles StatefulSets and Pods every kInterval. The destructor stops all
// processes (SIGTERM, then SIGKILL after each pod's grace period) and waits until they have ended.
class Node {
 public:
  static constexpr std::chrono::milliseconds kInterval{50};

  explicit Node(PodsOptions options);
  ~Node();

 private:
  void run();
  void pause();

  kube::Client& client_;
  Pods pods_;
  Mutex mutex_;  // a leaf
  Condition stopped_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace millrace::local
