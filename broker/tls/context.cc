#include "broker/tls/context.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "broker/tls/openssl.h"
#include "broker/tls/pem.h"
#include "broker/tls/revocation.h"
#include "broker/tls/tls_stream.h"

namespace millrace::tls {
namespace {

constexpr int kSecurityLevel = 2;  // no RSA key below 2048 bits, and no SHA-1 in certificates
constexpr size_t kReadAheadBytes = 64 << 10;
constexpr long kPeerChainBytesMax = 32 << 10;
// AES-128 is first, because it costs least.
constexpr const char* kSuitesOf12 = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr const char* kSuitesOf13 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

Error refused_by_openssl(const std::string& what) { return {Errc::invalid_config, what + ": " + last_reason()}; }

bool is_weak_suite(std::string_view name) {
  for (const std::string_view part : {"NULL", "anon", "EXPORT", "RC4", "DES", "MD5"}) {
    if (name.find(part) != std::string_view::npos) return true;
  }
  return false;
}

Status set_versions_and_suites(SSL_CTX* context, const Rules& rules) {
  std::string of12 = rules.cipher_suites.empty() ? kSuitesOf12 : "";
  std::string of13 = rules.cipher_suites.empty() ? kSuitesOf13 : "";
  for (const std::string& name : rules.cipher_suites) {
    if (is_weak_suite(name)) return Error{Errc::invalid_config, "the cipher suite " + name + " is too weak: remove it"};
    const std::string own = OPENSSL_cipher_name(name.c_str());
    if (own == "(NONE)") {
      return Error{Errc::invalid_config,
                   "unknown cipher suite " + name + ": use IANA's names, such as TLS_AES_256_GCM_SHA384"};
    }
    (name.find("_WITH_") == std::string::npos ? of13 : of12) += own + ":";
  }
  const bool has12 = rules.has_tls12 && !of12.empty(), has13 = rules.has_tls13 && !of13.empty();
  if (!has12 && !has13) return Error{Errc::invalid_config, "no cipher suite fits an enabled version of TLS"};
  const bool is_set = SSL_CTX_set_min_proto_version(context, has12 ? TLS1_2_VERSION : TLS1_3_VERSION) == 1 &&
                      SSL_CTX_set_max_proto_version(context, has13 ? TLS1_3_VERSION : TLS1_2_VERSION) == 1 &&
                      (!has12 || SSL_CTX_set_cipher_list(context, of12.c_str()) == 1) &&
                      (!has13 || SSL_CTX_set_ciphersuites(context, of13.c_str()) == 1);
  return is_set ? ok() : refused_by_openssl("the cipher suites");
}

Status use_pair(SSL_CTX* context, const KeyPair& own) {
  const std::vector<CertificateFacts> chain = facts_of(own.chain);
  for (const CertificateFacts& one : chain) {
    const Certificate certificate = certificate_in(one.pem);
    const bool is_used = &one == &chain.front() ? SSL_CTX_use_certificate(context, certificate.get()) == 1
                                                : SSL_CTX_add1_chain_cert(context, certificate.get()) == 1;
    if (!is_used) return refused_by_openssl("the certificate of " + one.subject);
  }
  const Key key = key_in(own.key);
  const bool is_used =
      key && SSL_CTX_use_PrivateKey(context, key.get()) == 1 && SSL_CTX_check_private_key(context) == 1;
  return is_used ? ok() : refused_by_openssl("the private key");
}

Status trust(SSL_CTX* context, const std::string& trusted, bool tells_names) {
  X509_STORE* const store = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  TRY_ASSIGN(const std::vector<PemBlock> blocks, pem_blocks(trusted));
  for (const PemBlock& block : blocks) {
    if (block.label == kListLabel) continue;
    const Certificate one = certificate_in(block.text());
    if (!one || X509_STORE_add_cert(store, one.get()) != 1) return refused_by_openssl("a trusted certificate");
    // Clients that have several certificates choose by these names.
    if (tells_names) SSL_CTX_add_client_CA(context, one.get());
  }
  for (const PemBlock& block : blocks) {
    if (block.label != kListLabel) continue;
    const unsigned char* der = octets(block.der);
    const RevocationList list(d2i_X509_CRL(nullptr, &der, static_cast<long>(block.der.size())));
    if (!list) return refused_by_openssl("a revocation list");
    TRY(add_revocations(*store, *list));
  }
  return ok();
}

Result<std::shared_ptr<const Context>> make_context(bool is_server, const Material& material, const Rules& rules) {
  SSL_CTX* const context = SSL_CTX_new(is_server ? TLS_server_method() : TLS_client_method());
  if (context == nullptr) return refused_by_openssl("TLS");
  auto owner = std::make_shared<const Context>(context);
  SSL_CTX_set_security_level(context, kSecurityLevel);
  // Kafka's frames have sizes, so a connection that is cut cannot pass for a complete one.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_default_read_buffer_len(context, kReadAheadBytes);
  SSL_CTX_set_max_cert_list(context, kPeerChainBytesMax);
  SSL_CTX_set_dh_auto(context, 1);
  if (is_server && rules.uses_kernel) SSL_CTX_set_keylog_callback(context, TlsStream::note_secret);
  TRY(set_versions_and_suites(context, rules));
  if (is_server || !material.own.key.empty()) TRY(use_pair(context, material.own));
  if (is_server && rules.client_auth == ClientAuth::none) return owner;
  TRY(trust(context, material.trusted, is_server));
  const int demand = rules.client_auth == ClientAuth::required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | demand, nullptr);
  SSL_CTX_set_cert_verify_callback(
      context, [](X509_STORE_CTX* check, void*) { return verify_unrevoked(*check) ? 1 : 0; }, nullptr);
  return owner;
}

}  // namespace

Context::~Context() { SSL_CTX_free(native_); }

Result<std::shared_ptr<const Context>> Context::for_server(const Material& material, const Rules& rules) {
  return make_context(true, material, rules);
}

Result<std::shared_ptr<const Context>> Context::for_client(const Material& material, const Rules& rules) {
  return make_context(false, material, rules);
}

}  // namespace millrace::tls
