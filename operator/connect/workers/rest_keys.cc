#include "operator/connect/workers/rest_keys.h"

#include <vector>

#include <openssl/pkcs12.h>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"
#include "broker/tls/issuing.h"
#include "broker/tls/openssl.h"
#include "operator/desired/authorities.h"
#include "operator/desired/recent_results.h"
#include "operator/kube/http/access.h"
#include "operator/kube/http/tls.h"

namespace millrace::kafka_connect {

namespace {

constexpr int64_t kKeyDayMs = 86'400'000;
constexpr int64_t kKeyLifeMs = 3650 * kKeyDayMs, kKeyRenewalMs = 30 * kKeyDayMs;

Result<std::string> as_pkcs12(const tls::KeyPair& pair) {
  const tls::Owned<PKCS12, PKCS12_free> store(PKCS12_create(kRestStorePassword, "rest", tls::key_in(pair.key).get(),
                                                            tls::certificate_in(pair.chain).get(), nullptr, 0, 0, 0, 0,
                                                            0));
  const int size = store ? i2d_PKCS12(store.get(), nullptr) : 0;
  if (size <= 0) return Error{Errc::io, "cannot create the workers' keystore: " + tls::last_reason()};
  std::string bytes(static_cast<size_t>(size), '\0');
  unsigned char* end = tls::writable_octets(bytes);
  i2d_PKCS12(store.get(), &end);
  return bytes;
}

std::vector<tls::CertificateFacts> read_facts(const std::string& chain) { return tls::facts_of(chain); }

}  // namespace

RestKeys RestKeys::from(const desired::SecretData& data) {
  return {data.get("salt"), data.get("rest.key"), data.get("rest.crt"), data.get("rest.p12")};
}

desired::SecretData RestKeys::data() const {
  return {{"salt", salt}, {"rest.key", key}, {"rest.crt", certificate}, {"rest.p12", store}};
}

std::string RestKeys::keyed_hash(std::string_view text) const {
  return to_hex(tls::hmac(tls::Hash::sha256, salt, text).substr(0, 8));
}

Result<http::TlsContext> RestKeys::context() const {
  if (certificate.empty()) return http::TlsContext();
  return kube::http::server_context(
      {}, {.token = "", .certificate_pem = certificate, .key_pem = key, .ca_pem = certificate});
}

Result<RestKeys> renewed_keys(RestKeys present, const std::string& domain, Timestamp now_ms) {
  if (present.salt.empty()) present.salt = tls::secret_text(32);
  if (domain.empty()) return present;
  const std::vector<std::string> hosts{"*." + domain};
  const std::vector<tls::CertificateFacts> facts = desired::recently_read<read_facts>(present.certificate);
  if (!present.store.empty() && facts.size() == 1 && facts[0].hosts == hosts &&
      now_ms < facts[0].expires_ms - kKeyRenewalMs && desired::pair_in(present.key + present.certificate)) {
    return present;
  }
  const tls::Application application{"connect", "millrace", now_ms - kKeyDayMs, now_ms + kKeyLifeMs, hosts};
  TRY_ASSIGN(const tls::KeyPair pair, tls::issue(application, nullptr));
  TRY_ASSIGN(const std::string store, as_pkcs12(pair));
  return RestKeys{present.salt, pair.key, pair.chain, store};
}

}  // namespace millrace::kafka_connect
