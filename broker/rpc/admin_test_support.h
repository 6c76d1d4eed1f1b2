#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/io/posix/real_clock.h"
#include "broker/rpc/admin_service.h"
#include "broker/rpc/rpc_server.h"

namespace millrace::rpc {

// A broker that serves ClusterAdmin on 127.0.0.1, with a controller played by the test. Thread-safe.
class PlayedBroker final : public AdminBackend {
 public:
  explicit PlayedBroker(int node = 1, const std::string& cluster = "c", VersionRange versions = kProtocolVersions)
      : identity_{.versions = versions,
                  .cluster_id = cluster,
                  .node = BrokerId{node},
                  .incarnation = Uuid::from_random(2, static_cast<uint64_t>(node))},
        service_(make_admin_service(identity_, {}, *this)) {
    auto server = RpcServer::open(
        loops_, {.at = {"127.0.0.1", 0}, .self = identity_, .unary_loop = loop_.get(), .services = {service_.get()}});
    ENSURE(server.has_value());
    server_ = std::move(*server);
    known_.id = identity_.node;
    known_.cluster_id = cluster;
    seen_.cluster_id = cluster;
  }
  ~PlayedBroker() override { stop(); }

  const io::Endpoint& at() const { return server_->at(); }
  void stop() { server_->stop(Duration::zero()); }

  // Sets the answer for calls to the controller. Without a value they wait for answer_waiting().
  void answer(std::optional<Result<control::ControllerAnswer>> with) {
    MutexLock lock(mutex_);
    answer_ = std::move(with);
  }
  void know(BrokerSelf self) {
    MutexLock lock(mutex_);
    known_ = std::move(self);
  }
  void have_seen(metadata::ClusterReport report) {
    MutexLock lock(mutex_);
    seen_ = std::move(report);
  }

  std::vector<control::ControllerCall> calls() const {
    MutexLock lock(mutex_);
    return calls_;
  }
  std::vector<Duration> timeouts() const {
    MutexLock lock(mutex_);
    return timeouts_;
  }
  // Returns once `count` calls are waiting.
  void wait_for_waiting(size_t count) {
    MutexLock lock(mutex_);
    while (waiting_.size() < count) changed_.wait(mutex_);
  }
  std::vector<control::ControllerDone> take_waiting() {
    MutexLock lock(mutex_);
    return std::exchange(waiting_, {});
  }

  BrokerSelf self() const override {
    MutexLock lock(mutex_);
    return known_;
  }
  metadata::ClusterReport last_seen() const override {
    MutexLock lock(mutex_);
    return seen_;
  }
  void ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) override {
    std::optional<Result<control::ControllerAnswer>> answer;
    {
      MutexLock lock(mutex_);
      calls_.push_back(std::move(call));
      timeouts_.push_back(timeout);
      answer = answer_;
      if (!answer) waiting_.push_back(std::move(done));
      changed_.notify_all();
    }
    if (answer) done(*std::move(answer));
  }

 private:
  const Identity identity_;
  mutable Mutex mutex_;
  Condition changed_;
  BrokerSelf known_ GUARDED_BY(mutex_);
  metadata::ClusterReport seen_ GUARDED_BY(mutex_);
  std::optional<Result<control::ControllerAnswer>> answer_ GUARDED_BY(mutex_);
  std::vector<control::ControllerCall> calls_ GUARDED_BY(mutex_);
  std::vector<Duration> timeouts_ GUARDED_BY(mutex_);
  std::vector<control::ControllerDone> waiting_ GUARDED_BY(mutex_);
  io::posix::RealClock clock_;
  RpcLoops loops_;
  std::unique_ptr<QueueEventLoop> loop_ = loops_.start("rpc", clock_).value();
  std::unique_ptr<UnaryService> service_;
  std::unique_ptr<RpcServer> server_;
};

}  // namespace millrace::rpc
