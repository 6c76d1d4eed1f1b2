#include "broker/metadata/config/client_metrics_config.h"

#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

struct SubscriptionConfigTest : testing::Test {
  TestCluster cluster{1};
  SubscriptionConfigTest() { cluster.set_level(kClientMetricsLevel); }

  Status set(const char* name, const std::optional<std::string>& value, const std::string& subscription = "s") {
    const ConfigResource resource{static_cast<int8_t>(ConfigResourceType::client_metrics), subscription};
    const auto operation = static_cast<int8_t>(value ? ConfigOperation::set : ConfigOperation::remove);
    return cluster(AlterConfigs{.resources = {{resource, {{name, operation, value}}}}}).resources.front().second;
  }
};

TEST_F(SubscriptionConfigTest, a_subscription_survives_a_snapshot_and_ends_with_its_last_value) {
  ASSERT_TRUE(set("metrics", "a, b"));
  const ImagePointer before = cluster.builder.image();
  EXPECT_EQ(cluster.restored()->metric_subscription("s"), (ConfigValues{{"metrics", "a,b"}}));
  EXPECT_EQ(cluster.image().group_configs, nullptr);
  ASSERT_TRUE(set("metrics", std::nullopt));
  EXPECT_EQ(cluster.image().metric_subscriptions, nullptr);
  EXPECT_EQ(before->metric_subscription("s").size(), 1u);
}

TEST_F(SubscriptionConfigTest, invalid_values_get_kafkas_errors) {
  const std::string too_long(kSubscriptionTextBytesMax + 1, 'x');
  EXPECT_EQ(TestCluster::code(set("other", "1")), Errc::invalid_argument);
  EXPECT_EQ(TestCluster::code(set("interval.ms", "99")), Errc::invalid_argument);
  EXPECT_EQ(TestCluster::code(set("interval.ms", "3600001")), Errc::invalid_argument);
  EXPECT_EQ(TestCluster::code(set("interval.ms", "soon")), Errc::invalid_config);
  EXPECT_EQ(TestCluster::code(set("metrics", too_long)), Errc::invalid_config);
  EXPECT_EQ(TestCluster::code(set("metrics", "*", "")), Errc::invalid_argument);
  EXPECT_EQ(TestCluster::code(set("metrics", "*", too_long)), Errc::invalid_argument);
  cluster.set_level(kClientMetricsLevel - 1);
  EXPECT_EQ(TestCluster::code(set("metrics", "*")), Errc::unsupported_version);
}

TEST_F(SubscriptionConfigTest, the_number_of_subscriptions_is_limited) {
  for (size_t i = 0; i < kMetricSubscriptionsMax; ++i) ASSERT_TRUE(set("metrics", "*", std::to_string(i)));
  EXPECT_EQ(TestCluster::code(set("metrics", "*")), Errc::policy_violation);
  EXPECT_TRUE(set("metrics", "a", "0"));
  EXPECT_TRUE(set("metrics", std::nullopt, "0"));
  EXPECT_TRUE(set("metrics", "*"));
}

}  // namespace
}  // namespace millrace::metadata
