#include "broker/app/config/kafka_environment.h"

#include <gtest/gtest.h>

namespace millrace::app {
namespace {

using Texts = std::vector<std::string>;

// The settings as "name=value (source)".
Texts settings(const Variables& variables) {
  const KafkaEnvironment environment = read_kafka_environment(variables);
  EXPECT_EQ(environment.problems, Texts());
  Texts texts;
  for (const Setting& setting : environment.settings) {
    texts.push_back(setting.name + "=" + setting.value + " (" + setting.source + ")");
  }
  return texts;
}

Texts problems(const Variables& variables) { return read_kafka_environment(variables).problems; }

TEST(KafkaEnvironment, variables_are_properties_in_capitals_with_underscores_for_dots) {
  EXPECT_EQ(settings({{"KAFKA_LOG_RETENTION_MS", "1000"},
                      {"KAFKA_MILLRACE_HTTP_LISTENER", "0.0.0.0:9404"},
                      {"CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw"},
                      {"PATH", "/bin"}}),
            (Texts{"millrace.cluster.id=4L6g3nShT-eMCtK--X86sw (CLUSTER_ID)",
                   "log.retention.ms=1000 (KAFKA_LOG_RETENTION_MS)",
                   "millrace.http.listener=0.0.0.0:9404 (KAFKA_MILLRACE_HTTP_LISTENER)"}));
}

TEST(KafkaEnvironment, two_underscores_are_one_and_three_are_a_hyphen) {
  EXPECT_EQ(settings({{"KAFKA_LISTENER_NAME_A__B___C_SSL_CLIENT_AUTH", "x"}}),
            Texts{"listener.name.a_b-c.ssl.client.auth=x (KAFKA_LISTENER_NAME_A__B___C_SSL_CLIENT_AUTH)"});
}

TEST(KafkaEnvironment, values_lose_what_files_of_variables_add) {
  EXPECT_EQ(settings({{"KAFKA_NODE_ID", "1\r"},
                      {"KAFKA_LISTENERS", "\"PLAINTEXT://:9092, CONTROLLER://:9093\""},
                      {"KAFKA_BROKER_RACK", "'a'\r\n"},
                      {"KAFKA_MESSAGE_MAX_BYTES", ""},
                      {"KAFKA_NUM_PARTITIONS", "\"\""},
                      {"CLUSTER_ID", " "}}),
            (Texts{"broker.rack=a (KAFKA_BROKER_RACK)",
                   "listeners=PLAINTEXT://:9092, CONTROLLER://:9093 (KAFKA_LISTENERS)", "node.id=1 (KAFKA_NODE_ID)"}));
}

TEST(KafkaEnvironment, variables_without_effect_share_one_warning) {
  const KafkaEnvironment environment =
      read_kafka_environment({{"KAFKA_HEAP_OPTS", "-Xmx1G"},
                              {"KAFKA_OPTS", "-Da=b"},
                              {"KAFKA_JMX_PORT", "9101"},
                              {"KAFKA_LOG4J_ROOT_LOGLEVEL", "WARN"},
                              {"KAFKA_METRIC_REPORTERS", "io.confluent.Reporter"},
                              {"KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR", "1"},
                              {"KAFKA_REST_BOOTSTRAP_SERVERS", "a:9092"},
                              {"KAFKA_TRANSACTION_STATE_LOG_LOAD_BUFFER_SIZE", "1"},
                              {"KAFKA_VERSION", "4.1.0"}});
  EXPECT_EQ(environment.problems, Texts());
  EXPECT_TRUE(environment.settings.empty());
  EXPECT_EQ(environment.warnings,
            Texts{"ignored variables, which have no effect: KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR, "
                  "KAFKA_HEAP_OPTS, KAFKA_JMX_PORT, KAFKA_LOG4J_ROOT_LOGLEVEL, KAFKA_METRIC_REPORTERS, KAFKA_OPTS, "
                  "KAFKA_REST_BOOTSTRAP_SERVERS, KAFKA_TRANSACTION_STATE_LOG_LOAD_BUFFER_SIZE, KAFKA_VERSION"});
}

TEST(KafkaEnvironment, variables_of_a_schema_registry_are_named) {
  const KafkaEnvironment read = read_kafka_environment({{"SCHEMA_REGISTRY_HOST_NAME", "registry"},
                                                        {"SCHEMA_REGISTRY_LISTENERS", "http://0.0.0.0:8081"},
                                                        {"SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL", "full"},
                                                        {"SCHEMA_REGISTRY_SERVICE_HOST", "127.0.0.1"}});
  ASSERT_EQ(read.warnings.size(), 3U);
  EXPECT_TRUE(read.warnings[0].ends_with("KAFKA_MILLRACE_SCHEMAS_LISTENER=:8081"));
  EXPECT_TRUE(read.warnings[1].ends_with("PUT /config"));
  EXPECT_TRUE(read.warnings[2].ends_with("no effect: SCHEMA_REGISTRY_HOST_NAME"));
  EXPECT_TRUE(read.settings.empty());
}

TEST(KafkaEnvironment, all_typing_mistakes_are_named_together) {
  EXPECT_EQ(problems({{"KAFKA_ADVERTISED_LISTENER", "PLAINTEXT://a:9092"},
                      {"KAFKA_AUTO_CREATE_TOPICS_ENABLED", "true"},
                      {"KAFKA_NUM_IO_THREAD", "8"},
                      {"KAFKA_NODE_ID", "1"}}),
            (Texts{"unknown variable KAFKA_ADVERTISED_LISTENER; did you mean KAFKA_ADVERTISED_LISTENERS?",
                   "unknown variable KAFKA_AUTO_CREATE_TOPICS_ENABLED; did you mean KAFKA_AUTO_CREATE_TOPICS_ENABLE?",
                   "unknown variable KAFKA_NUM_IO_THREAD; did you mean KAFKA_NUM_IO_THREADS?"}));
}

TEST(KafkaEnvironment, what_kubernetes_says_about_services_is_no_configuration) {
  const KafkaEnvironment environment = read_kafka_environment({{"KAFKA_PORT", "tcp://10.0.0.1:9092"},
                                                               {"KAFKA_SERVICE_HOST", "10.0.0.1"},
                                                               {"KAFKA_SERVICE_PORT", "9092"},
                                                               {"KAFKA_SERVICE_PORT_TCP_CLIENT", "9092"},
                                                               {"KAFKA_PORT_9092_TCP", "tcp://10.0.0.1:9092"},
                                                               {"KAFKA_PORT_9092_TCP_ADDR", "10.0.0.1"},
                                                               {"KAFKA_UI_PORT", "tcp://10.0.0.2:80"},
                                                               {"KAFKA_UI_SERVICE_HOST", "10.0.0.2"}});
  EXPECT_TRUE(environment.settings.empty());
  EXPECT_EQ(environment.warnings, Texts());
  EXPECT_EQ(environment.problems, Texts());
  EXPECT_EQ(settings({{"KAFKA_PORT", "9093"}}), Texts{"port=9093 (KAFKA_PORT)"}) << "an old property, which is refused";
}

TEST(KafkaEnvironment, protection_that_is_asked_for_is_passed_on) {
  for (const char* name : {"KAFKA_SSL_KEYSTORE_LOCATION", "KAFKA_SASL_ENABLED_MECHANISMS",
                           "KAFKA_AUTHORIZER_CLASS_NAME", "KAFKA_LISTENER_NAME_SECURE_PLAIN_SASL_JAAS_CONFIG"}) {
    EXPECT_EQ(settings({{name, "x"}}).size(), 1u) << name;
  }
}

TEST(KafkaEnvironment, brokers_that_only_zookeeper_would_join_do_not_become_clusters_of_their_own) {
  Variables variables{{"KAFKA_BROKER_ID", "1"}, {"KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"}};
  EXPECT_EQ(problems(variables), Texts()) << "a single broker";
  variables["KAFKA_BROKER_ID"] = "2";
  ASSERT_EQ(problems(variables).size(), 1u);
  EXPECT_NE(problems(variables)[0].find("name them in KAFKA_CONTROLLER_QUORUM_VOTERS"), std::string::npos);
  variables["KAFKA_CONTROLLER_QUORUM_VOTERS"] = "1@a:9093,2@b:9093";
  EXPECT_EQ(problems(variables), Texts());
}

}  // namespace
}  // namespace millrace::app
