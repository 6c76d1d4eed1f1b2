#include "broker/control/cluster_clock.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"

namespace millrace::control {
namespace {

class ClusterClockTest : public testing::Test {
 protected:
  static constexpr Timestamp kDay = 86'400'000;

  Timestamp truth() const { return truth_.wall_ms(); }
  void pass(Duration time) {
    truth_.advance(time);
    machine_.advance(time);
  }
  void turn(Timestamp by) { machine_.set_wall_ms(machine_.wall_ms() + by); }
  TimeRange hear(int32_t broker, Timestamp error = 0) { return clock_.compare(BrokerId{broker}, truth() + error); }
  void expect_times(Timestamp earliest, Timestamp latest) const {
    EXPECT_EQ(clock_.earliest_ms() - truth(), earliest);
    EXPECT_EQ(clock_.wall_ms() - truth(), latest);
  }

  io::sim::SimClock truth_, machine_;
  ClusterClock clock_{machine_};
};

TEST_F(ClusterClockTest, nothing_is_old_until_the_clock_has_been_compared_or_the_peers_stay_away) {
  clock_.review(true);
  EXPECT_EQ(clock_.earliest_ms(), 0);
  pass(ClusterClock::kPeerPatience);  // without a controller
  for (Duration alone{}; alone < ClusterClock::kPeerPatience; alone += std::chrono::seconds(1)) {
    clock_.review(true);
    ASSERT_EQ(clock_.earliest_ms(), 0);
    pass(std::chrono::seconds(1));
  }
  clock_.review(true);
  expect_times(0, 0);
}

TEST_F(ClusterClockTest, the_wait_for_peers_ends_even_if_heartbeats_are_rare) {
  constexpr Duration kInterval = 3 * ClusterClock::kReadingLife;
  for (Duration alone{}; alone <= ClusterClock::kPeerPatience; alone += kInterval) {
    clock_.review(true, kInterval);
    pass(kInterval);
  }
  expect_times(0, 0);
}

TEST_F(ClusterClockTest, two_right_clocks_outvote_the_controllers) {
  for (const Timestamp error : {kDay, -kDay}) {
    machine_.set_wall_ms(truth() + error);
    hear(2);
    hear(3);
    expect_times(0, 0);
    EXPECT_EQ(clock_.error_ms(), kDay);
  }
}

TEST_F(ClusterClockTest, two_clocks_that_never_agreed_give_a_range) {
  const TimeRange answer = hear(2, kDay);
  EXPECT_EQ(answer.earliest, truth());
  EXPECT_EQ(answer.latest, truth() + kDay);
  expect_times(0, kDay);
}

TEST_F(ClusterClockTest, of_two_clocks_that_agreed_the_one_that_jumps_is_wrong) {
  hear(2);
  hear(2, kDay);
  expect_times(0, 0);
  turn(-kDay);
  hear(2);
  expect_times(0, 0);
}

TEST_F(ClusterClockTest, a_broker_that_has_gone_silent_has_no_vote) {
  hear(2, kDay);
  pass(ClusterClock::kReadingLife + std::chrono::seconds(1));
  hear(3, kDay);
  EXPECT_EQ(clock_.earliest_ms(), truth());
}

TEST_F(ClusterClockTest, a_jump_between_two_heartbeats_changes_nothing) {
  clock_.follow({truth(), truth()});
  turn(kDay);
  expect_times(0, 0);
  turn(-2 * kDay);
  expect_times(0, 0);
}

TEST_F(ClusterClockTest, a_broker_alone_believes_a_jump_only_if_it_lasts) {
  clock_.review(false);
  turn(kDay);
  clock_.review(false);
  expect_times(0, kDay);
  pass(ClusterClock::kJumpPatience / 2);
  turn(-kDay);
  clock_.review(false);
  expect_times(0, 0);
  turn(kDay);
  clock_.review(false);
  pass(ClusterClock::kJumpPatience / 2);
  clock_.review(false);
  expect_times(0, kDay);
  pass(ClusterClock::kJumpPatience / 2);
  clock_.review(false);
  expect_times(kDay, kDay);
}

}  // namespace
}  // namespace millrace::control
