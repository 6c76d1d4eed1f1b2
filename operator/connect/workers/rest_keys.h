#pragma once

#include <string>

#include "operator/connect/group.h"

// The key material of one group. No input or output, but keys are random.
namespace millrace::kafka_connect {

// The workers and the operator all present one self-signed certificate, and trust no other.
struct RestKeys {
  std::string salt;  // the key of keyed_hash()
  std::string key;   // PEM; this and the following are "" on the local backend
  std::string certificate;
  std::string store;  // both as PKCS12, which Jetty takes as its keystore and as its truststore

  static RestKeys from(const desired::SecretData& data);
  desired::SecretData data() const;
  // Detects changes, but does not let anybody without the salt test a guess.
  std::string keyed_hash(std::string_view text) const;
  // Error: invalid_config if the key or the certificate is damaged.
  Result<http::TlsContext> context() const;
};

// Java needs a password. It protects nothing, because the Secret also has the plain key.
inline constexpr const char* kRestStorePassword = "millrace";

// `present`, with a new certificate if that is missing, is for other hosts, or expires within 30 days. `domain` is
// that of the workers' host names; "": they need no certificate.
Result<RestKeys> renewed_keys(RestKeys present, const std::string& domain, Timestamp now_ms);

}  // namespace millrace::kafka_connect
