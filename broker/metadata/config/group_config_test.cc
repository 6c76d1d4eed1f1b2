#include "broker/metadata/config/group_config.h"

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

struct GroupConfigTest : testing::Test {
  static constexpr auto kGroup = static_cast<int8_t>(ConfigResourceType::group);
  static constexpr const char* kSessionKey = "consumer.session.timeout.ms";
  TestCluster cluster{1};
  GroupConfigTest() { cluster.set_level(kConsumerGroupsLevel); }

  Status set(const char* name, const std::optional<std::string>& value, const std::string& group = "g") {
    const auto operation = static_cast<int8_t>(value ? ConfigOperation::set : ConfigOperation::remove);
    return cluster(AlterConfigs{.resources = {{{kGroup, group}, {{name, operation, value}}}}}).resources.front().second;
  }
};

TEST_F(GroupConfigTest, values_belong_to_one_group_and_survive_a_snapshot) {
  ASSERT_TRUE(set(kSessionKey, "50000"));
  ASSERT_TRUE(set("consumer.heartbeat.interval.ms", "6000"));
  ASSERT_TRUE(set("consumer.assignment.interval.ms", "0"));
  EXPECT_EQ(consumer_group_overrides(*cluster.restored(), "g"), (ConsumerGroupOverrides{50'000, 6000, 0}));
  EXPECT_EQ(consumer_group_overrides(cluster.image(), "other"), ConsumerGroupOverrides{});
}

TEST_F(GroupConfigTest, a_removal_leaves_published_images_alone) {
  ASSERT_TRUE(set(kSessionKey, "50000"));
  const ImagePointer before = cluster.builder.image();
  ASSERT_TRUE(set(kSessionKey, std::nullopt));
  EXPECT_EQ(cluster.image().group_configs, nullptr);
  EXPECT_EQ(before->group_config("g").size(), 1u);
}

TEST_F(GroupConfigTest, the_brokers_limits_apply_and_a_session_outlasts_a_heartbeat_interval) {
  EXPECT_EQ(set(kSessionKey, "44999").error().context,
            "consumer.session.timeout.ms must be at least group.consumer.min.session.timeout.ms, which is 45000");
  EXPECT_FALSE(set(kSessionKey, "60001"));
  cluster.static_config["group.consumer.min.session.timeout.ms"] = "100";
  EXPECT_TRUE(set(kSessionKey, "5001"));
  EXPECT_EQ(TestCluster::code(set(kSessionKey, "5000")), Errc::invalid_config);
}

TEST_F(GroupConfigTest, unknown_keys_and_texts_beyond_the_limits_are_refused) {
  const std::string too_long(kGroupConfigTextBytesMax + 1, 'x');
  EXPECT_EQ(TestCluster::code(set("retention.ms", "1")), Errc::invalid_config);
  EXPECT_EQ(TestCluster::code(set("errors.deadletterqueue.topic.name", too_long)), Errc::invalid_config);
  EXPECT_EQ(TestCluster::code(set(kSessionKey, "50000", "")), Errc::invalid_argument);
  EXPECT_EQ(TestCluster::code(set(kSessionKey, "50000", too_long)), Errc::invalid_argument);
}

TEST_F(GroupConfigTest, a_reset_by_duration_needs_a_duration) {
  const auto reset = [&](const char* text) {
    return set("share.auto.offset.reset", std::string("by_duration:") + text);
  };
  for (const char* text : {"P1D", "PT5M", "p1dt2h3m4.5s"}) EXPECT_TRUE(reset(text)) << text;
  for (const char* text : {"", "P", "P1DT", "PT1S1H", "-PT1S", "P1Y", "PT1.5H"}) EXPECT_FALSE(reset(text)) << text;
}

TEST_F(GroupConfigTest, the_number_of_configured_groups_is_limited) {
  AlterConfigs command;
  for (size_t i = 0; i <= kConfiguredGroupsMax; ++i) {
    command.resources.push_back({{kGroup, std::to_string(i)}, {{kSessionKey, 0, "50000"}}});
  }
  EXPECT_EQ(TestCluster::code(cluster(command).resources.back().second), Errc::policy_violation);
  EXPECT_EQ(cluster.image().group_configs->size(), kConfiguredGroupsMax);
  EXPECT_TRUE(set(kSessionKey, std::nullopt, "0"));
  EXPECT_TRUE(set(kSessionKey, "50000"));
}

TEST_F(GroupConfigTest, a_cluster_of_a_lower_level_has_none) {
  cluster.set_level(kConsumerGroupsLevel - 1);
  EXPECT_EQ(TestCluster::code(set(kSessionKey, "50000")), Errc::unsupported_version);
  EXPECT_EQ(cluster.records_made, 0u);
}

}  // namespace
}  // namespace millrace::metadata
