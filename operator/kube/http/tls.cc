#include "operator/kube/http/tls.h"

#include <ctime>
#include <utility>
#include <vector>

#include <httplib.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "operator/kube/http/certificates.h"
#include "operator/kube/http/tunnel.h"

namespace millrace::kube::http {

namespace {

// `whose` names the user or the cluster; it may be "".
Error bad_tls_setting(const std::string& what, const std::string& whose) {
  return Error{Errc::invalid_config, whose.empty() ? what : whose + ": " + what};
}

// httplib 0.18 allows no subclass of its client, so this class acts in OpenSSL's callback at the start of a handshake.
class TlsClient {
 public:
  // `server_name`: the name in the server's certificate.
  TlsClient(const Access& access, const std::optional<Proxy>& proxy, const std::string& server_name, X509* certificate,
            EVP_PKEY* key)
      : sent_name_(is_address(server_name) ? "" : server_name),
        client_(proxy ? proxy->host : access.host, proxy ? proxy->port : access.port, certificate, key) {
    if (!client_.is_valid()) return;
    constexpr uint16_t kHttpsPort = 443;
    if (proxy) client_.set_default_headers(tunnel_.emplace(*proxy, access.host, access.port).headers(kHttpsPort));
    SSL_CTX_set_app_data(client_.ssl_context(), this);
    SSL_CTX_set_info_callback(client_.ssl_context(), [](const SSL* ssl, int where, int /*value*/) {
      if (where != SSL_CB_HANDSHAKE_START || SSL_in_before(ssl) == 0) return;
      static_cast<TlsClient*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)))->begin(const_cast<SSL*>(ssl));
    });
  }

  httplib::SSLClient& client() { return client_; }

 private:
  void begin(SSL* ssl) {
    // Sends the name to the server (SNI), unless it is an address (RFC 6066). httplib would always send its host.
    const char* const name = sent_name_.empty() ? nullptr : sent_name_.c_str();
    SSL_set_tlsext_host_name(ssl, name);
    if (!tunnel_ || tunnel_->open(SSL_get_fd(ssl))) return;
    BIO* const nowhere = BIO_new(BIO_s_null());  // makes the handshake fail, without a further byte to the proxy
    SSL_set_bio(ssl, nowhere, nowhere);
  }

  const std::string sent_name_;  // "": none
  std::optional<Tunnel> tunnel_;
  httplib::SSLClient client_;
};

// OpenSSL would ask for the password of an encrypted key on the terminal.
int no_password(char* /*buffer*/, int /*size*/, int /*is_written*/, void* /*data*/) { return -1; }

}  // namespace

Result<std::shared_ptr<httplib::ClientImpl>> make_tls_client(const Access& access, const Identity& identity) {
  std::vector<Certificate> chain;  // the client's certificate, then those that issued it
  Key key;
  if (!identity.certificate_pem.empty()) {
    chain = certificates_in(identity.certificate_pem);
    key.reset(PEM_read_bio_PrivateKey(reading(identity.key_pem).get(), nullptr, &no_password, nullptr));
    if (chain.empty() || !key) {
      return bad_tls_setting("the client certificate or its key cannot be read: " + last_tls_error(),
                             access.user_words);
    }
  }
  const std::string& name = access.server_name.empty() ? access.host : access.server_name;
  std::optional<Proxy> proxy = access.proxy;
  if (proxy) {
    proxy->ca_pem = identity.ca_pem;
    proxy->is_verified = access.is_verified;
  }
  const auto owner =
      std::make_shared<TlsClient>(access, proxy, name, chain.empty() ? nullptr : chain.front().get(), key.get());
  std::shared_ptr<httplib::SSLClient> client(owner, &owner->client());
  if (!client->is_valid()) {
    return bad_tls_setting("the client certificate and its key do not fit: " + last_tls_error(), access.user_words);
  }
  // The library's own check would accept the system's authorities as well as the given one. OpenSSL verifies the
  // certificate during the handshake instead.
  client->enable_server_certificate_verification(false);
  SSL_CTX* const context = client->ssl_context();
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);  // saves 34 KiB per idle connection
  SSL_CTX_set_quiet_shutdown(context, 1);               // httplib 0.18 would wait up to a second for the server's close
  for (size_t i = 1; i < chain.size(); ++i) SSL_CTX_add1_chain_cert(context, chain[i].get());
  if (!access.is_verified) return std::shared_ptr<httplib::ClientImpl>(std::move(client));
  if (identity.ca_pem.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  } else {
    Store store = store_of(identity.ca_pem);
    if (!store) return bad_tls_setting("the certificate authority contains no PEM certificate", access.cluster_words);
    SSL_CTX_set_cert_store(context, store.release());
  }
  verify_server(*context, name);
  return std::shared_ptr<httplib::ClientImpl>(std::move(client));
}

std::optional<Timestamp> end_of_certificate(const std::string& pem) {
  const std::vector<Certificate> chain = certificates_in(pem);
  tm end{};
  if (chain.empty() || ASN1_TIME_to_tm(X509_get0_notAfter(chain.front().get()), &end) != 1) return std::nullopt;
  constexpr Timestamp kMillisecondsPerSecond = 1000;
  return static_cast<Timestamp>(::timegm(&end)) * kMillisecondsPerSecond;
}

std::string last_tls_error() {
  const char* data = nullptr;
  int flags = 0;
  const unsigned long code = ERR_peek_error_all(nullptr, nullptr, nullptr, &data, &flags);  // later ones follow from it
  const bool has_words = ERR_GET_LIB(code) == ERR_LIB_USER && (flags & ERR_TXT_STRING) != 0;
  const char* const reason = has_words ? data : ERR_reason_error_string(code);
  std::string result = reason == nullptr ? "" : reason;
  ERR_clear_error();
  return result;
}

}  // namespace millrace::kube::http
