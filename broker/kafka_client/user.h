#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/acl/acl.h"

namespace millrace::admin {

// All that one KafkaUser sets. The brokers apply it in one step, and remove the parts that it no longer has.
struct UserChange {
  // release: everything stays, without an owner. look: nothing changes, and UserAnswer::rival is set if the user has an
  // owner or a password.
  enum class Intent : int8_t { keep, remove, release, look };
  std::string name;  // of a user, or "Group:" and the name of a group
  std::string owner;
  std::string former_owner{};  // no longer exists
  Intent intent = Intent::keep;
  std::string password{};  // for SCRAM-SHA-512; "": none. It is never sent
  std::string salt{};
  int32_t former_password_ms = 0;
  std::vector<std::string> aliases{};  // see broker/metadata/image/users.h
  std::vector<acl::Acl> acls{};        // without principals
  std::map<std::string, double> quotas{};
  std::string salted_password{};  // from salted_password_of(); "": it is computed for each request
  int32_t max_acls = 0;           // of the owner's namespace; 0: no limit
};

// Takes milliseconds, so a caller that repeats a change should keep the result. "" if there is no password.
std::string salted_password_of(const UserChange& change);

struct OwnedUser {
  std::string name;
  std::string owner;
};

struct UserAnswer {
  std::string rival;  // another owner has the user, and nothing has changed
  bool has_authorizer = false;
};

}  // namespace millrace::admin
