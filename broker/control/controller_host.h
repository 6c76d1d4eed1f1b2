#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "broker/base/mutex.h"
#include "broker/base/once_each.h"
#include "broker/control/balancer_runner.h"
#include "broker/control/cluster_clock.h"
#include "broker/control/control_metrics.h"
#include "broker/control/quorum.h"
#include "broker/io/event_loop.h"
#include "broker/machine/log_writer.h"
#include "broker/metadata/controller/controller.h"

namespace millrace::control {

// All pointers are borrowed and outlive the host.
struct ControllerHostOptions {
  Clock* clock = nullptr;
  io::EventLoop* loop = nullptr;  // runs the controller's ticks
  Quorum* quorum = nullptr;
  metadata::BrokerConfigView config;
  std::function<Uuid()> new_uuid;
  std::string cluster_id;  // the first leader of a new log writes it, with its feature levels
  metadata::FeatureRanges features{};
  // Called when the controller of a tenure cannot continue, because the quorum refused one of its proposals, and all
  // its proposals have an outcome. If this broker still leads, call lead() with the next attempt. Any thread; may be
  // empty.
  std::function<void(raft::Tenure)> on_failed;
  ControlMetrics* metrics = nullptr;          // may be null
  std::function<bool()> is_short_of_space{};  // see metadata::ControllerOptions
  io::EventLoop* planning_loop = nullptr;     // runs the planner; null: `loop` does
  ClusterClock* cluster_clock = nullptr;      // may be null
};

// Runs the cluster's controller while this broker leads the metadata quorum. The controller starts from the committed
// image and ends with the leadership; the host then answers not_controller. Thread-safe, except that lead() and
// follow() must come from the quorum's apply loop.
class ControllerHost final : public ControllerServer {
 public:
  explicit ControllerHost(ControllerHostOptions options);
  ~ControllerHost() override;

  // Starts the controller: this broker leads now, and `image` has everything that was committed before the tenure.
  // Calls before that fail with not_controller.
  void lead(metadata::ImagePointer image, raft::Tenure tenure, metadata::FormerController former = {});
  void follow();  // stops the controller, if there is one
  void stop() { follow(); }

  bool is_active() const { return active_flag_.load(std::memory_order_acquire); }
  // Null while there is no controller. Calls on it after follow() fail with not_controller or have an unknown outcome.
  std::shared_ptr<metadata::LocalController> controller() const EXCLUDES(mutex_);

  void serve(BrokerId caller, ControllerCall call, ControllerDone done) override;

  // Reports that a broker's process has died (GoneWatch). Does nothing if this broker is not the controller. `done`
  // runs on any thread once the controller has decided.
  void note_gone(metadata::BrokerGone gone, std::function<void()> done);

  // Serves a client's request that another broker forwarded. Set it before the first call arrives.
  std::function<void(ForwardedRequest, ControllerDone)> serve_forwarded;
  // The same for another broker's request to this broker, which need not be the controller.
  std::function<void(BrokerRequest, ControllerDone)> serve_broker;

 private:
  class Writer;
  struct Active;
  void tick(std::weak_ptr<Active> active, bool is_extra = false);  // An extra one continues unfinished work.
  void note_refused(BrokerId broker, const Error& why);

  const ControllerHostOptions options_;
  BalancerRunner balancer_;
  mutable Mutex mutex_;
  std::shared_ptr<Active> active_ GUARDED_BY(mutex_);
  std::atomic<bool> active_flag_{false};
  OnceEach refused_;  // refused brokers and the reasons
  OnceEach awaited_;  // TickReply::awaited
};

}  // namespace millrace::control
