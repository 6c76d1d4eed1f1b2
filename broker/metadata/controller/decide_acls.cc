#include <algorithm>
#include <map>
#include <set>

#include "broker/metadata/commands/mirror_commands.h"
#include "broker/metadata/controller/access_decisions.h"

namespace millrace::metadata {
namespace {

// Each filter reads all ACLs, and the controller decides nothing else meanwhile.
constexpr size_t kComparisonsMax = 20'000'000;

// Whether some user may change ACLs, from some address.
bool has_administrator(const std::vector<Acl>& of_cluster, bool is_open_without_acls) {
  if (of_cluster.empty()) return is_open_without_acls;
  const auto is_about_alter = [](const Acl& acl) {
    return acl.operation == Operation::alter || acl.operation == Operation::all;
  };
  std::set<std::string_view> denied;
  for (const Acl& acl : of_cluster) {
    if (!acl.allows && is_about_alter(acl) && acl.host == "*") denied.insert(acl.principal);
  }
  return !denied.contains(kAnyone) && std::any_of(of_cluster.begin(), of_cluster.end(), [&](const Acl& acl) {
    return acl.allows && is_about_alter(acl) && acl.principal.starts_with(kUserPrefix) &&
           !denied.contains(acl.principal);
  });
}

// Adds the records, or fails the items that have not failed yet.
void conclude(Decision<AccessReply>& decision, const Status& outcome, const std::set<Acl>& changed, bool exist) {
  if (outcome) {
    for (const Acl& acl : changed) add(decision.records, AclRecord{acl, exist});
    return;
  }
  for (Status& item : decision.reply.items) {
    if (item) item = outcome;
  }
  for (std::vector<Acl>& deleted : decision.reply.deleted) deleted.clear();
}

Error too_many_acls() {
  return {Errc::policy_violation, "one request changes at most " + std::to_string(kAclsPerCommandMax) + " ACLs"};
}

}  // namespace

void disown_denials(const ClusterImage& image, const std::set<Acl>& removed, std::vector<machine::Record>& records) {
  std::map<std::string, User> changed;
  for (const Acl& acl : removed) {
    const std::string name = acl.principal.substr(acl.principal.starts_with(kUserPrefix) ? kUserPrefix.size() : 0);
    const User* const user = image.users && !acl.allows ? image.users->by_name.find(name) : nullptr;
    if (user != nullptr && user->owned.acls.contains(acl))
      changed.try_emplace(name, *user).first->second.owned.acls.erase(acl);
  }
  for (auto& [name, user] : changed) add(records, UserRecord{name, std::move(user)});
}

Status check_administrator(const ClusterImage& image, const AdministratorRule& rule, const std::set<Acl>& added,
                           const std::set<Acl>& removed) {
  const auto is_of_cluster = [](const Acl& acl) { return acl.type == ResourceType::cluster; };
  if (!rule.applies) return ok();
  std::vector<Acl> after;
  std::copy_if(added.begin(), added.end(), std::back_inserter(after), is_of_cluster);
  if (after.empty() && std::none_of(removed.begin(), removed.end(), is_of_cluster)) return ok();
  if (image.acls) {
    for (const auto& [acl, nothing] : image.acls->all) {
      if (is_of_cluster(acl) && !removed.contains(acl)) after.push_back(acl);
    }
  }
  if (has_administrator(after, rule.is_open_without_acls)) return ok();
  return Error{Errc::policy_violation,
               "after this change no user could change ACLs, because super.users is empty: first allow ALTER on the "
               "cluster to an administrator"};
}

Status check_room_for_acls(const ClusterImage& image, const std::set<Acl>& added, const std::set<Acl>& removed) {
  // A standby and Kafka's tools read all ACLs in one response.
  constexpr size_t kBytesMax = 32 << 20;
  const size_t count = (image.acls ? image.acls->all.size() : 0) + added.size() - removed.size();
  if (added.size() > removed.size() && count > kAclsMax)
    return Error{Errc::policy_violation, "a cluster has at most " + std::to_string(kAclsMax) + " ACLs"};
  size_t bytes = 0, freed = 0;
  for (const Acl& acl : added) bytes += text_bytes(acl);
  for (const Acl& acl : removed) freed += text_bytes(acl);
  if (bytes <= freed || count * 3 * acl::kAclTextBytesMax <= kBytesMax) return ok();
  if (image.acls) {
    for (const auto& each : image.acls->all) bytes += text_bytes(each.first);
  }
  if (bytes - freed <= kBytesMax) return ok();
  return Error{Errc::policy_violation, "the names and principals of a cluster's ACLs have at most 32 MiB"};
}

Decision<AccessReply> decide_access(const ClusterImage& image, const CreateAcls& command, Timestamp) {
  Decision<AccessReply> decision;
  if (command.acls.size() > kAclsPerCommandMax) {
    decision.reply.items.assign(command.acls.size(), too_many_acls());
    return decision;
  }
  std::set<Acl> added;
  for (const AclFields& fields : command.acls) {
    Result<Acl> acl = Acl::from(fields);
    decision.reply.items.push_back(acl ? ok() : acl.error());
    if (acl && !has_acl(image, *acl)) added.insert(std::move(*acl));
  }
  Status outcome = check_room_for_acls(image, added, {});
  if (outcome) outcome = check_administrator(image, command.rule, added, {});
  conclude(decision, outcome, added, true);
  return decision;
}

Decision<AccessReply> decide_access(const ClusterImage& image, const DeleteAcls& command, Timestamp) {
  Decision<AccessReply> decision;
  decision.reply.deleted.resize(command.filters.size());
  for (const AclFields& filter : command.filters) decision.reply.items.push_back(check_filter(filter));
  if (!image.acls) return decision;
  if (command.filters.size() * image.acls->all.size() > kComparisonsMax) {
    conclude(decision, Error{Errc::policy_violation, "too many filters in one request"}, {}, false);
    return decision;
  }
  std::set<Acl> removed;
  size_t matches = 0;
  for (size_t i = 0; i < command.filters.size() && matches <= kAclsPerCommandMax; ++i) {
    if (!decision.reply.items[i]) continue;
    for (const auto& [acl, nothing] : image.acls->all) {
      if (!acl.matches(command.filters[i]) || ++matches > kAclsPerCommandMax) continue;
      decision.reply.deleted[i].push_back(acl);
      removed.insert(acl);
    }
  }
  conclude(decision,
           matches > kAclsPerCommandMax ? too_many_acls() : check_administrator(image, command.rule, {}, removed),
           removed, false);
  if (!decision.records.empty()) disown_denials(image, removed, decision.records);
  return decision;
}

}  // namespace millrace::metadata
