#include "broker/replication/links/catch_up_pace.h"

#include <functional>

#include <gtest/gtest.h>

#include "broker/replication/links/catch_up_budget.h"

namespace millrace::replication {
namespace {

using std::chrono::milliseconds;

TEST(RateTurn, a_link_that_wakes_late_gets_its_share_and_the_rate_holds) {
  CatchUpBudget budget(1000);
  RateTurn busy, idle;
  int busy_sent = 0, idle_sent = 0;
  for (int ms = 0; ms < 10'000; ++ms) {
    const TimePoint now{milliseconds(ms)};
    const auto send = [&](RateTurn& turn) {
      if (turn.pause(now, budget.pause(now)) > Duration()) return 0;
      budget.spend(now, 100);
      turn.use();
      return 1;
    };
    busy_sent += send(busy);
    if (ms % 7 == 0) idle_sent += send(idle);
  }
  EXPECT_NEAR(busy_sent, 50, 2);
  EXPECT_NEAR(idle_sent, 50, 2);
}

class CatchUpPaceTest : public ::testing::Test {
 protected:
  static constexpr double kMinimum = 10e6, kUnpaced = 1000e6;
  static constexpr size_t kMessageBytes = 100'000;
  using RoundTrip = std::function<Duration(double)>;  // by the rate of catching up in the last 10 ms

  static RoundTrip always(int ms) {
    return [ms](double) { return milliseconds(ms); };
  }
  void replicate(const RoundTrip& round_trip) {
    for (int ms = 0; ms < 5000; ++ms) pace_.observe(now_ += milliseconds(1), round_trip(0), usual_);
  }
  // Returns the average rate. With `round_trip`, a follower acknowledges new records once a millisecond.
  double catch_up(int seconds, const RoundTrip& round_trip = {}) {
    double bytes = 0, bytes_before = 0, rate = 0;
    for (int step = 1; step <= seconds * 10'000; ++step) {
      now_ += std::chrono::microseconds(100);
      if (pace_.pause(now_) == Duration()) {
        pace_.spend(now_, kMessageBytes);
        bytes += kMessageBytes;
      }
      if (step % 100 == 0) rate = (bytes - std::exchange(bytes_before, bytes)) * 100;
      if (step % 10 == 0 && round_trip) pace_.observe(now_, round_trip(rate), usual_);
    }
    return bytes / seconds;
  }

  CatchUpPace pace_{kMinimum};
  UsualRoundTrip usual_;
  TimePoint now_{std::chrono::hours(1)};
};

TEST_F(CatchUpPaceTest, no_rate_applies_without_new_records) {
  EXPECT_EQ(catch_up(1), kUnpaced);
  replicate(always(1));
  now_ += CatchUpPace::kIdleAfter;
  EXPECT_EQ(catch_up(1), kUnpaced);
}

TEST_F(CatchUpPaceTest, the_rate_begins_at_the_minimum_and_grows_while_acknowledgements_stay_as_they_were) {
  replicate(always(30));
  EXPECT_LT(catch_up(1, always(30)), 2 * kMinimum);
  catch_up(5, always(30));
  EXPECT_GT(catch_up(1, always(30)), 0.9 * kUnpaced);
}

TEST_F(CatchUpPaceTest, the_rate_stays_below_the_one_that_delays_new_records) {
  const RoundTrip congested = [](double rate) { return milliseconds(rate > 100e6 ? 20 : 1); };
  replicate(congested);
  catch_up(10, congested);
  const double rate = catch_up(20, congested);
  EXPECT_GT(rate, 50e6);
  EXPECT_LT(rate, 100e6);
}

TEST_F(CatchUpPaceTest, a_rate_that_has_limited_nothing_for_long_still_falls_within_a_second) {
  replicate(always(1));
  catch_up(60, always(1));
  const RoundTrip congested = [](double rate) { return milliseconds(rate > 100e6 ? 20 : 1); };
  catch_up(1, congested);
  EXPECT_LT(catch_up(1, congested), 100e6);
}

TEST_F(CatchUpPaceTest, the_rate_never_falls_below_the_minimum_and_recovers_from_a_delay_with_another_cause) {
  replicate(always(1));
  EXPECT_NEAR(catch_up(10, always(50)), kMinimum, kMinimum / 100);
  catch_up(7, always(50));
  EXPECT_GT(catch_up(1, always(50)), 0.9 * kUnpaced);
}

TEST_F(CatchUpPaceTest, messages_are_small_at_a_low_rate) {
  EXPECT_EQ(pace_.message_bytes(now_, 500'000), 500'000u);
  replicate(always(1));
  EXPECT_EQ(pace_.message_bytes(now_, 500'000), 20'000u);
}

TEST_F(CatchUpPaceTest, huge_batches_leave_no_debt_for_later_replicas) {
  replicate(always(1));
  pace_.spend(now_, 1'000'000'000);
  EXPECT_GT(catch_up(3, always(1)), kMinimum / 2);
}

TEST_F(CatchUpPaceTest, a_very_large_minimum_turns_the_pace_off) {
  replicate(always(1));
  pace_.set_minimum(static_cast<double>(INT64_MAX));
  EXPECT_EQ(catch_up(1, [](double rate) { return milliseconds(rate > 0 ? 50 : 1); }), kUnpaced);
}

}  // namespace
}  // namespace millrace::replication
