#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/principal.h"
#include "broker/security/settings.h"
#include "broker/tls/public_key.h"

// JSON Web Tokens (RFC 7519) and the keys that sign them (RFC 7517). Pure.
namespace millrace::security {

struct SigningKey {
  std::string id;         // "": none
  std::string algorithm;  // "": any that fits the key
  tls::PublicKey key;
  std::string digest;  // of the key's numbers
};

struct Issuer {
  std::vector<SigningKey> keys;
  TokenRules rules;
};

inline constexpr size_t kSigningKeysMax = 100;
inline constexpr size_t kGroupsOfTokenMax = 1000;

// Leaves out keys of other kinds and for other uses. Error: malformed.
Result<std::vector<SigningKey>> parse_key_set(std::string_view json);

struct Claims {
  std::string user;
  Timestamp expires_ms = 0;
  std::string key_digest;  // of the key that has signed the token
  UserGroups groups;       // null without TokenRules::groups_claim
};

// Errors: not_found if no key has the token's id, permission_denied for all else.
Result<Claims> verify_token(std::string_view token, const std::vector<SigningKey>& keys, const TokenRules& rules,
                            Timestamp now_ms);

// Reads the claim iss without any check; "" if there is none.
std::string issuer_of(std::string_view token);

}  // namespace millrace::security
