// When the balancer begins a plan, and when it rests.

#include "broker/metadata/placement/balancer_test_support.h"

namespace millrace::metadata {
namespace {

using std::chrono::seconds;

TEST_F(BalancerTest, new_brokers_soon_lead_their_share_of_the_topics_that_clients_use) {
  create("offsets", 50);
  create("t", 12);
  EXPECT_EQ(run(seconds(5)), 0);
  cluster_.add_broker(3);
  cluster_.add_broker(4);
  EXPECT_GT(run(seconds(15)), 0);
  EXPECT_EQ(leaders_of("t"), (std::multiset{2, 2, 2, 3, 3}));
  EXPECT_EQ(status().phase, BalancerPhase::balanced);
  EXPECT_EQ(run(seconds(2'000)), 0) << "neither the balancer nor the election of preferred leaders moves anything";
}

TEST_F(BalancerTest, an_imbalance_must_last_and_leadership_then_corrects_it) {
  create("t", 30);
  skew("t");
  EXPECT_EQ(run(seconds(299)), 0);
  EXPECT_EQ(status().phase, BalancerPhase::imbalanced);
  EXPECT_GT(run(seconds(10)), 0);
  EXPECT_LE(peak_ratio(), 1.1);
  EXPECT_EQ(status().replica_moves, 0U);
  EXPECT_EQ(run(seconds(2'000)), 0);
}

TEST_F(BalancerTest, a_saturated_broker_waits_half_a_minute) {
  create("t", 30);
  skew("t");
  falsify_ = [](BrokerHeartbeat& beat) { beat.load.recent = UsageRates{.cpu_permille = 950}; };
  EXPECT_EQ(run(seconds(29)), 0);
  EXPECT_GT(run(seconds(5)), 0);
}

TEST_F(BalancerTest, consumers_that_stay_with_one_broker_count_there_and_move_no_leader) {
  set(kBalancingAfterSeconds, "3");
  set(kBalancingCooldownSeconds, "5");
  create("t", 24);
  falsify_ = [&](BrokerHeartbeat& beat) {
    if (beat.id != BrokerId{0}) return;
    beat.partition_loads.clear();
    for (int i = 0; i < 24; ++i) {
      const bool leads = cluster_.partition("t", i).leader == beat.id;
      beat.partition_loads.push_back({.topic = cluster_.image().find_topic("t")->id,
                                      .partition = PartitionIndex{i},
                                      .read_bytes = 1'000'000,
                                      .measured_seconds = leads ? kMeasuredFullySeconds : 0});
    }
  };
  EXPECT_EQ(run(seconds(30)), 0);
  EXPECT_EQ(cluster_.state.balancer.loads.at(BrokerId{0}), 24'000'000U);
}

TEST_F(BalancerTest, replicas_that_have_made_room_by_day_return_only_when_that_load_is_long_past) {
  set(kBalancingAfterSeconds, "2");
  set(kBalancingCooldownSeconds, "5");
  cluster_.place("busy", {{0}});
  cluster_.place("wide", {{0}, {1}, {2}, {0}, {1}, {2}});
  rates_[{"busy", 0}] = 10'000'000;
  for (int i = 0; i < 6; ++i) rates_[{"wide", i}] = 1'000'000;
  run(seconds(10));
  ASSERT_EQ(cluster_.state.index.counts(BrokerId{0}).replicas, 1);
  rates_.clear();
  cluster_.pass(std::chrono::hours(60));
  EXPECT_EQ(run(seconds(20)), 0);
  cluster_.pass(std::chrono::days(30));
  run(seconds(10));
  EXPECT_GT(cluster_.state.index.counts(BrokerId{0}).replicas, 1);
}

TEST_F(BalancerTest, advice_moves_nothing) {
  set(kBalancingMode, "advise");
  create("t", 30);
  cluster_.add_broker(3);
  EXPECT_EQ(run(seconds(400)), 0);
  EXPECT_EQ(status().phase, BalancerPhase::imbalanced);
  EXPECT_GT(status().bytes_left, 0U);
}

TEST_F(BalancerTest, leaders_are_evened_out_without_load_reports_and_without_copies) {
  set(kBalancingMode, "leaders");
  cluster_.add_broker(3);
  cluster_.place("t", {{0, 1, 2}, {0, 2, 1}, {0, 1, 2}});
  falsify_ = [](BrokerHeartbeat& beat) { beat.load = {}, beat.partition_loads = {}; };
  EXPECT_EQ(run(seconds(310)), 2);
  EXPECT_EQ(leaders_of("t"), (std::multiset{0, 1, 1, 1}));
}

TEST_F(BalancerTest, nothing_moves_on_bad_data_and_the_report_says_why) {
  create("t", 30);
  skew("t");
  const std::pair<const char*, std::function<void(BrokerHeartbeat&)>> cases[] = {
      {"broker 1 reports no load", [](BrokerHeartbeat& beat) { beat.load = {}, beat.partition_loads = {}; }},
      {"broker 1 has not reported the current load", [](BrokerHeartbeat& beat) { beat.partition_loads = {}; }},
      {"broker 1 has reported an impossible load",
       [](BrokerHeartbeat& beat) { beat.partition_loads.at(0).read_bytes = UINT64_MAX; }}};
  for (const auto& [words, spoil] : cases) {
    falsify_ = [&change = spoil](BrokerHeartbeat& beat) {
      if (beat.id == BrokerId{1}) change(beat);
    };
    EXPECT_EQ(run(seconds(400)), 0) << words;
    EXPECT_EQ(status().phase, BalancerPhase::suspended);
    EXPECT_TRUE(status().words.starts_with(words)) << status().words;
  }
}

TEST_F(BalancerTest, reports_go_stale) {
  create("t", 30);
  run(seconds(1));
  falsify_ = [](BrokerHeartbeat& beat) { beat.partition_loads = {}; };
  run(seconds(100));
  EXPECT_EQ(status().phase, BalancerPhase::balanced);
  run(seconds(30));
  EXPECT_EQ(status().phase, BalancerPhase::suspended);
}

TEST_F(BalancerTest, nothing_moves_while_only_some_brokers_have_a_rack_or_one_is_down) {
  create("t", 30);
  cluster_.add_broker(3, "a");
  EXPECT_EQ(run(seconds(20)), 0);
  EXPECT_EQ(status().words, "broker 2 has no rack, although broker 3 has one");
  cluster_.fence(1);
  EXPECT_EQ(run(seconds(20)), 0);
  EXPECT_EQ(status().words, "broker 1 is down");
}

TEST_F(BalancerTest, a_topic_that_opts_out_and_a_partition_that_a_user_has_placed_stay) {
  ENSURE(cluster_
             .create({.name = "own",
                      .partitions = 12,
                      .replication_factor = 3,
                      .config = {{std::string(topic_config::kBalancingEnable), "false"}}})
             .has_value());
  create("t", 12);
  AlterReassignments placed;
  for (int i = 0; i < 11; ++i) placed.partitions.push_back({{"t", PartitionIndex{i}}, brokers({0, 1, 2})});
  cluster_(placed);
  cluster_.add_broker(3);
  run(seconds(1'000));
  EXPECT_EQ(cluster_.state.index.counts(BrokerId{3}).replicas, 1);
  run(seconds(1'200));
  EXPECT_GT(cluster_.state.index.counts(BrokerId{3}).replicas, 1) << "after the cooldown";
  for (int i = 0; i < 12; ++i) EXPECT_FALSE(holds(cluster_.partition("own", i).replicas, BrokerId{3}));
}

TEST_F(BalancerTest, a_broker_that_returns_leads_again_within_the_time_that_an_imbalance_may_last) {
  set(kBalancingAfterSeconds, "10");
  create("t", 12);
  cluster_.fence(2);
  cluster_.fence(2, false);
  for (int i = 0; i < 12; ++i) ASSERT_TRUE(cluster_.set_isr("t", {0, 1, 2}, i));
  ASSERT_EQ(*leaders_of("t").begin(), 0);
  run(seconds(11));
  EXPECT_EQ(leaders_of("t"), (std::multiset{4, 4, 4}));
}

TEST_F(BalancerTest, new_topics_avoid_an_overloaded_broker) {
  cluster_.place("hot", {{0}});
  rates_[{"hot", 0}] = 100'000'000;
  run(seconds(1));
  int on_hot_broker = 0;
  for (uint64_t seed = 0; seed < 300; ++seed) {
    const auto placed = place_partitions(cluster_.image(), {}, 1, 1, seed, cluster_.state.balancer.pressures);
    on_hot_broker += placed->front().front() == BrokerId{0} ? 1 : 0;
  }
  EXPECT_LT(on_hot_broker, 5);
}

}  // namespace
}  // namespace millrace::metadata
