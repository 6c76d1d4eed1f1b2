#include "broker/groups/consumer/assignors.h"

#include <algorithm>
#include <map>
#include <numeric>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_random.h"

namespace millrace::coordinator {
namespace {

struct AssignorTest : testing::Test {
  std::vector<AssignedTopic> topics;
  std::vector<Partitions> targets;

  void add_topic(uint64_t partitions, std::vector<size_t> subscribers) {
    Uuid id;
    id.bytes[0] = static_cast<std::byte>(topics.size());
    topics.push_back({{id, static_cast<int32_t>(partitions)}, std::move(subscribers)});
  }
  // Checks that each partition has one owner, which subscribes to it. Returns how many stay with their owner.
  size_t run(Assignor assignor, size_t members) {
    targets.resize(members);
    std::vector<const Partitions*> previous;
    for (const Partitions& target : targets) previous.push_back(&target);
    std::vector<Partitions> next = assign(assignor, topics, previous);
    std::map<PartitionId, size_t> owners;
    size_t kept = 0, total = 0;
    for (size_t i = 0; i < members; ++i) {
      EXPECT_TRUE(std::is_sorted(next[i].begin(), next[i].end()));
      for (const PartitionId& partition : next[i]) {
        EXPECT_TRUE(owners.emplace(partition, i).second);
        kept += std::binary_search(targets[i].begin(), targets[i].end(), partition);
      }
    }
    for (const auto& [shape, subscribers, racks] : topics) {
      for (int32_t index = 0; index < shape.partitions; ++index, ++total) {
        EXPECT_TRUE(std::binary_search(subscribers.begin(), subscribers.end(), owners.at({shape.id, index})));
      }
    }
    EXPECT_EQ(owners.size(), total);
    targets = std::move(next);
    return kept;
  }
  std::string text() const {
    std::string all;
    for (const Partitions& target : targets) {
      for (const auto& [topic, index] : target) {
        all += static_cast<char>('a' + static_cast<int>(topic.bytes[0])) + std::to_string(index);
      }
      all += "|";
    }
    return all;
  }
  void expect_no_move_would_help() {
    for (size_t owner = 0; owner < targets.size(); ++owner) {
      for (const PartitionId& partition : targets[owner]) {
        for (const size_t other : topics[static_cast<size_t>(partition.topic.bytes[0])].subscribers) {
          ASSERT_LE(targets[owner].size(), targets[other].size() + 1) << text();
        }
      }
    }
  }
};

TEST_F(AssignorTest, range_splits_topics_of_one_size_in_the_same_way) {
  add_topic(5, {0, 1, 2});
  add_topic(5, {0, 1, 2});
  add_topic(1, {1, 2});
  run(Assignor::range, 4);
  EXPECT_EQ(text(), "a0a1b0b1|a2a3b2b3c0|a4b4||");
}

TEST_F(AssignorTest, uniform_gives_a_new_member_a_part_of_each_topic) {
  add_topic(2, {0});
  add_topic(2, {0});
  run(Assignor::uniform, 1);
  for (AssignedTopic& topic : topics) topic.subscribers = {0, 1};
  run(Assignor::uniform, 2);
  EXPECT_EQ(text(), "a0b0|a1b1|");
}

TEST_F(AssignorTest, uniform_moves_as_few_partitions_as_possible_among_equal_members) {
  io::sim::SimRandom random(1);
  for (const uint64_t partitions : {1u, 7u, 12u, 23u}) add_topic(partitions, {});
  constexpr size_t kTotal = 43;
  for (int round = 0; round < 200 && !HasFailure(); ++round) {
    const size_t members = 1 + random.below(round % 10 == 0 ? 50 : 12);
    std::reverse(targets.begin(), targets.end());
    targets.resize(members);
    for (AssignedTopic& topic : topics) {
      topic.subscribers.resize(members);
      std::iota(topic.subscribers.begin(), topic.subscribers.end(), size_t{0});
    }
    size_t within_share = 0, beyond_share = 0;
    for (const Partitions& target : targets) {
      within_share += std::min(target.size(), kTotal / members);
      beyond_share += target.size() > kTotal / members;
    }
    EXPECT_EQ(run(Assignor::uniform, members), within_share + std::min(beyond_share, kTotal % members));
    expect_no_move_would_help();
  }
}

TEST_F(AssignorTest, uniform_balances_different_subscriptions_and_then_moves_nothing) {
  io::sim::SimRandom random(2);
  for (int round = 0; round < 300 && !HasFailure(); ++round) {
    const size_t members = 1 + random.below(8);
    topics.clear();
    for (uint64_t left = random.below(6); left > 0; --left) {
      std::vector<size_t> subscribers;
      for (size_t i = 0; i < members; ++i) {
        if (random.chance(2)) subscribers.push_back(i);
      }
      if (!subscribers.empty()) add_topic(1 + random.below(20), subscribers);
    }
    run(Assignor::uniform, members);
    expect_no_move_would_help();
    const std::string balanced = text();
    run(Assignor::uniform, members);
    EXPECT_EQ(text(), balanced);
  }
}

}  // namespace
}  // namespace millrace::coordinator
