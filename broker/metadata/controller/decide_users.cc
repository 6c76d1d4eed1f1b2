// Credentials, KafkaUsers, and the parts that all changes of access share.

#include <algorithm>
#include <cmath>
#include <utility>

#include "broker/metadata/commands/mirror_commands.h"
#include "broker/metadata/controller/access_decisions.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"

namespace millrace::metadata {
namespace {

constexpr size_t kOwnedAclsMax = 5'000;  // of one user

User user_named(const ClusterImage& image, const std::string& name) {
  const User* const found = image.users ? image.users->by_name.find(name) : nullptr;
  return found == nullptr ? User() : *found;
}

size_t user_count(const ClusterImage& image) { return image.users ? image.users->by_name.size() : 0; }

std::string_view namespace_of(const User& user) { return namespace_of_owner(user.owner); }

Error too_many_users() {
  return {Errc::policy_violation, "a cluster has at most " + std::to_string(kUsersMax) + " users"};
}

Status check_user_text(const char* what, const std::string& text) {
  if (!text.empty() && text.size() <= kUserNameBytesMax) return ok();
  return Error{Errc::invalid_argument,
               std::string(what) + " must have 1 to " + std::to_string(kUserNameBytesMax) + " bytes"};
}

Status check_credential(const ScramCredential& credential) {
  if (credential.iterations < kIterationsMin || credential.iterations > kIterationsMax) {
    return Error{Errc::invalid_argument, "the number of iterations must be from " + std::to_string(kIterationsMin) +
                                             " to " + std::to_string(kIterationsMax)};
  }
  if (!credential.salt.empty() && credential.salt.size() <= kSaltBytesMax) return ok();
  return Error{Errc::invalid_argument, "the salt must have 1 to " + std::to_string(kSaltBytesMax) + " bytes"};
}

Result<User> with_credentials(User user, const AlterScram::Item& item) {
  TRY(check_user_text("the user's name", item.user));
  for (const auto& [mechanism, credential] : item.changes) {
    if (credential) {
      TRY(check_credential(*credential));
      user.scram[mechanism] = *credential;
    } else if (user.scram.erase(mechanism) == 0) {
      return Error{Errc::not_found, "the user has no such credential"};
    }
  }
  return user;
}

// The user as its owner wants it. Credentials that others have set stay.
Result<User> wanted_user(const ClusterImage& image, const User& before, const PutUser& command, Timestamp now) {
  User user = before;
  for (const ScramMechanism mechanism : before.owned.mechanisms) user.scram.erase(mechanism);
  user.owner.clear();
  user.owned = {};
  if (command.intent == PutUser::Intent::remove) return user;
  user.owner = command.owner;
  for (auto [mechanism, credential] : command.scram) {
    TRY(check_credential(credential));
    const auto old = before.scram.find(mechanism);
    if (old != before.scram.end() && old->second.salt == credential.salt && command.former_password_ms > 0) {
      const bool is_same = old->second.keys == credential.keys;
      credential.former_keys = is_same ? old->second.former_keys : old->second.keys;
      credential.former_until_ms = is_same ? old->second.former_until_ms : now + command.former_password_ms;
    }
    user.scram[mechanism] = std::move(credential);
    user.owned.mechanisms.insert(mechanism);
  }
  if (command.aliases.size() > kAliasesMax || command.acls.size() > kOwnedAclsMax) {
    return Error{Errc::policy_violation, "a user has at most " + std::to_string(kAliasesMax) + " ways to log in, and " +
                                             std::to_string(kOwnedAclsMax) + " operations in its ACLs"};
  }
  for (const std::string& alias : command.aliases) {
    TRY(check_user_text("a subject", alias));
    const std::string* const holder = image.users ? image.users->by_alias.find(alias) : nullptr;
    if (holder != nullptr && *holder != command.name) {
      return Error{Errc::already_exists, alias + " logs in as user " + *holder};
    }
  }
  user.owned.aliases = command.aliases;
  for (AclFields fields : command.acls) {
    fields.principal = command.is_group ? command.name : std::string(kUserPrefix) + command.name;
    TRY_ASSIGN(Acl acl, Acl::from(fields));
    user.owned.acls.insert(std::move(acl));
  }
  for (const auto& [key, limit] : command.quotas) {
    if (key >= QuotaKey::connection_creation_rate || !std::isfinite(limit) || limit <= 0) {
      return Error{Errc::invalid_argument, "a quota of a user must be above 0"};
    }
    user.owned.quotas.insert(key);
  }
  return user;
}

// Keeps one team from using up the limits of the cluster, and those of its standby's mirror. A namespace that is above
// its limit keeps what it has.
Status check_namespace_limit(const ClusterImage& image, const User& before, const User& after, int32_t max_acls) {
  if (max_acls <= 0) return ok();
  const auto weight = [&](const User& user) {
    if (after.owner.empty() || namespace_of(user) != namespace_of(after)) return size_t{0};
    size_t sum = 1;
    for (const Acl& acl : user.owned.acls) sum += acl_weight(acl);
    return sum;
  };
  if (weight(after) <= weight(before)) return ok();
  size_t total = weight(after) - weight(before);
  if (image.users) {
    for (const auto& each : image.users->by_name) total += weight(each.second);
  }
  if (std::cmp_less_equal(total, max_acls)) return ok();
  return Error{Errc::policy_violation, "the namespace's users and their ACLs would count as " + std::to_string(total) +
                                           ", but its maxAcls in the cluster's spec.namespacePrefixes is " +
                                           std::to_string(max_acls)};
}

Status add_owned_acls(const ClusterImage& image, const User& before, const User& after, const AdministratorRule& rule,
                      std::vector<machine::Record>& records) {
  std::set<Acl> added, removed;
  for (const Acl& acl : after.owned.acls) {
    if (!has_acl(image, acl)) added.insert(acl);
  }
  for (const Acl& acl : before.owned.acls) {
    if (!after.owned.acls.contains(acl) && has_acl(image, acl)) removed.insert(acl);
  }
  TRY(check_room_for_acls(image, added, removed));
  TRY(check_administrator(image, rule, added, removed));
  for (const Acl& acl : added) add(records, AclRecord{acl, true});
  for (const Acl& acl : removed) add(records, AclRecord{acl, false});
  return ok();
}

// Limits that other teams have used up must not keep a permission alive.
std::vector<machine::Record> revocations(const ClusterImage& image, const User& before, const User& after,
                                         const AdministratorRule& rule) {
  User rest = before;
  std::erase_if(rest.owned.acls, [&](const Acl& acl) {
    return !has_acl(image, acl) || (acl.allows && !after.owned.acls.contains(acl));
  });
  std::vector<machine::Record> records;
  return add_owned_acls(image, before, rest, rule, records) ? records : std::vector<machine::Record>();
}

Status add_owned_quotas(const ClusterImage& image, const User& before, const PutUser& command,
                        std::vector<machine::Record>& records) {
  const QuotaEntity entity{.user = command.name};
  const QuotaLimits* const found = image.quotas ? image.quotas->entities.find(entity) : nullptr;
  const QuotaLimits present = found == nullptr ? QuotaLimits() : *found;
  QuotaLimits limits = present;
  for (const QuotaKey key : before.owned.quotas) limits.erase(key);
  if (command.intent == PutUser::Intent::keep) {
    for (const auto& [key, limit] : command.quotas) limits[key] = limit;
  }
  if (limits == present) return ok();
  if (present.empty() && image.quotas && image.quotas->entities.size() >= kQuotaEntitiesMax) {
    return Error{Errc::policy_violation, "at most " + std::to_string(kQuotaEntitiesMax) + " entities can have quotas"};
  }
  if (command.intent == PutUser::Intent::keep && !command.quotas.empty()) {
    // If a mirror has copied this quota, it now stops following it. The user then keeps only the limits that it
    // declares, because the other copied limits would have no owner and would never be removed.
    const size_t earlier = records.size();
    release_mirrored_quotas(records, image, {entity});
    if (records.size() > earlier) limits = command.quotas;
  }
  add(records, ClientQuotaRecord{entity, std::move(limits)});
  return ok();
}

// A token would keep the access of a deleted user alive, and get that of the next user with its name.
void end_tokens_of(const ClusterImage& image, const std::set<std::string>& users,
                   std::vector<machine::Record>& records) {
  if (!image.users || users.empty()) return;
  for (const auto& [id, token] : image.users->tokens) {
    if (users.contains(token.owner) || users.contains(token.requester)) {
      add(records, DelegationTokenRecord{id, std::nullopt});
      continue;
    }
    const auto is_deleted = [&](const std::string& name) { return users.contains(name); };
    if (std::none_of(token.renewers.begin(), token.renewers.end(), is_deleted)) continue;
    DelegationToken rest = token;
    std::erase_if(rest.renewers, is_deleted);
    add(records, DelegationTokenRecord{id, std::move(rest)});
  }
}

Status put_user(const ClusterImage& image, const PutUser& command, Timestamp now, Decision<AccessReply>& decision) {
  TRY(check_user_text("the user's name", command.name));
  TRY(check_user_text("the owner", command.owner));
  if (command.name == "*") return Error{Errc::invalid_argument, "the name * stands for all users"};
  const bool has_only_acls = command.scram.empty() && command.aliases.empty() && command.quotas.empty();
  if (command.is_group && (!command.name.starts_with(kGroupPrefix) || !has_only_acls))
    return Error{Errc::invalid_argument, "a group has a name such as Group:admins, and neither credentials nor quotas"};
  const User before = user_named(image, command.name);
  if (command.intent != PutUser::Intent::keep && before.owner != command.owner) return ok();
  // The operator decides who succeeds an owner, or takes over a user that was made by hand.
  const std::string holder = before.owner.empty() && !before.scram.empty() ? std::string(kReleased) : before.owner;
  if (!holder.empty() && holder != command.former_owner && holder != command.owner) {
    decision.reply.owner = holder;
    return Error{Errc::already_exists, "user " + command.name + " has the owner " + holder};
  }
  if (command.intent == PutUser::Intent::release) {
    User released = before;
    released.owner.insert(0, kReleased);
    add(decision.records, UserRecord{command.name, std::move(released)});
    return ok();
  }
  if (before.is_empty() && user_count(image) >= kUsersMax) return too_many_users();
  TRY_ASSIGN(const User after, wanted_user(image, before, command, now));
  Status acls = check_namespace_limit(image, before, after, command.max_acls);
  if (acls) acls = add_owned_acls(image, before, after, command.rule, decision.records);
  const Status changed = acls ? add_owned_quotas(image, before, command, decision.records) : acls;
  if (!changed && acls && before.owner == command.owner) {  // Only the quota has no room, so the ACLs still change.
    User rest = before;
    rest.owned.acls = after.owned.acls;
    if (rest != before) add(decision.records, UserRecord{command.name, std::move(rest)});
  } else if (!changed) {
    decision.records = revocations(image, before, after, command.rule);
  }
  TRY(changed);
  if (after != before) add(decision.records, UserRecord{command.name, after});
  const bool changes_hands = !before.owner.empty() && namespace_of(before) != namespace_of(after);
  if (command.intent == PutUser::Intent::remove || changes_hands)
    end_tokens_of(image, {command.name}, decision.records);
  return ok();
}

// A KafkaUser asks for this level, and the operator has no other moment to raise it.
bool may_raise_level(const ClusterImage& image, const ChangeAccess& command) {
  if (!std::holds_alternative<PutUser>(command.change)) return false;
  const UpdateFeatures raise{.features = {{.name = std::string(kVersionFeature), .level = kSecurityLevel}}};
  return decide(image, raise).reply.features.front().second.has_value();
}

}  // namespace

Decision<AccessReply> decide_access(const ClusterImage& image, const AlterScram& command, Timestamp) {
  Decision<AccessReply> decision;
  std::set<std::string_view> keepers;  // super users with a credential
  for (const std::string& name : command.super_users) {
    if (!user_named(image, name).scram.empty()) keepers.insert(name);
  }
  size_t users = user_count(image);
  std::set<std::string> deleted;
  const auto alter = [&](const AlterScram::Item& item) -> Status {
    const User before = user_named(image, item.user);
    TRY_ASSIGN(const User after, with_credentials(before, item));
    if (before.is_empty() && users >= kUsersMax) return too_many_users();
    if (after.scram.empty() && keepers.size() == 1 && keepers.contains(item.user)) {
      return Error{Errc::policy_violation,
                   "no other super user has a SCRAM credential: create one first, or log in with another mechanism"};
    }
    if (after.scram.empty()) keepers.erase(item.user);
    if (before.is_empty()) ++users;
    if (after.is_empty() && !before.is_empty()) deleted.insert(item.user);
    if (after != before) add(decision.records, UserRecord{item.user, after});
    return ok();
  };
  for (const AlterScram::Item& item : command.users) decision.reply.items.push_back(alter(item));
  end_tokens_of(image, deleted, decision.records);
  return decision;
}

Decision<AccessReply> decide_access(const ClusterImage& image, const PutUser& command, Timestamp now) {
  Decision<AccessReply> decision;
  Status outcome = put_user(image, command, now, decision);
  decision.reply.items.push_back(std::move(outcome));
  return decision;
}

Decision<Result<AccessReply>> decide(const ClusterImage& image, const ChangeAccess& command,
                                     const DecisionContext& context) {
  Decision<AccessReply> made =
      std::visit([&](const auto& change) { return decide_access(image, change, context.now.wall_ms); }, command.change);
  made.reply.has_changed = !made.records.empty();
  Decision<Result<AccessReply>> decision{.records = {}, .reply = std::move(made.reply), .also = {}};
  if (made.records.empty()) return decision;
  if (const Status allowed = require_level(image, kSecurityLevel, "ACLs, users and tokens"); !allowed) {
    if (!may_raise_level(image, command)) return {.records = {}, .reply = allowed.error(), .also = {}};
    add(decision.records, FeatureRecord{std::string(kVersionFeature), kSecurityLevel});
  }
  if (!command.secret.empty() && (!image.users || image.users->secret.empty())) {
    add(decision.records, LoginSecretRecord{command.secret});
  }
  std::move(made.records.begin(), made.records.end(), std::back_inserter(decision.records));
  add_level_in_use(decision.records, image, kSecurityLevel);
  return decision;
}

}  // namespace millrace::metadata
