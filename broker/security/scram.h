#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "broker/metadata/image/users.h"
#include "broker/security/exchange.h"

namespace millrace::security {

using InitialUsers = std::map<std::string, metadata::User>;  // from the broker's configuration

struct ScramOptions {
  metadata::ScramMechanism mechanism = metadata::ScramMechanism::sha512;
  std::shared_ptr<const metadata::Users> users;  // may be null
  std::string token_secret;                      // delegation.token.secret.key
  Timestamp now_ms = 0;
  std::string nonce;                      // the broker's part
  const InitialUsers* initial = nullptr;  // outlives the connection
};

// SASL SCRAM (RFC 5802) without channel binding, also for delegation tokens. An unknown user gets a salt that looks
// like those of others and is the same on all brokers, and fails at the same step as a wrong password.
std::unique_ptr<Exchange> scram_exchange(ScramOptions options);

metadata::ScramCredential scram_credential(metadata::ScramMechanism mechanism, std::string salt, int32_t iterations,
                                           std::string_view salted_password);

metadata::ScramCredentials scram_credentials(const std::string& password);  // with new salts

// The HMAC of a delegation token. Its base64 form is the password.
std::string token_hmac(std::string_view secret, std::string_view token_id);
// Sets hmac_digest and scram of a new token.
void add_token_credentials(metadata::DelegationToken& token, std::string_view hmac);
std::string token_digest(std::string_view hmac);

}  // namespace millrace::security
