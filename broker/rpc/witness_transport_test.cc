#include "broker/rpc/witness_transport.h"

#include <future>

#include <gtest/gtest.h>

#include "broker/io/posix/real_clock.h"
#include "broker/rpc/rpc_server.h"

namespace millrace::rpc {
namespace {

// Broker 1 asks broker 2. One transport serves as both ends.
class WitnessTransportTest : public ::testing::Test {
 protected:
  using Testimony = control::Testimony;

  static Identity broker(int id) {
    const Uuid uuid = Uuid::from_random(5, static_cast<uint64_t>(id));
    return {.cluster_id = "c", .node = BrokerId{id}, .directory_id = uuid, .incarnation = uuid};
  }
  void listen(const std::string& method) {
    server_ = RpcServer::open(loops_, {.at = {"127.0.0.1", 0}, .self = broker(2), .streams = {{method, &transport_}}})
                  .value();
  }
  // The witness answers with the testimony that has the number of the epoch.
  Testimony ask(Testimony wanted, Duration timeout = std::chrono::minutes(1)) {
    const auto answer = std::make_shared<std::promise<Testimony>>();
    transport_.ask(BrokerId{2}, {.id = BrokerId{3}, .epoch = static_cast<int64_t>(wanted)}, timeout,
                   [answer](Testimony testimony) { answer->set_value(testimony); });
    return answer->get_future().get();
  }
  void TearDown() override {
    loop_->post([this] { transport_.stop(); });
    server_->stop(Duration::zero());
    loop_->stop();
  }

  io::posix::RealClock clock_;
  RpcLoops loops_;
  std::unique_ptr<QueueEventLoop> loop_ = loops_.start("quorum", clock_).value();
  Channels channels_{
      {.self = broker(1), .address_of = [this](BrokerId) -> Result<io::Endpoint> { return server_->at(); }}};
  GrpcWitnessTransport transport_{channels_, *loop_,
                                  [](metadata::BrokerGone suspect, const control::TestimonyDone& done) {
                                    EXPECT_EQ(suspect.id, BrokerId{3});
                                    const auto wanted = static_cast<Testimony>(suspect.epoch);
                                    if (wanted != Testimony::no_answer) done(wanted);
                                  }};
  std::unique_ptr<RpcServer> server_;
};

TEST_F(WitnessTransportTest, each_testimony_arrives_and_a_silent_witness_times_out) {
  listen(GrpcWitnessTransport::kMethod);
  for (const Testimony each : {Testimony::refused, Testimony::accepted, Testimony::unknown}) EXPECT_EQ(ask(each), each);
  EXPECT_EQ(ask(Testimony::no_answer, std::chrono::milliseconds(20)), Testimony::no_answer);
}

TEST_F(WitnessTransportTest, a_broker_of_an_older_release_answers_but_confirms_nothing) {
  listen("/millrace.rpc.v1.Raft/Send");
  EXPECT_EQ(ask(Testimony::refused), Testimony::unknown);
}

}  // namespace
}  // namespace millrace::rpc
