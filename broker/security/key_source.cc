#include "broker/security/key_source.h"

#include <algorithm>

#include "broker/security/logger.h"

namespace millrace::security {
namespace {

template <class Value>
Result<Value> with_source(const std::string& file, const char* inline_key, Result<Value> outcome) {
  if (!outcome) outcome.error().context = (file.empty() ? inline_key : file) + ": " + outcome.error().context;
  return outcome;
}

}  // namespace

KeySource::KeySource(KeySettings settings, io::FileSystem& fs, const Clock& clock)
    : settings_(std::move(settings)),
      clock_(clock),
      files_(fs, "TLS of " + settings_.port, {settings_.keystore_file, settings_.key_file, settings_.truststore_file},
             [this](const FileWatch::Contents& contents, bool is_first) { return take(contents, is_first); }) {}

Status KeySource::take(const FileWatch::Contents& contents, bool is_first) {
  const std::string keystore = contents[0] + contents[1] + settings_.keystore_text;
  Keys keys;
  TRY_ASSIGN(keys.material.own,
             with_source(settings_.keystore_file, "ssl.keystore.key",
                         tls::read_keystore(keystore, settings_.store_password, settings_.key_password)));
  if (settings_.rules.client_auth != tls::ClientAuth::none) {
    const std::string truststore = contents[2] + settings_.truststore_text;
    TRY_ASSIGN(keys.material.trusted, with_source(settings_.truststore_file, "ssl.truststore.certificates",
                                                  tls::read_truststore(truststore, settings_.truststore_password)));
  }
  if (settings_.trusts_itself && keys.material.trusted.find("X509 CRL") != std::string::npos) {
    return Error{Errc::invalid_config,
                 "revocation lists have no effect between brokers: replace the authority instead"};
  }
  if (check_trust_) TRY(check_trust_(keys.material.trusted));
  if (settings_.trusts_itself) TRY(tls::check_issuer(keys.material.own.chain, keys.material.trusted));
  // A broker still starts, because its other listeners and its replicas work. A new truststore counts, too.
  if (Status dates = tls::check_dates(keys.material.own.chain, clock_.wall_ms()); !dates) {
    if (!is_first && keys.material.own != current()->material.own) return dates;
    kLog.error("clients will refuse the certificate", {{"listener", settings_.port}, {"why", dates.error().context}});
  }
  keys.expires_ms = INT64_MAX;
  for (const tls::CertificateFacts& one : tls::facts_of(keys.material.own.chain)) {
    keys.expires_ms = std::min(keys.expires_ms, one.expires_ms);
  }
  TRY_ASSIGN(keys.context, tls::Context::for_server(keys.material, settings_.rules));
  keys_.set(std::move(keys));
  return ok();
}

}  // namespace millrace::security
