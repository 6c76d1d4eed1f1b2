#include <openssl/ssl.h>

#include "broker/tls/keys_test_support.h"
#include "cli/objects/cli_test_support.h"
#include "cli/session/target.h"
#include "operator/api/yaml_json.h"
#include "operator/desired/user_secret.h"

namespace millrace::cli {
namespace {

class OperatorSettingsTest : public CliTest {
 protected:
  // Why the text cannot be used; "" if it can.
  std::string refusal(const std::string& text) {
    ClientSettings settings;
    transport_ = {};
    Status done = add_settings("client.properties", text, settings);
    if (done) done = use_settings(fs_, settings, transport_);
    return done ? "" : done.error().context;
  }

  // The client.properties that the operator writes for a user with this way to log in.
  std::string of_operator(const std::string& type, const desired::UserCredentials& credentials) const {
    const auto object = [](const std::string& text) {
      return api::read_yaml("test", "apiVersion: millrace.dev/v1alpha1\nmetadata: {name: billing}\n" + text)
          ->at(0)
          .object;
    };
    const auto cluster = api::KafkaCluster::from(
        object("kind: KafkaCluster\nspec: {listeners: [{name: tls, port: 9093, type: internal, tls: true, "
               "authentication: [{type: scram-sha-512}, {type: tls}, {type: service-account}]}]}"));
    const auto user = api::KafkaUser::from(
        object("kind: KafkaUser\nspec: {clusterRef: {name: billing}, authentication: [{type: " + type + "}]}"));
    return desired::user_data(*user, *cluster, credentials, authority_.chain).at("client.properties");
  }

  const tls::KeyPair authority_ = tls::test_authority("authority");
  kafka_client::Transport transport_;
};

TEST_F(OperatorSettingsTest, the_operators_file_gives_the_password_as_it_is) {
  const std::string password = R"( a "b" \u \n ${c}; )";
  ASSERT_EQ(refusal(of_operator("scram-sha-512", {.password = password})), "");
  EXPECT_NE(transport_.encryption, nullptr);
  EXPECT_EQ(transport_.login.value().mechanism, "SCRAM-SHA-512");
  EXPECT_EQ(transport_.login.value().user, "billing");
  EXPECT_EQ(transport_.login.value().password, password);
}

TEST_F(OperatorSettingsTest, the_operators_file_gives_the_certificate) {
  const tls::KeyPair own = tls::test_keys("billing", authority_);
  ASSERT_EQ(refusal(of_operator("tls", {.certificate = {.key = own.key, .chain = own.chain}})), "");
  ASSERT_NE(transport_.encryption, nullptr);
  EXPECT_NE(SSL_CTX_get0_certificate(transport_.encryption->native()), nullptr);
  EXPECT_FALSE(transport_.login.has_value());
}

TEST_F(OperatorSettingsTest, the_operators_file_gives_the_current_token_of_the_service_account) {
  const std::string text = of_operator("service-account, name: billing", {});
  EXPECT_NE(refusal(text).find(desired::kClientTokenFile), std::string::npos);
  ASSERT_TRUE(fs_.create_directories("/var/run/secrets/kafka").has_value());
  file(desired::kClientTokenFile, "first");
  ASSERT_EQ(refusal(text), "");
  file(desired::kClientTokenFile, "\xef\xbb\xbfsecond\r\n");
  EXPECT_EQ(transport_.login.value().read_token().value_or(""), "second");
}

}  // namespace
}  // namespace millrace::cli
