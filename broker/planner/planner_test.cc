#include "broker/planner/planner.h"

#include <map>
#include <set>

#include <gtest/gtest.h>

#include "broker/planner/cluster_test_support.h"

namespace millrace::planner {
namespace {

const auto kIdle = [](uint32_t) { return Partition{}; };

void add(Cluster& cluster, const Partition& partition, const std::vector<Slot>& on) {
  cluster.add_topic();
  cluster.add_partition(partition, on);
}

std::vector<int32_t> leaders_of(const Cluster& cluster, uint32_t topic) {
  std::vector<int32_t> counts(cluster.brokers.size());
  for (Index at = cluster.topics[topic].begin; at < cluster.topics[topic].end; ++at)
    ++counts[cluster.replicas_of(at)[0]];
  std::sort(counts.begin(), counts.end());
  return counts;
}

size_t racks_of(const Cluster& cluster, std::span<const Slot> replicas) {
  std::set<uint32_t> racks;
  for (const Slot broker : replicas) racks.insert(cluster.brokers[broker].rack);
  return racks.size();
}

// The most replicas that the loss of one rack takes.
int32_t most_in_a_rack(const Cluster& cluster, std::span<const Slot> replicas) {
  std::map<uint32_t, int32_t> counts;
  int32_t most = 0;
  for (const Slot broker : replicas) most = std::max(most, ++counts[cluster.brokers[broker].rack]);
  return most;
}

Cluster zipf(uint32_t brokers) {
  Cluster cluster;
  add_brokers(cluster, brokers);
  add_topic(cluster, 200, 3, [](uint32_t i) { return written_at(10 * kMB / (i + 1), 3, 10 * kGB / (i + 1)); });
  return cluster;
}

TEST(Planner, new_brokers_lead_their_share_of_each_topic) {
  for (const Goals& goals : {Goals(), Goals{.threshold = 0, .weighs_load = false}}) {
    Cluster cluster;
    add_brokers(cluster, 3);
    add_topic(cluster, 50, 3, kIdle);
    add_topic(cluster, 12, 3, kIdle);
    add_brokers(cluster, 2);
    ASSERT_TRUE(needs_moves(cluster, goals));
    carry_out(plan_balance(cluster, goals), cluster);
    EXPECT_EQ(leaders_of(cluster, 1), (std::vector{2, 2, 2, 3, 3}));
    EXPECT_FALSE(needs_moves(cluster, goals));
  }
}

TEST(Planner, twice_the_brokers_have_half_the_load_each) {
  Cluster cluster;
  add_brokers(cluster, 3);
  add_topic(cluster, 50, 3, kIdle);
  add_topic(cluster, 24, 3, [](uint32_t) { return written_at(kMB, 3, kGB); });
  add_brokers(cluster, 3);
  const Plan plan = plan_balance(cluster, Goals());
  EXPECT_LE(peak_ratio(cluster, plan.after, &Totals::load), 1.05);
  EXPECT_EQ(plan.copied_bytes, 36 * kGB);
  EXPECT_FALSE(plan.obstacle);
}

TEST(Planner, nothing_is_copied_if_leadership_can_even_out_the_load) {
  Cluster cluster;
  add_brokers(cluster, 3);
  add_topic(cluster, 30, 3, kIdle);
  for (Index at = 0; at < 30; ++at)
    cluster.partitions[at].leader_load = cluster.replicas_of(at)[0] == 0 ? 9 * kMB : kMB;
  const Plan plan = plan_balance(cluster, Goals());
  ASSERT_FALSE(plan.moves.empty());
  for (const Move& move : plan.moves) EXPECT_EQ(move.copies, 0U);
  EXPECT_LE(peak_ratio(cluster, plan.after, &Totals::load), 1.1);
}

TEST(Planner, of_two_equally_busy_replicas_the_smaller_one_moves) {
  Cluster cluster;
  add_brokers(cluster, 2);
  add(cluster, written_at(10 * kMB, 1, 2 * kGB), {0});
  add(cluster, written_at(10 * kMB, 1, kMB), {0});
  add(cluster, {.bytes = kGB}, {1});
  add(cluster, {.bytes = kGB}, {1});
  const Plan plan = plan_balance(cluster, Goals());
  EXPECT_EQ(plan.after[0].load, plan.after[1].load);
  for (const Move& move : plan.moves) EXPECT_NE(move.partition, 0U);
}

TEST(Planner, skewed_load_is_evened_out_and_noise_starts_no_further_plan) {
  Cluster cluster = zipf(6);
  ASSERT_TRUE(needs_moves(cluster, Goals()));
  const Plan plan = plan_balance(cluster, Goals());
  EXPECT_LE(peak_ratio(cluster, plan.after, &Totals::load), 1.051);
  carry_out(plan, cluster);
  std::mt19937 dice(1);
  std::uniform_real_distribution<double> noise(0.97, 1.03);
  for (int round = 0; round < 100; ++round) {
    Cluster measured = cluster;
    for (Partition& partition : measured.partitions) {
      const double factor = noise(dice);
      partition.leader_load *= factor;
      partition.follower_load *= factor;
    }
    ASSERT_FALSE(needs_moves(measured, Goals())) << "round " << round;
  }
}

TEST(Planner, equal_partitions_that_cannot_be_shared_evenly_stay_where_they_are) {
  Cluster cluster;
  add_brokers(cluster, 2);
  add_topic(cluster, 3, 1, [](uint32_t i) { return written_at((10 + 0.1 * i) * kMB, 1, kGB); });
  EXPECT_FALSE(needs_moves(cluster, Goals()));
  const Plan plan = plan_balance(cluster, Goals());
  EXPECT_TRUE(plan.moves.empty());
  ASSERT_TRUE(plan.obstacle);
  EXPECT_EQ(plan.obstacle->kind, Obstacle::Kind::too_few_partitions);
}

TEST(Planner, an_imbalance_at_a_quiet_time_copies_nothing_that_would_have_to_return_at_the_busy_time) {
  Cluster cluster;
  add_brokers(cluster, 2);
  add(cluster, {.past_leader_load = 60 * kMB}, {0});
  for (int i = 0; i < 6; ++i) add(cluster, {.leader_load = kMB, .past_leader_load = 10 * kMB}, {1});
  EXPECT_FALSE(needs_moves(cluster, Goals()));
  EXPECT_EQ(plan_balance(cluster, Goals()).obstacle.value_or(Obstacle()).kind, Obstacle::Kind::quiet_time);
  for (Index at = 1; at <= 6; ++at) cluster.partitions[at].leader_load = 10 * kMB;
  EXPECT_EQ(plan_balance(cluster, Goals()).moves.size(), 3U) << "a broker at its own peak is relieved";
}

TEST(Planner, the_reads_of_a_replica_move_with_it_and_not_with_the_leadership) {
  Cluster cluster;
  add_brokers(cluster, 2);
  add_topic(cluster, 8, 2, [](uint32_t) { return Partition{.leader_load = kMB}; });
  for (const Slot broker : cluster.replicas) cluster.replica_reads.push_back(broker == 0 ? Load{kMB, kMB} : Load());
  const Plan by_leaders = plan_balance(cluster, Goals());
  EXPECT_EQ(by_leaders.before[0].load, 12 * kMB);
  EXPECT_EQ(by_leaders.after[0].load, 8 * kMB);
  EXPECT_EQ(by_leaders.after[0].leaders, 0);
  add_brokers(cluster, 2);
  EXPECT_LE(peak_ratio(cluster, plan_balance(cluster, Goals()).after, &Totals::load), 1.05);
}

TEST(Planner, a_hot_partition_is_named) {
  Cluster cluster;
  add_brokers(cluster, 6);
  add_topic(cluster, 12, 3, [](uint32_t i) { return written_at(i == 7 ? 50 * kMB : 0.1 * kMB, 3, kGB); });
  const Plan plan = plan_balance(cluster, Goals());
  ASSERT_TRUE(plan.obstacle);
  EXPECT_EQ(plan.obstacle->kind, Obstacle::Kind::hot_partition);
  EXPECT_EQ(plan.obstacle->partition, 7U);
}

TEST(Planner, a_rack_with_too_few_brokers_is_named_and_the_cluster_rests) {
  Cluster cluster;
  add_brokers(cluster, 3, 3);
  add_topic(cluster, 60, 3, [](uint32_t) { return written_at(kMB, 3, kGB); });
  for (int i = 0; i < 6; ++i) cluster.brokers.push_back({.rack = 2});
  const Plan plan = plan_balance(cluster, Goals());
  ASSERT_TRUE(plan.obstacle);
  EXPECT_EQ(plan.obstacle->kind, Obstacle::Kind::racks);
  carry_out(plan, cluster);
  EXPECT_FALSE(needs_moves(cluster, Goals()));
}

TEST(Planner, a_partition_gets_the_rack_that_it_lacks) {
  Cluster cluster;
  add_brokers(cluster, 4, 2);
  add(cluster, {}, {0, 2});
  add(cluster, {}, {1, 3});
  ASSERT_TRUE(needs_moves(cluster, Goals()));
  carry_out(plan_balance(cluster, Goals()), cluster);
  EXPECT_EQ(racks_of(cluster, cluster.replicas_of(0)), 2U);
  EXPECT_EQ(racks_of(cluster, cluster.replicas_of(1)), 2U);
}

TEST(Planner, two_replicas_in_each_of_two_racks_stay_so_while_new_brokers_fill) {
  for (const Goals& goals : {Goals(), Goals{.threshold = 0, .weighs_load = false}}) {
    Cluster cluster;
    for (const uint32_t rack : {0U, 0U, 1U, 1U, 0U, 1U}) cluster.brokers.push_back({.rack = rack});
    cluster.add_topic();
    for (Slot i = 0; i < 12; ++i) cluster.add_partition({}, std::vector{i % 4, (i + 1) % 4, (i + 2) % 4, (i + 3) % 4});
    carry_out(plan_balance(cluster, goals), cluster);
    for (const Totals& totals : totals_of(cluster)) EXPECT_EQ(totals.replicas, 8);
    for (Index at = 0; at < 12; ++at) EXPECT_EQ(most_in_a_rack(cluster, cluster.replicas_of(at)), 2) << at;
  }
}

TEST(Planner, three_replicas_and_one_become_two_and_two) {
  Cluster cluster;
  add_brokers(cluster, 6, 2);
  add(cluster, {}, {0, 2, 4, 1});
  ASSERT_TRUE(needs_moves(cluster, Goals()));
  carry_out(plan_balance(cluster, Goals()), cluster);
  EXPECT_EQ(most_in_a_rack(cluster, cluster.replicas_of(0)), 2);
}

TEST(Planner, a_replica_leaves_its_rack_only_if_it_is_down_itself_or_the_rack_has_no_other_broker) {
  Cluster cluster;
  add_brokers(cluster, 6, 2);
  add(cluster, {}, {0, 1, 2, 3});
  add(cluster, {}, {5});
  cluster.brokers[3].state = BrokerState::leaving;
  const auto target = [&] {
    const Plan plan = plan_evacuation(cluster);
    return plan.moves.empty() ? std::nullopt : std::optional(plan.moves.front().replicas.back());
  };
  EXPECT_EQ(target(), 5U) << "although broker 4 has fewer replicas";
  cluster.brokers[5] = {.state = BrokerState::unavailable, .rack = 1, .is_down = true};
  EXPECT_EQ(target(), std::nullopt);
  cluster.brokers[3].is_down = true;
  EXPECT_EQ(target(), 4U);
  cluster.brokers[3].is_down = cluster.brokers[5].is_down = false;
  EXPECT_EQ(target(), 4U);
}

TEST(Planner, pinned_partitions_move_only_away_from_a_leaving_broker) {
  Cluster cluster;
  add_brokers(cluster, 1);
  add_topic(cluster, 8, 1, [](uint32_t i) {
    return Partition{.leader_load = kMB, .mobility = i == 0 ? Mobility::frozen : Mobility::pinned};
  });
  add_brokers(cluster, 1);
  EXPECT_FALSE(needs_moves(cluster, Goals()));
  EXPECT_EQ(plan_balance(cluster, Goals()).obstacle.value_or(Obstacle()).kind, Obstacle::Kind::pinned_partitions);
  cluster.brokers[0].state = BrokerState::leaving;
  const Plan plan = plan_evacuation(cluster);
  EXPECT_EQ(plan.moves.size(), 7U);
  EXPECT_EQ(plan.stuck, std::vector<Index>{0});
}

TEST(Planner, no_disk_is_filled_and_a_full_one_is_relieved) {
  Cluster cluster;
  add_brokers(cluster, 1);
  add_topic(cluster, 10, 1, [](uint32_t) { return Partition{.bytes = 10 * kGB}; });
  cluster.brokers[0].capacity_bytes = 105 * kGB;
  cluster.brokers.push_back({.capacity_bytes = 30 * kGB});
  const Plan plan = plan_balance(cluster, Goals());
  EXPECT_EQ(plan.after[1].bytes, 20 * kGB);
  cluster.brokers[0].state = BrokerState::leaving;
  EXPECT_EQ(plan_evacuation(cluster).stuck.size(), 8U);
}

TEST(Planner, large_replicas_change_places_with_small_ones_to_even_out_disks) {
  Cluster cluster;
  add_brokers(cluster, 2);
  add_topic(cluster, 8, 1, [](uint32_t i) { return Partition{.bytes = i % 2 == 0 ? 50 * kGB : kGB}; });
  ASSERT_TRUE(needs_moves(cluster, Goals()));
  const Plan plan = plan_balance(cluster, Goals());
  EXPECT_EQ(plan.after[0].bytes, plan.after[1].bytes);
  EXPECT_EQ(plan.after[0].replicas, 4);
}

TEST(Planner, growth_copies_little_more_than_any_plan_must) {
  for (const uint32_t width : {1U, 12U, 200U}) {
    Cluster cluster = large_cluster(12, 3'000, width, 1);
    add_brokers(cluster, 3, 3);
    const Plan plan = plan_balance(cluster, Goals());
    EXPECT_LE(plan.copied_bytes, 1.3 * bytes_lower_bound(cluster, plan)) << width;
    EXPECT_LE(peak_ratio(cluster, plan.after, &Totals::load), 1.051) << width;
  }
}

Cluster any_cluster(std::mt19937& dice) {
  const auto below = [&](size_t end) { return static_cast<uint32_t>(dice() % end); };
  Cluster cluster;
  const uint32_t racks = 1 + below(4);
  for (uint32_t left = 1 + below(9); left > 0; --left) {
    const BrokerState state = below(12) > 1 ? BrokerState::active : static_cast<BrokerState>(1 + below(2));
    cluster.brokers.push_back({state, below(racks), below(2) == 0 ? 0 : (50 + below(400)) * kGB});
  }
  std::vector<Slot> brokers(cluster.brokers.size());
  for (Slot broker = 0; broker < brokers.size(); ++broker) brokers[broker] = broker;
  std::lognormal_distribution<double> skewed(0, 1.5);
  for (uint32_t topics = below(8); topics > 0; --topics) {
    cluster.add_topic();
    const uint32_t replicas = 1 + below(std::min<size_t>(5, brokers.size()));
    for (uint32_t left = 1 + below(30); left > 0; --left) {
      std::shuffle(brokers.begin(), brokers.end(), dice);
      Partition partition = written_at(below(3) * kMB * skewed(dice), replicas, kGB * skewed(dice));
      if (below(20) == 0) partition.mobility = static_cast<Mobility>(1 + below(2));
      cluster.add_partition(partition, std::span(brokers).first(replicas));
    }
  }
  return cluster;
}

void check_rules(const Cluster& cluster, const Plan& plan) {
  std::vector<double> received(cluster.brokers.size());
  for (const Move& move : plan.moves) {
    const std::span<const Slot> before = cluster.replicas_of(move.partition);
    const auto leaves = [&](Slot broker) { return cluster.brokers[broker].state == BrokerState::leaving; };
    const Partition& partition = cluster.partitions[move.partition];
    ASSERT_EQ(std::set(move.replicas.begin(), move.replicas.end()).size(), before.size());
    if (std::none_of(before.begin(), before.end(), leaves)) {
      ASSERT_EQ(partition.mobility, Mobility::movable);
      ASSERT_GE(racks_of(cluster, move.replicas), racks_of(cluster, before));
      ASSERT_LE(most_in_a_rack(cluster, move.replicas), most_in_a_rack(cluster, before));
    }
    ASSERT_NE(partition.mobility, Mobility::frozen);
    for (const Slot broker : move.replicas) {
      if (std::find(before.begin(), before.end(), broker) != before.end()) continue;
      ASSERT_EQ(cluster.brokers[broker].state, BrokerState::active);
      received[broker] += partition.bytes;
    }
  }
  for (Slot broker = 0; broker < received.size(); ++broker) {
    const double capacity = cluster.brokers[broker].capacity_bytes;
    if (capacity == 0 || received[broker] == 0) continue;
    ASSERT_LE(plan.before[broker].bytes + received[broker], kFull * capacity + 1);
  }
}

// Space that a plan frees counts only in the next plan, so a cluster may need a few.
TEST(Planner, any_cluster_keeps_the_hard_rules_and_comes_to_rest) {
  constexpr int kPlansMax = 8;
  for (uint32_t seed = 0; seed < 4'000; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 dice(seed);
    Cluster cluster = any_cluster(dice);
    const Goals goals{.threshold = seed % 4 == 0 ? 0 : 0.1, .weighs_load = seed % 4 != 0, .copies = seed % 8 != 0};
    for (int plans = 0; needs_moves(cluster, goals); ++plans) {
      ASSERT_LT(plans, kPlansMax);
      const Plan plan = plan_balance(cluster, goals);
      ASSERT_NO_FATAL_FAILURE(check_rules(cluster, plan));
      if (plan.moves.empty()) break;
      carry_out(plan, cluster);
      const std::vector<Totals> totals = totals_of(cluster);
      for (Slot broker = 0; broker < totals.size(); ++broker) {
        ASSERT_NEAR(totals[broker].load, plan.after[broker].load, 1);
        ASSERT_EQ(totals[broker].leaders, plan.after[broker].leaders);
      }
    }
  }
}

}  // namespace
}  // namespace millrace::planner
