#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "tests/sim/cluster.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator_side.h"

#include "broker/rpc/admin_codec.h"
#include "broker/rpc/wire/admin.pb.h"
#include "operator/admin/client.h"
#include "operator/admin/cluster_codec.h"

namespace millrace::sim {
namespace {

namespace v1 = rpc::v1;
using control::ControllerAnswer;

constexpr BrokerId kOperator{-2};                           // its id on the network between brokers
constexpr std::chrono::milliseconds kNextBrokerAfter{100};  // as in operator/admin/grpc_cluster_admin.cc

template <class Answer>
using Awaited = std::shared_ptr<std::optional<Result<Answer>>>;
template <class Answer>
using Question = std::function<void(BrokerRun&, const std::function<void(Result<Answer>)>& settle)>;

class SimAdmin final : public admin::ClusterAdmin {
 public:
  SimAdmin(Cluster& cluster, admin::ClusterAdminOptions options) : cluster_(cluster), options_(std::move(options)) {}

  const std::vector<io::Endpoint>& addresses() const override { return options_.brokers; }
  std::vector<Result<admin::BrokerSelf>> ask_each() override {
    std::vector<Result<admin::BrokerSelf>> answers;
    for (const io::Endpoint& at : options_.brokers) {
      answers.push_back(exchange<admin::BrokerSelf>(node_of(at), [](BrokerRun& broker, const auto& settle) {
        v1::BrokerSelf reply;
        rpc::encode(broker.self(), reply);
        settle(admin::decode(reply));
      }));
    }
    return answers;
  }

  // The calls overlap, as those of the product's client do.
  Result<admin::ClusterState> describe() override {
    TRY_ASSIGN(const control::ControllerCall decoded, rpc::decode(v1::DescribeClusterRequest{}));
    std::vector<Awaited<ControllerAnswer>> calls;
    TimePoint next = cluster_.world().clock.now();
    for (;;) {
      const auto answered = std::find_if(calls.begin(), calls.end(), [](auto& call) { return *call && **call; });
      if (answered != calls.end()) {
        const Result<ControllerAnswer>& answer = (*answered)->value();
        v1::ClusterReport reply;
        rpc::encode(std::get<metadata::ClusterReport>(*answer), reply);
        return admin::decode(reply);
      }
      const bool is_waiting = std::any_of(calls.begin(), calls.end(), [](auto& call) { return !*call; });
      if (calls.size() < options_.brokers.size() && (!is_waiting || cluster_.world().clock.now() >= next)) {
        calls.push_back(send<ControllerAnswer>(node_of(options_.brokers[calls.size()]), asking(decoded)));
        next = cluster_.world().clock.now() + kNextBrokerAfter;
      } else if (is_waiting) {
        cluster_.step();
      } else {
        return (*calls.back())->error();
      }
    }
  }
  Result<admin::StopAnswer> may_stop(const admin::StopQuestion& question) override {
    v1::MayStopRequest request;
    admin::encode(question, request);
    return ask<metadata::MayStopReply, v1::MayStopReply>(request);
  }
  Result<bool> release_permit(BrokerId node, const std::string& holder) override {
    v1::ReleasePermitRequest request;
    request.set_node(node.value());
    request.set_holder(holder);
    return was_so(request);
  }
  Result<admin::Drained> drain_leadership(BrokerId node) override {
    v1::DrainLeadershipRequest request;
    request.set_node(node.value());
    return ask<metadata::DrainLeadershipReply, v1::DrainLeadershipReply>(request);
  }
  Status decommission(BrokerId node, int32_t moves_max) override {
    v1::DecommissionRequest request;
    request.set_node(node.value());
    request.set_moves_max(moves_max);
    return done(request);
  }
  Result<bool> cancel_decommission(BrokerId node) override {
    v1::CancelDecommissionRequest request;
    request.set_node(node.value());
    return was_so(request);
  }
  Result<admin::Moves> plan_decommission(BrokerId node) override {
    v1::PlanMovesRequest request;
    request.set_decommission(node.value());
    return ask<metadata::MovePlan, v1::MovesReply>(request);
  }
  Result<admin::Moves> plan_rebalance() override {
    v1::PlanMovesRequest request;
    request.set_rebalance(true);
    return ask<metadata::MovePlan, v1::MovesReply>(request);
  }
  Result<admin::Moves> rebalance(int32_t moves_max) override {
    v1::RebalanceRequest request;
    request.set_moves_max(moves_max);
    return ask<metadata::MovePlan, v1::MovesReply>(request);
  }
  Status unregister(BrokerId node) override {
    v1::UnregisterRequest request;
    request.set_node(node.value());
    return done(request);
  }

 private:
  template <class Answer, class Reply, class Request>
  auto ask(const Request& request) -> Result<decltype(admin::decode(std::declval<Reply>()))> {
    TRY_ASSIGN(const ControllerAnswer answer, call(request));
    Reply reply;
    rpc::encode(std::get<Answer>(answer), reply);
    return admin::decode(reply);
  }
  template <class Request>
  Result<bool> was_so(const Request& request) {
    TRY_ASSIGN(const ControllerAnswer answer, call(request));
    return std::get<control::WasSo>(answer).was_so;
  }
  template <class Request>
  Status done(const Request& request) {
    TRY_ASSIGN(const ControllerAnswer answer, call(request));
    ENSURE(std::holds_alternative<Unit>(answer));
    return ok();
  }

  template <class Request>
  Result<ControllerAnswer> call(const Request& request) {
    TRY_ASSIGN(const control::ControllerCall decoded, rpc::decode(request));
    Error last{Errc::connection_refused, "no broker"};
    for (const io::Endpoint& at : options_.brokers) {
      Result<ControllerAnswer> answer = exchange<ControllerAnswer>(node_of(at), asking(decoded));
      if (answer) return answer;
      last = answer.error();
      if (!admin::is_unreachable(last.code) && last.code != Errc::not_controller) break;
    }
    return last;
  }

  SimNode& node_of(const io::Endpoint& at) { return cluster_.node_at(at.port, kRpcPort); }

  Question<ControllerAnswer> asking(const control::ControllerCall& call) const {
    return [call, timeout = options_.attempt_timeout](BrokerRun& broker, const auto& settle) {
      broker.ask(call, timeout, settle);
    };
  }

  template <class Answer>
  Result<Answer> exchange(SimNode& node, Question<Answer> ask) {
    const Awaited<Answer> answer = send<Answer>(node, std::move(ask));
    while (!*answer) cluster_.step();
    return std::move(**answer);
  }

  // Lets `ask` call a broker over the simulated network.
  template <class Answer>
  Awaited<Answer> send(SimNode& node, Question<Answer> ask) {
    cluster_.faults().hang_when_called(node);
    auto answer = std::make_shared<std::optional<Result<Answer>>>();
    const std::function<void(Result<Answer>)> settle = [answer](Result<Answer> what) {
      if (!*answer) answer->emplace(std::move(what));
    };
    cluster_.world().links.send_call(
        kOperator, node.id(),
        [&node, ask = std::move(ask), settle] {
          if (!node.is_running()) return settle(Error{Errc::connection_refused, node.name()});
          if (!node.is_suspended()) ask(*node.run(), settle);
        },
        [settle] {
          settle(Error{Errc::connection_closed, "the network"});
        });
    cluster_.world().later(options_.attempt_timeout, [settle] { settle(Error{Errc::timed_out, "no answer"}); });
    return answer;
  }

  Cluster& cluster_;
  const admin::ClusterAdminOptions options_;
};

}  // namespace

Result<std::unique_ptr<admin::ClusterAdmin>> SimAdminConnector::connect(admin::ClusterAdminOptions options) {
  return std::unique_ptr<admin::ClusterAdmin>(std::make_unique<SimAdmin>(cluster_, std::move(options)));
}

}  // namespace millrace::sim
