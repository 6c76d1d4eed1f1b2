#include "broker/groups/consumer/rack_matching.h"

#include <algorithm>
#include <deque>
#include <optional>

#include <gtest/gtest.h>

#include "broker/groups/consumer/assignors.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::coordinator {
namespace {

// Returns the numbers of remote and of moved items, or nothing if the shares differ by more than one.
std::optional<std::pair<int, int>> cost_of(const std::vector<RackItem>& items, const std::vector<RackSet>& members) {
  std::pair<int, int> cost;
  std::vector<int> shares(members.size());
  for (const RackItem& item : items) {
    cost.first += (item.racks & members[item.owner]) == 0;
    cost.second += item.owner != item.previous;
    ++shares[item.owner];
  }
  const auto [least, most] = std::minmax_element(shares.begin(), shares.end());
  return *most - *least <= 1 ? std::optional(cost) : std::nullopt;
}

std::pair<int, int> least_cost_of(std::vector<RackItem>& items, const std::vector<RackSet>& members, size_t from = 0) {
  std::pair least(INT32_MAX, 0);
  if (from == items.size()) return cost_of(items, members).value_or(least);
  for (size_t owner = 0; owner < members.size(); ++owner) {
    items[from].owner = owner;
    least = std::min(least, least_cost_of(items, members, from + 1));
  }
  return least;
}

TEST(RackMatching, finds_as_good_a_result_as_trying_all_assignments) {
  io::sim::SimRandom random(1);
  for (int round = 0; round < 300; ++round) {
    std::vector<RackSet> members(2 + random.below(3));
    for (RackSet& rack : members) rack = RackSet{4} >> random.below(4);
    std::vector<RackItem> items(1 + random.below(6));
    for (size_t i = 0; i < items.size(); ++i) {
      items[i] = {random.below(8), random.chance(4) ? kUnowned : random.below(members.size()), i % members.size()};
    }
    std::vector<RackItem> tried = items;
    const std::pair<int, int> before = cost_of(items, members).value(), least = least_cost_of(tried, members);
    int64_t steps = INT64_MAX;
    match_racks(items, members, ShareRule::even, steps);
    ASSERT_EQ(cost_of(items, members), least.first < before.first ? least : before) << round;
  }
}

TEST(RackMatching, changes_nothing_if_the_steps_run_out) {
  std::vector<RackItem> items{{.racks = 2, .owner = 0}, {.racks = 1, .owner = 1}};
  for (int64_t steps : {5, 1000}) {
    EXPECT_EQ(items[0].owner, 0u);
    match_racks(items, {1, 2}, ShareRule::fixed, steps);
  }
  EXPECT_EQ(items[0].owner, 1u);
}

struct RackAssignorTest : testing::Test {
  io::sim::SimRandom random{2};
  std::deque<TopicRacks> placements;
  std::vector<AssignedTopic> topics;
  std::vector<RackSet> members;
  std::vector<Partitions> targets;

  void add_members(size_t count, size_t racks) {
    for (size_t i = 0; i < count; ++i) {
      for (AssignedTopic& topic : topics) topic.subscribers.push_back(members.size());
      members.push_back(RackSet{1} << members.size() % racks);
    }
  }
  void add_topic(std::vector<RackSet> racks) {
    AssignedTopic& topic = topics.emplace_back();
    topic.shape.id.bytes[0] = static_cast<std::byte>(placements.size());
    topic.shape.partitions = static_cast<int32_t>(racks.size());
    topic.racks = &placements.emplace_back(TopicRacks{std::move(racks)});
  }
  void add_random_topic(size_t partitions, size_t racks, int replicas) {
    std::vector<RackSet> sets(partitions);
    for (RackSet& set : sets) {
      for (int i = 0; i < replicas; ++i) set |= RackSet{1} << random.below(racks);
    }
    add_topic(std::move(sets));
  }
  // Returns the numbers of remote and of moved partitions.
  std::pair<int, int> run(Assignor assignor, bool with_racks = true) {
    targets.resize(members.size());
    std::vector<const Partitions*> previous;
    for (const Partitions& target : targets) previous.push_back(&target);
    std::vector<Partitions> next = assign(assignor, topics, previous, with_racks ? members : std::vector<RackSet>());
    std::pair<int, int> counts;
    for (size_t member = 0; member < members.size(); ++member) {
      for (const PartitionId& partition : next[member]) {
        const AssignedTopic& topic = topics[static_cast<size_t>(partition.topic.bytes[0])];
        EXPECT_TRUE(std::binary_search(topic.subscribers.begin(), topic.subscribers.end(), member));
        counts.first += (topic.racks->partitions[static_cast<size_t>(partition.index)] & members[member]) == 0;
        counts.second += !std::binary_search(targets[member].begin(), targets[member].end(), partition);
      }
    }
    targets = std::move(next);
    return counts;
  }
  std::vector<size_t> sorted_shares() const {
    std::vector<size_t> shares;
    for (const Partitions& target : targets) shares.push_back(target.size());
    std::sort(shares.begin(), shares.end());
    return shares;
  }
};

TEST_F(RackAssignorTest, range_keeps_equal_indexes_together_in_the_rack_that_has_most_of_them) {
  add_topic({2, 1});
  add_topic({1, 2});
  add_topic({2, 1});
  add_members(2, 2);
  EXPECT_EQ(run(Assignor::range).first, 2);
  EXPECT_EQ(targets[0], (Partitions{{topics[0].shape.id, 1}, {topics[1].shape.id, 1}, {topics[2].shape.id, 1}}));
  EXPECT_EQ(run(Assignor::range).second, 0);
}

TEST_F(RackAssignorTest, different_subscriptions_keep_their_balance_and_then_move_nothing) {
  int gained = 0;
  for (int round = 0; round < 100 && !HasFailure(); ++round) {
    topics.clear(), placements.clear(), members.clear();
    for (int i = 0; i < 4; ++i) add_random_topic(1 + random.below(20), 3, 1);
    add_members(2 + random.below(6), 3);
    for (AssignedTopic& topic : topics) std::erase(topic.subscribers, random.below(2 * members.size()));
    const int remote = run(Assignor::uniform, /*with_racks=*/false).first;
    const std::vector<size_t> shares = sorted_shares();
    const int left = run(Assignor::uniform).first;
    EXPECT_LE(left, remote);
    gained += remote - left;
    EXPECT_EQ(sorted_shares(), shares);
    EXPECT_EQ(run(Assignor::uniform).second, 0);
  }
  EXPECT_GT(gained, 0);
}

TEST_F(RackAssignorTest, a_large_group_reads_locally_and_a_new_member_takes_only_its_share) {
  for (int i = 0; i < 10; ++i) add_random_topic(1000, 6, 3);
  add_members(499, 6);
  EXPECT_EQ(run(Assignor::uniform), std::pair(0, 10'000));
  add_members(1, 6);
  EXPECT_EQ(run(Assignor::uniform), std::pair(0, 20));
  EXPECT_EQ(sorted_shares(), std::vector<size_t>(500, 20));
}

}  // namespace
}  // namespace millrace::coordinator
