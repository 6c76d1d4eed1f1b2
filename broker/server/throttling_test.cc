#include "broker/server/controller_route.h"
#include "broker/server/server_test_support.h"

namespace millrace::server {
namespace {

using namespace std::chrono_literals;
using protocol::ApiKey;

class ThrottlingTest : public ServerTest, public ControllerRoute {
 protected:
  void limit(QuotaKind limited, double value) {
    server_->quotas()->set([=](QuotaKind kind, auto...) {
      return kind == limited ? std::optional(QuotaLimit{.value = value, .by_client = true}) : std::nullopt;
    });
  }
  // A Produce request of `size` bytes.
  static std::string produce(std::string text, size_t size) {
    text.resize(size - 14);
    return request(1, text, 0, 0);
  }
  void start_producing() {
    api_ = ApiKey::produce;
    start();
  }
  void overdraw_time() { server_->quotas()->of_client("ANONYMOUS", "test")->request_time->take(1000); }
  Duration time_until_handled(size_t count) {
    const TimePoint begun = clock_.now();
    EXPECT_TRUE(until([&] { return handled_.size() >= count; }));
    return std::chrono::round<std::chrono::seconds>(clock_.now() - begun);
  }
  // The controller's reply has a throttle time of 300 ms.
  void forward(Bytes, const RequestContext&, Done done) override {
    done(Bytes::copy_of(big_endian(1) + big_endian(300)));
  }
};
INSTANTIATE_TEST_SUITE_P(seeds, ThrottlingTest, testing::Range<uint64_t>(1, 6));

TEST_P(ThrottlingTest, a_producer_pauses_although_its_request_still_waits_or_has_no_response) {
  start_producing();
  limit(QuotaKind::produced_bytes, 100);
  connect().send(produce("wait", 1300) + produce("none", 200) + produce("now", 20));
  EXPECT_EQ(time_until_handled(1), 0s);
  EXPECT_EQ(time_until_handled(2), 3s);
  EXPECT_EQ(time_until_handled(3), 2s);
}

TEST_P(ThrottlingTest, a_long_pause_neither_counts_as_idle_nor_hides_that_the_client_has_gone) {
  api_ = ApiKey::produce;
  start({.idle_max = 7s});
  limit(QuotaKind::produced_bytes, 1);
  TestClient& client = connect();
  client.send(produce("now", 3000));
  scheduler_.run_for(20s);
  EXPECT_FALSE(client.is_closed());
  client.disconnect();
  scheduler_.run_for(11s);
  EXPECT_EQ(server_->metrics().connections.value(), 0);
}

TEST_P(ThrottlingTest, an_open_connection_follows_new_and_removed_quotas) {
  start_producing();
  TestClient& client = connect();
  client.send(produce("now", 1300));
  time_until_handled(1);
  limit(QuotaKind::produced_bytes, 100);
  client.send(produce("now", 1300) + produce("now", 20));
  EXPECT_EQ(time_until_handled(3), 3s);
  settle();
  server_->quotas()->set(nullptr);
  client.send(produce("now", 1300) + produce("now", 20));
  EXPECT_EQ(time_until_handled(5), 0s);
}

TEST_P(ThrottlingTest, request_time_does_not_limit_a_producer_without_acks) {
  start_producing();
  limit(QuotaKind::request_time, 1);
  overdraw_time();
  const auto with_acks = [](int acks) { return produce(big_endian16(-1) + big_endian16(acks), 30); };
  connect().send(with_acks(0) + with_acks(1) + with_acks(1));
  EXPECT_EQ(time_until_handled(2), 0s);
  EXPECT_EQ(time_until_handled(3), 1s);
}

TEST_P(ThrottlingTest, a_muted_connection_keeps_no_memory_for_half_a_request) {
  start();
  TestClient& client = connect();
  const std::string second = request(2, "now, in two parts");
  client.send(request(1, "wait") + second.substr(0, 10));
  settle();
  waiting_.extract("wait").mapped()->send({"throttled"}, 1min);
  settle();
  client.send(second.substr(10) + request(3, "now"));
  settle();
  EXPECT_EQ(server_->request_bytes(), 0);
  EXPECT_EQ(handled_.size(), 2u);
}

TEST_P(ThrottlingTest, a_forwarded_request_gets_the_longer_pause_of_controller_and_broker) {
  api_ = ApiKey::create_partitions;
  services_.route = this;
  start();
  handlers_.front().on_controller = true;
  TestClient& client = connect();
  const auto call = [&] {
    const size_t before = client.replies().size();
    client.send(request(1, "", 0, static_cast<int>(api_)));
    return until([&] { return client.replies().size() > before; }) ? client.replies().back() : "";
  };
  const TimePoint begun = clock_.now();
  EXPECT_EQ(call(), "1:" + big_endian(300));
  limit(QuotaKind::request_time, 1);
  overdraw_time();
  EXPECT_EQ(call(), "1:" + big_endian(1000));
  EXPECT_GE(clock_.now() - begun, 300ms);
}

TEST_P(ThrottlingTest, a_connection_beyond_the_rate_of_its_address_is_held_and_then_closed) {
  start({.quota_window = {.samples = 2}});
  limit(QuotaKind::connections, 1);
  connect();
  connect();
  scheduler_.run_for(100ms);
  TestClient& refused = connect();
  refused.send(request(1, "now"));
  scheduler_.run_for(300ms);
  EXPECT_FALSE(refused.is_closed());
  scheduler_.run_for(1s);
  EXPECT_TRUE(refused.is_closed());
  EXPECT_TRUE(handled_.empty());
  connect().send(request(1, "now"));
  EXPECT_EQ(time_until_handled(1), 0s);
}

TEST_P(ThrottlingTest, connections_wait_for_the_brokers_rate_unless_the_wait_is_too_long) {
  start({.quota_window = {.samples = 2}});
  server_->limit_connections({.connection_rate_max = 1});
  for (int i = 0; i < 8; ++i) connect().send(request(1, "now"));
  EXPECT_EQ(time_until_handled(6), 5s);
  EXPECT_EQ(closed(CloseReason::limit), 2u);
  server_->limit_connections({});
  for (int i = 0; i < 8; ++i) connect().send(request(1, "now"));
  EXPECT_EQ(time_until_handled(14), 0s);
}

TEST_P(ThrottlingTest, new_connections_use_only_as_many_threads_as_are_configured) {
  start();
  for (const int32_t threads : {1, 9}) {
    server_->limit_connections({.reactors = threads});
    for (int i = 0; i < 3; ++i) connect().send(request(1, "now"));
    settle();
    const std::array second{server_->request_times()[1]};
    EXPECT_EQ(RequestTimes::slowest(second, clock_.now()).size(), threads == 1 ? 0u : 3u);
  }
}

TEST_P(ThrottlingTest, an_override_replaces_the_limit_for_its_address) {
  ConnectionLimits limits(clock_, {.connections_per_ip_max = 0, .connections_by_address = {{"::1", 1}}});
  EXPECT_NE(limits.add("127.0.0.1").refusal, "");
  EXPECT_EQ(limits.add("::1").refusal, "");
  EXPECT_NE(limits.add("::1").refusal, "");
}

}  // namespace
}  // namespace millrace::server
