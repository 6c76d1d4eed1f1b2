#include "broker/mirror/source/source.h"

#include <gtest/gtest.h>

#include "broker/mirror/source/source_test_support.h"

namespace millrace::mirror {
namespace {

TEST(SourceTest, connections_that_fall_silent_together_cost_one_timeout) {
  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler(clock, 1);
  io::sim::SimNetwork network(scheduler);
  const auto loop = scheduler.make_loop();
  FakeSource server(network, *loop);
  Context context;
  context.loop = loop.get();
  context.clock = &clock;
  const auto access = std::make_shared<SourceAccess>();
  access->transport.network = &network;
  access->transport.loop = loop.get();
  Source source(context);
  source.use(access);
  std::map<BrokerId, io::Endpoint> brokers;
  for (int32_t id = 0; id < 5; ++id) brokers[BrokerId{id}] = server.address;
  source.set_brokers(brokers);
  const protocol::MetadataRequest request;
  const auto count_failures = [&] {
    int failures = 0;
    for (const auto& broker : brokers) {
      auto call = source.call(broker.first, request);
      ENSURE(scheduler.run_until([&] { return call.await_ready(); }, std::chrono::minutes(1)));
      failures += call.await_resume() ? 0 : 1;
    }
    return failures;
  };

  for (int round = 0; round < 4; ++round) {
    EXPECT_EQ(count_failures(), 0);
    scheduler.run_for(std::chrono::seconds(5));
  }
  EXPECT_EQ(server.connections(), brokers.size());

  server.cut_cables();
  EXPECT_EQ(count_failures(), 1);
}

}  // namespace
}  // namespace millrace::mirror
