// Tests of the rates at which replicas copy what they lack.

#include "broker/replication/links/replication_cluster_test_support.h"

namespace millrace::replication {
namespace {

using namespace testing;

// C lacks far more than a window, and more than a leader keeps in memory.
class ThrottleTest : public ReplicationClusterTest {
 protected:
  static constexpr int kBatches = 160;
  static constexpr size_t kBatchBytes = 50'000;

  void append_much(const std::string& topic = "t") {
    for (int i = 0; i < kBatches; ++i) append(a_, {std::string(kBatchBytes, 'x')}, Acks::leader, topic);
  }
  bool has_all(SimBroker& follower, const std::string& topic) {
    return follower.find(topic) != nullptr && at(follower, topic).log_end == at(a_, topic).log_end;
  }
  void leave_c_behind() {
    if (a_.find("t") == nullptr) create();
    c_.crash();
    append_much();
    ASSERT_TRUE(run_until([&] { return state().isr.size() == 2; }));
    run(milliseconds(100));  // until the leader learns of it
    c_.start();
    began_at_ = clock_.now();
    sent_before_ = a_.metrics().sent_catch_up_bytes.value();
  }
  Duration until_level() {
    EXPECT_TRUE(run_until([&] { return state().isr.size() == 3 && is_level(c_); }));
    return clock_.now() - began_at_;
  }
  // Checks that records were read from the log for C at about this rate. The first message costs no time. The newest
  // records cost none either, because a leader has them in memory.
  void expect_rate(double bytes_per_second) {
    const double seconds_taken = std::chrono::duration<double>(until_level()).count();
    const auto bytes = static_cast<double>(a_.metrics().sent_catch_up_bytes.value() - sent_before_);
    EXPECT_GT(bytes, 4'000'000);
    EXPECT_LT((bytes - kFreeBytes) / seconds_taken, bytes_per_second);
    EXPECT_GT(bytes / seconds_taken, bytes_per_second / 2);
  }
  static constexpr double kFreeBytes = kCatchUpWindowBytes;  // may be in transit when the rate begins to count
  TimePoint began_at_;
  uint64_t sent_before_ = 0;
};

TEST_F(ThrottleTest, without_one_a_replica_is_brought_up_at_once) {
  leave_c_behind();
  EXPECT_LT(until_level(), seconds(3));
}

TEST_F(ThrottleTest, a_leader_sends_what_is_behind_no_faster_than_its_rate) {
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "800000");
  create();
  configure("leader.replication.throttled.replicas", "0:1");
  leave_c_behind();
  expect_rate(800'000);
}

TEST_F(ThrottleTest, a_follower_takes_what_it_lacks_no_faster_than_its_rate) {
  controller_.configure_broker(kC, "follower.replication.throttled.rate", "800000");
  create();
  configure("follower.replication.throttled.replicas", "*");
  leave_c_behind();
  expect_rate(800'000);
}

TEST_F(ThrottleTest, replicas_that_no_topic_names_are_as_fast_as_they_can_be) {
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "1000");
  controller_.configure_broker(kC, "follower.replication.throttled.rate", "1000");
  create();
  configure("leader.replication.throttled.replicas", "0:3,1:1");
  configure("follower.replication.throttled.replicas", "0:1,0:2");
  leave_c_behind();
  EXPECT_LT(until_level(), seconds(3));
}

TEST_F(ThrottleTest, those_in_sync_are_not_slowed_down) {
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "1000");
  for (const BrokerId id : {kB, kC}) controller_.configure_broker(id, "follower.replication.throttled.rate", "1000");
  create();
  configure("leader.replication.throttled.replicas", "*");
  configure("follower.replication.throttled.replicas", "*");
  run(milliseconds(100));
  for (int i = 0; i < kBatches; ++i) {
    const Appended all = append(a_, {std::string(kBatchBytes, 'x')});
    ASSERT_TRUE(steps_.run_until([&] { return *a_.find("t")->is_acknowledged(all); }, seconds(1))) << i;
  }
  // More records than the leader keeps in memory: the followers read the log, but are in sync.
  for (int i = 0; i < 4; ++i) append(a_, {std::string(900'000, 'x')}, Acks::leader);
  const Appended last = append(a_, {"last"});
  EXPECT_TRUE(steps_.run_until([&] { return *a_.find("t")->is_acknowledged(last); }, seconds(2)));
}

class PaceTest : public ThrottleTest {
 protected:
  void SetUp() override {
    controller_.configure_broker(kA, "millrace.replication.catch.up.min.bytes.per.second", "1048576");
    ThrottleTest::SetUp();
  }
  Duration until_in_sync_while_writing(size_t bytes, Duration every = milliseconds(50)) {
    while (state().isr.size() < 3 && clock_.now() - began_at_ < seconds(15)) {
      append(a_, {std::string(bytes, 'x')});
      run(every);
    }
    return clock_.now() - began_at_;
  }
};

TEST_F(PaceTest, a_replica_catches_up_slowly_at_first_while_its_leader_replicates_new_records) {
  leave_c_behind();
  const Duration taken = until_in_sync_while_writing(10);
  EXPECT_GT(taken, milliseconds(1500));
  EXPECT_LT(taken, seconds(10));
}

TEST_F(PaceTest, a_replica_gains_on_a_producer_that_is_faster_than_the_pace) {
  leave_c_behind();
  EXPECT_LT(until_in_sync_while_writing(500'000), seconds(10));  // the lowest rate needs 8 s for what C lacks
}

TEST_F(PaceTest, a_distant_replica_gains_although_each_batch_is_larger_than_a_paced_message) {
  leave_c_behind();
  network_.set_delay_max(milliseconds(40));
  EXPECT_LT(until_in_sync_while_writing(kBatchBytes, milliseconds(10)), seconds(10));
}

TEST_F(PaceTest, a_leader_without_producers_is_not_slowed_down_by_the_partitions_that_have_caught_up) {
  create({kA, kB, kC}, "small");
  create();
  c_.crash();
  for (int i = 0; i < 3; ++i) append(a_, {std::string(900'000, 'x')}, Acks::leader, "small");
  for (int i = 0; i < 2; ++i) append_much();
  ASSERT_TRUE(run_until([&] { return state().isr.size() == 2; }));
  run(seconds(2));
  c_.start();
  began_at_ = clock_.now();
  EXPECT_LT(until_level(), milliseconds(900));
}

TEST_F(ThrottleTest, throttled_and_other_replicas_take_turns_at_the_maximum_rate) {
  controller_.configure_broker(kA, "millrace.replication.catch.up.max.bytes.per.second", "2000000");
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "100000000");
  create({kA, kB, kC}, "large");
  create();
  configure("leader.replication.throttled.replicas", "*");
  c_.crash();
  for (const char* topic : {"t", "large", "large", "large"}) append_much(topic);
  run(seconds(5));
  c_.start();
  ASSERT_TRUE(run_until([&] { return has_all(c_, "t"); }));
  EXPECT_LT(at(c_, "large").log_end, Offset(int64_t{2} * kBatches));
}

TEST_F(ThrottleTest, a_throttled_replica_that_reaches_the_high_watermark_does_not_wait_for_its_turn) {
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "1000");
  create();
  configure("leader.replication.throttled.replicas", "*");
  c_.crash();
  const Appended first = append(a_, {"first"});
  ASSERT_TRUE(run_until([&] { return *a_.find("t")->is_acknowledged(first); }));
  configure("min.insync.replicas", "3");  // the high watermark now stands still
  run(milliseconds(200));
  append_much();
  c_.start();
  EXPECT_TRUE(steps_.run_until([&] { return has_all(c_, "t"); }, seconds(3)));
}

TEST_F(ThrottleTest, a_huge_batch_for_a_throttled_follower_does_not_stop_its_other_partitions) {
  controller_.configure_broker(kC, "follower.replication.throttled.rate", "100000");
  create({kA, kC}, "live");
  create();
  configure("follower.replication.throttled.replicas", "*");
  configure("max.message.bytes", "10000000");
  c_.crash();
  run(milliseconds(200));
  for (int i = 0; i < 2; ++i) append(a_, {std::string(kLinkWindowBytes, 'x')}, Acks::leader);
  run(seconds(5));
  c_.start();
  run(seconds(1));
  append(a_, {"new"}, Acks::leader, "live");
  EXPECT_TRUE(steps_.run_until([&] { return has_all(c_, "live"); }, seconds(1)));
  EXPECT_FALSE(has_all(c_, "t"));
}

TEST_F(ThrottleTest, the_maximum_rate_does_not_slow_down_replicas_in_sync_that_read_the_log) {
  controller_.configure_broker(kA, "millrace.replication.catch.up.max.bytes.per.second", "1000");
  create();
  append_much();
  const Appended last = append(a_, {"last"});
  EXPECT_TRUE(steps_.run_until([&] { return *a_.find("t")->is_acknowledged(last); }, seconds(2)));
}

TEST_F(ThrottleTest, another_rate_counts_within_a_second) {
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "20000");
  create();
  configure("leader.replication.throttled.replicas", "*");
  leave_c_behind();
  run(seconds(10));
  EXPECT_EQ(state().isr.size(), 2u);
  controller_.configure_broker(kA, "leader.replication.throttled.rate", "100000000");
  began_at_ = clock_.now();
  EXPECT_LT(until_level(), seconds(4));
}

TEST_F(ThrottleTest, a_throttled_follower_copies_its_other_topics_at_full_speed) {
  controller_.configure_broker(kC, "follower.replication.throttled.rate", "20000");
  create();
  create({kA, kB, kC}, "free");
  configure("follower.replication.throttled.replicas", "*");
  c_.crash();
  for (const char* topic : {"t", "free"}) append_much(topic);
  run(seconds(5));
  c_.start();
  EXPECT_TRUE(steps_.run_until([&] { return has_all(c_, "free"); }, seconds(4)));
  EXPECT_FALSE(has_all(c_, "t"));
}

}  // namespace
}  // namespace millrace::replication
