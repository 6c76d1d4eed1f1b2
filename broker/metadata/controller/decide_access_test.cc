#include <gtest/gtest.h>

#include "broker/metadata/controller/access_decisions.h"
#include "broker/metadata/controller/cluster_test_support.h"

namespace millrace::metadata {
namespace {

struct AccessTest : testing::Test {
  TestCluster cluster{1};
  AccessTest() { cluster.set_level(kSecurityLevel); }

  static Acl reading(std::string topic) {
    return {.name = std::move(topic), .principal = "User:anna", .host = "*", .operation = Operation::read};
  }
  static ScramCredential password(const std::string& text) {
    return {.salt = "salt", .iterations = kIterationsMin, .keys = {text, text}};
  }
  static PutUser anna(std::string owner, const std::string& text) {
    return {.name = "anna",
            .owner = std::move(owner),
            .scram = {{ScramMechanism::sha512, password(text)}},
            .former_password_ms = 1000,
            .aliases = {"x509:CN=anna"},
            .acls = {reading("own").fields()},
            .quotas = {{QuotaKey::producer_byte_rate, 100}}};
  }
  template <class Change>
  AccessReply change(Change what) {
    return cluster(ChangeAccess{.change = std::move(what), .secret = "secret"}).value();
  }
  const User* user() const { return cluster.image().users->by_name.find("anna"); }
};

TEST_F(AccessTest, users_acls_and_tokens_survive_a_snapshot) {
  ASSERT_TRUE(change(anna("ns/anna", "old")).items.at(0));
  ASSERT_TRUE(change(anna("ns/anna", "new")).items.at(0));
  DelegationToken token;
  token.owner = token.requester = "anna";
  token.renewers = {"bert"};
  ASSERT_TRUE(change(CreateToken{"id", token}).items.at(0));
  EXPECT_EQ(user()->scram.at(ScramMechanism::sha512).former_keys, password("old").keys);
  EXPECT_EQ(*cluster.restored(), cluster.image());
  EXPECT_EQ(*cluster.restored()->users->by_alias.find("x509:CN=anna"), "anna");
}

TEST_F(AccessTest, an_invalid_acl_fails_alone_and_a_repeated_one_changes_nothing) {
  AclFields unknown = reading("a").fields();
  unknown.resource_type = 99;
  const AccessReply reply = change(CreateAcls{.acls = {unknown, reading("a").fields()}});
  EXPECT_FALSE(reply.items.at(0));
  EXPECT_TRUE(has_acl(cluster.image(), reading("a")));
  EXPECT_FALSE(change(CreateAcls{.acls = {reading("a").fields()}}).has_changed);
}

TEST_F(AccessTest, a_cluster_without_super_users_keeps_its_last_administrator) {
  Acl administration = reading(std::string(kClusterResource));
  administration.type = ResourceType::cluster;
  administration.operation = Operation::alter;
  ASSERT_TRUE(change(CreateAcls{.acls = {administration.fields()}}).items.at(0));
  const AccessReply reply = change(DeleteAcls{.filters = {administration.fields()}, .rule = {.applies = true}});
  EXPECT_EQ(reply.items.at(0).error().code, Errc::policy_violation);
  EXPECT_TRUE(has_acl(cluster.image(), administration));
}

TEST_F(AccessTest, the_owner_of_the_last_administrator_cannot_remove_it) {
  Acl administration = reading(std::string(kClusterResource));
  administration.type = ResourceType::cluster;
  administration.operation = Operation::alter;
  PutUser command = anna("ns/anna", "p");
  command.acls = {administration.fields()};
  command.rule.applies = true;
  ASSERT_TRUE(change(command).items.at(0));
  command.intent = PutUser::Intent::remove;
  EXPECT_FALSE(change(command).items.at(0));
  EXPECT_NE(user(), nullptr);
}

TEST_F(AccessTest, the_last_super_user_keeps_a_credential) {
  ASSERT_TRUE(change(AlterScram{.users = {{"anna", {{ScramMechanism::sha512, password("p")}}}}}).items.at(0));
  AlterScram removal{.users = {{"anna", {{ScramMechanism::sha512, std::nullopt}}}}, .super_users = {"anna", "bert"}};
  EXPECT_EQ(change(removal).items.at(0).error().code, Errc::policy_violation);
  ASSERT_TRUE(change(AlterScram{.users = {{"bert", {{ScramMechanism::sha256, password("p")}}}}}).items.at(0));
  EXPECT_TRUE(change(removal).items.at(0));
  EXPECT_EQ(user(), nullptr);
}

TEST_F(AccessTest, an_owner_removes_only_its_own_parts) {
  ASSERT_TRUE(change(CreateAcls{.acls = {reading("by-hand").fields()}}).items.at(0));
  PutUser command = anna("ns/anna", "p");
  ASSERT_TRUE(change(command).items.at(0));
  EXPECT_FALSE(change(command).has_changed);
  command.intent = PutUser::Intent::remove;
  ASSERT_TRUE(change(command).items.at(0));
  EXPECT_EQ(user(), nullptr);
  EXPECT_EQ(cluster.image().users->by_alias.size(), 0u);
  EXPECT_FALSE(has_acl(cluster.image(), reading("own")));
  EXPECT_TRUE(has_acl(cluster.image(), reading("by-hand")));
}

TEST_F(AccessTest, a_denial_that_an_administrator_has_deleted_and_created_again_has_no_owner) {
  Acl denial = reading("invoices");
  denial.allows = false;
  PutUser command = anna("ns/anna", "p");
  command.acls = {denial.fields()};
  ASSERT_TRUE(change(command).items.at(0));
  ASSERT_TRUE(change(DeleteAcls{.filters = {denial.fields()}}).items.at(0));
  ASSERT_TRUE(change(CreateAcls{.acls = {denial.fields()}}).items.at(0));
  command.acls.clear();
  ASSERT_TRUE(change(command).items.at(0));
  EXPECT_TRUE(has_acl(cluster.image(), denial));
}

TEST_F(AccessTest, tokens_end_when_a_user_passes_to_another_namespace) {
  ASSERT_TRUE(change(anna("shop/anna", "p")).items.at(0));
  DelegationToken token;
  token.owner = token.requester = "anna";
  ASSERT_TRUE(change(CreateToken{"id", token}).items.at(0));
  for (const auto& [owner, tokens] : {std::pair("shop/renamed", 1U), std::pair("kafka/anna", 0U)}) {
    PutUser command = anna(owner, "p");
    command.former_owner = user()->owner;
    ASSERT_TRUE(change(command).items.at(0));
    EXPECT_EQ(cluster.image().users->tokens.size(), tokens);
    // A request of the former namespace may still be on its way.
    EXPECT_EQ(change(CreateToken{"id", token, true, "shop"}).items.at(0).has_value(), tokens == 1);
  }
}

TEST_F(AccessTest, an_owner_can_narrow_a_permission_in_a_full_cluster) {
  PutUser command = anna("ns/anna", "p");
  ASSERT_TRUE(change(command).items.at(0));
  for (size_t i = 1; i < kAclsMax; ++i)
    cluster.state.apply(cluster.image().applied.next(), AclRecord{reading(std::to_string(i)), true});
  command.acls.push_back(reading("less").fields());
  EXPECT_FALSE(change(command).items.at(0));
  command.acls = {reading("less").fields()};
  EXPECT_TRUE(change(command).items.at(0));
}

TEST_F(AccessTest, a_namespace_stays_within_its_limit_and_takes_nothing_from_others) {
  const auto put = [&](const std::string& name, const std::string& owner, const std::vector<std::string>& topics,
                       int32_t max_acls = 5) {
    const std::vector<Acl> acls = [&] {
      std::vector<Acl> all;
      for (const std::string& topic : topics) all.push_back(reading(topic));
      return all;
    }();
    PutUser command{.name = name, .owner = owner, .max_acls = max_acls};
    for (const Acl& acl : acls) command.acls.push_back(acl.fields());
    return change(command).items.at(0).has_value();
  };
  ASSERT_TRUE(put("anna", "shop/anna", {"a", "b"}));
  ASSERT_TRUE(change(PutUser{.name = "anna", .owner = "shop/anna", .intent = PutUser::Intent::release}).items.at(0));
  EXPECT_FALSE(put("bert", "shop/bert", {"a", "b"})) << "a retained user still counts";
  EXPECT_FALSE(put("bert", "shop/bert", {std::string(200, 'a')})) << "a long ACL counts as two";
  EXPECT_TRUE(put("bert", "shop/bert", {"a"}));
  EXPECT_FALSE(put("cleo", "shop/cleo", {}));
  EXPECT_TRUE(put("dora", "shop-eu/dora", {"a", "b", "c", "d"}));
  EXPECT_TRUE(put("bert", "shop/bert", {"b"}, 2)) << "a namespace above its limit can replace an ACL";
  Acl revoked = reading("b");
  revoked.principal = "User:bert";
  ASSERT_TRUE(has_acl(cluster.image(), revoked));
  EXPECT_FALSE(put("bert", "shop/bert", {"c", "d"}));
  EXPECT_FALSE(has_acl(cluster.image(), revoked));
}

TEST_F(AccessTest, long_acls_stop_while_all_still_fit_into_one_response) {
  const auto long_acl = [](size_t i) { return reading(std::to_string(100'000 + i) + std::string(1008, 'x')); };
  PutUser command = anna("ns/anna", "p");
  command.acls = {long_acl(0).fields()};
  ASSERT_TRUE(change(command).items.at(0));
  constexpr size_t kFitting = 32 << 10;  // each has 1 KiB
  for (size_t i = 1; i < kFitting - 1; ++i)
    cluster.state.apply(cluster.image().applied.next(), AclRecord{long_acl(i), true});
  EXPECT_TRUE(change(CreateAcls{.acls = {long_acl(kFitting).fields()}}).items.at(0));
  EXPECT_FALSE(change(CreateAcls{.acls = {reading("more").fields()}}).items.at(0));
  command.acls.push_back(reading("more").fields());
  EXPECT_FALSE(change(command).items.at(0));
  EXPECT_TRUE(has_acl(cluster.image(), long_acl(0)));
  command.acls = {long_acl(kFitting + 1).fields(), reading("more").fields()};
  EXPECT_FALSE(change(command).items.at(0));
  EXPECT_FALSE(has_acl(cluster.image(), long_acl(0))) << "a refused change still revokes";
  command.acls = {reading("more").fields(), reading("others").fields()};
  EXPECT_TRUE(change(command).items.at(0));
}

TEST_F(AccessTest, a_quota_without_room_stops_a_new_user_but_not_a_change_of_acls) {
  PutUser command = anna("ns/anna", "p");
  const auto quotas = std::exchange(command.quotas, {});
  ASSERT_TRUE(change(command).items.at(0));
  for (size_t i = 0; i < kQuotaEntitiesMax; ++i) {
    cluster.state.apply(cluster.image().applied.next(),
                        ClientQuotaRecord{{.user = std::to_string(i)}, {{QuotaKey::producer_byte_rate, 100}}});
  }
  command.quotas = quotas;
  command.scram = anna("ns/anna", "rotated").scram;
  command.acls = {reading("less").fields()};
  EXPECT_FALSE(change(command).items.at(0));
  EXPECT_FALSE(has_acl(cluster.image(), reading("own")));
  EXPECT_TRUE(has_acl(cluster.image(), reading("less")));
  EXPECT_EQ(user()->scram.at(ScramMechanism::sha512), password("p")) << "the operator keeps the former Secret";
  command.former_owner = std::exchange(command.owner, "ns/successor");
  command.acls.clear();
  EXPECT_FALSE(change(command).items.at(0));
  EXPECT_FALSE(has_acl(cluster.image(), reading("less")));
  command.name = "ben";
  command.aliases.clear();
  EXPECT_FALSE(change(command).has_changed);
}

TEST_F(AccessTest, another_owner_neither_takes_nor_removes_a_user) {
  ASSERT_TRUE(change(anna("ns/anna", "p")).items.at(0));
  PutUser other = anna("other/anna", "q");
  EXPECT_EQ(change(other).owner, "ns/anna");
  other.intent = PutUser::Intent::remove;
  EXPECT_FALSE(change(other).has_changed);
  EXPECT_EQ(user()->scram.at(ScramMechanism::sha512), password("p"));
}

TEST_F(AccessTest, a_user_that_was_made_by_hand_or_released_is_taken_over_only_on_purpose) {
  ASSERT_TRUE(change(AlterScram{.users = {{"anna", {{ScramMechanism::sha512, password("p")}}}}}).items.at(0));
  PutUser command = anna("ns/anna", "q");
  command.former_owner = change(command).owner;
  EXPECT_EQ(command.former_owner, "-");
  ASSERT_TRUE(change(command).items.at(0));
  command.intent = PutUser::Intent::release;
  ASSERT_TRUE(change(command).items.at(0));
  EXPECT_EQ(change(anna("other/anna", "r")).owner, "-ns/anna");
}

TEST(AccessLevelTest, a_cluster_that_can_still_return_to_an_older_release_stores_no_acl) {
  TestCluster cluster{1};
  cluster.set_level(kQuotasLevel);
  EXPECT_FALSE(cluster(ChangeAccess{.change = CreateAcls{.acls = {AccessTest::reading("a").fields()}}}));
}

}  // namespace
}  // namespace millrace::metadata
