#pragma once

#include <string>
#include <vector>

#include "broker/tls/issuing.h"

namespace millrace::tls {

// The years 2020 and 2128, because OpenSSL checks the dates of certificates with the real clock.
inline constexpr Timestamp kValidFromMs = 1'600'000'000'000, kValidUntilMs = 5'000'000'000'000;

inline Application test_application(std::string name) {
  return {.name = std::move(name), .organization = "test", .begins_ms = kValidFromMs, .expires_ms = kValidUntilMs};
}

inline KeyPair test_authority(std::string name, const KeyPair* issuer = nullptr) {
  Application application = test_application(std::move(name));
  application.is_authority = true;
  return issue(application, issuer).value();
}

inline KeyPair test_keys(std::string name, const KeyPair& issuer, std::vector<std::string> hosts = {}) {
  Application application = test_application(std::move(name));
  application.hosts = std::move(hosts);
  return issue(application, &issuer).value();
}

}  // namespace millrace::tls
