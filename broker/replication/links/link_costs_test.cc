// Tests of what saves messages and threads, and of what that must not delay.

#include "broker/replication/links/ack_wait.h"
#include "broker/replication/links/leader_link.h"
#include "broker/replication/links/replication_cluster_test_support.h"
#include "broker/replication/links/thread_demand.h"

namespace millrace::replication::testing {
namespace {

using std::chrono::microseconds;

TEST(AckWait, records_wait_only_while_acknowledgements_follow_soon) {
  AckWait wait;
  TimePoint now;
  const auto waits_after = [&](std::initializer_list<Duration> gaps) {
    for (int i = 0; i < 200; ++i) {
      for (const Duration gap : gaps) {
        wait.should_wait(now);
        wait.acknowledged(now += gap);
      }
    }
    return wait.should_wait(now);
  };
  EXPECT_FALSE(wait.should_wait(now));
  EXPECT_TRUE(waits_after({microseconds(200)}));
  EXPECT_FALSE(waits_after({milliseconds(2)}));
  const microseconds burst(50);
  EXPECT_FALSE(waits_after({milliseconds(2), burst, burst, burst, burst, burst})) << "most records meet the long gap";
  EXPECT_TRUE(waits_after({microseconds(200)}));
}

TEST(ThreadDemand, grows_quickly_and_shrinks_after_a_quiet_minute) {
  ThreadDemand demand(6);
  const auto after = [&](Duration time, double utilization) {
    size_t threads = 0;
    for (; time > Duration(); time -= ThreadDemand::kInterval) threads = demand.observe(utilization);
    return threads;
  };
  EXPECT_EQ(after(seconds(600), 0.5), 1U);
  EXPECT_EQ(after(ThreadDemand::kInterval, 0.9), 1U);
  EXPECT_EQ(after(seconds(1), 0.9), 4U);
  EXPECT_EQ(after(seconds(9), 0.9), 6U);
  EXPECT_EQ(after(seconds(59), 0.1), 6U);
  EXPECT_EQ(after(seconds(1), 0.4), 6U);
  EXPECT_EQ(after(seconds(59), 0.1), 6U);
  EXPECT_EQ(after(seconds(1), 0.1), 3U);
  EXPECT_EQ(after(seconds(600), 0), 1U);
}

TEST_F(ReplicationClusterTest, only_a_follower_with_consumers_gets_the_high_watermark_at_once) {
  network_.set_delay_max(microseconds(100));
  create();
  EXPECT_EQ(read(b_), Values{});
  for (int i = 0; i < 2; ++i) {
    append(a_, {"a"});
    run(kProgressDelay / 3);
    EXPECT_TRUE(is_level(b_));
    EXPECT_FALSE(is_level(c_));
  }
  run(2 * kProgressDelay);
  EXPECT_TRUE(is_level(c_));
}

TEST_F(ReplicationClusterTest, records_share_messages_but_do_not_wait_long_for_a_late_acknowledgement) {
  network_.set_delay_max(microseconds(200));
  create({kA, kB});
  const auto append_quickly = [this](int records) {
    const Offset end{at(a_).log_end.value() + records};
    loop_->post([this, records] {
      for (int i = 0; i < records; ++i) steps_.later(microseconds(20) * i, [this] { append(a_, {"a"}); });
    });
    ASSERT_TRUE(run_until([&] { return at(a_).log_end == end; }));
  };
  append_quickly(200);
  EXPECT_LT(a_.metrics().sent_messages.value(), 60U);
  network_.block(kB, kA);
  append_quickly(20);
  run(2 * kProgressDelay);
  EXPECT_EQ(at(b_).log_end, Offset{220});
}

TEST_F(ReplicationClusterTest, a_second_push_does_not_rely_on_the_thread_of_the_first) {
  struct Item : Queueable<Item> {};
  WakeQueue<Item> queue(*loop_);
  const auto item = std::make_shared<Item>();
  for (const auto& second : {item, std::make_shared<Item>()}) {
    EXPECT_TRUE(queue.push(item));
    EXPECT_TRUE(queue.push(second));
    EXPECT_FALSE(queue.push(second));
    EXPECT_EQ(queue.take().size(), second == item ? 1U : 2U);
  }
}

TEST_F(ReplicationClusterTest, a_late_subscription_from_another_link_is_refused_whatever_position_it_has) {
  create();
  std::vector<Subscribe::Entry> late;
  for (int i = 0; i < 2; ++i) {
    append(a_, {"a"});
    ASSERT_TRUE(run_until([&] { return is_level(b_); }));
    late.push_back(*b_.find("t")->position(state().leader_epoch));
  }
  append(a_, {"a"});
  late.push_back(late.back());
  late.back().log_end = Offset{3};  // as if the follower had dropped this record since
  for (const Subscribe::Entry& entry : late) {
    const auto feed = std::make_shared<Feed>(a_.find("t"), kB, SubscriptionNumber{1},
                                             std::make_shared<WakeQueue<Feed>>(*loop_), std::make_shared<LinkPulse>());
    EXPECT_FALSE(a_.find("t")->begin_feed(feed, entry, b_.keeper().broker_epoch()).is_accepted());
  }
  run(seconds(2));
  EXPECT_TRUE(is_level(b_));
  EXPECT_EQ(a_.metrics().isr_shrinks.value(), 0U);
}

TEST_F(ReplicationClusterTest, a_follower_that_knows_the_topic_id_by_another_name_is_refused) {
  create();
  Subscribe::Entry entry = *b_.find("t")->position(state().leader_epoch);
  EXPECT_EQ(std::exchange(entry.topic, "purged"), "t");
  const auto feed = std::make_shared<Feed>(a_.find("t"), kB, SubscriptionNumber{1},
                                           std::make_shared<WakeQueue<Feed>>(*loop_), std::make_shared<LinkPulse>());
  EXPECT_EQ(a_.find("t")->begin_feed(feed, entry, b_.keeper().broker_epoch()).refusal,
            Refusal::Reason::unknown_partition);
}

TEST_F(ReplicationClusterTest, a_late_subscription_from_an_earlier_process_commits_nothing) {
  create({kA, kB});
  append(a_, {"a"});
  ASSERT_TRUE(run_until([&] { return is_level(b_); }));
  const int64_t earlier_epoch = b_.keeper().broker_epoch();
  Subscribe::Entry late = *b_.find("t")->position(state().leader_epoch);
  late.sequence = 1000;
  late.log_end = Offset{2};  // as if a power failure had taken this record since
  b_.crash();
  b_.start();
  run(seconds(5));
  ASSERT_EQ(state().isr.size(), 2U);
  network_.block(kA, kB);
  append(a_, {"a"});
  const auto feed = std::make_shared<Feed>(a_.find("t"), kB, SubscriptionNumber{1},
                                           std::make_shared<WakeQueue<Feed>>(*loop_), std::make_shared<LinkPulse>());
  EXPECT_FALSE(a_.find("t")->begin_feed(feed, late, earlier_epoch).is_accepted());
  EXPECT_EQ(at(a_).high_watermark, Offset{1});
}

class ReplicationThreadsTest : public ReplicationClusterTest {
 protected:
  void SetUp() override {
    a_.utilization = [this] { return leader_load_; };
    b_.utilization = [this] { return follower_load_; };
    ReplicationClusterTest::SetUp();
    controller_.create("t", {{kA, kB}, {kA, kB}});
    run(milliseconds(200));
  }
  size_t streams_after_writes(Duration time) {
    constexpr milliseconds kPause(100);
    for (; time > Duration(); time -= kPause) {
      for (const int32_t index : {0, 1}) {
        const PartitionOffsets offsets = *a_.find("t", index)->offsets_of_log();
        EXPECT_EQ(offsets.high_watermark, offsets.log_end);
        EXPECT_TRUE(a_.find("t", index)->append(make_batch({"a"}), Acks::all));
      }
      run(kPause);
    }
    EXPECT_EQ(a_.metrics().isr_shrinks.value(), 0U);
    return network_.streams();
  }

  double leader_load_ = 0, follower_load_ = 0;
};

TEST_F(ReplicationThreadsTest, partitions_spread_while_the_leader_or_the_follower_is_busy) {
  EXPECT_EQ(streams_after_writes(seconds(2)), 1U);
  for (double* load : {&leader_load_, &follower_load_}) {
    *load = 0.9;
    EXPECT_EQ(streams_after_writes(seconds(3)), 2U);
    *load = 0.1;
    EXPECT_EQ(streams_after_writes(ThreadDemand::kShrinkAfter + seconds(3)), 1U);
  }
  EXPECT_EQ(a_.metrics().broken_links.value(), 0U);
}

class OlderLeaderTest : public ReplicationThreadsTest {
 protected:
  OlderLeaderTest() { controller_.features.begin()->second.max = metadata::kJournalLevel; }
};

TEST_F(OlderLeaderTest, partitions_use_all_streams_whatever_the_load_is) {
  EXPECT_EQ(network_.streams(), 2U);
  EXPECT_EQ(streams_after_writes(ThreadDemand::kShrinkAfter + seconds(3)), 2U);
}

TEST_F(ReplicationThreadsTest, partitions_stay_on_their_stream_until_another_one_is_open) {
  network_.refuse_new_streams(true);
  leader_load_ = 0.9;
  streams_after_writes(seconds(10));
  network_.refuse_new_streams(false);
  EXPECT_EQ(streams_after_writes(seconds(3)), 2U);
}

TEST_F(ReplicationThreadsTest, partitions_stay_on_their_stream_while_checkpoints_cannot_be_written) {
  streams_after_writes(seconds(1));
  b_.manager().note_truncation();
  b_.fs().fail_opens("/data/recovery-point-offset-checkpoint");
  leader_load_ = 0.9;
  streams_after_writes(seconds(10));
}

TEST_F(ReplicationThreadsTest, a_stream_outlasts_the_move_of_its_partitions_from_a_slow_loop) {
  follower_load_ = 0.9;
  EXPECT_EQ(streams_after_writes(seconds(3)), 2U);
  follower_load_ = 0.1;
  EXPECT_EQ(streams_after_writes(ThreadDemand::kShrinkAfter - seconds(1)), 2U);
  b_.second_loop().pause_until(clock_.now() + seconds(2));
  run(seconds(2) + milliseconds(100));
  EXPECT_EQ(network_.streams(), 2U);
  EXPECT_EQ(streams_after_writes(seconds(3)), 1U);
  EXPECT_EQ(a_.metrics().broken_links.value(), 0U);
}

}  // namespace
}  // namespace millrace::replication::testing
