#include <gtest/gtest.h>

#include "broker/app/config/node_config.h"
#include "broker/io/sim/sim_file_system.h"

namespace millrace::app {
namespace {

class ImageVariablesTest : public testing::Test {
 protected:
  void write(const std::string& path, const std::string& content) {
    ASSERT_TRUE(fs_.create_directories(path.substr(0, path.rfind('/'))));
    ASSERT_TRUE(io::write_file_atomically(fs_, path, content));
  }
  Result<NodeConfig> read(Variables variables) {
    variables["HOSTNAME"] = "kafka";
    return read_node_config(fs_, {.kafka_environment = std::move(variables)});
  }
  static Variables with_sasl(const std::string& voters) {
    return {{"KAFKA_NODE_ID", "1"},
            {"KAFKA_CONTROLLER_QUORUM_VOTERS", voters},
            {"KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER"},
            {"KAFKA_LISTENERS", "ALL://:9092,OWN://:9094,CONTROLLER://:9093"},
            {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "ALL:SASL_PLAINTEXT,OWN:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
            {"KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN"},
            {"KAFKA_SECURITY_INTER_BROKER_PROTOCOL", "SASL_PLAINTEXT"},
            {"KAFKA_OPTS", "-Xmx1g -Djava.security.auth.login.config=/etc/jaas/server.conf -Da=b"}};
  }

  io::sim::SimFileSystem fs_{1};
};

TEST_F(ImageVariablesTest, filenames_and_credentials_name_files_among_the_secrets) {
  write("/etc/kafka/secrets/pass", "\xef\xbb\xbf 'secret' \r\n");
  const auto config = read({{"KAFKA_LISTENERS", "SSL://:9092"},
                            {"KAFKA_SSL_CLIENT_AUTH", "required"},
                            {"KAFKA_SSL_KEYSTORE_FILENAME", "shop.p12"},
                            {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "pass"},
                            {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ignored.p12"},
                            {"KAFKA_SSL_TRUSTSTORE_LOCATION", "/own.pem"}});
  ASSERT_TRUE(config) << config.error().context;
  const security::KeySettings& keys = *config->security.listeners.at(0).keys;
  EXPECT_EQ(keys.keystore_file, "/etc/kafka/secrets/shop.p12");
  EXPECT_EQ(keys.store_password, "'secret'");
  EXPECT_EQ(keys.truststore_file, "/own.pem");
}

TEST_F(ImageVariablesTest, a_single_node_takes_the_users_of_a_jaas_file_and_closes_its_port_for_brokers) {
  write("/etc/jaas/server.conf",
        "// users\r\nKafkaServer{\r\n  a.ScramLoginModule required username=\"x\" password=\"y\";\r\n"
        "  a.PlainLoginModule required user_shop=\"s}3\";\r\n};\r\n"
        "own.KafkaServer { a.PlainLoginModule required user_ops='o'; };\nClient { b.DigestLoginModule required; };");
  const auto config = read(with_sasl("1@kafka:9093"));
  ASSERT_TRUE(config) << config.error().context;
  EXPECT_EQ(config->security.listeners.at(0).passwords, (security::Passwords{{"shop", "s}3"}}));
  EXPECT_EQ(config->security.listeners.at(1).passwords, (security::Passwords{{"ops", "o"}}));
  EXPECT_EQ(config->rpc.to_string(), "127.0.0.1:9093");
  EXPECT_FALSE(read(with_sasl("1@kafka:9093,2@other:9093"))) << "their traffic would be open";
}

TEST_F(ImageVariablesTest, a_failed_start_names_the_variables_and_files_that_had_no_effect) {
  Variables variables = with_sasl("1@kafka:9093");
  variables["KAFKA_JMX_PORT"] = "9999";
  const std::string message = read(variables).error().context;
  for (const char* part : {"no users", "/etc/jaas/server.conf", "KAFKA_JMX_PORT"}) {
    EXPECT_NE(message.find(part), std::string::npos) << message;
  }
}

TEST_F(ImageVariablesTest, the_variables_and_folders_of_bitnami_work) {
  write("/bitnami/kafka/config/certs/kafka.keystore.jks", "");
  write("/bitnami/kafka/config/certs/kafka.truststore.jks", "");
  const auto config = read({{"KAFKA_CFG_NODE_ID", "0"},
                            {"KAFKA_CFG_PROCESS_ROLES", "controller,broker"},
                            {"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", "0@kafka:9093"},
                            {"KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "CONTROLLER"},
                            {"KAFKA_CFG_LISTENERS", "BROKER://:9092,CONTROLLER://:9093"},
                            {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP", "CONTROLLER:SASL_PLAINTEXT,BROKER:SASL_SSL"},
                            {"KAFKA_KRAFT_CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw"},
                            {"KAFKA_CLIENT_USERS", "anna,bob"},
                            {"KAFKA_CLIENT_PASSWORDS", "a\"1,b=2"},
                            {"KAFKA_INTER_BROKER_USER", "anna"},
                            {"KAFKA_CONTROLLER_PASSWORD", "unused"},
                            {"KAFKA_CERTIFICATE_PASSWORD", "changeit"},
                            {"KAFKA_TLS_BROKER_CLIENT_AUTH", "required"}});
  ASSERT_TRUE(config) << config.error().context;
  EXPECT_EQ(config->cluster_id, "4L6g3nShT-eMCtK--X86sw");
  EXPECT_EQ(config->data_dir, "/bitnami/kafka/data");
  const security::ListenerSettings& listener = config->security.listeners.at(0);
  EXPECT_EQ(listener.passwords, (security::Passwords{{"anna", "a\"1"}, {"bob", "b=2"}}));
  EXPECT_EQ(listener.initial_users, listener.passwords);
  EXPECT_EQ(listener.keys->store_password, "changeit");
  EXPECT_EQ(listener.keys->rules.client_auth, tls::ClientAuth::required);
}

}  // namespace
}  // namespace millrace::app
