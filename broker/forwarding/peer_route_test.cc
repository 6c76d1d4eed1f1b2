#include "broker/forwarding/peer_route.h"

#include <array>
#include <deque>
#include <optional>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_event_loop.h"
#include "broker/protocol/messages/write_txn_markers.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::forwarding {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;
using namespace std::chrono_literals;

// The route of broker 1. The test takes its calls to broker 2 and answers them.
struct PeerRouteTest : testing::Test, control::ControllerChannel {
  void call(BrokerId to, control::ControllerCall call, Duration, control::ControllerDone done) override {
    EXPECT_EQ(to, BrokerId{2});
    EXPECT_TRUE(std::holds_alternative<control::BrokerRequest>(call));
    remote.push_back(std::move(done));
  }
  // Answers with the producers of the request, unless there is none.
  static void handle(server::RawRequest request) { server::run_typed<&PeerRouteTest::echo>(std::move(request)); }
  static void echo(server::Services&, server::RequestContext, WriteTxnMarkersRequest request,
                   server::Reply<WriteTxnMarkersResponse> reply) {
    if (request.markers.empty()) {
      unanswered.push_back(std::move(reply));
      return;
    }
    WriteTxnMarkersResponse response;
    for (const auto& marker : request.markers) response.markers.push_back({.producer_id = marker.producer_id});
    reply.send(response);
  }
  using Answer = std::shared_ptr<std::optional<Result<WriteTxnMarkersResponse>>>;
  Answer send(int to, std::optional<int64_t> producer = 7) {
    auto answer = std::make_shared<std::optional<Result<WriteTxnMarkersResponse>>>();
    WriteTxnMarkersRequest request;
    if (producer) request.markers.push_back({.producer_id = *producer});
    peers.send(BrokerId{to}, request, 2, 1s, [answer](Result<WriteTxnMarkersResponse> got) {
      EXPECT_FALSE(answer->has_value()) << "answered twice";
      *answer = std::move(got);
    });
    scheduler.run_for(0s);
    return answer;
  }
  void TearDown() override {
    for (auto& reply : unanswered) reply.send({});
    unanswered.clear();
  }

  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler{clock, 3};
  std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  std::deque<control::ControllerDone> remote;
  static inline std::deque<server::Reply<WriteTxnMarkersResponse>> unanswered;
  PeerRoute route{BrokerId{1}, *loop, *this};
  server::PeerRequests peers{route};
  const std::array<server::Handler, 1> rows{server::Handler{
      .api = protocol::ApiKey::write_txn_markers, .version_min = 1, .version_max = 2, .run = &PeerRouteTest::handle}};
  server::ForwardedRequests handlers{server::Services{.handlers = rows, .clock = &clock}, *loop,
                                     server::ForwardedRequests::Origin::brokers};
};

TEST_F(PeerRouteTest, a_request_to_this_broker_reaches_its_handlers_once_it_serves) {
  EXPECT_EQ((*send(1))->error().code, Errc::connection_refused);
  route.open(handlers);
  const Answer answer = send(1);
  ASSERT_TRUE(*answer && **answer);
  EXPECT_EQ((**answer)->markers.at(0).producer_id, 7);
  EXPECT_TRUE(remote.empty());
  EXPECT_EQ(loop->timers(), 0u) << "its timeout is over, too";
}

TEST_F(PeerRouteTest, a_handler_that_does_not_answer_in_time_is_not_waited_for) {
  route.open(handlers);
  const Answer answer = send(1, std::nullopt);
  EXPECT_FALSE(*answer);
  scheduler.run_for(1s);
  ASSERT_TRUE(*answer);
  EXPECT_EQ((*answer)->error().code, Errc::timed_out);
  TearDown();
  scheduler.run_for(1s);  // the late reply changes nothing
}

TEST_F(PeerRouteTest, another_brokers_request_travels_as_a_call_and_comes_back) {
  route.open(handlers);
  const Answer answer = send(2);
  ASSERT_EQ(remote.size(), 1u);
  remote[0](control::ControllerAnswer(control::ForwardedReply{Bytes::copy_of(std::string_view("\0\0\0\0\0\1\0", 7))}));
  ASSERT_TRUE(*answer && **answer);
  EXPECT_TRUE((**answer)->markers.empty());
}

}  // namespace
}  // namespace millrace::forwarding
