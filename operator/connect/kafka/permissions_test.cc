#include "operator/connect/kafka/permissions.h"

#include <gtest/gtest.h>

#include "broker/base/strings.h"

namespace millrace::kafka_connect {
namespace {

class ConnectPermissions : public testing::Test {
 protected:
  using Op = acl::Operation;
  using On = acl::ResourceType;

  ConnectPermissions() {
    group_.connect.name_space = "shop";
    group_.cluster.emplace().name_space = "kafka";
    group_.cluster->namespace_prefixes = {{"*", {"{namespace}."}}};
    group_.names = {"g", "g-configs", "g-offsets", "g-status"};
    group_.principal = "User:etl";
    facts_.acls = acls_;
  }

  acl::Acl& allow(Op operation, On type, const std::string& name) {
    return acls_->emplace_back(acl::Acl{type, false, name, "User:etl", "*", operation, true});
  }
  std::string of_workers() const { return join(missing_acls_of_workers(group_, facts_), "; "); }
  std::string of(const ConnectorUse& connector, const std::string& trace = "") const {
    return join(missing_acls_of(connector, {trace}, group_, facts_), "; ");
  }
  bool admits(bool is_sink, const char* property, const char* value) const {
    return why_connector_is_refused({"shop.c", is_sink, {{property, value}}}, group_).empty();
  }

  Group group_;
  KafkaFacts facts_;
  const std::shared_ptr<std::vector<acl::Acl>> acls_ = std::make_shared<std::vector<acl::Acl>>();
};

TEST_F(ConnectPermissions, workers_need_create_only_for_a_topic_that_is_absent) {
  facts_.absent_topics = {"g-status"};
  group_.connect.config["exactly.once.source.support"] = "preparing";
  EXPECT_EQ(of_workers(),
            "Read on group g; Read, Write on topic g-configs; Read, Write on topic g-offsets; Read, Write, Create on "
            "topic g-status; Write, Describe on transactional ID connect-cluster-g");
  allow(Op::read, On::group, "*").principal = "User:*";
  allow(Op::read, On::topic, "g-").is_prefix = true;
  allow(Op::write, On::topic, "g-").is_prefix = true;
  allow(Op::write, On::transactional_id, "connect-cluster-g").host = "10.0.0.0/8";
  EXPECT_EQ(of_workers(), "Create on topic g-status");
  allow(Op::create, On::cluster, "kafka-cluster");
  EXPECT_EQ(of_workers(), "");
  allow(Op::write, On::topic, "g-offsets").allows = false;
  EXPECT_EQ(of_workers(), "Write on topic g-offsets (denied by an ACL)");
}

TEST_F(ConnectPermissions, nothing_is_missing_where_acls_do_not_apply) {
  group_.cluster->authorization.super_users = {"root", "etl"};
  EXPECT_EQ(of_workers(), "");
  group_.cluster->authorization = {true, {}, true};
  EXPECT_EQ(of_workers(), "");
  allow(Op::read, On::group, "g").principal = "User:other";
  EXPECT_EQ(of_workers(), "Read on group g");
  facts_.acls.reset();
  EXPECT_EQ(of_workers(), "");
}

TEST_F(ConnectPermissions, a_sink_needs_its_group_and_its_topics) {
  ConnectorUse sink{"c", true, {{"topics", " a, ${dir:/s:k},a"}, {"errors.deadletterqueue.topic.name", "d"}}, true};
  facts_.absent_topics = {"d"};
  EXPECT_EQ(of(sink), "Read, Delete on group connect-c; Read on topic a; Write, Create on topic d");
  sink.config["consumer.override.sasl.jaas.config"] = "another login";
  EXPECT_EQ(of(sink), "");
  sink.config = {{"topics.regex", ".*"}, {"consumer.override.group.id", "${dir:/s:k}"}};
  EXPECT_EQ(of(sink, "Not authorized to access topics: [b, <script>, c]"), "Read on topic b; Read on topic c");
}

TEST_F(ConnectPermissions, a_source_needs_some_topic_with_its_prefix_and_those_in_its_traces) {
  group_.is_exactly_once = true;
  const ConnectorUse source{"c", false, {{"connector.class", "io.debezium.P"}, {"topic.prefix", "db"}}};
  EXPECT_EQ(of(source),
            "Write, Describe on transactional IDs with the prefix g-c-; Write on topics with the prefix db.");
  allow(Op::write, On::transactional_id, "g-c-0");
  allow(Op::write, On::topic, "db.orders");
  EXPECT_EQ(of(source), "");
  EXPECT_EQ(of(source, "Not authorized to access topics: [db.orders, db.users]"), "Write on topic db.users");
  facts_.absent_topics = {"db.orders"};
  EXPECT_EQ(of(source, "Not authorized to access topics: [db.orders]"), "Create on topic db.orders");
  EXPECT_EQ(of(source, "Task failed to create new topic (name=db.orders, numPartitions=1"),
            "Create on topic db.orders");
}

TEST_F(ConnectPermissions, a_topic_that_a_source_may_not_write_to_at_all_is_not_reported) {
  ConnectorUse source{"c", false, {{"kafka.topic", "t"}, {"topic", "external"}, {"transforms", "x"}}};
  source.config["transforms.x.type"] = "org.apache.kafka.connect.transforms.HoistField$Value";
  EXPECT_EQ(of(source), "Write on topic t");
  for (const char* const type : {"org.apache.kafka.connect.transforms.RegexRouter", "com.example.Unknown"}) {
    source.config["transforms.x.type"] = type;
    EXPECT_EQ(of(source), "") << type;
  }
  source.config["source.cluster.bootstrap.servers"] = "elsewhere:9092";
  EXPECT_EQ(of(source, "Not authorized to access topics: [remote]"), "");
}

TEST_F(ConnectPermissions, the_prefixes_of_a_team_apply_to_all_names_of_a_connector) {
  for (const char* const property : {"topics", "errors.deadletterqueue.topic.name", "consumer.override.group.id"}) {
    EXPECT_TRUE(admits(true, property, " shop.a")) << property;
    EXPECT_FALSE(admits(true, property, "bank.a")) << property;
    EXPECT_FALSE(admits(true, property, "${dir:/s:k}")) << property;
  }
  for (const char* const property : {"offsets.storage.topic", "kafka.topic", "topic.prefix"}) {
    EXPECT_TRUE(admits(false, property, "shop.a")) << property;
    EXPECT_FALSE(admits(false, property, "bank.a")) << property;
  }
  EXPECT_TRUE(admits(false, "topic.prefix", "shop"));
  EXPECT_FALSE(admits(true, "topics", "shop.a,bank.a"));
  EXPECT_FALSE(admits(true, "topics", "shop.${dir:/s:k}"));
  EXPECT_FALSE(admits(true, "consumer.override.group.id", "connect-bank.a"));
  EXPECT_NE(why_connector_is_refused({"c", false, {}}, group_).find("'shop.'"), std::string::npos);
  group_.connect.name_space = "kafka";
  EXPECT_TRUE(admits(true, "topics", "bank.a"));
}

TEST_F(ConnectPermissions, a_namespace_holds_only_the_consumer_groups_that_the_cluster_allows_it) {
  api::KafkaCluster& cluster = *group_.cluster;
  const auto holds = [&](const std::string& name_space, GroupClaim claim) {
    return holds_consumer_group(cluster, name_space, "connect-shop.a", claim);
  };
  EXPECT_TRUE(holds("kafka", GroupClaim::reported));
  EXPECT_FALSE(holds("shop", GroupClaim::reported));
  cluster.topic_namespaces = std::vector<std::string>{"shop", "bank"};
  EXPECT_TRUE(holds("shop", GroupClaim::reported));
  EXPECT_FALSE(holds("bank", GroupClaim::reported));
  EXPECT_FALSE(holds("outside", GroupClaim::reported));
  EXPECT_TRUE(holds("bank", GroupClaim::recorded));  // Nothing stops its sink.
  cluster.authorization.enabled = true;
  EXPECT_FALSE(holds("bank", GroupClaim::recorded));
  EXPECT_TRUE(holds("shop", GroupClaim::recorded));
  cluster.namespace_prefixes.clear();
  EXPECT_TRUE(holds("bank", GroupClaim::reported));
  EXPECT_FALSE(holds("outside", GroupClaim::reported));
}

TEST_F(ConnectPermissions, the_pattern_of_a_team_cannot_match_outside_its_prefixes) {
  for (const char* const pattern : {"shop\\..*", "^shop[.](a|b)$", "shop[.]a|shop\\.b", "shop\\.(?!dlq)[a-z|]+"}) {
    EXPECT_TRUE(admits(true, "topics.regex", pattern)) << pattern;
  }
  for (const char* const pattern :
       {".*", "shop.*", "shop\\.*x", "shop[.]?x", "shop\\.{0}x", "shop\\.a|.*", "shop\\.[(]|.*", "shop\\.\\(|.*",
        "shop\\.[](]|.*", "shop\\.[[a](]|.*", "shop\\.\\Q(\\E|.*", "shop\\.(?i)|shop\\..*", "shop\\.${dir:/s:k}"}) {
    EXPECT_FALSE(admits(true, "topics.regex", pattern)) << pattern;
  }
}

}  // namespace
}  // namespace millrace::kafka_connect
