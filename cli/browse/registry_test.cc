#include "cli/browse/registry.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/objects/s3/server_test_support.h"
#include "broker/schemas/client/transports.h"
#include "broker/tls/context.h"
#include "broker/tls/keys_test_support.h"
#include "cli/browse/schema.h"

namespace millrace::browse {
namespace {

constexpr std::chrono::seconds kRegistryPatience{120};

class RegistryTest : public testing::Test {
 protected:
  Result<std::unique_ptr<Registry>> open_url(const std::string& url,
                                             const std::map<std::string, std::string>& settings) {
    TRY_ASSIGN(auto client, schema_client::over_http(files_, {url, settings, kRegistryPatience}));
    return Registry::over(std::move(client), clock_);
  }
  Result<std::unique_ptr<Registry>> open(const std::map<std::string, std::string>& settings = {}) {
    return open_url(server_.url().origin() + "/base/", settings);
  }

  io::sim::SimFileSystem files_;
  io::sim::SimClock clock_;
  std::atomic<int> status_ = 200;
  std::atomic<size_t> padding_ = 0;
  objects::ScriptedServer server_{[this](size_t, const httplib::Request&, httplib::Response& response) {
    response.status = status_;
    response.set_header("Location", "/elsewhere");
    response.body = R"({"schema": "\"long\")" + std::string(padding_, ' ') + "\"}";
  }};
};

TEST_F(RegistryTest, schemas_are_cached_until_the_cache_is_full) {
  const auto registry = *open({{"schema.registry.basic.auth.user.info", "a:b"}});
  padding_ = 400'000;
  for (const int32_t id : {1, 2, 1, 3, 1}) EXPECT_TRUE(registry->find({id}, ""));
  ASSERT_EQ(server_.requests().size(), 3U);
  EXPECT_TRUE(registry->find({2}, ""));
  EXPECT_EQ(server_.requests().size(), 4U);
  EXPECT_EQ(server_.requests()[0].path, "/base/schemas/ids/1");
  EXPECT_EQ(server_.requests()[0].get_header_value("Authorization"), "Basic YTpi");
}

TEST_F(RegistryTest, failures_cause_few_requests_and_are_forgotten) {
  for (const auto& [status, requests] : {std::pair{404, 50U}, {302, 50U}, {503, 1U}, {401, 1U}}) {
    const auto registry = *open({{"bearer.auth.token", "t"}});
    const size_t before = server_.requests().size();
    status_ = status;
    for (int32_t i = 0; i < 400; ++i) EXPECT_FALSE(registry->find({1 + i / 2}, ""));
    EXPECT_EQ(server_.requests().size() - before, requests) << status;
    status_ = 200;
    clock_.advance(std::chrono::minutes(1));
    EXPECT_TRUE(registry->find({1}, ""));
  }
  EXPECT_EQ(server_.requests()[0].get_header_value("Authorization"), "Bearer t");
}

TEST_F(RegistryTest, references_are_bounded) {
  int count = 0;
  const schema_client::Client endless([&count](const schema_client::Call&) -> Result<schema_client::Reply> {
    const std::string next = std::to_string(++count);
    return schema_client::Reply{200, R"({"schema": "\"long\"", "references": [{"subject": "s", "version": )" + next +
                                         R"(, "name": ")" + next + "\"}]}"};
  });
  EXPECT_TRUE(Registry::over(endless, clock_)
                  ->find({1}, "")
                  .error()
                  .context.ends_with("more than 1000 direct and indirect references."));
}

TEST_F(RegistryTest, a_confined_registry_finds_only_the_schemas_of_the_topic) {
  const schema_client::Client client([](const schema_client::Call& call) -> Result<schema_client::Reply> {
    if (call.target.starts_with("/schemas/ids/1/versions"))
      return schema_client::Reply{200, R"([{"subject": ":.eu:bank-loans-bank.Loan", "version": 1}])"};
    if (call.target.ends_with("/ids")) return schema_client::Reply{200, R"([{"context": ".eu", "id": 1}])"};
    return schema_client::Reply{200, R"({"schema": "\"long\""})"};
  });
  const auto registry = Registry::confined_to_topics(client, clock_);
  for (const SchemaId& id : {SchemaId{1}, SchemaId{0, "095d71cf-1255-6b9d-5e33-0ad575b3df5d"}}) {
    EXPECT_TRUE(registry->find(id, "bank-loans-value"));
    for (const char* const subject : {"shop-value", "bank-value", ""}) {
      const auto found = registry->find(id, subject);
      ASSERT_FALSE(found) << subject;
      EXPECT_EQ(found.error().code, Errc::permission_denied);
    }
  }
}

TEST_F(RegistryTest, a_confined_registry_looks_a_guid_up_in_its_own_context) {
  for (const bool has_context : {true, false}) {
    const schema_client::Client client([&](const schema_client::Call& call) -> Result<schema_client::Reply> {
      if (call.target.ends_with("/ids")) return schema_client::Reply{200, R"([{"context": ".eu", "id": 1}])"};
      if (!call.target.starts_with("/schemas/ids/1/versions"))
        return schema_client::Reply{200, R"({"schema": "\"long\""})"};
      if (has_context && call.target.contains(".eu"))
        return schema_client::Reply{200, R"([{"subject": ":.eu:bank-value", "version": 1}])"};
      return schema_client::Reply{200, R"([{"subject": "shop-value", "version": 1}])"};
    });
    const auto registry = Registry::confined_to_topics(client, clock_);
    const SchemaId guid{0, "095d71cf-1255-6b9d-5e33-0ad575b3df5d"};
    EXPECT_TRUE(registry->find(SchemaId{1}, "shop-value"));
    EXPECT_EQ(registry->find(guid, "bank-value").has_value(), has_context);
    const auto found = registry->find(guid, "shop-value");
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().code, Errc::permission_denied);
  }
}

TEST_F(RegistryTest, wrong_settings_are_refused) {
  EXPECT_FALSE(open({{"bearer.auth.token", "a\r\nb: c"}}));
  EXPECT_FALSE(open({{"basic.auth.user.info", "a"}}));
  EXPECT_FALSE(open({{"bearer.auth.credentials.source", "OAUTHBEARER"}}));
  EXPECT_FALSE(open_url("127.0.0.1", {}));
  EXPECT_FALSE(open_url("https://127.0.0.1", {{"ssl.truststore.location", "/missing"}}));
}

TEST_F(RegistryTest, tls_uses_the_truststore_and_the_keystore) {
  const tls::KeyPair authority = tls::test_authority("ca"), user = tls::test_keys("user", authority);
  const auto context = *tls::Context::for_client({tls::test_keys("server", authority, {"127.0.0.1"}), authority.chain});
  SSL_CTX* const keys = context->native();
  X509_STORE_up_ref(SSL_CTX_get_cert_store(keys));  // the server adopts it
  httplib::SSLServer server(SSL_CTX_get0_certificate(keys), SSL_CTX_get0_privatekey(keys),
                            SSL_CTX_get_cert_store(keys));
  server.set_read_timeout(kRegistryPatience);
  server.set_keep_alive_timeout(kRegistryPatience.count());
  server.Get(".*", [](const httplib::Request&, httplib::Response& response) {
    response.body = R"({"schemaType": "JSON", "schema": "{}"})";
  });
  const std::string url = "https://127.0.0.1:" + std::to_string(server.bind_to_any_port("127.0.0.1"));
  std::thread thread([&] { server.listen_after_bind(); });
  while (!server.is_running()) std::this_thread::yield();
  const auto works = [&](const std::string& trusted, const tls::KeyPair& own) {
    const auto registry = *open_url(url, {{"ssl.truststore.certificates", trusted},
                                          {"ssl.keystore.key", own.key},
                                          {"ssl.keystore.certificate.chain", own.chain}});
    return registry->find({1}, "").has_value();
  };
  EXPECT_TRUE(works(authority.chain, user));
  EXPECT_FALSE(works(authority.chain, {}));
  EXPECT_FALSE(works(tls::test_authority("other").chain, user));
  server.stop();
  thread.join();
}

}  // namespace
}  // namespace millrace::browse
