#include "operator/lag/aggregator_tls.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include <openssl/x509v3.h>

#include "broker/base/logger.h"
#include "operator/kube/http/tls.h"

namespace millrace::lag {

namespace {

const Logger kLog("lag");
constexpr long kValidSeconds = 10L * 365 * 24 * 3600;

bool use_new_certificate(SSL_CTX& context) {
  const tls::Key key(EVP_EC_gen("P-256"));
  const tls::Certificate certificate(X509_new());
  if (!key || !certificate) return false;
  X509* const x509 = certificate.get();
  X509_set_version(x509, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(x509), 1);
  X509_gmtime_adj(X509_getm_notBefore(x509), 0);
  X509_gmtime_adj(X509_getm_notAfter(x509), kValidSeconds);
  X509_set_pubkey(x509, key.get());
  X509_NAME_add_entry_by_txt(X509_get_subject_name(x509), "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>("millrace-operator"), -1, -1, 0);
  X509_set_issuer_name(x509, X509_get_subject_name(x509));
  return X509_sign(x509, key.get(), EVP_sha256()) > 0 &&
         SSL_CTX_use_cert_and_key(&context, x509, key.get(), nullptr, 1) == 1;
}

bool is_issued_by(const std::string& ca_pem, X509_STORE_CTX& presented) {
  const kube::http::Store store = kube::http::store_of(ca_pem);
  const tls::Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (!store || !check ||
      X509_STORE_CTX_init(check.get(), store.get(), X509_STORE_CTX_get0_cert(&presented),
                          X509_STORE_CTX_get0_untrusted(&presented)) != 1) {
    return false;
  }
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_CTX_set_purpose(check.get(), X509_PURPOSE_SSL_CLIENT);
  return X509_verify_cert(check.get()) == 1;
}

// `allowed` is a JSON list. Kubernetes allows any name if the list is empty.
bool has_name_in(const std::string& allowed, const X509* certificate) {
  const kube::Json names = kube::Json::parse(allowed.empty() ? "[]" : allowed, nullptr, false);
  if (names.is_discarded()) return false;
  if (names.empty()) return true;
  std::array<char, 256> name{};
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(),
                                             static_cast<int>(name.size()));
  return size > 0 &&
         std::find(names.begin(), names.end(), std::string(name.data(), static_cast<size_t>(size))) != names.end();
}

}  // namespace

bool AggregatorTls::secure(SSL_CTX& context) {
  const auto verify = [](X509_STORE_CTX* presented, void* self) {
    const kube::Object map = static_cast<AggregatorTls*>(self)->settings();
    const bool is_trusted =
        is_issued_by(map.text_at({"data", "requestheader-client-ca-file"}), *presented) &&
        has_name_in(map.text_at({"data", "requestheader-allowed-names"}), X509_STORE_CTX_get0_cert(presented));
    if (!is_trusted) X509_STORE_CTX_set_error(presented, X509_V_ERR_CERT_REJECTED);
    return is_trusted ? 1 : 0;
  };
  SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
  SSL_CTX_set_verify(&context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(&context, verify, this);
  // A resumed session would skip the check.
  SSL_CTX_set_session_cache_mode(&context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(&context, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(&context, 0);
  return use_new_certificate(context);
}

bool AggregatorTls::claim_refresh() {
  const MutexLock lock(mutex_);
  if (read_at_ && clock_.now() - *read_at_ < kReadEvery) return false;
  if (read_at_) read_at_ = clock_.now();  // other handshakes use the known settings meanwhile
  return true;
}

void AggregatorTls::refresh() {
  const Result<kube::Object> map = kube_.get({"ConfigMap", "kube-system", "extension-apiserver-authentication"});
  const MutexLock lock(mutex_);
  read_at_ = clock_.now();
  if (map) {
    settings_ = *map;
  } else {
    kLog.warn("cannot read which certificate the API server uses for external metrics",
              {{"error", map.error().to_string()}});
  }
}

kube::Object AggregatorTls::settings() {
  const MutexLock lock(mutex_);
  return settings_;
}

}  // namespace millrace::lag
