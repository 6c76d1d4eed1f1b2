#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/result.h"
#include "broker/metadata/image/acls.h"
#include "broker/metadata/image/users.h"

// Commands that change who may connect, and what users may do. See commands.h.
namespace millrace::metadata {

// Keeps a cluster without super users from losing its last administrator.
struct AdministratorRule {
  bool applies = false;
  bool is_open_without_acls = false;  // allow.everyone.if.no.acl.found
};

// Errors of items: invalid_argument, policy_violation.
struct CreateAcls {
  std::vector<AclFields> acls;
  AdministratorRule rule{};
};
struct DeleteAcls {
  std::vector<AclFields> filters;
  AdministratorRule rule{};
};

// All changes of one user succeed or fail together. Errors of items: invalid_argument, not_found, policy_violation.
struct AlterScram {
  struct Item {
    std::string user;
    std::map<ScramMechanism, std::optional<ScramCredential>> changes;  // null deletes the credential
  };
  std::vector<Item> users;                 // each appears once
  std::vector<std::string> super_users{};  // one of these must keep a credential; empty: no such rule
};

// Makes a user equal to its KafkaUser. One item. Errors: already_exists (AccessReply::owner has the user, or another
// user has an alias), invalid_argument, policy_violation.
struct PutUser {
  enum class Intent : int8_t { keep = 0, remove = 1, release = 2 };  // release: everything stays, without an owner
  std::string name;
  std::string owner;
  std::string former_owner{};  // no longer exists
  Intent intent = Intent::keep;
  ScramCredentials scram{};
  int64_t former_password_ms = 0;  // for which a replaced password still works
  std::set<std::string> aliases{};
  std::vector<AclFields> acls{};
  QuotaLimits quotas{};
  AdministratorRule rule{};
  bool is_group = false;  // `name` begins with "Group:", and is the principal of the ACLs
  // The limit of the owner's namespace; 0: none. Each of its users counts as one, and each ACL as acl_weight().
  int32_t max_acls = 0;
};

// One item. Errors: policy_violation, permission_denied.
struct CreateToken {
  std::string id;
  DelegationToken token;
  bool needs_stored_requester = false;  // its connection may outlive the user for a moment
  std::string tenant{};                 // of the requester; see Principal
};
// Renews or ends a token. One item. Errors: not_found, permission_denied (not the caller's), timed_out (expired).
struct ChangeToken {
  std::string hmac_digest;
  std::string caller;
  int64_t period_ms = 0;  // from now; negative: the token is removed
  bool renews = false;    // decides only the order of errors
  bool may_extend = true;
};

struct ChangeAccess {
  std::variant<CreateAcls, DeleteAcls, AlterScram, PutUser, CreateToken, ChangeToken> change;
  std::string secret{};  // random; becomes Users::secret if the command adds the first credential
};

struct AccessReply {
  std::vector<Status> items;              // in request order
  std::vector<std::vector<Acl>> deleted;  // DeleteAcls: for each filter
  Timestamp expires_ms = kNoTimestamp;    // ChangeToken
  std::string owner;                      // PutUser
  bool has_changed = false;
};

}  // namespace millrace::metadata
