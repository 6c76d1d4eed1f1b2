#include "broker/groups/coordinator/cluster_test_support.h"
#include "broker/handlers/groups/groups_test_support.h"
#include "broker/metadata/image/features.h"
#include "broker/protocol/messages/consumer_group_describe.h"
#include "broker/protocol/messages/consumer_group_heartbeat.h"
#include "broker/protocol/messages/list_groups.h"
#include "broker/protocol/messages/offset_fetch.h"

namespace millrace::server::handlers {
namespace {

struct ConsumerGroupsTest : GroupsTest {
  protocol::ConsumerGroupHeartbeatRequest first{.group_id = "g", .member_id = "m", .rebalance_timeout_ms = 1'000};

  ConsumerGroupsTest() {
    first.subscribed_topic_names = {"t", "missing", "t"};
    first.topic_partitions.emplace();
    auto topics = std::make_shared<coordinator::TestCluster>();
    topics->set("t", 2, topic);
    topics_view = topics;
    set_level(metadata::kConsumerGroupsLevel);
  }
  void set_level(int16_t level) {
    metadata::ClusterImage changed = *images.load();
    changed.features[std::string(metadata::kVersionFeature)] = level;
    images.publish(std::make_shared<const metadata::ClusterImage>(std::move(changed)));
  }
  auto beat(const protocol::ConsumerGroupHeartbeatRequest& request, int16_t version = 1) {
    return call(&run_consumer_group_heartbeat, request, version);
  }
  auto describe_all(std::vector<std::string> ids, int16_t version = 1) {
    return call(&run_consumer_group_describe, protocol::ConsumerGroupDescribeRequest{std::move(ids), true}, version)
        .groups;
  }
};

TEST_F(ConsumerGroupsTest, only_version_0_lets_the_coordinator_choose_the_member_id) {
  first.member_id = "";
  EXPECT_EQ(beat(first, 1).error_code, 42);
  const auto joined = beat(first, 0);
  EXPECT_EQ(joined.heartbeat_interval_ms, 5'000);
  EXPECT_EQ(joined.assignment.value().topic_partitions.at(0).topic_id, topic);
  EXPECT_EQ(joined.assignment.value().topic_partitions.at(0).partitions, (std::vector{0, 1}));
  const auto left = beat({"g", joined.member_id.value(), -1}, 0);
  EXPECT_EQ(left.member_id, joined.member_id);
  EXPECT_EQ(left.member_epoch, -1);
}

TEST_F(ConsumerGroupsTest, unknown_negative_and_repeated_partitions_in_a_heartbeat_change_nothing) {
  protocol::ConsumerGroupHeartbeatRequest request{"g", "m", beat(first).member_epoch};
  request.topic_partitions.emplace() = {{topic, {1, 1, -1, INT32_MAX}}, {Uuid(), {0}}, {topic, {}}};
  const auto response = beat(request);
  EXPECT_EQ(response.error_code, 0);
  EXPECT_FALSE(response.assignment);
}

TEST_F(ConsumerGroupsTest, groups_are_described_and_listed_by_their_type) {
  beat(first);
  settle("old");
  in_every_version(protocol::ApiKey::consumer_group_describe, [&](int16_t version) {
    const auto all = describe_all({"g", "old", std::string(INT16_MAX, 'x'), ""}, version);
    ASSERT_EQ(all.size(), 4u);
    EXPECT_EQ(all[0].group_state + " " + all[0].assignor_name, "Stable uniform");
    const auto& member = all[0].members.at(0);
    EXPECT_EQ(member.subscribed_topic_names, (std::vector<std::string>{"missing", "t"}));
    EXPECT_EQ(member.assignment.topic_partitions.at(0).topic_name, "t");
    EXPECT_EQ(member.target_assignment, member.assignment);
    EXPECT_EQ(member.member_type, version == 0 ? -1 : 1);
    EXPECT_EQ(all[1].error_message, "Group old is not a consumer group.");
    EXPECT_EQ(all[2].error_code, 69);
    EXPECT_EQ(all[3].error_code, 24);
  });
  EXPECT_EQ(describe_all(std::vector<std::string>(1'000, "g")).size(), 4u);
  const auto listed = call(&run_list_groups, protocol::ListGroupsRequest{}, 5).groups;
  EXPECT_EQ(listed.at(0).group_type + " " + listed.at(1).group_type, "consumer classic");
}

TEST_F(ConsumerGroupsTest, offset_fetch_checks_the_epoch_of_a_member) {
  protocol::OffsetFetchRequest request;
  request.groups.push_back({.group_id = "g", .member_id = "m", .member_epoch = beat(first).member_epoch});
  EXPECT_EQ(call(&run_offset_fetch, request, 9).groups.at(0).error_code, 0);
  ++request.groups[0].member_epoch;
  EXPECT_EQ(call(&run_offset_fetch, request, 9).groups.at(0).error_code, 113);
}

TEST_F(ConsumerGroupsTest, a_cluster_of_an_older_level_refuses_the_requests_and_writes_nothing) {
  set_level(metadata::kTransactionsLevel);
  EXPECT_EQ(beat(first).error_code, 35);
  EXPECT_EQ(describe_all({"g"}).at(0).error_code, 35);
  EXPECT_TRUE(offsets_log->records.empty());
}

}  // namespace
}  // namespace millrace::server::handlers
