#include "broker/metadata/state/log_search.h"

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

using std::chrono::seconds;

// Brokers 0, 1 and 2 have the partition, and lose power together.
struct LogSearchTest : testing::Test {
  TestCluster cluster{3};

  void make(int min_insync = 2) {
    cluster.static_config = {{"min.insync.replicas", std::to_string(min_insync)}};
    ENSURE(cluster.create({.name = "t", .assignments = {{PartitionIndex{0}, brokers({0, 1, 2})}}}).has_value());
  }
  const PartitionImage& partition() { return cluster.partition("t"); }
  void lose_power(std::vector<int> ids) {
    for (const int id : ids) cluster.start(id, false);
  }
  // The broker serves, and reports the end of its log.
  void tell(int id, int last_epoch, int64_t end) { cluster.tell_log_ends(id, LeaderEpoch{last_epoch}, Offset{end}); }
  void tick() { cluster(Tick{}); }
};

TEST_F(LogSearchTest, after_a_power_loss_of_all_the_longest_log_leads_and_the_others_follow_it) {
  for (const int min_insync : {1, 2, 3}) {
    SCOPED_TRACE(min_insync);
    make(min_insync);
    lose_power({2, 0, 1});
    for (const int id : {2, 0, 1}) cluster.beat(id);
    tick();
    EXPECT_EQ(partition().leader, kNoBroker) << "the last one to register has no better log than others";
    const LeaderEpoch before = partition().leader_epoch;
    tell(1, 0, 70);
    tell(0, 0, 80);
    tick();
    EXPECT_EQ(partition().leader, kNoBroker) << "broker 2 has not said anything yet";
    tell(2, 0, 90);
    tick();
    EXPECT_EQ(partition().leader, BrokerId{2});
    EXPECT_EQ(partition().isr, brokers({2}));
    EXPECT_EQ(partition().last_known_elr, brokers({0, 1})) << "they may cut what was committed";
    EXPECT_GT(partition().leader_epoch, before);
    ASSERT_TRUE(cluster(cluster.isr_change("t", {2, 0})).has_value());
    EXPECT_EQ(partition().last_known_elr, brokers({1}));
    ASSERT_TRUE(cluster(DeleteTopics{{std::string("t")}}).topics.at(0));
  }
}

TEST_F(LogSearchTest, a_newer_leader_epoch_beats_a_longer_log) {
  make();
  lose_power({0, 1, 2});
  for (const int id : {0, 1, 2}) cluster.beat(id);
  tick();
  tell(0, 3, 100);
  tell(1, 4, 60);
  tell(2, 4, 61);
  tick();
  EXPECT_EQ(partition().leader, BrokerId{2});
}

TEST_F(LogSearchTest, a_member_that_has_everything_is_waited_for_and_leads) {
  make();
  lose_power({0, 1});
  cluster.fence(2);
  for (const int id : {0, 1}) cluster.beat(id);
  tell(0, 0, 90);
  tell(1, 0, 90);
  cluster.pass(kLogSearchPatience * 2);
  for (const int id : {0, 1}) cluster.beat(id);
  tick();
  EXPECT_EQ(partition().leader, kNoBroker) << "its machine may have stayed up, and only it knows";
  cluster.start(2);
  cluster.beat(2);
  EXPECT_EQ(partition().leader, BrokerId{2});
}

TEST_F(LogSearchTest, a_lost_member_that_stays_away_is_waited_for_a_while) {
  make();
  lose_power({0, 1, 2});
  for (const int id : {1, 2}) cluster.beat(id);
  tick();
  tell(1, 0, 50);
  tell(2, 0, 60);
  tick();
  EXPECT_EQ(partition().leader, kNoBroker);
  cluster.pass(kLogSearchPatience + seconds(1));
  for (const int id : {1, 2}) cluster.beat(id);
  tick();
  EXPECT_EQ(partition().leader, BrokerId{2});
}

TEST_F(LogSearchTest, the_last_one_in_sync_is_not_replaced_by_a_replica_that_fell_behind_long_ago) {
  make(1);
  ASSERT_TRUE(cluster(cluster.isr_change("t", {0})).has_value());
  lose_power({0});
  for (const int id : {1, 2}) cluster.beat(id);
  tick();
  const auto wait_for = [&](Duration time) {
    for (; time > Duration::zero(); time -= seconds(1)) {
      cluster.pass(seconds(1));
      for (const int id : {1, 2}) tell(id, 0, 10);
      tick();
    }
  };
  wait_for(kLogSearchPatience * 10);
  EXPECT_EQ(partition().leader, kNoBroker) << "it lost power again before it could tell";
  (void)cluster(AlterConfigs{.resources = {{{2, "t"}, {{"unclean.leader.election.enable", 0, "true"}}}}});
  wait_for(seconds(1));
  EXPECT_EQ(partition().leader, BrokerId{1});
}

TEST_F(LogSearchTest, an_unclean_election_that_is_asked_for_takes_the_longest_log_that_is_known) {
  make();
  lose_power({0, 1, 2});
  for (const int id : {0, 1}) cluster.beat(id);
  tick();
  tell(0, 0, 10);
  tell(1, 0, 20);
  const PartitionName name{"t", PartitionIndex{0}};
  ASSERT_TRUE(cluster(ElectLeaders{.kind = ElectionKind::unclean, .partitions = {{name}}}).partitions.at(0).second);
  EXPECT_EQ(partition().leader, BrokerId{1});
}

TEST_F(LogSearchTest, a_new_replica_that_was_in_sync_may_have_the_longest_log) {
  cluster.static_config = {{"min.insync.replicas", "2"}};  // so that the move does not end
  cluster.place("t", {{0, 1}});
  const PartitionName name{"t", PartitionIndex{0}};
  ASSERT_TRUE(cluster(AlterReassignments{.partitions = {{name, brokers({1, 2})}}}).partitions.at(0).second);
  cluster.fence(1);
  ASSERT_TRUE(cluster(cluster.isr_change("t", {0, 2})).has_value());
  ASSERT_EQ(partition().adding, brokers({2}));
  lose_power({2, 0});
  for (const int id : {0, 2}) cluster.beat(id);
  tick();
  cluster.pass(kLogSearchPatience + seconds(1));
  tell(0, 0, 10);
  tell(2, 0, 20);
  tick();
  EXPECT_EQ(partition().leader, BrokerId{2});
}

TEST_F(LogSearchTest, a_member_that_still_verifies_its_logs_is_waited_for_however_long_that_takes) {
  make();
  lose_power({0, 1, 2});
  for (const int id : {1, 2}) cluster.beat(id);
  tick();
  tell(1, 0, 50);
  tell(2, 0, 60);
  for (int i = 0; i < 100; ++i) {
    cluster.pass(seconds(1));
    for (const int id : {1, 2}) cluster.beat(id);
    ASSERT_TRUE(cluster(BrokerHeartbeat{.id = BrokerId{0}, .epoch = cluster.epoch(0), .metadata_offset = Offset{-1}}));
    tick();
  }
  EXPECT_EQ(partition().leader, kNoBroker);
  tell(0, 0, 70);
  tick();
  EXPECT_EQ(partition().leader, BrokerId{0});
}

TEST_F(LogSearchTest, what_a_broker_said_before_it_lost_power_again_does_not_count) {
  make();
  lose_power({0, 1, 2});
  for (const int id : {0, 1, 2}) cluster.beat(id);
  tick();
  tell(0, 0, 90);
  tell(1, 0, 80);
  lose_power({0});
  tell(2, 0, 70);
  tick();
  EXPECT_EQ(partition().leader, kNoBroker);
  cluster.beat(0);
  tell(0, 0, 60);
  tick();
  EXPECT_EQ(partition().leader, BrokerId{1});
}

TEST_F(LogSearchTest, brokers_of_older_releases_tell_nothing_and_the_last_one_in_sync_leads) {
  make();
  lose_power({0, 1, 2});
  for (const int id : {0, 1, 2}) cluster.beat(id);
  tick();
  cluster.pass(kLogSearchPatience + seconds(1));
  for (const int id : {0, 1, 2}) cluster.beat(id);
  tick();
  EXPECT_EQ(partition().leader, BrokerId{2});
}

TEST_F(LogSearchTest, a_partition_of_one_replica_has_nothing_to_compare) {
  ENSURE(cluster.create({.name = "t", .assignments = {{PartitionIndex{0}, brokers({1})}}}).has_value());
  lose_power({1});
  cluster.beat(1);
  EXPECT_EQ(partition().leader, BrokerId{1});
}

}  // namespace
}  // namespace millrace::metadata
