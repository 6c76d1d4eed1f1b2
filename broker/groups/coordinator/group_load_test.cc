#include "broker/groups/coordinator/group_test_support.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;
using E = GroupErrc;

TEST_F(GroupTest, what_comes_while_a_group_is_loaded_is_served_in_its_order_and_before_what_comes_later) {
  auto members = stable(1);
  const std::string& id = members[0].member_id;
  groups->begin_load(PartitionIndex{0});
  const auto first = begin_commit(commit_of("t", 1, id, 1));
  const auto second = begin_commit(commit_of("t", 2, id, 1));
  const auto fetched = begin_fetch();
  const auto joined = join({.group = "another"});
  EXPECT_TRUE(waits(first) && waits(second) && waits(fetched) && waits(joined));
  const auto of_member = begin_heartbeat(id, 1), of_former_member = begin_heartbeat("replaced", 1);
  groups->finish_load(PartitionIndex{0}, log->replay(config), log->end(), log);
  EXPECT_EQ(now(of_member), E::none) << "nobody loses its place because we load";
  EXPECT_EQ(now(of_former_member), E::unknown_member_id);
  EXPECT_EQ(now(first).items.at(0), E::none);
  EXPECT_EQ(now(second).items.at(0), E::none);
  EXPECT_EQ(now(fetched).topics.at(0).second.at(0).second.offset, Offset{2});
  EXPECT_EQ(commit("t", 3, id, 1), E::none);
  EXPECT_EQ(committed("t"), 3);
  advance(config.initial_rebalance_delay);
  EXPECT_EQ(now(joined).error, E::none);
}

TEST_F(GroupTest, a_load_that_takes_long_is_waited_for_no_more) {
  groups->begin_load(PartitionIndex{0});
  advance(config.commit_timeout - 1s);
  const auto commits = begin_commit(commit_of("t", 1));
  const auto fetches = begin_fetch();
  advance(999ms);
  EXPECT_TRUE(waits(commits) && waits(fetches));
  groups->begin_load(PartitionIndex{0});  // again, because the load has failed
  advance(1ms);
  EXPECT_EQ(now(commits).items.at(0), E::coordinator_not_available) << "librdkafka tells applications of 14";
  EXPECT_EQ(now(fetches).error, E::coordinator_load_in_progress) << "and here of 15";
  EXPECT_EQ(commit("t", 1), E::coordinator_not_available);
  EXPECT_EQ(now(join({})).error, E::coordinator_load_in_progress);
  EXPECT_EQ(now(sync(JoinReply{})).error, E::coordinator_load_in_progress);
  EXPECT_EQ(heartbeat("m", 1), E::coordinator_not_available) << "Java clients fail at 14";
  EXPECT_EQ(describe().error, E::coordinator_load_in_progress);
  load();
  EXPECT_EQ(commit("t", 1), E::none);
  groups->begin_load(PartitionIndex{0});
  EXPECT_TRUE(waits(begin_fetch())) << "the next load has its own time";
}

TEST_F(GroupTest, who_waits_for_a_load_is_told_when_the_partition_goes) {
  groups->begin_load(PartitionIndex{0});
  const auto moved = begin_commit(commit_of("t", 1));
  groups->unload(PartitionIndex{0});
  EXPECT_EQ(now(moved).items.at(0), E::not_coordinator);
  groups->begin_load(PartitionIndex{0});
  const auto stopped = begin_commit(commit_of("t", 1));
  groups->stop();
  EXPECT_EQ(now(stopped).items.at(0), E::coordinator_not_available);
  advance(10s);  // timers that are still set have no effect
}

}  // namespace
}  // namespace millrace::coordinator
