#include "broker/kafka_client/admin/access_check.h"

#include <gtest/gtest.h>

namespace millrace::kafka_client {
namespace {

class AccessCheck : public testing::Test {
 protected:
  using Op = AclOperation;
  using Names = std::vector<std::string>;

  Acl& add(Op operation, AclPermission permission = AclPermission::allow) {
    return acls_.emplace_back(Acl{.name = "orders",
                                  .principal = "User:anna",
                                  .host = "*",
                                  .operation = operation,
                                  .allows = permission == AclPermission::allow});
  }
  AccessVerdict verdict(Op operation, const std::string& host = "") const {
    return decide_access({"User:anna", host, operation, AclResource::topic, "orders"}, acls_, settings_);
  }
  bool may(Op operation, const std::string& host = "") const { return verdict(operation, host).is_allowed; }

  std::vector<Acl> acls_;
  AuthorizerSettings settings_{"", false};
};

TEST_F(AccessCheck, ADenialWinsButImpliesNothing) {
  add(Op::all);
  EXPECT_TRUE(may(Op::all));
  add(Op::read, AclPermission::deny).principal = "User:*";
  EXPECT_FALSE(may(Op::read));
  EXPECT_FALSE(may(Op::all));
  EXPECT_EQ(verdict(Op::read).acls, std::vector{acls_.back()});
  EXPECT_TRUE(may(Op::describe));
}

TEST_F(AccessCheck, ADenialForOneOfTheGroupsWinsAndUnknownGroupsAreNamed) {
  const auto as_member = [&](const std::optional<Names>& groups) {
    return decide_access({"User:anna", "", Op::read, AclResource::topic, "orders", groups}, acls_, settings_);
  };
  add(Op::read).principal = "Group:dev";
  EXPECT_EQ(as_member(Names{"dev"}).reason, "An ACL allows Read for User:anna as a member of Group:dev.");
  EXPECT_FALSE(as_member(Names{"anna"}).is_allowed);
  EXPECT_EQ(as_member(Names{"anna"}).unknown, Names{});
  EXPECT_EQ(as_member(std::nullopt).unknown, Names{"groups"});
  add(Op::read);
  EXPECT_EQ(as_member(std::nullopt).unknown, Names{});
  add(Op::all, AclPermission::deny).principal = "Group:interns";
  EXPECT_FALSE(as_member(Names{"dev", "interns"}).is_allowed);
  EXPECT_TRUE(as_member(std::nullopt).is_allowed);
  EXPECT_EQ(as_member(std::nullopt).unknown, Names{"groups"});
}

TEST_F(AccessCheck, APermissionOnTheClusterCreatesAndDeletesATopicDespiteADenial) {
  const auto ask = [&](Op operation, const std::optional<Names>& groups) {
    return decide_with_cluster({"User:anna", "", operation, AclResource::topic, "orders", groups}, acls_, settings_);
  };
  add(Op::all, AclPermission::deny);
  Acl& of_cluster = add(Op::all);
  of_cluster.type = AclResource::cluster;
  of_cluster.name = "kafka-cluster";
  of_cluster.principal = "Group:ops";
  for (const Op operation : {Op::create, Op::remove}) {
    EXPECT_TRUE(ask(operation, Names{"ops"}).is_allowed);
    EXPECT_EQ(ask(operation, Names{"ops"}).acls, std::vector{of_cluster});
    EXPECT_FALSE(ask(operation, Names{"dev"}).is_allowed);
    EXPECT_EQ(ask(operation, std::nullopt).unknown, Names{"groups"});
  }
  EXPECT_FALSE(ask(Op::read, Names{"ops"}).is_allowed);
}

TEST_F(AccessCheck, SavedRecordsNeedTheirExactNameOrThePermissionOnEachOfTheirTopics) {
  const auto ask = [&](Op operation, const std::string& name) {
    return decide_access({"User:anna", "", operation, AclResource::topic, name}, acls_, settings_);
  };
  add(Op::all).name = "*";
  EXPECT_TRUE(ask(Op::all, "orders.diverged.1").is_allowed);
  EXPECT_FALSE(ask(Op::read, std::string(238, 'o') + ".diverged.1").is_allowed);
  add(Op::write, AclPermission::deny).host = "10.0.0.1";
  EXPECT_EQ(ask(Op::write, "orders.diverged.1").unknown, Names{"host"});

  add(Op::all, AclPermission::deny);
  EXPECT_FALSE(ask(Op::read, "orders.diverged.1").is_allowed);
  add(Op::read).name = "orders.diverged.1";
  EXPECT_TRUE(ask(Op::read, "orders.diverged.1").is_allowed);
  EXPECT_FALSE(ask(Op::all, "orders.diverged.1").is_allowed);
  EXPECT_FALSE(ask(Op::read, "orders.diverged.1.diverged.2").is_allowed);
}

TEST_F(AccessCheck, APermissionImpliesItsOwnKindOfDescribing) {
  add(Op::alter_configs);
  EXPECT_TRUE(may(Op::describe_configs));
  EXPECT_FALSE(may(Op::describe));
  add(Op::remove);
  EXPECT_TRUE(may(Op::describe));
}

TEST_F(AccessCheck, AStarIsAWildcardOnlyAsALiteral) {
  Acl& acl = add(Op::read);
  acl.name = "*";
  EXPECT_TRUE(may(Op::read));
  acl.is_prefix = true;
  EXPECT_FALSE(may(Op::read));
  acl.name = "ord";
  EXPECT_TRUE(may(Op::read));
  acl.type = AclResource::group;
  EXPECT_FALSE(may(Op::read));
}

TEST_F(AccessCheck, HostsAreAddressesOrRanges) {
  add(Op::read).host = "10.16.0.0/12";
  add(Op::read).host = "0:0:0:0:0:0:0:1";
  EXPECT_TRUE(may(Op::read, "10.31.2.3"));
  EXPECT_FALSE(may(Op::read, "10.32.0.0"));
  EXPECT_TRUE(may(Op::read, "::1"));
  EXPECT_FALSE(may(Op::read));
  EXPECT_EQ(verdict(Op::read).unknown, Names{"host"});
}

TEST_F(AccessCheck, AnAclOfAnyoneClosesAnOpenResourceExceptForSuperUsers) {
  settings_ = {"User:annabel", true};
  EXPECT_TRUE(may(Op::read));
  add(Op::write).principal = "User:bob";
  EXPECT_FALSE(may(Op::read));
  settings_.super_users = "User:bob; User:anna";
  EXPECT_TRUE(may(Op::read));
}

TEST_F(AccessCheck, NamesUnreadablePropertiesOnlyIfTheyMatter) {
  settings_ = {};
  EXPECT_EQ(verdict(Op::read).unknown.size(), 2U);
  add(Op::write);
  EXPECT_EQ(verdict(Op::read).unknown, Names{"super.users"});
  EXPECT_EQ(verdict(Op::write).unknown, Names{});
}

TEST_F(AccessCheck, OperationsHaveSeveralSpellings) {
  EXPECT_EQ(acl_operation_named("DESCRIBE_CONFIGS"), Op::describe_configs);
  EXPECT_EQ(acl_operation_named("any"), std::nullopt);
  EXPECT_EQ(acl_word(Op::two_phase_commit), "TwoPhaseCommit");
  EXPECT_EQ(acl_word(static_cast<Op>(0)), "Unknown");
}

}  // namespace
}  // namespace millrace::kafka_client
