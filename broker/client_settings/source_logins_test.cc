#include "broker/client_settings/source_logins.h"

#include <thread>
#include <tuple>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "broker/client_settings/client_settings.h"
#include "broker/client_settings/msk_iam.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/real_clock.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/objects/s3/server_test_support.h"
#include "broker/tls/keys_test_support.h"

namespace millrace::client_settings {
namespace {

using objects::ScriptedServer;
using testing::HasSubstr;
using namespace std::chrono_literals;

constexpr const char* kBearer = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n";
// The two forms of a client.properties for Amazon MSK.
constexpr const char* kIamProperties =
    "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\n"
    "sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required;\n"
    "sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler\n";
constexpr const char* kIamBearerProperties =
    "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n"
    "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;\n"
    "sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler\n";

std::string with_url(const std::string& url) { return std::string(kBearer) + kTokenUrl + "=" + url + "\n"; }
std::string with_client(const std::string& url, const std::string& options = "") {
  return with_url(url) + "sasl.jaas.config=M required clientId=id clientSecret=secret " + options + ";\n";
}

class SourceLoginsTest : public testing::Test {
 protected:
  SourceLoginsTest() { EXPECT_TRUE(fs_.create_directories(root_ + "/tokens").has_value()); }
  ~SourceLoginsTest() override {
    logins_.stop();
    EXPECT_TRUE(fs_.remove_all(root_).has_value());
  }

  void file(const std::string& name, const std::string& text) {
    ASSERT_TRUE(io::write_file_atomically(fs_, root_ + name, text).has_value());
  }
  static ConfigValues parsed(const std::string& text) {
    ConfigValues settings;
    EXPECT_TRUE(add_settings("test", text, settings).has_value());
    return settings;
  }
  // Why the broker refuses the settings; "" if it takes them.
  std::string refusal(const ConfigValues& settings, bool is_tenant = false) {
    transport_ = {};
    const Status done = logins_.use_settings(settings, is_tenant, transport_);
    return done ? "" : done.error().context;
  }
  std::string send(const std::string& text, bool is_tenant = false) {
    const Result<ConfigValues> settings = portable(fs_, parsed(text));
    return settings ? refusal(*settings, is_tenant) : settings.error().context;
  }

  static bool eventually(const std::function<bool()>& condition) {
    const io::posix::RealClock clock;
    for (const TimePoint end = clock.now() + 20s; clock.now() < end; std::this_thread::yield()) {
      if (condition()) return true;
    }
    return false;
  }
  std::optional<Result<std::string>> poll() {
    return transport_.login.value().poll_token("b-1.a.c2.kafka.eu-west-1.amazonaws.com");
  }
  // The token of the next login, or the message of its error.
  std::string token() {
    const kafka_client::Login& login = transport_.login.value();
    std::optional<Result<std::string>> got;
    if (!login.poll_token) return login.read_token().value();
    if (!eventually([&] { return (got = poll()).has_value(); })) return "none in time";
    return got->has_value() ? **got : got->error().context;
  }

  const std::string root_ = testing::TempDir() + "source_logins_test." + std::to_string(::getpid());
  io::posix::PosixFileSystem fs_;
  io::sim::SimClock clock_;
  ConfigValues variables_;
  const SourceLogins logins_{
      {.fs = &fs_,
       .clock = &clock_,
       .environment = [this](const char* name) { return variables_.contains(name) ? variables_.at(name) : ""; }},
      root_ + "/tokens/"};
  kafka_client::Transport transport_;
};

TEST_F(SourceLoginsTest, a_tenant_may_use_certificates_passwords_and_fixed_tokens) {
  const tls::KeyPair authority = tls::test_authority("authority"), own = tls::test_keys("billing", authority);
  file("/ca", authority.chain);
  file("/own", own.key + own.chain);
  ASSERT_EQ(send("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nssl.truststore.location=" + root_ +
                     "/ca\nssl.keystore.location=" + root_ + "/own\nsasl.jaas.config=M required username=u password=p;",
                 true),
            "");
  EXPECT_NE(SSL_CTX_get0_certificate(transport_.encryption->native()), nullptr);
  EXPECT_EQ(transport_.login.value().password, "p");
  ASSERT_EQ(send(std::string(kBearer) + "sasl.jaas.config=M required token=fixed extension_pool=7;", true), "");
  EXPECT_EQ(token(), "fixed");
  EXPECT_EQ(transport_.login.value().extensions.at("pool"), "7");
}

TEST_F(SourceLoginsTest, settings_that_reach_beyond_their_own_content_are_refused) {
  file("/tokens/a", "secret");
  const std::string path = root_ + "/tokens/a", tls = "security.protocol=SSL\n";
  const std::tuple<std::string, bool, std::string> cases[] = {
      {tls + "ssl.truststore.location=" + path, false, "reads no store from a file"},
      {tls + "ssl.keystore.location=" + path, false, "reads no store from a file"},
      {with_client("https://127.0.0.1", "ssl.truststore.location=\"" + path + "\""), false,
       "reads no store from a file"},
      {tls + "ssl.keystore.key=-----BEGIN ENCRYPTED PRIVATE KEY----- secret -----END ENCRYPTED PRIVATE KEY-----", false,
       "only PEM text that is not encrypted"},
      {tls + "ssl.truststore.certificates=secret", false, "only PEM text"},
      {tls + "a=" + std::string(1 << 20, 'a'), false, "more than 1 MiB"},
      {with_url("file:" + root_ + "/tokens/../tokens/a"), false,
       "only the files inside millrace.mirror.token.directory"},
      {with_url("file:" + root_ + "/tokens/%2e%2e/a"), false, "only the files inside"},
      {with_url("file:" + root_ + "/tokens-other/a"), false, "only the files inside"},
      {with_url("file:" + path), true, "cannot use the files of the brokers"},
      {with_client("http://127.0.0.1"), true, "must use https"},
      {kIamProperties, true, "cannot log in with the IAM identity"},
      {kIamBearerProperties, true, "cannot log in with the IAM identity"}};
  for (const auto& [text, is_tenant, words] : cases) {
    const std::string why = refusal(parsed(text), is_tenant);
    EXPECT_THAT(why, HasSubstr(words));
    EXPECT_THAT(why, testing::Not(HasSubstr("secret")));
  }
  const SourceLogins without_directory({.fs = &fs_, .clock = &clock_}, "");
  EXPECT_FALSE(without_directory.use_settings(parsed(with_url("file:" + path)), false, transport_).has_value());
}

TEST_F(SourceLoginsTest, a_token_file_is_read_again_only_inside_the_directory_and_not_for_a_tenant) {
  const std::tuple<std::string, bool, std::string> cases[] = {
      {"/tokens/a", false, "second"}, {"/tokens/a", true, "first"}, {"/a", false, "first"}};
  for (const auto& [name, is_tenant, expected] : cases) {
    file(name, "first");
    ASSERT_EQ(send(with_url("file://" + root_ + name), is_tenant), "");
    EXPECT_EQ(token(), "first");
    file(name, "second");
    clock_.advance(1s);
    EXPECT_EQ(token(), expected) << name;
  }
}

TEST_F(SourceLoginsTest, a_link_is_followed_only_within_the_directory) {
  file("/tokens/a", "inside");
  file("/a", "outside");
  const std::string tokens = root_ + "/tokens/";
  ASSERT_EQ(::symlink("a", (tokens + "near").c_str()), 0);
  ASSERT_EQ(::symlink("../a", (tokens + "far").c_str()), 0);
  ASSERT_EQ(::symlink("..", (tokens + "up").c_str()), 0);
  ASSERT_EQ(::mkfifo((tokens + "pipe").c_str(), S_IRWXU), 0);
  ASSERT_EQ(refusal(parsed(with_url("file:" + tokens + "near"))), "");
  EXPECT_EQ(token(), "inside");
  for (const char* const name : {"far", "up/a", "pipe", "absent"}) {
    ASSERT_EQ(refusal(parsed(with_url("file:" + tokens + name))), "");
    EXPECT_THAT(token(), HasSubstr("the broker has no regular file")) << name;
  }
}

TEST_F(SourceLoginsTest, a_token_of_an_endpoint_is_cached_renewed_and_kept_while_the_endpoint_fails) {
  const ScriptedServer server([](size_t count, const httplib::Request&, httplib::Response& response) {
    response.status = count < 2 ? 200 : 503;
    response.body = R"({"expires_in": 100, "access_token": "t)" + std::to_string(count) + "\"}";
  });
  ASSERT_EQ(send(with_client(server.url().origin() + "/token", "scope=\"a b\"")), "");
  EXPECT_TRUE(server.requests().empty());
  EXPECT_EQ(token(), "t0");
  clock_.advance(74s);
  EXPECT_EQ(token(), "t0");
  clock_.advance(1s);
  EXPECT_EQ(token(), "t0");
  EXPECT_TRUE(eventually([&] { return token() == "t1"; }));
  clock_.advance(80s);
  EXPECT_TRUE(eventually([&] { return token() == "t1" && server.requests().size() == 3; }));
  clock_.advance(10s);
  EXPECT_THAT(token(), testing::EndsWith("gives no token (HTTP 503)"));

  const httplib::Request request = server.requests().at(0);
  EXPECT_EQ(request.path, "/token");
  EXPECT_EQ(request.get_header_value("Authorization"), "Basic aWQ6c2VjcmV0");
  EXPECT_EQ(request.body, "grant_type=client_credentials&scope=a%20b");
}

TEST_F(SourceLoginsTest, after_a_refusal_the_next_login_waits_for_a_second_and_has_a_new_token) {
  const ScriptedServer server([](size_t count, const httplib::Request&, httplib::Response& response) {
    response.body = R"({"access_token": "t)" + std::to_string(count) + "\"}";
  });
  ASSERT_EQ(
      send(with_url(server.url().origin()) + kClientId + "=i d\n" + kClientSecret + "=s\n" + kEncodesHeader + "=true"),
      "");
  EXPECT_EQ(token(), "t0");
  transport_.login.value().on_refusal();
  clock_.advance(999ms);
  EXPECT_FALSE(poll().has_value());
  clock_.advance(1ms);
  EXPECT_EQ(token(), "t1");
  EXPECT_EQ(server.requests().at(0).get_header_value("Authorization"), "Basic aSUyMGQ6cw==");
}

TEST_F(SourceLoginsTest, a_bad_answer_of_an_endpoint_is_not_repeated_in_the_message) {
  const std::vector<std::tuple<int, std::string, std::string>> cases{
      {401, R"({"error": "invalid_client", "error_description": "secret"})", "(HTTP 401, invalid_client)"},
      {400, R"({"error": "secret"})", "(HTTP 400)"},
      {302, "secret", "(HTTP 302)"},
      {200, "secret", "without a valid access_token"},
      {200, R"({"access_token": "secret\u0001"})", "without a valid access_token"},
      {200, std::string(200'000, '['), "without a valid access_token"},
      {200, std::string(300'000, ' '), "the token endpoint at "}};
  const ScriptedServer server([&](size_t count, const httplib::Request&, httplib::Response& response) {
    std::tie(response.status, response.body, std::ignore) = cases.at(count);
  });
  ASSERT_EQ(send(with_client(server.url().origin() + "/?key=secret")), "");
  for (const auto& one : cases) {
    const std::string why = token();
    EXPECT_THAT(why, HasSubstr(std::get<2>(one)));
    EXPECT_THAT(why, testing::Not(HasSubstr("secret")));
    clock_.advance(1s);
  }
}

TEST_F(SourceLoginsTest, an_endpoint_with_https_needs_a_trusted_certificate) {
  const tls::KeyPair authority = tls::test_authority("authority"),
                     own = tls::test_keys("idp", authority, {"127.0.0.1"});
  file("/ca", authority.chain);
  file("/other", tls::test_authority("other").chain);
  file("/own", own.key + own.chain);
  httplib::SSLServer server((root_ + "/own").c_str(), (root_ + "/own").c_str());
  server.Post("/",
              [](const httplib::Request&, httplib::Response& response) { response.body = R"({"access_token": "t"})"; });
  const std::string url = "https://127.0.0.1:" + std::to_string(server.bind_to_any_port("127.0.0.1"));
  std::thread thread([&] { server.listen_after_bind(); });
  EXPECT_TRUE(eventually([&] { return server.is_running(); }));
  EXPECT_EQ(send(std::string(kBearer) + "sasl.jaas.config=M required oauth.client.id=id oauth.client.secret=s " +
                     "oauth.token.endpoint.uri=\"" + url + "\" oauth.ssl.truststore.location=\"" + root_ + "/ca\";",
                 true),
            "");
  EXPECT_EQ(token(), "t");
  EXPECT_EQ(send(with_client(url, "ssl.truststore.location=\"" + root_ + "/other\"")), "");
  EXPECT_THAT(token(), HasSubstr("is not trusted"));
  server.stop();
  thread.join();
}

TEST_F(SourceLoginsTest, a_silent_endpoint_delays_neither_the_caller_nor_the_stop) {
  http::StopSignal answers;
  const ScriptedServer server([&](size_t, const httplib::Request&, httplib::Response&) { answers.wait(20s); });
  ASSERT_EQ(send(with_client(server.url().origin())), "");
  EXPECT_TRUE(eventually([&] { return !poll() && server.requests().size() == 1; }));
  logins_.stop();
  EXPECT_THAT(token(), HasSubstr("cancelled"));
  answers.set();
}

TEST_F(SourceLoginsTest, both_forms_of_the_iam_login_sign_with_the_keys_of_the_environment) {
  ASSERT_EQ(send(kIamProperties), "");
  EXPECT_THAT(token(), HasSubstr("the IAM login has no credentials"));
  variables_ = {{"AWS_ACCESS_KEY_ID", "KEY"}, {"AWS_SECRET_ACCESS_KEY", "secret"}};
  clock_.advance(1s);
  EXPECT_THAT(token(), HasSubstr(R"("x-amz-credential":"KEY/20231114/eu-west-1/kafka-cluster/aws4_request")"));
  ASSERT_EQ(send(kIamBearerProperties), "");
  EXPECT_EQ(token(), msk_token("eu-west-1", {"KEY", "secret"}, clock_.wall_ms()));
}

TEST_F(SourceLoginsTest, the_iam_login_takes_the_identity_of_a_pod) {
  const ScriptedServer server([](size_t, const httplib::Request& request, httplib::Response& response) {
    response.body =
        request.method == "GET"
            ? R"({"AccessKeyId":"POD","SecretAccessKey":"s","Token":"t","Expiration":"2023-11-15T00:00:00Z"})"
            : R"(<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
             <AccessKeyId>WEB</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
             <Expiration>2023-11-16T00:00:00Z</Expiration>
             </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>)";
  });
  file("/pod", "token");
  variables_ = {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", server.url().origin()},
                {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", root_ + "/pod"}};
  ASSERT_EQ(send(kIamProperties), "");
  EXPECT_THAT(token(), HasSubstr("\"POD/"));
  variables_ = {{"AWS_ENDPOINT_URL_STS", server.url().origin()},
                {"AWS_ROLE_ARN", "role"},
                {"AWS_WEB_IDENTITY_TOKEN_FILE", root_ + "/pod"}};
  clock_.advance(1h);
  EXPECT_THAT(token(), HasSubstr("\"POD/"));
  clock_.advance(1h);
  EXPECT_THAT(token(), HasSubstr("\"WEB/"));
}

}  // namespace
}  // namespace millrace::client_settings
