#include "operator/lag/aggregator_tls.h"

#include <openssl/err.h>

#include "operator/kube/http/certificates_test_support.h"
#include "operator/kube/http/tls.h"
#include "operator/lag/store_test_support.h"

namespace millrace::lag {
namespace {

using kube::http::issue;
using kube::http::TestCertificate;

class Aggregator : public StoreTest {
 protected:
  void trust(const TestCertificate& authority, const std::string& names) {
    const Json map{
        {"apiVersion", "v1"},
        {"kind", "ConfigMap"},
        {"metadata", {{"namespace", "kube-system"}, {"name", "extension-apiserver-authentication"}}},
        {"data", {{"requestheader-client-ca-file", authority.pem()}, {"requestheader-allowed-names", names}}}};
    ASSERT_TRUE(store_->apply(kube::Object(map), "test").has_value());
    clock_.advance(AggregatorTls::kReadEvery);
  }
  // Runs a handshake in memory.
  bool admits(const TestCertificate& caller) {
    using Context = tls::Owned<SSL_CTX, SSL_CTX_free>;
    const Context ours(SSL_CTX_new(TLS_server_method())), theirs(SSL_CTX_new(TLS_client_method()));
    EXPECT_TRUE(tls_.secure(*ours));
    if (caller.key) SSL_CTX_use_cert_and_key(theirs.get(), caller.certificate.get(), caller.key.get(), nullptr, 1);
    const tls::Owned<SSL, SSL_free> server(SSL_new(ours.get())), client(SSL_new(theirs.get()));
    BIO *one = nullptr, *other = nullptr;
    BIO_new_bio_pair(&one, 0, &other, 0);
    SSL_set_bio(server.get(), one, one);
    SSL_set_bio(client.get(), other, other);
    if (tls_.claim_refresh()) tls_.refresh();
    int accepted = 0;
    for (int round = 0; round < 3; ++round) {
      SSL_connect(client.get());
      accepted = SSL_accept(server.get());
    }
    ERR_clear_error();
    return accepted == 1;
  }

  AggregatorTls tls_{*store_, clock_};
  const TestCertificate authority_ = issue({.name = "front-proxy-ca", .is_authority = true});
  const TestCertificate api_server_ = issue({.name = "proxy"}, &authority_);
};

TEST_F(Aggregator, only_the_api_server_completes_a_handshake) {
  EXPECT_FALSE(admits(api_server_)) << "the ConfigMap is missing";
  trust(authority_, R"(["proxy"])");
  EXPECT_TRUE(admits(api_server_));
  EXPECT_FALSE(admits({}));
  EXPECT_FALSE(admits(issue({.name = "proxy"})));
  EXPECT_FALSE(admits(issue({.name = "user"}, &authority_)));
  EXPECT_FALSE(admits(issue({.name = "proxy", .valid_for = std::chrono::hours(-1)}, &authority_)));
}

TEST_F(Aggregator, an_empty_list_allows_any_name_and_a_damaged_list_none) {
  trust(authority_, "[]");
  EXPECT_TRUE(admits(api_server_));
  trust(authority_, "[");
  EXPECT_FALSE(admits(api_server_));
}

TEST_F(Aggregator, a_new_authority_replaces_the_old_one_without_a_restart) {
  trust(authority_, "[]");
  EXPECT_TRUE(admits(api_server_));
  const TestCertificate next = issue({.name = "next", .is_authority = true});
  trust(next, "[]");
  EXPECT_FALSE(admits(api_server_));
  EXPECT_TRUE(admits(issue({.name = "proxy"}, &next)));
}

}  // namespace
}  // namespace millrace::lag
