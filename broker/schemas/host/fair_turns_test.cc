#include "broker/schemas/host/fair_turns.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_event_loop.h"

namespace millrace::schemas {
namespace {

using std::chrono::milliseconds;

struct FairTurnsTest : ::testing::Test {
  // A request with several turns, and a call to another broker after each.
  io::Task<io::Done> request(std::string user, Duration work, int count = 1) {
    for (; count > 0; --count) {
      co_await turns.acquire(user);
      order += user;
      co_await io::after(*loop, work);
      turns.release(work);
      co_await io::after(*loop, milliseconds(1));
    }
    co_return {};
  }
  // A turn that only waits for the replicas.
  io::Task<io::Done> commit(std::string user, Duration wait) {
    co_await turns.acquire(user);
    order += user.empty() ? "-" : user;
    co_await io::after(*loop, wait);
    turns.release({});
    co_return {};
  }

  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler{clock, 1};
  const std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  FairTurns turns{*loop, clock};
  std::string order;
  io::TaskSet tasks;
};

TEST_F(FairTurnsTest, a_short_request_waits_for_only_one_of_many_long_ones) {
  for (int i = 0; i < 3; ++i) {
    for (const char* const user : {"A", "B"}) tasks.add(request(user, milliseconds(500)));
  }
  scheduler.run_for(milliseconds(700));
  tasks.add(request("q", milliseconds(1), 3));
  scheduler.run_for(milliseconds(5000));
  EXPECT_EQ(order, "ABqqqABAB");
}

TEST_F(FairTurnsTest, users_get_the_same_time_and_save_none_up) {
  tasks.add(request("A", milliseconds(10), 5));
  scheduler.run_for(milliseconds(1000));
  order.clear();
  for (int i = 0; i < 6; ++i) tasks.add(request("A", milliseconds(10)));
  for (int i = 0; i < 6; ++i) tasks.add(request("b", milliseconds(5)));
  scheduler.run_for(milliseconds(1000));
  EXPECT_EQ(order, "AbbAbbAbbAAA");
}

TEST_F(FairTurnsTest, a_turn_for_all_users_does_not_pay_for_a_stalled_replica) {
  tasks.add(commit("", milliseconds(8000)));
  for (int i = 0; i < 3; ++i) tasks.add(request("A", milliseconds(10)));
  tasks.add(commit("", milliseconds(1)));
  scheduler.run_for(milliseconds(9000));
  EXPECT_EQ(order, "-A-AA");
}

TEST_F(FairTurnsTest, a_user_pays_for_commits_but_little_for_a_stalled_replica) {
  tasks.add(commit("s", milliseconds(8000)));
  for (int i = 0; i < 5; ++i) tasks.add(commit("A", milliseconds(40)));
  tasks.add(commit("s", milliseconds(1)));
  scheduler.run_for(milliseconds(9000));
  EXPECT_EQ(order, "sAAAsAA");
}

}  // namespace
}  // namespace millrace::schemas
