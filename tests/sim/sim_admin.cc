#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "tests/sim/cluster.h"
#include "tests/sim/faults/faults.h"
#include "tests/sim/operator_side.h"

#include "broker/kafka_client/client.h"
#include "broker/rpc/wire/admin.pb.h"
#include "broker/rpc/wire/admin_codec.h"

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

  std::vector<Result<rpc::BrokerSelf>> ask_each() override {
    std::vector<Result<rpc::BrokerSelf>> answers;
    for (const io::Endpoint& at : options_.brokers) {
      answers.push_back(
          exchange<rpc::BrokerSelf>(node_of(at), [](BrokerRun& broker, const auto& settle) { settle(broker.self()); }));
    }
    return answers;
  }

  // The calls overlap, as those of the product's client do.
  Result<metadata::ClusterReport> describe() override {
    std::vector<Awaited<ControllerAnswer>> calls;
    TimePoint next = cluster_.world().clock.now();
    for (;;) {
      const auto answered = std::find_if(calls.begin(), calls.end(), [](auto& call) { return *call && **call; });
      if (answered != calls.end()) {
        const Result<ControllerAnswer>& answer = (*answered)->value();
        return std::get<metadata::ClusterReport>(*answer);
      }
      const bool is_waiting = std::any_of(calls.begin(), calls.end(), [](auto& call) { return !*call; });
      if (calls.size() < options_.brokers.size() && (!is_waiting || cluster_.world().clock.now() >= next)) {
        calls.push_back(
            send<ControllerAnswer>(node_of(options_.brokers[calls.size()]), asking(metadata::DescribeCluster{})));
        next = cluster_.world().clock.now() + kNextBrokerAfter;
      } else if (is_waiting) {
        cluster_.step();
      } else {
        return (*calls.back())->error();
      }
    }
  }
  Result<metadata::MayStopReply> may_stop(const metadata::MayStop& question) override {
    return ask<metadata::MayStopReply, v1::MayStopRequest>(question);
  }
  Result<bool> release_permit(BrokerId node, const std::string& holder) override {
    return was_so(ask<control::WasSo, v1::ReleasePermitRequest>(metadata::ReleasePermit{node, holder}));
  }
  Status decommission(BrokerId node, int32_t moves_max) override {
    return ask<Unit, v1::DecommissionRequest>(metadata::Decommission{node, moves_max});
  }
  Result<bool> cancel_decommission(BrokerId node) override {
    return was_so(ask<control::WasSo, v1::CancelDecommissionRequest>(metadata::CancelDecommission{node}));
  }
  Result<metadata::MovePlan> plan_rebalance() override {
    return ask<metadata::MovePlan, v1::PlanMovesRequest>(metadata::PlanMoves{});
  }
  Result<metadata::MovePlan> rebalance(int32_t moves_max) override {
    return ask<metadata::MovePlan, v1::RebalanceRequest>(metadata::Rebalance{moves_max});
  }
  Result<metadata::BalancePreview> preview_balance(const metadata::PreviewBalance& request) override {
    return ask<metadata::BalancePreview, v1::PreviewBalanceRequest>(request);
  }
  Status unregister(BrokerId node) override {
    return ask<Unit, v1::UnregisterRequest>(metadata::UnregisterBroker{node});
  }

 private:
  // The command passes through the codec, which checks it and fills in defaults as it does in a real broker.
  template <class Answer, class Request, class Command>
  Result<Answer> ask(const Command& command) {
    Request request;
    rpc::encode(command, request);
    TRY_ASSIGN(const Command decoded, rpc::decode(request));
    TRY_ASSIGN(const ControllerAnswer answer, call(decoded));
    return std::get<Answer>(answer);
  }
  static Result<bool> was_so(const Result<control::WasSo>& answer) {
    if (!answer) return answer.error();
    return answer->was_so;
  }

  Result<ControllerAnswer> call(const control::ControllerCall& decoded) {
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
