#include "broker/security/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace millrace::security {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Result<Settings> settings_of(const std::string& protocol, const ConfigValues& values) {
  return read_settings(values, {{.name = "OUTER", .protocol = protocol, .port = 9093, .is_opened = true}});
}

TEST(SettingsTest, the_value_with_the_longest_prefix_counts) {
  const Settings settings =
      settings_of("SASL_SSL", {{"ssl.keystore.location", "general.pem"},
                               {"listener.name.outer.ssl.keystore.location", "own.pem"},
                               {"sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512"},
                               {"connections.max.reauth.ms", "1"},
                               {"listener.name.outer.scram-sha-512.connections.max.reauth.ms", "2"}})
          .value();
  EXPECT_EQ(settings.listeners.at(0).keys->keystore_file, "own.pem");
  EXPECT_EQ(settings.listeners[0].session_ms,
            (std::map<std::string, int64_t>{{"SCRAM-SHA-256", 1}, {"SCRAM-SHA-512", 2}}));
}

TEST(SettingsTest, a_listener_with_sasl_ignores_the_general_wish_for_certificates_with_a_warning) {
  const Settings settings = settings_of("SASL_SSL", {{"ssl.keystore.location", "k"},
                                                     {"ssl.client.auth", "required"},
                                                     {"sasl.enabled.mechanisms", "SCRAM-SHA-512"}})
                                .value();
  EXPECT_EQ(settings.listeners.at(0).keys->rules.client_auth, tls::ClientAuth::none);
  EXPECT_THAT(settings.warnings, ElementsAre(HasSubstr("listener.name.outer.ssl.client.auth")));
}

TEST(SettingsTest, settings_that_protect_less_than_they_say_are_refused_with_the_property) {
  const std::vector<std::tuple<std::string, ConfigValues, std::string>> cases{
      {"SSL", {}, "ssl.keystore.location"},
      {"SSL", {{"ssl.keystore.location", "k"}, {"ssl.client.auth", "required"}}, "ssl.truststore.location"},
      {"SSL", {{"ssl.keystore.location", "k"}, {"ssl.enabled.protocols", "TLSv1.1"}}, "ssl.enabled.protocols"},
      {"SSL", {{"listener.name.outre.ssl.client.auth", "required"}}, "no listener has this name"},
      {"SASL_PLAINTEXT", {{"sasl.enabled.mechanisms", "GSSAPI"}}, "GSSAPI is not supported"},
      {"SASL_PLAINTEXT", {{"sasl.enabled.mechanisms", "PLAIN"}}, "no users"},
      {"SASL_PLAINTEXT", {{"sasl.enabled.mechanisms", "OAUTHBEARER"}}, "no unsigned tokens"},
      {"PLAINTEXT", {{"authorizer.class.name", "com.example.Authorizer"}}, "StandardAuthorizer"},
      {"PLAINTEXT",
       {{"millrace.rpc.tls.mode", "require"}, {"ssl.keystore.location", "k"}, {"ssl.truststore.location", "t"}},
       "millrace.rpc.ssl.truststore.location"}};
  for (const auto& [protocol, values, message] : cases) {
    const Result<Settings> settings = settings_of(protocol, values);
    ASSERT_FALSE(settings) << message;
    EXPECT_THAT(settings.error().context, HasSubstr(message));
  }
}

TEST(SettingsTest, the_cipher_suites_for_clients_do_not_concern_the_port_between_brokers) {
  const ConfigValues values{{"millrace.rpc.tls.mode", "require"},
                            {"millrace.rpc.ssl.keystore.location", "k"},
                            {"millrace.rpc.ssl.truststore.location", "t"},
                            {"ssl.cipher.suites", "TLS_RSA_WITH_RC4_128_MD5"}};
  EXPECT_THAT(settings_of("PLAINTEXT", values).value().rpc_keys->rules.cipher_suites, testing::IsEmpty());
}

TEST(SettingsTest, semicolons_separate_super_users_because_subjects_have_commas) {
  ConfigValues values{{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                      {"super.users", "User:a ; User:CN=b,O=c;"}};
  EXPECT_THAT(settings_of("PLAINTEXT", values).value().authorizer->super_users, ElementsAre("CN=b,O=c", "a"));
  values["super.users"] = "User:a,User:b";
  EXPECT_FALSE(settings_of("PLAINTEXT", values));
}

}  // namespace
}  // namespace millrace::security
