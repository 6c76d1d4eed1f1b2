// How a leader and its followers handle records that are damaged on disk.

#include <algorithm>

#include "broker/protocol/batch_header.h"
#include "broker/replication/links/replication_cluster_test_support.h"

namespace millrace::replication {
namespace {

using namespace testing;

class DamageTest : public ReplicationClusterTest {
 protected:
  static void damage_first_record(SimBroker& broker, const std::string& topic = "t") {
    broker.fs().flip_bit("/data/" + topic + "-0/00000000000000000000.log",
                         uint64_t{8} * protocol::kBatchHeaderBytes + 32);
  }
  // C returns and needs all records of A. The first one is damaged there.
  void leave_c_behind_damage() {
    c_.crash();
    controller_.fence(kC);
    run(milliseconds(100));
    for (const char* value : {"a", "b"}) append(a_, {value});
    run(milliseconds(100));
    damage_first_record(a_);
    c_.start();
  }
  // B has a bad sector in the middle of a large record, and cannot open its log.
  void restart_b_with_a_bad_sector(bool is_eligible) {
    create({kA, kB});
    for (const std::string& value : written_) append(a_, {value});
    ASSERT_TRUE(run_until([&] { return is_level(b_); }));
    b_.stop_cleanly();
    controller_.fence(kB);
    if (is_eligible) controller_.make_eligible(kB);
    b_.fs().fail_reads_at("/data/t-0/00000000000000000000.log", 8'200);  // just behind the last header
    b_.start();
    ASSERT_EQ(b_.find("t"), nullptr);
  }
  void retry_for(seconds time) {
    for (; time > seconds(0); --time) {
      controller_.resend();
      run(seconds(1));
    }
  }
  bool is_member(BrokerId broker) {
    const std::vector<BrokerId>& isr = state().isr;
    return std::find(isr.begin(), isr.end(), broker) != isr.end();
  }
  bool all_are_level() { return state().isr.size() == 3 && is_level(b_) && is_level(c_); }

  const Values written_{std::string(8'000, 'a'), std::string(12'000, 'b')};
};

TEST_F(DamageTest, a_damaged_leader_that_nobody_can_follow_keeps_its_partition_and_disturbs_no_other) {
  create({kA, kC});
  create({kA, kC}, "other");
  leave_c_behind_damage();
  const uint64_t broken = c_.metrics().broken_links.value();
  append(a_, {"x"}, Acks::leader, "other");
  ASSERT_TRUE(run_until([&] { return c_.find("other") != nullptr && at(c_, "other").high_watermark == Offset{1}; }));
  run(seconds(20));
  EXPECT_EQ(c_.metrics().broken_links.value(), broken);
  EXPECT_EQ(c_.metrics().damaged_messages.value(), 0u);
  EXPECT_EQ(state().isr, std::vector{kA});
  EXPECT_EQ(a_.find("t")->damage(), Offset{0});
  EXPECT_EQ(fetch(a_, 0).error().code, Errc::corrupt);
  EXPECT_EQ(read(a_, 1), Values({"b"})) << "what lies behind the damage is served";
}

TEST_F(DamageTest, a_leader_whose_damaged_records_a_follower_needs_lets_another_lead_and_fetches_them_again) {
  create();
  leave_c_behind_damage();
  ASSERT_TRUE(run_until([&] { return state().leader == kB && all_are_level(); }));
  for (SimBroker* broker : {&a_, &b_, &c_}) EXPECT_EQ(read(*broker), Values({"a", "b"}));
  EXPECT_EQ(a_.metrics().refetches.value(), 1u);
  EXPECT_FALSE(a_.find("t")->damage());
}

TEST_F(DamageTest, a_leader_whose_damaged_records_a_consumer_asks_for_lets_another_lead) {
  create();
  for (const char* value : {"a", "b"}) append(a_, {value});
  ASSERT_TRUE(run_until([&] { return all_are_level(); }));
  damage_first_record(a_);
  EXPECT_EQ(fetch(a_, 0, ReadFrom::leader).error().code, Errc::io) << "clients look for another leader";
  ASSERT_TRUE(run_until([&] { return state().leader == kB && all_are_level(); }));
  EXPECT_EQ(read(a_), Values({"a", "b"}));
}

TEST_F(DamageTest, a_leader_that_was_alone_lets_another_lead_as_soon_as_one_is_in_sync) {
  create({kA, kB});
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  b_.crash();
  controller_.fence(kB);
  run(milliseconds(100));
  damage_first_record(a_);
  EXPECT_EQ(fetch(a_, 0).error().code, Errc::corrupt);
  b_.start();
  ASSERT_TRUE(run_until([&] { return state().leader == kB && state().isr.size() == 2; }));
  EXPECT_EQ(read(a_), Values({"a"}));
}

TEST_F(DamageTest, records_damaged_on_a_followers_disk_come_again_once_it_is_out_of_sync) {
  create();
  append(a_, {"a"});
  append(a_, {"b"});
  ASSERT_TRUE(run_until([&] { return is_level(b_) && is_level(c_); }));
  b_.stop_cleanly();
  damage_first_record(b_);
  b_.start();
  ASSERT_TRUE(run_until([&] { return state().isr.size() == 3; }));
  EXPECT_EQ(fetch(b_, 0).error().code, Errc::io) << "who asks the leader gets them";
  ASSERT_TRUE(run_until([&] { return b_.metrics().refetches.value() == 1 && state().isr.size() == 3; }));
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  EXPECT_EQ(read(b_), Values({"a", "b"}));
}

TEST_F(DamageTest, a_follower_keeps_damaged_records_while_the_in_sync_set_may_have_it_though_its_image_does_not) {
  create();
  for (const char* value : {"a", "b"}) append(a_, {value});
  ASSERT_TRUE(run_until([&] { return all_are_level(); }));
  controller_.fence(kB);
  ASSERT_TRUE(run_until([&] { return !is_member(kB); }));
  run(milliseconds(100));
  controller_.set_reachable(kB, false);
  controller_.unfence(kB);
  ASSERT_TRUE(run_until([&] { return is_member(kB); })) << "which it does not hear";
  damage_first_record(b_);
  EXPECT_EQ(fetch(b_, 0).error().code, Errc::io);
  ASSERT_TRUE(run_until([&] {
    EXPECT_TRUE(!is_member(kB) || at(b_).log_end == Offset{2}) << "the controller counts on what it has";
    return b_.metrics().refetches.value() == 1;
  }));
  controller_.set_reachable(kB, true);
  ASSERT_TRUE(run_until([&] { return all_are_level(); }));
  EXPECT_EQ(read(b_), Values({"a", "b"}));
}

TEST_F(DamageTest, a_leader_that_cannot_open_its_log_hands_over_and_counts_the_replica) {
  ASSERT_TRUE(a_.fs().open("/data/t-0", io::OpenMode::create));  // a file in the place of the directory
  create({kA, kB});
  ASSERT_TRUE(steps_.run_until([&] { return state().leader == kB; }, seconds(3)));
  run(milliseconds(200));
  const Appended appended = append(b_, {"a"});
  EXPECT_TRUE(run_until([&] { return *b_.find("t")->is_acknowledged(appended); }));
  EXPECT_EQ(state().isr, std::vector{kB});
  EXPECT_EQ(a_.manager().unreadable().all, 1);
  EXPECT_EQ(a_.manager().unreadable().led, 0);
}

TEST_F(DamageTest, a_leader_without_file_descriptors_hands_over_only_if_the_shortage_lasts) {
  a_.fs().leave_descriptors(0);
  create();
  run(seconds(3));
  EXPECT_EQ(state().leader, kA);
  EXPECT_EQ(a_.manager().unreadable().led, 1);
  EXPECT_TRUE(steps_.run_until([&] { return state().leader != kA; }, seconds(4)));
}

TEST_F(DamageTest, a_leader_with_corrupt_records_counts_its_partition_as_unreadable) {
  create({kA});
  append(a_, {"a"});
  damage_first_record(a_);
  EXPECT_EQ(fetch(a_, 0).error().code, Errc::corrupt);
  EXPECT_TRUE(steps_.run_until([&] { return a_.manager().unreadable().led == 1; }, seconds(2)));
}

TEST_F(DamageTest, records_behind_damage_count_in_the_search_for_the_longest_log) {
  create({kA});
  for (const char* value : {"a", "b"}) append(a_, {value});
  damage_first_record(a_);
  ASSERT_FALSE(fetch(a_, 0));
  controller_.seek_longest_logs();
  run(seconds(1));
  EXPECT_EQ(a_.manager().sought_log_ends().at(0).end, Offset{2});
}

TEST_F(DamageTest, a_replica_with_a_bad_sector_is_repaired_before_it_is_in_sync_again) {
  restart_b_with_a_bad_sector(false);
  retry_for(seconds(30));
  ASSERT_TRUE(is_member(kB));
  a_.crash();
  controller_.fence(kA);
  run(seconds(1));
  EXPECT_TRUE(read(b_) == written_);
}

TEST_F(DamageTest, a_replica_remembers_an_overwritten_sector_until_it_is_repaired) {
  restart_b_with_a_bad_sector(false);
  a_.crash();  // The controller does not notice, so A still counts as the leader.
  retry_for(seconds(30));
  ASSERT_NE(b_.find("t"), nullptr);
  b_.stop_cleanly();
  b_.start();
  EXPECT_EQ(b_.find("t")->damage(), Offset(0));
  a_.start();
  retry_for(seconds(5));
  ASSERT_TRUE(is_member(kB));
  b_.stop_cleanly();
  b_.start();
  EXPECT_EQ(b_.find("t")->damage(), std::nullopt);
}

TEST_F(DamageTest, an_eligible_replica_with_a_lasting_bad_sector_gives_up_its_eligibility_and_is_repaired) {
  restart_b_with_a_bad_sector(true);
  retry_for(seconds(15));
  EXPECT_FALSE(state().elr.empty()) << "the error may be transient";
  retry_for(seconds(15));
  ASSERT_TRUE(state().elr.empty() && is_member(kB));
  EXPECT_TRUE(read(b_) == written_);
}

TEST_F(DamageTest, a_leader_without_its_log_does_not_hand_over_to_a_replica_without_one) {
  for (SimBroker* broker : {&a_, &b_}) ASSERT_TRUE(broker->fs().open("/data/t-0", io::OpenMode::create));
  create({kA, kB});
  run(seconds(10));
  EXPECT_EQ(state().isr, std::vector({kA, kB}));
}

TEST_F(DamageTest, a_leader_without_its_log_does_not_hand_over_to_a_replica_that_has_lost_records) {
  create({kA, kB});
  const Uuid topic_id = a_.find("t")->topic_id();
  a_.keeper().set_unopened({{topic_id, PartitionIndex{0}, state(), Offset{5}, TimePoint()}});
  const auto subscribe_at = [&](int64_t log_end) {
    a_.keeper().hand_over_to({kB, b_.keeper().broker_epoch()}, {.topic_id = topic_id,
                                                                .partition = PartitionIndex{0},
                                                                .leader_epoch = state().leader_epoch,
                                                                .log_end = Offset{log_end}});
    run(milliseconds(200));
    return state().leader;
  };
  EXPECT_EQ(subscribe_at(4), kA);
  EXPECT_EQ(subscribe_at(5), kB);
}

}  // namespace
}  // namespace millrace::replication
