#pragma once

#include <functional>
#include <memory>
#include <set>

#include "broker/base/strong_id.h"
#include "broker/control/controller_host.h"
#include "broker/io/network.h"
#include "broker/metadata/image/image_store.h"

namespace millrace::control {

// All pointers are borrowed and outlive the watch.
struct GoneWatchOptions {
  io::Network* network = nullptr;
  io::EventLoop* loop = nullptr;
  const metadata::ImageStore* images = nullptr;
  ControllerHost* host = nullptr;
  std::function<BrokerId()> leader{};  // of the quorum; both may be empty
  std::function<void(BrokerId)> on_leader_gone{};
};

// Detects that another broker's process has died while its machine runs: the connection broke, and its registered
// address refuses connections. The controller's broker watches all brokers, and reports to the controller, which
// otherwise waits for the end of the session. The other brokers watch the quorum's leader, and report to the quorum. A
// silent machine or a network that loses packets proves nothing; then the timeouts decide. Lives on the loop.
class GoneWatch {
 public:
  static constexpr std::chrono::milliseconds kConnectTimeout{500};

  explicit GoneWatch(GoneWatchOptions options) : options_(options) {}
  ~GoneWatch() { *alive_ = false; }
  GoneWatch(const GoneWatch&) = delete;
  GoneWatch& operator=(const GoneWatch&) = delete;

  // May be called repeatedly while the broker is unreachable. One attempt runs at a time: it connects to the broker
  // and, if the connection is refused, waits for the controller's decision.
  void connection_broke(BrokerId broker);

 private:
  void probe(const metadata::BrokerGone& gone, const io::Endpoint& at, int attempt);
  void report(const metadata::BrokerGone& gone, int attempt);
  void again(std::function<void()> task);

  const GoneWatchOptions options_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::set<BrokerId> asked_;  // brokers with a running attempt
};

}  // namespace millrace::control
