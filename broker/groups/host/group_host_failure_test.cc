#include "broker/groups/host/group_host_test_support.h"

namespace millrace::coordinator {
namespace {

TEST_F(GroupHostTest, a_failure_after_a_long_wait_for_the_last_leaders_records_costs_a_short_pause) {
  configure("flush.messages", "1");
  const Answer lost = begin_commit(5);
  give_leadership_to(kOther);
  give_leadership_to(kSelf);
  for (int i = 0; i < 10; ++i) {
    load();
    configure("retention.ms", std::to_string(1'000'000 + i));  // makes progress
  }
  flush();
  load();
  EXPECT_EQ(committed(), 5);
  configure("flush.messages", "1000");
  machine.fs.set_capacity(0);
  EXPECT_EQ(commit(6), GroupErrc::not_coordinator);
  machine.fs.set_capacity(io::sim::SimFileSystem::kNever);
  pass(300ms);
  EXPECT_EQ(commit(7), GroupErrc::none);
}

TEST_F(GroupHostTest, a_coordinator_that_is_cut_off_sends_clients_away_until_it_is_not) {
  ASSERT_EQ(commit(5), GroupErrc::none);
  metadata::PartitionImage state = led_by(kSelf, LeaderEpoch{++epoch});
  state.replicas = state.isr = {kSelf, kOther};
  record(metadata::PartitionChangeRecord{.topic = topic, .index = kPartition, .state = state});
  publish();
  load();
  partition()->look_at_isolation(machine.clock.now());
  EXPECT_EQ(commit(6), GroupErrc::not_coordinator);
  const Answer waits = begin_commit(6);
  pass(1s);
  EXPECT_EQ(*waits, GroupErrc::not_coordinator);
  EXPECT_EQ(commit(6), GroupErrc::not_coordinator);
  EXPECT_EQ(committed(), kNotCoordinator);
  partition()->look_at_isolation(std::nullopt);
  load();
  EXPECT_EQ(committed(), 5) << "without a pause";
}

TEST_F(GroupHostTest, a_full_disk_fails_the_commit_changes_nothing_and_heals_when_space_returns) {
  ASSERT_EQ(commit(5), GroupErrc::none);
  machine.fs.set_capacity(0);
  EXPECT_EQ(commit(6), GroupErrc::not_coordinator) << "the client looks for its coordinator and tries again";
  EXPECT_EQ(committed(), kWaits);
  pass(1s);
  EXPECT_EQ(committed(), 5) << "reads are served while the disk is full";
  EXPECT_EQ(commit(7), GroupErrc::not_coordinator);
  machine.fs.set_capacity(io::sim::SimFileSystem::kNever);
  pass(1s);
  EXPECT_EQ(committed(), 5);
  EXPECT_EQ(commit(8), GroupErrc::none);
  EXPECT_EQ(committed(), 8);
  restart();
  load();
  EXPECT_EQ(committed(), 8);
}

TEST_F(GroupHostTest, no_more_than_a_bound_of_commits_waits) {
  configure("flush.messages", "1");
  const size_t bound = machine::RunnerLimits{}.commands_max;
  std::vector<Answer> answers;
  for (size_t i = 0; i < bound; ++i) answers.push_back(begin_commit(static_cast<int64_t>(i)));
  EXPECT_EQ(commit(1), GroupErrc::coordinator_not_available) << "the client backs off and tries again";
  flush();
  for (const Answer& answer : answers) ASSERT_EQ(*answer, GroupErrc::none);
  const Answer next = begin_commit(0);
  flush();
  EXPECT_EQ(*next, GroupErrc::none);
}

TEST_F(GroupHostTest, a_log_that_failed_stays_unavailable_and_is_not_tried_at_every_turn) {
  configure("flush.messages", "1");
  const Answer lost = begin_commit(5);
  machine.fs.fail_flushes(true);
  flush();
  machine.fs.fail_flushes(false);
  EXPECT_EQ(*lost, GroupErrc::not_coordinator);
  int turns = 0;
  const TimePoint until = machine.clock.now() + 10min;
  while (machine.clock.now() < until && scheduler.step(until - machine.clock.now())) ++turns;
  EXPECT_EQ(committed(), kLoading) << "nothing that may be lost is served";
  EXPECT_EQ(commit(6), GroupErrc::coordinator_not_available);
  EXPECT_LT(turns, 200) << "a turn or two each ten seconds";
  restart();
  load();
  flush();  // flushes what the recovery found
  pass(1s);
  EXPECT_GE(committed(), -1) << "a restart verifies the log and serves it again";
}

TEST_F(GroupHostTest, a_commit_whose_flush_hangs_is_answered_in_time) {
  configure("flush.messages", "1");
  const Answer answer = begin_commit(5);
  pass(config.commit_timeout - 1ms);
  EXPECT_FALSE(answer->has_value());
  pass(1ms);
  EXPECT_EQ(*answer, GroupErrc::coordinator_not_available);
  flush();
  EXPECT_EQ(committed(), 5);
}

}  // namespace
}  // namespace millrace::coordinator
