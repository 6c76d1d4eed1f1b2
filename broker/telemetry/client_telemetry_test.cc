#include "broker/telemetry/client_telemetry.h"

#include <thread>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_random.h"
#include "broker/protocol/compression.h"
#include "broker/telemetry/otlp_test_support.h"

namespace millrace::telemetry {
namespace {

using namespace std::chrono_literals;
using protocol::Codec;
using protocol::ErrorCode;

struct TelemetryTest : testing::Test {
  struct Client {
    Sender sender;
    Demand demand;
  };

  io::sim::SimClock clock;
  io::sim::SimRandom random{1};
  metadata::ImageStore images;
  ConfigValues properties;
  metadata::BrokerConfigView broker{.static_values = &properties};
  ClientTelemetry telemetry{clock, random, images, broker};

  TelemetryTest() { subscribe({{{"metrics", "a"}, {"interval.ms", "30000"}}}); }

  void subscribe(std::initializer_list<ConfigValues> all) {
    auto subscriptions = std::make_shared<metadata::MetricSubscriptions>();
    for (const ConfigValues& one : all) subscriptions->put(std::to_string(subscriptions->size()), one);
    auto image = std::make_shared<metadata::ClusterImage>();
    if (!subscriptions->empty()) image->metric_subscriptions = subscriptions;
    images.publish(image);
  }
  Client start(Sender sender = {}) {
    const ClientTelemetry::Instructions instructions = telemetry.instruct(sender);
    EXPECT_EQ(instructions.error, ErrorCode::none);
    sender.instance = instructions.instance;
    return {sender, instructions.demand};
  }
  ErrorCode push(const Client& client, std::string_view metrics, Codec codec = Codec::none, bool is_last = false) {
    return telemetry.receive(client.sender, {client.demand.id, is_last, static_cast<int8_t>(codec), as_bytes(metrics)});
  }
  size_t series() {
    size_t count = 0;
    for (const auto& report : telemetry.reports()) count += report->values.size();
    return count;
  }
};

TEST_F(TelemetryTest, a_client_gets_the_metrics_of_all_matching_subscriptions_at_the_shortest_interval) {
  subscribe({{{"metrics", "a.b,c"}, {"interval.ms", "500"}, {"match", "client_id=shop-.*"}},
             {{"metrics", "a"}, {"interval.ms", "900"}, {"match", "client_id=shop-1,client_source_port=7"}},
             {{"metrics", "*"}, {"interval.ms", "600000"}, {"match", "client_software_name=all"}}});
  using Texts = std::vector<std::string>;
  const Demand both = start({.client_id = "shop-1", .port = 7}).demand;
  EXPECT_EQ(both.prefixes, (Texts{"a", "c"}));
  EXPECT_EQ(both.interval_ms, 500);
  EXPECT_TRUE(both.covers("a.z"));
  EXPECT_FALSE(both.covers("b"));
  EXPECT_EQ(start({.client_id = "shop-1"}).demand.prefixes, (Texts{"a.b", "c"}));
  EXPECT_EQ(start({.client_id = "shop-1", .software_name = "all"}).demand.prefixes, Texts{"*"});
  EXPECT_EQ(start({.software_name = "all"}).demand.interval_ms, 300'000);
  EXPECT_EQ(start({.client_id = "my-shop-1"}).demand.prefixes, Texts{});
  for (const char* bad : {"client_id", "client_id=", "user=a", "client_id=a=b", "client_id=("}) {
    EXPECT_FALSE(Selectors::parse(bad)) << bad;
  }
}

TEST_F(TelemetryTest, early_requests_are_throttled_except_for_the_first_and_the_last_push) {
  const Client client = start();
  EXPECT_EQ(telemetry.instruct(client.sender).error, ErrorCode::throttling_quota_exceeded);
  EXPECT_EQ(push(client, otlp::gauges(3)), ErrorCode::none);
  clock.advance(20s);
  EXPECT_EQ(push(client, ""), ErrorCode::throttling_quota_exceeded);
  clock.advance(10s);
  EXPECT_EQ(push(client, otlp::gauges(1)), ErrorCode::none);
  EXPECT_EQ(push(client, "", Codec{9}, true), ErrorCode::unsupported_compression_type) << "which does not end it";
  EXPECT_EQ(push(client, otlp::gauges(2), Codec::none, true), ErrorCode::none);
  clock.advance(59s);
  EXPECT_EQ(push(client, ""), ErrorCode::invalid_request);
  EXPECT_EQ(series(), 2u);
  clock.advance(1s);
  EXPECT_EQ(series(), 0u);
}

TEST_F(TelemetryTest, a_changed_subscription_makes_clients_ask_again_and_removes_their_series) {
  const Client client = start();
  ASSERT_EQ(push(client, otlp::gauges(1)), ErrorCode::none);
  subscribe({{{"metrics", "*"}, {"interval.ms", "30000"}}});
  EXPECT_EQ(push(client, otlp::gauges(1)), ErrorCode::unknown_subscription_id);
  EXPECT_EQ(series(), 0u);
  EXPECT_EQ(push(start(client.sender), otlp::gauges(1)), ErrorCode::none);
  EXPECT_EQ(series(), 1u);
  subscribe({});
  clock.advance(1s);
  EXPECT_EQ(series(), 0u);
}

TEST_F(TelemetryTest, a_client_can_push_to_another_broker_without_asking_it) {
  const Client client = start();
  ClientTelemetry other(clock, random, images, broker);
  EXPECT_EQ(other.receive(client.sender, {.demand_id = client.demand.id, .metrics = as_bytes(otlp::gauges(1))}),
            ErrorCode::none);
  EXPECT_EQ(other.reports().size(), 1u);
}

TEST_F(TelemetryTest, all_codecs_are_read_up_to_the_size_limit) {
  properties["telemetry.max.bytes"] = "1000";
  for (const Codec codec : {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd}) {
    const auto compressed = [&](const std::string& plain) { return *protocol::compress(codec, as_bytes(plain)); };
    EXPECT_EQ(push(start(), compressed(otlp::gauges(1)).text(), codec), ErrorCode::none);
    EXPECT_EQ(push(start(), compressed(std::string(1001, 'a')).text(), codec), ErrorCode::telemetry_too_large);
    EXPECT_EQ(push(start(), "nonsense", codec), ErrorCode::invalid_record);
  }
  EXPECT_EQ(series(), 5u);
  const Client client = start();
  EXPECT_EQ(push(client, "", Codec{8}), ErrorCode::unsupported_compression_type);
  EXPECT_EQ(telemetry.instruct(client.sender).error, ErrorCode::none);
  EXPECT_EQ(push({}, ""), ErrorCode::invalid_request);
}

TEST_F(TelemetryTest, repeated_series_and_metrics_without_a_subscription_are_dropped) {
  const std::string one = otlp::point(1);
  ASSERT_EQ(push(start(), otlp::gauge("a.b", one) + otlp::gauge("a-b", one) + otlp::gauge("b", one)), ErrorCode::none);
  EXPECT_EQ(series(), 1u);
  EXPECT_EQ(telemetry.metrics().unsupported_points.value(), 1u);
  EXPECT_EQ(telemetry.metrics().unsubscribed_points.value(), 1u);
}

TEST_F(TelemetryTest, another_user_cannot_replace_or_end_an_instance) {
  const Client client = start({.user = "alice"});
  ASSERT_EQ(push(client, otlp::gauges(2)), ErrorCode::none);
  Client other = client;
  other.sender.user = "bob";
  ASSERT_EQ(push(other, "", Codec::none, true), ErrorCode::none);
  EXPECT_EQ(series(), 2u);
  clock.advance(30s);
  EXPECT_EQ(push(client, ""), ErrorCode::none);
}

TEST_F(TelemetryTest, series_are_limited_and_expired_instances_make_room) {
  properties["millrace.telemetry.series.max"] = "1010";
  ASSERT_EQ(push(start(), otlp::gauges(ReportStore::kSeriesOfClientMax + 5)), ErrorCode::none);
  EXPECT_EQ(series(), ReportStore::kSeriesOfClientMax);
  clock.advance(89s);
  const Client late = start();
  ASSERT_EQ(push(late, otlp::gauges(30)), ErrorCode::none);
  EXPECT_EQ(series(), 1010u);
  EXPECT_EQ(telemetry.metrics().points_over_limit.value(), 25u);
  clock.advance(30s);
  ASSERT_EQ(push(late, otlp::gauges(30)), ErrorCode::none);
  EXPECT_EQ(series(), 30u);
}

TEST_F(TelemetryTest, clients_that_never_push_neither_displace_nor_exclude_others) {
  const Client first = start();
  for (size_t i = 1; i < ClientTelemetry::kInstancesMax; ++i) start();
  const Client beyond = start();
  EXPECT_EQ(push(beyond, otlp::gauges(2)), ErrorCode::none);
  EXPECT_EQ(push(first, otlp::gauges(1)), ErrorCode::none);
  EXPECT_EQ(series(), 3u);
  EXPECT_EQ(push(first, ""), ErrorCode::throttling_quota_exceeded);
  EXPECT_EQ(push(beyond, ""), ErrorCode::none) << "the table of instances has not grown";
}

TEST_F(TelemetryTest, values_expire_although_the_client_sends_refused_pushes) {
  properties["telemetry.max.bytes"] = "100";
  const Client client = start();
  ASSERT_EQ(push(client, otlp::gauges(1)), ErrorCode::none);
  for (const size_t left : {1u, 1u, 0u}) {
    clock.advance(30s);
    ASSERT_EQ(push(start(client.sender), otlp::gauges(50)), ErrorCode::telemetry_too_large);
    EXPECT_EQ(series(), left);
  }
}

TEST_F(TelemetryTest, a_malformed_last_push_does_not_end_the_client) {
  const Client client = start();
  ASSERT_EQ(push(client, "nonsense", Codec::none, true), ErrorCode::invalid_record);
  EXPECT_EQ(push(client, otlp::gauges(1), Codec::none, true), ErrorCode::none);
}

TEST_F(TelemetryTest, new_series_do_not_displace_exported_ones_at_either_limit) {
  const Client client = start();
  const std::string exported = otlp::gauge("az", otlp::point(1));
  ASSERT_EQ(push(client, exported), ErrorCode::none);
  for (const char* series_max : {"3", "10000"}) {
    properties["millrace.telemetry.series.max"] = series_max;
    clock.advance(30s);
    ASSERT_EQ(push(client, otlp::gauges(ReportStore::kSeriesOfClientMax) + exported), ErrorCode::none);
    EXPECT_TRUE(telemetry.reports().at(0)->values.contains(Series{"az", {}})) << series_max;
  }
}

TEST_F(TelemetryTest, a_lowered_limit_applies_without_a_push) {
  for (int i = 0; i < 3; ++i) ASSERT_EQ(push(start(), otlp::gauges(10)), ErrorCode::none);
  for (const size_t series_max : {15u, 0u}) {
    properties["millrace.telemetry.series.max"] = std::to_string(series_max);
    EXPECT_EQ(series(), series_max);
  }
  EXPECT_EQ(telemetry.metrics().points_over_limit.value(), 30u);
}

TEST_F(TelemetryTest, a_long_series_counts_as_several) {
  properties["millrace.telemetry.series.max"] = "10";
  const std::string quotes(kLabelValueBytesMax, '"');
  ASSERT_EQ(push(start({.client_id = quotes}), otlp::gauges(10)), ErrorCode::none);
  EXPECT_EQ(series(), 5u);
}

TEST_F(TelemetryTest, concurrent_pushes_and_changes_of_subscriptions_leak_no_room) {
  properties["millrace.telemetry.series.max"] = "15";
  const auto work = [this](const Sender& sender) {
    for (int i = 0; i < 200; ++i) push({sender, telemetry.instruct(sender).demand}, otlp::gauges(10));
  };
  const Sender shared = start().sender, own = start().sender;
  std::vector<std::thread> threads;
  for (const Sender& sender : {shared, shared, own}) threads.emplace_back(work, sender);
  for (int i = 0; i < 200; ++i) {
    subscribe({{{"metrics", "a"}, {"interval.ms", std::to_string(100 + i)}}});
    EXPECT_LE(series(), 15u);
  }
  for (std::thread& thread : threads) thread.join();
  clock.advance(90s);
  EXPECT_EQ(series(), 0u);
  ASSERT_EQ(push(start(), otlp::gauges(20)), ErrorCode::none);
  EXPECT_EQ(series(), 15u);
}

}  // namespace
}  // namespace millrace::telemetry
