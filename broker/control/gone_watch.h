#pragma once

#include <functional>
#include <memory>
#include <set>

#include "broker/base/once_each.h"
#include "broker/base/strong_id.h"
#include "broker/control/controller_host.h"
#include "broker/control/witnesses.h"
#include "broker/io/network.h"
#include "broker/metadata/image/image_store.h"

namespace millrace::control {

// All pointers are borrowed and outlive the watch.
struct GoneWatchOptions {
  BrokerId self;
  const Clock* clock = nullptr;
  io::Network* network = nullptr;
  io::EventLoop* loop = nullptr;
  const metadata::ImageStore* images = nullptr;
  ControllerHost* host = nullptr;
  WitnessChannel* witnesses = nullptr;
  std::function<BrokerId()> leader{};  // of the quorum; both may be empty
  std::function<void(BrokerId)> on_leader_gone{};
};

// Detects that another broker's process has died while its machine runs: the connection broke, and its registered
// address refuses connections. The controller's broker watches all brokers. It reports one to the controller once a
// second broker has been refused too, because the fault may be its own. The other brokers watch the quorum's leader,
// and report to the quorum. A silent machine or a network that loses packets proves nothing; then the timeouts decide.
// Lives on the loop.
class GoneWatch {
 public:
  // Limits a connection attempt, and the time from its start to the report to the controller.
  static constexpr std::chrono::milliseconds kEvidenceAgeMax{500};
  static constexpr std::chrono::milliseconds kPauseAfterDoubt{100};

  explicit GoneWatch(GoneWatchOptions options) : options_(std::move(options)) {}
  ~GoneWatch() { *alive_ = false; }
  GoneWatch(const GoneWatch&) = delete;
  GoneWatch& operator=(const GoneWatch&) = delete;

  // May be called repeatedly while the broker is unreachable. One attempt runs at a time: it connects to the broker
  // and, if the connection is refused, waits for the witnesses and for the controller's decision.
  void connection_broke(BrokerId broker);
  // Acts as a witness for another broker. Calls `done` on the loop.
  void testify(const metadata::BrokerGone& suspect, TestimonyDone done) const;

 private:
  struct Hearing;
  void probe(const metadata::BrokerGone& gone, const io::Endpoint& at, int attempt);
  void await_office(const metadata::BrokerGone& gone, TimePoint expires, int attempt);
  void ask_witnesses(const metadata::BrokerGone& gone, TimePoint expires);
  void hear(Hearing& hearing, BrokerId witness, Testimony testimony);
  void report(const metadata::BrokerGone& gone);
  void doubt(const metadata::BrokerGone& gone, const char* why);
  void after(Duration pause, std::function<void()> task);

  const GoneWatchOptions options_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::set<BrokerId> asked_;  // brokers with a running attempt
  OnceEach doubts_;
};

}  // namespace millrace::control
