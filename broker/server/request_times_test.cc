#include "broker/server/request_times.h"

#include "broker/server/server_test_support.h"

namespace millrace::server {
namespace {

using namespace std::chrono_literals;

class RequestTimesTest : public ServerTest {
 protected:
  using Seconds = std::vector<int64_t>;
  std::vector<SlowRequest> slowest() { return RequestTimes::slowest(server_->request_times(), clock_.now()); }
  static Seconds stages(const SlowRequest& slow) {
    Seconds all(kStages.size());
    for (size_t i = 0; i < all.size(); ++i)
      all[i] = std::chrono::round<std::chrono::seconds>(slow.trace.time_in(i)).count();
    return all;
  }
};
INSTANTIATE_TEST_SUITE_P(seeds, RequestTimesTest, testing::Range<uint64_t>(1, 6));

TEST_P(RequestTimesTest, each_delay_counts_in_its_own_stage) {
  start({}, 1);
  TestClient& client = connect();
  const std::string first = request(1, "wait");
  client.send(first.substr(0, 8));
  scheduler_.run_for(2s);
  client.send(first.substr(8) + request(2, "now"));
  scheduler_.run_for(3s);
  answer("wait");
  settle();
  ASSERT_EQ(slowest().size(), 2u);
  EXPECT_EQ(stages(slowest()[0]), (Seconds{2, 0, 3, 0, 0}));
  EXPECT_EQ(stages(slowest()[1]), (Seconds{0, 0, 0, 3, 0}));
  EXPECT_EQ(*slowest()[0].trace.client_id, "test");
  const DurationHistogram& waits = server_->request_times()[0]->histogram(0, static_cast<size_t>(Stage::wait));
  EXPECT_NEAR(static_cast<double>(waits.sum_ns()), 3e9, 2e8);
}

TEST_P(RequestTimesTest, a_client_that_reads_late_has_a_long_send_stage) {
  start();
  TestClient& client = connect();
  client.stop_reading();
  client.send(request(1, "big"));
  scheduler_.run_for(4s);
  client.go_on_reading();
  ASSERT_TRUE(until([&] { return !client.replies().empty(); }));
  EXPECT_GE(stages(slowest().at(0)).back(), 4);
}

TEST_P(RequestTimesTest, a_request_whose_client_gave_up_is_listed_for_some_minutes) {
  start();
  TestClient& client = connect();
  client.send(request(1, "wait"));
  scheduler_.run_for(30s);
  client.disconnect();
  scheduler_.run_for(3min);
  EXPECT_FALSE(slowest().at(0).is_complete);
  EXPECT_EQ(stages(slowest().at(0)), (Seconds{0, 0, 30, 0, 0}));
  scheduler_.run_for(3min);
  EXPECT_TRUE(slowest().empty());
}

TEST(RequestTimes, only_the_slowest_stay_and_a_long_poll_is_not_slow) {
  RequestTimes times(1);
  const auto record = [&](protocol::ApiKey api, Duration wait) {
    RequestTrace trace{.client_id = std::make_shared<const std::string>(), .api = api};
    trace.end(Stage::handle, TimePoint());
    trace.end(Stage::send, TimePoint(wait));
    times.record(trace, nullptr, true);
  };
  record(protocol::ApiKey::fetch, 30s);
  for (int i = 0; i < 100; ++i) record(protocol::ApiKey::produce, i * 37 % 100 * 1ms);
  const auto kept = RequestTimes::slowest(std::vector<const RequestTimes*>{&times}, TimePoint(1min));
  ASSERT_EQ(kept.size(), RequestTimes::kSlowestMax);
  EXPECT_EQ(kept.front().delay, 99ms);
  EXPECT_EQ(kept.back().delay, 80ms);
}

}  // namespace
}  // namespace millrace::server
