#include "broker/client_settings/client_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/io/sim/sim_file_system.h"
#include "broker/tls/base64.h"
#include "broker/tls/keys_test_support.h"

namespace millrace::client_settings {
namespace {

// Java's keytool made these stores for CN=billing, with the passwords store-secret and key-secret.
constexpr const char* kJksKeystore =
    "/u3+7QAAAAIAAAABAAAAAQABYQAAAaLShPrlAAAAfzB9MA4GCisGAQQBKgIRAQEFAARrU3c+j5O74IkiL3N7u3l0FCl/enHQgImFvdzvIbjXGQro"
    "NvDGQhHhhNcqEs6+T248ItZt7j9yT59oNqul2IFYROFQE9tcMd2fqQ1n6/8umP1FyRKY8Io5MChEGY2ZdMmPCcN1fhUfH2k7iPQAAAABAAVYLjUw"
    "OQAAAUAwggE8MIHkoAMCAQICCQCTYVQyGdtSajAKBggqhkjOPQQDAjASMRAwDgYDVQQDEwdiaWxsaW5nMCAXDTI3MDEwMTE4MzA1OVoYDzIxMjYx"
    "MjA4MTgzMDU5WjASMRAwDgYDVQQDEwdiaWxsaW5nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEf789OfY3bPl8vMpHA7usQvcAHH+SX6p6PLcC"
    "TPwByuXPvcM6PILxbdogt8carH7Tw+gd4AnWqZqhk8asakziIaMhMB8wHQYDVR0OBBYEFI6s86GJmWP6/rbqTw7Lbc6yV1yNMAoGCCqGSM49BAMC"
    "A0cAMEQCIHMQ6BtotEi+CEDFZwYgMlKfG0vHH/8L8kClF1Rn88hjAiBICLd2zucV91ArSilh94VZNM4uq4K2SUvb/J4DGM4LsCT6CTuxzARzH2ig"
    "IAzJV4ezEfLy";
constexpr const char* kJksTruststore =
    "/u3+7QAAAAIAAAABAAAAAgABdAAAAaLShQA0AAVYLjUwOQAAAUAwggE8MIHkoAMCAQICCQCTYVQyGdtSajAKBggqhkjOPQQDAjASMRAwDgYDVQQD"
    "EwdiaWxsaW5nMCAXDTI3MDEwMTE4MzA1OVoYDzIxMjYxMjA4MTgzMDU5WjASMRAwDgYDVQQDEwdiaWxsaW5nMFkwEwYHKoZIzj0CAQYIKoZIzj0D"
    "AQcDQgAEf789OfY3bPl8vMpHA7usQvcAHH+SX6p6PLcCTPwByuXPvcM6PILxbdogt8carH7Tw+gd4AnWqZqhk8asakziIaMhMB8wHQYDVR0OBBYE"
    "FI6s86GJmWP6/rbqTw7Lbc6yV1yNMAoGCCqGSM49BAMCA0cAMEQCIHMQ6BtotEi+CEDFZwYgMlKfG0vHH/8L8kClF1Rn88hjAiBICLd2zucV91Ar"
    "Silh94VZNM4uq4K2SUvb/J4DGM4LsLYBx0t2f71zgpkcT7pW8280lHtn";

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
  const std::string iam = "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=M required ";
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
      {sasl + "sasl.mechanism=PLAIN password=secret", "(hidden) is not supported"},
      {"security.protocol=SASL_SSL password=secret", "'(hidden)' is none of"},
      {sasl + "sasl.mechanism=PLAIN\nsasl.password=secret", "sasl.jaas.config: PLAIN needs a user and a password"},
      {sasl + "sasl.mechanism=PLAIN\nsasl.jaas.config=M required password=secret", "must end with a semicolon"},
      {token, "url: it is missing"},
      {token + "https://user:secret@localhost/token", "must not contain a user name or password"},
      {token + "file:/m/a%00b", "null character"},
      {sasl + "sasl.mechanism=AWS_MSK_IAM", "the IAM login needs SASL_SSL"},
      {iam + "awsRoleArn=secret;", "awsRoleArn is not supported"},
      {iam + "awsProfileName=secret;", "awsProfileName is not supported"},
      {iam + "username=anna password=secret;", "takes neither a user nor a token"},
      {token + "file:/m/two%20words", "/m/two words must have one token"}};
  for (const auto& [text, words] : cases) {
    const std::string why = refusal(text);
    EXPECT_NE(why.find(words), std::string::npos) << why << "\nlacks: " << words;
    EXPECT_EQ(why.find("secret"), std::string::npos) << why;
  }
  EXPECT_THAT(refusal(token + "https://localhost/token"), testing::HasSubstr("only client credentials are supported"));
}

TEST_F(ClientSettingsTest, a_token_in_the_jaas_entry_excludes_the_identity_of_the_process) {
  ASSERT_EQ(
      refusal("security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.jaas.config=M required token=\"\";\n"
              "sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"),
      "");
  EXPECT_FALSE(transport_.login.value().poll_token);
}

TEST_F(ClientSettingsTest, portable_settings_have_the_contents_of_stores_and_nothing_that_is_not_needed) {
  const tls::KeyPair authority = tls::test_authority("authority"), own = tls::test_keys("billing", authority);
  file("/m/ca.pem", authority.chain);
  file("/m/own.pem", own.key + own.chain);
  ConfigValues settings{{"security.protocol", "SSL"},
                        {"ssl.truststore.location", "/m/ca.pem"},
                        {"ssl.keystore.location", "/m/own.pem"},
                        {"ssl.endpoint.identification.algorithm", ""},
                        {"ssl.keystore.password", "secret"},
                        {"sasl.jaas.config", "unused"},
                        {"client.id", "mine"}};
  const ConfigValues expected{{"security.protocol", "SSL"},
                              {"ssl.truststore.certificates", authority.chain},
                              {"ssl.keystore.key", own.key},
                              {"ssl.keystore.certificate.chain", own.chain},
                              {"ssl.endpoint.identification.algorithm", ""}};
  EXPECT_EQ(portable(fs_, settings).value(), expected);
  EXPECT_EQ(portable(fs_, expected).value(), expected);
  settings["security.protocol"] = "PLAINTEXT";
  EXPECT_TRUE(portable(fs_, settings).value().empty());
}

TEST_F(ClientSettingsTest, portable_settings_have_the_contents_of_jks_stores) {
  const std::string keystore = tls::from_base64(kJksKeystore).value();
  file("/m/own.jks", keystore);
  file("/m/ca.jks", tls::from_base64(kJksTruststore).value());
  ConfigValues settings{{"security.protocol", "SSL"},
                        {"ssl.truststore.location", "/m/ca.jks"},
                        {"ssl.keystore.location", "/m/own.jks"},
                        {"ssl.keystore.password", "store-secret"},
                        {"ssl.key.password", "key-secret"}};
  const ConfigValues made = portable(fs_, settings).value();
  EXPECT_EQ(tls::facts_of(made.at("ssl.truststore.certificates")).at(0).subject, "CN=billing");
  EXPECT_EQ(made.at("ssl.keystore.certificate.chain"), made.at("ssl.truststore.certificates"));
  EXPECT_THAT(made.at("ssl.keystore.key"), testing::HasSubstr("BEGIN PRIVATE KEY"));

  settings["ssl.key.password"] = "other";
  EXPECT_THAT(portable(fs_, settings).error().context, testing::EndsWith("check ssl.key.password"));
  settings["ssl.keystore.password"] = "other";
  EXPECT_EQ(portable(fs_, settings).error().context,
            "ssl.keystore.location: the JKS store has another password, or it is damaged");
  for (size_t size = 4; size < keystore.size(); size += 7) {
    file("/m/ca.jks", keystore.substr(0, size));
    EXPECT_EQ(portable(fs_, settings).error().context, "ssl.truststore.location: the JKS store is damaged") << size;
  }
}

TEST_F(ClientSettingsTest, portable_settings_have_the_url_of_a_token_file_and_its_token_if_it_exists) {
  ConfigValues settings{{"security.protocol", "SASL_PLAINTEXT"},
                        {"sasl.mechanism", "OAUTHBEARER"},
                        {"sasl.oauthbearer.token.endpoint.url", "file:///m/token"}};
  EXPECT_EQ(portable(fs_, settings).value(), settings);
  file("/m/token", "first\n");
  const ConfigValues made = portable(fs_, settings).value();
  settings["millrace.oauthbearer.token"] = "first";
  EXPECT_EQ(made, settings);
}

}  // namespace
}  // namespace millrace::client_settings
