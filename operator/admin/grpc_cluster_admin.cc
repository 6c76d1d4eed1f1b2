#include "operator/admin/grpc_cluster_admin.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <functional>
#include <utility>

#include "broker/base/mutex.h"
#include "broker/rpc/wire/admin.grpc.pb.h"
#include "broker/rpc/wire/admin_codec.h"
#include "broker/rpc/wire/grpc_runtime.h"
#include "operator/admin/grpc_attempt.h"

namespace millrace::admin {
namespace {

namespace v1 = rpc::v1;
using std::chrono::milliseconds;
using Stub = v1::ClusterAdmin::Stub;
template <class Request, class Reply>
using Method = grpc::Status (Stub::*)(grpc::ClientContext*, const Request&, Reply*);

struct Broker {
  io::Endpoint at;
  std::unique_ptr<Stub> stub;
};

Failure not_asked() {
  return {Failure::Kind::unreachable, {Errc::timed_out, "the time ran out before this broker was asked"}};
}

class GrpcClusterAdmin final : public ClusterAdmin {
 public:
  explicit GrpcClusterAdmin(ClusterAdminOptions options)
      : options_(std::move(options)), cluster_id_(options_.cluster_id) {
    for (const io::Endpoint& at : options_.brokers) {
      brokers_.push_back({at, v1::ClusterAdmin::NewStub(channel_to(at, options_.keys.get()))});
    }
  }

  Result<metadata::ClusterReport> describe() override;
  std::vector<Result<rpc::BrokerSelf>> ask_each() override;

  Result<metadata::MayStopReply> may_stop(const metadata::MayStop& question) override {
    TRY_ASSIGN(const auto reply, ask(&Stub::MayStop, question));
    return rpc::decode(reply);
  }
  Result<bool> release_permit(BrokerId node, const std::string& holder) override {
    TRY_ASSIGN(const auto reply, ask(&Stub::ReleasePermit, metadata::ReleasePermit{node, holder}));
    return reply.was_held();
  }
  Status decommission(BrokerId node, int32_t moves_max) override {
    TRY(ask(&Stub::Decommission, metadata::Decommission{node, moves_max}));
    return ok();
  }
  Result<bool> cancel_decommission(BrokerId node) override {
    TRY_ASSIGN(const auto reply, ask(&Stub::CancelDecommission, metadata::CancelDecommission{node}));
    return reply.was_decommissioned();
  }
  Result<metadata::MovePlan> plan_rebalance() override {
    TRY_ASSIGN(const auto reply, ask(&Stub::PlanMoves, metadata::PlanMoves{}));
    return rpc::decode(reply);
  }
  Result<metadata::MovePlan> rebalance(int32_t moves_max) override {
    TRY_ASSIGN(const auto reply, ask(&Stub::Rebalance, metadata::Rebalance{moves_max}));
    return rpc::decode(reply);
  }
  Result<metadata::BalancePreview> preview_balance(const metadata::PreviewBalance& wanted) override {
    TRY_ASSIGN(const auto reply, ask(&Stub::PreviewBalance, wanted));
    return rpc::decode(reply);
  }
  Status unregister(BrokerId node) override {
    Failures before;
    const auto reply = ask(&Stub::Unregister, metadata::UnregisterBroker{node}, &before);
    if (reply) return ok();
    // An earlier address may have unregistered the broker although its reply was lost. The next address then does not
    // know the broker any more.
    if (reply.error().code == Errc::broker_not_registered && before.may_have_happened()) return ok();
    return reply.error();
  }

 private:
  std::string cluster_id() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return cluster_id_;
  }
  // Keeps the first cluster id that a broker reports, and returns the one kept.
  std::string learn(const std::string& cluster_id) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (cluster_id_.empty()) cluster_id_ = cluster_id;
    return cluster_id_;
  }

  Status ask_for_cluster_id(Deadline deadline) {
    if (!cluster_id().empty()) return ok();
    Failures unknown;
    TRY_ASSIGN(const auto self,
               walk<v1::BrokerSelf>(&Stub::DescribeBroker, v1::DescribeBrokerRequest{}, deadline, unknown));
    learn(self.cluster_id());
    return ok();
  }

  // Asks the addresses in turn until one serves the call.
  template <class Reply, class Request, class Command>
  Result<Reply> ask(Method<Request, Reply> method, const Command& command, Failures* failures = nullptr) {
    Request request;
    rpc::encode(command, request);
    const Deadline deadline = deadline_in(options_.timeout);
    TRY(ask_for_cluster_id(deadline));
    Failures own;
    return walk<Reply>(method, request, deadline, failures == nullptr ? own : *failures);
  }

  template <class Reply, class Request>
  Result<Reply> walk(Method<Request, Reply> method, const Request& request, Deadline deadline, Failures& failures) {
    const size_t first = first_.load(std::memory_order_relaxed);
    for (size_t i = 0; i < brokers_.size(); ++i) {
      const size_t at = (first + i) % brokers_.size();
      const Broker& broker = brokers_[at];
      if (!has_time_left(deadline)) {
        failures.add(broker.at, not_asked());
        continue;
      }
      Attempt attempt(cluster_id(), gpr_time_min(deadline, deadline_in(options_.attempt_timeout)));
      Reply reply;
      const grpc::Status status = ((*broker.stub).*method)(attempt.context(), request, &reply);
      const std::optional<Failure> failure = attempt.failure(status, broker.at);
      if (failure && failure->kind != Failure::Kind::refusal) {
        failures.add(broker.at, *failure);
        continue;
      }
      first_.store(at, std::memory_order_relaxed);
      if (failure) return failure->why;
      return reply;
    }
    return failures.error();
  }

  const ClusterAdminOptions options_;
  std::vector<Broker> brokers_;   // in the order of the options
  std::atomic<size_t> first_{0};  // index in `brokers_` of the address to ask first
  mutable Mutex mutex_;           // a leaf
  std::string cluster_id_ GUARDED_BY(mutex_);
};

// ---- calls to several brokers at once

// A broker that hangs delays the answer by this time, and not by a whole attempt.
constexpr milliseconds kNextBrokerAfter{100};

// Calls of one method that overlap. The destructor cancels those that are left, and waits for them.
template <class Request, class Reply>
class OverlappingCalls {
 public:
  struct Call {
    Call(size_t broker, const std::string& cluster_id, Deadline deadline) : at(broker), attempt(cluster_id, deadline) {}
    const size_t at;
    Attempt attempt;
    Request request;
    Reply reply;
    grpc::Status status;
  };

  ~OverlappingCalls() {
    for (Call& call : calls_) call.attempt.context()->TryCancel();
    while (open_ > 0) next(kNextBrokerAfter);
  }
  const std::deque<Call>& begun() const { return calls_; }
  bool is_waiting() const { return open_ > 0; }

  // The caller must start the call, with ending_of() as its callback.
  Call& add(size_t at, const std::string& cluster_id, Deadline deadline) {
    ++open_;
    return calls_.emplace_back(at, cluster_id, deadline);
  }
  std::function<void(grpc::Status)> ending_of(Call& call) {
    return [this, &call](const grpc::Status& status) {
      MutexLock lock(mutex_);
      call.status = status;
      ended_.push_back(&call);
      has_ended_.notify_all();
    };
  }
  // A call that has ended; null if none does in this time.
  const Call* next(milliseconds patience) {
    MutexLock lock(mutex_);
    if (ended_.empty()) has_ended_.wait_for(mutex_, patience);
    if (ended_.empty()) return nullptr;
    const Call* const call = ended_.front();
    ended_.pop_front();
    --open_;
    return call;
  }

 private:
  std::deque<Call> calls_;
  size_t open_ = 0;  // calls that next() has not returned
  Mutex mutex_;      // a leaf
  Condition has_ended_;
  std::deque<const Call*> ended_ GUARDED_BY(mutex_);
};

Result<metadata::ClusterReport> GrpcClusterAdmin::describe() {
  const Deadline deadline = deadline_in(options_.timeout);
  TRY(ask_for_cluster_id(deadline));
  const size_t first = first_.load(std::memory_order_relaxed);
  const auto place = [&](size_t turn) { return (first + turn) % brokers_.size(); };
  std::optional<Result<metadata::ClusterReport>> last_view;  // of the first broker without a controller
  Failures failures;
  OverlappingCalls<v1::DescribeClusterRequest, v1::ClusterReport> calls;
  for (;;) {
    if (calls.begun().size() < brokers_.size() && has_time_left(deadline)) {
      const size_t at = place(calls.begun().size());
      auto& call = calls.add(at, cluster_id(), gpr_time_min(deadline, deadline_in(options_.attempt_timeout)));
      brokers_[at].stub->async()->DescribeCluster(call.attempt.context(), &call.request, &call.reply,
                                                  calls.ending_of(call));
    }
    if (!calls.is_waiting()) break;
    const auto* const call = calls.next(kNextBrokerAfter);
    if (call == nullptr) continue;
    const std::optional<Failure> failure = call->attempt.failure(call->status, brokers_[call->at].at);
    if (failure && failure->kind != Failure::Kind::refusal) {
      failures.add(brokers_[call->at].at, *failure);
    } else if (!failure && !call->reply.no_controller().empty()) {
      if (!last_view) last_view.emplace(rpc::decode(call->reply));
    } else {
      first_.store(call->at, std::memory_order_relaxed);
      if (failure) return failure->why;
      return rpc::decode(call->reply);
    }
  }
  if (last_view) return *std::move(last_view);
  for (size_t turn = calls.begun().size(); turn < brokers_.size(); ++turn)
    failures.add(brokers_[place(turn)].at, not_asked());
  return failures.error();
}

std::vector<Result<rpc::BrokerSelf>> GrpcClusterAdmin::ask_each() {
  const std::string known = cluster_id();
  const Deadline deadline = deadline_in(std::min(options_.timeout, options_.attempt_timeout));
  OverlappingCalls<v1::DescribeBrokerRequest, v1::BrokerSelf> calls;
  for (size_t i = 0; i < brokers_.size(); ++i) {
    auto& call = calls.add(i, known, deadline);
    brokers_[i].stub->async()->DescribeBroker(call.attempt.context(), &call.request, &call.reply,
                                              calls.ending_of(call));
  }
  while (calls.is_waiting()) calls.next(kNextBrokerAfter);
  const auto answer_of = [&](const auto& call) -> Result<rpc::BrokerSelf> {
    if (const auto failure = call.attempt.failure(call.status, brokers_[call.at].at)) {
      return Error{told_as(failure->why.code), failure->why.context};
    }
    TRY_ASSIGN(rpc::BrokerSelf self, rpc::decode(call.reply));
    const std::string cluster = learn(self.cluster_id);
    if (cluster == self.cluster_id) return self;
    return Error{Errc::cluster_mismatch, "broker " + std::to_string(self.id.value()) + " belongs to cluster " +
                                             self.cluster_id + ", but other brokers belong to cluster " + cluster};
  };
  std::vector<Result<rpc::BrokerSelf>> answers;
  for (const auto& call : calls.begun()) {
    Result<rpc::BrokerSelf>& answer = answers.emplace_back(answer_of(call));
    if (!answer) answer.error().context.insert(0, brokers_[call.at].at.to_string() + ": ");
  }
  return answers;
}

}  // namespace

Result<std::unique_ptr<ClusterAdmin>> GrpcClusterAdminConnector::connect(ClusterAdminOptions options) {
  if (options.brokers.empty()) return Error{Errc::invalid_argument, "no broker address given"};
  for (const io::Endpoint& at : options.brokers) {
    if (at.host.empty() || at.port == 0) return Error{Errc::invalid_argument, at.to_string() + " is not HOST:PORT"};
  }
  if (options.timeout <= milliseconds(0) || options.attempt_timeout <= milliseconds(0)) {
    return Error{Errc::invalid_argument, "the timeout must be positive"};
  }
  rpc::prepare_grpc();
  return std::unique_ptr<ClusterAdmin>(std::make_unique<GrpcClusterAdmin>(std::move(options)));
}

}  // namespace millrace::admin
