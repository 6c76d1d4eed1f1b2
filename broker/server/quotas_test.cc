#include "broker/server/quotas.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"

namespace millrace::server {
namespace {

using namespace std::chrono_literals;

struct QuotasTest : testing::Test {
  void limit(double value, bool by_client = true) {
    quotas.set([=](auto...) { return QuotaLimit{.value = value, .by_user = !by_client, .by_client = by_client}; });
  }
  std::shared_ptr<QuotaBucket> bytes(const std::string& client = "c", const std::string& user = "u") {
    return quotas.of_client(user, client)->produced_bytes;
  }
  io::sim::SimClock clock;
  Quotas quotas{clock, {}};
};

TEST_F(QuotasTest, a_client_saves_ten_seconds_of_its_rate_and_pauses_for_the_excess) {
  limit(100);
  const auto bucket = bytes();
  clock.advance(1min);
  bucket->take(1000);
  EXPECT_EQ(bucket->throttle(), 0ms);
  bucket->take(250);
  EXPECT_EQ(bucket->throttle(), 2500ms);
  clock.advance(2500ms);
  EXPECT_EQ(bucket->throttle(), 0ms);
  EXPECT_EQ(quotas.throttles(QuotaKind::produced_bytes).milliseconds.value(), 2500u);
}

TEST_F(QuotasTest, neither_clients_that_never_pause_nor_a_lower_limit_cause_endless_pauses) {
  limit(100);
  for (int i = 0; i < 1000; ++i) bytes()->take(200);
  EXPECT_EQ(bytes()->throttle(), 32s);
  limit(25);
  EXPECT_EQ(bytes()->throttle(), 32s);
}

TEST_F(QuotasTest, extreme_limits_give_pauses_that_fit_into_a_response) {
  limit(1e-320);
  bytes()->take(1e9);
  EXPECT_EQ(bytes()->throttle().count(), INT32_MAX);
  limit(1.7e308);
  clock.advance(1ms);
  EXPECT_EQ(bytes()->throttle(), 0ms);
}

TEST_F(QuotasTest, a_stall_costs_pauses_of_one_second_for_ten_seconds) {
  limit(50);
  const auto bucket = quotas.of_client("u", "c")->request_time;
  bucket->take(3600);
  clock.advance(8s);
  EXPECT_EQ(bucket->throttle(), 1s);
  clock.advance(2s);
  EXPECT_EQ(bucket->throttle(), 0s);
}

TEST_F(QuotasTest, the_rule_decides_which_clients_share_a_bucket) {
  limit(100);
  EXPECT_EQ(bytes("c", "u"), bytes("c", "v"));
  EXPECT_NE(bytes("c", "u"), bytes("d", "u"));
  limit(100, /*by_client=*/false);
  EXPECT_NE(bytes("c", "u"), bytes("c", "v"));
  EXPECT_EQ(bytes("c", "u"), bytes("d", "u"));
}

TEST_F(QuotasTest, a_debt_outlives_a_change_of_the_limit_but_not_its_removal) {
  limit(100);
  bytes()->take(2000);
  limit(1000);
  EXPECT_EQ(bytes()->throttle(), 1s);
  quotas.set(nullptr);
  EXPECT_EQ(quotas.of_client("u", "c"), nullptr);
  EXPECT_TRUE(quotas.usage(10).empty());
}

TEST_F(QuotasTest, too_many_names_share_a_bucket_until_idle_ones_make_room) {
  limit(1);
  quotas.of_address("debtor")->take(1000);
  const auto held = quotas.of_address("held");
  for (size_t i = 0; i < Quotas::kBucketsMax; ++i) quotas.of_address(std::to_string(i))->take(1);
  EXPECT_EQ(quotas.of_address("a"), quotas.of_address("b"));
  clock.advance(1min);
  EXPECT_NE(quotas.of_address("a"), quotas.of_address("b"));
  EXPECT_EQ(quotas.of_address("held"), held);
  EXPECT_GT(quotas.of_address("debtor")->throttle(), 0s);
}

TEST_F(QuotasTest, usage_names_the_most_throttled_clients_of_the_last_hour) {
  limit(100);
  bytes("modest")->take(1);
  bytes("wild")->take(2000);
  bytes("wild")->throttle();
  ASSERT_EQ(quotas.usage(1).size(), 1u);
  EXPECT_EQ(quotas.usage(1)[0].owner.client, "wild");
  clock.advance(1h);
  EXPECT_TRUE(quotas.usage(10).empty());
}

}  // namespace
}  // namespace millrace::server
