#include "broker/metadata/placement/partition_limits.h"

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

struct PartitionLimitsTest : testing::Test {
  TestCluster cluster{3};

  static NewTopic topic(std::string name, int32_t partitions, int32_t replicas = 1) {
    return {.name = std::move(name), .partitions = partitions, .replication_factor = replicas};
  }
  Status grow(std::string name, int32_t count) {
    return cluster(CreatePartitions{{{.name = std::move(name), .count = count}}}).topics.front().second;
  }
};

TEST_F(PartitionLimitsTest, the_topics_of_one_request_count_together_and_a_refused_one_does_not) {
  cluster.static_config["millrace.max.partitions"] = "10";
  const CreateTopicsReply reply = cluster(CreateTopics{{topic("a", 6), topic("b", 5), topic("c", 4)}});
  EXPECT_TRUE(reply.topics[0].second);
  EXPECT_EQ(TestCluster::code(reply.topics[1].second), Errc::policy_violation);
  EXPECT_EQ(
      reply.topics[1].second.error().context,
      "the cluster would have 11 partitions, and its limit is 10; delete topics or raise millrace.max.partitions");
  EXPECT_TRUE(reply.topics[2].second);
  EXPECT_EQ(cluster.state.index.partitions(), 10);
  EXPECT_FALSE(cluster.create(topic("d", 1), true)) << "a validation gives the same answer";
  EXPECT_EQ(TestCluster::code(grow("a", 7)), Errc::policy_violation);
}

TEST_F(PartitionLimitsTest, followers_count_towards_the_limit_of_their_broker) {
  cluster.static_config["millrace.max.broker.replicas"] = "4";
  ASSERT_TRUE(cluster.create(topic("a", 3, 3)));
  EXPECT_TRUE(grow("a", 5).error().context.starts_with("broker 0 would have 5 partition replicas, and its limit is 4"));
  EXPECT_TRUE(grow("a", 4));
  EXPECT_EQ(TestCluster::code(cluster.create(topic("b", 1))), Errc::policy_violation);
}

TEST_F(PartitionLimitsTest, new_partitions_go_to_the_brokers_that_have_room) {
  cluster.static_config["millrace.max.broker.replicas"] = "6";
  ASSERT_TRUE(cluster.create(topic("a", 1, 2)));
  ASSERT_TRUE(cluster.create(topic("b", 6)));
  for (int more = 0; more < 10; ++more) EXPECT_TRUE(cluster.create(topic("c" + std::to_string(more), 1))) << more;
  EXPECT_FALSE(cluster.create(topic("d", 1)));
}

TEST_F(PartitionLimitsTest, a_full_cluster_still_creates_its_internal_topics) {
  cluster.static_config["millrace.max.partitions"] = "1";
  ASSERT_TRUE(cluster.create(topic("a", 1)));
  EXPECT_TRUE(cluster.run(decide_offsets_topic(cluster.image(), cluster.context())));
  EXPECT_GT(cluster.state.index.partitions(), 1);
}

}  // namespace
}  // namespace millrace::metadata
