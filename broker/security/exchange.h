#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/principal.h"
#include "broker/security/settings.h"

namespace millrace::metadata {
struct Users;
}

namespace millrace::security {

struct Issuer;
struct Keys;

// The credentials that a listener accepts at one moment. Each part may be null.
struct Credentials {
  std::shared_ptr<const metadata::Users> users;
  std::shared_ptr<const Passwords> passwords;
  std::shared_ptr<const Issuer> issuer;
  std::shared_ptr<const Keys> keys;
  friend bool operator==(const Credentials&, const Credentials&) = default;
};

// Returns until when the credential of a login is valid: kForGood, or a time in the past if it is revoked.
using Validity = std::function<Timestamp(const Credentials&)>;
inline constexpr Timestamp kForGood = INT64_MAX;

// The broker's reaction to one SASL token.
struct Step {
  enum class Kind : uint8_t { more, done, failed, waits };  // waits: call again with the same token in a moment
  Kind kind = Kind::failed;
  std::string token{};               // for the client. After a failure: the message; "" for the usual one
  Principal principal{};             // after a failure: the name that the client has claimed
  Timestamp ends_ms = kNoTimestamp;  // of the credential
  std::string why{};                 // a failure for the audit log. The client never learns it
  Validity validity{};               // after a login; empty: the credential cannot be revoked

  static Step failure(std::string reason, std::string user = {}) {
    return {.principal = {.user = std::move(user)}, .why = std::move(reason)};
  }
};

// The server's side of one login with one mechanism.
class Exchange {
 public:
  virtual ~Exchange() = default;
  virtual Step step(std::string_view token, bool may_wait) = 0;
};

// Decodes a name of RFC 5801, in which =2C is a comma and =3D an equals sign.
inline std::optional<std::string> sasl_name(std::string_view text) {
  std::string name;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view escape = text.substr(i, 3);
    if (text[i] == '=' && escape != "=2C" && escape != "=3D") return std::nullopt;
    name += escape == "=2C" ? ',' : text[i];
    if (text[i] == '=') i += 2;
  }
  return name.empty() ? std::nullopt : std::optional(name);
}

}  // namespace millrace::security
