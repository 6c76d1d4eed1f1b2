#include "broker/groups/share/share_assignor.h"

#include <gtest/gtest.h>

#include "broker/groups/state/partition_lists.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::coordinator {
namespace {

using Shares = std::vector<Partitions>;

TopicShape shared_topic(uint64_t number, size_t partitions) {
  return {Uuid::from_random(7, number), static_cast<int32_t>(partitions)};
}

// Members take the subscriptions in turn.
Shares reassign_shares(const std::vector<std::vector<TopicShape>>& subscriptions, const Shares& previous) {
  std::vector<ShareSubscriber> members;
  for (const Partitions& each : previous) members.push_back({members.size() % subscriptions.size(), &each});
  return assign_shares(subscriptions, members);
}

TEST(ShareAssignorTest, any_previous_assignment_leads_to_a_balanced_one_that_then_stays) {
  io::sim::SimRandom random(1);
  for (int round = 0; round < 1'000; ++round) {
    SCOPED_TRACE(round);
    const size_t partitions = 1 + random.below(9), members = 1 + random.below(20);
    const TopicShape topic = shared_topic(1, partitions);
    Shares previous(members);
    for (Partitions& each : previous) {
      for (int32_t i = 0; i <= topic.partitions; ++i) {
        if (random.chance(3)) each.push_back({topic.id, i});
      }
    }
    const Shares shares = reassign_shares({{topic}}, previous);
    const size_t sharing = (members + partitions - 1) / partitions, least = partitions * sharing / members;
    std::vector<size_t> takers(partitions);
    for (const Partitions& each : shares) {
      ASSERT_TRUE(each.size() == least || each.size() == least + 1);
      ASSERT_EQ(each, sorted_set(each));
      for (const PartitionId& partition : each) ++takers.at(static_cast<size_t>(partition.index));
    }
    ASSERT_EQ(takers, std::vector<size_t>(partitions, sharing));
    ASSERT_EQ(reassign_shares({{topic}}, shares), shares);
  }
}

TEST(ShareAssignorTest, different_subscriptions_are_covered_and_partitions_move_only_to_a_new_member) {
  const TopicShape common = shared_topic(1, 12), own = shared_topic(2, 4);
  const std::vector<std::vector<TopicShape>> subscriptions{{common, own}, {common}, {}};
  Shares before = reassign_shares(subscriptions, Shares(3));
  before.emplace_back();
  const Shares after = reassign_shares(subscriptions, before);
  Partitions all;
  std::vector<size_t> sizes;
  for (const Partitions& each : after) {
    all.insert(all.end(), each.begin(), each.end());
    sizes.push_back(each.size());
  }
  EXPECT_EQ(sizes, (std::vector<size_t>{6, 4, 0, 6}));
  EXPECT_EQ(sorted_set(all).size(), 16u);
  for (size_t i = 0; i < 2; ++i) {
    EXPECT_TRUE(std::includes(before[i].begin(), before[i].end(), after[i].begin(), after[i].end()));
  }
  for (const PartitionId& partition : after[1]) EXPECT_EQ(partition.topic, common.id);
}

}  // namespace
}  // namespace millrace::coordinator
