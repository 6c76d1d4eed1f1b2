#pragma once

#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/tls/stores.h"

// Makes keys and certificates, for the operator's own authorities. Keys are ECDSA P-256. Thread-safe.
namespace millrace::tls {

struct Application {
  std::string name;          // CN, of at most 64 characters
  std::string organization;  // O, likewise
  Timestamp begins_ms = 0;
  Timestamp expires_ms = 0;
  std::vector<std::string> hosts{};  // DNS names and IP addresses. With hosts, servers can use the certificate, too
  bool is_authority = false;
};

// Returns a new key and its certificate. The certificate signs itself if `issuer` is null. Its chain has no issuer.
// Error: invalid_argument.
Result<KeyPair> issue(const Application& application, const KeyPair* issuer);

}  // namespace millrace::tls
