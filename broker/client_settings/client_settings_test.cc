#include "broker/client_settings/client_settings.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_file_system.h"

namespace millrace::client_settings {
namespace {

class ClientSettingsTest : public testing::Test {
 protected:
  // Why the text cannot be used; "" if it can.
  std::string refusal(const std::string& text) {
    ConfigValues settings;
    transport_ = {};
    Status done = add_settings("client.properties", text, settings);
    if (done) done = use_settings(fs_, settings, transport_);
    return done ? "" : done.error().context;
  }

  void file(const std::string& path, const std::string& text) {
    ASSERT_TRUE(fs_.create_directories(io::parent_path(path)).has_value());
    ASSERT_TRUE(io::write_file_atomically(fs_, path, text).has_value());
  }

  io::sim::SimFileSystem fs_;
  kafka_client::Transport transport_;
};

TEST_F(ClientSettingsTest, a_file_may_have_the_rarer_forms_of_java) {
  ASSERT_EQ(
      refusal("\xef\xbb\xbfsecurity.protocol : sasl_plaintext \r\n! comment\r\nsasl.mechanism PLAIN\r\n"
              "client.id=mine\r\nssl.truststore.location=/unused\r\n"
              "sasl.jaas.config=PlainLoginModule required \\\r\n  username='u' \\\r\n  password=\"\\u00e4\";\r\n"),
      "");
  EXPECT_EQ(transport_.login.value().password, "\xc3\xa4");
  EXPECT_EQ(transport_.client_id, "mine");
  EXPECT_EQ(transport_.encryption, nullptr);
}

TEST_F(ClientSettingsTest, a_mistake_names_its_setting_and_no_secret) {
  file("/m/store.jks", "\xfe\xed\xfe\xed....");
  file("/m/empty", "");
  file("/m/two words", "secret secret");
  const std::string tls = "security.protocol=SSL\n", sasl = "security.protocol=SASL_PLAINTEXT\n";
  const std::string token = sasl + "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=";
  const std::pair<std::string, std::string> cases[] = {
      {"security.protocol=TLS", "security.protocol: 'TLS' is none of"},
      {std::string("\xff\xfes\0e\0", 6), "client.properties: the file is UTF-16"},
      {tls + "ssl.truststore.location=/m/store.jks", "ssl.truststore.location: the store has Java's format JKS"},
      {tls + "ssl.keystore.location=/m/store.jks", "ssl.keystore.location: the store has Java's format JKS"},
      {tls + "ssl.truststore.location=/m/empty", "ssl.truststore.location: /m/empty is empty"},
      {tls + "ssl.truststore.location=/absent", "/absent"},
      {tls + "ssl.truststore.location=/m/empty\nssl.truststore.certificates=x", "exclude each other"},
      {tls + "ssl.keystore.key=secret", "need each other"},
      {tls + "ssl.enabled.protocols=TLSv1.1", "add TLSv1.2 or TLSv1.3"},
      {tls + "config.providers=env\nssl.key.password=${env:secret}", "config.providers are not supported"},
      {sasl, "sasl.mechanism: it is missing"},
      {sasl + "sasl.mechanism=GSSAPI", "GSSAPI is not supported"},
      {sasl + "sasl.mechanism=PLAIN\nsasl.password=secret", "sasl.jaas.config: PLAIN needs a user and a password"},
      {sasl + "sasl.mechanism=PLAIN\nsasl.jaas.config=M required password=secret", "must end with a semicolon"},
      {token + "https://localhost/token", "asks no server for tokens"},
      {token + "file:/m/two%20words", "/m/two words must have one token"}};
  for (const auto& [text, words] : cases) {
    const std::string why = refusal(text);
    EXPECT_NE(why.find(words), std::string::npos) << why << "\nlacks: " << words;
    EXPECT_EQ(why.find("secret"), std::string::npos) << why;
  }
}

}  // namespace
}  // namespace millrace::client_settings
