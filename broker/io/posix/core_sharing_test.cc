#include "broker/io/posix/core_sharing.h"

#include <gtest/gtest.h>

namespace millrace::io::posix {
namespace {

using std::chrono::microseconds;

class CoreSharingTest : public testing::Test {
 protected:
  // Runs a loop for a second, and returns how often it has yielded.
  int yields(microseconds wait, microseconds work, microseconds other_turn) {
    int count = 0;
    for (const TimePoint end = now_ + std::chrono::seconds(1); now_ < end; now_ += work) {
      now_ += wait;
      if (!core_.should_yield(now_ - wait, now_)) continue;
      ++count;
      now_ += other_turn;
      core_.has_yielded(now_ - other_turn, now_);
    }
    return count;
  }

  CoreSharing core_;
  TimePoint now_{std::chrono::hours(1)};
};

TEST_F(CoreSharingTest, a_loop_that_sleeps_between_its_tasks_never_yields) {
  EXPECT_EQ(yields(microseconds(50), microseconds(5000), {}), 0);
}

TEST_F(CoreSharingTest, two_busy_loops_take_short_turns) {
  EXPECT_NEAR(yields(microseconds(1), microseconds(49), microseconds(300)), 1666, 2);
}

TEST_F(CoreSharingTest, a_busy_loop_rarely_yields_to_a_thread_that_keeps_the_core) {
  EXPECT_EQ(yields(microseconds(1), microseconds(49), microseconds(4000)), 5);
}

}  // namespace
}  // namespace millrace::io::posix
