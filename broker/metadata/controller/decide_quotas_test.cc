#include <cmath>

#include <gtest/gtest.h>

#include "broker/metadata/config/connection_overrides.h"
#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

struct QuotasTest : testing::Test {
  using Item = AlterClientQuotas::Item;
  using Entity = decltype(Item::entity);
  static constexpr std::nullopt_t kDefault = std::nullopt;
  static constexpr const char* kProduce = "producer_byte_rate";
  static constexpr const char* kConnect = "connection_creation_rate";

  TestCluster cluster{1};
  QuotasTest() { cluster.set_level(kQuotasLevel); }

  static Entity user(const std::string& name) { return {{"user", name}}; }
  Status alter(Item item) { return cluster(AlterClientQuotas{.entities = {std::move(item)}}).entities.front(); }
  Status set(Entity entity, const char* key, std::optional<double> limit) {
    return alter({std::move(entity), {{key, limit}}});
  }
  std::optional<ClientQuota> quota(QuotaKey key = QuotaKey::producer_byte_rate) const {
    return cluster.image().quotas->of_client(key, "u", "c");
  }
};

TEST_F(QuotasTest, each_of_the_eight_entities_wins_over_the_less_specific_ones) {
  const std::vector<Entity> ascending{{{"client-id", kDefault}},
                                      {{"client-id", "c"}},
                                      {{"user", kDefault}},
                                      {{"user", kDefault}, {"client-id", kDefault}},
                                      {{"user", kDefault}, {"client-id", "c"}},
                                      {{"user", "u"}},
                                      {{"user", "u"}, {"client-id", kDefault}},
                                      {{"user", "u"}, {"client-id", "c"}}};
  double limit = 0;
  for (const Entity& entity : ascending) {
    ASSERT_TRUE(set(entity, kProduce, ++limit));
    EXPECT_EQ(quota(), (ClientQuota{limit, entity.contains("user"), entity.contains("client-id")})) << limit;
  }
  EXPECT_EQ(*cluster.restored(), cluster.image());
}

TEST_F(QuotasTest, each_key_has_its_own_precedence) {
  ASSERT_TRUE(set(user("u"), kProduce, 1));
  ASSERT_TRUE(set({{"client-id", "c"}}, "request_percentage", 0.5));
  ASSERT_TRUE(set(user("other"), "consumer_byte_rate", 3));
  EXPECT_EQ(quota(QuotaKey::request_percentage), (ClientQuota{0.5, false, true}));
  EXPECT_FALSE(quota(QuotaKey::consumer_byte_rate));
}

TEST_F(QuotasTest, an_address_is_found_however_it_was_written) {
  ASSERT_TRUE(set({{"ip", "0:0:0:0:0:0:0:1"}}, kConnect, 1));
  ASSERT_TRUE(set({{"ip", "::ffff:127.0.0.2"}}, kConnect, 2));
  EXPECT_FALSE(cluster.image().quotas->of_address("127.0.0.3"));
  ASSERT_TRUE(set({{"ip", kDefault}}, kConnect, 3));
  EXPECT_EQ(cluster.image().quotas->of_address("::1"), 1.0);
  EXPECT_EQ(cluster.image().quotas->of_address("127.0.0.2"), 2.0);
  EXPECT_EQ(cluster.image().quotas->of_address("127.0.0.3"), 3.0);
}

TEST_F(QuotasTest, published_quotas_never_change_and_are_shared_until_a_change) {
  ASSERT_TRUE(set(user("u"), kProduce, 1));
  const ImagePointer first = cluster.builder.image();
  ASSERT_TRUE(cluster.create({.name = "t"}));
  ASSERT_TRUE(set(user("u"), kProduce, 1));
  EXPECT_EQ(cluster.builder.image()->quotas, first->quotas);
  ASSERT_TRUE(set(user("u"), kProduce, std::nullopt));
  EXPECT_EQ(cluster.image().quotas, nullptr);
  EXPECT_EQ(first->quotas->entities.size(), 1u);
}

TEST_F(QuotasTest, invalid_entities_keys_and_limits_change_nothing) {
  const std::vector<Item> invalid{{{}, {{kProduce, 1}}},
                                  {{{"group", "g"}}, {{kProduce, 1}}},
                                  {user(""), {{kProduce, 1}}},
                                  {user(std::string(kQuotaNameBytesMax + 1, 'u')), {{kProduce, 1}}},
                                  {{{"user", "u"}, {"ip", "::1"}}, {{kConnect, 1}}},
                                  {{{"ip", "no address"}}, {{kConnect, 1}}},
                                  {{{"ip", "::1"}}, {{kProduce, 1}}},
                                  {{{"ip", "::1"}}, {{kConnect, 3e9}}},
                                  {user("u"), {{kConnect, 1}}},
                                  {user("u"), {{kProduce, 1}, {"unknown", 1}}},
                                  {user("u"), {{kProduce, 1}, {kProduce, 2}}},
                                  {user("u"), {{kProduce, 1.5}}},
                                  {user("u"), {{kProduce, 1e19}}},
                                  {user("u"), {{"request_percentage", 0}}},
                                  {user("u"), {{"request_percentage", -1}}},
                                  {user("u"), {{"request_percentage", NAN}}},
                                  {user("u"), {{"request_percentage", INFINITY}}}};
  for (size_t i = 0; i < invalid.size(); ++i) {
    EXPECT_EQ(TestCluster::code(alter(invalid[i])), Errc::invalid_argument) << i;
    EXPECT_EQ(cluster.records_made, 0u) << i;
  }
}

TEST_F(QuotasTest, a_repeated_entity_is_refused_and_the_others_are_changed) {
  const Item twice{user("twice"), {{kProduce, 1}}};
  const auto reply = cluster(AlterClientQuotas{.entities = {twice, {user("u"), {{kProduce, 2}}}, twice}});
  EXPECT_FALSE(reply.entities[0]);
  EXPECT_TRUE(reply.entities[1]);
  EXPECT_FALSE(reply.entities[2]);
  EXPECT_EQ(cluster.image().quotas->entities.size(), 1u);
}

TEST_F(QuotasTest, validation_counts_entities_up_to_the_limit_and_writes_nothing) {
  ASSERT_TRUE(set(user("u"), kProduce, 1));
  AlterClientQuotas command{.entities = {}, .validate_only = true};
  for (size_t i = 0; i < kQuotaEntitiesMax; ++i) command.entities.push_back({user(std::to_string(i)), {{kProduce, 1}}});
  command.entities.push_back({user("u"), {{kProduce, 2}}});
  const auto reply = cluster(command);
  EXPECT_TRUE(reply.entities[kQuotaEntitiesMax - 2]);
  EXPECT_EQ(TestCluster::code(reply.entities[kQuotaEntitiesMax - 1]), Errc::policy_violation);
  EXPECT_TRUE(reply.entities.back()) << "this entity exists";
  EXPECT_EQ(cluster.records_made, 0u);
}

TEST_F(QuotasTest, a_cluster_of_a_lower_level_has_none) {
  cluster.set_level(kQuotasLevel - 1);
  EXPECT_EQ(TestCluster::code(set(user("u"), kProduce, 1)), Errc::unsupported_version);
  EXPECT_EQ(cluster.records_made, 0u);
}

TEST(ConnectionOverridesText, is_a_list_of_addresses_with_counts) {
  EXPECT_EQ(*parse_connection_overrides("127.0.0.1:5, 0:0:0:0:0:0:0:1:0,[::2]:7"),
            (ConnectionOverrides{{"127.0.0.1", 5}, {"::1", 0}, {"::2", 7}}));
  for (const char* text : {"127.0.0.1", "127.0.0.1:", "127.0.0.1:-1", "localhost:5", ":5"}) {
    EXPECT_FALSE(parse_connection_overrides(text)) << text;
  }
}

}  // namespace
}  // namespace millrace::metadata
