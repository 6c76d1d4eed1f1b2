#include "operator/kube/http/tls.h"

#include <ctime>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace millrace::kube::http {

namespace {

// All certificates in a PEM text, in order. Like Go's clients, it skips other text, and certificates that cannot be
// read.
std::vector<tls::Certificate> certificates_in(const std::string& pem) {
  std::vector<tls::Certificate> result;
  const tls::Bio bio = tls::reader_of(pem);
  for (;;) {
    if (tls::Certificate one{PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)}) {
      result.push_back(std::move(one));
      continue;
    }
    const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    if (is_end) return result;
  }
}

// `whose` names the user or the cluster; it may be "".
Error bad_tls_setting(const std::string& what, const std::string& whose) {
  return Error{Errc::invalid_config, whose.empty() ? what : whose + ": " + what};
}

Result<millrace::http::TlsContext> new_context(bool is_verified) {
  millrace::http::TlsContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) return Error{Errc::io, "TLS cannot be set up: " + last_tls_error()};
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS);  // saves 34 KiB per idle connection
  // As in Go, every given certificate is trusted. By default, OpenSSL trusts only those that issued themselves.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(context.get(), is_verified ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  return context;
}

Status present_certificate(SSL_CTX& context, const Identity& identity, const std::string& whose) {
  const std::vector<tls::Certificate> chain = certificates_in(identity.certificate_pem);  // its issuers follow it
  const tls::Key key = tls::key_in(identity.key_pem);
  if (chain.empty() || !key) {
    return bad_tls_setting("the client certificate or its key cannot be read: " + last_tls_error(), whose);
  }
  if (SSL_CTX_use_cert_and_key(&context, chain.front().get(), key.get(), nullptr, 1) != 1) {
    return bad_tls_setting("the client certificate and its key do not fit: " + last_tls_error(), whose);
  }
  for (size_t i = 1; i < chain.size(); ++i) SSL_CTX_add1_chain_cert(&context, chain[i].get());
  return ok();
}

}  // namespace

Result<millrace::http::TlsContext> server_context(const Access& access, const Identity& identity) {
  TRY_ASSIGN(millrace::http::TlsContext context, new_context(access.is_verified));
  if (!identity.certificate_pem.empty()) TRY(present_certificate(*context, identity, access.user_words));
  if (!access.is_verified) return context;
  if (identity.ca_pem.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
    return context;
  }
  Store store = store_of(identity.ca_pem);
  if (!store) return bad_tls_setting("the certificate authority contains no PEM certificate", access.cluster_words);
  SSL_CTX_set_cert_store(context.get(), store.release());
  return context;
}

Result<millrace::http::TlsContext> proxy_context(bool is_verified, const std::string& ca_pem) {
  TRY_ASSIGN(millrace::http::TlsContext context, new_context(is_verified));
  if (Store store = store_of(ca_pem)) SSL_CTX_set_cert_store(context.get(), store.release());
  if (is_verified) SSL_CTX_set_default_verify_paths(context.get());
  return context;
}

std::optional<Timestamp> end_of_certificate(const std::string& pem) {
  const std::vector<tls::Certificate> chain = certificates_in(pem);
  tm end{};
  if (chain.empty() || ASN1_TIME_to_tm(X509_get0_notAfter(chain.front().get()), &end) != 1) return std::nullopt;
  constexpr Timestamp kMillisecondsPerSecond = 1000;
  return static_cast<Timestamp>(::timegm(&end)) * kMillisecondsPerSecond;
}

std::string last_tls_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());  // later ones follow from it
  std::string result = reason == nullptr ? "" : reason;
  ERR_clear_error();
  return result;
}

Store store_of(const std::string& pem) {
  const std::vector<tls::Certificate> authorities = certificates_in(pem);
  if (authorities.empty()) return nullptr;
  Store store(X509_STORE_new());
  for (const tls::Certificate& one : authorities) X509_STORE_add_cert(store.get(), one.get());
  return store;
}

}  // namespace millrace::kube::http
