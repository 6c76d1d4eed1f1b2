#include <gtest/gtest.h>

#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/image/features.h"

namespace millrace::metadata {
namespace {

using Kind = UpdateFeatures::Kind;

struct FeaturesTest : testing::Test {
  TestCluster cluster;
  FeaturesTest() {
    for (int id = 0; id < 2; ++id) {
      RegisterBroker registration = cluster.registration(id);
      registration.features = {{"f", {1, static_cast<int16_t>(4 + id)}}, {"g", {1, 2}}};
      ENSURE(cluster(registration).has_value());
      cluster.beat(id);
    }
  }
  Status update(std::string name, int16_t level, Kind kind = Kind::upgrade) {
    return cluster(UpdateFeatures{{{std::move(name), level, kind}}}).features.front().second;
  }
  int16_t level(const std::string& name) {
    const auto found = cluster.image().features.find(name);
    return found == cluster.image().features.end() ? int16_t{0} : found->second;
  }
};

TEST_F(FeaturesTest, a_level_that_all_brokers_work_at_is_taken) {
  EXPECT_TRUE(update("f", 4));
  EXPECT_EQ(level("f"), 4);
  EXPECT_TRUE(update("f", 4));
  EXPECT_EQ(cluster.records_made, 0u);
  EXPECT_EQ(TestCluster::words(update("f", 5)),
            "f at level 5: broker 0 supports levels 1 to 4: not the current version");
  EXPECT_EQ(TestCluster::words(update("h", 1)), "h at level 1: broker 0 does not support it: not the current version");
  EXPECT_EQ(TestCluster::code(update("f", -1)), Errc::invalid_update_version);
  EXPECT_EQ(TestCluster::code(update("", 1)), Errc::invalid_update_version);
}

TEST_F(FeaturesTest, a_fenced_broker_counts_as_it_will_come_back) {
  cluster.fence(0);
  EXPECT_FALSE(update("f", 5));
}

TEST_F(FeaturesTest, a_downgrade_happens_only_when_it_is_called_one) {
  ASSERT_TRUE(update("f", 3));
  EXPECT_EQ(TestCluster::words(update("f", 2)),
            "f at level 2 would be a downgrade from 3: request a downgrade: not the current version");
  EXPECT_TRUE(update("f", 2, Kind::safe_downgrade));
  EXPECT_EQ(TestCluster::code(update("f", 3, Kind::unsafe_downgrade)), Errc::invalid_update_version);
  EXPECT_TRUE(update("f", 0, Kind::unsafe_downgrade));
  EXPECT_FALSE(cluster.image().features.contains("f"));
}

TEST_F(FeaturesTest, a_cluster_keeps_its_transactions_once_clients_have_used_them) {
  const std::string name(kVersionFeature);
  TestCluster other;
  RegisterBroker registration = other.registration(0);
  registration.features = own_features();
  ASSERT_TRUE(other(registration));
  other.beat(0);
  const auto set = [&](int16_t level, Kind kind) {
    return other(UpdateFeatures{{{name, level, kind}}}).features.front().second;
  };
  ASSERT_TRUE(set(kTransactionsLevel, Kind::upgrade));
  EXPECT_TRUE(set(1, Kind::safe_downgrade));
  ASSERT_TRUE(set(kTransactionsLevel, Kind::upgrade));
  ASSERT_TRUE(other.run(decide_transactions_topic(other.image(), other.context())));
  EXPECT_EQ(TestCluster::words(set(1, Kind::unsafe_downgrade)),
            "millrace.version at level 1: clients have used transactions, whose records need level 2: not the current "
            "version");
  EXPECT_FALSE(set(0, Kind::unsafe_downgrade));
}

struct DowngradeTest : testing::Test {
  TestCluster cluster;
  DowngradeTest() {
    RegisterBroker registration = cluster.registration(0);
    registration.features = own_features();
    ENSURE(cluster(registration).has_value());
    cluster.beat(0);
    cluster.set_level(3);
  }
  Status to_level_2(UpdateFeatures::Kind kind) { return to_level(2, kind); }
  Status to_level(int16_t level, UpdateFeatures::Kind kind) {
    return cluster(UpdateFeatures{{{std::string(kVersionFeature), level, kind}}}).features.front().second;
  }
};

TEST_F(DowngradeTest, a_cluster_that_used_nothing_of_level_3_returns_to_level_2) {
  EXPECT_TRUE(to_level_2(UpdateFeatures::Kind::safe_downgrade));
}

TEST_F(DowngradeTest, a_quota_forbids_it_even_after_its_removal) {
  for (const std::optional<double> limit : {std::optional(1.0), std::optional<double>()}) {
    const AlterClientQuotas::Item item{.entity = {{"user", "u"}}, .changes = {{"producer_byte_rate", limit}}};
    ASSERT_TRUE(cluster(AlterClientQuotas{.entities = {item}}).entities.front());
  }
  ASSERT_TRUE(cluster(AlterConfigs{.resources = {{{4, ""}, {}}}, .replace = true}).resources.front().second);
  EXPECT_FALSE(to_level_2(UpdateFeatures::Kind::unsafe_downgrade));
}

TEST_F(DowngradeTest, the_configuration_of_a_group_forbids_it) {
  const AlterConfigs command{.resources = {{{32, "g"}, {{"consumer.session.timeout.ms", 0, "50000"}}}}};
  ASSERT_TRUE(cluster(command).resources.front().second);
  EXPECT_FALSE(to_level_2(UpdateFeatures::Kind::unsafe_downgrade));
}

TEST_F(DowngradeTest, it_is_unsafe_once_clients_have_used_groups) {
  ASSERT_TRUE(cluster.run(decide_offsets_topic(cluster.image(), cluster.context())));
  EXPECT_FALSE(to_level_2(UpdateFeatures::Kind::safe_downgrade));
  EXPECT_TRUE(to_level_2(UpdateFeatures::Kind::unsafe_downgrade));
}

TEST_F(DowngradeTest, leaving_level_7_is_unsafe_once_clients_have_used_groups) {
  cluster.set_level(7);
  ASSERT_TRUE(cluster(AlterConfigs{.resources = {{{32, "g"}, {{"share.delivery.count.limit", 0, "3"}}}}})
                  .resources.front()
                  .second);
  EXPECT_TRUE(to_level(6, UpdateFeatures::Kind::safe_downgrade));
  cluster.set_level(7);
  ASSERT_TRUE(cluster.run(decide_offsets_topic(cluster.image(), cluster.context())));
  EXPECT_FALSE(to_level(6, UpdateFeatures::Kind::safe_downgrade));
  EXPECT_TRUE(to_level(6, UpdateFeatures::Kind::unsafe_downgrade));
}

TEST_F(DowngradeTest, an_own_configuration_of_share_groups_keeps_level_7) {
  cluster.set_level(7);
  ASSERT_TRUE(
      cluster(AlterConfigs{.resources = {{{32, "g"}, {{"millrace.share.order", 0, "key"}}}}}).resources.front().second);
  EXPECT_FALSE(to_level(6, UpdateFeatures::Kind::unsafe_downgrade));
}

TEST_F(DowngradeTest, a_subscription_to_client_metrics_keeps_level_7) {
  cluster.set_level(7);
  ASSERT_TRUE(cluster(AlterConfigs{.resources = {{{16, "s"}, {{"metrics", 0, "*"}}}}}).resources.front().second);
  EXPECT_FALSE(to_level(6, UpdateFeatures::Kind::unsafe_downgrade));
}

TEST_F(FeaturesTest, a_request_happens_whole_or_not_at_all) {
  const auto reply = cluster(UpdateFeatures{{{"f", 2}, {"g", 9}}});
  EXPECT_EQ(TestCluster::code(reply.features[0].second), Errc::feature_update_failed);
  EXPECT_EQ(TestCluster::code(reply.features[1].second), Errc::invalid_update_version);
  EXPECT_EQ(level("f"), 0);
  const auto twice = cluster(UpdateFeatures{{{"f", 2}, {"f", 3}}});
  EXPECT_EQ(TestCluster::code(twice.features[1].second), Errc::invalid_update_version);
  EXPECT_TRUE(cluster(UpdateFeatures{{{"f", 2}, {"g", 2}}, true}).features[0].second);
  EXPECT_EQ(level("f"), 0) << "validated only";
  (void)cluster(UpdateFeatures{{{"f", 2}, {"g", 2}}});
  EXPECT_EQ(level("f"), 2);
  EXPECT_EQ(level("g"), 2);
}

}  // namespace
}  // namespace millrace::metadata
