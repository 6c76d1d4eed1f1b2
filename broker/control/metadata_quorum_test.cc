#include <set>

#include "broker/control/metadata_quorum_test_support.h"

namespace millrace::control {
namespace {

using std::chrono::milliseconds;

using MetadataQuorumTest = QuorumTest;
INSTANTIATE_TEST_SUITE_P(seeds, MetadataQuorumTest, testing::Range<uint64_t>(1, 9));

TEST_P(MetadataQuorumTest, a_single_voter_leads_at_once_and_its_controller_writes_the_cluster) {
  start(1, {1});
  ASSERT_TRUE(until([this] { return members_[1].images->load()->cluster_id == "c"; }));
  EXPECT_EQ(members_[1].images->load()->controller, BrokerId{1});
  EXPECT_LE(clock_.now().time_since_epoch(), milliseconds(50));
}

TEST_P(MetadataQuorumTest, what_was_answered_is_there_after_a_restart_from_snapshot_and_log) {
  start(1, {1});
  register_broker(1);
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(make_topic("t" + std::to_string(i))) << i;
  kill(1);
  start(1, {1});
  ASSERT_TRUE(until([this] { return members_[1].images->load()->topics().size() == 50; }));
  EXPECT_GT(members_[1].quorum->node().status().snapshot, raft::Index{0}) << "the test is meant to cross a snapshot";
  ASSERT_TRUE(make_topic("more"));
}

TEST_P(MetadataQuorumTest, three_voters_have_one_controller_and_the_same_image) {
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  register_broker(1);
  ASSERT_TRUE(make_topic("t"));
  ASSERT_TRUE(until([this] { return same_images(); }));
  for (auto& [id, member] : members_) {
    EXPECT_NE(member.images->load()->find_topic("t"), nullptr) << id;
    EXPECT_EQ(member.images->load()->controller, BrokerId{active()}) << id;
    EXPECT_EQ(member.quorum->host().is_active(), id == active());
  }
}

TEST_P(MetadataQuorumTest, the_controller_moves_when_its_broker_dies_and_nothing_answered_is_lost) {
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  register_broker(1);
  for (int round = 0; round < 6; ++round) {
    ASSERT_TRUE(make_topic("t" + std::to_string(round)));
    const int ended = active();
    kill(ended);
    ASSERT_TRUE(make_topic("u" + std::to_string(round))) << "without broker " << ended;
    start(ended, {1, 2, 3});
  }
  ASSERT_TRUE(until([this] { return same_images(); }));
  EXPECT_EQ(members_[1].images->load()->topics().size(), 12u);
}

TEST_P(MetadataQuorumTest, a_controller_that_is_cut_off_gives_up_and_follows) {
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  register_broker(1);
  ASSERT_TRUE(make_topic("t"));
  const int old = active();
  network_.cut(BrokerId{old}, true);
  ASSERT_TRUE(until([&] { return !members_[old].quorum->host().is_active(); }));
  ASSERT_TRUE(until([&] { return active() >= 0; }));
  ASSERT_TRUE(make_topic("u"));
  network_.cut(BrokerId{old}, false);
  ASSERT_TRUE(until([&] { return members_[old].images->load()->find_topic("u") != nullptr && same_images(); }));
}

TEST_P(MetadataQuorumTest, a_broker_that_is_no_voter_follows_the_log) {
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  register_broker(1);
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(make_topic("t" + std::to_string(i)));
  start(4, {1, 2, 3}, false);
  ASSERT_TRUE(until([this] { return members_[4].images->load()->topics().size() == 30; }));
  ASSERT_TRUE(make_topic("more"));
  ASSERT_TRUE(until([this] { return members_[4].images->load()->find_topic("more") != nullptr; }));
}

// Brokers 1 to 3 vote, lose their disks, and come back; 4 and 5 have all of the old metadata.
class LostVotersTest : public QuorumTest {
 protected:
  void lose_voters() {
    for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
    for (const int id : {4, 5}) start(id, {1, 2, 3}, false);
    register_broker(1);
    ASSERT_TRUE(make_topic("old"));
    ASSERT_TRUE(until([this] { return has(4, "old") && has(5, "old"); }));
    ASSERT_TRUE(until([this] { return last_of(4) == last_of(1) && last_of(5) == last_of(1); }));
    scheduler_.run_for(milliseconds(100));  // until the logs are on disk
    end_ = last_of(1);
    for (const int id : {4, 5}) kill(id);
    for (const int id : {1, 2, 3}) lose_disk(id);
    run(std::chrono::seconds(1));  // messages in transit are lost
  }
  bool has(int id, const std::string& topic) { return members_[id].images->load()->find_topic(topic) != nullptr; }
  raft::Index last_of(int id) { return members_[id].quorum->node().status().last; }
  void run(std::chrono::seconds time) { scheduler_.run_for(time); }

  raft::Index end_;  // of the old log
};
INSTANTIATE_TEST_SUITE_P(seeds, LostVotersTest, testing::Range<uint64_t>(1, 5));

TEST_P(LostVotersTest, a_cluster_that_began_anew_takes_nothing_from_brokers_with_the_old_log) {
  std::set<int> told;
  tune_ = [&told](raft::NodeOptions& node) {
    node.on_other_log = [&told, id = node.core.self.node.value()](BrokerId) { told.insert(id); };
  };
  lose_voters();
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  register_broker(1);
  ASSERT_TRUE(make_topic("new"));
  for (const int id : {4, 5}) start(id, {1, 2, 3}, false);
  run(std::chrono::seconds(20));
  for (const int id : {4, 5}) {
    EXPECT_EQ(last_of(id), end_) << id;
    EXPECT_FALSE(has(id, "new")) << id;
    EXPECT_TRUE(told.contains(id)) << id;
  }
  EXPECT_EQ(told.size(), 2u) << "those who began the new log have nothing to look for";
}

TEST_P(LostVotersTest, voters_without_a_log_begin_none_while_they_hear_of_one) {
  lose_voters();
  for (const int id : {4, 5}) start(id, {1, 2, 3}, false);
  for (const int id : {1, 2}) start(id, {1, 2, 3});
  run(std::chrono::seconds(5));
  start(3, {1, 2, 3});
  run(std::chrono::seconds(20));
  EXPECT_EQ(active(), -1);
  EXPECT_EQ(last_of(4), end_);
}

TEST_P(LostVotersTest, brokers_of_a_cluster_that_had_a_log_begin_no_other_one) {
  lose_voters();
  tune_ = [](raft::NodeOptions& node) { node.may_begin = false; };
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  run(std::chrono::seconds(20));
  EXPECT_EQ(active(), -1);
  EXPECT_EQ(last_of(1), raft::Index{0});
}

TEST_P(LostVotersTest, the_cluster_goes_on_with_the_log_of_the_broker_that_is_named) {
  lose_voters();
  const raft::Recovery recovery{BrokerId{4}, Uuid::from_random(1, 2)};
  tune_ = [&](raft::NodeOptions& node) {
    node.may_begin = false;
    node.store.recovery = recovery;
  };
  for (const int id : {1, 2, 3, 4, 5}) start(id, {1, 2, 3, 4}, false);
  ASSERT_TRUE(until([this] { return active() == 4; }));
  ASSERT_TRUE(make_topic("new"));
  const auto all_have = [this](const std::string& topic) {
    return has(1, topic) && has(2, topic) && has(3, topic) && has(4, topic) && has(5, topic);
  };
  ASSERT_TRUE(until([&] { return all_have("old") && all_have("new"); }));
  // The recovery happens only once, although the next processes have the same setting.
  const raft::Index alone_since = members_[4].quorum->node().status().configuration_at;
  for (const int id : {4, 5}) {
    kill(id);
    start(id, {1, 2, 3, 4}, false);
  }
  EXPECT_TRUE(until([&] { return all_have("new"); }));
  EXPECT_EQ(members_[4].quorum->node().status().configuration_at, alone_since);
}

// Broker 5 starts too early: broker 4, which it is to follow, never comes back.
TEST_P(LostVotersTest, a_broker_that_was_to_follow_can_be_named_after_the_first_one_is_lost_as_well) {
  lose_voters();
  raft::Recovery recovery{BrokerId{4}, Uuid::from_random(1, 2)};
  tune_ = [&](raft::NodeOptions& node) {
    node.may_begin = false;
    node.store.recovery = recovery;
  };
  for (const int id : {1, 2, 3, 5}) start(id, {1, 2, 3, 4, 5}, false);
  run(std::chrono::seconds(5));
  const raft::NodeStatus status = members_[5].quorum->node().status();
  EXPECT_EQ(status.last, raft::Index{0});
  EXPECT_EQ(status.newest_log().last.index, end_);
  EXPECT_TRUE(status.is_log_aside());
  EXPECT_EQ(status.newest_log().configuration.voters.size(), 3u);
  EXPECT_EQ(members_[1].quorum->node().status().newest_log().last.index, raft::Index{0});

  lose_disk(4);
  recovery = {BrokerId{5}, Uuid::from_random(1, 3)};
  for (const int id : {1, 2, 3, 5}) kill(id);
  for (const int id : {1, 2, 3, 4, 5}) start(id, {1, 2, 3, 4, 5}, false);
  ASSERT_TRUE(until([this] { return active() == 5; }));
  ASSERT_TRUE(make_topic("new"));
  EXPECT_TRUE(until([this] { return has(1, "old") && has(4, "old") && has(4, "new"); }));
  EXPECT_EQ(members_[5].quorum->node().status().newest_log().last.index, last_of(5));
  EXPECT_FALSE(members_[5].quorum->node().status().is_log_aside());
}

// The lost volumes came back, and the old quorum leads. Broker 3 was told of the recovery too early.
TEST_P(MetadataQuorumTest, a_broker_votes_again_with_its_old_log_after_a_recovery_was_called_off) {
  for (const int id : {1, 2, 3}) start(id, {1, 2, 3});
  register_broker(1);
  ASSERT_TRUE(make_topic("old"));
  ASSERT_TRUE(until([this] { return members_[3].images->load()->find_topic("old") != nullptr; }));
  kill(3);
  tune_ = [](raft::NodeOptions& node) { node.store.recovery = raft::Recovery{BrokerId{1}, Uuid::from_random(1, 2)}; };
  start(3, {1, 2, 3});
  scheduler_.run_for(std::chrono::seconds(5));
  EXPECT_TRUE(members_[3].quorum->node().status().is_log_aside());
  kill(3);
  tune_ = nullptr;
  start(3, {1, 2, 3});
  kill(2);
  scheduler_.run_for(std::chrono::seconds(5));
  register_broker(1);  // its session has ended
  ASSERT_TRUE(make_topic("new"));
  EXPECT_TRUE(until([this] { return members_[3].images->load()->find_topic("new") != nullptr; }));
}

TEST_P(LostVotersTest, brokers_that_lost_the_last_copy_of_a_partition_are_let_in_after_a_recovery) {
  lose_voters();
  tune_ = [recovery = raft::Recovery{BrokerId{4}, Uuid::from_random(1, 2), {BrokerId{1}}}](raft::NodeOptions& node) {
    node.may_begin = false;
    node.store.recovery = recovery;
  };
  for (const int id : {1, 2, 3, 4, 5}) start(id, {1, 2, 3, 4}, false);
  ASSERT_TRUE(until([this] { return active() == 4; }));
  run(std::chrono::seconds(5));
  register_broker(1);
  EXPECT_TRUE(until(
      [this] { return members_[4].images->load()->find_partition("old", PartitionIndex{0})->leader == BrokerId{1}; }));
}

}  // namespace
}  // namespace millrace::control
