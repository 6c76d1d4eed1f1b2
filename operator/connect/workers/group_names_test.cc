#include "operator/connect/workers/group_names.h"

#include <string>

#include <gtest/gtest.h>

#include "operator/api/yaml_json.h"

namespace millrace::kafka_connect {

namespace {

class GroupNamesTest : public testing::Test {
 protected:
  GroupNamesTest() {
    cluster_.name_space = "kafka";
    cluster_.topic_namespaces.emplace().emplace_back("*");
  }

  // Each is younger than the one before.
  kube::Object make(const std::string& name_space, const std::string& name, const std::string& more = "") {
    return api::read_yaml("test", "{kind: KafkaConnect, metadata: {namespace: " + name_space + ", name: " + name +
                                      ", creationTimestamp: t" + std::to_string(++count_) + "}, " + more + "}")
        ->at(0)
        .object;
  }
  std::string id(const kube::Object& connect) const { return group_names_of(connect, cluster_).id; }
  std::string fault(const kube::Object& connect) const {
    return fault_of_names(connect, cluster_).value_or(plan::Condition()).reason;
  }
  bool loses(const kube::Object& connect, const kube::Object& to) const {
    return rival_for_names(connect, {to}, cluster_).has_value();
  }

  api::KafkaCluster cluster_;
  int count_ = 0;
};

TEST_F(GroupNamesTest, defaults_differ_across_namespaces) {
  EXPECT_EQ(id(make("a-b", "c")), "a-b.c.connect");
  EXPECT_EQ(id(make("a", "b-c")), "a.b-c.connect");
}

TEST_F(GroupNamesTest, a_tenant_stays_within_its_prefixes_and_keeps_what_it_has_recorded) {
  cluster_.namespace_prefixes = {{"*", {"{namespace}."}}, {"b", {"shop-", "old-"}}};
  EXPECT_EQ(id(make("a", "etl")), "a.etl.connect");
  EXPECT_EQ(id(make("b", "etl")), "shop-b.etl.connect");
  EXPECT_EQ(id(make("b", "etl", "status: {groupId: old-b}")), "old-b");
  EXPECT_EQ(fault(make("b", "etl")), "");
  EXPECT_EQ(fault(make("a", "etl", "spec: {statusStorageTopic: shop-x}")), "NameNotAllowed");
  EXPECT_EQ(fault(make("kafka", "etl", "spec: {groupId: any}")), "");
}

TEST_F(GroupNamesTest, with_authorization_names_go_with_their_prefix) {
  const kube::Object former = make("old", "x", "status: {groupId: pay.x}");
  const kube::Object successor = make("new", "x", "spec: {groupId: pay.x}");
  cluster_.namespace_prefixes = {{"new", {"pay."}}};
  EXPECT_TRUE(loses(successor, former));
  cluster_.authorization.enabled = true;
  EXPECT_FALSE(loses(successor, former));
  cluster_.namespace_prefixes.push_back({"old", {"pay."}});
  EXPECT_TRUE(loses(successor, former));
}

TEST_F(GroupNamesTest, topics_must_differ_and_fit) {
  EXPECT_EQ(fault(make("a", "x", "spec: {configStorageTopic: t, statusStorageTopic: t}")), "InvalidSpec");
  EXPECT_EQ(fault(make("a", "x", "spec: {groupId: " + std::string(245, 'g') + "}")), "InvalidSpec");
}

TEST_F(GroupNamesTest, the_holder_or_else_the_older_keeps_a_topic_in_any_role) {
  const kube::Object older = make("b", "x", "spec: {configStorageTopic: t}");
  const kube::Object younger = make("kafka", "x", "spec: {offsetStorageTopic: t}");
  const kube::Object holder = make("c", "x", "status: {groupId: g, statusStorageTopic: t}");
  EXPECT_TRUE(loses(younger, older));
  EXPECT_FALSE(loses(older, younger));
  EXPECT_TRUE(loses(older, holder));
  EXPECT_FALSE(loses(holder, older));
  EXPECT_FALSE(loses(make("d", "x"), holder));
  cluster_.topic_namespaces.reset();
  EXPECT_FALSE(loses(younger, older));
  EXPECT_TRUE(loses(younger, holder));  // Its workers still run.
}

}  // namespace

}  // namespace millrace::kafka_connect
