#pragma once

#include <memory>

#include "broker/metadata/image/users.h"
#include "broker/security/exchange.h"
#include "broker/security/signing_keys.h"

namespace millrace::security {

struct OAuthOptions {
  SigningKeys* keys = nullptr;
  const Clock* clock = nullptr;
  bool known_users_only = false;
  std::shared_ptr<const metadata::Users> users;  // may be null
};

// SASL OAUTHBEARER (RFC 7628). A token with an unknown key waits until the keys have been read again.
std::unique_ptr<Exchange> oauth_exchange(OAuthOptions options);

}  // namespace millrace::security
