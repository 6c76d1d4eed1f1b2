#include "broker/metadata/placement/balancer.h"

#include <functional>
#include <set>

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/image/tier_damage.h"
#include "broker/metadata/state/cluster_report.h"

namespace millrace::metadata {
namespace {

using std::chrono::seconds;

class BalancerTest : public testing::Test {
 protected:
  BalancerTest() {
    cluster_.static_config[std::string(kBalancingMode.name)] = "auto";
    cluster_.static_config[std::string(kBrokerSessionTimeoutMs.name)] = "10000";
  }

  void create(const std::string& name, int partitions) {
    ENSURE(cluster_.create({.name = name, .partitions = partitions, .replication_factor = 3}).has_value());
  }
  // The partitions that broker 0 leads now get ten times the traffic of the others.
  void skew(const std::string& topic) {
    for (int i = 0; i < static_cast<int>(cluster_.image().find_topic(topic)->partitions.size()); ++i) {
      rates_[{topic, i}] = cluster_.partition(topic, i).leader == BrokerId{0} ? 10'000'000 : 1'000'000;
    }
  }
  void set(const ConfigKey& key, const std::string& value) { cluster_.static_config[std::string(key.name)] = value; }

  void report(const BrokerImage& broker) {
    BrokerHeartbeat beat{.id = broker.id, .epoch = broker.epoch, .metadata_offset = cluster_.image().applied};
    beat.load.log_bytes = 0;
    for (const auto& [name, topic] : cluster_.image().topics()) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        if (topic->partitions[i].leader != broker.id) continue;
        const uint64_t rate = rates_[{name, static_cast<int>(i)}];
        beat.partition_loads.push_back(
            {topic->id, PartitionIndex{static_cast<int32_t>(i)}, 1'000'000, rate, rate, 0, 0, kMeasuredFullySeconds});
      }
    }
    if (falsify_) falsify_(beat);
    ENSURE(cluster_(beat).has_value());
  }
  void catch_up() {
    for (const Reassignment& each : list_reassignments(cluster_.image(), std::nullopt)) {
      std::vector<int> all;
      all.reserve(each.replicas.size());
      for (const BrokerId id : each.replicas) all.push_back(id.value());
      (void)cluster_.set_isr(each.partition.topic, all, each.partition.partition.value());
    }
  }
  // Returns the number of changes of partitions that the controller has made by itself.
  int run(seconds time) {
    int changes = 0;
    for (int64_t second = 0; second < time.count(); ++second) {
      cluster_.pass(seconds(1));
      for (const BrokerImage& broker : running()) report(broker);
      if (replicas_catch_up_) catch_up();
      cluster_(assess(survey(SurveyFor::balancer)));
      changes += cluster_(Tick{}).partitions_changed;
    }
    return changes;
  }
  std::vector<BrokerImage> running() const {
    std::vector<BrokerImage> all;
    for (const auto& [id, broker] : cluster_.image().brokers) {
      if (!broker.fenced) all.push_back(broker);
    }
    return all;
  }
  void change_controller() {
    cluster_.state = ControllerState(ImageBuilder(cluster_.restored()), cluster_.now.monotonic);
  }
  void begin_to_fill_broker_3() {
    create("t", 12);
    cluster_.add_broker(3);
    replicas_catch_up_ = false;
    run(seconds(10));
    ENSURE(cluster_.state.index.moving().size() > 1);
  }
  BalancerSurvey survey(SurveyFor purpose) { return survey_balance(cluster_.state, purpose, cluster_.context()); }
  BalancerReport status() {
    return report_of(cluster_.state.balancer, cluster_.image(),
                     balancing_settings(cluster_.image(), cluster_.context().config));
  }
  std::multiset<int> leaders_of(const std::string& topic) const {
    std::map<BrokerId, int> led;
    for (const auto& [id, broker] : cluster_.image().brokers) led[id] = 0;
    for (const PartitionImage& partition : cluster_.image().find_topic(topic)->partitions) ++led[partition.leader];
    std::multiset<int> counts;
    for (const auto& [id, count] : led) counts.insert(count);
    return counts;
  }
  double peak_ratio() const {
    double sum = 0, peak = 0;
    for (const auto& [id, load] : cluster_.state.balancer.loads) {
      sum += static_cast<double>(load);
      peak = std::max(peak, static_cast<double>(load));
    }
    return peak * static_cast<double>(cluster_.state.balancer.loads.size()) / sum;
  }

  TestCluster cluster_{3};
  std::map<std::pair<std::string, int>, uint64_t> rates_;
  std::function<void(BrokerHeartbeat&)> falsify_;
  bool replicas_catch_up_ = true;
};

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
    falsify_ = [&spoil = spoil](BrokerHeartbeat& beat) {
      if (beat.id == BrokerId{1}) spoil(beat);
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

TEST_F(BalancerTest, few_replicas_move_at_a_time_and_a_new_controller_goes_on) {
  set(kBalancingMovesMax, "4");
  create("t", 60);
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  run(seconds(10));
  EXPECT_EQ(cluster_.state.index.moving().size(), 4U);
  EXPECT_EQ(status().phase, BalancerPhase::moving);
  cluster_.state.balancer = {};
  cluster_.state.loads = {};
  replicas_catch_up_ = true;
  run(seconds(30));
  EXPECT_GE(cluster_.state.index.counts(BrokerId{3}).replicas, 42);
  EXPECT_EQ(status().phase, BalancerPhase::balanced);
}

TEST_F(BalancerTest, partitions_whose_bucket_is_damaged_do_not_hold_up_the_others) {
  set(kBalancingMovesMax, "1");
  create("t", 12);
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  run(seconds(10));
  ASSERT_EQ(cluster_.state.index.moving().size(), 1U);
  ASSERT_FALSE(cluster_.state.balancer.queue.empty());
  const auto put = [&](const MetadataRecord& record) { cluster_.state.apply(cluster_.image().applied.next(), record); };
  const Uuid tier = cluster_.uuid();
  put(ConfigRecord{2, "t", std::string(kTierId), tier.to_string()});
  for (int32_t i = 0; i < 12; ++i) {
    RemoteLog log{.id = {tier, PartitionIndex{i}}, .sequence = 1, .all = {.end = Offset{20}}};
    set_damaged_to(log, Offset{8});
    put(RemoteLogRecord{log});
  }
  create("whole", 12);
  cluster_.add_broker(4);
  replicas_catch_up_ = true;
  run(seconds(400));
  EXPECT_EQ(cluster_.state.index.moving().size(), 1U);
  EXPECT_GT(cluster_.state.index.counts(BrokerId{4}).replicas, 0);
  EXPECT_EQ(status().phase, BalancerPhase::balanced);
}

TEST_F(BalancerTest, moves_to_a_broker_that_stays_away_are_cancelled) {
  create("t", 60);
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  run(seconds(10));
  ASSERT_FALSE(cluster_.state.index.moving().empty());
  cluster_.fence(3);
  run(seconds(70));
  EXPECT_TRUE(cluster_.state.index.moving().empty());
  EXPECT_EQ(cluster_.state.index.counts(BrokerId{3}).replicas, 0);
}

TEST_F(BalancerTest, a_new_controller_reports_the_moves_in_progress_and_leaves_no_note_behind) {
  begin_to_fill_broker_3();
  const BalancerReport before = status();
  change_controller();
  for (const seconds time : {seconds(0), seconds(10)}) {
    run(time);
    EXPECT_EQ(status().phase, BalancerPhase::moving);
    EXPECT_EQ(status().moves_left, static_cast<int32_t>(cluster_.state.index.moving().size()));
    EXPECT_EQ(status().bytes_left, before.bytes_left);
  }
  replicas_catch_up_ = true;
  run(seconds(3));
  EXPECT_FALSE(cluster_.state.balancer.is_moving());
  EXPECT_GT(status().replica_moves, 0U);
  EXPECT_TRUE(cluster_.image().broker_config.empty());
}

TEST_F(BalancerTest, a_new_controller_cancels_moves_to_a_dead_broker_except_those_of_a_user) {
  begin_to_fill_broker_3();
  const ReplicaIndex::Partition taken_over = *cluster_.state.index.moving().begin();
  const std::vector<BrokerId> same_target = cluster_.state.balancer.started.at(taken_over).move.after;
  cluster_(AlterReassignments{.partitions = {{{"t", taken_over.second}, same_target}}});
  change_controller();
  cluster_.fence(3);
  run(seconds(55));
  EXPECT_GT(cluster_.state.index.moving().size(), 1U);
  run(seconds(10));
  EXPECT_EQ(cluster_.state.index.moving(), std::set{taken_over});
  EXPECT_TRUE(cluster_.state.balancer.moved.at(taken_over).by_user);
}

TEST_F(BalancerTest, a_decommission_replaces_a_dead_target_also_under_a_new_controller) {
  cluster_.add_broker(3);
  cluster_.place("t", {{0, 1}});
  replicas_catch_up_ = false;
  ASSERT_TRUE(cluster_(Decommission{BrokerId{1}, 10}));
  run(seconds(2));
  ASSERT_EQ(cluster_.partition("t").adding.get(), brokers({2}));
  change_controller();
  cluster_.fence(2);
  run(seconds(65));
  EXPECT_EQ(cluster_.partition("t").adding.get(), brokers({3}));
  EXPECT_NE(status().phase, BalancerPhase::moving);
}

TEST_F(BalancerTest, moves_to_a_broker_whose_disk_fills_up_are_cancelled) {
  create("t", 12);
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  run(seconds(10));
  ASSERT_FALSE(cluster_.state.index.moving().empty());
  falsify_ = [](BrokerHeartbeat& beat) { beat.load.disk_used_bytes = beat.id == BrokerId{3} ? 1'000'000'000 : 0; };
  run(seconds(10));
  EXPECT_TRUE(cluster_.state.index.moving().empty());
  EXPECT_NE(status().phase, BalancerPhase::moving);
}

TEST_F(BalancerTest, a_decommission_cancels_the_moves_of_a_former_controller_to_a_broker_that_is_down) {
  create("t", 12);
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  run(seconds(10));
  ASSERT_FALSE(cluster_.state.index.moving().empty());
  cluster_.fence(3);
  cluster_.state.balancer = {};
  ASSERT_TRUE(cluster_(Decommission{BrokerId{3}, 10}));
  run(seconds(2));
  EXPECT_EQ(cluster_.state.index.counts(BrokerId{3}).replicas, 0);
}

TEST_F(BalancerTest, a_decommission_waits_for_the_sizes_of_partitions_but_not_for_ever) {
  cluster_.add_broker(3);
  create("t", 12);
  falsify_ = [](BrokerHeartbeat& beat) { beat.partition_loads = {}; };
  ASSERT_TRUE(cluster_(Decommission{BrokerId{3}, 10}));
  EXPECT_EQ(run(seconds(100)), 0);
  run(seconds(30));
  EXPECT_EQ(cluster_.state.index.counts(BrokerId{3}).replicas, 0);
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

TEST_F(BalancerTest, a_topic_that_is_created_again_in_the_middle_of_a_plan_is_not_moved_by_it) {
  create("t", 60);
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  run(seconds(10));
  cluster_(DeleteTopics{.topics = {"t"}});
  create("t", 4);
  EXPECT_EQ(run(seconds(5)), 0);
  EXPECT_FALSE(cluster_.state.balancer.is_moving());
}

TEST_F(BalancerTest, a_preview_shows_more_and_fewer_brokers_and_names_a_hot_partition) {
  cluster_.add_broker(3);
  create("t", 24);
  for (int i = 0; i < 24; ++i) rates_[{"t", i}] = 1'000'000;
  run(seconds(1));
  const BalancePreview more = *preview(survey(SurveyFor::preview), {8});
  ASSERT_EQ(more.brokers.size(), 8U);
  EXPECT_FALSE(more.brokers[7].before);
  EXPECT_EQ(more.brokers[7].after->load, more.brokers[0].before->load / 2);
  EXPECT_EQ(more.bytes, 36'000'000U);
  EXPECT_EQ(more.obstacle + more.doubt, "");
  EXPECT_FALSE(preview(survey(SurveyFor::preview), {3})->brokers[3].after);
  EXPECT_GT(preview(survey(SurveyFor::preview), {2})->stuck, 0);
  EXPECT_EQ(TestCluster::code(preview(survey(SurveyFor::preview), {0})), Errc::invalid_argument);
  rates_[{"t", 5}] = 100'000'000;
  run(seconds(1));
  EXPECT_TRUE(preview(survey(SurveyFor::preview), {8})->obstacle.starts_with("partition 5 of topic t alone"));
}

TEST_F(BalancerTest, a_preview_begins_with_the_actual_leaders) {
  create("t", 12);
  for (int i = 0; i < 12; ++i) rates_[{"t", i}] = 1'000'000;
  cluster_.fence(2);
  cluster_.fence(2, false);
  run(seconds(1));
  const BalancePreview elected = *preview(survey(SurveyFor::preview), {});
  EXPECT_EQ(elected.brokers[2].before, (BrokerShare{12'000'000, 12'000'000, 12, 0}));
  EXPECT_EQ(cluster_.state.balancer.loads.at(BrokerId{2}), 12'000'000U);
  EXPECT_EQ(elected.brokers[2].after->leaders, 4);
  ASSERT_EQ(elected.leader_moves, 4);
  EXPECT_NE(elected.moves[0].before.front(), BrokerId{2});
  EXPECT_EQ(elected.moves[0].after.front(), BrokerId{2});
  set(kLeaderRebalanceEnable, "false");
  const BalancePreview kept = *preview(survey(SurveyFor::preview), {});
  EXPECT_EQ(kept.brokers[2].after, kept.brokers[2].before);
  EXPECT_EQ(kept.leader_moves, 0);
}

TEST_F(BalancerTest, the_time_of_a_plan_and_the_time_that_is_left_follow_the_slowest_throttle) {
  cluster_.static_config["follower.replication.throttled.rate"] = "1000";
  cluster_.static_config["leader.replication.throttled.rate"] = "1";
  ASSERT_TRUE(cluster_.create({.name = "t",
                               .partitions = 12,
                               .replication_factor = 3,
                               .config = {{std::string(topic_config::kFollowerThrottledReplicas), "*"}}}));
  run(seconds(1));
  EXPECT_EQ(preview(survey(SurveyFor::preview), {4})->duration, seconds(9'000)) << "nine replicas of 1 MB";
  cluster_.add_broker(3);
  replicas_catch_up_ = false;
  const auto remaining_after = [&](seconds time) {
    run(time);
    return report_of(cluster_.state, cluster_.now, cluster_.quorum, cluster_.context().config).balancer->remaining;
  };
  EXPECT_EQ(remaining_after(seconds(4)), seconds(9'000));
  EXPECT_EQ(remaining_after(seconds(10)), seconds(8'990));
  change_controller();
  cluster_.state.apply(cluster_.image().applied.next(),
                       ConfigRecord{4, "3", "follower.replication.throttled.rate", "9000"});
  EXPECT_EQ(remaining_after(seconds(0)), seconds(1'000));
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

TEST(LoadTable, a_new_leader_takes_over_the_load_of_its_predecessor_gradually) {
  TestCluster cluster(2);
  cluster.place("t", {{0, 1}});
  const Uuid id = cluster.image().find_topic("t")->id;
  LoadTable table;
  const auto written_after = [&](int broker, uint64_t rate, uint32_t measured) {
    const PartitionLoad load{
        .topic = id, .partition = PartitionIndex{0}, .written_bytes = rate, .measured_seconds = measured};
    table.note(BrokerId{broker}, std::span(&load, 1), cluster.image(), cluster.now.monotonic);
    return table.of(id)[0].traffic.written_bytes;
  };
  EXPECT_EQ(written_after(0, 1'000, 60), 1'000);
  EXPECT_EQ(written_after(1, 5, 60), 1'000) << "it does not lead";
  cluster.fence(0);
  EXPECT_EQ(written_after(1, 0, 0), 1'000);
  EXPECT_EQ(written_after(1, 2'000, 30), 1'500);
  EXPECT_EQ(written_after(1, 2'000, 60), 2'000);
}

}  // namespace
}  // namespace millrace::metadata
