#include "cli/convert/convert_test_support.h"

namespace millrace::convert {
namespace {

TEST(PlainFiles, a_connector_is_the_same_in_each_form) {
  const Json wanted = Json::parse(R"({"connectRef": {"name": "connect"}, "name": "Orders_Sink", "class": "a.Sink",
                                      "tasksMax": 2, "config": {"topics": "a,b", "table": "${topic}"}})");
  for (
      const char* const text :
      {R"({"name": "Orders_Sink", "config": {"connector.class": "a.Sink", "tasks.max": "2", "topics": "a,b", "table": "${topic}"}})",
       "\xef\xbb\xbf{\r\n\t\"name\": \"Orders_Sink\", // a comment\r\n\t\"connector.class\": \"a.Sink\", "
       "\"tasks.max\": 2,"
       "\"topics\": \"a,b\", \"table\": \"${topic}\"}",
       R"({"name": "Orders_Sink", "config": {"connector.class": "a.Sink", "tasks.max": 2, "topics": "a,b", "table": "${topic}",}})",
       "name: Orders_Sink\nconfig:\n  connector.class: 'a.Sink' # c\n  tasks.max: '2'\n  topics: a,b\n  table: "
       "${topic}",
       "# a sink\r\nname=Orders_Sink\r\nconnector.class = a.Sink \r\ntasks.max: 2\r\ntopics=a,\\\r\n  "
       "b\r\ntable=${topic}"}) {
    const Converted result = converted(text);
    EXPECT_EQ(spec_of(result), wanted) << text;
    EXPECT_EQ(result.manifests.at(0).object.name(), "orders-sink");
  }
}

TEST(PlainFiles, a_connector_with_a_placeholder_is_stopped_and_passwords_are_pointed_out) {
  const Converted result = converted("name=a\nconnector.class=S\nuser=${file:/x:user}\ndatabase.password=hunter2\n");
  EXPECT_EQ(spec_of(result)["state"], "stopped");
  EXPECT_TRUE(has_note(result, "spec.config.database.password: it is kept as plain text"));
  EXPECT_FALSE(has_note(result, "hunter2"));
  EXPECT_NE(refusal("name=a\nconnector.class=S\ntasks.max=many").find("no number at tasks.max"), std::string::npos);
}

TEST(MirrorMaker, each_enabled_flow_becomes_a_mirror) {
  const Converted result = converted(R"(clusters = A, B
A.bootstrap.servers = a1:9092, a2:9092
B.bootstrap.servers = orders-kafka-bootstrap.kafka.svc:9092
security.protocol = SASL_SSL
A.consumer.sasl.jaas.config = Module required password="hunter2";
A->B.enabled = true
A->B.topics = orders, payments.*
topics = other
B->A.enabled = false
sync.group.offsets.enabled = true
replication.factor = 3
checkpoints.topic.replication.factor = 1
A->B.producer.linger.ms = 5
)");
  EXPECT_EQ(spec_of(result), Json::parse(R"({"clusterRef": {"name": "orders"}, "replicationFactor": 3,
    "source": {"bootstrapServers": "a1:9092,a2:9092", "config": {"security.protocol": "SASL_SSL"}, "secretRef": {"name": "a-login"}},
    "topics": {"pattern": "orders|payments.*", "exclude": "mm2.*\\.internal|.*\\.replica|__.*"},
    "groups": {"pattern": ".*", "exclude": "console-consumer-.*|connect-.*|__.*"}})"));
  for (const char* const words :
       {"without the prefix A", "needs sasl.jaas.config", "producer.linger.ms: a KafkaMirror has no"})
    EXPECT_TRUE(has_note(result, words)) << words;
  EXPECT_FALSE(has_note(result, "hunter2"));
}

TEST(MirrorMaker, flows_in_both_directions_are_paused) {
  const Converted result = converted("clusters=A,B\nbootstrap.servers=a:1\nA->B.enabled=true\nB->A.enabled=true");
  ASSERT_EQ(result.manifests.size(), 2U);
  for (const api::Manifest& one : result.manifests) EXPECT_EQ(one.object.json()["spec"]["paused"], true);
  EXPECT_NE(refusal("clusters=A,B\nA->B.topics=a").find("no enabled flow"), std::string::npos);
}

TEST(MirrorMaker, both_versions_of_strimzi_give_the_same_mirror) {
  const std::string head = "kind: KafkaMirrorMaker2\nmetadata: {name: m}\napiVersion: kafka.strimzi.io/";
  const std::string source =
      "{alias: a, bootstrapServers: 'old.example:9093', tls: {trustedCertificates: [{secretName: ca, certificate: "
      "c.pem}]},"
      " authentication: {type: scram-sha-512, username: u, passwordSecret: {secretName: u, password: password}}}";
  const std::string target = "{alias: b, bootstrapServers: 'new-kafka-bootstrap:9092'}";
  const std::string rest =
      "sourceConnector: {config: {replication.factor: -1}}, topicsPattern: 'a.*', groupsPattern: g, "
      "topicsExcludePattern: ab}]}";
  const Json wanted = Json::parse(R"({"clusterRef": {"name": "new"}, "topics": {"pattern": "a.*", "exclude": "ab"},
    "groups": {"pattern": "g", "exclude": "console-consumer-.*|connect-.*|__.*"},
    "source": {"bootstrapServers": "old.example:9093", "caSecretRef": {"name": "ca", "key": "c.pem"}, "secretRef": {"name": "u"},
               "config": {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512"}}})");
  EXPECT_EQ(spec_of(converted(head + "v1\nspec: {target: " + target + ", mirrors: [{source: " + source + ", " + rest)),
            wanted);
  EXPECT_EQ(spec_of(converted(head + "v1beta2\nspec: {clusters: [" + source + ", " + target +
                              "], mirrors: [{sourceCluster: a, targetCluster: b, " + rest)),
            wanted);
}

}  // namespace
}  // namespace millrace::convert
