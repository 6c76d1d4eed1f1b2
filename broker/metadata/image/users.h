#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/acl/acl.h"
#include "broker/base/clock.h"
#include "broker/base/shared_map.h"
#include "broker/metadata/image/acls.h"
#include "broker/metadata/image/client_quotas.h"

// The users that the metadata log knows, and their credentials. It never has a password.
namespace millrace::metadata {

inline constexpr size_t kUsersMax = 50'000, kTokensMax = 10'000;  // in a cluster
inline constexpr size_t kTokensPerUserMax = 1000;                 // that one user has requested
inline constexpr size_t kUserNameBytesMax = 1000;
inline constexpr size_t kAliasesMax = 16;    // of a user
inline constexpr size_t kRenewersMax = 100;  // of a token
inline constexpr size_t kSaltBytesMax = 256;
inline constexpr int32_t kIterationsMin = 4096, kIterationsMax = 16384;

enum class ScramMechanism : int8_t { sha256 = 1, sha512 = 2 };  // Kafka's numbers

// RFC 5802.
struct ScramKeys {
  std::string stored;
  std::string server;
  friend bool operator==(const ScramKeys&, const ScramKeys&) = default;
};

struct ScramCredential {
  std::string salt;
  int32_t iterations = 0;
  ScramKeys keys;
  // The previous password of a KafkaUser, with the same salt. It works until its applications have the new one.
  ScramKeys former_keys{};
  Timestamp former_until_ms = kNoTimestamp;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};
using ScramCredentials = std::map<ScramMechanism, ScramCredential>;

// What the owner of a user has set. The owner changes and removes only these.
struct OwnedParts {
  std::set<ScramMechanism> mechanisms;
  std::set<std::string> aliases;  // "x509:SUBJECT" or "oauth:SUBJECT": these log in as the user
  std::set<Acl> acls;
  std::set<QuotaKey> quotas;
  friend bool operator==(const OwnedParts&, const OwnedParts&) = default;
};

// Stands before the name of an owner that has left the user behind. The operator decides who may take the user over.
inline constexpr std::string_view kReleased = "-";

inline std::string_view namespace_of_owner(std::string_view owner) {
  if (owner.starts_with(kReleased)) owner.remove_prefix(kReleased.size());
  return owner.substr(0, owner.find('/'));
}

struct User {
  ScramCredentials scram;
  std::string owner{};  // NAMESPACE/NAME of a KafkaUser, the same after kReleased, or ""
  OwnedParts owned{};
  bool is_empty() const { return scram.empty() && owner.empty(); }
  friend bool operator==(const User&, const User&) = default;
};

inline constexpr std::string_view kCertificateAlias = "x509:", kTokenAlias = "oauth:";

// KIP-48. Names are those of users, without "User:".
struct DelegationToken {
  std::string owner;
  std::string requester;
  std::vector<std::string> renewers;
  Timestamp issued_ms = 0;
  Timestamp expires_ms = 0;
  Timestamp max_ms = 0;     // no renewal goes beyond it
  std::string hmac_digest;  // SHA-256 of the token's password
  ScramCredentials scram;

  bool may_be_managed_by(std::string_view user) const;
  friend bool operator==(const DelegationToken&, const DelegationToken&) = default;
};

// Immutable once an image is published.
struct Users {
  // Brokers derive the salts of unknown users from it. It is made with the first credential.
  std::string secret;
  SharedMap<std::string, User> by_name;
  SharedMap<std::string, std::string> by_alias;    // names of users
  SharedMap<std::string, DelegationToken> tokens;  // by id
};

// For Principal::tenant. `users` may be null.
inline std::string tenant_of(const Users* users, const std::string& name) {
  const User* const user = users == nullptr ? nullptr : users->by_name.find(name);
  return std::string(user == nullptr ? "" : namespace_of_owner(user->owner));
}

// Whether another namespace has the user than at a login. The client must not get the permissions of the new owner.
inline bool is_taken_over(const Users* users, const std::string& name, std::string_view tenant_at_login) {
  if (tenant_at_login.empty()) return false;
  const std::string tenant = tenant_of(users, name);
  return !tenant.empty() && tenant != tenant_at_login;
}

}  // namespace millrace::metadata
